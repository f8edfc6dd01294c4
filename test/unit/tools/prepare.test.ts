/** npm is replaced by a script that prints its arguments. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "uvu";

const root = resolve(import.meta.dirname, "../../..");
const folder = mkdtempSync(join(tmpdir(), "haptic-prepare-"));
writeFileSync(join(folder, "npm"), '#!/bin/sh\necho "$@"', { mode: 0o755 });
test.after(() => rmSync(folder, { recursive: true }));

function builds(command: string, environment = {}): boolean {
  const env = { PATH: folder, npm_command: command, ...environment };
  const { status, stderr } = spawnSync(process.execPath, ["tools/prepare.mjs"], { cwd: root, env, encoding: "utf8" });
  assert.equal(status, 0, stderr);
  return stderr.includes("run build");
}

test("the prepare hook builds for a package, but not for commands that run the clone's sources", () => {
  assert.deepEqual(
    ["ci", "exec", "link", "pack", "install"].filter((command) => builds(command)),
    ["pack", "install"],
  );
});

test("the prepare hook needs no program named npm, which Windows lacks", () => {
  const script = join(folder, "npm-cli.js");
  writeFileSync(script, 'console.log(process.argv.join(" "))');
  assert.ok(builds("install", { PATH: "/nowhere", npm_execpath: script }));
});

test.run();
