import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "uvu";

const tests = resolve(import.meta.dirname, "../..");
const folder = mkdtempSync(join(tmpdir(), "haptic-shared-"));
writeFileSync(join(folder, "package.json"), '{"type": "module"}');
test.after(() => rmSync(folder, { recursive: true, force: true }));

/** Runs a file for each body, in order. Returns the output, and for each file the first that its process ran. */
function run(bodies: Record<string, string>, ...flags: string[]) {
  const log = join(folder, "processes");
  writeFileSync(log, "");
  const files = Object.entries(bodies).map(([name, body]) => {
    const file = join(folder, `${name}.test.ts`);
    writeFileSync(
      file,
      `// runner: shared process
      import assert from "node:assert/strict";
      import { spawn } from "node:child_process";
      import { once } from "node:events";
      import { appendFileSync } from "node:fs";
      import { connect } from "node:net";
      import { test } from "${import.meta.resolve("uvu")}";
      import { backendNames, startBackend } from "${tests}/libraries/harness/backend.ts";
      appendFileSync("${log}", (globalThis.first ??= "${name}"));
      test("${name}", async (context) => { ${body} });
      test.run();`,
    );
    return file;
  });
  const { stdout } = spawnSync(process.execPath, [join(tests, "run.ts"), "--jobs=1", ...flags, ...files]);
  return { output: String(stdout).replaceAll(`${folder}/`, ""), processes: readFileSync(log, "utf8") };
}

test("files share a process, but no test module, context, variable, working directory or server", () => {
  const { output, processes } = run({
    a: `globalThis.port = (await startBackend("a")).port;
        context.left = process.env.LEFT = "1";
        process.chdir("/");`,
    b: `assert.deepEqual([backendNames.size, context.left, process.env.LEFT], [0, undefined, undefined]);
        assert.notEqual(process.cwd(), "/");
        await assert.rejects(once(connect(globalThis.port, "127.0.0.1"), "connect"), /ECONNREFUSED/);`,
  });
  assert.match(output, /^2 passed, 0 failed/m);
  assert.equal(processes, "aa");
});

test("two seeds of a file share a process, and each runs with its own", () => {
  process.env["HAPTIC_SEED"] = "1";
  const { output, processes } = run(
    { a: '\n// runner: seeds 2\nappendFileSync("' + join(folder, "processes") + '", process.env.HAPTIC_SCENARIOS);' },
    "--tier=full",
  );
  assert.match(output, /^2 passed, 0 failed/m);
  assert.match(processes, /^a2a3$|^a3a2$/);
});

test("a failure, crash or timeout names its file, and the next file gets a new process", () => {
  const { output, processes } = run({
    a: "",
    b: 'assert.fail("wrong")',
    c: 'process.kill(process.pid, "SIGKILL")',
    d: "await new Promise(() => {})",
    e: 'setTimeout(() => { throw new Error("late"); }, 20)',
    f: 'spawn("sleep", ["60"], { stdio: "ignore" }).unref()',
    g: "",
  });
  assert.equal(processes, "aacdefg");
  assert.match(
    output,
    /b\.test\.ts:\n.*wrong.*\n +shared its process with earlier files \(the last was \S*a\.test\.ts\)/,
  );
  assert.match(output, /c\.test\.ts ended before its tests did \(SIGKILL\)/);
  assert.match(output, /d\.test\.ts ended before its tests did/);
  assert.match(output, /e\.test\.ts all tests passed but the process failed/);
  assert.match(output, /^4 passed, 4 failed/m);
  assert.match(run({ a: "for (;;);" }, "--limit=1").output, /a\.test\.ts exceeded its time limit of 1 s/);
});

test.run();
