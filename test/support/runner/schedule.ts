/** Decides in which order, and in which shard, the test files run. A file's time limit stands for its duration. */
import { InvalidArgumentError } from "commander";
import type { TestFile } from "./directives.ts";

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

/** A file that runs alone also keeps the other workers idle. */
const weightOf = ({ limitMs, alone }: TestFile): number => limitMs * (alone ? 2 : 1);

/** Gives each file, longest first, to the shard with the least work so far. */
export function selectShard(tests: readonly TestFile[], { index, count }: Shard): TestFile[] {
  const loads = Array.from({ length: count }, () => 0);
  const selected = new Set<TestFile>();
  // Comparing by code unit makes machines with different locales agree.
  for (const test of tests.toSorted((a, b) => weightOf(b) - weightOf(a) || (a.file < b.file ? -1 : 1))) {
    const lightest = loads.indexOf(Math.min(...loads));
    loads[lightest]! += weightOf(test);
    if (lightest === index - 1) selected.add(test);
  }
  return tests.filter((test) => selected.has(test));
}

const rankOf = ({ file }: TestFile): number => (/(^|\/)test\/(unit|model)\//.test(file) ? 0 : 1);

/** Unit and model tests report first. Then long files start, so that the workers finish at about the same time. */
export const inStartOrder = (tests: readonly TestFile[]): TestFile[] =>
  tests.toSorted((a, b) => rankOf(a) - rankOf(b) || b.limitMs - a.limitMs);
