/**
 * Builds the apply request, which tells a pod's agent how to get from its known state to a plan. A plan is the output
 * of one render: haproxy.cfg, its other files and a description of its backends. This module does no I/O.
 */
import {
  API_VERSION,
  IDENTITY_VERSION,
  LIMITS,
  NO_TOKEN,
  PLAN_SCHEMA_VERSION,
  RECORD_FEATURE,
} from "../../agent/api.ts";
import type { AgentState, ApplyResult, Manifest, ManifestFile, Token, WorkerRecord } from "../../agent/api.ts";
import { ControllerError } from "../../common/errors.ts";
import { diffPlans, planChecksum, splices, WORKER_BEHIND } from "../../engine/plan/index.ts";
import type { DiffOptions } from "../../engine/plan/index.ts";
import type { Op } from "../../engine/plan/ops.ts";
import type { Block, PlanDiff, PlanFile, RenderPlan } from "../../engine/plan/types.ts";
import type { ApplyPart } from "../agent-port.ts";
import { definitionsBetween, inPlaceChange, type KnownWorker, MAX_OPS_BYTES, partialId } from "./in-place.ts";
import { loadedFiles, type PodInventory } from "./inventory.ts";
import { agentReload, describeReasons } from "../plans/reload-reasons.ts";
import { SharedChanges } from "./shared-changes.ts";

/** With more runtime operations than this, reloading a small configuration is faster. */
export const MAX_OPS = LIMITS.opsPerBatch * LIMITS.opBatches;
/** Loading one backend or file takes HAProxy about as long as this many operations. */
const OPS_PER_LOADED_ITEM = 2;

/**
 * How long a deleted backend keeps serving. A client's HTTP request may have been routed to it just before, and still
 * be waiting for a step such as external authentication.
 */
const LINGER_MS = 1_000;

/** The state that a pod last reported. */
export interface PodState {
  /** The id of the plan whose files are on the pod's disk. */
  readonly applied: string;
  readonly running: string;
  /** Identifies the worker's state after runtime operations; "" from a failed operation until the reload. */
  readonly workerOps: string;
  /** The id of the plan that a rollback returns to. */
  readonly lastGood: string;
  /** The checksums of the applied, worker and last good plans; "" if the agent reported none. */
  readonly checksums: { readonly applied: string; readonly workerOps: string; readonly lastGood: string };
  readonly token: Token;
  /** The reason for a pending reload that the agent itself needs; "" if there is none. */
  readonly pendingReload: string;
  /** The pod has a snapshot of the applied plan. */
  readonly blobStored: boolean;
  /** The pod can describe the applied plan, from a snapshot and any deltas. */
  readonly isRecorded: boolean;
  /** From the last state read. */
  readonly worker: WorkerRecord | undefined;
  readonly haproxyVersion: string;
  /** The agent had not reached HAProxy at the last state read, so it listed only the operations of every version. */
  readonly isProvisional: boolean;
  readonly agentOps: AgentState["agent_ops"];
  /** Set if the agent's version needs the full file set each time, with the reason. */
  readonly skew: string | undefined;
  /** File digests by path, from the last state read. Undefined once an apply has changed the files. */
  readonly files: Readonly<Record<string, { readonly digest: string }>> | undefined;
  readonly loaded: PodInventory | undefined;
}

/** An apply request: its manifest, the file content to upload, and the reasons for a reload. */
export interface Delivery {
  readonly manifest: Manifest;
  readonly parts: readonly ApplyPart[];
  readonly verdict: PlanDiff["verdict"];
  readonly reasons: readonly string[];
  /** The plan that the request is a difference from, if it is one. */
  readonly baseline?: RenderPlan;
  /** The states that the worker may be in after this request, if the reload is deferred. */
  readonly workers?: readonly KnownWorker[];
}

function skewOf({ api_version: version, features }: AgentState): string | undefined {
  if (version !== API_VERSION) return `the agent speaks version ${version} of its API, not ${API_VERSION}`;
  // This is the newest feature that a delta relies on. An agent that has it has all the others.
  return features.includes(RECORD_FEATURE) ? undefined : "the agent is too old for changes without a reload";
}

export const checksumsOf = (response: AgentState | ApplyResult): PodState["checksums"] => ({
  applied: response.applied_plan_proof ?? "",
  workerOps: response.worker_ops_plan_proof ?? "",
  lastGood: response.lkg_plan_proof ?? "",
});

/** Converts the agent's state response. */
export function podStateOf(state: AgentState): PodState {
  const inventory = state.runtime_inventory;
  return {
    applied: state.applied_plan_id,
    running: state.running_plan_id,
    workerOps: state.worker_ops_plan_id,
    lastGood: state.lkg_plan_id,
    checksums: checksumsOf(state),
    token: state.applied_token,
    pendingReload: state.reload_owed ?? "",
    blobStored: state.applied_plan_stored,
    isRecorded: state.applied_plan_recorded === true,
    worker: state.worker_record,
    haproxyVersion: state.haproxy?.version ?? "",
    isProvisional: state.haproxy === null,
    agentOps: state.agent_ops,
    skew: skewOf(state),
    files: state.files,
    loaded: inventory === undefined ? undefined : loadedFiles(inventory),
  };
}

