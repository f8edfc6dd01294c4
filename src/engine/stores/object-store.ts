/**
 * The store of one watched resource. Objects are trimmed (their `ignoreFields` are removed), indexed and frozen, and
 * are read through immutable versions.
 */
import { deepFreeze, sameContent } from "./content.ts";
import { parseFieldSelector, scalarText, type FieldSelector } from "./field-selector.ts";
import { firstValue, parseJsonPath, withoutPath, type JsonPath } from "./json-path.ts";
import { OrderedTree, type TreeVersion } from "./ordered-tree.ts";
import type { KubeObject, ObjectLoader, OverlayEntry, StoreChange, StoreOptions } from "./types.ts";

/** `namespace/name`; `/name` for a cluster-scoped object. */
export function objectId(object: {
  readonly metadata: { readonly name: string; readonly namespace?: string };
}): string {
  return `${object.metadata.namespace ?? ""}/${object.metadata.name}`;
}

/**
 * Encodes one part of a key so that comparing encoded keys, each part ended by NUL, equals comparing part by part. A
 * value may hold NUL itself (an annotation may), so NUL and the escape character are escaped.
 */
export function encodePart(part: string): string {
  // oxlint-disable-next-line no-control-regex -- exactly these two control characters carry the encoding
  return `${/[\u0000\u0001]/.test(part) ? part.replace(/\u0001/g, "\u0001\u0002").replace(/\u0000/g, "\u0001\u0001") : part}\u0000`;
}

const encodeKeys = (keys: readonly string[]): string => {
  let encoded = "";
  for (const key of keys) encoded += encodePart(key);
  return encoded;
};

/** An object's sort key: the encoded index key, then namespace and name. */
const sortKeyOf = (keys: readonly string[], { metadata }: KubeObject): string =>
  encodeKeys(keys) + encodePart(metadata.namespace ?? "") + encodePart(metadata.name);

/** One revision of a store. Immutable. */
export class StoreVersion {
  readonly revision: number;
  readonly size: number;
  readonly #store: ObjectStore;
  readonly #ordered: TreeVersion<KubeObject>;
  readonly #sortKeys: TreeVersion<string>;
  #list: readonly KubeObject[] | undefined;

  constructor(store: ObjectStore, revision: number, ordered: TreeVersion<KubeObject>, sortKeys: TreeVersion<string>) {
    this.#store = store;
    this.revision = revision;
    this.size = ordered.size;
    this.#ordered = ordered;
    this.#sortKeys = sortKeys;
  }

