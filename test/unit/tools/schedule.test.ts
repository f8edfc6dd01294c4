import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "uvu";
import { estimateSeconds, findLimitMs, readDurations } from "../../support/runner/durations.ts";
import { addFailedSeed, readFailedSeeds } from "../../support/runner/failed-seeds.ts";
import { toJobs } from "../../support/runner/jobs.ts";
import { inStartOrder, parseShard, selectShard } from "../../support/runner/schedule.ts";
import { omitRunInCi, selectFiles } from "../../support/runner/select.ts";
import { scaled } from "../../support/time-factor.ts";

delete process.env["HAPTIC_SCENARIOS"];
const root = resolve(import.meta.dirname, "../..");
const SEEDS = { daily: 100, failed: readFailedSeeds() };
const files = selectFiles(root, []).flatMap((file) => toJobs(file, "full", SEEDS));
const names = (jobs) => jobs.map(({ name }) => name);
const durations = readDurations();
const measured = (job) => estimateSeconds(durations, "full", job);
const split = (jobs, count, estimate = measured) =>
  Array.from({ length: count }, (_, at) => selectShard(jobs, { index: at + 1, count }, estimate));

test("every job is in exactly one shard, whatever the order of the jobs", () => {
  for (const count of [1, 3, 8]) {
    const shards = split(files, count).map(names);
    assert.deepEqual(shards.flat().toSorted(), names(files).toSorted());
    assert.deepEqual(
      split(files.toReversed(), count).map((shard) => names(shard).toReversed()),
      shards,
    );
  }
});

test("a job that was measured as long gets a shard of its own, whatever its time limit", () => {
  const jobs = [9, 9, 1, 9].map((limit, at) => ({ name: "abcd"[at], timedAs: "abcd"[at], limitMs: limit * 1_000 }));
  const times = { ci: {}, full: { a: 1, b: 1, c: 3, d: 1 } };
  const shards = split(jobs, 2, (job) => estimateSeconds(times, "full", job));
  assert.deepEqual(shards.map(names), [["c"], ["a", "b", "d"]]);
});

test("eight shards have about the same measured work", () => {
  const loads = split(files, 8).map((shard) =>
    shard.reduce((sum, job) => sum + measured(job) * (job.alone ? 2 : 1), 0),
  );
  assert.ok(Math.max(...loads) <= Math.min(...loads) * 1.05, loads.join());
});

test("a long file has a job for each seed that has failed and for each new seed of the day, and one job in CI", () => {
  const long = { file: "long", seeds: 3, limitMs: 1 };
  const jobsOn = (daily, tier = "full") => toJobs(long, tier, { daily, failed: { long: [7, 300] } });
  const seedsOn = (daily) => jobsOn(daily).map(({ env }) => Number(env.HAPTIC_SCENARIOS));
  assert.deepEqual(seedsOn(100), [7, 300, 301, 302]);
  assert.deepEqual(seedsOn(101), [7, 300, 303, 304, 305]);
  assert.ok(split(jobsOn(100), 4).every((shard) => shard.length === 1));
  assert.deepEqual(names(jobsOn(100, "ci")), ["long"]);
});

test("a failed seed is stored once, beside the earlier ones", () => {
  const folder = mkdtempSync(join(tmpdir(), "haptic-seeds-"));
  const path = join(folder, "seeds.json");
  writeFileSync(path, '{"a": [10], "b": [1]}');
  for (const seed of [9, 9]) addFailedSeed("a", seed, path);
  assert.deepEqual(readFailedSeeds(path), { a: [9, 10], b: [1] });
  rmSync(folder, { recursive: true });
});

test("a damaged list of failed seeds is an error that names the file", () => {
  const folder = mkdtempSync(join(tmpdir(), "haptic-seeds-"));
  const path = join(folder, "seeds.json");
  for (const text of ["{", "null", '{"a": 5}', '{"a": ["x"]}']) {
    writeFileSync(path, text);
    assert.throws(() => readFailedSeeds(path), /seeds\.json: .*Use the form/);
  }
  rmSync(folder, { recursive: true });
});

test("every failed seed has a job, so a renamed file cannot lose its seeds", () => {
  const expected = Object.entries(SEEDS.failed).flatMap(([file, seeds]) => seeds.map((seed) => `${file}#${seed}`));
  assert.deepEqual(new Set(expected).difference(new Set(names(files))), new Set());
});

test("the full tier divides a file into its shares", () => {
  const sharesIn = (tier) => toJobs({ file: "long", shares: 2 }, tier, SEEDS).map(({ env }) => env.HAPTIC_SHARE);
  assert.deepEqual([sharesIn("full"), sharesIn("ci")], [["1/2", "2/2"], [undefined]]);
});

test("a job that has come close to its time limit gets a longer one", () => {
  const limitAfter = (seconds) => findLimitMs({ ci: { a: seconds }, full: {} }, "ci", { file: "a", limitMs: 60_000 });
  assert.deepEqual([1, 50].map(limitAfter), [60_000, 250_000].map(scaled));
});

test("after CI, only the files remain that it omits or runs differently", () => {
  const remaining = [
    "test/e2e/package/package.test.ts",
    "test/libraries/core/routing.test.ts",
    "test/libraries/routes/spellings.test.ts",
  ];
  const tests = selectFiles(root, [...remaining, "test/unit/tools/ci-summary.test.ts"]);
  assert.deepEqual(
    omitRunInCi(root, tests).map(({ file }) => file),
    remaining,
  );
});

test("an invalid shard is refused", () => {
  assert.deepEqual(parseShard("2/2"), { index: 2, count: 2 });
  for (const text of ["", "2", "0/2", "3/2", "1/0", "1/2/3", "a/b"]) assert.throws(() => parseShard(text), /INDEX/);
});

test("unit tests start before all others, and long files before short ones", () => {
  const limits = { "test/e2e/short": 2, "test/e2e/long": 9, "test/unit/a": 1 };
  const tests = Object.entries(limits).map(([file, limitMs]) => ({ file, name: file, limitMs }));
  assert.deepEqual(names(inStartOrder(tests, (job) => job.limitMs)), [
    "test/unit/a",
    "test/e2e/long",
    "test/e2e/short",
  ]);
});

test.run();
