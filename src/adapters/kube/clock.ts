/** An injectable clock. XState's SimulatedClock also satisfies this interface. */
export interface Clock {
  /** Monotonic time in milliseconds. */
  now(): number;
  setTimeout(callback: () => void, ms: number): unknown;
  clearTimeout(timer: unknown): void;
  /** The clock for the time limit of a response, if this process can pause. See `excludePauses`. */
  readonly forResponses?: Clock;
}

// oxlint-disable haptic/no-ambient-time, haptic/no-timers -- other code takes a Clock instead of using timers directly

/** Each of these delays takes a turn of the event loop, in which the process writes to its sockets and reads them. */
const IO_TURNS_MS = [2, 2, 2, 2, 2];
const IO_MS = IO_TURNS_MS.reduce((total, ms) => total + ms);

/**
 * Returns a clock whose timers do not count a pause of this process against a server. After a pause, Node fires the due
 * timers first, although the request may be unsent or its response unread. So these timers begin and end with a few
 * turns of the event loop. Without a pause, they take their nominal time.
 */
export function excludePauses(clock: Clock): Clock {
  return {
    now: () => clock.now(),
    setTimeout(callback, ms) {
      const delays = ms < 2 * IO_MS ? [ms] : [...IO_TURNS_MS, ms - 2 * IO_MS, ...IO_TURNS_MS];
      const handle: { timer?: unknown } = {};
      const waitForNext = (): void => {
        const delay = delays.shift()!;
        handle.timer = clock.setTimeout(delays.length === 0 ? callback : waitForNext, delay);
      };
      waitForNext();
      return handle;
    },
    clearTimeout: (handle) => clock.clearTimeout((handle as { timer?: unknown }).timer),
  };
}

const nodeClock: Clock = {
  now: () => performance.now(),
  setTimeout: (callback, ms) => setTimeout(callback, ms),
  clearTimeout: (timer) => clearTimeout(timer as NodeJS.Timeout),
};

/** The real clock. */
export const systemClock: Clock = { ...nodeClock, forResponses: excludePauses(nodeClock) };

/** Resolves after `ms`, or as soon as the signal is aborted. */
export function sleep(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted === true) return Promise.resolve();
  return new Promise((resolve) => {
    const done = (): void => {
      clock.clearTimeout(timer);
      signal?.removeEventListener("abort", done);
      resolve();
    };
    const timer = clock.setTimeout(done, ms);
    signal?.addEventListener("abort", done);
  });
}
