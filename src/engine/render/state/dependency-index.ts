/**
 * Records which templates read which inputs, so that a change reruns only their readers. A dependency key names one
 * input, and is recorded even if the read found nothing. A node is the cached result of one template: a root template,
 * which produces a whole file, or an instance, which is an incremental snippet rendered for one watched object.
 * Snippets publish values in named key-value tables, called cells. If several publish the same key, one of them wins.
 */
import type { StoreChange } from "../../stores/types.ts";
import { MultiMap } from "./multi-map.ts";
import { type Contribution, contribution, type GraphNode, type NodeId, NONE, type ObservedRead } from "./nodes.ts";

/** The first character of a dependency key. */
export const Dependency = {
  /** The objects of a store whose index key has a given prefix, as modified by `deriveResource`. */
  objects: "o",
  /** Like `objects`, but before `deriveResource` has modified them. */
  rawObjects: "r",
  /** One object, by its namespace and name. */
  object: "i",
  rawObject: "j",
  /** The winner of one published key. */
  winner: "w",
  /** The winners of a cell and their order. */
  cell: "v",
  count: "n",
  /** Whether all winners of a cell are strings. */
  cellIsText: "s",
  /** The text of a snippet's instances. */
  snippetText: "t",
  /** The `incremental.group`s whose snippets haproxy.cfg has all rendered. */
  mainGroups: "g",
  /** Whether a timestamp has passed. */
  time: "h",
  /** The value that a function returned, by `NodeId.order`. */
  returned: "f",
} as const;

/**
 * The dependency key for the objects whose index key starts with `keys`. With no `keys`, it stands for the whole store.
 */
export function storeDependency(raw: boolean, alias: string, keys: readonly string[]): string {
  // join() makes a flat string; concatenation would keep its parts alive.
  return [raw ? Dependency.rawObjects : Dependency.objects, alias, ...keys].join("\0");
}

export function objectDependency(raw: boolean, alias: string, id: string): string {
  return [raw ? Dependency.rawObject : Dependency.object, alias, id].join("\0");
}

/** The keys that a changed object invalidates: its own, and every prefix of its index key, before and after. */
export function changedDependencies(raw: boolean, { alias, id, before, after }: StoreChange): Set<string> {
  const keys = new Set([objectDependency(raw, alias, id)]);
  for (const parts of [before ?? NONE, after ?? NONE]) {
    for (let length = 0; length <= parts.length; length++) {
      keys.add(storeDependency(raw, alias, parts.slice(0, length)));
    }
  }
  return keys;
}

export const externalKey = ({ source, key }: Pick<ObservedRead, "source" | "key">): string => `${source}\0${key}`;

export function sameList<T>(a: readonly T[], b: readonly T[]): boolean {
  return a.length === b.length && a.every((each, i) => each === b[i]);
}

type Reads = Pick<GraphNode, "reads" | "externalReads">;

export class DependencyIndex {
  readonly #readers: MultiMap<NodeId>;
  readonly #external: MultiMap<Contribution<ObservedRead>>;

  constructor(from?: DependencyIndex) {
    this.#readers = new MultiMap(from && from.#readers, { tracksChanges: false });
    this.#external = new MultiMap(from && from.#external, { tracksChanges: false });
  }

  replace(id: NodeId, before: Reads | undefined, after: Reads | undefined): void {
    const old = before?.reads ?? NONE;
    const now = after?.reads ?? NONE;
    if (!sameList(old, now)) {
      const stale = new Set(old);
      for (const key of now) if (!stale.delete(key)) this.#readers.add(key, id);
      for (const key of stale) this.#readers.remove(key, id.order);
    }
    for (const read of before?.externalReads ?? NONE) this.#external.remove(externalKey(read), id.order);
    for (const read of after?.externalReads ?? NONE) this.#external.add(externalKey(read), contribution(id, read));
  }

  readers(key: string): readonly NodeId[] {
    return this.#readers.all(key);
  }

  /** The smallest key with readers that is not below `key`. */
  firstKeyFrom(key: string): string | undefined {
    return this.#readers.firstKeyFrom(key);
  }

  hasReaders(key: string): boolean {
    return this.#readers.first(key) !== undefined;
  }

  /** The nodes that read an external value from this source that has since changed. `keys` limits the search. */
  staleReaders(source: string, isStale: (read: ObservedRead) => boolean, keys?: readonly string[]): NodeId[] {
    const reads =
      keys?.flatMap((key) => this.#external.all(externalKey({ source, key }), 1)) ??
      this.#external.winners(`${source}\0`);
    return reads
      .filter(({ value }) => isStale(value))
      .flatMap(({ value }) => this.#external.all(externalKey(value)).map(({ owner }) => owner));
  }
}
