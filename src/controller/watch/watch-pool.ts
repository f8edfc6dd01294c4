/**
 * Shares watches and their stores by reference count, so a new configuration that watches the same resources, or fewer,
 * does not list them again. Aliases for the same objects share one stream, with separate stores if their index, ignored
 * fields or field selector differ. On-demand stores that need only metadata share a stream without content.
 * Each watch has a `watcher` actor that runs until the watch is released. An alias is
 * a key of `spec.watchedResources`.
 *
 * A watch for each index would double the work of the API server and the controller. Aliases share one only if they
 * also have the same debounce interval. Adding an alias lists the resource again for all its aliases. A watch's faults
 * and metrics use its first alias.
 */
import { Subject } from "rxjs";
import { createActor, fromCallback } from "xstate";
import { watcherMachine } from "../../../machines/controller/watcher.ts";
import { type Clock, HELM_RELEASE, withoutHelmReleases } from "../../adapters/kube/index.ts";
import type { Tally, WatcherEvent, WatchHealth } from "../../../machines/controller/watcher.ts";
import { qualifiedResource } from "../../engine/config/index.ts";
import type { KubeClient, StreamStatus, WatchOptions } from "../../adapters/kube/types.ts";
import { CFG_LABEL } from "../../adapters/publish/index.ts";
import {
  isOlderVersion,
  type KubeObject,
  needsOnlyMetadata,
  objectId,
  ObjectStore,
  storeKey,
  streamKey,
} from "../../engine/stores/index.ts";
import type { Shared } from "../../engine/stores/index.ts";
import type { Bus } from "../actors/bus.ts";
import { onBus } from "../actors/component.ts";
import type { ActorRegistry } from "../actors/component.ts";
import { ChangeHold } from "./change-hold.ts";
import { ObjectReader } from "./object-reader.ts";
import { WatchReads } from "./watch-reads.ts";

export interface WatchRequest {
  /** For logs and events; not part of the watch's identity. */
  readonly alias: string;
  readonly apiVersion: string;
  /** The further versions in which a kind that is not installed may appear. */
  readonly otherVersions?: readonly string[];
  readonly resource: string;
  /** Absent = all namespaces, or a cluster-scoped resource. */
  readonly namespace?: string;
  readonly namespaces?: readonly string[];
  readonly labelSelector: string;
  readonly fieldSelector: string;
  readonly indexBy: readonly string[];
  readonly ignoreFields: readonly string[];
  readonly onDemand?: boolean;
  readonly windowMs: number;
}

/** How far a watch has got. Bookmarks do not count, as each replica gets them at other times. */
export interface WatchPosition {
  /** The resourceVersion of the newest list or change. */
  readonly version: string;
  /** That of the newest object that was listed, changed or deleted. */
  readonly newestObject: string;
  readonly size: number;
}

export interface Watch {
  readonly id: string;
  /** The alias of the first request. */
  readonly alias: string;
  /** The store of a request that this watch was acquired for. */
  store(request: WatchRequest): ObjectStore;
  health(): WatchHealth;
  /** Whether it is stale because a request failed or timed out, and not only because a connection was dropped. */
  isFailing(): boolean;
  readonly reads: WatchReads;
  position(): WatchPosition;
  /** Asks for a render, because a read has ended. */
  announceProgress(): void;
  /** The last fault, until the stream recovers. */
  fault(): Error | undefined;
  /** Calls the listener on each fault and each change of health. Returns a function that unsubscribes. */
  onStatus(listener: () => void): () => void;
  stop(): void;
}

/** A watch with a reference count for each of its stores. */
interface OpenWatch extends Watch {
  /** Identifies the API request and the debounce window. */
  readonly stream: string;
  followAbsence(absent: ReadonlySet<string>): void;
  has(store: string): boolean;
  hold(stores: readonly string[]): void;
  /** Releases the stores, and drops those without references. Returns false if none is left. */
  letGo(stores: readonly string[]): boolean;
}

/** Whether the watch's stores equal the cluster. */
export const isUpToDate = (watch: Watch): boolean => watch.health() === "current" || watch.health() === "absent";

export interface WatchPoolDeps {
  readonly kube: KubeClient;
  readonly bus: Bus;
  readonly registry: ActorRegistry;
  readonly clock: Clock;
  /** Resolves once the sockets have been read. */
  readonly pause: () => Promise<void>;
  /** Whether discovery lists any watched version of a resource (`plural.group`). */
  readonly isDiscovered: (resource: string, signal: AbortSignal) => Promise<boolean>;
  /** Reports an object that a store cannot read. `problem` is undefined once it was read or deleted. */
  readonly onUnreadable: (store: string, stub: KubeObject, problem: string | undefined) => void;
}

