import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { test } from "uvu";
import { until } from "../../support/poll.ts";
import { Dependencies } from "../../support/runner/affected.ts";
import { RunRecord } from "../../support/runner/record.ts";

const folder = mkdtempSync(join(tmpdir(), "haptic-resume-"));
test.after(() => rmSync(folder, { recursive: true, force: true }));
process.env["XDG_CACHE_HOME"] = join(folder, "cache");
for (const name of ["CI", "HAPTIC_SEED", "HAPTIC_SCENARIOS", "HAPTIC_TIME_FACTOR"]) delete process.env[name];

function write(root: string, files: Record<string, string>) {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
  }
}

/** A repository whose two tests have passed. */
function recorded() {
  const root = mkdtempSync(join(folder, "repository-"));
  write(root, {
    "lua/a.lua": "",
    "lib/load.ts": 'read("../lua");',
    "lib/plain.ts": "",
    "lua.test.ts": 'import "./lib/load.ts";',
    "plain.test.ts": 'import "./lib/plain.ts"; list("./lib");',
    "unnamed.txt": "",
  });
  const identity = ["-c", "user.name=test", "-c", "user.email=test@example.com"];
  for (const args of [["init"], ["add", "."], ["commit", "-m", "first"]]) {
    execFileSync("git", [...identity, ...args], { cwd: root, stdio: "ignore" });
  }
  const jobs = ["lua", "plain"].map((name) => ({ name, file: join(root, `${name}.test.ts`) }));
  const record = new RunRecord(root, "full", "7");
  for (const { name } of jobs) record.add({ name, passed: 1 });
  const files = jobs.map(({ file }) => file);
  const resume = () => new RunRecord(root, "full", "8").findCurrent(jobs, new Dependencies(root, files));
  return { root, record, resume, reused: () => resume().map(({ name }) => name) };
}

test("a resumed run keeps its seed, and each result its commit, also after an interrupted write", () => {
  const { root, record, resume } = recorded();
  appendFileSync(record.path, '\nnull\n{}\n{"name":"lua","pas');
  const commit = execFileSync("git", ["rev-parse", "HEAD"], { cwd: root, encoding: "utf8" }).trim();
  assert.deepEqual(
    resume().map((result) => [result.name, result.seed, result.commit]),
    [
      ["lua", "7", commit],
      ["plain", "7", commit],
    ],
  );
});

for (const [title, change, expected] of [
  ["an edited Lua file reruns the tests that load it", (root) => write(root, { "lua/a.lua": "1" }), ["plain"]],
  ["a new file reruns the tests that read its folder", (root) => write(root, { "lua/b.lua": "" }), ["plain"]],
  ["a file saved without a change reruns nothing", (root) => write(root, { "lua/a.lua": "" }), ["lua", "plain"]],
  ["a page that no test reads reruns nothing", (root) => write(root, { "lib/new.md": "1" }), ["lua", "plain"]],
  ["a file that no test names reruns everything", (root) => write(root, { "unnamed.txt": "1" }), []],
  ["a deleted module reruns everything", (root) => rmSync(join(root, "lib/load.ts")), []],
] as const) {
  test(title, () => {
    const { root, reused } = recorded();
    change(root);
    assert.deepEqual(reused(), expected);
  });
}

test("a result does not count if its input was edited while it ran, even if the edit is undone", () => {
  const { root, record, reused } = recorded();
  write(root, { "lua/a.lua": "1" });
  record.add({ name: "lua", passed: 1 });
  write(root, { "lua/a.lua": "" });
  assert.deepEqual(reused(), ["plain"]);
});

test("results of another seed or other test settings are not reused", () => {
  for (const name of ["HAPTIC_SEED", "HAPTIC_PAIRS"]) {
    const { reused } = recorded();
    process.env[name] = "9";
    assert.deepEqual(reused(), []);
    delete process.env[name];
  }
});

test("an interrupted run continues with the jobs that have not passed, and reports both kinds of result", async () => {
  const log = join(folder, "log");
  const repaired = join(folder, "repaired");
  const sample = (name, body) => `import { appendFileSync, existsSync } from "node:fs";
    import { test } from "${import.meta.resolve("uvu")}";
    const [seed, isRepaired] = [process.env.HAPTIC_SCENARIOS ?? "", existsSync("${repaired}")];
    test("${name}", async () => { appendFileSync("${log}", " ${name}" + seed); ${body} });
    test.run();`;
  const files = {
    "a.test.ts": sample("a", 'if (!isRepaired) throw new Error("wrong");'),
    "b.test.ts": `// runner: seeds 3\n${sample("b", 'if (seed === "16" && !isRepaired) for (;;);')}`,
  };
  write(folder, { ...files, "package.json": '{"type": "module"}' });
  const args = ["--tier=full", "--resume", "--jobs=1", ...Object.keys(files).map((name) => join(folder, name))];
  const start = (env = {}) =>
    spawn(process.execPath, [resolve(import.meta.dirname, "../../run.ts"), ...args], {
      env: { ...process.env, ...env },
    });

  const first = start({ HAPTIC_SEED: "5" });
  await until("the second seed runs", () => existsSync(log) && readFileSync(log, "utf8").endsWith("b16"));
  first.kill("SIGINT");
  await once(first, "exit");
  writeFileSync(repaired, "");
  const output = await text(start({ HAPTIC_TIME_FACTOR: "2" }).stdout);
  assert.equal(readFileSync(log, "utf8"), " a b15 b16 a b16 b17");
  assert.match(output, /^HAPTIC_SEED=5$/m);
  assert.match(
    output,
    /\(1 job\): 1 passed, 0 failed, 0 skipped\nrun now \(3 jobs\): 3 passed.*\n4 passed, 0 failed, 0 skipped\n$/,
  );
  assert.match(await text(start({ CI: "true" }).stderr), /CI always runs every test/);
});

test.run();
