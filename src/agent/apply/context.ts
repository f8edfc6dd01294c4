/**
 * The state of one apply request, and the builders of the apply and state response bodies. An apply is a request from
 * the controller that updates the pod's HAProxy files and runtime state.
 */
import type { OpOutcome, ReloadVerdict, WorkerInfo } from "../../adapters/haproxy/index.ts";
import type { Op } from "../../engine/plan/ops.ts";
import type { AgentState, AppliedMode, ApplyResult, HaproxyIdentity, Manifest, OwnReload } from "../api.ts";
import { API_VERSION, PLAN_SCHEMA_VERSION, PRELOAD_FEATURE } from "../api.ts";
import type { ApplyAction } from "./fencing.ts";
import type { StateStore } from "../state/state-store.ts";
import { inventoryView } from "../worker/inventory.ts";
import type { EntryRecord } from "../state/journal.ts";
import type { Rejection } from "../reload/rejection-cache.ts";
import { recoveryReason } from "../state/model.ts";
import { identitiesOf } from "../state/plan-checksums.ts";
import { AGENT_OPS_30, agentOpsForVersion, FEATURES } from "../capabilities.ts";
import type { Part, StagedSet } from "./staging.ts";

export interface AgentResponse {
  readonly status: number;
  readonly body: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface ApplyContext {
  readonly id: number;
  readonly manifest: Manifest;
  readonly parts: ReadonlyMap<string, Part>;
  readonly planBlob: Part | undefined;
  readonly respond: (response: AgentResponse) => void;
  /** Arrival time in milliseconds, from the monotonic clock. */
  readonly received: number;
  readonly marks: { staged: number; admitted: number; written: number; operated: number };
  way?: ApplyAction;
  set?: StagedSet;
  entry?: EntryRecord;
  /** Why a reload is needed although no operation was rejected. */
  failure?: string;
  /** A server or backend that the operations add, while an old one of the same name still drains its connections. */
  nameInUse?: string | undefined;
  /** True once the agent's in-memory state includes this request's files. */
  taken?: boolean;
  ops: readonly Op[];
  outcomes: readonly OpOutcome[];
  verdict?: ReloadVerdict & { readonly tookMs: number };
  rolledBack?: { readonly reloaded: boolean };
  /** Set if HAProxy recently rejected the same files, so no reload was attempted. */
  knownBad?: Rejection;
}

export function haproxyIdentity(info: WorkerInfo): HaproxyIdentity {
  return {
    version: info.version,
    full_version: info.fullVersion,
    worker_pid: info.pid,
    worker_start_time_unix_micros: info.startMicros,
  };
}

export function resultOf(
  store: StateStore,
  context: ApplyContext,
  mode: AppliedMode,
  times: { readonly now: number; readonly at: number },
  error?: { readonly stage: string; readonly message: string },
  scheduledAt?: number,
): ApplyResult {
  const { model } = store;
  const { marks, received } = context;
  const round = (value: number): number => Math.max(0, Math.round(value * 1000) / 1000);
  const result: ApplyResult = {
    plan_id: context.manifest.plan_id,
    ok: error === undefined,
    mode,
    ...identitiesOf(model, store.tree),
    applied_token: model.token,
    op_results: context.outcomes.map(({ ok, output }, i) => ({ kind: context.ops[i]!.kind, ok, output })),
    at: new Date(times.at).toISOString(),
    timing: {
      stage_ms: round(marks.staged - received),
      admit_ms: round(marks.admitted - marks.staged),
      write_ms: round(marks.written - marks.admitted),
      ops_ms: round(marks.operated - marks.written),
      finish_ms: round(times.now - marks.operated),
      total_ms: round(times.now - received),
    },
  };
  if (error !== undefined) result.error = error;
  if (context.failure !== undefined) result.failure = context.failure;
  if (context.nameInUse !== undefined) result.name_in_use = context.nameInUse;
  const reloadReason = mode === "scheduled" ? recoveryReason(model) : undefined;
  if (reloadReason !== undefined) result.reload_owed = reloadReason;
  const info = store.session?.info;
  if (info !== undefined) result.haproxy = haproxyIdentity(info);
  if (context.verdict !== undefined) {
    const { ok, output, tookMs } = context.verdict;
    result.reload = { performed: true, ok, worker_pid: info?.pid ?? 0, took_ms: round(tookMs), output };
  } else if (context.knownBad !== undefined) {
    const { output } = context.knownBad;
    result.reload = { performed: false, ok: false, worker_pid: info?.pid ?? 0, took_ms: 0, output };
  } else if (scheduledAt !== undefined) {
    result.reload = {
      performed: false,
      ok: true,
      worker_pid: info?.pid ?? 0,
      took_ms: 0,
      output: "",
      scheduled_at: new Date(scheduledAt).toISOString(),
    };
  }
  if (context.rolledBack !== undefined) result.rollback = { performed: true, reloaded: context.rolledBack.reloaded };
  return result;
}

export interface StateExtras {
  readonly agentVersion: string;
  readonly allowsPreload: boolean;
  readonly appliedPlan: Buffer | undefined;
  readonly appliedPlanBlobs: readonly Buffer[];
  readonly planStored: boolean;
  readonly planRecorded: boolean;
  readonly includesWorker: boolean;
  readonly violation: string | undefined;
  readonly reloadPendingAt: number | undefined;
  readonly ownReload: OwnReload | undefined;
}

export function stateOf(store: StateStore, extras: StateExtras): AgentState {
  const { model, inventory } = store;
  const info = store.session?.info;
  const files: AgentState["files"] = {};
  for (const file of model.files.values()) files[file.path] = { digest: file.digest, size: file.size };
  const state: AgentState = {
    api_version: API_VERSION,
    agent_version: extras.agentVersion,
    plan_schema_version: PLAN_SCHEMA_VERSION,
    agent_ops: [...(info === undefined ? AGENT_OPS_30 : agentOpsForVersion(info.version))],
    features: [...FEATURES, ...(extras.allowsPreload ? [PRELOAD_FEATURE] : [])],
    haproxy: info === undefined ? null : haproxyIdentity(info),
    generation: model.generation,
    ...identitiesOf(model, store.tree),
    // Files that were modified outside the agent no longer match any plan.
    ...(store.suspect && { applied_plan_id: "", applied_plan_proof: "" }),
    applied_token: model.token,
    applied_plan_stored: extras.planStored,
    applied_plan_recorded: extras.planRecorded,
    files,
    runtime_inventory: inventoryView(store.options.baseDir, inventory),
    pending_deletes: { servers: [...model.pendingServers], backends: [...model.pendingBackends] },
  };
  if (extras.appliedPlan !== undefined) state.applied_plan = extras.appliedPlan.toString("base64");
  if (extras.appliedPlanBlobs.length > 0) {
    state.applied_plan_blobs = extras.appliedPlanBlobs.map((blob) => blob.toString("base64"));
  }
  if (extras.includesWorker && model.workerRecord !== undefined) state.worker_record = model.workerRecord;
  if (extras.reloadPendingAt !== undefined) state.reload_pending_at = new Date(extras.reloadPendingAt).toISOString();
  const reloadReason = recoveryReason(model);
  if (reloadReason !== undefined) state.reload_owed = reloadReason;
  if (extras.ownReload !== undefined) state.own_reload = extras.ownReload;
  if (store.inputVersions !== undefined) state.input_versions = store.inputVersions;
  if (store.lastApply !== undefined) state.last_apply = store.lastApply;
  if (extras.violation !== undefined) state.invariant_violation = extras.violation;
  return state;
}
