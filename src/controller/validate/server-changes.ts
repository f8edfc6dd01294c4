/** Recognizes the renders whose background check can wait. */
import { candidateOf } from "../../../machines/controller/plans/queries.ts";
import type { PlanState } from "../../../machines/controller/plans/state.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import { classifyDifference } from "../plans/structure.ts";

/** Whether the newest render differs from the validated one only in its servers. */
export function haveOnlyServersChanged(state: PlanState, getPlan: (id: string) => RenderPlan | undefined): boolean {
  const { validated } = state;
  const candidate = candidateOf(state);
  if (validated === undefined || candidate === undefined) return false;
  // A changed Kubernetes object counts as a further change, because it is applied only after the check.
  if (candidate.effects.resources.changesSince(validated.effects.resources).length > 0) return false;
  const before = getPlan(validated.planId);
  const after = getPlan(candidate.planId);
  return before !== undefined && after !== undefined && classifyDifference(before, after) === "servers";
}
