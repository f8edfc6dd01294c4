/** What the agent can prove of plans: the sum over the files it holds, and those of sets that its worker still speaks of. */
import { type IndexedFile, checksumOfFiles } from "./file-index.ts";

/** The part of the model that proofs are about. */
interface ChecksumSource {
  readonly planId: string;
  readonly runningPlanId: string;
  readonly workerOpsPlanId: string;
  readonly files: ReadonlyMap<string, IndexedFile>;
  /** Proofs of those of the two that are not the applied plan. */
  readonly checksums: Map<string, string>;
}

/** The proof of the plan that the model calls by this id; "" where it is not known. */
export function checksumOf(model: ChecksumSource, planId: string): string {
  if (planId === "") return "";
  if (planId !== model.planId) return model.checksums.get(planId) ?? "";
  return checksumOfFiles(model.files);
}

/** Before the applied plan changes although the worker stays with it: its proof is kept as long as the worker does. */
export function keepChecksums(model: ChecksumSource): void {
  const referenced = new Set([model.runningPlanId, model.workerOpsPlanId]);
  for (const planId of model.checksums.keys()) if (!referenced.has(planId)) model.checksums.delete(planId);
  if (referenced.has(model.planId) && model.planId !== "")
    model.checksums.set(model.planId, checksumOf(model, model.planId));
}

/** The identities as answers tell them. */
export function identitiesOf(model: ChecksumSource, lkg: { readonly lkgPlanId: string; readonly lkgChecksum: string }) {
  return {
    applied_plan_id: model.planId,
    applied_plan_proof: checksumOf(model, model.planId),
    running_plan_id: model.runningPlanId,
    running_plan_proof: checksumOf(model, model.runningPlanId),
    worker_ops_plan_id: model.workerOpsPlanId,
    worker_ops_plan_proof: checksumOf(model, model.workerOpsPlanId),
    lkg_plan_id: lkg.lkgPlanId,
    lkg_plan_proof: lkg.lkgChecksum,
  };
}
