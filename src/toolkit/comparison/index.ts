/** Compares two versions of a cluster by their routes' settings, and by what private HAProxy processes do with requests. */
export { compareVersions, type ComparisonOptions } from "./compare.ts";
export { compareMove, type SiteComparison } from "./move.ts";
export { renderVersions } from "./text-guards/set-aside.ts";
export { isExposed } from "./traffic/exposure.ts";
export {
  exampleHost,
  exampleOrigin,
  examplePaths,
  listUnmatched,
  type Request,
  requestsFor,
  snippetPaths,
} from "./traffic/requests.ts";
export type {
  Comparison,
  InheritedChange,
  Protection,
  RouteChange,
  SettingChange,
  Unverified,
  Version,
} from "./types.ts";
