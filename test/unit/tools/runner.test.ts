// runner: needs haproxy
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";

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
  const [skipped, failed] = [
    [0, "1 passed, 0 failed, 1 skipped"],
    [1, "1 passed, 1 failed, 0 skipped"],
  ];
  assert.equal(run('"needs containerd"', ["--tier=full"]), skipped);
  assert.equal(run('"needs containerd"', ["--tier=full", "--strict"]), failed);
  assert.equal(run('"needs root"', ["--tier=ci"]), skipped);
  assert.equal(run('"needs root"', ["--tier=ci", "--strict"]), failed);
});

needing(test, missingHaproxy("3.4"))("tests use an HAProxy on PATH when the cache is empty", () => {
  mkdirSync(join(folder, "bin"));
  symlinkSync(testHaproxy("3.4")!, join(folder, "bin", "haproxy"));
  const environment = {
    XDG_CACHE_HOME: join(folder, "cache"),
    PATH: [join(folder, "bin"), process.env["PATH"]].join(delimiter),
    HAPTIC_FOUND_HAPROXY_3_4: undefined,
  };
  assert.equal(run('missingHaproxy("3.4")', [], environment), [0, "2 passed, 0 failed, 0 skipped"]);
});

test.run();
