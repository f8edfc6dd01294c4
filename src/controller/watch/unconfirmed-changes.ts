/**
 * Remembers the revision in which each object was last served in full, and the reads that its newer revision waits for.
 * Templates compare the two revisions, and ask for a read only if the change serves something new.
 */
import { type Clock, sleep } from "../../adapters/kube/index.ts";
import { findChange, type KubeObject, originalOf } from "../../engine/stores/index.ts";
import type { ChangeQuery, ChangeState, StoreSnapshot } from "../../engine/stores/types.ts";
import { Tracker } from "./tracker.ts";
import { type Acquired, isUpToDate, type Watch, type WatchRequest } from "./watch-pool.ts";
import type { ReadRequest, WatchReads } from "./watch-reads.ts";

/** Where the policies of one alias are confirmed. `watch` is absent if the kind was not installed. */
interface Source {
  readonly request: WatchRequest;
  readonly reads: WatchReads;
  readonly watch?: Watch;
}

/** The read of one watch in one namespace that one revision of an object needs. */
interface Read extends ReadRequest {
  readonly reads: WatchReads;
  readonly alias: string;
  state: ChangeState;
  /** The revision of the watch's store at the confirmation. Older snapshots may lack a policy. */
  revision: number;
  /** A render has gone on without the result, so the result needs another one. */
  isAwaited: boolean;
  /** Resolves at the first result. */
  readonly answered: Promise<void>;
}

interface Change {
  readonly alias: string;
  readonly id: string;
  readonly reads: Map<string, Read>;
}

export interface UnconfirmedChangesDeps {
  readonly snapshot: () => StoreSnapshot;
  readonly attachesTo: (alias: string) => readonly string[];
  /** The kinds of policies that the configuration leaves out, because they were not installed. */
  readonly uninstalled: readonly Source[];
  readonly clock: Clock;
  readonly graceMs?: number | undefined;
}

/** An ordinary read answers within this time. Its batch is then deployed as a whole, and rendered only once. */
const GRACE_MS = 100;
/** For a template that cannot tell a pending read from a failed one. */
const BLOCKING_MS = 2_000;

export class UnconfirmedChanges {
  readonly #sources: ReadonlyMap<string, Source>;
  readonly #deps: UnconfirmedChangesDeps;
  readonly #changes = new Map<KubeObject, Change>();
  /** Until this configuration is active, the active one goes on serving changes. */
  #served: () => StoreSnapshot | undefined = () => undefined;
  #isStopped = false;
  #last: { readonly plain: StoreSnapshot; readonly tracked: StoreSnapshot } | undefined;

  constructor(watches: readonly Acquired[], deps: UnconfirmedChangesDeps) {
    this.#deps = deps;
    const watched = watches.flatMap(({ watch: { value: watch }, requests }) =>
      requests.map((request): Source => ({ request, watch, reads: watch.reads })),
    );
    this.#sources = new Map([...watched, ...deps.uninstalled].map((source) => [source.request.alias, source]));
  }

  tracks(watch: Watch): boolean {
    return this.#sources.values().some((each) => each.watch === watch);
  }

  /** Call it once every watch is up to date, or was used by the previous configuration. */
  start(previous: UnconfirmedChanges | undefined): void {
    this.#served = previous === undefined ? constant(this.#deps.snapshot()) : () => previous.#served();
  }

