import assert from "node:assert/strict";
import { resolve } from "node:path";
import { test } from "uvu";
import { estimateSeconds, readDurations } from "../../support/runner/durations.ts";
import { toJobs } from "../../support/runner/jobs.ts";
import { inStartOrder, parseShard, selectShard } from "../../support/runner/schedule.ts";
import { selectFiles } from "../../support/runner/select.ts";

delete process.env["HAPTIC_SCENARIOS"];
const files = selectFiles(resolve(import.meta.dirname, "../.."), []).flatMap((file) => toJobs(file, "full"));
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
  const jobs = [9, 9, 1, 9].map((limit, at) => ({ name: "abcd"[at], limitMs: limit * 1_000 }));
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

test("each seed of a long file is a job, so the file can be spread over all shards", () => {
  const isSeed = ({ file }) => file.endsWith("system/transitions.test.ts");
  const seeds = files.filter(isSeed).map(({ env }) => Number(env.HAPTIC_SCENARIOS));
  assert.deepEqual(
    seeds,
    Array.from({ length: 20 }, (_, index) => index + 1),
  );
  assert.ok(split(files.filter(isSeed), 8).every((shard) => shard.length > 0));
  assert.equal(toJobs(files.find(isSeed), "ci").length, 1);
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
