/** A job is what the runner starts, times and records: a test file, or one seed of a long file. */
import { scenarioSeeds } from "../tier.ts";
import type { TestFile, Tier } from "./directives.ts";

export interface Job extends TestFile {
  readonly name: string;
  readonly env: Readonly<Record<string, string>>;
}

/**
 * `HAPTIC_SCENARIOS` chooses the seeds of a long file in any tier. Without it, the full tier runs them all, and the other
 * tiers the first.
 */
export function toJobs(test: TestFile, tier: Tier): Job[] {
  const isChosen = process.env["HAPTIC_SCENARIOS"] !== undefined;
  if (test.seeds === undefined || (tier !== "full" && !isChosen)) return [{ ...test, name: test.file, env: {} }];
  const seeds = isChosen ? scenarioSeeds() : Array.from({ length: test.seeds }, (_, index) => index + 1);
  return seeds.map((seed) => ({ ...test, name: `${test.file}#${seed}`, env: { HAPTIC_SCENARIOS: String(seed) } }));
}
