/**
 * A map entry can select a scope: the entries that have this word in their keys. They must be there for as long as it is.
 * So they move, while the selecting entry keeps its place, because it also keeps requests away from other scopes.
 */
import type { Op } from "../ops.ts";

export class ScopeOrder {
  readonly #selected = new Map<Op, ReadonlySet<string>>();
  readonly #movable = new Set<Op>();

  noteSelector(op: Op, scopes: ReadonlySet<string>): void {
    this.#selected.set(op, scopes);
    this.#movable.delete(op);
  }

  noteMovable(op: Op): void {
    this.#movable.add(op);
  }

  withScopesFirst(ops: readonly Op[]): readonly Op[] {
    const scopesOf = (op: Op): string[] => [...(this.#selected.get(op) ?? [])];
    const scopes = new Set(ops.flatMap(scopesOf));
    if (scopes.size === 0) return ops;
    const wordsOf = (op: Op): string[] => (this.#movable.has(op) ? (op.key!.match(/\w+/g) ?? []) : []);
    const byScope = new Map([...scopes].map((scope): [string, Op[]] => [scope, []]));
    for (const op of ops) for (const word of wordsOf(op)) byScope.get(word)?.push(op);
    // The set keeps the first occurrence of each operation.
    return [...new Set(ops.flatMap((op) => [...scopesOf(op).flatMap((scope) => byScope.get(scope)!.splice(0)), op]))];
  }

  withScopesLast(ops: readonly Op[]): readonly Op[] {
    return this.withScopesFirst(ops.toReversed()).toReversed();
  }
}
