import { spawnSync } from "node:child_process";
import { globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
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

function runSample(source: string, args: readonly string[], environment = {}) {
  const file = join(folder, "other sample.test.ts");
  writeFileSync(file, `import { test } from "${import.meta.resolve("uvu")}";\n${source}\ntest.run();`);
  const env = { ...process.env, ...environment };
  return spawnSync(process.execPath, [join(tests, "run.ts"), file, ...args], { env, encoding: "utf8" });
}

test("a failure prints a command that repeats only that job, with its seeds and settings", () => {
  const source = `// runner: seeds 2
    const { HAPTIC_SEED, HAPTIC_SCENARIOS, HAPTIC_CASES } = process.env;
    test("sample", () => { if (HAPTIC_SEED + HAPTIC_SCENARIOS + HAPTIC_CASES === "511it's (a|b)") throw new Error(); });`;
  const first = runSample(source, ["--tier=full"], { HAPTIC_SEED: "5", HAPTIC_CASES: "it's (a|b)" });
  assert.match(first.stdout, /\n1 passed, 1 failed, 0 skipped\n$/);
  const [, command] = /repeat: (.*)/.exec(first.stdout);
  const second = spawnSync(command, { shell: true, cwd: join(tests, ".."), encoding: "utf8" });
  assert.match(second.stdout, /\n0 passed, 1 failed, 0 skipped\n$/);
});

test("a malformed choice of seeds is an error, and not an empty selection", () => {
  for (const HAPTIC_SCENARIOS of ["1,2", "9-7", ""]) {
    const { status, stderr } = runSample("// runner: seeds 2", [], { HAPTIC_SCENARIOS });
    assert.is(status, 2);
    assert.match(stderr, `HAPTIC_SCENARIOS is "${HAPTIC_SCENARIOS}"`);
  }
});

test("the time factor scales a job's limit and a wait's timeout, but no deadline", () => {
  const source = `// runner: limit 1 s
    import { until } from "${tests}/support/poll.ts";
    test("timeout", () => until("timeout", () => false, 20));
    test("deadline", () => until("deadline", () => false, { deadlineMs: 20 }));`;
  const { stdout } = runSample(source, [], { HAPTIC_TIME_FACTOR: "60" });
  assert.match(stdout, "not within 1200 ms: timeout");
  assert.match(stdout, "not within 20 ms: deadline");
  assert.match(runSample(source, [], { HAPTIC_TIME_FACTOR: "2,5" }).stderr, 'HAPTIC_TIME_FACTOR is "2,5"');
});

test("every job belongs to exactly one of the full tier's commands, and only one of them needs a kubelet", () => {
  const list = (...args: string[]) =>
    spawnSync(process.execPath, [join(tests, "run.ts"), "--list", "--tier=release", ...args], { encoding: "utf8" })
      .stdout.trim()
      .split("\n")
      .map((line) => line.split(/ +/));
  const filesOf = (jobs) => [...new Set(jobs.map(([, name]) => resolve(name.split("#")[0])))];
  const first = list();
  const second = list("--installation");
  const all = globSync(join(tests, "**/*.test.ts"));
  assert.equal([...filesOf(first), ...filesOf(second)].sort(), all.sort());
  assert.equal(
    [first, second].map((jobs) => jobs.some((words) => words.includes("node"))),
    [false, true],
  );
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
