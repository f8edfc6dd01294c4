/** The names of the bundled libraries that later versions keep: those of any release, and those declared public. */
import { STABLE_NAMES } from "./stable-names.generated.ts";

type StableKind = "snippet" | "export" | "route-setting";

/** The position of the first release with this name, or -1 for an internal name or an unreleased setting. */
export const findRelease = (kind: StableKind, name: string): number =>
  STABLE_NAMES.findIndex((names) => ` ${names[kind]} `.includes(` ${name} `));

export const isStable = (kind: StableKind, name: string): boolean => findRelease(kind, name) >= 0;
