/**
 * Keeps live objects equal to their desired state, and cleans up those that are no longer desired. It exists while this
 * replica leads. A scope is the kind and namespace that one watch covers. The inventory records the scopes in the
 * configuration's status, so that a later leader can clean up.
 */
import { hash } from "node:crypto";
import type { ObjectName } from "../../../../machines/controller/plans/state.ts";
import { exponentialBackoff } from "../../../common/backoff.ts";
import { ControllerError, KubeError } from "../../../common/errors.ts";
import { ignoreNotFound } from "../../../adapters/kube/index.ts";
import type { KubeClient, ResourceTarget, ServedResource } from "../../../adapters/kube/types.ts";
import { isOlderVersion, type KubeObject } from "../../../engine/stores/index.ts";
import type { Inventory } from "./inventory.ts";
import { LiveCache } from "./live-cache.ts";
import { hasLostAllOwners } from "./owners.ts";
import type { ObjectAddress, Scope, WriteStrategy } from "./types.ts";
import type { WorkQueue } from "./work-queue.ts";

export interface SynchronizerDeps<Desired> {
  readonly kube: KubeClient;
  readonly watcherOf: (resource: ServedResource) => Pick<KubeClient, "listWatch">;
  readonly strategy: WriteStrategy<Desired>;
  readonly queue: WorkQueue;
  readonly inventory: Inventory;
  readonly now: () => number;
  /** Whether the desired state is known, so that an object missing from it is an orphan. */
  readonly isComplete: () => boolean;
  /** The quarantined objects whose part of the desired state is unknown. */
  readonly withheld: () => readonly ObjectName[];
  readonly pollIntervalMs: () => number;
  readonly onError: (key: string, error: Error | undefined) => void;
  readonly onWrite: (key: string, action: "applied" | "removed") => void;
}

/** The entries of one scope. */
interface Group {
  readonly key: string;
  scope: Scope;
  readonly isPartial: boolean;
  readonly members: Set<string>;
  served?: ServedResource;
  cache?: LiveCache;
  /** Nothing is written before the scope is in the inventory. */
  isRecorded?: boolean;
  /** True once the objects that earlier leaders wrote, and that are no longer desired, have been queued for cleanup. */
  isSwept?: boolean;
  /** The cache keys of the orphans that the last sweep kept for a quarantined object. */
  spared?: readonly string[];
}

interface Entry<Desired> {
  address: ObjectAddress;
  group: Group;
  /** Undefined = to be cleaned up. */
  desired: Desired | undefined;
  /** The resourceVersion of the last write or direct read. The cached object is stale while its own is lower. */
  minVersion: string | typeof BYPASS_CACHE;
  /** True once the object was read or written. If it is missing after that, someone has deleted it. */
  hasExisted?: boolean;
  lastWrite?: { readonly fingerprint: string; readonly at: number };
  /** Recent writes for the same desired state. More than one means that someone else overwrites it. */
  writes: number;
}

/**
 * The delay before objects that are no longer desired are looked for. It gives a new leader's watches time to deliver
 * the changes that its predecessor had already seen.
 */
const SWEEP_DELAY_MS = 3_000;
const BASE_REPAIR_DELAY_MS = 25;
const MAX_REPAIR_DELAY_MS = 30_000;
const WRITES_BEFORE_BACKOFF = 3;
/** A `minVersion` that no cached object reaches. It is set before a write, which may take effect even if it fails. */
const BYPASS_CACHE = undefined;

/** False for versions that cannot be compared. */
const hasReached = (version: string | undefined, minVersion: string | undefined): boolean =>
  version !== undefined && (version === minVersion || isOlderVersion(minVersion, version));

/** `Kind.group namespace/name`; the same for all versions of a kind. */
function keyOf({ scope: { apiVersion, kind }, namespace, name }: ObjectAddress): string {
  return `${[kind, ...apiVersion.split("/").slice(0, -1)].join(".")} ${namespace === "" ? name : `${namespace}/${name}`}`;
}

const addressIn = ({ scope }: Group, { metadata: { name, namespace = "" } }: KubeObject): ObjectAddress => ({
  scope,
  namespace,
  name,
});