/** Whether the pod has a plan from a leader, as opposed to none or a preloaded one. */
export const isConfigured = ({ applied, token }: PodState): boolean =>
  applied !== "" && token.leader_epoch > NO_TOKEN.leader_epoch;

const toManifestFile = (file: PlanFile): ManifestFile => ({
  path: file.path,
  digest: file.digest,
  size: file.size,
  kind: file.kind,
  reload_on_change: file.reloadOnChange,
});
const blockRefs = (blocks: readonly Block[]): { digest: string; size: number }[] =>
  blocks.map(({ digest, size }) => ({ digest, size }));
const bytesOf = (blocks: readonly Block[]): Uint8Array[] => blocks.map((block) => block.bytes);

const commonFields = (plan: RenderPlan, pod: PodState, token: Token) => ({
  identity_version: IDENTITY_VERSION,
  plan_id: plan.id,
  plan_schema_version: PLAN_SCHEMA_VERSION,
  plan_proof: planChecksum(plan),
  token,
  expected_prev_plan_id: pod.applied,
  expected_prev_plan_proof: pod.checksums.applied,
  expected_prev_token: pod.token,
  ...(pod.loaded !== undefined && { inventory_generation: pod.loaded.generation }),
  in_place_ops: [],
  keep_removed: true,
});

/**
 * Builds a request with the whole file set and a reload. It includes the content only of files that differ on the pod,
 * unless `sendAll` is set.
 */
export function fullDelivery(
  plan: RenderPlan,
  pod: PodState,
  token: Token,
  reasons: readonly string[],
  sendAll = false,
): Delivery {
  const files: ManifestFile[] = [];
  const parts: ApplyPart[] = [];
  for (const [, file] of plan.files.entries()) {
    if (!sendAll && pod.files?.[file.path]?.digest === file.digest) {
      files.push(toManifestFile(file));
      continue;
    }
    files.push({ ...toManifestFile(file), blocks: blockRefs(file.blocks) });
    parts.push({ path: file.path, bytes: bytesOf(file.blocks) });
  }
  return {
    manifest: { ...commonFields(plan, pod, token), files, ops: [], mode: "reload" },
    parts,
    verdict: "reload",
    reasons,
  };
}

function maxOpsFor(plan: RenderPlan): number {
  const reloadCost = OPS_PER_LOADED_ITEM * (plan.backends.size + plan.files.size);
  return Math.min(Math.max(MAX_OPS, reloadCost), LIMITS.opsPerBatch * LIMITS.manyOpBatches);
}

/** The operations and limits that a change of this pod from `plan` may use. */
export const diffOptionsOf = (pod: PodState, plan: RenderPlan): DiffOptions => ({
  haproxyVersion: pod.haproxyVersion,
  agentOps: new Set(pod.agentOps),
  maxOps: maxOpsFor(plan),
  ...(pod.loaded !== undefined && { loaded: pod.loaded }),
});

interface Difference {
  readonly diff: PlanDiff;
  readonly changed: readonly ManifestFile[];
  readonly parts: readonly ApplyPart[];
}

const differences = new SharedChanges<Difference>();
const inPlaceChanges = new SharedChanges<ReturnType<typeof inPlaceChange>>();

function differenceOf(plan: RenderPlan, baseline: RenderPlan, options: DiffOptions): Difference {
  let diff = diffPlans(plan, baseline, options);
  // Operations that do not fit into a manifest need a reload, which the lower limit causes.
  if (diff.ops.length > MAX_OPS && JSON.stringify(diff.ops).length > MAX_OPS_BYTES) {
    diff = diffPlans(plan, baseline, { ...options, maxOps: MAX_OPS });
  }
  const changed: ManifestFile[] = [];
  const parts: ApplyPart[] = [];
  for (const file of diff.changed) {
    const before = baseline.files.get(file.path);
    if (before === undefined || before.blocks.length === 0) {
      changed.push({ ...toManifestFile(file), blocks: blockRefs(file.blocks) });
      parts.push({ path: file.path, bytes: bytesOf(file.blocks) });
      continue;
    }
    const edits = splices(before.blocks, file.blocks);
    changed.push({
      ...toManifestFile(file),
      patch: {
        base_digest: before.digest,
        splices: edits.map(({ index, remove, insert }) => ({ index, remove, insert: blockRefs(insert) })),
      },
    });
    parts.push({ path: file.path, bytes: edits.flatMap(({ insert }) => bytesOf(insert)) });
  }
  return { diff, changed, parts };
}

/**
 * Builds a request with the difference from `baseline`, which must be the pod's applied plan. `known` describes a
 * worker that is behind that plan.
 */
