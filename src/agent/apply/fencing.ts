/**
 * Fencing: rejects an update from a former leader, or one that was computed for other files or another worker state
 * than the pod has. It compares the request's manifest with the model, which is the agent's in-memory state.
 */
import type { Conflict, Manifest, Token } from "../api.ts";
import type { Model } from "../state/model.ts";
import { identitiesOf, checksumOf } from "../state/plan-checksums.ts";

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
  const reject = (reason: Conflict["reason"], message: string): FenceVerdict => ({
    ok: false,
    conflict: conflictOf(model, view, reason, message),
  });
  const { token } = manifest;
  if (token.leader_epoch < model.maxEpoch) {
    return reject("stale_epoch", `epoch ${token.leader_epoch} is stale; the current epoch is ${model.maxEpoch}`);
  }
  const current = model.planId;
  if (manifest.mode === "revert_lkg") {
    if (view.lkgPlanId === "") return reject("unknown_baseline", "there is no last known good set");
    if (manifest.expected_prev_plan_id !== current) return reject("prev_mismatch", `the pod holds ${name(current)}`);
    if (isOther(manifest.plan_proof, view.lkgChecksum)) {
      return reject("prev_mismatch", "the last known good set is not the expected one");
    }
    return { ok: true, way: view.lkgPlanId === current && model.pendingReload === null ? "noop" : "revert" };
  }
  const settled = model.pendingReload === null && model.runningPlanId === current && model.workerOpsPlanId === current;
  const full = manifest.files !== undefined;
  if (current !== "" && manifest.plan_id === current && (settled || manifest.mode === "auto")) {
    if (!isOther(manifest.plan_proof, checksumOf(model, current))) return { ok: true, way: "noop" };
    if (!(full && manifest.mode === "reload")) {
      return reject(
        "unknown_baseline",
        `the pod's files do not match ${name(current)}: send the full set with mode reload`,
      );
    }
  }
  if (token.leader_epoch === model.token.leader_epoch && compareTokens(token, model.token) < 0) {
    return reject("prev_mismatch", `render ${token.render_seq} is older than the applied ${model.token.render_seq}`);
  }
  if (current === "" && !(full && manifest.mode === "reload")) {
    return reject("unknown_baseline", "the pod's plan is unknown: send the full set with mode reload");
  }
  if (manifest.expected_prev_plan_id !== current) {
    return reject("prev_mismatch", `the pod holds ${name(current)}, not ${name(manifest.expected_prev_plan_id)}`);
  }
  if (isOther(manifest.expected_prev_plan_proof, checksumOf(model, current))) {
    return reject("prev_mismatch", `the pod's files do not match ${name(current)}`);
  }
  const expected = manifest.expected_prev_token;
  if (expected !== undefined && compareTokens(expected, model.token) !== 0) {
    return reject("prev_mismatch", "the pod's plan was applied with another token");
  }
  if (manifest.mode === "reload") {
    // The controller read the state during a reload that has since finished. A new diff may need no reload.
    const expectedPlanId = manifest.expected_worker_ops_plan_id ?? current;
    if (!full && settled && expectedPlanId !== current) {
      return reject("worker_ops_mismatch", `the worker runs ${name(current)} by now, not ${name(expectedPlanId)}`);
    }
    return { ok: true, way: "reload" };
  }
  const hasOps = [manifest.ops, manifest.in_place_ops, ...(manifest.op_batches ?? [])].some((ops) => ops.length > 0);
  const baseline = manifest.expected_worker_ops_plan_id ?? (hasOps ? current : undefined);
  const baselineChecksum = checksumOf(model, model.workerOpsPlanId);
  if (baseline !== undefined && isOther(manifest.expected_worker_ops_plan_proof, baselineChecksum)) {
    return reject("worker_ops_mismatch", `the worker's runtime state does not match ${name(model.workerOpsPlanId)}`);
  }
  if (baseline !== undefined && baseline !== model.workerOpsPlanId) {
    return reject(
      "worker_ops_mismatch",
      `the worker's runtime state is ${name(model.workerOpsPlanId)}, not ${name(baseline)}`,
    );
  }
  if (model.pendingReload !== null) return { ok: true, way: "scheduled" };
  return { ok: true, way: hasOps ? "runtime" : "file_only" };
}

/** True if both checksums are known and differ. */
function isOther(given: string | undefined, held: string): boolean {
  return given !== undefined && given !== "" && held !== "" && given !== held;
}

function name(planId: string): string {
  return planId === "" ? "no known plan" : planId.slice(0, 12);
}