/**
 * Identifies a request together with its result, so that a value that the server normalizes is not applied again and
 * again.
 */
function fingerprint(...objects: readonly KubeObject[]): string {
  const contents = objects.map((object) => ({
    ...object,
    metadata: { ...object.metadata, resourceVersion: "", managedFields: [] },
  }));
  return hash("sha256", JSON.stringify(contents), "base64url");
}

export class Synchronizer<Desired> {
  readonly #deps: SynchronizerDeps<Desired>;
  readonly #groups = new Map<string, Group>();
  readonly #entries = new Map<string, Entry<Desired>>();

  constructor(deps: SynchronizerDeps<Desired>) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#entries.size;
  }

  start(): void {
    for (const scope of this.#deps.inventory.load()) this.#groupFor(scope, false);
    for (const group of this.#groups.values()) this.#queueGroup(group);
  }

  stop(): void {
    for (const group of this.#groups.values()) {
      group.cache?.stop();
      delete group.served;
    }
  }

  set(address: ObjectAddress, desired: Desired | undefined): void {
    const key = keyOf(address);
    const group = this.#groupFor(address.scope, address.isPartial === true);
    if (group.members.size === 0) {
      group.scope = address.scope;
      this.#queueInventory();
    }
    const entry = this.#entries.get(key) ?? { address, group, desired, minVersion: "0", writes: 0 };
    if (entry.group !== group) this.#leave(entry.group, key);
    group.members.add(key);
    this.#entries.set(key, Object.assign(entry, { address, group, desired, writes: 0 }));
    this.#queueEntry(key);
  }

  remove(address: ObjectAddress): void {
    this.set(address, undefined);
  }

  requeue(address: ObjectAddress, delayMs = 0): void {
    this.#queueEntry(keyOf(address), delayMs);
  }

  /** Returns an object's desired state. `key` comes from `keyOf`, as in `onError` and `onWrite`. */
  desiredOf(key: string): Desired | undefined {
    return this.#entries.get(key)?.desired;
  }

  #groupFor(scope: Scope, isPartial: boolean): Group {
    const key = `${scope.kind} ${scope.apiVersion}${scope.namespace === undefined ? "" : ` in ${scope.namespace}`}${isPartial ? " (partial)" : ""}`;
    let group = this.#groups.get(key);
    if (group === undefined) {
      group = { key, scope, isPartial, members: new Set(), isSwept: isPartial };
      this.#groups.set(key, group);
      this.#queueGroup(group);
      this.#queueInventory();
    }
    return group;
  }

  #leave(group: Group, key: string): void {
    group.members.delete(key);
    if (group.members.size === 0) this.#queueGroup(group, SWEEP_DELAY_MS);
  }

  #queueEntry(key: string, delayMs = 0): void {
    if (this.#entries.has(key)) this.#deps.queue.add(key, (signal) => this.#syncEntry(key, signal), delayMs);
  }

  #queueMembers(group: Group): void {
    for (const key of group.members) this.#queueEntry(key);
  }

  #queueGroup({ key }: Group, delayMs = 0): void {
    this.#deps.queue.add(key, (signal) => this.#syncGroup(key, signal), delayMs);
  }

  #queueInventory(): void {
    this.#deps.queue.add("status.writeBack", async (signal) => {
      const groups = [...this.#groups.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
      await this.#deps.inventory.save(
        groups.filter((group) => !group.isPartial).map((group) => group.scope),
        signal,
      );
      for (const group of groups) {
        if (group.isRecorded !== true) this.#queueMembers(group);
        group.isRecorded = true;
      }
    });
  }

  /** Opens the group's watch, then queues its orphans, and closes it once it has no entries. */
  async #syncGroup(key: string, signal: AbortSignal): Promise<void> {
    const group = this.#groups.get(key);
    if (group === undefined) return;
    if (group.served === undefined) return this.#open(group, signal);
    const { objects, error } = group.cache ?? {};
    if (group.isSwept !== true && objects !== undefined && error === undefined && this.#deps.isComplete()) {
      this.#sweep(group, objects);
    }
    const isGone = error instanceof KubeError && error.status === 404;
    this.#reportWatch(group);
    if (group.members.size === 0 && (group.isSwept === true || isGone)) this.#close(group);
    else if (group.isSwept !== true) this.#queueGroup(group, SWEEP_DELAY_MS);
  }

  /** Queues the orphans for cleanup, except those that a quarantined object may own. Later sweeps visit only those. */
  #sweep(group: Group, objects: ReadonlyMap<string, KubeObject>): void {
    const { strategy } = this.#deps;
    const withheld = this.#deps.withheld();
    const spared: string[] = [];
    for (const id of group.spared ?? objects.keys()) {
      const live = objects.get(id);
      if (live === undefined) continue;
      const address = addressIn(group, live);
      if (this.#entries.has(keyOf(address)) || !strategy.owns(live, group.scope)) continue;
      // A withheld cluster-scoped object, such as a class, spares every output, because any may depend on it.
      if (withheld.some((source) => source.namespace === "" || strategy.mayComeFrom(live, source))) spared.push(id);
      else this.remove(address);
    }
    group.spared = spared;
    group.isSwept = spared.length === 0;
  }

  async #open(group: Group, signal: AbortSignal): Promise<void> {
    const { kube, strategy } = this.#deps;
    const { apiVersion, kind, namespace } = group.scope;
    const served = (await kube.resources(apiVersion, signal)).find((resource) => resource.kind === kind);
    signal.throwIfAborted();
    if (served === undefined) {
      if ([...group.members].every((key) => this.#entries.get(key)?.desired === undefined)) return this.#close(group);
      throw new ControllerError(
        `the API server does not serve ${kind} in ${apiVersion}. Install its CRD or correct the template.`,
      );
    }
    group.served = served;
    this.#queueGroup(group, SWEEP_DELAY_MS);
    if (group.isPartial) return this.#queueMembers(group);
    group.cache = new LiveCache({
      labelSelector: strategy.labelSelector,
      project: (object) => strategy.project(object),
      onChange: (object) => this.#queueRepair(keyOf(addressIn(group, object))),
      onSynced: () => this.#queueMembers(group),
      onHealth: () => {
        this.#reportWatch(group);
        // Queue the writes even if the watch fails, because they do not need the permission to watch.
        if (group.cache?.objects === undefined) this.#queueMembers(group);
      },
    });
    group.cache.start(this.#deps.watcherOf(served), {
      apiVersion,
      resource: served.resource,
      ...(served.namespaced && namespace !== undefined && { namespace }),
    });
  }

  #close(group: Group): void {
    group.cache?.stop();
    for (const key of group.members) this.#entries.delete(key);
    this.#groups.delete(group.key);
    this.#deps.onError(`watch of ${group.key}`, undefined);
    this.#queueInventory();
  }

  #reportWatch({ key, members, cache }: Group): void {
    const error = cache?.error;
    if (members.size > 0) return this.#deps.onError(`watch of ${key}`, error);
    const isDenied = error instanceof KubeError && error.status === 403 && this.#deps.isComplete();
    const problem =
      "this kind is no longer rendered, and the controller lacks the permission to clean it up. " +
      "Grant it (Helm: rbac.cleanup or rbac.extraRules), or clean up yourself and remove the kind from status.writeBack.";
    this.#deps.onError(`watch of ${key}`, isDenied ? new ControllerError(problem) : undefined);
  }

  /** Backs off, so that a dispute with another controller does not flood the API server. */
  #queueRepair(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    if (this.#deps.now() - (entry.lastWrite?.at ?? 0) > 2 * MAX_REPAIR_DELAY_MS) entry.writes = 0;
    const backoffMs =
      entry.writes < WRITES_BEFORE_BACKOFF
        ? 0
        : exponentialBackoff(BASE_REPAIR_DELAY_MS, MAX_REPAIR_DELAY_MS, entry.writes);
    this.#queueEntry(key, Math.max(backoffMs, this.#deps.strategy.repairDelayMs ?? 0));
  }

  async #syncEntry(key: string, signal: AbortSignal): Promise<void> {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    const { group, desired, address } = entry;
    const { served, cache } = group;
    const isCacheLoading = cache !== undefined && (cache.objects ?? cache.error) === undefined;
    // The group queues its members again when it is ready.
    if (served === undefined || group.isRecorded !== true || isCacheLoading) {
      return;
    }
    const { namespace, scope } = address;
    const target = { apiVersion: scope.apiVersion, resource: served.resource, ...(served.namespaced && { namespace }) };
    const isAddressable = served.namespaced === (namespace !== "");
    if (desired !== undefined) {
      if (!isAddressable) {
        throw new ControllerError(
          served.namespaced
            ? "metadata.namespace is required for this kind"
            : "this kind is cluster-scoped; remove metadata.namespace",
        );
      }
      await this.#apply(key, entry, desired, target, signal);
      // Without a watch, only polling notices another writer's change.
      if (cache?.objects === undefined) this.#queueEntry(key, this.#deps.pollIntervalMs());
      return;
    }
    const mayExist = entry.lastWrite !== undefined || cache?.objects !== undefined;
    if (isAddressable && mayExist && !group.isPartial) await this.#cleanUp(key, entry, target, signal);
    // The object may have become desired again during the cleanup.
    if (entry.desired !== undefined) return;
    this.#entries.delete(key);
    this.#leave(entry.group, key);
  }

  async #apply(
    key: string,
    entry: Entry<Desired>,
    desired: Desired,
    target: ResourceTarget,
    signal: AbortSignal,
  ): Promise<void> {
    const { kube, strategy, now, onWrite } = this.#deps;
    let live = await this.#read(entry, target, signal);
    const wasDeleted = live === undefined && entry.hasExisted === true;
    entry.hasExisted ||= live !== undefined;
    if (live !== undefined) await strategy.checkManager?.(desired, live, signal);
    if (live !== undefined && strategy.needsRecreation?.(desired, live) === true) {
      entry.minVersion = BYPASS_CACHE;
      await ignoreNotFound(strategy.remove(target, live, entry.address.scope, signal));
      onWrite(key, "removed");
      live = undefined;
    }
    const body = strategy.plan(desired, live);
    if (body === undefined || (live !== undefined && fingerprint(body, live) === entry.lastWrite?.fingerprint)) return;
    // The desired state may be older than the deletion of an owner. Do not restore what the garbage collector removes.
    if (wasDeleted && (await hasLostAllOwners(kube, body, signal))) return;
    entry.minVersion = BYPASS_CACHE;
    const written = strategy.project(await strategy.apply(target, body, signal));
    entry.minVersion = written.metadata.resourceVersion;
    entry.lastWrite = { fingerprint: fingerprint(body, written), at: now() };
    entry.hasExisted = true;
    entry.writes += 1;
    strategy.noteApplied?.(desired, body, live);
    onWrite(key, "applied");
  }

  async #cleanUp(key: string, entry: Entry<Desired>, target: ResourceTarget, signal: AbortSignal): Promise<void> {
    const { strategy, onWrite } = this.#deps;
    const live = await this.#read(entry, target, signal);
    if (live === undefined || entry.desired !== undefined || !strategy.owns(live, entry.address.scope)) return;
    entry.minVersion = BYPASS_CACHE;
    await ignoreNotFound(strategy.remove(target, live, entry.address.scope, signal));
    onWrite(key, "removed");
  }

  async #read(entry: Entry<Desired>, target: ResourceTarget, signal: AbortSignal): Promise<KubeObject | undefined> {
    const { namespace, name } = entry.address;
    const { objects, error } = entry.group.cache ?? {};
    const cached = objects?.get(`${namespace}/${name}`);
    if (error === undefined && hasReached(cached?.metadata.resourceVersion, entry.minVersion)) return cached;
    const live = await ignoreNotFound(this.#deps.kube.get(target, name, signal));
    entry.minVersion = live?.metadata.resourceVersion ?? BYPASS_CACHE;
    return live && this.#deps.strategy.project(live);
  }
}
