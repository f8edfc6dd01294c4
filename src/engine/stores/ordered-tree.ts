/**
 * A copy-on-write B+ tree with string keys. `version()` is O(1): it gives up ownership of all nodes, so the next write
 * copies the nodes on its path. Later writes change those copies in place until the next version.
 */

/** The maximum size of a leaf or branch. With 64, copying a path takes about one microsecond. */
const MAX = 64;
const MIN = MAX / 4;
const MOST_ARGUMENTS = 8_192;

interface Leaf<V> {
  readonly leaf: true;
  readonly owner: object;
  readonly keys: string[];
  readonly values: V[];
}

interface Branch<V> {
  readonly leaf: false;
  readonly owner: object;
  /** Lower bound of each child; the very first of the tree is "". */
  readonly keys: string[];
  readonly values: Node<V>[];
}

type Node<V> = Leaf<V> | Branch<V>;

/** An entry that differs between two trees. */
export interface EntryChange<V> {
  readonly key: string;
  readonly before: V | undefined;
  readonly after: V | undefined;
}

/** The read side of a tree. */
export class TreeVersion<V> {
  protected root: Node<V>;
  protected count: number;

  constructor(from?: TreeVersion<V>) {
    this.root = from?.root ?? { leaf: true, owner: {}, keys: [], values: [] };
    this.count = from?.count ?? 0;
  }

  get size(): number {
    return this.count;
  }

  get(key: string): V | undefined {
    let node = this.root;
    while (!node.leaf) node = node.values[childOf(node.keys, key)]!;
    const at = lowerBound(node.keys, key);
    return node.keys[at] === key ? node.values[at] : undefined;
  }

  /** The value of the greatest key. */
  last(): V | undefined {
    let node = this.root;
    while (!node.leaf) node = node.values.at(-1)!;
    return node.values.at(-1);
  }

  /** Every value in the order of the keys. */
  values(): V[] {
    const leaves: V[][] = [];
    collectLeaves(this.root, leaves);
    return concatAll(leaves);
  }

  /** The first `limit` values whose key begins with `prefix`, in order. */
  withPrefix(prefix: string, limit = Infinity): V[] {
    const out: V[] = [];
    collectPrefix(this.root, prefix, out, limit);
    return out;
  }

  /** The smallest key that is not below `key`. */
  firstKeyFrom(key: string): string | undefined {
    return findKeyFrom(this.root, key);
  }

  /**
   * Entries whose values are not identical to those of `other`, in key order. Nodes that both trees share are skipped.
   */
  differences(other: TreeVersion<V> = new TreeVersion()): EntryChange<V>[] {
    const [old, now] = unsharedLeaves(other.root, this.root).map((leaves) => ({
      keys: concatAll(leaves.map((leaf) => leaf.keys)),
      values: concatAll(leaves.map((leaf) => leaf.values)),
    })) as [Leaf<V>, Leaf<V>];
    const changes: EntryChange<V>[] = [];
    for (let i = 0, j = 0; i < old.keys.length || j < now.keys.length;) {
      const a = old.keys[i];
      const b = now.keys[j];
      const key = a === b || b === undefined || (a !== undefined && a < b) ? a! : b;
      const before = a === key ? old.values[i++] : undefined;
      const after = b === key ? now.values[j++] : undefined;
      if (before !== after) changes.push({ key, before, after });
    }
    return changes;
  }
}

const heightOf = <V>(node: Node<V>): number => (node.leaf ? 0 : 1 + heightOf(node.values[0]!));

/** Descends both trees level by level, dropping the nodes that they share. */
function unsharedLeaves<V>(a: Node<V>, b: Node<V>): Leaf<V>[][] {
  const children = (nodes: Node<V>[]): Node<V>[] => concatAll(nodes.map((node) => (node as Branch<V>).values));
  const heightA = heightOf(a);
  const heightB = heightOf(b);
  let left = [a];
  let right = [b];
  for (let level = Math.max(heightA, heightB); ; level--) {
    const inLeft = new Set(left);
    const shared = new Set(right.filter((node) => inLeft.has(node)));
    left = left.filter((node) => !shared.has(node));
    right = right.filter((node) => !shared.has(node));
    if (level === 0) return [left, right] as Leaf<V>[][];
    if (heightA >= level) left = children(left);
    if (heightB >= level) right = children(right);
  }
}

function concatAll<T>(lists: readonly T[][]): T[] {
  let out: T[] = [];
  // concat() copies each array in one step; pushing 50,000 values takes four times as long.
  for (let i = 0; i < lists.length; i += MOST_ARGUMENTS) out = out.concat(...lists.slice(i, i + MOST_ARGUMENTS));
  return out;
}

function collectLeaves<V>(node: Node<V>, out: V[][]): void {
  if (node.leaf) out.push(node.values);
  else for (const child of node.values) collectLeaves(child, out);
}

