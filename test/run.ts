/**
 * The test runner: one process per uvu file. See docs/development/testing.md.
 *
 *     node test/run.ts [--tier fast|ci|full] [AREA | FOLDER | FILE …] [--list] [--limit SECONDS] [--json FILE] [--quick]
 *                      [--allow-missing PART,…]
 */
import { writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { oneOf, type TestFile, TIERS } from "./support/runner/directives.ts";
import { execute, type FileResult, killAll } from "./support/runner/execute.ts";
import { failMissingParts } from "./support/runner/missing-parts.ts";
import { printResult, printRows, printSummary } from "./support/runner/output.ts";
import { selectFiles } from "./support/runner/select.ts";

async function runAll(tests: readonly TestFile[], workers: number, env: NodeJS.ProcessEnv): Promise<FileResult[]> {
  const results: FileResult[] = [];
  // Long files start first, so that the workers finish at about the same time.
  const queue = tests.toSorted((a, b) => b.limitMs - a.limitMs).values();
  const work = async (): Promise<void> => {
    for (const test of queue) {
      const result = await execute(test, env);
      results.push(result);
      printResult(result);
    }
  };
  await Promise.all(Array.from({ length: workers }, work));
  return results;
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      tier: { type: "string", default: "fast" },
      list: { type: "boolean" },
      json: { type: "string" },
      limit: { type: "string" },
      quick: { type: "boolean", default: false },
      "allow-missing": { type: "string", multiple: true, default: [] },
    },
  });
  const tier = oneOf(TIERS, values.tier, "--tier");
  const tests = selectFiles(import.meta.dirname, positionals, tier)
    .filter((test) => !values.quick || test.quick || !test.file.endsWith(".bench.ts"))
    .map((test) => (values.limit === undefined ? test : { ...test, limitMs: Number(values.limit) * 1_000 }));
  if (values.list) {
    for (const test of tests) console.log([test.tier.padEnd(4), test.file, ...new Set(test.needs)].join(" "));
    return;
  }

  const needed = new Set(tests.flatMap((test) => [...test.needs, ...(tier === "full" ? test.fullNeeds : [])]));
  if (needed.size > 0) await (await import("./support/runner/provide.ts")).provideParts(needed, tier);

  const env: NodeJS.ProcessEnv = { HAPTIC_TEST_TIER: tier, ...(values.quick && { HAPTIC_BENCH_QUICK: "1" }) };
  if (tier === "full") {
    env["HAPTIC_SEED"] = process.env["HAPTIC_SEED"] ?? String(Math.floor(Date.now() / 86_400_000));
    console.log(`HAPTIC_SEED=${env["HAPTIC_SEED"]}`);
  }
  const { parallel = [], alone = [] } = Object.groupBy(tests, (test) => (test.alone ? "alone" : "parallel"));
  const results = [...(await runAll(parallel, availableParallelism(), env)), ...(await runAll(alone, 1, env))];

  const rows = results.flatMap((result) => result.rows);
  const shown = values.quick ? rows.filter((row) => row.ratio !== undefined) : rows;
  if (shown.length > 0) printRows(shown, values.quick);
  if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(rows, null, 2)}\n`);
  const allowed = values["allow-missing"].flatMap((names) => names.split(","));
  const final = tier === "ci" ? results.map((result) => failMissingParts(result, allowed)) : results;
  process.exitCode = printSummary(final) ? 0 : 1;
}

for (const signal of ["SIGINT", "SIGTERM"] as const) {
  process.once(signal, () => {
    killAll();
    process.exit(signal === "SIGINT" ? 130 : 143);
  });
}
await main().catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 2;
});
