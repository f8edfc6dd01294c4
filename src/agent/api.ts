/**
 * Wire types of the agent's HTTP API, version 1 (docs/development/formats.md#the-agents-api). The JSON names are the contract
 * between controller and agent.
 *
 * A plan is the output of one render: haproxy.cfg, its other files and a description of its backends. An apply is the
 * request that brings a pod to a plan. Its manifest lists the plan's files (the file set) and the runtime API
 * operations for the HAProxy worker process. Files are sent in blocks, which are runs of whole lines identified by
 * their digests.
 */
import type { MissedOp } from "../engine/plan/index.ts";
import type { Op, OpKind } from "../engine/plan/ops.ts";
import type { FileKind } from "../engine/plan/types.ts";

export const API_VERSION = 1;
export const IDENTITY_VERSION = 1;
export const PLAN_SCHEMA_VERSION = 1;

export const LIMITS = {
  applyBodyBytes: 256 * 1024 * 1024,
  files: 32_768,
  planBlobBytes: 8 * 1024 * 1024,
  /** A stored delta counts as at least this, the least space that a file takes on tmpfs. */
  minDeltaBytes: 4096,
  pathBytes: 255,
  opsPerBatch: 1000,
  opBatches: 8,
  /** The batches of `ops` and `op_batches` together. `opBatches` limits `in_place_ops`. */
  manyOpBatches: 40,
  commandLineBytes: 12 * 1024,
  payloadBytes: 12 * 1024,
  waitBudgetMs: 30_000,
  reloadMs: 60_000,
  mapDelRepeat: 64,
} as const;

/**
 * Orders applies, so that an agent can reject a former leader's requests. The epoch increases with each change of
 * leader, and the sequence number with each render. Compared as (epoch, seq).
 */
export interface Token {
  leader_epoch: number;
  render_seq: number;
}

/** The token of a pod that no leader has written to, and of a preload. Leaders' epochs start at 1. */
export const NO_TOKEN: Token = { leader_epoch: 0, render_seq: 0 };

/** The agent keeps its pod unready until a leader has confirmed the files, so they may be sent before their check. */
export const PRELOAD_FEATURE = "preload";

/** The agent stores plans as deltas, and reports a `WorkerRecord`. */
export const RECORD_FEATURE = "worker_record";

/** The last update that changed a worker which waits for a reload. It can contain secrets. */
export interface WorkerRecord {
  /** The plans that the update led from and to. `GET /v1/plan` returns both. */
  base_plan_id: string;
  plan_id: string;
  /** From the manifest's `worker_update`. Absent if the worker ran exactly `base_plan_id` before the update. */
  views?: string;
  /** All other operations of the update ran. */
  missed_ops: MissedOp[];
}

export interface BlockRef {
  digest: string;
  size: number;
}

/**
 * Replace `remove` blocks at `index` of the base by `insert`; indexes refer to the base, ascending, not overlapping.
 */
export interface Splice {
  index: number;
  remove: number;
  insert: BlockRef[];
}

export interface ManifestFile {
  path: string;
  /** SHA-256 over each block's digest (32 raw bytes) followed by its size (uint32, big-endian). */
  digest: string;
  size: number;
  kind: FileKind;
  reload_on_change: boolean;
  /** The file's blocks in order; absent when the agent is known to hold this digest, or when `patch` is given. */
  blocks?: BlockRef[];
  /**
   * Edits to the file with digest `base_digest`. The request part then holds only the inserted blocks' bytes, in order.
   */
  patch?: { base_digest: string; splices: Splice[] };
}

export type ApplyMode = "auto" | "reload" | "revert_lkg";