  /** All objects, ordered by index key and then ID. The array is built once per version, without sorting. */
  list(): readonly KubeObject[] {
    return (this.#list ??= this.#ordered.values());
  }

  fetch(keys: readonly string[]): readonly KubeObject[] {
    if (keys.length === 0 || keys.length > this.#store.indexBy.length) return [];
    return this.#ordered.withPrefix(encodeKeys(keys));
  }

  get(id: string): KubeObject | undefined {
    const sortKey = this.#sortKeys.get(id);
    return sortKey === undefined ? undefined : this.#ordered.get(sortKey);
  }

  get loader(): ObjectLoader | undefined {
    return this.#store.loader;
  }

  /** Objects that differ from `other`. Costs O(difference) when both versions descend from the same store. */
  changesSince(other: StoreVersion | undefined): Omit<StoreChange, "alias">[] {
    if (other === this) return [];
    const changes = new Map<string, Omit<StoreChange, "alias">>();
    for (const { before, after } of this.#ordered.differences(other && other.#ordered)) {
      if (before !== undefined && after !== undefined && sameContent(before, after)) continue;
      const id = objectId((after ?? before)!);
      // An object whose index key changed appears twice: as a removal and as an addition.
      const moved = changes.get(id);
      changes.set(id, {
        id,
        before: before === undefined ? moved?.before : (other!.#store.keysOf(before) as string[]),
        after: after === undefined ? moved?.after : (this.#store.keysOf(after) as string[]),
      });
    }
    return [...changes.values()];
  }

  /** A version with these objects replaced, added or removed. The store is not changed. */
  overlay(entries: Iterable<Omit<OverlayEntry, "alias">>): StoreVersion {
    const ordered = new OrderedTree(this.#ordered);
    const sortKeys = new OrderedTree(this.#sortKeys);
    for (const { id, object, stored } of entries) {
      const oldSortKey = sortKeys.get(id);
      const kept = object === undefined || stored === true ? object : this.#store.admit(object);
      const keys = kept && this.#store.keysOf(kept);
      const sortKey = keys?.every((key) => key !== undefined) === true ? sortKeyOf(keys, kept!) : undefined;
      if (oldSortKey !== undefined && oldSortKey !== sortKey) ordered.delete(oldSortKey);
      if (sortKey !== undefined) ordered.set(sortKey, deepFreeze(kept!));
      sortKeys.put(id, sortKey);
    }
    return new StoreVersion(this.#store, this.revision, ordered.version(), sortKeys.version());
  }
}

/**
 * Stores the objects of one Kubernetes watch. Writes are O(log n), and `version()` is O(1). An object that does not
 * match the field selector or lacks an indexed field is left out, or removed if it was stored before.
 */
export class ObjectStore {
  readonly apiVersion: string;
  readonly indexBy: readonly string[];
  /** Set on an on-demand store, which holds only each object's metadata and indexed fields and loads the rest. */
  loader: ObjectLoader | undefined;
  readonly #index: readonly JsonPath[];
  readonly #ignored: readonly JsonPath[];
  readonly #namespaces: ReadonlySet<string> | undefined;
  readonly #selector: FieldSelector;
  /**
   * Objects by ID. Index and sort keys are recomputed from them, as storing those takes megabytes for 30,000 objects.
   */
  readonly #objects = new Map<string, KubeObject>();
  readonly #ordered = new OrderedTree<KubeObject>();
  readonly #sortKeys = new OrderedTree<string>();
  readonly #unindexed = new Map<string, string>();
  #version: StoreVersion | undefined;
  #revision = 0;
  /** Ids seen since beginReplace(). */
  #seen: Set<string> | undefined;

  /** Throws JsonPathError for an expression that is not of the supported form. */
  constructor(options: Omit<StoreOptions, "alias">, apiVersion: string) {
    this.apiVersion = apiVersion;
    this.indexBy = options.indexBy;
    this.#index = options.indexBy.map(parseJsonPath);
    this.#ignored = options.ignoreFields.map(parseJsonPath);
    this.#namespaces = options.namespaces && new Set(options.namespaces);
    this.#selector = parseFieldSelector(options.fieldSelector);
  }

  get size(): number {
    return this.#objects.size;
  }

  /** Grows by one with each effective change. */
  get revision(): number {
    return this.#revision;
  }

  /** Objects kept out because an indexed field has no value: id → the first such expression. */
  get unindexed(): ReadonlyMap<string, string> {
    return this.#unindexed;
  }

  /** An immutable snapshot of the current content. */
  version(): StoreVersion {
    return (this.#version ??= new StoreVersion(this, this.revision, this.#ordered.version(), this.#sortKeys.version()));
  }

  /**
   * Trims, freezes and stores an added or modified object. Returns whether the store changed. If only ignored fields or
   * `metadata.resourceVersion` differ, the stored object stays.
   */
  upsert(object: KubeObject): boolean {
    const id = objectId(object);
    this.#seen?.add(id);
    const admitted = this.admit(object);
    if (admitted === undefined) {
      this.#unindexed.delete(id);
      return this.drop(id);
    }
    const old = this.#objects.get(id);
    const kept = this.toStored(admitted, old);
    if (old !== undefined && sameContent(old, kept)) return false;
    const keys = this.keysOf(kept);
    const lacking = keys.indexOf(undefined);
    if (lacking >= 0) {
      this.#unindexed.set(id, this.#index[lacking]!.text);
      return this.drop(id);
    }
    if (this.#unindexed.size > 0) this.#unindexed.delete(id);
    const after = keys as readonly string[];
    const sortKey = sortKeyOf(after, kept);
    const before = old && (this.keysOf(old) as readonly string[]);
    const oldSortKey = old && sortKeyOf(before!, old);
    if (oldSortKey !== sortKey) {
      if (oldSortKey !== undefined) this.#ordered.delete(oldSortKey);
      this.#sortKeys.set(id, sortKey);
    }
    this.#ordered.set(sortKey, deepFreeze(kept));
    this.#objects.set(id, kept);
    this.#changed();
    return true;
  }

  /** Converts a selected and trimmed object to its stored form. */
  protected toStored(object: KubeObject, _previous: KubeObject | undefined): KubeObject {
    return object;
  }

  /** Replaces a stored object with one that has the same ID and index key. */
  protected replaceStored(object: KubeObject): void {
    this.#ordered.set(sortKeyOf(this.keysOf(object) as string[], object), deepFreeze(object));
    this.#objects.set(objectId(object), object);
    this.#changed();
  }

  /** Removes a deleted object. Returns whether it was stored. */
  remove(object: { readonly metadata: { readonly name: string; readonly namespace?: string } }): boolean {
    const id = objectId(object);
    this.#unindexed.delete(id);
    return this.drop(id);
  }

  /** Begins a full relist. Existing objects stay visible. Call it again to restart an interrupted list. */
  beginReplace(): void {
    this.#seen = new Set();
  }

  /** Stores a page of the list. Returns the number of changes. */
  page(objects: readonly KubeObject[]): number {
    let changes = 0;
    for (const object of objects) if (this.upsert(object)) changes++;
    return changes;
  }

  /** Ends the relist and removes the objects that it did not contain. Returns their number. */
  endReplace(): number {
    const seen = this.#seen;
    this.#seen = undefined;
    if (seen === undefined) return 0;
    let changes = 0;
    for (const id of this.#unindexed.keys()) if (!seen.has(id)) this.#unindexed.delete(id);
    for (const id of this.#objects.keys()) if (!seen.has(id) && this.drop(id)) changes++;
    return changes;
  }

  /** The object without its ignored fields; undefined when its namespace or the field selector excludes it. */
  admit(object: KubeObject): KubeObject | undefined {
    if (this.#namespaces?.has(object.metadata.namespace ?? "") === false) return undefined;
    if (!this.#selector.matches(object)) return undefined;
    let kept = object;
    for (const path of this.#ignored) kept = withoutPath(kept, path);
    return kept;
  }

  /** The index key, with undefined for each field that has no value. */
  keysOf(object: KubeObject): (string | undefined)[] {
    return this.#index.map((path) => scalarText(firstValue(path, object)));
  }

  protected drop(id: string): boolean {
    const old = this.#objects.get(id);
    if (old === undefined) return false;
    const keys = this.keysOf(old) as readonly string[];
    const sortKey = sortKeyOf(keys, old);
    this.#objects.delete(id);
    this.#ordered.delete(sortKey);
    this.#sortKeys.delete(id);
    this.#changed();
    return true;
  }

  #changed(): void {
    this.#version = undefined;
    this.#revision++;
  }
}
