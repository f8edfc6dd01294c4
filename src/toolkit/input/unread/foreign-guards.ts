/** Finds guards that another tool derives from a route's metadata, such as a policy engine that adds `auth-url`. */
import { isDeepStrictEqual } from "node:util";
import type { KubeObject } from "../../../engine/stores/index.ts";

const GUARD_KEY = /auth(?!ors?\b)|\bsso\b|oidc|(allow|white|deny|block|black)-?list|cidr|source-range|middlewares/i;

/** The annotations and labels that `after` drops or changes, whose names suggest a guard and have none of the `prefixes`. */
export function listLostKeys(before: KubeObject, after: KubeObject, prefixes: readonly string[]): string[] {
  const isForeignGuard = (key: string): boolean =>
    key.includes("/") && GUARD_KEY.test(key) && !prefixes.some((each) => key.startsWith(each));
  return (["annotations", "labels"] as const).flatMap((field) =>
    Object.entries(before.metadata[field] ?? {})
      .filter(([key, value]) => isForeignGuard(key) && !isDeepStrictEqual(value, after.metadata[field]?.[key]))
      .map(([key]) => key),
  );
}
