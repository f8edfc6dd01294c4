/**
 * Fencing: rejects an update from a former leader, or one that was computed for other files or another worker state
 * than the pod has. It compares the request's manifest with the model, which is the agent's in-memory state.
 */
import type { Conflict, Manifest, Token } from "../api.ts";
import type { Model } from "../state/model.ts";
import { identitiesOf, checksumOf } from "../state/plan-checksums.ts";

/** Identifies the last known good (LKG) set of files, which a revert restores. */
export interface FenceView {
  readonly lkgPlanId: string;
  readonly lkgChecksum: string;
}

/** How an accepted manifest is applied. `noop` means that the plan is already applied. */
export type ApplyAction = "noop" | "runtime" | "file_only" | "reload" | "scheduled" | "revert";

export type FenceVerdict =
  | { readonly ok: true; readonly way: ApplyAction }
  | { readonly ok: false; readonly conflict: Conflict };

export function conflictOf(model: Model, view: FenceView, reason: Conflict["reason"], message: string): Conflict {
  return {
    reason,
    message,
    ...identitiesOf(model, view),
    applied_token: model.token,
  };
}

/** Negative when `a` is older than `b`. */
export function compareTokens(a: Token, b: Token): number {
  return a.leader_epoch - b.leader_epoch || a.render_seq - b.render_seq;
}

/**
 * Accepts or rejects a manifest. The order of the checks matters: a stale leader must get `stale_epoch` whatever else
 * is wrong, and a repeated apply must succeed although its expected previous plan is outdated.
 */
export function admit(model: Model, manifest: Manifest, view: FenceView): FenceVerdict {
  const decision = decide(model, manifest, view);
  if (typeof decision === "string") return { ok: true, way: decision };
  return { ok: false, conflict: conflictOf(model, view, decision.reason, decision.message) };
}

type Rejection = Pick<Conflict, "reason" | "message">;
type Decision = ApplyAction | Rejection;

const reject = (reason: Conflict["reason"], message: string): Rejection => ({ reason, message });

function decide(model: Model, manifest: Manifest, view: FenceView): Decision {
  const epoch = manifest.token.leader_epoch;
  if (epoch < model.maxEpoch) {
    return reject("stale_epoch", `epoch ${epoch} is stale; the current epoch is ${model.maxEpoch}`);
  }
  if (manifest.mode === "revert_lkg") return decideRevert(model, manifest, view);
  if (isRepeatedApply(model, manifest)) {
    if (!checksumsDiffer(manifest.plan_proof, checksumOf(model, model.planId))) return "noop";
    if (!isFullReload(manifest)) {
      return reject(
        "unknown_baseline",
        `the pod's files do not match ${describePlan(model.planId)}: send the full set with mode reload`,
      );
    }
  }
  const rejection = checkPreviousPlan(model, manifest);
  if (rejection !== undefined) return rejection;
  return manifest.mode === "reload" ? decideReload(model, manifest) : decideRuntimeUpdate(model, manifest);
}

function decideRevert(model: Model, manifest: Manifest, view: FenceView): Decision {
  if (view.lkgPlanId === "") return reject("unknown_baseline", "there is no last good configuration");
  if (manifest.expected_prev_plan_id !== model.planId) {
    return reject("prev_mismatch", `the pod holds ${describePlan(model.planId)}`);
  }
  if (checksumsDiffer(manifest.plan_proof, view.lkgChecksum)) {
    return reject("prev_mismatch", "the last good configuration is not the expected one");
  }
  const isReverted = view.lkgPlanId === model.planId && model.pendingReload === null;
  return isReverted ? "noop" : "revert";
}

/** Checks that the manifest is no older than the applied plan, and was computed from that plan's files. */
function checkPreviousPlan(model: Model, manifest: Manifest): Rejection | undefined {
  const { token, expected_prev_token: expectedToken } = manifest;
  const isSameLeader = token.leader_epoch === model.token.leader_epoch;
  if (isSameLeader && compareTokens(token, model.token) < 0) {
    return reject("prev_mismatch", `render ${token.render_seq} is older than the applied ${model.token.render_seq}`);
  }
  if (model.planId === "" && !isFullReload(manifest)) {
    return reject("unknown_baseline", "the pod's plan is unknown: send the full set with mode reload");
  }
  if (manifest.expected_prev_plan_id !== model.planId) {
    return reject(
      "prev_mismatch",
      `the pod holds ${describePlan(model.planId)}, not ${describePlan(manifest.expected_prev_plan_id)}`,
    );
  }
  if (checksumsDiffer(manifest.expected_prev_plan_proof, checksumOf(model, model.planId))) {
    return reject("prev_mismatch", `the pod's files do not match ${describePlan(model.planId)}`);
  }
  if (expectedToken !== undefined && compareTokens(expectedToken, model.token) !== 0) {
    return reject("prev_mismatch", "the pod's plan was applied with another token");
  }
  return undefined;
}

function decideReload(model: Model, manifest: Manifest): Decision {
  const expectedPlanId = manifest.expected_worker_ops_plan_id ?? model.planId;
  const hasReloadedMeanwhile = isWorkerUpToDate(model) && expectedPlanId !== model.planId;
  // Make the controller compute a new diff against the new worker, because that diff may need no reload.
  if (hasReloadedMeanwhile && !isFullReload(manifest)) {
    return reject(
      "worker_ops_mismatch",
      `the worker runs ${describePlan(model.planId)} by now, not ${describePlan(expectedPlanId)}`,
    );
  }
  return "reload";
}

/** Runtime operations are valid only for the worker state that they were computed from. */
function decideRuntimeUpdate(model: Model, manifest: Manifest): Decision {
  const hasOps = [manifest.ops, manifest.in_place_ops, ...(manifest.op_batches ?? [])].some((ops) => ops.length > 0);
  const expectedPlanId = manifest.expected_worker_ops_plan_id ?? (hasOps ? model.planId : undefined);
  if (expectedPlanId !== undefined) {
    const workerPlanId = model.workerOpsPlanId;
    if (checksumsDiffer(manifest.expected_worker_ops_plan_proof, checksumOf(model, workerPlanId))) {
      return reject("worker_ops_mismatch", `the worker's runtime state does not match ${describePlan(workerPlanId)}`);
    }
    if (expectedPlanId !== workerPlanId) {
      return reject(
        "worker_ops_mismatch",
        `the worker's runtime state is ${describePlan(workerPlanId)}, not ${describePlan(expectedPlanId)}`,
      );
    }
  }
  if (model.pendingReload !== null) return "scheduled";
  return hasOps ? "runtime" : "file_only";
}

/** A request to reload the applied plan is no repetition as long as the worker does not run that plan. */
function isRepeatedApply(model: Model, manifest: Manifest): boolean {
  const isAppliedPlan = model.planId !== "" && manifest.plan_id === model.planId;
  return isAppliedPlan && (manifest.mode === "auto" || isWorkerUpToDate(model));
}

function isWorkerUpToDate({ planId, pendingReload, runningPlanId, workerOpsPlanId }: Model): boolean {
  return pendingReload === null && runningPlanId === planId && workerOpsPlanId === planId;
}

/** Such a manifest lists every file and starts a new worker, so it can repair a pod whose files are unknown. */
function isFullReload(manifest: Manifest): boolean {
  return manifest.files !== undefined && manifest.mode === "reload";
}

/** False if either checksum is unknown. */
function checksumsDiffer(expected: string | undefined, actual: string): boolean {
  return expected !== undefined && expected !== "" && actual !== "" && expected !== actual;
}

function describePlan(planId: string): string {
  return planId === "" ? "no known plan" : planId.slice(0, 12);
}
