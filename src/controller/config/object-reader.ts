/**
 * Reads the content of an on-demand store's objects. A render waits only briefly. A read that fails or hangs is repeated
 * in the background until it succeeds or the watch reports a deletion. See docs/adr/0061-unreadable-objects.md.
 */
import { setMaxListeners } from "node:events";
import { exponentialBackoff } from "../../common/backoff.ts";
import { createLimiter, unlessAborted } from "../../common/concurrency.ts";
import { messageOf } from "../../common/errors.ts";
import { type Clock, type Collection, listIfCheaper, sleep } from "../../kube/index.ts";
import type { KubeClient } from "../../kube/types.ts";
import { type KubeObject, objectId, OnDemandStore, type StoreOptions, type Reading } from "../../stores/index.ts";

/** How long after a change the earlier content still counts as current, so that a brief failure closes no route. */
const GRACE_MS = 5_000;
/** How long a render waits while none of its reads succeeds. The long wait is for objects without usable content. */
const WAIT_MS = { short: 1_000, long: 4_000 };
const TIMEOUT_MS = { first: 3_000, retry: 10_000 };
/** Bounds the rate of retries when thousands of reads fail. */
const RETRY_SPACING_MS = 100;
const NO_RESPONSE = "the API server does not respond";

export interface ObjectReaderDeps {
  readonly kube: Pick<KubeClient, "get" | "list">;
  readonly clock: Clock;
  readonly collection: Omit<Collection, "size">;
  /** The store has changed without a watch event. */
  readonly onChange: (stub: KubeObject) => void;
  /** `problem` is undefined once the object has been read or deleted. */
  readonly onUnreadable: (stub: KubeObject, problem: string | undefined) => void;
}

interface Read {
  /** Undefined for a deleted object. Never rejects. */
  readonly result: Promise<KubeObject | undefined>;
  readonly status: { problem: string };
}

const readingOf = (object: KubeObject | undefined): Reading =>
  object === undefined ? { state: "absent" } : { state: "current", object };

export class ObjectReader {
  readonly store: OnDemandStore;
  readonly #deps: ObjectReaderDeps;
  readonly #stopped = new AbortController();
  /** Retries have their own slots, so that they never delay the read of a healthy object. */
  readonly #slots = { first: createLimiter(16), retry: createLimiter(4) };
  /** The unfinished reads, by the store's revision of the object. */
  readonly #reads = new Map<object, Read>();
  /** The objects that a render went on without, by ID. Aborting cancels the timer of the grace period. */
  readonly #unreadable = new Map<string, { readonly stub: KubeObject; readonly grace: AbortController }>();

