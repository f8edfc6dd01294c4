// runner: tier ci
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const root = resolve(import.meta.dirname, "../../..");

/** A copy of the tools with one small state machine and its model. */
interface Copy {
  readonly folder: string;
  readonly run: (script: string, ...flags: string[]) => { readonly code: number | null; readonly text: string };
  readonly edit: (file: string, from: string, to: string) => void;
}

const test = suite<{ copy: Copy }>("state machine tools");

test.before.each((context) => {
  const folder = mkdtempSync(join(tmpdir(), "haptic-machines-"));
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
  for (const path of [
    "package.json",
    "tools",
    "machines/actors.ts",
    "machines/controller/podProbe.ts",
    "test/model/harness.ts",
    "test/model/harness",
    "test/support/random.ts",
  ]) {
    mkdirSync(join(folder, path, ".."), { recursive: true });
    cpSync(join(root, path), join(folder, path), { recursive: true });
  }
  cpSync(join(root, "test/model/podProbe.test.ts"), join(folder, "test/model/podProbe.test.ts"));
  writeFileSync(join(folder, "tools/mutation/allowlist.ts"), "export const allowed = new Map<string, string>();\n");
  context.copy = {
    folder,
    run: (script, ...flags) => {
      const { status, stdout, stderr } = spawnSync(process.execPath, [`tools/${script}.ts`, ...flags], {
        cwd: folder,
        encoding: "utf8",
      });
      return { code: status, text: `${stdout}${stderr}` };
    },
    edit: (file, from, to) => {
      const text = readFileSync(join(folder, file), "utf8");
      assert.ok(text.includes(from), `${file} has ${from}`);
      writeFileSync(join(folder, file), text.replaceAll(from, to));
    },
  };
});
test.after.each(({ copy }) => rmSync(copy.folder, { recursive: true, force: true }));

test("the state machine diagram check fails for a missing, outdated or orphaned diagram", ({ copy }) => {
  const missing = copy.run("machines/diagrams", "--check");
  assert.is(missing.code, 1);
  assert.match(missing.text, "machines/diagrams/podProbe.md is missing");
  assert.is(copy.run("machines/diagrams").code, 0);
  assert.is(copy.run("machines/diagrams", "--check").code, 0);

  writeFileSync(join(copy.folder, "machines/diagrams/old.md"), "");
  assert.match(copy.run("machines/diagrams", "--check").text, "machines/diagrams/old.md belongs to no state machine");
  copy.edit("machines/controller/podProbe.ts", "backoff: ", "pause: ");
  const drifted = copy.run("machines/diagrams", "--check");
  assert.is(drifted.code, 1);
  assert.match(drifted.text, "machines/diagrams/podProbe.svg is out of date");
  assert.is(copy.run("machines/diagrams").code, 0);
  assert.is(copy.run("machines/diagrams", "--check").code, 0);
});

test("the state machine lint command fails on an unknown delay, transition target or initial state", ({ copy }) => {
  assert.is(copy.run("lint/machine-lint").code, 0);
  copy.edit("machines/controller/podProbe.ts", 'backoff: "probing"', 'bakcoff: "probing"');
  const unknown = copy.run("lint/machine-lint");
  assert.is(unknown.code, 1);
  assert.match(unknown.text, "machines/controller/podProbe.ts: podProbe.waiting: unknown-delay: bakcoff");
  copy.edit("machines/controller/podProbe.ts", 'bakcoff: "probing"', 'backoff: "porbing"');
  assert.match(copy.run("lint/machine-lint").text, /porbing.* does not exist|Child state 'porbing'/);
  copy.edit("machines/controller/podProbe.ts", 'backoff: "porbing"', 'backoff: "probing"');
  copy.edit("machines/controller/podProbe.ts", 'initial: "probing"', 'initial: "porbing"');
  const lost = copy.run("lint/machine-lint");
  assert.is.not(lost.code, 0);
  assert.match(lost.text, /porbing/);
});

test("mutation testing succeeds if the tests kill all state machine mutants, and fails if one survives", ({ copy }) => {
  const thorough = copy.run("mutation/machines");
  assert.is(thorough.code, 0, thorough.text);
  assert.match(thorough.text, "podProbe: 33 of 33 mutants killed", thorough.text);
  assert.match(copy.run("mutation/machines", "--bounded", "5").text, "5 of 5 mutants killed");

  copy.edit("test/model/podProbe.test.ts", "scenarios:", "unused:");
  const weak = copy.run("mutation/machines");
  assert.is(weak.code, 1);
  assert.match(weak.text, "survived: podProbe.waiting after backoff #0: targets podProbe.admitted");
});

test("mutation testing fails if its allowlist names a mutant that no longer exists", ({ copy }) => {
  copy.edit("tools/mutation/allowlist.ts", "new Map<string, string>()", 'new Map([["podProbe.gone: dropped", "why"]])');
  const { code, text } = copy.run("mutation/machines");
  assert.is(code, 1);
  assert.match(text, "no longer exists: podProbe.gone");
});

test.run();