/** An acquired watch and the requests that it serves, of which there is at least one. */
export interface Acquired {
  readonly watch: Shared<Watch>;
  readonly requests: readonly WatchRequest[];
}

export class WatchPool {
  /** Shared, so that a new configuration knows of recent trouble with reads. */
  readonly changeHold: ChangeHold;
  readonly registry: ActorRegistry;
  readonly #deps: WatchPoolDeps;
  /** The watches in use, by id. */
  readonly #open = new Map<string, OpenWatch>();
  #absent: ReadonlySet<string> = new Set();
  #isClosed = false;

  constructor(deps: WatchPoolDeps) {
    this.#deps = deps;
    this.registry = deps.registry;
    this.changeHold = new ChangeHold(deps.clock, deps.registry);
  }

  /** Stops every watch, including those of a configuration whose cancelled test has not ended yet. */
  close(): void {
    this.#isClosed = true;
    this.changeHold.stop();
    for (const watch of this.#open.values()) watch.stop();
  }

  /** Whether the watch is in use. */
  holds(id: string): boolean {
    return this.#open.has(id);
  }

  /** Whether the watch is in use and up to date. */
  isCurrent(id: string): boolean {
    const watch = this.#open.get(id);
    return watch !== undefined && isUpToDate(watch);
  }

  /** Sets the resources (`plural.group`) that are confirmed absent. Their watches are empty and send no requests. */
  setAbsent(absent: ReadonlySet<string>): void {
    this.#absent = absent;
    for (const watch of this.#open.values()) watch.followAbsence(absent);
  }

  /** The reads of a kind that a configuration does not watch, because it is not installed. */
  readAbsent({ alias, apiVersion, otherVersions, resource, namespaces, labelSelector }: WatchRequest): WatchReads {
    const reads = new WatchReads({
      ...this.#deps,
      alias,
      target: { apiVersion, resource },
      otherVersions,
      options: { labelSelector, namespaces },
      isUninstalled: () => Promise.resolve(true),
      listStored: () => [],
      onProblem: () => undefined,
    });
    reads.setAbsent(true);
    return reads;
  }

  /** Acquires one watch for each group of requests with the same stream and debounce window, in request order. */
  acquire(requests: readonly WatchRequest[]): readonly Acquired[] {
    const streams = Map.groupBy(
      requests,
      (request) => `${streamKey(request)} ${request.windowMs}${needsOnlyMetadata(request) ? " metadata" : ""}`,
    );
    return [...streams].map(([stream, streamRequests]) => ({
      watch: this.#acquire(stream, streamRequests),
      requests: streamRequests,
    }));
  }

  #acquire(stream: string, requests: readonly WatchRequest[]): Shared<Watch> {
    const stores = new Map(requests.map((request) => [storeKey(request), request]));
    const names = [...stores.keys()];
    const watch = this.#openFor(stream, names) ?? this.#openNew(stream, stores);
    watch.hold(names);
    let released = false;
    return {
      value: watch,
      release: () => {
        if (released) return;
        released = true;
        if (watch.letGo(names)) return;
        this.#open.delete(watch.id);
        watch.stop();
      },
    };
  }

  /** Opens a watch. Its id is built from the stream and its initial stores, and is unique among the open watches. */
  #openNew(stream: string, stores: ReadonlyMap<string, WatchRequest>): OpenWatch {
    const name = [stream, ...[...stores.keys()].toSorted()].join(" ");
    let id = name;
    for (let number = 2; this.#open.has(id); number++) id = `${name} ${number}`;
    const watch = openWatch(id, stream, stores, this.#deps);
    this.#open.set(id, watch);
    watch.followAbsence(this.#absent);
    if (this.#isClosed) watch.stop();
    return watch;
  }

  /** An open watch of this stream that has all these stores; it may have more. */
  #openFor(stream: string, stores: readonly string[]): OpenWatch | undefined {
    return this.#open.values().find((watch) => watch.stream === stream && stores.every((name) => watch.has(name)));
  }
}

/** Whether the error lasts until the user fixes permissions, CRDs or selectors. Other errors are transient. */
function isRejection(error: Error): boolean {
  return [400, 403, 404, 422].includes((error as { status?: number }).status ?? 0);
}

const newerOf = (version: string, other: string | undefined): string =>
  isOlderVersion(version, other) ? other! : version;

/** How many changed objects an event names. */
const NAMED_OBJECTS = 3;

/**
 * Lets the API server filter when all stores of a stream share a selector that has the same meaning there. Stores for
 * several types of Secrets at least leave out Helm's releases.
 */
function serverSideSelector(requests: readonly WatchRequest[]): WatchOptions {
  const selectors = [...new Set(requests.map((request) => request.fieldSelector))];
  if (!selectors.every((each) => /^\w+(\.\w+)*==?[\w./-]+$/.test(each))) return {};
  const namesOtherTypes = selectors.every((each) => each.startsWith("type=") && !each.endsWith(HELM_RELEASE));
  const fieldSelector = selectors.length === 1 ? selectors[0] : namesOtherTypes && withoutHelmReleases(requests[0]!);
  return typeof fieldSelector === "string" ? { fieldSelector, fieldSelectorOptional: true } : {};
}

/** Starts a watch. `requests` holds at least one request, keyed by store, and all are for the same stream. */
function openWatch(
  id: string,
  stream: string,
  requests: ReadonlyMap<string, WatchRequest>,
  { kube, bus, registry, clock, pause, isDiscovered, onUnreadable }: WatchPoolDeps,
): OpenWatch {
  const [first] = requests.values();
  const { alias, apiVersion, resource, namespace, namespaces, windowMs } = first!;
  const target = { apiVersion, resource, ...(namespace !== undefined && { namespace }) };
  // Exclude the objects in which the controller publishes its output. Otherwise a template that copies every Secret
  // would trigger renders forever.
  const labelSelector = [first!.labelSelector, `!${CFG_LABEL}`].filter((part) => part !== "").join(",");
  const content = needsOnlyMetadata(first!) && { metadataOnly: true, restoresKind: true };
  const readers = new Map<string, ObjectReader>();
  const lateReads = new Subject<KubeObject>();
  const createStore = (key: string, request: WatchRequest): ObjectStore => {
    if (request.onDemand !== true) return new ObjectStore(request, apiVersion);
    const reader = new ObjectReader(request, {
      kube,
      clock,
      registry,
      collection: { target, labelSelector, namespaces },
      onChange: (stub) => lateReads.next(stub),
      onUnreadable: (stub, problem) => onUnreadable(`${id} ${key}`, stub, problem),
    });
    readers.set(key, reader);
    return reader.store;
  };
  const byKey = new Map([...requests].map(([key, request]) => [key, createStore(key, request)]));
  const holders = new Map<string, number>();
  let stores = [...byKey.values()];
  let count = 0;
  const named = new Set<string>();
  /** True while the `watcher` actor has been told of changes (STREAM.DIRTY) and has not collected them yet. */
  let isDirtyReported = false;
  let health: WatchHealth = "listing";
  let isFailing = false;
  let newestList = "0";
  let newestObject = "0";
  let fault: Error | undefined;
  const listeners = new Set<() => void>();
  const take = (): Tally => {
    const tally = { count, revision: stores.reduce((sum, { revision }) => sum + revision, 0), objects: [...named] };
    count = 0;
    named.clear();
    isDirtyReported = false;
    return tally;
  };

  const options = { labelSelector, namespaces, ...content, ...serverSideSelector([...requests.values()]) };
  const reads = new WatchReads({
    kube,
    clock,
    registry,
    alias,
    target,
    options,
    isUninstalled: async (signal) =>
      stores.every(({ size }) => size === 0) && !(await isDiscovered(qualifiedResource(target), signal)),
    listStored: () => stores.flatMap((store) => store.version().list()),
    onProblem: (message) =>
      actor.send(
        message === undefined ? { type: "READS.RECOVERED" } : { type: "READS.FAILED", message, isRejected: false },
      ),
  });

  /** Applies a change to every store, and returns the largest number of changed objects. */
  const most = (change: (store: ObjectStore) => number): number => Math.max(0, ...stores.map(change));

  const reading = fromCallback<{ type: "unused" }, { watch: string }>(({ sendBack }) => {
    const send = (event: WatcherEvent): void => {
      sendBack(event);
    };
    let listed = false;
    const reportIfOpen = (): void => {
      if (listed && reads.isConnected && fault === undefined) send({ type: "STREAM.OPENED" });
    };
    const onStatus = (name: string, status: StreamStatus): void => {
      if (reads.noteStatus(name, status) === status.phase) return;
      if (status.phase === "connecting") send({ type: "STREAM.INTERRUPTED" });
      else reportIfOpen();
      if (health === "stale" && namespaces !== undefined) send({ type: "FRESHNESS.CHANGED" });
    };
    const changed = (changes: number, object?: KubeObject, note = ""): void => {
      count += changes;
      if (changes > 0 && object !== undefined && named.size < NAMED_OBJECTS) {
        named.add(`${object.kind} ${objectId(object).replace(/^\//, "")}${note}`);
      }
      if (changes === 0 || !listed || isDirtyReported) return;
      isDirtyReported = true;
      // Events that have already arrived are reported together.
      void pause().then(() => send({ type: "STREAM.DIRTY" }));
    };
    const subscription = kube.listWatch(target, { ...options, onStatus, reopens: reads.reopens }).subscribe({
      next: (signal) => {
        if (signal.type === "FAULT") {
          fault = signal.error;
          isFailing ||= signal.wasOpen !== true;
          send({ type: "STREAM.FAULTED", message: signal.error.message, isRejected: isRejection(signal.error) });
          for (const listener of listeners) listener();
          return;
        }
        if (fault !== undefined && signal.type !== "RELIST") {
          fault = undefined;
          reportIfOpen();
        }
        if (signal.type === "SYNCED") newestList = newerOf(newestList, signal.resourceVersion);
        const objects = signal.type === "PAGE" ? signal.objects : [];
        for (const { metadata } of "object" in signal ? [signal.object] : objects) {
          newestObject = newerOf(newestObject, metadata.resourceVersion);
        }
        switch (signal.type) {
          case "RELIST":
            for (const store of stores) store.beginReplace();
            break;
          case "PAGE":
            changed(most((store) => store.page(signal.objects)));
            break;
          case "SYNCED":
            changed(most((store) => store.endReplace()));
            if (listed) break;
            listed = true;
            take();
            send({ type: "STREAM.SYNCED" });
            reportIfOpen();
            break;
          case "DELETED":
            changed(
              most((store) => Number(store.remove(signal.object))),
              signal.object,
              " (deleted)",
            );
            break;
          case "ADDED":
          case "MODIFIED":
            changed(
              most((store) => Number(store.upsert(signal.object))),
              signal.object,
            );
            break;
          case "BOOKMARK":
            break;
        }
      },
      error: (error: unknown) => {
        throw error;
      },
    });
    subscription.add(lateReads.subscribe({ next: (stub) => changed(1, stub), error: () => changed(1) }));
    return () => {
      subscription.unsubscribe();
    };
  });

  const provided = watcherMachine.provide({
    actors: { stream: reading },
    actions: {
      setHealth: (_, params) => {
        health = params.health;
        reads.setAbsent(health === "absent");
        isFailing = health === "stale" && (isFailing || fault === undefined);
        for (const listener of listeners) listener();
      },
      removeObjects: () => {
        fault = undefined;
        for (const store of stores) {
          store.beginReplace();
          store.endReplace();
        }
      },
    },
  });
  const machine = onBus(provided, [], bus, registry, {
    name: `watcher:${alias}`,
  });
  const actor = createActor(machine, { id: `watcher:${alias}`, clock, input: { watch: id, alias, windowMs, take } });
  actor.start();
  return {
    id,
    stream,
    alias,
    store: (request) => byKey.get(storeKey(request))!,
    has: (key) => byKey.has(key),
    hold: (keys) => {
      for (const key of keys) holders.set(key, (holders.get(key) ?? 0) + 1);
    },
    letGo: (keys) => {
      for (const key of keys) {
        const left = (holders.get(key) ?? 0) - 1;
        holders.set(key, left);
        if (left > 0) continue;
        byKey.delete(key);
        readers.get(key)?.stop();
        readers.delete(key);
      }
      stores = [...byKey.values()];
      return stores.length > 0;
    },
    followAbsence: (absent) => {
      const isAbsent = absent.has(qualifiedResource(target));
      if (isAbsent !== (health === "absent")) actor.send({ type: isAbsent ? "KIND.REMOVED" : "KIND.SERVED" });
    },
    health: () => health,
    isFailing: () => isFailing,
    reads,
    position: () => ({
      version: newerOf(newestList, newestObject),
      newestObject,
      size: stores.reduce((sum, { size }) => sum + size, 0),
    }),
    announceProgress: () => actor.send({ type: "FRESHNESS.CHANGED" }),
    fault: () => fault,
    onStatus: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    stop: () => {
      actor.stop();
      reads.stop();
      for (const reader of readers.values()) reader.stop();
    },
  };
}
