/**
 * File set checksums (`*_proof` in the API) of the applied plan and of the older plans that the worker still runs. A
 * plan is the output of one render: haproxy.cfg, its other files and a description of its backends.
 */
import { type IndexedFile, checksumOfFiles } from "./file-index.ts";

/** The model fields that the checksums depend on. */
interface ChecksumSource {
  readonly planId: string;
  readonly runningPlanId: string;
  readonly workerOpsPlanId: string;
  readonly files: ReadonlyMap<string, IndexedFile>;
  /** Checksums of `runningPlanId` and `workerOpsPlanId`, where they differ from the applied plan. */
  readonly checksums: Map<string, string>;
}

/** The file set checksum of a plan; "" if it is unknown. */
export function checksumOf(model: ChecksumSource, planId: string): string {
  if (planId === "") return "";
  if (planId !== model.planId) return model.checksums.get(planId) ?? "";
  return checksumOfFiles(model.files);
}

/**
 * Saves the applied plan's checksum if the worker still runs that plan, and drops unused checksums. Call before the
 * applied plan changes.
 */
export function keepChecksums(model: ChecksumSource): void {
  const referenced = new Set([model.runningPlanId, model.workerOpsPlanId]);
  for (const planId of model.checksums.keys()) if (!referenced.has(planId)) model.checksums.delete(planId);
  if (referenced.has(model.planId) && model.planId !== "") {
    model.checksums.set(model.planId, checksumOf(model, model.planId));
  }
}

/** The plan IDs and checksums that API responses report. */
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
