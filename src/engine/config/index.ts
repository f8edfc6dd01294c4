/** Assembles and checks configurations: defaults, libraries, templates and watches. It needs no cluster. */
export { type Assembled, assemble, hasIsolatedTests, type IsolatedTests, type TemplateField } from "./assemble.ts";
export { EMPTY_CONFIG, findBundledSpec, readCatalog, withBundledLibraries } from "./bundled.ts";
export { type LibraryFiles, withoutLuaComments } from "./library-files.ts";
export {
  compressionThresholdOf,
  dataplaneOf,
  dataplaneTimings,
  electionTimings,
  type LeaseTimes,
  leaseNameOf,
  logLevelOf,
} from "./defaults.ts";
export { parseDuration } from "../../common/durations.ts";
export {
  type LoadedFiles,
  type LoadedObject,
  loadFiles,
  loadRepository,
  parseObjects,
  toConfigProblem,
  toObjects,
} from "./files.ts";
export { ANY_URL, API_VERSION, CONFIG_KIND, GLOBAL_TEST, LIBRARY_KIND, PODS_ALIAS } from "./names.ts";
export { loadSchemaFiles } from "./schemas.ts";
export { type ConfigProblem, fieldPath, formatProblem, objectName, type SourcePosition } from "./problems.ts";
export { type ConfigTemplate, MAIN_TEMPLATE, NAME_PREFIX, toTemplateSources } from "./sources.ts";
export { readRouteCatalog, type Setting } from "./route-catalog.ts";
export { type ApiCatalog, candidateVersions, type Resolution, resolveConfig, type ResolvedConfig } from "./resolve.ts";
export { checkStructure } from "./structure.ts";
export type * from "./types.ts";
export { matchesLabels, watchedNamespaces, type WatchSpec, qualifiedResource, watchSpecs } from "./watches.ts";
export { assembleAndCheck } from "./check.ts";
export { readRenamedSettings, settingAt, withAliases } from "./renamed-settings.ts";
export { DECLARATIONS, findSettingRule, withRenamedSettings } from "./setting-rules.ts";
export { type Json, type JsonMap, mergeAll } from "./merge.ts";
export { findRenamedResources } from "./renamed-resources.ts";
export type { CopyComparison } from "./interface/outdated-effects.ts";
