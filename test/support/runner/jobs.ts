/** A job is what the runner starts, times and records: a test file, or one seed or share of a long file. */
import { scenarioSeeds } from "../tier.ts";
import { includesTier, type TestFile, type Tier } from "./directives.ts";
import type { FailedSeeds } from "./failed-seeds.ts";

export interface Job extends TestFile {
  readonly name: string;
  /** The name of its recorded time, which all seeds of a file have in common. */
  readonly timedAs: string;
  readonly seed?: number;
  readonly env: Readonly<Record<string, string>>;
}

export interface Seeds {
  /** The run's `HAPTIC_SEED`, which is the number of the day unless the user sets it. */
  readonly daily: number;
  readonly failed: FailedSeeds;
}

const range = (first: number, length: number): number[] => Array.from({ length }, (_, index) => first + index);

/** `HAPTIC_SCENARIOS` chooses the seeds in any tier. Below the full tier, a file otherwise uses its default. */
function selectSeeds({ file, seeds: count }: TestFile, tier: Tier, { daily, failed }: Seeds): number[] | undefined {
  if (count === undefined) return undefined;
  if (process.env["HAPTIC_SCENARIOS"] !== undefined) return scenarioSeeds();
  if (!includesTier(tier, "full")) return undefined;
  return [...new Set([...(failed[file] ?? []), ...range(daily * count, count)])];
}

/** `HAPTIC_SHARE` chooses one share. */
function selectShares({ shares: count }: TestFile, tier: Tier): string[] | undefined {
  if (count === undefined || !includesTier(tier, "full")) return undefined;
  const chosen = process.env["HAPTIC_SHARE"];
  return chosen === undefined ? range(1, count).map((index) => `${index}/${count}`) : [chosen];
}

export function toJobs(test: TestFile, tier: Tier, seeds: Seeds): Job[] {
  const whole: Job = { ...test, name: test.file, timedAs: test.file, env: {} };
  const ofSeed = (seed: number): Job => ({
    ...whole,
    name: `${test.file}#${seed}`,
    seed,
    env: { HAPTIC_SCENARIOS: String(seed) },
  });
  const ofShare = (share: string): Job => {
    const name = `${test.file}#${share}`;
    return { ...whole, name, timedAs: name, env: { HAPTIC_SHARE: share } };
  };
  return selectSeeds(test, tier, seeds)?.map(ofSeed) ?? selectShares(test, tier)?.map(ofShare) ?? [whole];
}
