/** Checks an installed release. */
export { writeBundle } from "./bundle.ts";
export { findLivePage, type LivePage } from "./live-page.ts";
export { Release } from "./release.ts";
export { diagnose, formatReport } from "./report.ts";
