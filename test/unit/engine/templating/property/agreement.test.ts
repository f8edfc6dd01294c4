// runner: tier ci
// runner: limit 300 s
/** The engine produces the same results as a naive reference interpreter of the same syntax tree. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { agreement, functionNames, type Tally } from "../../../../oracle/agreement.ts";
import { brokenBound } from "../../../../oracle/bounds.ts";
import { brokenCorner } from "../../../../oracle/corners.ts";
import { Coverage } from "../../../../oracle/generate/expressions.ts";
import { CALLS, WHOLE } from "../../../../oracle/generate/functions.ts";
import { wrongKnownResult } from "../../../../oracle/known-results.ts";
import { isFullTier } from "../../../../support/tier.ts";

const LEAST = isFullTier ? 1_000 : 5;
const MOST_PROGRAMS = 40_000;
/** Node kinds that are never evaluated: placeholders for syntax errors, and type names inside other nodes. */
const NEVER_RUN = new Set(["bad", "named"]);

/** The kinds of expressions and statements, read from the syntax tree's type declarations. */
function kinds(): string[] {
  const text = readFileSync(join(import.meta.dirname, "../../../../../src/engine/templating/syntax/tree.ts"), "utf8");
  const [types = "", rest = ""] = text.split("export interface Param");
  const found = [...rest.matchAll(/readonly kind: ("[^;]+")/g)].flatMap(([, names]) =>
    names!.split("|").map((name) => name.trim().replaceAll('"', "")),
  );
  const typeKinds = [...types.matchAll(/readonly kind: "(\w+)"/g)].map(([, name]) => `type ${name}`);
  return [...new Set([...found, ...typeKinds])].filter((kind) => !NEVER_RUN.has(kind) && kind !== "type named");
}

test("the random template generator covers every function of the reference interpreter", () => {
  const uncalled = functionNames.filter((name) => !Object.hasOwn(CALLS, name) && !Object.hasOwn(WHOLE, name));
  assert.equal(uncalled, []);
});

test("edge cases of operators, conversions and run-time checks match the reference interpreter", () => {
  assert.is(brokenCorner(isFullTier ? 1 : 7), undefined);
});

test("template features that the reference interpreter lacks render their hard-coded expected output", () => {
  assert.is(wrongKnownResult(), undefined);
});

test("renders stop at their resource limits, yield between time slices and emit chunks of bounded size", () => {
  assert.is(brokenBound(), undefined);
});

test("random templates give the same output or error as the reference interpreter, for every construct", () => {
  const coverage = new Coverage();
  const tally: Tally = { programs: 0, compiled: 0, agreed: 0, left: 0 };
  const wanted = [
    ...kinds(),
    ...functionNames.map((name) => `function ${name}`),
    ...["len", "append", "delete", "make", "cap", "copy", "new", "panic"].map((name) => `function ${name}`),
    ...["+", "-", "*", "/", "%", "<<", ">>", "&", "&^", "^", "|", "==", "!=", "<", "<=", ">", ">=", "&&", "||"].map(
      (op) => `operator ${op}`,
    ),
    ..."and or contains".split(" ").map((op) => `operator ${op}`),
    "inherit_context",
    "render_glob",
    "dynamic render",
    "iota",
    "fallthrough",
    "type switch",
    "switch with value",
    "switch without value",
    "macro call",
    "method call",
    "value call",
    "piped call",
    "selector comma ok",
    "index comma ok",
    "assert comma ok",
    "call with error",
    "store to index",
    "store to selector",
    "store through pointer",
  ];
  const steps = agreement({ seed: 1, coverage }, tally);
  const lacking = (): string[] => wanted.filter((what) => coverage.of(what) < LEAST);
  do {
    const found = steps.next().value;
    if (found !== undefined) throw new Error(found);
  } while (tally.programs < MOST_PROGRAMS && (tally.programs % 500 !== 0 || lacking().length > 0));
  assert.equal(
    lacking().map((what) => `${what}: ${coverage.of(what)}`),
    [],
  );
  assert.ok(tally.compiled / tally.programs > 0.9, `only ${tally.compiled} of ${tally.programs} compiled`);
  assert.ok(tally.left / tally.programs < 0.01, `the oracle left ${tally.left} of ${tally.programs}`);
});

test.run();
