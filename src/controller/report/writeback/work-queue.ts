/**
 * Keyed tasks with per-key backoff. Tasks of one key are coalesced and never run concurrently. The `writeBack` machine
 * owns the timer.
 */
import { KubeError, toError } from "../../../common/errors.ts";

type Task = (signal: AbortSignal) => Promise<void> | void;

export interface WorkQueueOptions {
  readonly concurrency: number;
  readonly now: () => number;
  readonly backoffMs: (attempt: number) => number;
  /** Yields to the event loop. */
  readonly pause: () => Promise<void>;
  /** `error` is undefined when the key has recovered. */
  readonly onError: (key: string, error: Error | undefined) => void;
}

/**
 * The number of 404 and 409 responses that are retried without being reported. They usually mean only that the object
 * was deleted or changed before its watch event arrived.
 */
const SILENT_ATTEMPTS = 3;
/** Bounds the rate of repeated retries when thousands of keys fail, as with a missing RBAC rule. */
const RETRY_SPACING_MS = 20;

export class WorkQueue {
  readonly #options: WorkQueueOptions;
  readonly #ready = new Map<string, Task>();
  readonly #delayed = new Map<string, { readonly task: Task; readonly dueAt: number }>();
  readonly #running = new Set<string>();
  readonly #failureCounts = new Map<string, number>();
  /** No delayed task is due before this time. */
  #nextDueAt = Infinity;
  /** Makes a running `drain` look for tasks again, because one was added or has ended. */
  #resumeDrain = (): void => {};
  /** Called when the next task is due earlier than before, so that the machine can reset its timer. */
  onQueued = (): void => {};

  constructor(options: WorkQueueOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#ready.size + this.#delayed.size + this.#running.size;
  }

  /** A key that is already queued keeps the earlier of the two times. */
  add(key: string, task: Task, delayMs = 0): void {
    const hadReady = this.#ready.size > 0;
    if (delayMs === 0 || this.#ready.has(key)) {
      this.#delayed.delete(key);
      this.#ready.set(key, task);
    } else {
      const dueAt = Math.min(this.#options.now() + delayMs, this.#delayed.get(key)?.dueAt ?? Infinity);
      this.#delayed.set(key, { task, dueAt });
      if (dueAt >= this.#nextDueAt) return;
      this.#nextDueAt = dueAt;
    }
    this.#resumeDrain();
    if (!hadReady) this.onQueued();
  }

  /** The time until `drain` should be called. Infinity if nothing is scheduled. */
  dueInMs(): number {
    return this.#ready.size > 0 ? 0 : Math.max(0, Math.ceil(this.#nextDueAt - this.#options.now()));
  }

  /** Runs the due tasks, including those added meanwhile, and resolves when none is running. Later ones stay queued. */
  async drain(signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#options.pause();
      if (signal.aborted) return;
      const { promise: woken, resolve } = Promise.withResolvers<void>();
      this.#resumeDrain = resolve;
      this.#promoteDueTasks();
      for (const [key, task] of this.#ready) {
        if (this.#running.size >= this.#options.concurrency) break;
        if (!this.#running.has(key)) void this.#run(key, task, signal);
      }
      if (this.#running.size === 0) return;
      await woken;
    }
  }

  #promoteDueTasks(): void {
    const now = this.#options.now();
    if (now < this.#nextDueAt) return;
    this.#nextDueAt = Infinity;
    for (const [key, { task, dueAt }] of this.#delayed) {
      if (dueAt <= now) this.add(key, task);
      else this.#nextDueAt = Math.min(this.#nextDueAt, dueAt);
    }
  }

  async #run(key: string, task: Task, signal: AbortSignal): Promise<void> {
    this.#ready.delete(key);
    this.#running.add(key);
    try {
      await task(signal);
      const hasRecovered = this.#failureCounts.delete(key);
      if (hasRecovered) this.#options.onError(key, undefined);
    } catch (error) {
      if (!signal.aborted) this.#retry(key, task, error);
    } finally {
      this.#running.delete(key);
      this.#resumeDrain();
    }
  }

  #retry(key: string, task: Task, error: unknown): void {
    const attempt = (this.#failureCounts.get(key) ?? 0) + 1;
    this.#failureCounts.set(key, attempt);
    const { status, retryAfterMs = 0 } = error instanceof KubeError ? error : {};
    const isStale = status === 404 || status === 409;
    if (!isStale || attempt > SILENT_ATTEMPTS) this.#options.onError(key, toError(error));
    const spacingMs = attempt > 1 ? this.#failureCounts.size * RETRY_SPACING_MS : 0;
    // A task that became ready while this one ran replaces the retry.
    if (!this.#ready.has(key)) this.add(key, task, Math.max(this.#options.backoffMs(attempt), retryAfterMs, spacingMs));
  }
}
