/** The measured seconds of each job. They are committed, because all shards of a run must divide the jobs alike. */
import { readFileSync, writeFileSync } from "node:fs";
import type { Tier } from "./directives.ts";
import type { JobResult } from "./execute.ts";
import type { Job } from "./jobs.ts";

export const DURATIONS_FILE = new URL("../../durations.json", import.meta.url);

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

export function estimateSeconds({ ci, full }: Durations, tier: Tier, { name, file, limitMs, seeds }: Job): number {
  const unmeasured = (limitMs / 1_000) * SHARE_OF_LIMIT;
  if (tier !== "full") return ci[name] ?? unmeasured;
  const measured = ci[file];
  if (measured === undefined) return full[name] ?? unmeasured;
  return full[name] ?? measured * (seeds === undefined ? FULL_FACTOR : 1);
}

/** Stores the times of the jobs that passed whole, and drops those of jobs that no longer exist. */
export function updateDurations(tier: Tier, results: readonly JobResult[], existing: ReadonlySet<string>): void {
  const durations = readDurations();
  const key = tier === "full" ? "full" : "ci";
  const measured = results
    .filter(({ failed, skipped }) => failed + skipped === 0)
    .map(({ name, tookMs }) => [name, Math.ceil(tookMs / 1_000)] as const);
  const entries = [...new Map([...Object.entries(durations[key]), ...measured])]
    .filter(([name]) => existing.has(name))
    .sort(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(DURATIONS_FILE, `${JSON.stringify({ ...durations, [key]: Object.fromEntries(entries) }, null, 2)}\n`);
}
