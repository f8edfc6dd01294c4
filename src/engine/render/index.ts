/**
 * The render service: turns templates and a snapshot of the watched objects into a plan, which holds haproxy.cfg, its
 * other files, and their structure.
 */
export { createRenderService, type RenderServiceOptions } from "./service.ts";
export type { RenderSpec, SettingOrigin } from "./compile/spec.ts";
export { providedFamilies } from "./globals/reference/families.ts";
export { resourceTypes } from "./compile/resource-types.ts";
export type * from "./types.ts";

export { type Answer, type ClientList, type MergedList, mergeList } from "./globals/client-list.ts";
export { type DeployedState, deployedStateFromPlan, deployedStateFromText } from "./globals/deployed-state.ts";
export { type HttpBody, type HttpRequest, isStored, redactUrl } from "./globals/http-request.ts";
export { sanitizeName } from "./globals/path-resolver.ts";
export { type CheckPlan, compileConfiguration, dryRun } from "./pipeline.ts";
export { previewTemplate } from "./compile/preview.ts";
export { eventKeyPrefix } from "./effects/effect-index.ts";
export {
  describeErrorOrigin,
  type ErrorOrigin,
  type ExplainedFile,
  findErrorOrigins,
  traceOrigins,
} from "./line-origins.ts";
export { type MapKey, type PreviousMaps } from "./globals/previous-maps.ts";
