// runner: tier full
// runner: needs haproxy, kubectl
// runner: limit 400 s
/**
 * Follows the tutorials block by block. A `yaml` block that starts with `# PATH` is saved, an `sh` block is run, and each command of a
 * `console` block is repeated until it prints the lines shown below it, where `…` matches any text.
 */
import { exec, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingPrograms, programPath } from "../../parts/index.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { isFullTier } from "../../support/tier.ts";

const root = resolve(import.meta.dirname, "../../..");
const test = needing(base, missingHaproxy("3.4") ?? missingPrograms("kubectl"));
const toPattern = (line: string) => new RegExp(line.split("…").map(RegExp.escape).join(".*"));

class Terminal {
  readonly cwd = mkdtempSync(join(tmpdir(), "haptic-tutorial-"));
  readonly env = {
    ...process.env,
    PATH: `${dirname(programPath("kubectl"))}:${process.env["PATH"]}`,
    HAPTIC_HAPROXY: testHaproxy("3.4"),
    KUBECONFIG: join(this.cwd, "no-kubeconfig"),
    no_proxy: "*",
  };
  log = "";
  #subnet = "";
  #stop = async () => {};

  async run(line: string): Promise<string> {
    const command = line
      .replace("npx --no -- haptic", `"${process.execPath}" "${root}/bin/haptic.mjs"`)
      .replace("127.77.0.", this.#subnet);
    const options = { cwd: this.cwd, env: this.env };
    if (!line.startsWith("npx --no -- haptic dev")) return (await promisify(exec)(command, options)).stdout;
    const dev = spawn("sh", ["-c", `exec ${command} 2>&1`], options);
    const exited = once(dev, "exit");
    this.#stop = async () => {
      dev.kill();
      await exited;
    };
    dev.stdout.on("data", (chunk) => (this.log += chunk));
    await until("haptic dev is ready", () => this.log.includes("Ctrl-C"), 90_000);
    this.#subnet = /127\.77\.\d+\./.exec(this.log)![0];
    this.env.KUBECONFIG = /\/\S+\/kubeconfig/.exec(this.log)![0];
    return this.log;
  }

  async expect(command: string, lines: string[]) {
    let output = "";
    const matches = async () => {
      // A tutorial may show a command that fails, but then it shows its output too.
      output = await this.run(command).catch((error) =>
        lines.length > 0 ? `${error.stdout}${error.stderr}` : Promise.reject(error),
      );
      return lines.every((line) => toPattern(line).test(output));
    };
    await until(command, matches, 60_000).catch((error) => assert.unreachable(`${error}\n${output}`));
  }

  async close() {
    await this.#stop();
    rmSync(this.cwd, { recursive: true });
  }
}

for (const page of [
  "docs/getting-started.md",
  "docs/guides/writing-templates.md",
  "docs/guides/add-an-annotation.md",
  "docs/guides/route-a-custom-resource.md",
  "docs/guides/route-a-tcp-port.md",
]) {
  test(`the commands in ${page} give the documented output`, async () => {
    const text = readFileSync(join(root, page), "utf8");
    // The section "Try it" starts another `haptic dev`, so only the full test tier runs it.
    const tested = isFullTier ? text : text.split("\n## Try it\n")[0];
    const blocks = [...tested.matchAll(/^```(\w*)\n(.*?)\n```$/gms)];
    assert.ok(blocks.some(([, language]) => language === "console"));
    const terminal = new Terminal();
    cpSync(join(root, "examples"), join(terminal.cwd, "examples"), { recursive: true });
    try {
      for (const [, language, body] of blocks) {
        if (language === "yaml") {
          writeFileSync(join(terminal.cwd, /^# (\S+)/.exec(body)![1]), `${body}\n`);
        } else if (language === "sh") {
          for (const line of body.split("\n")) await terminal.run(line);
        } else {
          assert.is(language, "console");
          for (const step of body.split(/^\$ /m).slice(1)) {
            const [command, ...lines] = step.trim().split("\n");
            await terminal.expect(command, lines);
          }
        }
      }
    } catch (error) {
      console.log(terminal.log);
      throw error;
    } finally {
      await terminal.close();
    }
  });
}

test.run();
