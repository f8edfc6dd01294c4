/** Decides in which order, and in which shard, the jobs run. */
import { InvalidArgumentError } from "commander";
import type { Job } from "./jobs.ts";

export interface Shard {
  /** From 1. */
  readonly index: number;
  readonly count: number;
}

export function parseShard(text: string): Shard {
  const [index = 0, count = 0] = /^\d{1,3}\/\d{1,3}$/.test(text) ? text.split("/").map(Number) : [];
  if (index < 1 || index > count) throw new InvalidArgumentError("Expected INDEX/COUNT, from 1/4 to 4/4 for example.");
  return { index, count };
}

/** A job's expected duration, in any unit. */
export type Estimate = (job: Job) => number;

/** Gives each job, longest first, to the shard with the least work so far. */
export function selectShard(jobs: readonly Job[], { index, count }: Shard, estimate: Estimate): Job[] {
  // A job that runs alone also keeps the other workers idle.
  const weightOf = (job: Job): number => estimate(job) * (job.alone ? 2 : 1);
  const loads = Array.from({ length: count }, () => 0);
  const selected = new Set<Job>();
  // Comparing by code unit makes machines with different locales agree.
  for (const job of jobs.toSorted((a, b) => weightOf(b) - weightOf(a) || (a.name < b.name ? -1 : 1))) {
    const lightest = loads.indexOf(Math.min(...loads));
    loads[lightest]! += weightOf(job);
    if (lightest === index - 1) selected.add(job);
  }
  return jobs.filter((job) => selected.has(job));
}

const rankOf = ({ file }: Job): number => (/(^|\/)test\/(unit|model)\//.test(file) ? 0 : 1);

/** Unit and model tests report first. Then long jobs start, so that the workers finish at about the same time. */
export const inStartOrder = (jobs: readonly Job[], estimate: Estimate): Job[] =>
  jobs.toSorted((a, b) => rankOf(a) - rankOf(b) || estimate(b) - estimate(a));
