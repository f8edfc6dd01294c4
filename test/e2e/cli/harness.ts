/** Runs the `haptic` command as a user does, in a folder with the files of a test. */
import { spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";

export const root = resolve(import.meta.dirname, "../../..");

export interface Ran {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

/** Collects what is written to the stream instead of printing it. */
function capture(stream: NodeJS.WriteStream): { text(): string; stop(): void } {
  const original = stream.write.bind(stream);
  let text = "";
  stream.write = (chunk: string | Uint8Array) => {
    text += Buffer.from(chunk).toString();
    return true;
  };
  return { text: () => text, stop: () => void (stream.write = original) };
}

export class Folder {
  readonly path = mkdtempSync(join(tmpdir(), "haptic-cli-"));

  write(files: Readonly<Record<string, string>>): this {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.path, name)), { recursive: true });
      writeFileSync(join(this.path, name), text);
    }
    return this;
  }

  /**
   * Like `haptic`, but in this process, which saves loading the sources and the libraries. Await one call before the
   * next. It has no standard input. `diff`, `explain` and `test` read each `--values` path only once.
   */
  async call(args: readonly string[]): Promise<Ran> {
    const { commands } = await import("../../../src/cli/program/commands.ts");
    const { runProgram } = await import("../../../src/cli/program/program.ts");
    const previousFolder = process.cwd();
    process.chdir(this.path);
    const out = capture(process.stdout);
    const err = capture(process.stderr);
    try {
      const code = await runProgram(commands, args);
      return { code, out: out.text(), err: err.text() };
    } finally {
      out.stop();
      err.stop();
      process.chdir(previousFolder);
    }
  }

  /** `haptic ARGUMENTS` as a child process, with this folder as the working directory. */
  haptic(args: readonly string[], input = "", env: Readonly<Record<string, string>> = {}): Promise<Ran> {
    return new Promise((done, fail) => {
      const child = spawn(process.execPath, [join(root, "bin/haptic.mjs"), ...args], {
        cwd: this.path,
        env: { ...process.env, ...env },
        stdio: ["pipe", "pipe", "pipe"],
      });
      let out = "";
      let err = "";
      child.stdout.on("data", (chunk: Buffer) => (out += chunk.toString()));
      child.stderr.on("data", (chunk: Buffer) => (err += chunk.toString()));
      child.on("error", fail);
      child.on("close", (code) => done({ code, out, err }));
      child.stdin.end(input);
    });
  }

  remove(): void {
    rmSync(this.path, { recursive: true, force: true });
  }
}
