/** The top-level `requires` of a library, or of one file of a bundled library. */
import { isMap, type Json, type JsonMap } from "./merge.ts";
import { type ConfigProblem, fieldPath, objectName } from "./problems.ts";
import type { HAProxyTemplateLibrary } from "./types.ts";

/**
 * Moves the top-level `requires` into each snippet and test, ahead of the entry's own. An entry with an empty list
 * requires nothing. The chart's _libraries.tpl does the same.
 */
export function distributeRequires({ requires: shared, ...spec }: JsonMap): JsonMap {
  if (!Array.isArray(shared)) return spec;
  const extend = (entry: Json): Json => {
    if (!isMap(entry)) return entry;
    const own = entry["requires"] as readonly Json[] | undefined;
    return own?.length === 0 ? entry : { ...entry, requires: [...new Set([...(shared as Json[]), ...(own ?? [])])] };
  };
  const extended = ["templateSnippets", "validationTests"].flatMap((field) => {
    const entries = spec[field];
    if (!isMap(entries)) return [];
    return [
      [field, Object.fromEntries(Object.entries(entries).map(([name, entry]) => [name, extend(entry)]))] as const,
    ];
  });
  return { ...spec, ...Object.fromEntries(extended) };
}

/** Moves the problems with an inherited alias from each snippet and test to the library's list, where it is written. */
export function locateSharedRequires(
  problems: readonly ConfigProblem[],
  libraries: readonly HAProxyTemplateLibrary[],
): ConfigProblem[] {
  const located = problems.map((problem) => {
    const position = /\.requires\[(\d+)\]$/.exec(problem.field ?? "")?.[1];
    const shared = libraries.find((library) => objectName(library) === problem.object)?.spec.requires ?? [];
    // `distributeRequires` puts the shared aliases first, without duplicates. A later index is the entry's own.
    const alias = position === undefined ? undefined : [...new Set(shared)][Number(position)];
    return alias === undefined ? problem : { ...problem, field: fieldPath("spec", "requires", shared.indexOf(alias)) };
  });
  // Every entry that inherited the alias now has the same problem, so keep only one.
  return [...new Map(located.map((problem) => [JSON.stringify(problem), problem])).values()];
}
