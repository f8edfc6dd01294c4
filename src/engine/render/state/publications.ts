/**
 * The values that incremental snippets publish for other templates to read. They are stored in named key-value tables,
 * called cells. If several snippet runs (owners) publish the same key, the first in sort order is the winner.
 */
import { compareKeys } from "../../plan/index.ts";
import { encodePart, type EntryChange, OrderedTree, sameJson } from "../../stores/index.ts";
import { templateProblem } from "../problems.ts";
import { Dependency } from "./dependency-index.ts";
import { MultiMap } from "./multi-map.ts";
import type { Failure, NodeId, Publication, RunResult } from "./nodes.ts";

/** By group and cell. Every object uses the same few cells, and its publications then share one string. */
const cellKeys = new Map<string, Map<string, string>>();
const MAX_CELL_KEYS = 256;

/** Identifies a cell, and is the prefix of its keys. Cells of `shared.Unique` are separate from published ones. */
export function cellKey(group: string, cell: string, unique = false): string {
  const known = unique ? undefined : cellKeys.get(group)?.get(cell);
  if (known !== undefined) return known;
  const key = [unique ? "u" : "p", encodePart(group), encodePart(cell)].join("");
  // By convention, a cell for one object or host has a slash.
  if (!unique && !cell.includes("/")) {
    const keys = cellKeys.get(group) ?? new Map<string, string>();
    if (keys.size < MAX_CELL_KEYS) cellKeys.set(group, keys.set(cell, key));
  }
  return key;
}

export interface WinnerChange extends EntryChange<Publication> {
  /** Dependency keys whose values changed. */
  readonly invalidates: readonly string[];
}

interface CellStats {
  readonly count: number;
  /** Winners that are not strings. */
  readonly nonText: number;
}

const EMPTY_CELL: CellStats = { count: 0, nonText: 0 };
const nonText = (winner: Publication | undefined): number =>
  Number(winner !== undefined && typeof winner.value !== "string");

export class Publications {
  readonly #candidates: MultiMap<Publication>;
  readonly #cells: OrderedTree<CellStats>;
  readonly #conflicts: OrderedTree<Failure>;

  constructor(from?: Publications) {
    this.#candidates = new MultiMap(from && from.#candidates);
    this.#cells = new OrderedTree(from && from.#cells);
    this.#conflicts = new OrderedTree(from && from.#conflicts);
  }

  replace(before: readonly Publication[], after: readonly Publication[]): void {
    const same = before.map(({ key, order, value }, i) => {
      const other = after[i];
      return other?.key === key && other.order === order && sameJson(other.value, value);
    });
    for (const [i, { key, order }] of before.entries()) if (same[i] !== true) this.#candidates.remove(key, order);
    for (const [i, each] of after.entries()) if (same[i] !== true) this.#candidates.add(each.key, each);
  }

  /** The winners that changed since the last call. */
  *settle(): Generator<WinnerChange> {
    const resized = new Map<string, { readonly was: CellStats; now: CellStats; readonly winner: Publication }>();
    for (const { key, before, after } of this.#candidates.settle()) {
      this.#conflicts.put(key, after?.ranked === false ? mixedRanks(after, this.#candidates.last(key)!) : undefined);
      const sameValue = sameJson(before?.value, after?.value);
      if (sameValue && before?.order === after?.order) continue;
      const winner = (after ?? before)!;
      const { cell } = winner;
      let change = resized.get(cell);
      if (change === undefined) {
        const was = this.stats(cell);
        resized.set(cell, (change = { was, now: was, winner }));
      }
      const count = change.now.count + Number(after !== undefined) - Number(before !== undefined);
      change.now = { count, nonText: change.now.nonText + nonText(after) - nonText(before) };
      const invalidates = sameValue ? [] : [Dependency.winner + key];
      if (!sameValue || count > 1) invalidates.push(Dependency.cell + cell);
      yield { key, before, after, invalidates };
    }
    // Compare each cell's key count only after all changes: one key may leave a cell while another enters it.
    for (const [cell, { was, now, winner }] of resized) {
      this.#cells.put(cell, now.count === 0 ? undefined : now);
      const invalidates = now.count === was.count ? [] : [Dependency.count + cell];
      if (now.nonText > 0 !== was.nonText > 0) invalidates.push(Dependency.cellIsText + cell);
      yield { key: winner.key, before: winner, after: winner, invalidates };
    }
  }

  winner(key: string): Publication | undefined {
    return this.#candidates.first(key);
  }

  stats(cell: string): CellStats {
    return this.#cells.get(cell) ?? EMPTY_CELL;
  }

  /** A cell's winners by snippet, source, namespace, name and call order. */
  byOwner(cell: string): Publication[] {
    return this.#candidates
      .winners(cell)
      .sort((a, b) => compareKeys(a.owner.order, b.owner.order) || a.index - b.index);
  }

  /** A cell's winners by rank, then as `byOwner`. */
  byRank(cell: string): Publication[] {
    return this.#candidates.winners(cell).sort((a, b) => compareKeys(a.order, b.order));
  }

  /** The owners of a cell's winners, by the winner's `order`. */
  ownersByOrder(cell: string): Map<string, NodeId> {
    return new Map(this.#candidates.winners(cell).map(({ order, owner }) => [order, owner]));
  }

  /**
   * Removes from a run's result the `shared.Unique` texts and `BackendWhenAny` backends whose keys another owner won.
   */
  arbitrate(owner: NodeId, result: RunResult): RunResult {
    const { uniques, conditions, declared } = result;
    if (uniques.length > 0) {
      const won = uniques.filter(({ key, order }) => this.winner(key)?.order === order);
      const text = won.map(({ value }) => value as string).join("");
      return { ...result, segments: text === "" ? [] : [text] };
    }
    if (conditions === undefined) return result;
    const owns = (key: string): boolean => this.winner(key)?.owner.order === owner.order;
    const backends = declared.backends.filter((backend) => conditions.get(backend)?.some(owns) ?? true);
    return { ...result, declared: { ...declared, backends } };
  }

  failures(): readonly Failure[] {
    return this.#conflicts.values();
  }
}

/**
 * Returns a failure if a key is published both with and without a rank. Unranked values sort first, so it is enough to
 * check the first and the last.
 */
function mixedRanks(first: Publication, last: Publication): Failure | undefined {
  if (!last.ranked) return undefined;
  const [, cell, key] = first.key.split("\0").map((part) => JSON.stringify(part));
  const message = `key ${key} of cell ${cell} is published without a rank here and with a rank by ${last.owner.template}`;
  const hint = "use either shared.Publish or shared.PublishRanked for one key";
  return { problem: templateProblem(first.owner.template, message, hint), owners: [first.owner, last.owner] };
}
