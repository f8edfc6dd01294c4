/** Looks up dotted paths, for the template functions that take one. */
import { isRecord } from "../../../common/json.ts";
import { entryOf } from "../runtime/text.ts";

/** Returns a map's entry, or null if it is missing or the value is not a map. */
export function memberOf(value: unknown, key: string): unknown {
  if (!isRecord(value)) return null;
  return entryOf(value, key);
}

/**
 * Follows a path such as `a.b.[0]` or `$.a.b`. Returns null if a step is missing. `""` and `$` select the value itself.
 */
export function atPath(value: unknown, path: string): unknown {
  const bare = path.replace(/^\$\.?/, "");
  if (bare === "") return value;
  let at: unknown = value;
  for (const step of bare.split(".")) {
    const element = /^\[(\d+)\]$/.exec(step);
    if (element !== null) at = Array.isArray(at) ? ((at[Number(element[1])] as unknown) ?? null) : null;
    else at = memberOf(at, step);
    if (at === null) return null;
  }
  return at;
}
