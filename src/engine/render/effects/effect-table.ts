/**
 * An immutable table of render effects, such as Events or status patches. Updated copies share their unchanged parts.
 */
import { type EntryChange, OrderedTree, sameJson } from "../../stores/index.ts";
import type { EffectTable } from "../types.ts";

export class TreeTable<T> implements EffectTable<T> {
  readonly #tree: OrderedTree<T>;

  /** `tree` must not be written afterwards. */
  constructor(tree = new OrderedTree<T>()) {
    this.#tree = tree;
  }

  get size(): number {
    return this.#tree.size;
  }

  get(key: string): T | undefined {
    return this.#tree.get(key);
  }

  values(): readonly T[] {
    return this.#tree.values();
  }

  withPrefix(prefix: string): readonly T[] {
    return this.#tree.withPrefix(prefix);
  }

  changesSince(other: EffectTable<T> | undefined): readonly EntryChange<T>[] {
    if (other === this) return [];
    const changes = this.#tree.differences(other && (other as TreeTable<T>).#tree);
    return changes.filter(({ before, after }) => !sameJson(before, after));
  }

  /** Undefined removes a key. Returns this table when no content changes. */
  update(entries: Iterable<readonly [string, T | undefined]>): TreeTable<T> {
    let tree: OrderedTree<T> | undefined;
    for (const [key, value] of entries) {
      if (!sameJson(this.get(key), value)) (tree ??= new OrderedTree(this.#tree)).put(key, value);
    }
    return tree === undefined ? this : new TreeTable(tree);
  }
}
