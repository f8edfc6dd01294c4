/**
 * Watches and their stores, shared by reference count: a configuration that watches what another one watches already, or less, relists
 * nothing. Aliases that ask the API server for the same objects and differ in index, trimming or field selector are stores of
 * one stream. Each watch has a `watcher` actor that lives as long as somebody holds it.
 */
import { exhaustMap, Subject } from "rxjs";
import { createActor, fromCallback } from "xstate";
import { watcherMachine } from "../../../machines/controller/watcher.ts";
import type { Tally, WatcherEvent } from "../../../machines/controller/watcher.ts";
import { type Clock, readObjects, sleep } from "../../kube/index.ts";
import type { KubeClient, WatchOptions } from "../../kube/types.ts";
import { CFG_LABEL } from "../../publish/index.ts";
import { type KubeObject, objectId, ObjectStore, OnDemandStore, storeKey, streamKey } from "../../stores/index.ts";
import type { Shared } from "../../stores/index.ts";
import type { Bus } from "../runtime/bus.ts";
import { onBus } from "../runtime/component.ts";
import type { ActorRegistry } from "../runtime/component.ts";

export interface WatchRequest {
  /** For logs and events; not part of the watch's identity. */
  readonly alias: string;
  readonly apiVersion: string;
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

export interface Watch {
  readonly id: string;
  /** Of the first that asked. */
  readonly alias: string;
  /** The store of a request that this watch was acquired for. */
  store(request: WatchRequest): ObjectStore;
  /** Resolves when the first list is complete. */
  readonly synced: Promise<void>;
  isSynced(): boolean;
  /** The last fault, until the stream recovers. */
  fault(): Error | undefined;
  /** Called with each fault. Returns the function that ends it. */
  onFault(listener: (error: Error) => void): () => void;
  stop(): void;
}

/** A watch, and who needs which of its stores. */
interface OpenWatch extends Watch {
  /** What it reads, and how its changes are told. */
  readonly stream: string;
  has(store: string): boolean;
  hold(stores: readonly string[]): void;
  /** A store that nobody needs any more is filled no longer. False = nobody needs any. */
  letGo(stores: readonly string[]): boolean;
}

export interface WatchPoolDeps {
  readonly kube: KubeClient;
  readonly bus: Bus;
  readonly registry: ActorRegistry;
  readonly clock: Clock;
}

/** One watch, and the requests that it answers: at least one. */
export interface Acquired {
  readonly watch: Shared<Watch>;
  readonly requests: readonly WatchRequest[];
}

export class WatchPool {
  readonly #deps: WatchPoolDeps;
  /** Watches that somebody holds, by id. */
  readonly #open = new Map<string, OpenWatch>();

  constructor(deps: WatchPoolDeps) {
    this.#deps = deps;
  }

  /** Somebody needs this watch. */
  holds(id: string): boolean {
    return this.#open.has(id);
  }

  /** Whether the watch has synced and is not failing. */
  isCurrent(id: string): boolean {
    const watch = this.#open.get(id);
    return watch !== undefined && watch.isSynced() && watch.fault() === undefined;
  }

