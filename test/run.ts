/** The test runner: runs uvu files in child processes. See docs/development/testing.md. */
import { writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, resolve } from "node:path";
import { Command, InvalidArgumentError, Option } from "commander";
import { HaproxyNotFoundError } from "../src/common/errors.ts";
import { cacheFolder } from "../src/adapters/haproxy/binary/locate.ts";
import { Dependencies } from "./support/runner/affected.ts";
import { listChanged, watchFiles } from "./support/runner/changes.ts";
import { includesTier, type TestFile, type Tier, TIERS } from "./support/runner/directives.ts";
import { estimateSeconds, findLimitMs, readDurations, updateDurations } from "./support/runner/durations.ts";
import { Executor, type JobResult } from "./support/runner/execute.ts";
import { addFailedSeed, readFailedSeeds } from "./support/runner/failed-seeds.ts";
import { type Job, type Seeds, toJobs } from "./support/runner/jobs.ts";
import { failMissingParts, PRIVILEGES } from "./support/runner/missing-parts.ts";
import { printResult, printRows, printSummary } from "./support/runner/output.ts";
import { RunRecord } from "./support/runner/record.ts";
import { describeRepeat } from "./support/runner/repeat.ts";
import { inStartOrder, parseShard, selectShard, type Shard } from "./support/runner/schedule.ts";
import { omitRunInCi, selectFiles } from "./support/runner/select.ts";
import { killAll } from "./support/runner/test-process.ts";

interface Options {
  readonly tier: Tier;
  readonly installation?: boolean;
  readonly afterCi?: boolean;
  readonly changed?: boolean;
  readonly since?: string;
  readonly watch?: boolean;
  readonly list?: boolean;
  readonly resume?: boolean;
  readonly updateDurations?: boolean;
  readonly shard?: Shard;
  readonly jobs?: number;
  readonly limit?: number;
  readonly json?: string;
  readonly strict?: boolean;
  readonly allowMissing?: readonly string[];
}

/** What the jobs of one run have in common. */
interface Run extends Options {
  /** `HAPTIC_SEED`. Without one, the tests use fixed seeds. */
  readonly seed: string | undefined;
  readonly seeds: Seeds;
  readonly record: RunRecord | undefined;
}

const root = resolve(import.meta.dirname, "..");

function parseCount(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError("Expected a whole number above 0.");
  return Number(text);
}

const pathsOf = (tests: readonly TestFile[]): string[] => tests.map(({ file }) => resolve(file));

/** Every test file of the repository, and these, which may be elsewhere. */
const withAllFiles = (tests: readonly TestFile[]): TestFile[] => [...selectFiles(import.meta.dirname, []), ...tests];

async function runInParallel(
  jobs: readonly Job[],
  workers: number,
  env: NodeJS.ProcessEnv,
  report: (job: Job, result: JobResult) => void,
): Promise<void> {
  const queue = jobs.values();
  const work = async (): Promise<void> => {
    const executor = new Executor(env);
    for (const job of queue) report(job, await executor.run(job));
    await executor.close();
  };
  await Promise.all(Array.from({ length: workers }, work));
}

/** Installs the parts that the jobs need, and runs them in this order. */
async function runJobs(jobs: readonly Job[], run: Run): Promise<JobResult[]> {
  const { tier, seed, record, jobs: count, allowMissing = [] } = run;
  const needed = new Set(jobs.flatMap((job) => [...job.needs, ...(includesTier(tier, "full") ? job.fullNeeds : [])]));
  if (allowMissing.some((name) => /^haproxy/i.test(name))) needed.delete("haproxy");
  if (needed.size > 0) await (await import("./support/runner/provide.ts")).provideParts(needed, tier);

  const env: NodeJS.ProcessEnv = {
    HAPTIC_TEST_TIER: tier,
    HAPTIC_SEED: seed,
    // A test must not contact a public registry.
    HAPTIC_NO_DOWNLOAD: "1",
    // Without the cache, every process would strip the types of the same sources again.
    NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"] ?? join(cacheFolder(process.env), "compile-cache"),
  };
  const results: JobResult[] = [];
  const report = (job: Job, result: JobResult): void => {
    results.push(result);
    record?.add(result);
    printResult(result, describeRepeat(job, tier, seed));
    if (result.failed > 0 && job.seed !== undefined && job.file.startsWith("test/")) {
      addFailedSeed(job.file, job.seed);
      console.log(`  seed ${job.seed} is now in test/failed-seeds.json; commit that with the fix`);
    }
  };
  const { parallel = [], alone = [] } = Object.groupBy(jobs, (job) => (job.alone ? "alone" : "parallel"));
  // Most files spend part of their time waiting for servers.
  await runInParallel(parallel, count ?? Math.ceil(availableParallelism() * 1.5), env, report);
  await runInParallel(alone, 1, env, report);
  return results;
}

