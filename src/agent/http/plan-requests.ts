/** Handles `/v1/plan`, where the controller stores and reads its plans. */
import { AgentRequestError } from "../../common/errors.ts";
import type { AgentResponse } from "../apply/context.ts";
import { checksumOf } from "../state/plan-checksums.ts";
import type { PlanStore } from "../state/plan-store.ts";
import type { StateStore } from "../state/state-store.ts";

/**
 * Stores a snapshot if, both before and after the upload, it is of the applied plan or deltas lead from it to that plan.
 */
export async function storePlan(
  store: StateStore,
  plans: PlanStore,
  plan: { readonly id: string; readonly proof: string },
  blob: AsyncIterable<Uint8Array>,
): Promise<AgentResponse> {
  const checksum = (): string => checksumOf(store.model, store.model.planId);
  const isApplied = (): boolean => plan.id === store.model.planId && (plan.proof === "" || plan.proof === checksum());
  const isWanted = (): boolean => isApplied() || plans.derivesFrom(store.model.planId, plan.id);
  if (plan.id === "" || !isWanted()) {
    // Drain the body without storing it, so that the size and time limits still produce their errors.
    for await (const _ of blob);
    if (plan.id === "") throw new AgentRequestError("plan_id is missing");
  } else if (await plans.store(plan.id, blob, isWanted)) {
    return { status: 200, body: { plan_id: plan.id, proof: checksumOf(store.model, plan.id) } };
  }
  return { status: 409, body: { applied_plan_id: store.model.planId, applied_plan_proof: checksum() } };
}

export function readPlan(plans: PlanStore, planId: string): AgentResponse {
  const blobs = plans.readChain(planId).map((blob) => blob.toString("base64"));
  if (blobs.length === 0) return { status: 404, body: { error: "no plan with this plan_id is stored" } };
  return { status: 200, body: { blobs } };
}
