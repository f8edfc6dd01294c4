/**
 * A map from a key to a sorted list of values, with cheap copy-on-write copies (forks). The first value of a key is its
 * winner.
 */
import { type EntryChange, OrderedTree } from "../../stores/index.ts";

/** Longer lists become trees, so that a write never copies many values. */
const MAX_ARRAY = 32;

type Bucket<V> = readonly V[] | OrderedTree<V>;
/** Most keys have a single value, which is stored without a list. */
type Stored<V> = Bucket<V> | V;

function unpack<V>(stored: Stored<V> | undefined): Bucket<V> {
  if (stored === undefined) return [];
  return Array.isArray(stored) || stored instanceof OrderedTree ? (stored as Bucket<V>) : [stored as V];
}

const pack = <V>(list: readonly V[]): Stored<V> => (list.length === 1 ? list[0]! : list);

function head<V>(stored: Stored<V> | undefined): V | undefined {
  if (stored instanceof OrderedTree) return stored.withPrefix("", 1)[0];
  return Array.isArray(stored) ? (stored as readonly V[])[0] : (stored as V | undefined);
}

/** `order` sorts the values of one key and identifies them. */
export class MultiMap<V extends { readonly order: string }> {
  readonly #buckets: OrderedTree<Stored<V>>;
  /** Trees that this fork created and may therefore change in place. */
  #owned: Set<OrderedTree<V>> | undefined;
  /** Keys written since the last `settle`, with the winners they had then. */
  #touched: Map<string, V | undefined> | undefined;
  readonly #tracksChanges: boolean;

  /** `from` must not be written afterwards. Without `tracksChanges`, `settle` finds nothing. */
  constructor(from?: MultiMap<V>, { tracksChanges = true } = {}) {
    this.#tracksChanges = tracksChanges;
    this.#buckets = new OrderedTree(from && from.#buckets);
  }

  first(key: string): V | undefined {
    return head(this.#buckets.get(key));
  }

  last(key: string): V | undefined {
    const bucket = unpack(this.#buckets.get(key));
    return bucket instanceof OrderedTree ? bucket.last() : bucket.at(-1);
  }

  all(key: string, limit = Infinity): readonly V[] {
    const bucket = unpack(this.#buckets.get(key));
    return bucket instanceof OrderedTree ? bucket.withPrefix("", limit) : bucket.slice(0, limit);
  }

  /** The winners of all keys with this prefix, in key order. */
  winners(prefix: string): V[] {
    return this.#buckets.withPrefix(prefix).map((bucket) => head(bucket)!);
  }

  /** The smallest key that is not below `key`. */
  firstKeyFrom(key: string): string | undefined {
    return this.#buckets.firstKeyFrom(key);
  }

  /** Replaces a value with the same `order`. */
  add(key: string, value: V): void {
    const bucket = this.#touch(key);
    if (bucket instanceof OrderedTree || bucket.length >= MAX_ARRAY) {
      this.#writable(key, bucket).set(value.order, value);
      return;
    }
    if (bucket.length === 0) {
      this.#buckets.set(key, value);
      return;
    }
    let at = bucket.length;
    while (at > 0 && bucket[at - 1]!.order >= value.order) at--;
    this.#buckets.set(key, pack(bucket.toSpliced(at, bucket[at]?.order === value.order ? 1 : 0, value)));
  }

  remove(key: string, order: string): void {
    const bucket = this.#touch(key);
    if (bucket instanceof OrderedTree) {
      const tree = this.#writable(key, bucket);
      tree.delete(order);
      if (tree.size === 0) this.#buckets.delete(key);
      return;
    }
    const at = bucket.findIndex((value) => value.order === order);
    if (at < 0) return;
    if (bucket.length === 1) this.#buckets.delete(key);
    else this.#buckets.set(key, pack(bucket.toSpliced(at, 1)));
  }

  /** Every key written since the last call, with its winner before and after. The two may be the same. */
  *settle(): Generator<EntryChange<V>> {
    const touched = this.#touched ?? [];
    this.#touched = undefined;
    for (const [key, before] of touched) yield { key, before, after: this.first(key) };
  }

  #touch(key: string): Bucket<V> {
    const bucket = this.#buckets.get(key);
    if (this.#tracksChanges && this.#touched?.has(key) !== true) (this.#touched ??= new Map()).set(key, head(bucket));
    return unpack(bucket);
  }

  #writable(key: string, bucket: Bucket<V>): OrderedTree<V> {
    this.#owned ??= new Set();
    if (bucket instanceof OrderedTree && this.#owned.has(bucket)) return bucket;
    const tree = new OrderedTree<V>(bucket instanceof OrderedTree ? bucket : undefined);
    if (!(bucket instanceof OrderedTree)) for (const value of bucket) tree.set(value.order, value);
    this.#owned.add(tree);
    this.#buckets.set(key, tree);
    return tree;
  }
}
