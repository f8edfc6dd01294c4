/** Merges the results of several environments into one report. */
import type { Protection, Unverified } from "../../../toolkit/comparison/index.ts";
import type { Gap } from "../../../toolkit/repository/index.ts";
import type { Located, LocatedComparison } from "../positions.ts";

export interface Result {
  /** Undefined for what belongs to no environment. */
  readonly name?: string;
  readonly gaps: readonly Gap[];
  readonly comparison?: LocatedComparison;
  readonly assumedClasses?: readonly string[];
  /** The route objects of an environment that the change leaves as it is. */
  readonly untouchedRoutes?: number;
}

const WORST_FIRST: readonly Protection[] = ["lost", "unverified", "kept"];

function toUnverified({ cause, position: { file, line }, ...gap }: Gap): Located<Unverified> {
  return { cause: cause ?? "unread", ...gap, protection: "unverified", file, line };
}

const listUntouched = (results: readonly Result[]): Gap[] =>
  results.flatMap(({ gaps }) => gaps).filter(({ isAffected }) => !isAffected);
const subjectsOf = (gaps: readonly Gap[]): string[] => [...new Set(gaps.map(({ subject }) => subject))];

/** One note for each cause. */
export function describeUntouched(results: readonly Result[]): string[] {
  const byDetail = Map.groupBy(listUntouched(results), ({ detail }) => detail);
  return [...byDetail].map(([detail, gaps]) => `left out, and unchanged: ${subjectsOf(gaps).join(", ")}: ${detail}`);
}

/** An entry that several environments have appears once. */
export function mergeResults(results: readonly Result[], namesEnvironments: boolean): LocatedComparison {
  const merge = <T extends object>(select: (result: Result) => readonly T[] | undefined): T[] => {
    const all = results.flatMap((result) => (select(result) ?? []).map((entry) => ({ entry, name: result.name })));
    const byContent = Map.groupBy(all, ({ entry }) => JSON.stringify(entry));
    return [...byContent.values()].map((same) => {
      const environments = [...new Set(same.flatMap(({ name }) => name ?? []))];
      return { ...same[0]!.entry, ...(namesEnvironments && environments.length > 0 && { environments }) };
    });
  };
  const sum = (field: "routes" | "unchanged" | "inheriting" | "requests"): number =>
    results.reduce((total, { comparison }) => total + (comparison?.[field] ?? 0), 0);
  const changes = merge(({ comparison }) => comparison?.changes);
  const unverified = merge(({ gaps, comparison }) => {
    const affected = gaps.filter(({ isAffected }) => isAffected);
    return [...affected.map(toUnverified), ...(comparison?.unverified ?? [])];
  });
  const found = new Set([...changes, ...unverified].map(({ protection }) => protection));
  return {
    protection: WORST_FIRST.find((each) => found.has(each)) ?? "kept",
    changes: WORST_FIRST.flatMap((each) => changes.filter(({ protection }) => protection === each)),
    inherited: merge(({ comparison }) => comparison?.inherited),
    unverified,
    warnings: merge(({ comparison }) => comparison?.warnings),
    routes: sum("routes"),
    unchanged: sum("unchanged"),
    inheriting: sum("inheriting"),
    requests: sum("requests"),
    assumedClasses: [...new Set(results.flatMap(({ assumedClasses = [] }) => assumedClasses))],
    untouchedRoutes: results.reduce((total, { untouchedRoutes = 0 }) => total + untouchedRoutes, 0),
    leftOut: subjectsOf(listUntouched(results)).length,
  };
}
