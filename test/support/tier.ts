/** For the few sizes that only a release needs. */
export const isReleaseTier: boolean = process.env["HAPTIC_TEST_TIER"] === "release";

/** For tests that do more work in the full tier, which the release tier includes. */
export const isFullTier: boolean = isReleaseTier || process.env["HAPTIC_TEST_TIER"] === "full";

/** The seed of a randomized test: `HAPTIC_SEED` if set, otherwise `fixed`. The runner sets a new one daily in the full tier. */
export const testSeed = (fixed: number): number => Number(process.env["HAPTIC_SEED"] ?? fixed);

/** The seeds of a long file: `HAPTIC_SCENARIOS=FIRST-LAST`, or else 1. The directive `seeds N` sets it in the full tier. */
export function scenarioSeeds(): number[] {
  const setting = process.env["HAPTIC_SCENARIOS"] ?? "1";
  const [first = 1, last = first] = setting.split("-").map(Number);
  if (!/^\d+(-\d+)?$/.test(setting) || last < first) {
    throw new Error(`HAPTIC_SCENARIOS is "${setting}". Set it to a seed or a range, such as 7 or 7-20.`);
  }
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

/** Whether this job runs a file's case with this index. The directive `shares N` divides them among N jobs in the full tier. */
export function isOwnShare(index: number): boolean {
  const setting = process.env["HAPTIC_SHARE"] ?? "1/1";
  const [share = 1, count = 1] = setting.split("/").map(Number);
  if (!/^[1-9]\d*\/\d+$/.test(setting) || share > count) {
    throw new Error(`HAPTIC_SHARE is "${setting}". Set it to one of the file's shares, such as 2/4.`);
  }
  return index % count === share - 1;
}

/** The HAProxy version of the rollout and fault suites: `HAPTIC_TEST_HAPROXY`, or else 3.4. */
export const clusterVersion = (process.env["HAPTIC_TEST_HAPROXY"] || "3.4") as "3.4" | "3.2" | "3.0";

/** The HAProxy versions to test against, newest first. `HAPTIC_TEST_HAPROXY` narrows them to one. */
export const haproxyVersions: readonly ("3.4" | "3.2" | "3.0")[] =
  isFullTier && !process.env["HAPTIC_TEST_HAPROXY"] ? ["3.4", "3.2", "3.0"] : [clusterVersion];

/** All items in the full tier, and every `step`th below it. */
export const sampled = <T>(items: readonly T[], step: number): T[] =>
  items.filter((_, index) => isFullTier || index % step === 0);
