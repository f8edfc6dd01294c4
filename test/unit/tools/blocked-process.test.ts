// runner: tier ci
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "uvu";

const BLOCK = "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)";
const BODIES = {
  after: `process.once("beforeExit", () => ${BLOCK});`,
  spinning: `process.once("beforeExit", () => { for (;;) ${BLOCK.replace("0, 0)", "0, 0, 0.1)")}; });`,
  failed: `process.once("beforeExit", () => ${BLOCK}); throw new Error("wrong");`,
  during: BLOCK,
};

test("a process that blocks after its tests keeps their result, and one that blocks in a test fails", () => {
  const folder = mkdtempSync(join(tmpdir(), "haptic-blocked-"));
  writeFileSync(join(folder, "package.json"), '{"type": "module"}');
  for (const [name, body] of Object.entries(BODIES)) {
    writeFileSync(
      join(folder, `${name}.test.ts`),
      `// runner: limit ${name === "during" ? 25 : 120} s
      import { test } from "${import.meta.resolve("uvu")}";
      test("${name}", () => { ${body} });
      test.run();`,
    );
  }
  const runner = resolve(import.meta.dirname, "../../run.ts");
  const files = Object.keys(BODIES).map((name) => join(folder, `${name}.test.ts`));
  const output = String(spawnSync(process.execPath, [runner, "--jobs=4", ...files]).stdout);
  rmSync(folder, { recursive: true });

  assert.match(output, /• \S*after\.test\.ts {2}1 passed[^•✘]*•[^•✘]*note: .* was blocked/);
  assert.match(output, /failed\.test\.ts:\n.*wrong/);
  assert.match(output, /during\.test\.ts exceeded its time limit/);
  assert.match(output, /^2 passed, 2 failed/m);
});

test.run();
