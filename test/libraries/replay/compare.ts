/** Compares what the last release and today's code did with the same requests. */
import { isDeepStrictEqual } from "node:util";
import { CORRECTED_RESULTS, type Correction } from "./corrected-results.ts";

/** The observations of one run, by the name of their request. */
export type Recording = Map<string, object>;

const MAX_PRINTED = 30;
const show = (value: unknown): string => JSON.stringify(value)?.slice(0, 300) ?? "absent";

function* compareValues(path: readonly string[], before: unknown, now: unknown): Generator<string> {
  if (isDeepStrictEqual(before, now)) return;
  if (before instanceof Object && now instanceof Object) {
    for (const key of Object.keys({ ...before, ...now })) yield* compareValues([...path, key], before[key], now[key]);
  } else {
    yield `${path.join(".") || "the request"} was ${show(before)}, is ${show(now)}`;
  }
}

/** One line for each field that differs and is not a corrected result. */
export const findBreaks = (
  released: Recording,
  today: Recording,
  corrections: readonly Correction[] = CORRECTED_RESULTS,
): string[] =>
  [...new Set([...released.keys(), ...today.keys()])]
    .flatMap((name) => Array.from(compareValues([], released.get(name), today.get(name)), (text) => `${name}: ${text}`))
    .filter((line) => !corrections.some(({ difference }) => difference.test(line)));

export function assertNoBreaks(released: Recording, today: Recording): void {
  const breaks = findBreaks(released, today);
  const advice = "Restore them, or list a corrected wrong result in test/libraries/replay/corrected-results.ts";
  if (breaks.length > 0) {
    throw new Error(
      `${breaks.length} results differ from the last release's. ${advice}:\n${breaks.slice(0, MAX_PRINTED).join("\n")}`,
    );
  }
}

/** Replaces the matches in all texts of a value, because they differ between two runs of the same code. */
export const mask = <T>(value: T, patterns: readonly RegExp[]): T =>
  JSON.parse(JSON.stringify(value), (_key, each) =>
    typeof each === "string" ? patterns.reduce((text, pattern) => text.replaceAll(pattern, "*"), each) : each,
  );
