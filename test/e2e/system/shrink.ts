import type { Violation } from "./scenario.ts";

const LIMIT_MS = 5 * 60_000;

/** Removes ever smaller runs of steps while the scenario still fails. It starts no replay after five minutes. */
export async function shrink(
  violation: Violation,
  replay: (steps: readonly string[]) => Promise<Violation | undefined>,
  now = (): number => performance.now(),
): Promise<Violation> {
  const deadline = now() + LIMIT_MS;
  let best = violation;
  for (let size = best.steps.length >> 1; size > 0; size >>= 1) {
    for (let start = 0; start < best.steps.length && now() < deadline;) {
      const smaller = await replay(best.steps.toSpliced(start, size));
      if (smaller === undefined) start += size;
      else best = smaller;
    }
  }
  return best;
}