export interface Manifest {
  identity_version: number;
  plan_id: string;
  plan_schema_version: number;
  token: Token;
  /**
   * Checksum of the plan's file set (plan/tree/set-checksum.ts). In mode `revert_lkg`, that of the last known good set.
   */
  plan_proof?: string;
  /** The plan that the controller expects on the pod; "" if it knows of none. */
  expected_prev_plan_id: string;
  expected_prev_plan_proof?: string;
  expected_prev_token?: Token;
  /** The plan that the worker's runtime state must match for the operations to be safe. */
  expected_worker_ops_plan_id?: string;
  expected_worker_ops_plan_proof?: string;
  /** The controller's ID for the worker's runtime state after `in_place_ops` have run during a pending reload. */
  worker_ops_plan_id?: string;
  worker_ops_plan_proof?: string;
  /** The controller's opaque description of the worker before and after `in_place_ops`, for the `WorkerRecord`. */
  worker_update?: { base_plan_id: string; views: string };
  /** The controller's opaque description of how new the plan's inputs can be, for its successor. */
  input_versions?: string;
  /** The request's part `plan` is a delta from `expected_prev_plan_id`, not a snapshot. */
  plan_is_delta?: boolean;
  /** A plan that passed `haproxy -c`. If it is the applied plan, the agent promotes it to last known good. */
  validated_plan_id?: string;
  validated_plan_proof?: string;
  /** The full file set; paths that are not listed are removed. Absent in the delta form (`changed` and `removed`). */
  files?: ManifestFile[];
  /** Delta form: files that changed against expected_prev_plan_id, and paths to remove. */
  changed?: ManifestFile[];
  removed?: string[];
  /** Removed `general` files without `reload_on_change` stay on disk until a minute after the worker is up to date. */
  keep_removed?: boolean;
  /** In mode `revert_lkg`: the reload waits for the next plan, so that the worker keeps its revocations. */
  keep_worker?: boolean;
  ops: Op[];
  /** The in-place operations: those that also run while a reload is pending, because they do not depend on it. */
  in_place_ops: Op[];
  /** More batches, run in order after `ops`. */
  op_batches?: Op[][];
  /**
   * Opaque digests of the backends and servers (`backend/server`) that the operations add or delete. A deleted one that
   * still drains its connections returns to service if it is added with the digest that it was deleted with.
   */
  definitions?: Record<string, string>;
  /**
   * The backends that `ops` delete keep serving for this long, for requests that were routed to them just before. Their
   * servers then stay until no request waits for one.
   */
  linger_ms?: number;
  /**
   * The version of the worker's list of loaded files that the controller has. It allows `runtime_inventory_delta` in
   * the response.
   */
  inventory_generation?: number;
  mode: ApplyMode;
}

export interface OpResult {
  kind: OpKind;
  ok: boolean;
  output: string;
}

export type AppliedMode = "runtime" | "file_only" | "reload" | "scheduled" | "noop" | "rejected";

/** The plans that a pod has. An empty id is unknown. */
interface PodPlans {
  applied_plan_id: string;
  applied_plan_proof?: string;
  running_plan_id: string;
  running_plan_proof?: string;
  worker_ops_plan_id: string;
  worker_ops_plan_proof?: string;
  lkg_plan_id: string;
  lkg_plan_proof?: string;
  applied_token: Token;
}

export interface ApplyResult extends PodPlans {
  plan_id: string;
  ok: boolean;
  mode: AppliedMode;
  /** As in `AgentState`. */
  applied_plan_recorded?: boolean;
  op_results: OpResult[];
  reload?: {
    performed: boolean;
    ok: boolean;
    worker_pid: number;
    took_ms: number;
    output: string;
    scheduled_at?: string;
  };
  rollback?: { performed: boolean; reloaded: boolean };
  error?: { stage: string; message: string };
  /** Why a reload was needed although no operation was rejected, such as a lost connection or a failed file write. */
  failure?: string;
  /** The set needs a reload because it redefines this backend or server while the old one still has streams. */
  name_in_use?: string;
  /** Set if the reload that this apply waits for was already pending: the agent's reason for it. */
  reload_owed?: string;
  /** The last reload that the agent started itself. Reported once, and never in a `noop` response. */
  own_reload?: OwnReload;
  haproxy?: HaproxyIdentity;
  /** Present only if the worker's loaded files changed since the previous response. */
  runtime_inventory?: RuntimeInventory;
  /** Instead of `runtime_inventory`: the changes since the manifest's `inventory_generation`, in order. */
  runtime_inventory_delta?: { generation: number; changes: InventoryChange[] };
  at: string;
  timing: { stage_ms: number; admit_ms: number; write_ms: number; ops_ms: number; finish_ms: number; total_ms: number };
}

export interface HaproxyIdentity {
  version: string;
  full_version: string;
  worker_pid: number;
  worker_start_time_unix_micros: number;
}

/** A reload that the agent started itself, because the worker differed from the applied plan. */
export interface OwnReload {
  /** RFC 3339. */
  at: string;
  /** The plan that the agent tried to load. */
  plan_id: string;
  /** Names the object that differed, never a value. */
  reason: string;
  ok: boolean;
}

/** The files that the worker has loaded, by manifest path. */
export interface RuntimeInventory {
  generation: number;
  maps: string[];
  /** Pattern files of ACLs that are not also maps. */
  acls: string[];
  certs: string[];
  ca_files: string[];
  crl_files: string[];
  crt_lists: string[];
}

