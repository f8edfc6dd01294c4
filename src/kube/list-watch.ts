/**
 * List and watch as an endless Observable: a paged list, then a watch with bookmarks that resumes from the last
 * resourceVersion when the stream ends, breaks or goes idle. It lists again only if that version has expired (410), or
 * if versions go backwards, which indicates a different or restored server.
 */
import { Observable, type Subscriber, type Subscription } from "rxjs";
import { jitteredBackoff } from "../common/backoff.ts";
import { KubeError } from "../common/errors.ts";
import { parseJson } from "../common/json.ts";
import type { KubeObject } from "../stores/types.ts";
import { unreachable, watchError } from "./http/errors.ts";
import { type Clock, sleep } from "./clock.ts";
import { discoverGroupVersion } from "./discovery.ts";
import { LineSplitter } from "./http/json-lines.ts";
import { readPages } from "./list.ts";
import { objectName, resourcePath } from "./http/resource-path.ts";
import type { KubeTransport } from "./http/transport.ts";
import type { ResourceTarget, WatchOptions, WatchSignal } from "./types.ts";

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
/** A connection that has delivered something this recently is alive. This also bounds the rate of reconnects. */
const ALIVE_MS = 1_000;
/** The API does not mark the end of a resumed watch's replay, so a pause of this length ends it. */
const REPLAY_PAUSE_MS = 15;
/** A busy kind never pauses. */
const MAX_REPLAY_MS = 500;
/** How long events are emitted before yielding to the event loop. */
const SLICE_MS = 4;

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

class ListWatchSession {
  readonly #deps: ListWatchDeps;
  readonly #target: ResourceTarget;
  #options: WatchOptions;
  readonly #subscriber: Subscriber<WatchSignal>;
  readonly #abort = new AbortController();
  readonly #idleLimitMs: number;
  /** The resourceVersion to resume from; undefined if a list is needed. */
  #version: string | undefined;
  #reason: RelistReason = "start";
  /** True after a failed or idle attempt. The server may have been replaced, so probe it before resuming. */
  #needsProbe = false;
  /** True after a FAULT. Recovery is then signaled even if no object changes. */
  #faulted = false;
  /** True if the last attempt ended in a relist. */
  #relisted = false;
  /** True if the server has accepted the last request, which was a watch. */
  #wasOpen = false;
  #retries = 0;
  /** Replaces the kind of objects that come as metadata only. */
  #kind: string | undefined;

  constructor(deps: ListWatchDeps, target: ResourceTarget, options: WatchOptions, subscriber: Subscriber<WatchSignal>) {
    this.#deps = deps;
    this.#target = target;
    this.#options = options;
    this.#subscriber = subscriber;
    this.#idleLimitMs = options.idleLimitMs ?? DEFAULT_IDLE_LIMIT_MS;
  }

  get stopped(): boolean {
    return this.#abort.signal.aborted;
  }

  stop(): void {
    this.#abort.abort();
  }

