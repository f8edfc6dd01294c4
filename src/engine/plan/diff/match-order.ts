/** Reads the fields that say which entry of a map takes a request. See `precedence`, `members` and `scopes` of MapFields. */
import { compileFinder } from "../files/map-format.ts";
import type { FieldPattern, MapFields } from "../types.ts";

type FindTexts = (text: string | undefined) => Set<string>;

function compileTexts(patterns: readonly FieldPattern[] = []): FindTexts {
  const find = compileFinder(patterns);
  return (text) => new Set(text === undefined ? [] : find(text).map((field) => field.text));
}

function compareLengths(a: readonly number[], b: readonly number[]): number {
  const index = a.findIndex((length, i) => length !== b[i]);
  return index < 0 ? 0 : a[index]! - b[index]!;
}

export class MatchOrder {
  readonly findScopes: FindTexts;
  readonly #precedence: readonly FieldPattern[];
  readonly #findMembers: FindTexts;

  constructor(fields: MapFields | undefined) {
    this.#precedence = fields?.precedence ?? [];
    this.#findMembers = compileTexts(fields?.members);
    this.findScopes = compileTexts(fields?.scopes);
  }

  onlyLosesMembers(oldValue: string, newValue: string): boolean {
    const before = this.#findMembers(oldValue);
    const after = this.#findMembers(newValue);
    return after.size < before.size && after.isSubsetOf(before);
  }

  changesScope(oldValue: string, newValue: string): boolean {
    return !this.findScopes(newValue).isSubsetOf(this.findScopes(oldValue));
  }

  /** Entries of equal precedence keep their order. */
  sort<T extends { readonly key: string }>(entries: readonly T[], first: "winners" | "losers"): readonly T[] {
    if (entries.length < 2 || this.#precedence.length === 0) return entries;
    const finders = this.#precedence.map((pattern) => compileFinder([pattern]));
    const direction = first === "winners" ? -1 : 1;
    return entries
      .map((entry) => ({ entry, lengths: finders.map((find) => find(entry.key)[0]?.text.length ?? 0) }))
      .toSorted((a, b) => direction * compareLengths(a.lengths, b.lengths))
      .map(({ entry }) => entry);
  }
}
