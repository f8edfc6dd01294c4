/**
 * Changes a list of rules in steps, because other rules may rank between its members. A list is `a,b|c`: groups of
 * members in order of precedence. A member is a word, and may have the mark "+".
 */
import { isTooLong } from "../files/payloads.ts";

type Groups = readonly (readonly string[])[];

export interface ListStep {
  /** The length of the members that come or go in this step. */
  readonly length: number;
  /** Undefined if the list has no member left. */
  readonly value: string | undefined;
}

export interface ListSteps {
  /** Longest first. The list keeps its old members meanwhile. */
  readonly additions: readonly ListStep[];
  /** Shortest first. */
  readonly removals: readonly ListStep[];
  readonly removedIds: readonly string[];
}

const LIST = /^(\w+\+?([,|]\w+\+?)*)?$/;

const idOf = (member: string): string => member.replace("+", "");

const idsOf = (groups: Groups): Set<string> => new Set(groups.flat().map(idOf));

const parse = (text: string): Groups => (text === "" ? [] : text.split("|").map((group) => group.split(",")));

function format(groups: Groups, isListed: (id: string) => boolean): string | undefined {
  const texts = groups.map((group) => group.filter((member) => isListed(idOf(member))).join(","));
  return texts.filter((text) => text !== "").join("|") || undefined;
}

/** The new list, with each removed member in front of the member that followed it. */
function merge(oldGroups: Groups, newGroups: Groups, removed: ReadonlySet<string>): Groups {
  const merged = newGroups.map((group) => [...group]);
  if (removed.size === 0) return merged;
  for (const oldGroup of oldGroups) {
    const ids = idsOf([oldGroup]);
    const successor = merged.find((group) => group.some((member) => ids.has(idOf(member))));
    const group = successor ?? (oldGroups.length === 1 ? merged.at(-1) : undefined) ?? [];
    if (group.length === 0) merged.push(group);
    let next: string | undefined;
    for (const member of oldGroup.toReversed()) {
      if (removed.has(idOf(member))) {
        const position = group.findIndex((each) => idOf(each) === next);
        group.splice(position < 0 ? group.length : position, 0, member);
      }
      next = idOf(member);
    }
  }
  return merged;
}

/** A member counts as at least as long as those behind it, so that it is there for as long as they are. */
function measure(groups: Groups, ids: ReadonlySet<string>, lengthOf: (id: string) => number): Map<string, number> {
  const lengths = new Map<string, number>();
  for (const group of groups) {
    let length = 0;
    for (const id of group.map(idOf).toReversed()) {
      if (!ids.has(id)) continue;
      length = Math.max(length, lengthOf(id));
      lengths.set(id, length);
    }
  }
  return lengths;
}

const ascending = (lengths: ReadonlyMap<string, number>): number[] =>
  [...new Set(lengths.values())].toSorted((a, b) => a - b);

/** An absent list is "". Returns undefined if a value is no list, or if the steps would not fit a command. */
export function planListSteps(
  key: string,
  oldText: string,
  newText: string,
  lengthOf: (id: string) => number,
): ListSteps | undefined {
  if (!LIST.test(oldText) || !LIST.test(newText)) return undefined;
  const oldGroups = parse(oldText);
  const newGroups = parse(newText);
  const oldIds = idsOf(oldGroups);
  const newIds = idsOf(newGroups);
  const removedIds = oldIds.difference(newIds);
  const merged = merge(oldGroups, newGroups, removedIds);
  if (isTooLong(`${key} ${format(merged, () => true)}`)) return undefined;
  const added = measure(merged, newIds.difference(oldIds), lengthOf);
  const removed = measure(merged, removedIds, lengthOf);
  return {
    additions: ascending(added)
      .toReversed()
      .map((length) => ({ length, value: format(merged, (id) => oldIds.has(id) || added.get(id)! >= length) })),
    removals: ascending(removed).map((length) => ({
      length,
      value: format(merged, (id) => newIds.has(id) || removed.get(id)! > length),
    })),
    removedIds: [...removedIds],
  };
}
