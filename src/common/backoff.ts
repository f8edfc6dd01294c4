/** Delays between retries, in ms. */

export const exponentialBackoff = (baseMs: number, capMs: number, doublings: number): number =>
  Math.min(capMs, baseMs * 2 ** doublings);

/** A random 50% to 100% of the exponential backoff. The first retry is attempt 1, which has no doubling. */
export const jitteredBackoff =
  (random: () => number, baseMs: number, capMs: number) =>
  (attempt: number): number =>
    Math.round(exponentialBackoff(baseMs, capMs, attempt - 1) * (0.5 + random() / 2));