/** Returns false when a key beyond the prefix was seen, so that the caller stops. */
function collectPrefix<V>(node: Node<V>, prefix: string, out: V[], limit: number): boolean {
  if (node.leaf) {
    for (let i = lowerBound(node.keys, prefix); i < node.keys.length; i++) {
      if (!node.keys[i]!.startsWith(prefix)) return false;
      if (out.push(node.values[i]!) >= limit) return false;
    }
    return true;
  }
  for (let i = childOf(node.keys, prefix); i < node.values.length; i++) {
    if (!collectPrefix(node.values[i]!, prefix, out, limit)) return false;
  }
  return true;
}

function findKeyFrom<V>(node: Node<V>, key: string): string | undefined {
  if (node.leaf) return node.keys[lowerBound(node.keys, key)];
  const at = childOf(node.keys, key);
  const next = node.values[at + 1];
  return findKeyFrom(node.values[at]!, key) ?? (next && findKeyFrom(next, key));
}

/** Index of the first key that is not below `key`. */
function lowerBound(keys: readonly string[], key: string): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle]! < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Index of the child whose range holds `key`. */
function childOf(keys: readonly string[], key: string): number {
  let low = 1;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle]! <= key) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

/** The mutable tree from which immutable versions are taken. */
export class OrderedTree<V> extends TreeVersion<V> {
  #owner: object = {};
  #version: TreeVersion<V> | undefined;

  /** Starts empty, or as an independent copy of `from`. O(1). */
  constructor(from?: TreeVersion<V>) {
    super(from instanceof OrderedTree ? (from as OrderedTree<V>).version() : from);
  }

  /** An immutable snapshot of the current content. O(1). */
  version(): TreeVersion<V> {
    if (this.#version === undefined) {
      this.#version = new TreeVersion(this);
      this.#owner = {};
    }
    return this.#version;
  }

  set(key: string, value: V): void {
    this.#version = undefined;
    const root = this.#owned(this.root);
    const right = this.#insert(root, key, value);
    this.root =
      right === undefined
        ? root
        : { leaf: false, owner: this.#owner, keys: ["", right.keys[0]!], values: [root, right] };
  }

  /** Sets the entry, or deletes it when `value` is undefined. */
  put(key: string, value: V | undefined): void {
    if (value !== undefined) this.set(key, value);
    else if (this.get(key) !== undefined) this.delete(key);
  }

  delete(key: string): boolean {
    this.#version = undefined;
    let root = this.#owned(this.root);
    const found = this.#remove(root, key);
    while (!root.leaf && root.values.length === 1) root = this.#owned(root.values[0]!);
    this.root = root;
    return found;
  }

  #owned<N extends Node<V>>(node: N): N {
    if (node.owner === this.#owner) return node;
    return {
      leaf: node.leaf,
      owner: this.#owner,
      keys: node.keys.slice(),
      values: node.values.slice(),
    } as unknown as N;
  }

  /** Inserts below an owned node; returns the right half when the node had to be split. */
  #insert(node: Node<V>, key: string, value: V): Node<V> | undefined {
    if (node.leaf) {
      const at = lowerBound(node.keys, key);
      if (node.keys[at] === key) {
        node.values[at] = value;
        return undefined;
      }
      node.keys.splice(at, 0, key);
      node.values.splice(at, 0, value);
      this.count++;
    } else {
      const at = childOf(node.keys, key);
      const child = this.#owned(node.values[at]!);
      node.values[at] = child;
      const right = this.#insert(child, key, value);
      if (right === undefined) return undefined;
      node.keys.splice(at + 1, 0, right.keys[0]!);
      node.values.splice(at + 1, 0, right);
    }
    return node.keys.length > MAX ? this.#split(node) : undefined;
  }

  #split(node: Node<V>): Node<V> {
    const half = node.keys.length >>> 1;
    const keys = node.keys.splice(half);
    if (node.leaf) return { leaf: true, owner: this.#owner, keys, values: node.values.splice(half) };
    return { leaf: false, owner: this.#owner, keys, values: node.values.splice(half) };
  }

  #remove(node: Node<V>, key: string): boolean {
    if (node.leaf) {
      const at = lowerBound(node.keys, key);
      if (node.keys[at] !== key) return false;
      node.keys.splice(at, 1);
      node.values.splice(at, 1);
      this.count--;
      return true;
    }
    const at = childOf(node.keys, key);
    const child = this.#owned(node.values[at]!);
    node.values[at] = child;
    const found = this.#remove(child, key);
    if (found && child.keys.length < MIN && node.values.length > 1) this.#mergeChild(node, at);
    return found;
  }

  /** Merges an undersized child with a sibling, and splits the result if it is too large. */
  #mergeChild(node: Branch<V>, at: number): void {
    const left = at > 0 ? at - 1 : at;
    const a = this.#owned(node.values[left]!);
    const b = node.values[left + 1]!;
    node.values[left] = a;
    // The keys can simply be concatenated, because a right branch's first key equals its lower bound in the parent.
    a.keys.push(...b.keys);
    (a.values as unknown[]).push(...b.values);
    if (a.keys.length <= MAX) {
      node.keys.splice(left + 1, 1);
      node.values.splice(left + 1, 1);
      return;
    }
    const right = this.#split(a);
    node.keys[left + 1] = right.keys[0]!;
    node.values[left + 1] = right;
  }
}
