/** Runs a `confirmation` actor for each namespace in which changed objects wait for the policies of one watch. */
import { BehaviorSubject, filter, firstValueFrom, fromEvent, Subject, takeUntil } from "rxjs";
import { type AnyActorRef, createActor, fromPromise } from "xstate";
import pLimit from "p-limit";
import { confirmationMachine, type Listing, type ReadFailure } from "../../../machines/controller/confirmation.ts";
import { KubeError } from "../../common/errors.ts";
import type { Clock, KubeClient, ResourceTarget, StreamStatus, WatchOptions } from "../../adapters/kube/index.ts";
import { isOlderVersion, type KubeObject, objectId } from "../../engine/stores/index.ts";
import { type ActorRegistry, registered } from "../actors/component.ts";

export interface ReadRequest {
  /** "" for all namespaces. */
  readonly namespace: string;
  /** Whether an open watch is enough while the API server throttles reads. */
  readonly trustsWatch: boolean;
  /** Whether the watch must also have removed the objects that the list lacks. */
  readonly awaitsDeletions?: boolean;
  /** Called if the watch ends before it is confirmed. */
  readonly onStop?: () => void;
  /** Called when reads start to fail, and once when one has confirmed the watch. */
  readonly onResult: (isConfirmed: boolean) => void;
}

export interface WatchReadsDeps {
  readonly kube: KubeClient;
  readonly clock: Clock;
  readonly registry: ActorRegistry;
  readonly alias: string;
  readonly target: ResourceTarget;
  /** Listed in turn while the answer is 404. */
  readonly otherVersions?: readonly string[] | undefined;
  readonly options: WatchOptions;
  /** Whether the kind had no objects, and discovery lists none of its versions. */
  readonly isUninstalled: (signal: AbortSignal) => Promise<boolean>;
  readonly listStored: () => readonly KubeObject[];
  /** Called with the problem while reads fail, and with undefined when none does. */
  readonly onProblem: (problem: string | undefined) => void;
}

interface Scope {
  readonly requests: Set<ReadRequest>;
  actor?: AnyActorRef;
  failure?: ReadFailure | undefined;
  lastList?: { readonly ids: ReadonlySet<string>; readonly version: string };
}

/** Limits concurrent lists. For more namespaces, the whole cluster is listed once if the watch covers it. */
const MAX_LISTS = 4;
const LIST_OPTIONS = { metadataOnly: true, pageSize: 500, limitMs: 30_000 };

export class WatchReads {
  /** Names the streams that are behind. */
  readonly reopens = new Subject<string>();
  readonly #deps: WatchReadsDeps;
  readonly #limit = pLimit(MAX_LISTS);
  readonly #scopes = new Map<string, Scope>();
  readonly #streams = new Map<string, StreamStatus>();
  readonly #progress = new BehaviorSubject<void>(undefined);
  #isAbsent = false;

  constructor(deps: WatchReadsDeps) {
    this.#deps = deps;
  }