export interface InventoryChange {
  list: "certs" | "ca_files";
  path: string;
  loaded: boolean;
}

export interface AgentState extends PodPlans {
  api_version: number;
  agent_version: string;
  plan_schema_version: number;
  agent_ops: OpKind[];
  features: string[];
  haproxy: HaproxyIdentity | null;
  generation: number;
  /** A snapshot of the applied plan in base64. Omitted if none is stored, or if the query has `plan=0`. */
  applied_plan?: string;
  /** In place of `applied_plan`: an earlier snapshot, and the deltas that lead from it to the applied plan. */
  applied_plan_blobs?: string[];
  applied_plan_stored: boolean;
  /** `GET /v1/plan` can return the applied plan, so the next one may be sent as a delta. */
  applied_plan_recorded?: boolean;
  /** Only if the query has `worker=1`. Absent if no reload is pending, or if the worker's state is unknown. */
  worker_record?: WorkerRecord;
  /** From the last apply that this agent process admitted as a change. */
  input_versions?: string;
  files: Record<string, { digest: string; size: number }>;
  runtime_inventory?: RuntimeInventory;
  reload_pending_at?: string;
  /** Why the agent needs a reload that no apply requested. */
  reload_owed?: string;
  /** The last reload that this agent process started itself. */
  own_reload?: OwnReload;
  pending_deletes: { servers: string[]; backends: string[] };
  last_apply?: ApplyResult;
  invariant_violation?: string;
}

/** A server that is meant to take traffic, but cannot. `GET /v1/servers` returns `{failing: FailingServer[]}`. */
export interface FailingServer {
  backend: string;
  server: string;
  address: string;
  /** `down`: by a health check. `refusing` and `unreachable`: still in the rotation, but connections fail. */
  state: "down" | "ejected" | "refusing" | "unreachable";
}

/** `GET /v1/response-times?backend=NAME` returns `{servers: ServerTime[]}`. The parameter can be repeated. */
export interface ServerTime {
  backend: string;
  server: string;
  /** Since the worker started. */
  responses: number;
  /** The time to the response headers: HAProxy's average of the last 1,024 requests, and the worker's longest. */
  average_ms: number;
  longest_ms: number;
}

/** What a backend's requests got since its previous reading. Counts that are absent are zero. */
export interface Outcome {
  backend: string;
  requests: number;
  /** Responses below 400. */
  successes: number;
  /** 4xx responses. */
  client_errors?: number;
  /** 5xx responses: HAProxy's for lack of a connection or of a usable response, and those of servers and rules. */
  errors?: { connection: number; response: number; other: number };
  /** Absent for TCP. */
  http?: {
    /** The 3xx responses among `successes`. */
    redirects: number;
    /** The time to the response headers: HAProxy's average of the last 1,024 requests, and the worker's longest. */
    average_ms: number;
    longest_ms: number;
  };
  /** The termination states and statuses of the 400 and 5xx responses, such as `sH 504`. */
  endings?: readonly string[];
  /** A bit for each of eight groups of client addresses that got such a response. */
  client_groups?: number;
}

/** Requests of a route that ended in the same way. The fields are those of the access log. */
export interface RouteEnding {
  backend: string;
  server?: string;
  /** The termination state, such as `sH`. */
  state: string;
  /** 0 for a response that broke off after it was counted as a success. */
  status: number;
  grpc_status?: number;
  reason?: string;
  /** One of eight groups of client addresses. Absent if it is unknown. */
  client_group?: number;
  count: number;
}

/** What a route's requests got since its previous reading. */
export interface RouteOutcome {
  route: string;
  /** Responses from pods, other than those in `endings`. */
  successes: number;
  endings?: readonly RouteEnding[];
}

/** Body of the response to `GET /v1/outcomes?after=CURSOR`. */
export interface OutcomeReport {
  cursor: string;
  /** False if the configuration does not note `endings`. */
  has_endings: boolean;
  /** True if the agent and the configuration count by route. */
  has_routes: boolean;
  readings: readonly {
    age_ms: number;
    backends: readonly Outcome[];
    routes?: readonly RouteOutcome[];
    /** The answers to requests that matched no route. */
    unrouted?: readonly RouteEnding[];
  }[];
}

/** Body of a 409 response when the apply comes from a former leader or expects another state than the pod has. */
export interface Conflict extends PodPlans {
  reason: "prev_mismatch" | "stale_epoch" | "unknown_baseline" | "worker_ops_mismatch";
  message: string;
}

/** Body of a 409 response that lists the files whose content the agent needs. */
export interface Missing {
  missing: string[];
}
