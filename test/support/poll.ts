/** Waits for a condition. The time limit is generous, because only a failing test reaches it. */
import { setTimeout as sleep } from "node:timers/promises";
import { scaled } from "./time-factor.ts";

/** What is awaited, for the error. A function runs at the timeout, so it can include logs or state. */
type Description = string | (() => string);
type Absent = false | null | undefined;

/** A number is a timeout in milliseconds, which the time factor scales. A deadline is an assertion, and stays as it is. */
export type Limit = number | { readonly deadlineMs: number };

/** Polls until the condition returns a truthy value, and resolves with it. An error in the condition fails the wait. */
export async function until<T>(
  what: Description,
  condition: () => T | Promise<T>,
  limit: Limit = 60_000,
  pauseMs = 10,
): Promise<Exclude<T, Absent>> {
  const limitMs = typeof limit === "number" ? scaled(limit) : limit.deadlineMs;
  const deadline = performance.now() + limitMs;
  for (;;) {
    // Read the clock first. If this process is not scheduled for a while, the condition then gets another chance.
    const isLastAttempt = performance.now() > deadline;
    const value = await condition();
    if (value) return value as Exclude<T, Absent>;
    if (isLastAttempt) throw new Error(`not within ${limitMs} ms: ${describe(what)}`);
    await sleep(pauseMs);
  }
}

/** Like `until`, for an attempt that may throw meanwhile. Any result but false, null and undefined ends the wait. */
export async function eventually<T>(
  what: Description,
  attempt: () => T | Promise<T>,
  limit?: Limit,
  pauseMs = 15,
): Promise<Exclude<T, Absent>> {
  let lastError = "";
  const tryOnce = async (): Promise<[T] | undefined> => {
    try {
      lastError = "";
      const value = await attempt();
      return (value ?? false) === false ? undefined : [value];
    } catch (error) {
      lastError = ` (${error instanceof Error ? error.message : String(error)})`;
      return undefined;
    }
  };
  const [value] = await until(() => describe(what) + lastError, tryOnce, limit, pauseMs);
  return value as Exclude<T, Absent>;
}

/** Waits until `read` returns `expected`. */
export async function untilEqual<T>(read: () => T | Promise<T>, expected: T): Promise<void> {
  let actual: T;
  await until(
    () => `expected ${String(expected)}, last read ${String(actual)}`,
    async () => (actual = await read()) === expected,
    undefined,
    50,
  );
}

/** Like `untilEqual`, for lists and objects. */
export const untilDeepEqual = (read: () => unknown, expected: unknown): Promise<void> =>
  untilEqual(async () => JSON.stringify(await read()), JSON.stringify(expected));

const describe = (what: Description): string => (typeof what === "string" ? what : what());
