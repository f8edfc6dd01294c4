import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";

const tests = resolve(import.meta.dirname, "../..");
const folder = mkdtempSync(join(tmpdir(), "haptic-runner-"));
test.after(() => rmSync(folder, { recursive: true, force: true }));

/** Runs a file with one plain test and one that needs what the expression `missing` names. */
function run(missing: string, args: readonly string[], environment = {}) {
  const file = join(folder, "sample.test.ts");
  writeFileSync(
    file,
    `import { test } from "${import.meta.resolve("uvu")}";
     import { missingHaproxy } from "${tests}/support/parts.ts";
     import { needing } from "${tests}/support/skip.ts";
     import { clusterVersion } from "${tests}/support/tier.ts";
     test("plain", () => {});
     needing(test, ${missing})("with a part", () => {});
     test.run();`,
  );
  writeFileSync(join(folder, "package.json"), '{"type": "module"}');
  const env = { ...process.env, ...environment };
  const { status, stdout } = spawnSync(process.execPath, [join(tests, "run.ts"), file, ...args], { env });
  return [status, String(stdout).trim().split("\n").at(-1)];
}

test("with --tier=ci, a test that lacks a required tool fails, unless --allow-missing names the tool", () => {
  const missing = '"needs Chromium"';
  const skipped = [0, "1 passed, 0 failed, 1 skipped"];
  assert.equal(run(missing, []), skipped);
  assert.equal(run(missing, ["--tier=ci", "--allow-missing=helm"]), [1, "1 passed, 1 failed, 0 skipped"]);
  assert.equal(run(missing, ["--tier=ci", "--allow-missing=helm,chromium"]), skipped);
});

test("with --strict, a test that lacks a required tool or root privileges fails instead of being skipped", () => {
  const skipped = [0, "1 passed, 0 failed, 1 skipped"];
  const failed = [1, "1 passed, 1 failed, 0 skipped"];
  assert.equal(run('"needs containerd"', ["--tier=full"]), skipped);
  assert.equal(run('"needs containerd"', ["--tier=full", "--strict"]), failed);
  assert.equal(run('"needs root"', ["--tier=ci"]), skipped);
  assert.equal(run('"needs root"', ["--tier=ci", "--strict"]), failed);
});

const emptyMachine = {
  ...Object.fromEntries(Object.keys(process.env).flatMap((name) => (/HAPROXY/.test(name) ? [[name, undefined]] : []))),
  XDG_CACHE_HOME: join(folder, "cache"),
  PATH: join(folder, "nothing"),
  HAPTIC_NO_DOWNLOAD: "1",
};

test("the fast tier uses the supported HAProxy on PATH, and fails a test that needs another version", () => {
  const PATH = join(folder, "bin");
  mkdirSync(PATH);
  writeFileSync(join(PATH, "haproxy"), "#!/bin/sh\necho HAProxy version 3.2.9", { mode: 0o755 });
  const environment = { ...emptyMachine, PATH };
  assert.equal(run("missingHaproxy(clusterVersion)", [], environment), [0, "2 passed, 0 failed, 0 skipped"]);
  assert.equal(run('missingHaproxy("3.4")', [], environment), [1, "1 passed, 1 failed, 0 skipped"]);
});

test("without HAProxy, the run fails before any test", () => {
  assert.equal(run("missingHaproxy(clusterVersion)", [], emptyMachine), [2, ""]);
});

test.run();