  /** Returns the stream's previous phase. */
  noteStatus(stream: string, status: StreamStatus): StreamStatus["phase"] | undefined {
    const previous = this.#streams.get(stream)?.phase;
    this.#streams.set(stream, status);
    this.#progress.next();
    if (status.phase === "open" && previous !== "open") {
      for (const [namespace, { actor }] of this.#scopes) {
        if (this.#streamOf(namespace) === stream) actor?.send({ type: "STREAM.OPENED" });
      }
    }
    return previous;
  }

  /** The streams that are not connected, or whose reads fail. "" stands for the whole cluster. */
  get interrupted(): string[] {
    const failing = [...this.#scopes].flatMap(([namespace, { failure }]) => (failure ? this.#streamOf(namespace) : []));
    return [...new Set([...failing, ...this.#streams.keys().filter((stream) => !this.#isConnected(stream))])];
  }

  get isConnected(): boolean {
    return this.#streams.keys().every((stream) => this.#isConnected(stream));
  }

  get hasOpenStream(): boolean {
    return !this.#isAbsent && this.#streams.values().some(({ phase }) => phase === "open");
  }

  awaitOpenStream(signal: AbortSignal): Promise<void> {
    return this.#until(() => this.hasOpenStream, signal);
  }

  hasReached(namespace: string, version: string): boolean {
    const own = this.#streams.get(this.#streamOf(namespace))?.version;
    return own !== undefined && !isOlderVersion(own, version);
  }

  /** Starts reads for one batch. A namespace must be watched, and may be "" only if the whole cluster is. */
  request(batch: readonly ReadRequest[]): void {
    const byNamespace = Map.groupBy(batch, ({ namespace }) => namespace);
    const count = new Set([...this.#scopes.keys(), ...byNamespace.keys()]).size;
    const isWide = count > MAX_LISTS && this.#deps.options.namespaces === undefined;
    for (const [namespace, requests] of isWide ? [["", batch] as const] : byNamespace) {
      const scope = this.#scopes.get(namespace) ?? { requests: new Set() };
      this.#scopes.set(namespace, scope);
      for (const request of requests) scope.requests.add(request);
      if (scope.actor === undefined) this.#start(namespace, scope);
      else if (scope.failure !== undefined) this.#answer(namespace, scope, requests);
    }
  }

  /** Resolves when the watch has every change in the namespace, including deletions, or has ended, or on `cancel`. */
  awaitCurrent(namespace: string, onFailure?: () => void, cancel?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const onResult = (isConfirmed: boolean): void => (isConfirmed ? resolve() : onFailure?.());
      const request = { namespace, trustsWatch: true, awaitsDeletions: true, onResult, onStop: resolve };
      cancel?.addEventListener("abort", () => resolve(this.withdraw(request)));
      this.request([request]);
    });
  }

  withdraw(request: ReadRequest): void {
    for (const namespace of [request.namespace, ""]) {
      const scope = this.#scopes.get(namespace);
      if (scope?.requests.delete(request) === true && scope.requests.size === 0) this.#end(namespace, scope);
    }
  }

  /**
   * An absent kind can be installed and get objects before the controller notices. So it is still listed, and only
   * objects in that list hold an edit.
   */
  setAbsent(isAbsent: boolean): void {
    this.#isAbsent = isAbsent;
    if (isAbsent) for (const [namespace, scope] of this.#scopes) this.#confirm(namespace, scope, [...scope.requests]);
  }

  stop(): void {
    for (const { actor, requests } of this.#scopes.values()) {
      actor?.stop();
      for (const request of requests) request.onStop?.();
    }
    this.#scopes.clear();
  }

  /** Rejects when aborted. */
  #until(isReached: () => boolean, signal: AbortSignal): Promise<void> {
    return firstValueFrom(this.#progress.pipe(filter(isReached), takeUntil(fromEvent(signal, "abort"))));
  }

  #streamOf(namespace: string): string {
    return this.#deps.options.namespaces === undefined ? "" : namespace;
  }

  #isConnected(stream: string): boolean {
    const { phase = "open" } = this.#streams.get(stream) ?? {};
    return phase === "open" || phase === "gone";
  }

  /** Whether a store has an object that the last list lacks, and that was not created after it. */
  #storesDeleted(namespace: string, { lastList }: Scope): boolean {
    if (lastList === undefined) return false;
    return this.#deps
      .listStored()
      .filter(
        (object) =>
          (namespace === "" || object.metadata.namespace === namespace) && !lastList.ids.has(objectId(object)),
      )
      .some(({ metadata }) => !isOlderVersion(lastList.version, metadata.resourceVersion));
  }

  #start(namespace: string, scope: Scope): void {
    const { alias, clock, registry } = this.#deps;
    const stream = this.#streamOf(namespace);
    let batch: ReadRequest[] = [];
    const list = fromPromise<Listing>(({ signal }) => {
      batch = [...scope.requests];
      return this.#limit(() => this.#list(namespace, scope, signal));
    });
    const catchUp = fromPromise<void, { version: string | undefined }>(({ input: { version }, signal }) => {
      const hasCaughtUp = (): boolean => {
        const status = this.#streams.get(stream);
        if (this.#isAbsent || status?.phase === "gone") return version === undefined;
        if (!this.#isConnected(stream) || isOlderVersion(status?.version, version)) return false;
        return !batch.some(({ awaitsDeletions }) => awaitsDeletions) || !this.#storesDeleted(namespace, scope);
      };
      return this.#until(hasCaughtUp, signal);
    });
    const machine = confirmationMachine.provide({
      actors: { list, catchUp },
      actions: {
        reopenWatch: () => this.reopens.next(stream),
        reportFailure: (_, failure) => {
          scope.failure = failure;
          this.#answer(namespace, scope, [...scope.requests]);
        },
      },
    });
    const name = `confirmation:${alias}/${namespace}`;
    const actor = createActor(registered(machine, registry, { name }), {
      id: name,
      clock: clock.forResponses ?? clock,
    });
    scope.actor = actor;
    actor.subscribe({
      complete: () => actor.getSnapshot().status === "done" && this.#confirm(namespace, scope, batch),
      error: (error) => this.#deps.onProblem(String(error)),
    });
    actor.start();
  }

  async #list(namespace: string, scope: Scope, signal: AbortSignal, attempt = 0): Promise<Listing> {
    const { kube, otherVersions = [], options, isUninstalled } = this.#deps;
    const target = { ...this.#deps.target, apiVersion: otherVersions[attempt - 1] ?? this.#deps.target.apiVersion };
    const where = options.namespaces === undefined ? { ...target, ...(namespace !== "" && { namespace }) } : target;
    const namespaces = options.namespaces && [namespace];
    // The watch drops a field selector that the server does not support.
    const fieldSelector = this.#isAbsent ? undefined : this.#streams.get(this.#streamOf(namespace))?.fieldSelector;
    const listOptions = { ...options, ...LIST_OPTIONS, namespaces, fieldSelector };
    try {
      const { items, resourceVersion } = await kube.list(where, listOptions, signal);
      scope.lastList = { ids: new Set(items.map(objectId)), version: resourceVersion };
      const versions = items.map(({ metadata }) => metadata.resourceVersion);
      return { version: versions.reduce((a, b) => (isOlderVersion(a, b) ? b : a), versions[0]) };
    } catch (error) {
      const isNotFound = error instanceof KubeError && error.status === 404;
      if (isNotFound && attempt < otherVersions.length) return this.#list(namespace, scope, signal, attempt + 1);
      if (this.#isAbsent || (isNotFound && (await isUninstalled(signal)))) return { isUninstalled: true };
      throw error;
    }
  }

  /** Answers requests while the scope's reads fail. */
  #answer(namespace: string, scope: Scope, requests: readonly ReadRequest[]): void {
    const { status, message } = scope.failure!;
    // An API server that lags can answer 429 too.
    const isThrottled = status === 429 && !/too large resource version/i.test(message);
    const mayTrust = isThrottled && this.#isConnected(this.#streamOf(namespace));
    for (const request of requests) {
      const isConfirmed = mayTrust && request.trustsWatch;
      if (isConfirmed) scope.requests.delete(request);
      request.onResult(isConfirmed);
    }
    if (scope.requests.size === 0) this.#end(namespace, scope);
    else this.#deps.onProblem(`cannot confirm that the watch is current: ${message}`);
  }

  #confirm(namespace: string, scope: Scope, batch: readonly ReadRequest[]): void {
    for (const request of batch) if (scope.requests.delete(request)) request.onResult(true);
    this.#end(namespace, scope);
    if (scope.requests.size > 0) this.request([...scope.requests]);
  }

  #end(namespace: string, { actor, failure }: Scope): void {
    this.#scopes.delete(namespace);
    if (actor?.getSnapshot().status === "active") actor.stop();
    if (failure !== undefined && this.#scopes.values().every((scope) => scope.failure === undefined)) {
      this.#deps.onProblem(undefined);
    }
  }
}
