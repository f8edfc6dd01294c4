/**
 * List and watch as an endless Observable: a paged list, then a watch with bookmarks that resumes from the last
 * resourceVersion when the stream ends, breaks or goes idle. It lists again only if that version has expired (410), or
 * if versions go backwards, which indicates a different or restored server.
 */
import { filter, firstValueFrom, merge, mergeMap, NEVER, Observable, type Subscriber } from "rxjs";
import { jitteredBackoff } from "../../common/backoff.ts";
import { KubeError } from "../../common/errors.ts";
import { parseJson } from "../../common/json.ts";
import { isOlderVersion, type KubeObject } from "../../engine/stores/index.ts";
import { unreachable, watchError } from "./http/errors.ts";
import { type Clock, sleep } from "./clock.ts";
import { discoverGroupVersion } from "./discovery.ts";
import { LineSplitter } from "./http/json-lines.ts";
import { isNamespaceGone, readPages } from "./list.ts";
import { objectName, resourcePath } from "./http/resource-path.ts";
import type { KubeTransport } from "./http/transport.ts";
import type { ResourceTarget, StreamStatus, WatchOptions, WatchSignal } from "./types.ts";

/**
 * An attempt that lasts `livedMs` resets the backoff. A successful response alone does not, because the server may fail
 * right after it.
 */
export type WatchBackoff = Readonly<Record<"baseMs" | "capMs" | "livedMs", number>>;

export interface ListWatchDeps {
  readonly transport: KubeTransport;
  readonly clock: Clock;
  /** 0 ≤ value < 1 */
  readonly random: () => number;
  readonly backoff?: WatchBackoff;
  /** Called once per request, for the counters. */
  readonly counted?: (verb: "list" | "watch") => void;
}

const DEFAULT_BACKOFF: WatchBackoff = { baseMs: 200, capMs: 30_000, livedMs: 10_000 };
const METADATA_ONLY = "application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io,application/json";
const DEFAULT_IDLE_LIMIT_MS = 90_000;
/** How long events are emitted before yielding to the event loop. A render that starts earlier would be outdated. */
const SLICE_MS = 20;
/** Woken watches start within this many times `baseMs`. */
const WAKE_SPREAD = 3;

type RelistReason = Extract<WatchSignal, { type: "RELIST" }>["reason"];

interface WatchEvent {
  readonly type: "ADDED" | "MODIFIED" | "DELETED" | "BOOKMARK" | "ERROR";
  readonly object: KubeObject;
}

/** Each subscription is a list+watch of its own; unsubscribing aborts its request at once. */
export function listWatch(
  deps: ListWatchDeps,
  target: ResourceTarget,
  options: WatchOptions = {},
): Observable<WatchSignal> {
  return new Observable<WatchSignal>((subscriber) => {
    const session = new ListWatchSession(deps, target, options, subscriber);
    session.run().catch((error: unknown) => {
      // run() handles every server error, so this is a bug.
      if (!session.stopped) subscriber.error(error);
    });
    return () => session.stop();
  });
}

/** Thrown to restart with a new list. It is not reported as a fault. */
class Relist extends Error {
  readonly reason: RelistReason;

  constructor(reason: RelistReason) {
    super(reason);
    this.reason = reason;
  }
}

/** How an attempt ended. After `interrupted` the server may have been replaced, so the next attempt probes it. */
type End = "closed" | "interrupted" | "relist";

class ListWatchSession {
  readonly #deps: ListWatchDeps;
  readonly #target: ResourceTarget;
  #options: WatchOptions;
  readonly #subscriber: Subscriber<WatchSignal>;
  readonly #abort = new AbortController();
  readonly #reopens: Observable<string>;
  #status: StreamStatus = { phase: "connecting", version: undefined };
  #reason: RelistReason = "start";
  #retries = 0;
  /** Replaces the kind of objects that come as metadata only. */
  #kind: string | undefined;

  constructor(deps: ListWatchDeps, target: ResourceTarget, options: WatchOptions, subscriber: Subscriber<WatchSignal>) {
    this.#deps = deps;
    this.#target = target;
    this.#options = options;
    this.#subscriber = subscriber;
    this.#reopens = (options.reopens ?? NEVER).pipe(filter((namespace) => namespace === this.#namespace));
  }

  get stopped(): boolean {
    return this.#abort.signal.aborted;
  }

  /** Set if this is one of several streams. */
  get #namespace(): string {
    return (this.#options.namespaces && this.#target.namespace) ?? "";
  }

  stop(): void {
    this.#abort.abort();
  }

