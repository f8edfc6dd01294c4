/** The stores of one configuration, read together. Each belongs to an alias, a key of `spec.watchedResources`. */
import { isClosedForm, originalOf } from "./closed-form.ts";
import { isOlderVersion, sameContent } from "./content.ts";
import type { ObjectStore, StoreVersion } from "./object-store.ts";
import type {
  AliasView,
  ChangeTracker,
  KubeObject,
  ObjectLoader,
  OverlayEntry,
  StoreChange,
  StoreSnapshot,
} from "./types.ts";

class View implements AliasView {
  readonly alias: string;
  readonly apiVersion: string;
  readonly version: StoreVersion;

  constructor(alias: string, apiVersion: string, version: StoreVersion) {
    this.alias = alias;
    this.apiVersion = apiVersion;
    this.version = version;
  }

  get revision(): number {
    return this.version.revision;
  }

  get size(): number {
    return this.version.size;
  }

  list(): readonly KubeObject[] {
    return this.version.list();
  }

  fetch(keys: readonly string[]): readonly KubeObject[] {
    return this.version.fetch(keys);
  }

  get(id: string): KubeObject | undefined {
    return this.version.get(id);
  }

  get loader(): ObjectLoader | undefined {
    return this.version.loader;
  }

  changesSince(other: AliasView | undefined): StoreChange[] {
    const { alias } = this;
    return this.version.changesSince((other as View | undefined)?.version).map((change) => ({ alias, ...change }));
  }

  overlay(entries: Iterable<Omit<OverlayEntry, "alias">>): View {
    return new View(this.alias, this.apiVersion, this.version.overlay(entries));
  }
}

/** Objects that differ between two views; a missing view counts as empty. */
export function changesBetween(from: AliasView | undefined, to: AliasView | undefined): readonly StoreChange[] {
  if (from === to) return [];
  if (to !== undefined) return to.changesSince(from);
  return from!.changesSince(undefined).map((change) => ({ ...change, before: change.after, after: undefined }));
}

/** An object that differs from the revision that was last served, which is undefined if the object is new. */
export function findChange(
  snapshot: StoreSnapshot,
  { alias, id }: { readonly alias: string; readonly id: string },
): { readonly current: KubeObject; readonly served: KubeObject | undefined } | undefined {
  const stored = snapshot.alias(alias)?.get(id);
  const earlier = snapshot.tracker?.served.alias(alias);
  // The objects of a newly watched kind were listed with their policies.
  if (stored === undefined || earlier === undefined) return undefined;
  const current = originalOf(stored);
  const served = earlier.get(id);
  if (served === undefined) return { current, served };
  if (served.metadata.uid !== current.metadata.uid) {
    // A recreated policy is compared with its predecessor, to find the targets that it has dropped.
    return { current, served: snapshot.tracker?.isPolicyKind(alias) ? served : undefined };
  }
  // The quarantine goes back to revisions that were served before.
  const isRestored = isOlderVersion(current.metadata.resourceVersion, served.metadata.resourceVersion);
  if (isRestored || sameContent(originalOf(served), current)) return undefined;
  return { current, served: isClosedForm(served) ? undefined : served };
}

class Snapshot implements StoreSnapshot {
  readonly revision: number;
  readonly #views: ReadonlyMap<string, View>;
  readonly tracker: ChangeTracker | undefined;

  constructor(revision: number, views: ReadonlyMap<string, View>, tracker?: ChangeTracker) {
    this.revision = revision;
    this.#views = views;
    this.tracker = tracker;
  }

  withTracker(tracker: ChangeTracker | undefined): StoreSnapshot {
    return new Snapshot(this.revision, this.#views, tracker);
  }

  aliases(): readonly string[] {
    return [...this.#views.keys()];
  }

  alias(name: string): AliasView | undefined {
    return this.#views.get(name);
  }

  changesSince(other: StoreSnapshot): readonly StoreChange[] {
    const aliases = new Set([...this.aliases(), ...other.aliases()]);
    return [...aliases].flatMap((alias) => changesBetween(other.alias(alias), this.alias(alias)));
  }

  overlay(entries: Iterable<OverlayEntry>): StoreSnapshot {
    const views = new Map(this.#views);
    for (const [alias, own] of Map.groupBy(entries, (entry) => entry.alias)) {
      const view = views.get(alias);
      if (view !== undefined) views.set(alias, view.overlay(own));
    }
    return new Snapshot(this.revision, views, this.tracker);
  }
}

/**
 * Stores by alias. Configurations with identical watches share stores, so a store may be in several sets. The set's
 * revision is therefore derived from the sum of its stores' revisions, which grows with every change.
 */
export class StoreSet {
  readonly #stores = new Map<string, ObjectStore>();
  #views = new Map<string, View>();
  #offset = 0;
  #snapshot: Snapshot | undefined;

  /** Sets or replaces the store of an alias. */
  attach(alias: string, store: ObjectStore): void {
    this.#recompose(() => this.#stores.set(alias, store));
  }

  detach(alias: string): void {
    this.#recompose(() => this.#stores.delete(alias));
  }

  store(alias: string): ObjectStore | undefined {
    return this.#stores.get(alias);
  }

  get revision(): number {
    let sum = this.#offset;
    for (const store of this.#stores.values()) sum += store.revision;
    return sum;
  }

  /** The present content of every alias; the same snapshot as long as nothing changed. */
  snapshot(): StoreSnapshot {
    const revision = this.revision;
    if (this.#snapshot?.revision === revision) return this.#snapshot;
    const views = new Map<string, View>();
    for (const [alias, store] of this.#stores) {
      const version = store.version();
      const old = this.#views.get(alias);
      views.set(alias, old?.version === version ? old : new View(alias, store.apiVersion, version));
    }
    this.#views = views;
    return (this.#snapshot = new Snapshot(revision, views));
  }

  #recompose(change: () => void): void {
    const before = this.revision;
    change();
    // The revision must increase, whatever the new sum is.
    this.#offset += before + 1 - this.revision;
    this.#snapshot = undefined;
  }
}

/** An empty set, or one with these stores. */
export function createStoreSet(stores: Iterable<readonly [alias: string, store: ObjectStore]> = []): StoreSet {
  const set = new StoreSet();
  for (const [alias, store] of stores) set.attach(alias, store);
  return set;
}
