/**
 * Reads the content of an on-demand store's objects. A render waits only briefly. A read that fails or hangs gets an
 * `objectRead` actor, which repeats it in the background. See docs/adr/0060-stale-is-not-absent.md.
 */
import { setMaxListeners } from "node:events";
import { firstValueFrom, fromEvent, merge, Observable, startWith, Subject, switchMap } from "rxjs";
import { type ActorRefFrom, createActor, fromPromise } from "xstate";
import pLimit from "p-limit";
import { NO_RESPONSE, objectReadMachine, type ReadReply } from "../../../machines/controller/objectRead.ts";
import { exponentialBackoff } from "../../common/backoff.ts";
import { unlessAborted } from "../../common/concurrency.ts";
import { KubeError, messageOf } from "../../common/errors.ts";
import { type Clock, type Collection, listIfCheaper, sleep } from "../../adapters/kube/index.ts";
import type { KubeClient } from "../../adapters/kube/types.ts";
import {
  type KubeObject,
  objectId,
  OnDemandStore,
  type StoreOptions,
  type Reading,
} from "../../engine/stores/index.ts";
import { type ActorRegistry, registered } from "../actors/component.ts";

/** How long after a change the earlier content still counts as current, so that a brief failure closes no route. */
const GRACE_MS = 5_000;
/** How long a render waits while none of its reads succeeds. The long wait is for objects without usable content. */
const WAIT_MS = { short: 1_000, long: 4_000 };
const TIMEOUT_MS = { first: 3_000, retry: 10_000 };
/** Bounds the rate of retries when thousands of reads fail. */
const RETRY_SPACING_MS = 100;

export interface ObjectReaderDeps {
  readonly kube: Pick<KubeClient, "get" | "list">;
  readonly clock: Clock;
  readonly registry: ActorRegistry;
  readonly collection: Omit<Collection, "size">;
  /** The store has changed without a watch event. */
  readonly onChange: (stub: KubeObject) => void;
  /** `problem` is undefined once the object has been read or deleted. */
  readonly onUnreadable: (stub: KubeObject, problem: string | undefined) => void;
}

/** Undefined for an object that is deleted, or that the store excludes. */
type Content = KubeObject | undefined;

/** An object with an actor. Its content stays out of the actor's events, which the live page shows. */
interface Unread {
  readonly actor: ActorRefFrom<typeof objectReadMachine>;
  readonly stub: KubeObject;
  readonly firstAttempt: Promise<Content>;
  readonly result: PromiseWithResolvers<Content>;
}

const readingOf = (object: Content): Reading =>
  object === undefined ? { state: "absent" } : { state: "current", object };

const isTransient = (error: unknown): boolean =>
  !(error instanceof KubeError) || error.status < 400 || error.status === 429 || error.status >= 500;

/** Whether a render has gone on without the object. */
const isMissed = (unread: Unread | undefined): boolean => unread?.actor.getSnapshot().context.missed !== undefined;

/** Emits when the API server has had `ms` to respond. */
const after = (base: Clock, ms: number): Observable<void> =>
  new Observable((subscriber) => {
    const clock = base.forResponses ?? base;
    const timer = clock.setTimeout(() => subscriber.next(), ms);
    return () => clock.clearTimeout(timer);
  });

export class ObjectReader {
  readonly store: OnDemandStore;
  readonly #deps: ObjectReaderDeps;
  readonly #machine: typeof objectReadMachine;
  readonly #stopped = new AbortController();
  /** Retries have their own slots, so that they never delay the read of a healthy object. */
  readonly #slots = { first: pLimit(16), retry: pLimit(4) };
  /** The unfinished first attempts, by the store's revision of the object. */
  readonly #firstAttempts = new Map<object, Promise<Content>>();
  /** By ID. */
  readonly #unread = new Map<string, Unread>();