  async run(): Promise<void> {
    const { clock, transport } = this.#deps;
    this.#subscriber.add(transport.recoveries.subscribe({ next: () => (this.#retries = 0), error: () => {} }));
    this.#update({});
    let end: End = "closed";
    while (!this.stopped) {
      const started = clock.now();
      try {
        if (this.#status.version === undefined) await this.#list();
        else if (end === "interrupted") await this.#probe();
        end = await this.#watch();
        if (end === "closed") {
          await this.#pause(undefined, clock.now() - started);
        } else {
          this.#retries = 0;
          this.#update({ phase: "connecting" });
        }
      } catch (error) {
        if (!this.#dropUnsupportedSelector(error)) end = await this.#recover(error, end, clock.now() - started);
      }
    }
  }

  #dropUnsupportedSelector(error: unknown): boolean {
    const { fieldSelector: _, fieldSelectorOptional, ...rest } = this.#options;
    if (fieldSelectorOptional !== true || !(error instanceof KubeError) || error.status !== 400) return false;
    this.#options = rest;
    this.#update({ fieldSelector: undefined });
    return true;
  }

  /** Handles a failed attempt, and waits before the next one. */
  async #recover(failure: unknown, previous: End, livedMs: number): Promise<End> {
    if (failure instanceof Relist || (failure instanceof KubeError && failure.status === 410)) {
      this.#reason = failure instanceof Relist ? failure.reason : "expired";
      this.#update({ phase: this.#status.phase === "failed" ? "failed" : "connecting", version: undefined });
      // The first relist is immediate. Repeated ones back off, to avoid a busy loop.
      if (!this.#resetIfStable(livedMs) && previous === "relist") await this.#sleep(this.#nextBackoffMs());
      return "relist";
    }
    const { transport } = this.#deps;
    // Only a denial can show that a namespace is back without its Role.
    const staysGone = this.#status.phase === "gone" && (failure as Partial<KubeError>).status !== 403;
    if (
      staysGone ||
      (this.#namespace !== "" && (await isNamespaceGone(transport, this.#target, failure, this.#abort.signal)))
    ) {
      this.#emit({ type: "RELIST", reason: this.#reason });
      this.#emit({ type: "SYNCED", resourceVersion: "" });
      this.#update({ phase: "gone", version: undefined });
      await this.#sleep(this.#nextBackoffMs());
    } else {
      await this.#pause(failure, livedMs);
    }
    return "interrupted";
  }

  /** Unless the watch has ended normally, emits a FAULT and waits. */
  async #pause(failure: unknown, livedMs: number): Promise<void> {
    const wasOpen = this.#status.phase === "open";
    // It is normal for a long-running watch to end or break. Reconnect at once, because events are delayed until then.
    // The next attempt reports any real fault.
    if (this.#resetIfStable(livedMs) && (failure === undefined || isBroken(failure))) {
      if (wasOpen) this.#update({ phase: "connecting" });
      return;
    }
    const problem = `watch ${objectName(this.#target)}: the server closed the watch after ${Math.round(livedMs)} ms`;
    const error = failure instanceof Error ? failure : new KubeError("HAPTIC_E_KUBE_UNAVAILABLE", problem);
    const { retryAfterMs = 0 } = error as Partial<KubeError>;
    const delayMs = Math.max(this.#nextBackoffMs(), retryAfterMs);
    // API servers that restart in turn can cut a watch twice, and removed pods get requests until it is back.
    const retryInMs = isBroken(failure) && wasOpen && this.#retries === 1 ? 0 : delayMs;
    this.#update({ phase: "failed" });
    this.#emit({ type: "FAULT", error, retryInMs, wasOpen });
    await Promise.all([
      this.#sleep(retryInMs),
      retryAfterMs > 0 && sleep(this.#deps.clock, retryAfterMs, this.#abort.signal),
    ]);
  }

  #resetIfStable(livedMs: number): boolean {
    const isStable = livedMs >= (this.#deps.backoff ?? DEFAULT_BACKOFF).livedMs;
    if (isStable) this.#retries = 0;
    return isStable;
  }

  #nextBackoffMs(): number {
    const { baseMs, capMs } = this.#deps.backoff ?? DEFAULT_BACKOFF;
    return jitteredBackoff(this.#deps.random, baseMs, capMs)(++this.#retries);
  }

  /** Ends early, with jitter, when the server is back after an outage or a read has found a missed change. */
  async #sleep(ms: number): Promise<void> {
    const { clock, random, transport, backoff = DEFAULT_BACKOFF } = this.#deps;
    const ended = new AbortController();
    const signal = AbortSignal.any([this.#abort.signal, ended.signal]);
    const wakeUps = merge(transport.recoveries, this.#reopens).pipe(
      mergeMap(() => sleep(clock, random() * WAKE_SPREAD * backoff.baseMs, signal)),
    );
    await firstValueFrom(merge(sleep(clock, ms, signal), wakeUps));
    ended.abort();
  }

  async #list(): Promise<void> {
    this.#emit({ type: "RELIST", reason: this.#reason });
    if (this.#options.restoresKind === true) {
      const served = await discoverGroupVersion(this.#deps.transport, this.#target.apiVersion, this.#abort.signal);
      this.#kind = served.find(({ resource }) => resource === this.#target.resource)?.kind ?? this.#kind;
    }
    let version = "";
    for await (const page of this.#readPages(this.#options)) {
      this.#emit({ type: "PAGE", objects: page.items.map((object) => this.#withKind(object)) });
      version = page.resourceVersion;
      if (this.stopped) return;
    }
    this.#update({ phase: "connecting", fieldSelector: this.#options.fieldSelector });
    this.#emit({ type: "SYNCED", resourceVersion: version });
    this.#update({ version });
  }

  #readPages(options: WatchOptions): ReturnType<typeof readPages> {
    const { transport, counted } = this.#deps;
    return readPages(transport, this.#target, options, this.#abort.signal, () => counted?.("list"));
  }

  /**
   * Lists one object to check that the server responds and has reached our version. A restored or new server that is
   * behind would let the watch wait silently.
   */
  async #probe(): Promise<void> {
    const pages = this.#readPages({ pageSize: 1, metadataOnly: true });
    const first = await pages.next();
    await pages.return();
    if (!first.done && isOlderVersion(first.value.resourceVersion, this.#status.version)) throw new Relist("stale");
  }

  /** Watches until the stream ends. */
  async #watch(): Promise<End> {
    const what = `watch ${objectName(this.#target)}`;
    const abort = new AbortController();
    try {
      this.#deps.counted?.("watch");
      const body = await this.#deps.transport.stream({
        method: "GET",
        path: resourcePath(this.#target),
        query: {
          watch: true,
          allowWatchBookmarks: true,
          resourceVersion: this.#status.version,
          // Add jitter, so that watches opened together do not end together.
          timeoutSeconds: Math.round(300 + this.#deps.random() * 300),
          labelSelector: this.#options.labelSelector,
          fieldSelector: this.#options.fieldSelector,
        },
        ...(this.#options.metadataOnly === true && { accept: METADATA_ONLY }),
        idleLimitMs: this.#options.idleLimitMs ?? DEFAULT_IDLE_LIMIT_MS,
        signal: AbortSignal.any([this.#abort.signal, abort.signal]),
        what,
      });
      const { phase, version = "" } = this.#status;
      if (phase === "failed") this.#emit({ type: "BOOKMARK", resourceVersion: version });
      this.#update({ phase: "open" });
      const reopen = (): void => abort.abort();
      const reopens = this.#reopens.subscribe({ next: reopen, error: reopen });
      await this.#read(body, what).finally(() => reopens.unsubscribe());
      return "closed";
    } catch (error) {
      // An idle timeout is not a fault: kube-apiserver sends no bookmarks while the resource is unchanged since the
      // watch began. The next attempt shows whether the connection was dead.
      if (abort.signal.aborted || (error as { code?: string }).code === "UND_ERR_BODY_TIMEOUT") return "interrupted";
      throw error instanceof Relist ? error : unreachable(what, error);
    } finally {
      abort.abort();
    }
  }

  async #read(body: AsyncIterable<unknown>, what: string): Promise<void> {
    const { clock } = this.#deps;
    const lines = new LineSplitter();
    let workedMs = 0;
    for await (const chunk of body) {
      for (const line of lines.push(chunk as Buffer)) {
        const started = clock.now();
        this.#take(line, what);
        workedMs += clock.now() - started;
        if (workedMs >= SLICE_MS) {
          await new Promise((resolve) => setImmediate(resolve));
          workedMs = 0;
        }
        if (this.stopped) return;
      }
    }
  }

  #take(line: string, what: string): void {
    let event: WatchEvent;
    try {
      event = parseJson(line) as WatchEvent;
    } catch (cause) {
      throw new KubeError("HAPTIC_E_KUBE_PROTOCOL", `${what}: an event is not JSON`, { cause });
    }
    if (event.type === "ERROR") throw watchError(what, event.object);
    const version = event.object?.metadata?.resourceVersion;
    if (version === undefined) {
      throw new KubeError("HAPTIC_E_KUBE_PROTOCOL", `${what}: an event has no resourceVersion`);
    }
    if (isOlderVersion(version, this.#status.version)) throw new Relist("stale");
    if (event.type === "BOOKMARK") this.#emit({ type: "BOOKMARK", resourceVersion: version });
    else this.#emit({ type: event.type, object: this.#withKind(event.object) });
    this.#update({ version });
  }

  #update(change: Partial<StreamStatus>): void {
    this.#status = { ...this.#status, ...change };
    if (!this.stopped) this.#options.onStatus?.(this.#namespace, this.#status);
  }

  #withKind(object: KubeObject): KubeObject {
    return this.#kind === undefined ? object : { ...object, apiVersion: this.#target.apiVersion, kind: this.#kind };
  }

  #emit(signal: WatchSignal): void {
    if (!this.stopped) this.#subscriber.next(signal);
  }
}

/** Whether the failure is a connection error, as opposed to a rejection by the server. */
function isBroken(failure: unknown): boolean {
  return failure instanceof KubeError && failure.code === "HAPTIC_E_KUBE_UNREACHABLE";
}
