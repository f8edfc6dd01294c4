/** Checks an installed release, or the routes of one namespace. */
export { writeBundle } from "./bundle.ts";
export { findLivePage, type LivePage } from "./live-page.ts";
export { Release } from "./release.ts";
export { diagnose, formatReport, type Report } from "./report.ts";
export { diagnoseNamespace } from "./namespace.ts";