  stop(): void {
    this.#isStopped = true;
    for (const object of this.#changes.keys()) this.#forget(object);
  }

  /** The stores, with the tracker that templates ask. The result stays the same object while neither changes. */
  snapshot(): StoreSnapshot {
    const plain = this.#deps.snapshot();
    const served = this.#served();
    if (served === undefined) return plain;
    if (this.#last?.plain !== plain || this.#last.tracked.tracker?.served !== served) {
      const tracker = new Tracker(
        served,
        (query, snapshot) => this.#stateOf(query, snapshot),
        (queries, snapshot) => this.#confirm(queries, snapshot),
      );
      this.#last = { plain, tracked: plain.withTracker(tracker) };
    }
    return this.#last.tracked;
  }

  /** Records a committed render. The objects that waited in it keep their earlier revision. */
  noteRendered(snapshot: StoreSnapshot): void {
    const served = this.#served();
    // The next configuration still reads `#served`, and stopping has forgotten which objects wait.
    if (served === undefined || this.#isStopped) return;
    if (snapshot.tracker instanceof Tracker) snapshot.tracker.commit();
    for (const [object, { alias, id, reads }] of this.#changes) {
      const rendered = snapshot.alias(alias)?.get(id);
      const isWaiting = reads.values().some((read) => stateIn(read, snapshot) !== "confirmed");
      if (rendered === undefined || originalOf(rendered) !== object || !isWaiting) this.#forget(object);
    }
    const waiting = this.#changes
      .values()
      .map(({ alias, id }) => ({ alias, id, object: served.alias(alias)?.get(id), stored: true }));
    this.#served = constant(snapshot.overlay(waiting).withTracker(undefined));
  }

  /** Whether an object that waited in the last render need not wait any longer. */
  get hasConfirmed(): boolean {
    return this.#changes.values().some(({ reads }) => reads.values().every(({ state }) => state === "confirmed"));
  }

  /** Resolves when every read has succeeded or failed. */
  async awaitReads(): Promise<void> {
    await Promise.all(this.#reads().map(({ answered }) => answered));
  }

  get isEmpty(): boolean {
    return this.#changes.size === 0;
  }

  #reads(): Read[] {
    return [...this.#changes.values()].flatMap(({ reads }) => [...reads.values()]);
  }

  #forget(object: KubeObject): void {
    for (const read of this.#changes.get(object)!.reads.values()) {
      read.reads.withdraw(read);
      read.isAwaited = false;
      if (read.state === "pending") read.onResult(false);
    }
    this.#changes.delete(object);
  }

  /** The namespaces that must be read for a query. */
  #namespacesOf({ watch: alias, namespace, alias: target }: ChangeQuery): readonly string[] {
    const { watch, request } = this.#sources.get(alias) ?? {};
    if (request === undefined) return [];
    const isCurrent = watch === undefined || isUpToDate(watch);
    if (namespace === undefined && isCurrent && !this.#deps.attachesTo(alias).includes(target)) return [];
    if (namespace === undefined || namespace === "") return request.namespaces ?? [""];
    return request.namespaces?.includes(namespace) === false ? [] : [namespace];
  }

  #stateOf(query: ChangeQuery, snapshot: StoreSnapshot): ChangeState | undefined {
    const object = findChange(snapshot, query)?.current;
    if (object === undefined) return "confirmed";
    const reads = this.#namespacesOf(query).map((each) =>
      this.#changes.get(object)?.reads.get(`${query.watch} ${each}`),
    );
    if (!reads.every((read) => read !== undefined)) return undefined;
    const states = reads.map((read) => stateIn(read, snapshot));
    for (const read of reads) read.isAwaited ||= stateIn(read, snapshot) !== "confirmed";
    return states.find((state) => state === "failed") ?? states.find((state) => state === "pending") ?? "confirmed";
  }

  async #confirm(queries: readonly ChangeQuery[], snapshot: StoreSnapshot): Promise<void> {
    const added = queries.flatMap((query) => this.#addReads(query, snapshot));
    for (const [reads, batch] of Map.groupBy(added, (read) => read.reads)) reads.request(batch);
    const limitMs = queries.some(({ namespace }) => namespace === undefined)
      ? BLOCKING_MS
      : (this.#deps.graceMs ?? GRACE_MS);
    const ended = new AbortController();
    await Promise.race([
      Promise.all(added.map(({ answered }) => answered)),
      sleep(this.#deps.clock, limitMs, ended.signal),
    ]);
    ended.abort();
  }

  #addReads(query: ChangeQuery, snapshot: StoreSnapshot): Read[] {
    const object = findChange(snapshot, query)?.current;
    if (object === undefined || this.#isStopped) return [];
    const change = this.#changes.get(object) ?? { alias: query.alias, id: query.id, reads: new Map<string, Read>() };
    this.#changes.set(object, change);
    return this.#namespacesOf(query).flatMap((namespace) => {
      const key = `${query.watch} ${namespace}`;
      if (change.reads.has(key)) return [];
      const read = this.#createRead(query, namespace);
      change.reads.set(key, read);
      return read;
    });
  }

  #createRead({ watch: alias, alias: target, trustsWatch }: ChangeQuery, namespace: string): Read {
    const { watch, request, reads } = this.#sources.get(alias)!;
    const { promise: answered, resolve } = Promise.withResolvers<void>();
    const onResult = (isConfirmed: boolean): void => {
      const previous = read.state;
      read.state = isConfirmed ? "confirmed" : "failed";
      read.revision = watch?.store(request).revision ?? 0;
      resolve();
      if (read.isAwaited && read.state !== previous) (watch ?? this.#sources.get(target)?.watch)?.announceProgress();
    };
    const read: Read = {
      reads,
      alias,
      namespace,
      trustsWatch,
      onResult,
      answered,
      state: "pending",
      revision: 0,
      isAwaited: false,
    };
    return read;
  }
}

/** A closure in a method would keep that method's earlier snapshots alive. */
const constant = (snapshot: StoreSnapshot) => (): StoreSnapshot => snapshot;

function stateIn({ state, alias, revision }: Read, snapshot: StoreSnapshot): ChangeState {
  return state === "confirmed" && (snapshot.alias(alias)?.revision ?? 0) < revision ? "pending" : state;
}
