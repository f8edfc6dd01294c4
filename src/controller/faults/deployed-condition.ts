/** Derives the configuration's `Deployed` condition. It names no plan, so routes and endpoints change without a write. */
import { laggingPods, readyPods } from "../../../machines/controller/plans/queries.ts";
import type { PlanState } from "../../../machines/controller/plans/state.ts";
import type { Condition } from "../../engine/config/index.ts";

export type ConditionValue = Pick<Condition, "status" | "reason" | "message">;

const MAX_NAMED = 5;
const PENDING: ConditionValue = {
  status: "Unknown",
  reason: "Pending",
  message: "Waiting for the HAProxy pods to load the configuration",
};
const NO_PODS: ConditionValue = { status: "Unknown", reason: "NoPods", message: "No HAProxy pod is ready" };

/** `iteration` is the number of the active configuration, and `now` is in monotonic milliseconds. */
export function describeRollout(plans: PlanState, iteration: number, now: number): ConditionValue {
  const stuck = laggingPods(plans, now).filter((name) => {
    const pod = plans.pods.get(name);
    const awaitsReload = pod !== undefined && pod.error === undefined && pod.applied !== pod.serving;
    return !awaitsReload;
  });
  if (stuck.length > 0) {
    const more = stuck.length > MAX_NAMED ? ` and ${stuck.length - MAX_NAMED} more` : "";
    const message = `Changes do not reach ${stuck.slice(0, MAX_NAMED).join(", ")}${more}. The Event PodLagging has the cause`;
    return { status: "False", reason: "PodLagging", message };
  }
  if (plans.desired === undefined) return PENDING;
  if (readyPods(plans).length === 0) return NO_PODS;
  if ((plans.enforced?.iteration ?? -1) < iteration) return PENDING;
  return { status: "True", reason: "Deployed", message: "Every ready HAProxy pod has loaded the configuration" };
}

/** A generation's result stands until there is another, so that a failover neither hides a fault nor causes a write. */
export const keepWhilePending = (
  value: ConditionValue,
  live: Condition | undefined,
  generation: number,
): ConditionValue => (value === PENDING && live?.observedGeneration === generation ? live : value);
