/** Splits a render into time slices, and lets the event loop run between them. */

import { StarvedError } from "../../../common/errors.ts";
import { isWatchdogTimeout, watched } from "../../templating/index.ts";
import { HeapGuard } from "./heap-guard.ts";

export interface SliceOptions {
  /** Length of a slice, in ms. */
  readonly sliceMs: number;
  /** A monotonic clock in milliseconds. */
  readonly now: () => number;
  /** Yields to the event loop. */
  readonly pause: () => Promise<void>;
  /** Kills a slice that runs longer than this many ms. Without it, there is no watchdog. */
  readonly watchdogMs?: number | undefined;
  /** Returns this thread's CPU time in ms. Defaults to `process.threadCpuUsage`. */
  readonly processorMs?: (() => number) | undefined;
}

/** A killed slice that used less than this fraction of the watchdog timeout in CPU time counts as starved. */
const OWN_PART = 0.5;
/** Each retry multiplies the watchdog timeout by this factor. */
const TIMEOUT_MULTIPLIER = 4;
const CATCH_UP_FACTOR = 4;

// oxlint-disable-next-line haptic/no-ambient-time -- only the default of `now`; what is rendered does not depend on it
export const systemMilliseconds = (): number => performance.now();

const systemProcessor = (): number => {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
};

export class Slices {
  longestMs = 0;
  #timeoutFactor = 1;
  #sliceMs: number;
  readonly #options: SliceOptions;
  readonly #signal: AbortSignal;
  readonly #heapGuard = new HeapGuard();
  #started: number;

  constructor(options: SliceOptions, signal: AbortSignal) {
    this.#options = options;
    this.#sliceMs = options.sliceMs;
    this.#signal = signal;
    this.#started = options.now();
  }

  get watchdogMs(): number | undefined {
    return this.#options.watchdogMs;
  }

  /** Runs one slice under the watchdog. Throws StarvedError if it timed out for lack of CPU time. */
  watch<T>(work: () => T): T {
    const { watchdogMs, processorMs = systemProcessor } = this.#options;
    if (watchdogMs === undefined) return work();
    const before = processorMs();
    try {
      return watched(watchdogMs * this.#timeoutFactor, work);
    } catch (error) {
      if (isWatchdogTimeout(error) && processorMs() - before < watchdogMs * OWN_PART) throw new StarvedError(error);
      throw error;
    }
  }

  /** Extends the watchdog timeout for the next attempt. */
  waitLonger(): void {
    this.#timeoutFactor *= TIMEOUT_MULTIPLIER;
  }

  /**
   * Lengthens the remaining slices, so that a render with many changes finishes sooner. Each slice starts and joins a
   * watchdog thread, which takes milliseconds on a busy host, and each pause lets more changes pile up for the next
   * render.
   */
  catchUp(): void {
    this.#sliceMs = this.#options.sliceMs * CATCH_UP_FACTOR;
  }

  /** Whether the current slice is over. */
  readonly due = (): boolean => this.#options.now() - this.#started >= this.#sliceMs;

  /** Ends the slice and yields to the event loop. Rejects with the signal's reason if the render is aborted. */
  turn(): Promise<void> {
    return this.wait(() => this.#options.pause());
  }

  /** Ends the slice and starts the next one when `work` is done. Rejects with OutOfMemoryError. */
  async wait(work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    this.end();
    this.#heapGuard.check();
    await work(this.#signal);
    this.#signal.throwIfAborted();
    this.#started = this.#options.now();
  }

  end(): void {
    this.longestMs = Math.max(this.longestMs, this.#options.now() - this.#started);
  }
}
