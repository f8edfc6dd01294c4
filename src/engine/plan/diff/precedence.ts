/**
 * Orders the changed rules of an update across maps. A rule is added before those that it wins over, and deleted after
 * them. So between two operations, a request goes to either its old or its new rule. See `precedence` of MapFields.
 */
import type { Op } from "../ops.ts";

export interface Rank {
  /** Only the rules of one family compete. */
  readonly family: string;
  /** The text of the first field, such as a host. Two texts of one length never match the same request. */
  readonly subject: string;
  /** Compared in turn. The larger one wins. */
  readonly lengths: readonly number[];
  /** The rule keeps its match and gets another value, which must not apply to the requests of a new rule. */
  readonly isEdit: boolean;
}

const isSameEntry = (a: Op, b: Op): boolean => a.path === b.path && a.key === b.key;

export class Precedence {
  /** The `lengths` of the members that come or go, by their keys. */
  readonly memberLengths = new Map<string, number>();
  /** The removed members whose backend's servers change. They must not reach a new server, or an empty backend. */
  readonly leavingBeforeServers = new Set<string>();
  readonly #ranks = new Map<Op, Rank>();

  noteRank(op: Op, rank: Rank): void {
    this.#ranks.set(op, rank);
  }

  /** A family takes the place of its last operation, because an entry may refer to one of an earlier map. */
  withWinnersFirst(ops: readonly Op[]): readonly Op[] {
    const families = Map.groupBy(ops, (op) => this.#ranks.get(op)?.family);
    return ops.flatMap((op) => {
      const rank = this.#ranks.get(op);
      if (rank === undefined) return op;
      const family = families.get(rank.family)!;
      return op === family.at(-1) ? family.toSorted((a, b) => this.#compare(a, b)) : [];
    });
  }

  withWinnersLast(ops: readonly Op[]): readonly Op[] {
    return this.withWinnersFirst(ops.toReversed()).toReversed();
  }

  /** Joins the steps of a list unless a competing rule changes between them. */
  joinSteps(ops: readonly Op[]): readonly Op[] {
    const joined: Op[] = [];
    const lastPositions = new Map<string, number>();
    for (const op of ops) {
      const rank = this.#ranks.get(op);
      const subject = rank && `${rank.family} ${rank.subject}`;
      const position = subject === undefined ? undefined : lastPositions.get(subject);
      if (position !== undefined && isSameEntry(joined[position]!, op)) {
        joined[position] = joined[position]!.kind === "map_add" ? { ...op, kind: "map_add" } : op;
        continue;
      }
      if (subject !== undefined) lastPositions.set(subject, joined.length);
      joined.push(op);
    }
    return joined;
  }

  /** Negative if `a` comes first. Among equal ranks, the earlier map and then the longer key does. */
  #compare(a: Op, b: Op): number {
    const first = this.#ranks.get(a)!;
    const second = this.#ranks.get(b)!;
    if (first.isEdit !== second.isEdit) return first.isEdit ? 1 : -1;
    const index = first.lengths.findIndex((length, i) => length !== second.lengths[i]);
    if (index >= 0) return (second.lengths[index] ?? 0) - first.lengths[index]!;
    if (a.path !== b.path) return a.path! < b.path! ? -1 : 1;
    return b.key!.length - a.key!.length;
  }
}
