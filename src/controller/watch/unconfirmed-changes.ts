/**
 * Remembers the revision in which each object was last served in full, and the reads that its newer revision waits for.
 * Templates compare the two revisions, and ask for a read only if the change serves something new.
 */
import { type Clock, sleep } from "../../adapters/kube/index.ts";
import { findChange, type KubeObject, originalOf } from "../../engine/stores/index.ts";
import type { ChangeQuery, ChangeState, StoreSnapshot } from "../../engine/stores/types.ts";
import type { ActorRegistry } from "../actors/component.ts";
import type { AwaitedRead, ChangeHold } from "./change-hold.ts";
import { type AwaitPolicies, HeldRender, type HeldRenderDeps } from "./held-render.ts";
import { KeptPolicies, type Withdrawal } from "./kept-policies.ts";
import { PolicyRead } from "./policy-read.ts";
import { advanceServed, type Served, Tracker } from "./tracker.ts";
import { type Acquired, isUpToDate, type Watch, type WatchRequest } from "./watch-pool.ts";
import type { WatchReads } from "./watch-reads.ts";

/** Where the policies of one alias are confirmed. `watch` is absent if the kind was not installed. */
interface Source {
  readonly request: WatchRequest;
  readonly reads: WatchReads;
  readonly watch?: Watch;
}

interface Change {
  readonly alias: string;
  readonly id: string;
  readonly reads: Map<string, PolicyRead>;
}

export interface UnconfirmedChangesDeps {
  readonly snapshot: () => StoreSnapshot;
  readonly attachesTo: (alias: string) => readonly string[];
  /** The kinds of policies that the configuration leaves out, because they were not installed. */
  readonly uninstalled: readonly Source[];
  readonly clock: Clock;
  readonly registry: ActorRegistry;
  readonly hold: ChangeHold;
  readonly graceMs?: number | undefined;
}

/** An ordinary read answers within this time, so its batch is rendered only once. Trials wait no longer. */
const GRACE_MS = 100;
/** For a template that cannot tell a pending read from a failed one. */
const BLOCKING_MS = 2_000;

export class UnconfirmedChanges {
  readonly #sources: ReadonlyMap<string, Source>;
  readonly #deps: UnconfirmedChangesDeps;
  readonly #changes = new Map<KubeObject, Change>();
  readonly #keptPolicies: KeptPolicies;
  /** Until this configuration is active, the active one goes on serving changes. */
  #served: () => Served | undefined = () => undefined;
  #isStopped = false;
  #joined: readonly KubeObject[] = [];
  #last: { readonly plain: StoreSnapshot; readonly tracked: StoreSnapshot } | undefined;

