/** The measured seconds of each job. They are committed, because all shards of a run must divide the jobs alike. */
import { readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { scaled } from "../time-factor.ts";
import { includesTier, type Tier } from "./directives.ts";
import type { JobResult } from "./execute.ts";
import type { Job } from "./jobs.ts";

export const DURATIONS_FILE = resolve(import.meta.dirname, "../../durations.json");

type Seconds = Record<string, number>;
export interface Durations {
  readonly ci: Seconds;
  readonly full: Seconds;
}

export const readDurations = (): Durations => JSON.parse(readFileSync(DURATIONS_FILE, "utf8")) as Durations;

/** The full tier runs most files on three HAProxy versions. */
const FULL_FACTOR = 3;
/** A job that was never measured counts as this share of its time limit. */
const SHARE_OF_LIMIT = 0.1;
/** A job may take at least this many times as long as it did. */
const HEADROOM = 5;

function findSeconds({ ci, full }: Durations, tier: Tier, { timedAs, file }: Job): number | undefined {
  const inCi = ci[file];
  if (!includesTier(tier, "full")) return inCi;
  return full[timedAs] ?? (inCi === undefined ? undefined : inCi * FULL_FACTOR);
}

export const estimateSeconds = (durations: Durations, tier: Tier, job: Job): number =>
  findSeconds(durations, tier, job) ?? (job.limitMs / 1_000) * SHARE_OF_LIMIT;

/** The job's time limit on this machine. */
export function findLimitMs(durations: Durations, tier: Tier, job: Job): number {
  const recordedMs = (findSeconds(durations, tier, job) ?? 0) * 1_000;
  return scaled(Math.max(job.limitMs, recordedMs * HEADROOM));
}

/** Stores the times of the jobs that passed whole, and drops those of jobs that no longer exist. */
export function updateDurations(tier: Tier, results: readonly JobResult[], existing: readonly Job[]): void {
  const durations = readDurations();
  const key = includesTier(tier, "full") ? "full" : "ci";
  const passed = new Map(results.filter((each) => each.failed + each.skipped === 0).map((each) => [each.name, each]));
  const seconds: Seconds = {};
  for (const [timedAs, jobs] of Map.groupBy(existing, (job) => job.timedAs)) {
    // Some files are larger in the release tier, and the table is that of the full tier.
    const timed = jobs.filter((job) => tier !== "release" || job.tier === "release");
    const timesMs = timed.flatMap(({ name }) => passed.get(name)?.tookMs ?? []);
    const latest = timesMs.length > 0 ? Math.ceil(Math.max(...timesMs) / 1_000) : durations[key][timedAs];
    if (latest !== undefined) seconds[timedAs] = latest;
  }
  const sorted = Object.entries(seconds).sort(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(DURATIONS_FILE, `${JSON.stringify({ ...durations, [key]: Object.fromEntries(sorted) }, null, 2)}\n`);
}
