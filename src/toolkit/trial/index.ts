/** Tries an upgrade on one additional HAProxy pod. */
export type { TrialPlan } from "./plan.ts";
export { runTrial } from "./run-trial.ts";
