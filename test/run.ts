/** The test runner: one process per uvu file. See docs/development/testing.md. */
import { writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, resolve } from "node:path";
import { Command, InvalidArgumentError, Option } from "commander";
import { HaproxyNotFoundError } from "../src/common/errors.ts";
import { cacheFolder } from "../src/haproxy/binary/locate.ts";
import { findAffected } from "./support/runner/affected.ts";
import { listChanged, watchFiles } from "./support/runner/changes.ts";
import { type TestFile, type Tier, TIERS } from "./support/runner/directives.ts";
import { execute, type FileResult, killAll } from "./support/runner/execute.ts";
import { failMissingParts, PRIVILEGES } from "./support/runner/missing-parts.ts";
import { printResult, printRows, printSummary } from "./support/runner/output.ts";
import { inStartOrder, parseShard, selectShard, type Shard } from "./support/runner/schedule.ts";
import { selectFiles } from "./support/runner/select.ts";

interface Options {
  readonly tier: Tier;
  readonly changed?: boolean;
  readonly since?: string;
  readonly watch?: boolean;
  readonly list?: boolean;
  readonly shard?: Shard;
  readonly jobs?: number;
  readonly limit?: number;
  readonly json?: string;
  readonly strict?: boolean;
  readonly allowMissing?: readonly string[];
}

const root = resolve(import.meta.dirname, "..");

function parseCount(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError("Expected a whole number above 0.");
  return Number(text);
}

async function runInParallel(
  tests: readonly TestFile[],
  workers: number,
  env: NodeJS.ProcessEnv,
): Promise<FileResult[]> {
  const results: FileResult[] = [];
  const queue = inStartOrder(tests).values();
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

/** Runs the files and prints the summary. Returns whether all passed. */
async function runTests(
  tests: readonly TestFile[],
  { tier, jobs, json, strict, allowMissing = [] }: Options,
): Promise<boolean> {
  const needed = new Set(tests.flatMap((test) => [...test.needs, ...(tier === "full" ? test.fullNeeds : [])]));
  if (allowMissing.some((name) => /^haproxy/i.test(name))) needed.delete("haproxy");
  if (needed.size > 0) await (await import("./support/runner/provide.ts")).provideParts(needed, tier);

  const env: NodeJS.ProcessEnv = {
    HAPTIC_TEST_TIER: tier,
    // A test must not contact a public registry.
    HAPTIC_NO_DOWNLOAD: "1",
    // Without the cache, every process would strip the types of the same sources again.
    NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"] ?? join(cacheFolder(process.env), "compile-cache"),
  };
  if (tier === "full") {
    env["HAPTIC_SEED"] = process.env["HAPTIC_SEED"] ?? String(Math.floor(Date.now() / 86_400_000));
    console.log(`HAPTIC_SEED=${env["HAPTIC_SEED"]}`);
  }
  const { parallel = [], alone = [] } = Object.groupBy(tests, (test) => (test.alone ? "alone" : "parallel"));
  // Most files spend part of their time waiting for servers. The full tier also measures, so it keeps a core for each.
  const workers = jobs ?? Math.ceil(availableParallelism() * (tier === "full" ? 1 : 1.5));
  const results = [...(await runInParallel(parallel, workers, env)), ...(await runInParallel(alone, 1, env))];

  const rows = results.flatMap((result) => result.rows);
  if (rows.length > 0) printRows(rows);
  if (json !== undefined) writeFileSync(json, `${JSON.stringify(rows, null, 2)}\n`);
  const allowed = strict ? allowMissing : [...PRIVILEGES, ...allowMissing];
  const required = strict || tier === "ci" ? /./ : /^needs HAProxy/;
  return printSummary(results.map((result) => failMissingParts(result, required, allowed)));
}

/**
 * Runs or lists the selected files of the tier; a file that is named runs whatever its tier. With `changed`, it takes only
 * those that these files may affect.
 */
async function runSelection(selectors: string[], options: Options, changed?: readonly string[]): Promise<boolean> {
  let tests = selectFiles(import.meta.dirname, selectors);
  if (changed !== undefined) {
    const paths = tests.map(({ file }) => resolve(file));
    const affected = findAffected(root, paths, changed);
    tests = tests.filter(({ file }) => affected.has(resolve(file)));
    console.log(`changed files: ${changed.length}; affected test files: ${tests.length} of ${paths.length}`);
  }
  const named = new Set(selectors.map((selector) => resolve(selector)));
  const { taken = [], higher = [] } = Object.groupBy(tests, (test) =>
    named.has(resolve(test.file)) || TIERS.indexOf(test.tier) <= TIERS.indexOf(options.tier) ? "taken" : "higher",
  );
  if (higher.length > 0) {
    const message = `${higher.length} of ${tests.length} files are in a higher tier than ${options.tier}; --tier selects it`;
    if (taken.length === 0 && changed === undefined) throw new Error(message);
    if (!options.list) console.log(message);
  }
  if (taken.length === 0) return true;
  tests = options.shard === undefined ? taken : selectShard(taken, options.shard);
  if (tests.length === 0) throw new Error(`this shard is empty; use at most ${taken.length} shards for these files`);
  tests = tests.map((test) => (options.limit === undefined ? test : { ...test, limitMs: options.limit * 1_000 }));
  if (!options.list) return runTests(tests, options);
  for (const test of tests) console.log([test.tier.padEnd(4), test.file, ...new Set(test.needs)].join(" "));
  return true;
}

async function main(selectors: string[], options: Options): Promise<void> {
  const waitForSave = options.watch ? watchFiles(root) : undefined;
  const onlyChanged = options.changed || options.since !== undefined || (options.watch && selectors.length === 0);
  const changed = onlyChanged ? listChanged(root, options.since ?? "HEAD") : undefined;
  process.exitCode = (await runSelection(selectors, options, changed)) ? 0 : 1;
  if (waitForSave === undefined) return;
  for (;;) {
    console.log("Watching for changes. Press Ctrl-C to stop.");
    // A half-written directive must not end the watch.
    await runSelection(selectors, options, await waitForSave()).catch((error: Error) => console.error(error.message));
  }
}

for (const signal of ["SIGINT", "SIGTERM"] as const) {
  process.once(signal, () => {
    killAll();
    process.exit(signal === "SIGINT" ? 130 : 143);
  });
}
await new Command("npm test --")
  .argument("[selector...]", "a test file, a folder, or an area: any folder or file name under test/")
  .addOption(new Option("--tier <tier>", "each tier includes the previous one").choices(TIERS).default("fast"))
  .option("--changed", "run only the files that uncommitted changes may affect")
  .option("--since <revision>", "like --changed, for everything since the branch left this revision")
  .option("--watch", "run the affected files again whenever a file is saved")
  .option("--list", "list the files with their tiers and parts")
  .option("--shard <index/count>", "run one share of the files, such as 1/4", parseShard)
  .option("--jobs <count>", "how many files run at a time", parseCount)
  .option("--limit <seconds>", "replace each file's time limit", parseCount)
  .option("--json <file>", "save the rows of benchmarks")
  .option("--strict", "fail every test that would be skipped, also for lack of root")
  .option(
    "--allow-missing <parts>",
    "skip the tests of these parts if they are missing",
    (names, known: string[] | undefined) => [...(known ?? []), ...names.split(",")],
  )
  .action(main)
  .parseAsync()
  .catch((error: Error) => {
    console.error(error.message);
    if (error instanceof HaproxyNotFoundError)
      console.error(
        "  The tests need Linux and HAProxy: see docs/reference/haproxy-binary.md, or use the devcontainer.",
      );
    process.exitCode = 2;
  });
