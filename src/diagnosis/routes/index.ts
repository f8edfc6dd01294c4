/** The data of the live page's Routes view, and of the alerts that follow from it. */
export { findProblems } from "../health/problems.ts";
export { LiveRoutes } from "./live-routes.ts";
export { buildTable, type Row } from "./table.ts";
export type { WarningSources } from "./warnings.ts";
export { partialOutcome } from "./partial-result.ts";
