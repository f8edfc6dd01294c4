/** The seeds with which each long file has ever failed. They are committed, and the full tier repeats them in every run. */
import { readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";

export const FAILED_SEEDS_FILE = resolve(import.meta.dirname, "../../failed-seeds.json");

export type FailedSeeds = Readonly<Record<string, readonly number[]>>;

export function readFailedSeeds(path = FAILED_SEEDS_FILE): FailedSeeds {
  try {
    const seeds = JSON.parse(readFileSync(path, "utf8")) as FailedSeeds;
    const isValid = Object.values(seeds).every((list) => Array.isArray(list) && list.every(Number.isInteger));
    if (!isValid) throw new Error("an entry is no list of whole numbers");
    return seeds;
  } catch (cause) {
    throw new Error(`${path}: ${(cause as Error).message}. Use the form {"TEST FILE": [7, 12]}.`, { cause });
  }
}

export function addFailedSeed(file: string, seed: number, path = FAILED_SEEDS_FILE): void {
  const known = readFailedSeeds(path);
  const seeds = [...new Set([...(known[file] ?? []), seed])].sort((a, b) => a - b);
  writeFileSync(path, `${JSON.stringify({ ...known, [file]: seeds }, null, 2)}\n`);
}
