/** `haptic dev --once` with Node.js and HAProxy for arm64, in an emulator. */
// runner: needs arm64
import { execFile } from "node:child_process";
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { ARM64_HAPROXY, ARM64_NODE, EMULATOR, missingArm64, withEmulator } from "../../parts/arm64.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { isolated } from "../harness/isolation.ts";

const run = promisify(execFile);
const test = needing(base, missingArm64() ?? (await isolated(import.meta.filename)).missing);
const root = resolve(import.meta.dirname, "../../..");

/** The command line of each kind of process. */
const PROCESSES = {
  dev: /main\.mjs dev /,
  controller: /main\.mjs run\b/,
  agent: /main\.mjs agent\b/,
  haproxy: /sbin\/haproxy .*-W/,
};

/** Adds the kind and the executable of each of HAPTIC's processes in this pid namespace. */
function recordProcesses(seen: Set<string>): void {
  for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
    try {
      const executable = readlinkSync(`/proc/${pid}/exe`);
      const command = readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ");
      // Shells and the launcher's perl are the host's, and have these commands among their arguments.
      if (!/\/(node|haproxy|qemu[^/]*)$/.test(executable)) continue;
      for (const [kind, pattern] of Object.entries(PROCESSES)) {
        if (pattern.test(command)) seen.add(`${kind} ${executable}`);
      }
    } catch {
      // The process has ended.
    }
  }
}

test("haptic dev --once serves every request when the controller, the agent and HAProxy are arm64 programs", async () => {
  // Stripping the sources' types would take minutes in the emulator.
  await run(process.execPath, [join(root, "tools/bundle.ts")]);
  const haptic = ["env", "HAPTIC_BUNDLE=1", ARM64_NODE, join(root, "bin/haptic.mjs")];
  const flags = ["--pods=1", `--haproxy=${ARM64_HAPROXY}`, `--startup-timeout=${scaled(600)}s`];
  const seen = new Set<string>();
  const recorder = setInterval(recordProcesses, 500, seen);
  const { stdout } = await run("unshare", withEmulator(...haptic, "dev", "--once", ...flags))
    .catch((error) => assert.unreachable(`${error.message}${error.stdout}`))
    .finally(() => clearInterval(recorder));

  const { ok, failed, requests, reloads } = JSON.parse(stdout.trim().split("\n").at(-1));
  assert.equal([ok, failed, reloads, requests > 0], [true, 0, 0, true], stdout);
  const emulated = Object.keys(PROCESSES).map((kind) => `${kind} ${EMULATOR}`);
  assert.equal([...seen].toSorted(), emulated.toSorted());
});

test.run();