  constructor(watches: readonly Acquired[], deps: UnconfirmedChangesDeps) {
    this.#deps = deps;
    const watched = watches.flatMap(({ watch: { value: watch }, requests }) =>
      requests.map((request): Source => ({ request, watch, reads: watch.reads })),
    );
    this.#sources = new Map([...watched, ...deps.uninstalled].map((source) => [source.request.alias, source]));
    this.#keptPolicies = new KeptPolicies({
      attachesTo: deps.attachesTo,
      now: () => deps.clock.now(),
      confirm: (alias, namespace, onFailure) => {
        const { reads, request } = this.#sources.get(alias)!;
        const namespaces = namespace === "" ? (request.namespaces ?? [""]) : [namespace];
        return Promise.all(namespaces.map((each) => reads.awaitCurrent(each, onFailure)));
      },
      requestRender: (alias) => this.#sources.get(alias)!.watch?.announceProgress(),
    });
  }

  tracks(watch: Watch): boolean {
    return this.#sources.values().some((each) => each.watch === watch);
  }

  /** Whether an edit waits for a list of this watch. */
  waitsFor(watch: Watch): boolean {
    return this.#reads().some(({ reads, state }) => reads === watch.reads && state !== "confirmed");
  }

  /** Call it once every watch is up to date, or was used by the previous configuration. */
  start(previous: UnconfirmedChanges | undefined): void {
    if (previous !== undefined) this.#keptPolicies.continueFrom(previous.snapshot());
    this.#served =
      previous === undefined
        ? constant({ snapshot: this.#keptPolicies.addTo(this.#deps.snapshot()), peers: new Map() })
        : () => previous.#served();
  }

  stop(): void {
    this.#isStopped = true;
    for (const object of this.#changes.keys()) this.#forget(object);
  }

  /** The stores, with the tracker that templates ask. The result stays the same object while neither changes. */
  snapshot(): StoreSnapshot {
    const plain = this.#keptPolicies.addTo(this.#deps.snapshot());
    const served = this.#served();
    if (served === undefined) return plain;
    if (this.#last?.plain !== plain || this.#last.tracked.tracker?.served !== served.snapshot) {
      const tracker = new Tracker(served, {
        stateOf: (query, snapshot) => this.#stateOf(query, snapshot),
        confirm: (queries, snapshot) => this.#confirm(queries, snapshot),
        isPolicyKind: (alias) => this.#deps.attachesTo(alias).length > 0,
      });
      this.#last = { plain, tracked: plain.withTracker(tracker) };
    }
    return this.#last.tracked;
  }

  /** Runs a render whose result is held back until the policies of all its edits are known, or the hold ends. */
  async inOrder<T>(render: (awaitPolicies: AwaitPolicies) => Promise<T>, signal: AbortSignal): Promise<T> {
    const takeNewWithdrawals = (): Withdrawal[] => {
      this.snapshot();
      return this.#keptPolicies.takeNewWithdrawals();
    };
    const withdrawals = takeNewWithdrawals();
    if (withdrawals.length > 0) await this.#awaitBriefly(withdrawals);
    const deps: HeldRenderDeps = {
      ...this.#deps,
      watches: [...this.#sources.values()].flatMap(({ watch }) => watch?.reads ?? []),
      takeNewWithdrawals,
      listMissedReads: (snapshot) => this.#missedReads(snapshot),
      hasFailingRead: () => this.#reads().some((read) => read.isFailing),
    };
    const unconfirmed = withdrawals.filter((each) => !each.isConfirmed);
    const held = new HeldRender(deps, [...unconfirmed, ...takeNewWithdrawals()], signal);
    this.#joined = held.joined;
    try {
      return await render((...pass) => held.awaitPolicies(...pass));
    } finally {
      held.end();
    }
  }

  /** Records a committed render. The objects that waited in it keep their earlier revision. */
  noteRendered(snapshot: StoreSnapshot): void {
    const served = this.#served();
    // The next configuration still reads `#served`, and stopping has forgotten which objects wait.
    if (served === undefined || this.#isStopped) return;
    if (snapshot.tracker instanceof Tracker) snapshot.tracker.commit();
    for (const [object, { alias, id, reads }] of this.#changes) {
      const rendered = snapshot.alias(alias)?.get(id);
      const isWaiting = reads.values().some((read) => read.stateIn(snapshot) !== "confirmed");
      if (rendered === undefined || originalOf(rendered) !== object || !isWaiting) this.#forget(object);
    }
    for (const read of this.#reads()) read.noteOvertaken();
    if (this.isEmpty) this.#deps.hold.noteEditsServed();
    this.#served = constant(advanceServed(served, snapshot, [...this.#changes.values()]));
  }

  /** Resolves when every read has succeeded or failed. */
  async awaitReads(): Promise<void> {
    await Promise.all(this.#reads().map(({ answered }) => answered));
  }

  /** The objects that the last render has taken ahead of others. Their targets may be missing from it. */
  get joined(): readonly KubeObject[] {
    return this.#joined;
  }

  get isEmpty(): boolean {
    return this.#changes.size === 0;
  }

  #reads(): PolicyRead[] {
    return [...new Set(this.#changes.values().flatMap(({ reads }) => reads.values()))];
  }

  /** The reads that templates went on without. Trials also start reads, for revisions that this snapshot lacks. */
  #missedReads(snapshot: StoreSnapshot): Set<PolicyRead> {
    const rendered = this.#changes.entries().filter(([object, each]) => findChange(snapshot, each)?.current === object);
    return new Set(rendered.flatMap(([, { reads }]) => reads.values()).filter((read) => read.isMissed));
  }

  #forget(object: KubeObject): void {
    for (const read of this.#changes.get(object)!.reads.values()) read.release();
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
    const states = reads.map((read) => read.stateIn(snapshot));
    for (const read of reads) if (read.stateIn(snapshot) !== "confirmed") read.noteMissed();
    return states.find((state) => state === "failed") ?? states.find((state) => state === "pending") ?? "confirmed";
  }

  async #confirm(queries: readonly ChangeQuery[], snapshot: StoreSnapshot): Promise<void> {
    const batch = new Map<string, PolicyRead>();
    for (const query of queries) this.#addReads(query, snapshot, batch);
    const added = [...batch.values()];
    for (const [reads, requests] of Map.groupBy(added, (read) => read.reads)) reads.request(requests);
    await this.#awaitBriefly(added, queries.some(({ namespace }) => namespace === undefined) ? BLOCKING_MS : undefined);
  }

  async #awaitBriefly(reads: readonly AwaitedRead[], limitMs = this.#deps.graceMs ?? GRACE_MS): Promise<void> {
    const ended = new AbortController();
    await Promise.race([
      Promise.all(reads.map(({ answered }) => answered)),
      sleep(this.#deps.clock, limitMs, ended.signal),
    ]);
    ended.abort();
  }

  /** The objects of one batch share the reads in `batch`. An earlier read could be older than their revisions. */
  #addReads(query: ChangeQuery, snapshot: StoreSnapshot, batch: Map<string, PolicyRead>): void {
    const object = findChange(snapshot, query)?.current;
    if (object === undefined || this.#isStopped) return;
    const change = this.#changes.get(object) ?? {
      alias: query.alias,
      id: query.id,
      reads: new Map<string, PolicyRead>(),
    };
    this.#changes.set(object, change);
    for (const namespace of this.#namespacesOf(query)) {
      const key = `${query.watch} ${namespace}`;
      if (change.reads.has(key)) continue;
      const batchKey = `${key} ${query.alias} ${query.trustsWatch}`;
      const read = batch.get(batchKey) ?? this.#createRead(query, namespace);
      batch.set(batchKey, read);
      change.reads.set(key, read);
      read.retain();
    }
  }

  #createRead({ watch: alias, alias: target, trustsWatch }: ChangeQuery, namespace: string): PolicyRead {
    const { watch, reads } = this.#sources.get(alias)!;
    const { clock, registry, snapshot } = this.#deps;
    return new PolicyRead({
      reads,
      alias,
      namespace,
      trustsWatch,
      clock,
      registry,
      currentPolicies: () => snapshot().alias(alias),
      requestRender: () => (watch ?? this.#sources.get(target)?.watch)?.announceProgress(),
    });
  }
}

/** A closure in a method would keep that method's earlier snapshots alive. */
const constant = (served: Served) => (): Served => served;
