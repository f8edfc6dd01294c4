/** Gathers the entries of a report that say the same about many objects, as after a global change. */
import type { Located } from "./positions.ts";

/** Marks text that comes from the manifests. */
export type Quote = (text: string) => string;

/** Up to this many objects of files are listed one by one, because their author wants each position. */
const MAX_SINGLE_IN_FILES = 5;
const MAX_EXAMPLES = 5;
const MAX_NAMESPACES = 20;

interface Grouping<T> {
  /** Equal for entries with the same effect. */
  readonly effectOf: (entry: T) => unknown;
  /** As `Kind namespace/name`. */
  readonly objectOf: (entry: T) => string | undefined;
}

/** `common` has the groups that span several objects, the largest first. `single` has the other entries. */
export function splitCommon<T extends Located<object>>(
  entries: readonly T[],
  { effectOf, objectOf }: Grouping<T>,
): { common: T[][]; single: T[] } {
  const isCommon = (group: readonly T[]): boolean => {
    const isInFiles = group.some(({ file }) => file !== undefined);
    return new Set(group.map(objectOf)).size > (isInFiles ? MAX_SINGLE_IN_FILES : 1);
  };
  const byEffect = Map.groupBy(entries, (entry) => JSON.stringify([effectOf(entry), entry.environments]));
  const common = [...byEffect.values()].filter(isCommon).sort((a, b) => b.length - a.length);
  const grouped = new Set(common.flat());
  return { common, single: entries.filter((entry) => !grouped.has(entry)) };
}

function nameSome(names: readonly string[], limit: number): string {
  const rest = names.length > limit ? ` and ${names.length - limit} more` : "";
  return names.slice(0, limit).join(", ") + rest;
}

export interface Member {
  /** A route, an object or a file. */
  readonly name: string;
  readonly object: string | undefined;
}

/** The lines with some of the members, and with the number of members in each namespace. */
export function describeMembers(members: readonly Member[], quote: Quote): string[] {
  const names = [...new Set(members.map(({ name }) => name))];
  const namespaces = members.flatMap(({ object = "" }) => /^\w+ ([^/\s]+)\//.exec(object)?.[1] ?? []);
  const counted = [...Map.groupBy(namespaces, (namespace) => namespace)]
    .sort(([a, ofA], [b, ofB]) => ofB.length - ofA.length || a.localeCompare(b, "en"))
    .map(([namespace, { length }]) => `${quote(namespace)} (${length})`);
  return [
    nameSome(names.map(quote), MAX_EXAMPLES),
    ...(counted.length > 0 ? [`namespaces: ${nameSome(counted, MAX_NAMESPACES)}`] : []),
  ];
}