export function deltaDelivery(
  plan: RenderPlan,
  baseline: RenderPlan,
  pod: PodState,
  token: Token,
  known: readonly KnownWorker[] = [],
): Delivery {
  const options = diffOptionsOf(pod, baseline);
  const sharedDifference = (podOptions: DiffOptions): Difference =>
    differences.get(plan, baseline, podOptions, (recorded) => differenceOf(plan, baseline, recorded));
  const { diff, changed, parts } = sharedDifference(options);
  // A worker that is behind the applied plan has a pending or rejected reload. Only a reload can bring it up to date.
  const behindReason = pod.pendingReload === "" ? WORKER_BEHIND : agentReload(pod.pendingReload);
  const isWorkerBehind = pod.workerOps !== pod.applied || pod.worker !== undefined;
  const workerReasons = isWorkerBehind ? [behindReason] : [];
  const needsReload = diff.verdict === "reload" || isWorkerBehind;
  const changeInPlace = (podOptions: DiffOptions): ReturnType<typeof inPlaceChange> =>
    inPlaceChange({
      plan,
      baseline,
      diff: sharedDifference(podOptions).diff,
      options: podOptions,
      workerOps: pod.workerOps,
      known,
    });
  let inPlace: ReturnType<typeof inPlaceChange> | undefined;
  // A worker that already waits for a reload has a state of its own, so it cannot share the other pods' changes.
  if (isWorkerBehind || known.length > 0) inPlace = needsReload ? changeInPlace(options) : undefined;
  else if (needsReload) inPlace = inPlaceChanges.get(plan, baseline, options, changeInPlace);
  const inPlaceOps = inPlace?.ops ?? [];
  const [ops = [], ...batches] = needsReload ? [] : inBatches(diff.ops);
  const dependsOnWorkerState = !needsReload || inPlaceOps.length > 0 || (isWorkerBehind && pod.workerOps !== "");
  const definitions = inPlace?.definitions ?? definitionsBetween(diff.ops, baseline, plan);
  return {
    manifest: {
      ...commonFields(plan, pod, token),
      ...(Object.keys(definitions).length > 0 && { definitions }),
      ...(!needsReload && diff.ops.some(({ kind }) => kind === "backend_del") && { linger_ms: LINGER_MS }),
      // The pending reload may finish before this request arrives. The agent then reports a conflict, which avoids a
      // needless second reload.
      ...(dependsOnWorkerState && {
        expected_worker_ops_plan_id: pod.workerOps,
        expected_worker_ops_plan_proof: pod.checksums.workerOps,
      }),
      ...(inPlaceOps.length > 0 &&
        pod.workerOps !== "" && { worker_ops_plan_id: partialId(plan), worker_ops_plan_proof: planChecksum(plan) }),
      changed: [...changed],
      removed: [...diff.removed],
      ops,
      ...(batches.length > 0 && { op_batches: batches }),
      in_place_ops: [...inPlaceOps],
      mode: needsReload ? "reload" : "auto",
    },
    parts,
    verdict: needsReload ? "reload" : diff.verdict,
    reasons: describeReasons([...diff.reloads, ...workerReasons]),
    baseline,
    workers: inPlace?.workers ?? [],
  };
}

/**
 * @throws ControllerError if the pod's agent would reject the request for its size. The pod keeps its current files.
 */
export function assertWithinLimits({ manifest, parts }: Delivery): void {
  const files = (manifest.files ?? manifest.changed ?? []).length;
  const bytes = parts.flatMap((part) => part.bytes).reduce((sum, block) => sum + block.length, 0);
  if (files <= LIMITS.files && bytes <= LIMITS.applyBodyBytes) return;
  throw new ControllerError(
    `${files} files with ${Math.ceil(bytes / 2 ** 20)} MiB exceed the agent's limit of ${LIMITS.files} files and ` +
      `${LIMITS.applyBodyBytes / 2 ** 20} MiB. Split the routes between several releases.`,
  );
}

function inBatches(ops: readonly Op[]): Op[][] {
  const batches: Op[][] = [];
  for (let at = 0; at < ops.length; at += LIMITS.opsPerBatch) batches.push(ops.slice(at, at + LIMITS.opsPerBatch));
  return batches;
}

/** Builds the request that marks the pod's plan as validated, which makes it the rollback target. */
export function promotion(planId: string, pod: PodState, token: Token): Manifest {
  return {
    identity_version: IDENTITY_VERSION,
    plan_id: planId,
    plan_schema_version: PLAN_SCHEMA_VERSION,
    token,
    expected_prev_plan_id: pod.applied,
    validated_plan_id: planId,
    ...(planId === pod.applied && { validated_plan_proof: pod.checksums.applied }),
    changed: [],
    removed: [],
    ops: [],
    in_place_ops: [],
    mode: "auto",
  };
}

/** Builds the request that rolls the pod back to its last good plan. */
export function reversion(pod: PodState, token: Token): Manifest {
  return {
    identity_version: IDENTITY_VERSION,
    plan_id: pod.lastGood,
    plan_proof: pod.checksums.lastGood,
    plan_schema_version: PLAN_SCHEMA_VERSION,
    token,
    expected_prev_plan_id: pod.applied,
    expected_prev_plan_proof: pod.checksums.applied,
    changed: [],
    removed: [],
    ops: [],
    in_place_ops: [],
    keep_removed: true,
    keep_worker: true,
    mode: "revert_lkg",
  };
}