  async run(): Promise<void> {
    this.#options.onConnection?.(false);
    while (!this.stopped) {
      const started = this.#deps.clock.now();
      let failure: unknown;
      this.#wasOpen = false;
      try {
        const isResumed = this.#version !== undefined;
        if (this.#version === undefined) await this.#list();
        else if (this.#needsProbe) await this.#probe(this.#version);
        let end = await this.#watch(isResumed);
        while (end === "reconnect") end = await this.#watch(true);
        this.#needsProbe = end === "idle";
      } catch (error) {
        if (this.#dropUnsupportedSelector(error)) continue;
        failure = error;
        this.#needsProbe = true;
      }
      if (this.stopped) return;
      await this.#pause(failure, this.#deps.clock.now() - started);
    }
  }

  #dropUnsupportedSelector(error: unknown): boolean {
    const { fieldSelector: _, fieldSelectorOptional, ...rest } = this.#options;
    if (fieldSelectorOptional !== true || !(error instanceof KubeError) || error.status !== 400) return false;
    this.#options = rest;
    return true;
  }

  /** Emits a FAULT if the attempt failed, and waits before the next attempt. */
  async #pause(failure: unknown, livedMs: number): Promise<void> {
    const { baseMs, capMs, livedMs: stableMs } = this.#deps.backoff ?? DEFAULT_BACKOFF;
    const backoffMs = jitteredBackoff(this.#deps.random, baseMs, capMs);
    const wasStable = livedMs >= stableMs;
    if (wasStable) this.#retries = 0;
    const expired = failure instanceof KubeError && failure.status === 410;
    if (expired || failure instanceof Relist) {
      this.#version = undefined;
      this.#reason = expired ? "expired" : (failure as Relist).reason;
      // The first relist is immediate. Repeated ones back off, to avoid a busy loop.
      const again = this.#relisted;
      this.#relisted = true;
      if (again && !wasStable) await this.#sleep(backoffMs(++this.#retries));
      return;
    }
    this.#relisted = false;
    // It is normal for a long-running watch to end or break. Reconnect at once, because events are delayed until then.
    // The next attempt reports any real fault.
    if ((failure === undefined || isBroken(failure)) && wasStable) return;
    const what = objectName(this.#target);
    const error =
      failure instanceof Error
        ? failure
        : new KubeError(
            "HAPTIC_E_KUBE_UNAVAILABLE",
            `watch ${what}: the server closed the watch after ${Math.round(livedMs)} ms`,
          );
    const delayMs = Math.max(backoffMs(++this.#retries), (error as Partial<KubeError>).retryAfterMs ?? 0);
    // API servers that restart in turn can cut a watch twice, and removed pods get requests until it is back.
    const retryInMs = isBroken(failure) && this.#wasOpen && this.#retries === 1 ? 0 : delayMs;
    this.#faulted = true;
    this.#emit({ type: "FAULT", error, retryInMs, wasOpen: this.#wasOpen });
    await this.#sleep(retryInMs);
  }

  async #list(): Promise<void> {
    this.#emit({ type: "RELIST", reason: this.#reason });
    if (this.#options.restoresKind === true) {
      const served = await discoverGroupVersion(this.#deps.transport, this.#target.apiVersion, this.#abort.signal);
      this.#kind = served.find(({ resource }) => resource === this.#target.resource)?.kind ?? this.#kind;
    }
    let version = "";
    const pages = readPages(this.#deps.transport, this.#target, this.#options, this.#abort.signal, () =>
      this.#deps.counted?.("list"),
    );
    for await (const page of pages) {
      this.#emit({ type: "PAGE", objects: page.items.map((object) => this.#withKind(object)) });
      version = page.resourceVersion;
      if (this.stopped) return;
    }
    this.#version = version;
    this.#faulted = false;
    this.#emit({ type: "SYNCED", resourceVersion: version });
  }

  /**
   * Lists one object to check that the server responds and has reached `version`. A restored or new server that is
   * behind would let the watch wait silently.
   */
  async #probe(version: string): Promise<void> {
    const pages = readPages(
      this.#deps.transport,
      this.#target,
      { pageSize: 1, metadataOnly: true },
      this.#abort.signal,
      () => this.#deps.counted?.("list"),
    );
    const first = await pages.next();
    await pages.return();
    if (!first.done && versionDecreased(version, first.value.resourceVersion)) throw new Relist("stale");
  }

  /** Watches until the stream ends, and returns why it did. */
  async #watch(isResumed: boolean): Promise<"closed" | "idle" | "reconnect"> {
    const { clock, random, transport } = this.#deps;
    const what = `watch ${objectName(this.#target)}`;
    const abort = new AbortController();
    const stop = (): void => abort.abort();
    this.#abort.signal.addEventListener("abort", stop, { once: true });
    if (this.stopped) stop();
    // One timer checks the age of the last chunk, which is cheaper than resetting a timer for each.
    let lastReceivedAt = clock.now();
    let timer: unknown;
    const guard = (): void => {
      const quiet = clock.now() - lastReceivedAt;
      if (quiet < this.#idleLimitMs) timer = clock.setTimeout(guard, this.#idleLimitMs - quiet);
      else abort.abort();
    };
    guard();
    this.#wasOpen = false;
    let isOpen = false;
    let isReconnecting = false;
    let reconnects: Subscription | undefined;
    const close = (): void => {
      reconnects?.unsubscribe();
      if (isOpen && !this.stopped) this.#options.onConnection?.(false);
      isOpen = false;
      abort.abort();
    };
    const reconnectIfQuiet = (): void => {
      isReconnecting = clock.now() - lastReceivedAt >= ALIVE_MS;
      if (isReconnecting) close();
    };
    const open = (): void => {
      if (abort.signal.aborted) return;
      isOpen = true;
      reconnects = this.#options.reconnects?.subscribe({ next: reconnectIfQuiet, error: close });
      this.#options.onConnection?.(true);
    };
    try {
      this.#deps.counted?.("watch");
      const body = await transport.stream({
        method: "GET",
        path: resourcePath(this.#target),
        query: {
          watch: true,
          allowWatchBookmarks: true,
          resourceVersion: this.#version,
          // Add jitter, so that watches opened together do not end together.
          timeoutSeconds: Math.round(300 + random() * 300),
          labelSelector: this.#options.labelSelector,
          fieldSelector: this.#options.fieldSelector,
        },
        ...(this.#options.metadataOnly === true && { accept: METADATA_ONLY }),
        signal: abort.signal,
        what,
      });
      if (this.stopped) return "closed";
      this.#wasOpen = true;
      lastReceivedAt = clock.now();
      if (isResumed) void this.#awaitReplay(abort.signal).then(open);
      else open();
      if (this.#faulted && this.#version !== undefined) {
        this.#faulted = false;
        this.#emit({ type: "BOOKMARK", resourceVersion: this.#version });
      }
      const lines = new LineSplitter();
      let sliceStart = clock.now();
      for await (const chunk of body) {
        lastReceivedAt = clock.now();
        for (const line of lines.push(chunk as Buffer)) {
          this.#take(line, what);
          if (this.stopped) return "closed";
          if (clock.now() - sliceStart >= SLICE_MS) {
            await yieldToEventLoop();
            if (this.stopped) return "closed";
            sliceStart = clock.now();
          }
        }
      }
      return isReconnecting ? "reconnect" : "closed";
    } catch (error) {
      // An idle timeout is not a fault: kube-apiserver sends no bookmarks while the resource is unchanged since the
      // watch began. The next attempt shows whether the connection was dead.
      if (abort.signal.aborted && !this.stopped) return isReconnecting ? "reconnect" : "idle";
      throw error instanceof Relist ? error : unreachable(what, error);
    } finally {
      close();
      clock.clearTimeout(timer);
      this.#abort.signal.removeEventListener("abort", stop);
    }
  }

  async #awaitReplay(signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps;
    const deadline = clock.now() + MAX_REPLAY_MS;
    let version: string | undefined;
    do {
      version = this.#version;
      await sleep(clock, REPLAY_PAUSE_MS, signal);
      // After a busy period, timers run before sockets are read.
      await yieldToEventLoop();
    } while (version !== this.#version && clock.now() < deadline);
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
    if (version === undefined)
      throw new KubeError("HAPTIC_E_KUBE_PROTOCOL", `${what}: an event has no resourceVersion`);
    if (versionDecreased(this.#version, version)) throw new Relist("stale");
    if (event.type === "BOOKMARK") this.#emit({ type: "BOOKMARK", resourceVersion: version });
    else this.#emit({ type: event.type, object: this.#withKind(event.object) });
    this.#version = version;
  }

  #withKind(object: KubeObject): KubeObject {
    return this.#kind === undefined ? object : { ...object, apiVersion: this.#target.apiVersion, kind: this.#kind };
  }

  #emit(signal: WatchSignal): void {
    if (!this.stopped) this.#subscriber.next(signal);
  }

  #sleep(ms: number): Promise<void> {
    return sleep(this.#deps.clock, ms, this.#abort.signal);
  }
}

/** Whether the failure is a connection error, as opposed to a rejection by the server. */
function isBroken(failure: unknown): boolean {
  return failure instanceof KubeError && failure.code === "HAPTIC_E_KUBE_UNREACHABLE";
}

/** Lets timers, sockets and other work of the process run. */
function yieldToEventLoop(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Whether the resourceVersion decreased, which indicates a different or restored server. */
function versionDecreased(from: string | undefined, to: string): boolean {
  if (from === undefined || !/^\d+$/.test(from) || !/^\d+$/.test(to)) return false;
  return to.length === from.length ? to < from : to.length < from.length;
}
