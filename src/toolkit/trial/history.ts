/** Decides from the installed release and earlier trials whether a release is tried at all. It does no I/O. */
import { hash } from "node:crypto";
import type { TrialResult } from "../../../machines/trial/trial.ts";
import type { ReleaseSummary, TrialPlan } from "./plan.ts";

/** The data of the result's ConfigMap. Releases are named by their digests. */
export interface History {
  readonly result?: string;
  readonly message?: string;
  /** The release that the result is about. */
  readonly release?: string;
  /** The newest release that is known to have served, and the one before it. */
  readonly current?: string;
  readonly previous?: string;
  /** The last withdrawn attempt, and its message. */
  readonly withdrawn?: string;
  readonly withdrawnMessage?: string;
}

/** Another attempt or other expectations can have another result. */
const identifyAttempt = ({ release, attempt, expect }: TrialPlan): string =>
  hash("sha256", JSON.stringify([release.digest, attempt, expect])).slice(0, 16);

export const skipped = (message: string): TrialResult => ({ result: "Skipped", message });

export function noteServing(history: History, { digest }: ReleaseSummary): History {
  return history.current === digest ? history : { ...history, current: digest, previous: history.current ?? "" };
}

export function noteResult(history: History, plan: TrialPlan, { result, message }: TrialResult): History {
  const { digest } = plan.release;
  // Argo CD runs the hook at each sync. That must not replace the result of the release's real trial.
  if (result === "Skipped" && history.release === digest && history.current === digest) return history;
  const noted = { ...history, result, message, release: digest };
  // The release that a revert leaves is no way back, so it gets a trial if it comes again.
  if (history.previous === digest) return { ...noted, current: digest, previous: "" };
  const isNewWithdrawal = result === "Withdrawn" && history.withdrawn !== identifyAttempt(plan);
  return isNewWithdrawal ? { ...noted, withdrawn: identifyAttempt(plan), withdrawnMessage: message } : noted;
}

/** Undefined if the release needs a trial and can have one. `installed` has a ready pod. */
export function decideWithoutTrial(
  plan: TrialPlan,
  installed: ReleaseSummary,
  history: History,
): TrialResult | undefined {
  const { digest, needs } = plan.release;
  if (digest === installed.digest) return skipped("Neither the configuration nor the HAProxy pods change.");
  if (digest === history.previous) return skipped("The upgrade returns to the previous release that served.");
  if (history.withdrawn === identifyAttempt(plan)) {
    const advice = "This release has been withdrawn before. To try it again, raise trial.attempt.";
    return { result: "Withdrawn", message: `${advice}\n${history.withdrawnMessage}` };
  }
  const changed = Object.keys(needs).filter((name) => needs[name] !== installed.needs[name]);
  const obstacle = changed.length > 0 ? `it changes ${changed.join(" and ")}` : plan.obstacle;
  return obstacle === "" ? undefined : untriable(obstacle);
}

export const untriable = (obstacle: string): TrialResult => ({
  result: "Inconclusive",
  message: `This release cannot be tried, because ${obstacle}.`,
});
