/** The validating admission webhook. See docs/guides/admission.md. */
export { AdmissionMetrics } from "./metrics.ts";
export { findWatches } from "./proposal.ts";
export { reviewBatch } from "./review.ts";
export { type WebhookOptions, WebhookServer } from "./server.ts";
export type { ReviewScope } from "./trial.ts";
export type * from "./types.ts";