  constructor(options: Omit<StoreOptions, "alias">, deps: ObjectReaderDeps) {
    this.#deps = deps;
    setMaxListeners(0, this.#stopped.signal);
    this.store = new OnDemandStore(options, deps.collection.target.apiVersion, {
      load: (stubs, signal) => this.#load(stubs, signal),
      now: () => deps.clock.now(),
    });
  }

  stop(): void {
    this.#stopped.abort();
    for (const id of this.#unreadable.keys()) this.#resolve(id);
  }

  async #load(stubs: readonly KubeObject[], signal: AbortSignal): Promise<Reading[]> {
    const { kube, clock, collection } = this.#deps;
    let progressAt = clock.now();
    const noteProgress = (): void => void (progressAt = clock.now());
    const unread = stubs.filter((stub) => !this.#reads.has(this.store.revisionOf(stub)));
    const sized = { ...collection, size: this.store.size };
    const listed = listIfCheaper(kube, sized, unread, noteProgress, this.#stopped.signal);
    const results = new Map<KubeObject, KubeObject | undefined>();
    const reads = stubs.map((stub) => this.#read(stub, listed));
    const awaited = stubs.filter((stub) => !this.#unreadable.has(objectId(stub)));
    const finished = new AbortController();
    for (const stub of awaited)
      void this.#read(stub).result.then((object) => {
        noteProgress();
        return results.set(stub, object).size === awaited.length && finished.abort();
      });
    while (results.size < awaited.length) {
      const leftMs = progressAt + this.#waitMs(awaited.filter((stub) => !results.has(stub))) - clock.now();
      if (leftMs <= 0) break;
      await unlessAborted(sleep(clock, Math.min(leftMs, WAIT_MS.short), finished.signal), signal);
    }
    this.#stopped.signal.throwIfAborted();
    return stubs.map((stub, i) =>
      results.has(stub) ? readingOf(results.get(stub)) : this.#goOnWithout(stub, reads[i]!),
    );
  }

  #waitMs(pending: readonly KubeObject[]): number {
    const isFailing = this.#unreadable.size > 0;
    return isFailing || pending.every((stub) => this.#graceLeftMs(stub) > 0) ? WAIT_MS.short : WAIT_MS.long;
  }

  #graceLeftMs(stub: KubeObject): number {
    return (this.store.lastRead(stub)?.currentUntil ?? -Infinity) + GRACE_MS - this.#deps.clock.now();
  }

  #goOnWithout(stub: KubeObject, { result, status: { problem } }: Read): Reading {
    const object = this.store.contentOf(stub);
    if (object !== undefined) return readingOf(object);
    const id = objectId(stub);
    const graceLeftMs = this.#graceLeftMs(stub);
    const grace = new AbortController();
    const previous = this.#unreadable.get(id);
    previous?.grace.abort();
    this.#unreadable.set(id, { stub, grace });
    if (previous === undefined) this.#deps.onUnreadable(stub, problem);
    void result.then(() => this.#resolve(id));
    if (graceLeftMs > 0)
      void sleep(this.#deps.clock, graceLeftMs, grace.signal).then(() => grace.signal.aborted || this.#rerun(stub));
    const last = this.store.lastRead(stub)?.object;
    if (last === undefined) return { state: "unknown", problem };
    return { state: graceLeftMs > 0 ? "current" : "stale", object: last, problem };
  }

  #resolve(id: string): void {
    const entry = this.#unreadable.get(id);
    if (entry === undefined) return;
    this.#unreadable.delete(id);
    entry.grace.abort();
    this.#deps.onUnreadable(entry.stub, undefined);
    if (!this.#stopped.signal.aborted) this.#rerun(entry.stub);
  }

  #rerun(stub: KubeObject): void {
    if (this.store.invalidate(objectId(stub))) this.#deps.onChange(stub);
  }

  #read(stub: KubeObject, listed?: Promise<ReadonlyMap<string, KubeObject>>): Read {
    const revision = this.store.revisionOf(stub);
    if (!this.#reads.has(revision)) {
      const status = { problem: NO_RESPONSE };
      const result = Promise.resolve(listed)
        .then((found) => this.#readUntilDone(stub, found?.get(objectId(stub)), status))
        .finally(() => this.#reads.delete(revision));
      this.#reads.set(revision, { result, status });
    }
    return this.#reads.get(revision)!;
  }

  /** A 404 is a failure like any other, because a proxy may have sent it. */
  async #readUntilDone(stub: KubeObject, listed: KubeObject | undefined, status: Read["status"]): Read["result"] {
    const { store } = this;
    const { signal } = this.#stopped;
    if (listed !== undefined) return store.fill(stub, listed);
    for (let failures = 0; !signal.aborted; failures++) {
      const newest = store.version().get(objectId(stub));
      if (newest === undefined) break;
      if (failures > 0 && store.revisionOf(newest) !== store.revisionOf(stub))
        return store.contentOf(newest) ?? this.#read(newest).result;
      const attempt = failures === 0 ? "first" : "retry";
      try {
        return store.fill(stub, await this.#slots[attempt](() => this.#get(stub, attempt)));
      } catch (error) {
        status.problem = messageOf(error);
        await sleep(this.#deps.clock, exponentialBackoff(100, 5_000, failures), signal);
      }
    }
    return undefined;
  }

  async #get({ metadata: { name, namespace } }: KubeObject, attempt: "first" | "retry"): Promise<KubeObject> {
    const { kube, clock, collection } = this.#deps;
    const { signal } = this.#stopped;
    signal.throwIfAborted();
    const request = new AbortController();
    const cancel = (): void => request.abort(new Error(NO_RESPONSE));
    const timer = clock.setTimeout(cancel, TIMEOUT_MS[attempt]);
    signal.addEventListener("abort", cancel);
    try {
      return await kube.get(
        { ...collection.target, ...(namespace !== undefined && { namespace }) },
        name,
        request.signal,
      );
    } catch (error) {
      if (attempt === "retry") await sleep(clock, RETRY_SPACING_MS, signal);
      throw error;
    } finally {
      clock.clearTimeout(timer);
      signal.removeEventListener("abort", cancel);
    }
  }
}