  constructor(options: Omit<StoreOptions, "alias">, deps: ObjectReaderDeps) {
    this.#deps = deps;
    setMaxListeners(0, this.#stopped.signal);
    this.store = new OnDemandStore(options, deps.collection.target.apiVersion, {
      load: (stubs, signal) => this.#load(stubs, signal),
      now: () => deps.clock.now(),
    });
    const stubOf = ({ object }: { object: string }): KubeObject => this.#unread.get(object)!.stub;
    const machine = objectReadMachine.provide({
      actors: { read: fromPromise(({ input }) => this.#attempt(this.#unread.get(input.object)!, input.isRetry)) },
      actions: {
        reportUnreadable: ({ context }) => deps.onUnreadable(stubOf(context), context.problem),
        releaseObject: ({ context }) => this.#finish(stubOf(context), context.missed !== undefined),
        rerunReaders: ({ context }) => this.#rerun(stubOf(context)),
      },
    });
    this.#machine = registered(machine, deps.registry);
  }

  stop(): void {
    this.#stopped.abort();
    for (const unread of this.#unread.values()) {
      this.#finish(unread.stub, isMissed(unread));
      unread.actor.stop();
      unread.result.resolve(undefined);
    }
  }

  async #load(stubs: readonly KubeObject[], signal: AbortSignal): Promise<Reading[]> {
    const { kube, clock, collection } = this.#deps;
    const progress = new Subject<void>();
    const pending = new Set(stubs.filter((stub) => !isMissed(this.#unread.get(objectId(stub)))));
    const untried = [...pending].filter((stub) => !this.#firstAttempts.has(this.store.revisionOf(stub)));
    const sized = { ...collection, size: this.store.size };
    const listed = listIfCheaper(kube, sized, untried, () => progress.next(), this.#stopped.signal);
    const results = new Map<KubeObject, Content>();
    const reads = [...pending].map(async (stub) => {
      results.set(stub, await this.#read(stub, listed));
      pending.delete(stub);
      progress.next();
    });
    const stalled = progress.pipe(
      startWith(undefined),
      switchMap(() => after(clock, this.#waitMs(pending))),
    );
    await unlessAborted(firstValueFrom(merge(Promise.all(reads), stalled)), signal);
    this.#stopped.signal.throwIfAborted();
    return stubs.map((stub) => (results.has(stub) ? readingOf(results.get(stub)) : this.#goOnWithout(stub)));
  }

  #waitMs(pending: ReadonlySet<KubeObject>): number {
    const isFailing = this.#unread.values().some(isMissed);
    return isFailing || pending.values().every((stub) => this.#graceMs(stub) > 0) ? WAIT_MS.short : WAIT_MS.long;
  }

  #graceMs(stub: KubeObject): number {
    return Math.max(0, (this.store.lastRead(stub)?.currentUntil ?? -Infinity) + GRACE_MS - this.#deps.clock.now());
  }

  #goOnWithout(stub: KubeObject): Reading {
    const object = this.store.contentOf(stub);
    if (object !== undefined) return readingOf(object);
    const unread = this.#unread.get(objectId(stub)) ?? this.#startActor(stub, this.#readOnce(stub));
    const last = this.store.lastRead(stub)?.object;
    const graceMs = this.#graceMs(stub);
    unread.actor.send({ type: "OBJECT.MISSED", hasContent: last !== undefined, graceMs });
    const { problem } = unread.actor.getSnapshot().context;
    if (last === undefined) return { state: "unknown", problem };
    return { state: graceMs > 0 ? "current" : "stale", object: last, problem };
  }

  /** Never rejects. A 404 is a failure like any other, because a proxy may have sent it. */
  #read(stub: KubeObject, listed: Promise<ReadonlyMap<string, KubeObject>>): Promise<Content> {
    const retries = (): Promise<Content> | undefined => this.#unread.get(objectId(stub))?.result.promise;
    const attempt = retries() ?? this.#readOnce(stub, listed);
    return attempt.catch(() =>
      this.#stopped.signal.aborted ? undefined : (retries() ?? this.#startActor(stub, attempt).result.promise),
    );
  }

  #readOnce(stub: KubeObject, listed?: Promise<ReadonlyMap<string, KubeObject>>): Promise<Content> {
    const revision = this.store.revisionOf(stub);
    const read = async (): Promise<Content> => {
      const found = (await listed)?.get(objectId(stub));
      if (found !== undefined) return this.store.fill(stub, found);
      if (this.store.version().get(objectId(stub)) === undefined) return undefined;
      return this.store.fill(stub, await this.#slots.first(() => this.#get(stub, TIMEOUT_MS.first)));
    };
    const attempt = this.#firstAttempts.get(revision) ?? read().finally(() => this.#firstAttempts.delete(revision));
    this.#firstAttempts.set(revision, attempt);
    return attempt;
  }

  #startActor(stub: KubeObject, firstAttempt: Promise<Content>): Unread {
    const { clock, collection } = this.#deps;
    const object = objectId(stub);
    const id = `${objectReadMachine.id}:${collection.target.resource}/${object}`;
    const input = { object, backoffMs: (failures: number) => exponentialBackoff(100, 5_000, failures) };
    const actor = createActor(this.#machine, { id, clock, input });
    const unread = { actor, stub, firstAttempt, result: Promise.withResolvers<Content>() };
    this.#unread.set(object, unread);
    actor.start();
    return unread;
  }

  /** A retry reads the newest revision. */
  async #attempt(unread: Unread, isRetry: boolean): Promise<ReadReply> {
    const { store } = this;
    const newest = (): KubeObject | undefined => store.version().get(objectId(unread.stub));
    const stub = isRetry ? newest() : unread.stub;
    try {
      const content = isRetry
        ? stub && (store.contentOf(stub) ?? (await this.#retry(stub)))
        : await unread.firstAttempt;
      const current = newest();
      if (current !== undefined && store.revisionOf(current) !== (stub && store.revisionOf(stub))) {
        return { kind: "changed" };
      }
      unread.result.resolve(content);
      return { kind: "done" };
    } catch (error) {
      return { kind: "failed", problem: messageOf(error), isTransient: isTransient(error) };
    }
  }

  async #retry(stub: KubeObject): Promise<Content> {
    const fetched = await this.#slots.retry(() =>
      this.#get(stub, TIMEOUT_MS.retry).catch(async (error: unknown) => {
        await sleep(this.#deps.clock, RETRY_SPACING_MS, this.#stopped.signal);
        throw error;
      }),
    );
    return this.store.fill(stub, fetched);
  }

  #finish(stub: KubeObject, wasMissed: boolean): void {
    this.#unread.delete(objectId(stub));
    if (!wasMissed) return;
    this.#deps.onUnreadable(stub, undefined);
    if (!this.#stopped.signal.aborted) this.#rerun(stub);
  }

  #rerun(stub: KubeObject): void {
    if (this.store.invalidate(objectId(stub))) this.#deps.onChange(stub);
  }

  async #get({ metadata: { name, namespace } }: KubeObject, timeoutMs: number): Promise<KubeObject> {
    const { kube, clock, collection } = this.#deps;
    this.#stopped.signal.throwIfAborted();
    const request = new AbortController();
    const cancel = (): void => request.abort(new Error(NO_RESPONSE));
    const limit = merge(after(clock, timeoutMs), fromEvent(this.#stopped.signal, "abort")).subscribe({
      next: cancel,
      error: cancel,
    });
    const target = { ...collection.target, ...(namespace !== undefined && { namespace }) };
    return kube.get(target, name, request.signal).finally(() => limit.unsubscribe());
  }
}