  /** A watch for all requests that one stream and one debounce can answer, in the order of their first. */
  acquire(requests: readonly WatchRequest[]): readonly Acquired[] {
    const streams = Map.groupBy(requests, (request) => `${streamKey(request)} ${request.windowMs}`);
    return [...streams].map(([stream, asked]) => ({ watch: this.#acquire(stream, asked), requests: asked }));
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

  /** Its id names the stores that it has at first, and is its own while it is open. */
  #openNew(stream: string, stores: ReadonlyMap<string, WatchRequest>): OpenWatch {
    const name = [stream, ...[...stores.keys()].toSorted()].join(" ");
    let id = name;
    for (let number = 2; this.#open.has(id); number++) id = `${name} ${number}`;
    const watch = openWatch(id, stream, stores, this.#deps);
    this.#open.set(id, watch);
    return watch;
  }

  /** An open watch of this stream that has all these stores; it may have more. */
  #openFor(stream: string, stores: readonly string[]): OpenWatch | undefined {
    return this.#open.values().find((watch) => watch.stream === stream && stores.every((name) => watch.has(name)));
  }
}

/** A refusal that lasts until somebody grants, installs or mends something; other faults pass by themselves. */
function isRefusal(error: Error): boolean {
  return [400, 403, 404, 422].includes((error as { status?: number }).status ?? 0);
}

const READ_RETRY_MS = 2_000;
/** How many changed objects an event names. */
const NAMED_OBJECTS = 3;

/** Lets the API server filter when all stores of a stream share a selector that has the same meaning there. */
function serverSideSelector(requests: readonly WatchRequest[]): WatchOptions {
  const [fieldSelector = "", ...others] = new Set(requests.map((request) => request.fieldSelector));
  const isPlain = /^\w+(\.\w+)*==?[\w./-]+$/.test(fieldSelector);
  return isPlain && others.length === 0 ? { fieldSelector, fieldSelectorOptional: true } : {};
}

/** `requests`: of one stream, by the keys of their stores; at least one. */
function openWatch(
  id: string,
  stream: string,
  requests: ReadonlyMap<string, WatchRequest>,
  { kube, bus, registry, clock }: WatchPoolDeps,
): OpenWatch {
  const [first] = requests.values();
  const { alias, apiVersion, resource, namespace, namespaces, windowMs } = first!;
  const target = { apiVersion, resource, ...(namespace !== undefined && { namespace }) };
  // Published objects must not come back as input: a template that copies every Secret would never stop.
  const labelSelector = [first!.labelSelector, `!${CFG_LABEL}`].filter((part) => part !== "").join(",");
  const failedReads = new Subject<void>();
  const createStore = (request: WatchRequest): ObjectStore => {
    if (request.onDemand !== true) return new ObjectStore(request, apiVersion);
    const store: ObjectStore = new OnDemandStore(request, apiVersion, (stubs, signal) =>
      readObjects(kube, { target, labelSelector, namespaces, size: store.size }, stubs, signal).catch(
        (error: unknown) => {
          if (!signal.aborted) failedReads.next();
          throw error;
        },
      ),
    );
    return store;
  };
  const byKey = new Map([...requests].map(([key, request]) => [key, createStore(request)]));
  const holders = new Map<string, number>();
  let stores = [...byKey.values()];
  let count = 0;
  const named = new Set<string>();
  /** The chart was told that there is something, and has not taken it yet. */
  let isDirtyReported = false;
  let isSynced = false;
  let fault: Error | undefined;
  const listeners = new Set<(error: Error) => void>();
  let settle = (): void => {};
  const synced = new Promise<void>((resolve) => {
    settle = resolve;
  });
  const take = (): Tally => {
    const tally = { count, revision: stores.reduce((sum, { revision }) => sum + revision, 0), objects: [...named] };
    count = 0;
    named.clear();
    isDirtyReported = false;
    return tally;
  };

  /** Objects that changed in the store where most did. */
  const most = (change: (store: ObjectStore) => number): number => Math.max(0, ...stores.map(change));

  const reading = fromCallback<{ type: "unused" }, { watch: string }>(({ sendBack }) => {
    const send = (event: WatcherEvent): void => {
      sendBack(event);
    };
    let listed = false;
    const changed = (changes: number, object?: KubeObject): void => {
      count += changes;
      if (changes > 0 && object !== undefined && named.size < NAMED_OBJECTS)
        named.add(`${object.kind} ${objectId(object).replace(/^\//, "")}`);
      if (changes === 0 || !isSynced || isDirtyReported) return;
      isDirtyReported = true;
      send({ type: "STREAM.DIRTY" });
    };
    const subscription = kube
      .listWatch(target, { labelSelector, namespaces, ...serverSideSelector([...requests.values()]) })
      .subscribe({
        next: (signal) => {
          if (signal.type === "FAULT") {
            fault = signal.error;
            send({ type: "STREAM.FAULTED", message: signal.error.message, refused: isRefusal(signal.error) });
            for (const listener of listeners) listener(signal.error);
            return;
          }
          if (fault !== undefined && signal.type !== "RELIST") {
            fault = undefined;
            send({ type: "STREAM.RECOVERED" });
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
              if (!isSynced) take();
              isSynced = true;
              settle();
              send({ type: "STREAM.SYNCED" });
              break;
            case "DELETED":
              changed(
                most((store) => Number(store.remove(signal.object))),
                signal.object,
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
    // A failed on-demand read fails its render, and no watch event may follow to trigger another.
    const retries = failedReads.pipe(exhaustMap(() => sleep(clock, READ_RETRY_MS)));
    subscription.add(retries.subscribe({ next: () => changed(1), error: () => changed(1) }));
    return () => {
      subscription.unsubscribe();
    };
  });

  const machine = onBus(watcherMachine.provide({ actors: { stream: reading } }), [], bus, registry, {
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
        if (left === 0) byKey.delete(key);
      }
      stores = [...byKey.values()];
      return stores.length > 0;
    },
    synced,
    isSynced: () => isSynced,
    fault: () => fault,
    onFault: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    stop: () => {
      actor.stop();
    },
  };
}