/** Runs the jobs, or reuses their recorded results, and prints the summary. Returns whether all passed. */
async function runTests(jobs: readonly Job[], run: Run): Promise<boolean> {
  const { tier, seed, record, json, strict, allowMissing = [] } = run;
  const allowed = strict ? allowMissing : [...PRIVILEGES, ...allowMissing];
  const required = strict || tier === "ci" ? /./ : /^needs HAProxy/;
  const checkParts = (result: JobResult): JobResult => failMissingParts(result, required, allowed);

  if (includesTier(tier, "full")) console.log(`HAPTIC_SEED=${seed}`);
  const current = record?.findCurrent(jobs, new Dependencies(root, pathsOf(withAllFiles(jobs)))) ?? [];
  // A job that skipped all its tests costs nothing to try again, and its part may be there by now.
  const reused = current.filter((result) => result.passed > 0 && checkParts(result).failed === 0);
  if (record !== undefined) {
    console.log(`reusing ${reused.length} of ${jobs.length} jobs; delete ${record.path} to start a new run`);
  }

  const done = new Set(reused.map(({ name }) => name));
  const pending = jobs.filter(({ name }) => !done.has(name));
  const results = [...reused, ...(await runJobs(pending, run))];
  if (run.updateDurations) {
    const existing = selectFiles(import.meta.dirname, []).flatMap((test) => toJobs(test, tier, run.seeds));
    updateDurations(tier, results, existing);
  }
  const rows = results.flatMap((result) => result.rows);
  if (rows.length > 0) printRows(rows);
  if (json !== undefined) writeFileSync(json, `${JSON.stringify(rows, null, 2)}\n`);
  const repeatOf = (name: string): string =>
    describeRepeat(
      jobs.find((job) => job.name === name)!,
      tier,
      seed,
    );
  return printSummary(results.map(checkParts), reused, repeatOf);
}

function startRun(options: Options): Run {
  const { tier, resume, list } = options;
  const today = includesTier(tier, "full") ? String(Math.floor(Date.now() / 86_400_000)) : undefined;
  const record = resume && !list ? new RunRecord(root, tier, today) : undefined;
  const seed = record?.seed ?? process.env["HAPTIC_SEED"] ?? today;
  return { ...options, seed, record, seeds: { daily: Number(seed), failed: readFailedSeeds() } };
}

/** The files that belong to this command. A file that is named runs whatever its tier. */
function selectForCommand(tests: readonly TestFile[], selectors: readonly string[], options: Options) {
  const named = new Set(selectors.map((selector) => resolve(selector)));
  return Object.groupBy(tests, ({ file, tier, isInstallation }) => {
    if (named.has(resolve(file))) return "taken";
    if (!includesTier(options.tier, tier)) return "higher";
    return isInstallation === (options.installation ?? false) ? "taken" : "other";
  });
}

/** Runs or lists the selected files. With `changed`, it takes only those that these files may affect. */
async function runSelection(selectors: string[], options: Options, changed?: readonly string[]): Promise<boolean> {
  let tests = selectFiles(import.meta.dirname, selectors);
  if (changed !== undefined) {
    const paths = pathsOf(tests);
    const affected = new Dependencies(root, paths).findAffected(changed);
    tests = tests.filter(({ file }) => affected.has(resolve(file)));
    console.log(`changed files: ${changed.length}; affected test files: ${tests.length} of ${paths.length}`);
  }
  const { tier, shard, limit } = options;
  if (options.afterCi) tests = omitRunInCi(import.meta.dirname, tests);
  const { taken = [], higher = [], other = [] } = selectForCommand(tests, selectors, options);
  const reasons = [
    [higher.length, `are in a higher tier than ${tier}; --tier selects it`],
    [other.length, `belong to npm run ${options.installation ? "test:full" : "test:install"}`],
  ] as const;
  const leftOut = reasons.flatMap(([count, reason]) =>
    count > 0 ? `${count} of ${tests.length} files ${reason}` : [],
  );
  if (taken.length === 0 && changed === undefined) throw new Error(leftOut.join("\n") || "CI has run all these files");
  // Scripts read the output of --list.
  for (const line of leftOut) (options.list ? console.error : console.log)(line);
  if (taken.length === 0) return true;

  const run = startRun(options);
  const durations = readDurations();
  const estimate = (job: Job): number => estimateSeconds(durations, tier, job);
  const all = taken.flatMap((test) => toJobs(test, tier, run.seeds));
  const jobs = shard === undefined ? all : selectShard(all, shard, estimate);
  if (jobs.length === 0) throw new Error(`this shard is empty; use at most ${all.length} shards for these files`);
  if (options.list) {
    for (const job of jobs) console.log([job.tier.padEnd(4), job.name, ...new Set(job.needs)].join(" "));
    return true;
  }
  const limitOf = (job: Job): number => (limit === undefined ? findLimitMs(durations, tier, job) : limit * 1_000);
  const ordered = inStartOrder(jobs, estimate).map((job) => ({ ...job, limitMs: limitOf(job) }));
  return runTests(ordered, run);
}

async function main(selectors: string[], options: Options): Promise<void> {
  if (options.resume && process.env["CI"]) throw new Error("CI always runs every test; remove --resume, or unset CI");
  if (!/^\d{1,9}$/.test(process.env["HAPTIC_SEED"] ?? "0")) throw new Error("HAPTIC_SEED must be a whole number");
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
  .option("--installation", "run the tests of real nodes, installation and conformance instead of the others")
  .option("--after-ci", "leave out the files that the ci tier runs in the same way")
  .option("--changed", "run only the files that uncommitted changes may affect")
  .option("--since <revision>", "like --changed, for everything since the branch left this revision")
  .option("--watch", "run the affected files again whenever a file is saved")
  .option("--resume", "record the results, and run only what has not passed or what a change affects")
  .option("--update-durations", "store the jobs' times in test/durations.json, which balances shards")
  .option("--list", "list the jobs with their tiers and parts")
  .option("--shard <index/count>", "run one share of the jobs, such as 1/4", parseShard)
  .option("--jobs <count>", "how many jobs run at a time", parseCount)
  .option("--limit <seconds>", "replace each job's time limit", parseCount)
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
    if (error instanceof HaproxyNotFoundError) {
      console.error(
        "  The tests need Linux and HAProxy: see docs/reference/haproxy-binary.md, or use the devcontainer.",
      );
    }
    process.exitCode = 2;
  });
