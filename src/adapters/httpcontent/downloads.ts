/**
 * The latest response of each source, and when to ask again. Shared by all configurations of a process. A source is a
 * URL that templates fetch, together with its credentials.
 */
import { exponentialBackoff } from "../../common/backoff.ts";
import { messageOf } from "../../common/errors.ts";
import type { HttpRequest } from "../../engine/render/index.ts";
import { type Download, StatusError } from "./download.ts";

const MAX_RUNNING = 32;
/** Keeps one slow server from taking every slot. */
const MAX_RUNNING_PER_ORIGIN = 4;
const MAX_TOTAL_BYTES = 256 * 1024 * 1024;
const MIN_INTERVAL_MS = 1_000;
/** Any client can cause a refresh, so this bounds the load on the server. */
const MIN_REFRESH_GAP_MS = 30_000;
const MAX_BACKOFF_MS = 300_000;
/**
 * With a longer Retry-After, the error is reported at once, so that a starting controller does not wait for the
 * retries.
 */
const MAX_SILENT_WAIT_MS = 5_000;

interface Source {
  readonly origin: string;
  readonly createdAt: number;
  latest?: Download;
  /** Set once the retries are used up. */
  error?: string | undefined;
  /** Counts of finished attempts: in total, consecutive failures, and those since the content last changed. */
  attempts: number;
  failures: number;
  repeats: number;
  finishedAt: number;
  /** The Retry-After of the last response. */
  retryAfterMs: number;
  /** The `HttpRequest.key` of the last attempt. */
  requestKey?: string;
  isRefreshPending?: boolean;
  /** When the last download that `refresh` asked for started. */
  refreshedAt?: number;
  running?: AbortController | undefined;
}

export interface DownloadsDeps {
  readonly download: (request: HttpRequest, previous: Download | undefined, signal: AbortSignal) => Promise<Download>;
  readonly now: () => number;
  readonly onFinished: (source: string, result: "changed" | "unchanged" | "failed") => void;
}

const intervalOf = ({ intervalMs }: HttpRequest): number =>
  intervalMs === 0 ? Infinity : Math.max(MIN_INTERVAL_MS, intervalMs);

/**
 * The delay before the next download. A response that is not in use, such as a rejected one, is fetched again even
 * without a refresh interval. Otherwise one bad response would last until a restart.
 */
function delayOf(source: Source, request: HttpRequest, isServed: boolean): number {
  const { failures, repeats, retryAfterMs } = source;
  // A corrected CA, proxy or credential need not wait for the backoff.
  if (source.isRefreshPending === true || (failures > 0 && source.requestKey !== request.key)) return retryAfterMs;
  if (failures === 0 && isServed) return intervalOf(request);
  const [baseMs, doublings] = failures > 0 ? [1_000, failures - 1] : [5_000, repeats];
  return Math.max(retryAfterMs, exponentialBackoff(baseMs, Math.min(intervalOf(request), MAX_BACKOFF_MS), doublings));
}

function lastResult(source: Source): "changed" | "unchanged" | "failed" {
  if (source.failures > 0) return "failed";
  return source.repeats > 0 ? "unchanged" : "changed";
}

export class Downloads {
  readonly #sources = new Map<string, Source>();
  readonly #deps: DownloadsDeps;

  constructor(deps: DownloadsDeps) {
    this.#deps = deps;
  }

  get(source: string): Readonly<Source> | undefined {
    return this.#sources.get(source);
  }

  /** The source has neither responded nor used up its retries. */
  isLoading(source: string): boolean {
    const { latest, error } = this.get(source) ?? {};
    return latest === undefined && error === undefined;
  }

  /** Makes a download due ahead of its interval. Returns false if it is too early for another one. */
  refresh(key: string): boolean {
    const source = this.#sources.get(key);
    if (source === undefined || source.isRefreshPending === true) return false;
    source.isRefreshPending = this.#deps.now() - (source.refreshedAt ?? -Infinity) >= MIN_REFRESH_GAP_MS;
    return source.isRefreshPending;
  }

  /** Discards the source's response. If it is still requested, the next `schedule` downloads it again. */
  forget(source: string): void {
    this.#sources.get(source)?.running?.abort();
    this.#sources.delete(source);
  }

  /**
   * Starts due downloads and drops sources that are no longer requested. Returns the milliseconds until the next
   * download is due, or Infinity.
   */
  schedule(requests: readonly HttpRequest[], isServed: (source: string) => boolean): number {
    const now = this.#deps.now();
    const wanted = Map.groupBy(requests, ({ source }) => source);
    for (const key of this.#sources.keys()) if (!wanted.has(key)) this.forget(key);
    const busy = [...this.#sources.values()].filter(({ running }) => running !== undefined);
    const queue = [...wanted].map(([key, group]) => {
      const request = group.reduce((a, b) => (intervalOf(a) < intervalOf(b) ? a : b));
      const source = this.#sources.get(key) ?? this.#add(request, now);
      const delay = source.attempts === 0 ? 0 : delayOf(source, request, isServed(key));
      return { request, source, dueAt: source.running === undefined ? source.finishedAt + delay : Infinity };
    });
    for (const { request, source, dueAt } of queue.sort((a, b) => a.dueAt - b.dueAt)) {
      if (dueAt > now) return dueAt - now;
      const sameOrigin = busy.filter(({ origin }) => origin === source.origin);
      if (busy.length >= MAX_RUNNING || sameOrigin.length >= MAX_RUNNING_PER_ORIGIN) continue;
      busy.push(source);
      void this.#run(source, request);
    }
    return Infinity;
  }

  #add({ source: key, url }: HttpRequest, now: number): Source {
    const source = {
      origin: new URL(url).origin,
      createdAt: now,
      finishedAt: now,
      attempts: 0,
      failures: 0,
      repeats: 0,
      retryAfterMs: 0,
    };
    this.#sources.set(key, source);
    return source;
  }

  async #run(source: Source, request: HttpRequest): Promise<void> {
    const { signal } = (source.running = new AbortController());
    if (source.isRefreshPending === true) source.refreshedAt = this.#deps.now();
    source.isRefreshPending = false;
    source.requestKey = request.key;
    try {
      const next = await this.#deps.download(request, source.latest, signal);
      const known = source.latest?.body.digest === next.body.digest ? source.latest.body : undefined;
      if (known === undefined) this.#checkCapacity(source, next);
      source.latest = { ...next, body: known ?? next.body };
      source.repeats = known === undefined ? 0 : source.repeats + 1;
      source.failures = source.retryAfterMs = 0;
      source.error = undefined;
    } catch (error) {
      source.failures += 1;
      source.retryAfterMs = error instanceof StatusError ? error.retryAfterMs : 0;
      if (source.failures > request.retries || source.retryAfterMs > MAX_SILENT_WAIT_MS) {
        source.error = messageOf(error);
      }
    }
    source.attempts += 1;
    source.finishedAt = this.#deps.now();
    source.running = undefined;
    if (signal.aborted) return;
    this.#deps.onFinished(request.source, lastResult(source));
  }

  #checkCapacity(source: Source, next: Download): void {
    let total = 0;
    for (const each of this.#sources.values()) total += (each === source ? next : each.latest)?.body.data.length ?? 0;
    if (total > MAX_TOTAL_BYTES) throw new Error(`all sources together exceed ${MAX_TOTAL_BYTES} bytes`);
  }
}
