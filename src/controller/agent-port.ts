/**
 * The part of the agent's HTTP API that the controller uses. `deploy/agents/connection.ts` implements it, and tests use
 * fakes. An apply is the request that updates a pod to a plan, which is the output of one render.
 */
import type {
  AgentState,
  ApplyResult,
  Conflict,
  FailingServer,
  Manifest,
  OutcomeReport,
  ServerTime,
} from "../agent/api.ts";

export type ApplyAnswer =
  | { readonly kind: "result"; readonly result: ApplyResult }
  | { readonly kind: "conflict"; readonly conflict: Conflict }
  | { readonly kind: "missing"; readonly missing: readonly string[] };

/** The content of one file in an apply, as chunks that are sent without being concatenated. */
export interface ApplyPart {
  readonly path: string;
  readonly bytes: readonly Uint8Array[];
}

export interface AgentPort {
  /** `verify` re-hashes the pod's files; `plan` asks for its plan's snapshot, and `worker` for its worker's record. */
  state(
    options: { readonly verify: boolean; readonly plan: boolean; readonly worker?: boolean },
    signal: AbortSignal,
  ): Promise<AgentState>;
  /** The pod stores `blob`, the serialized plan, if it accepts the apply. */
  apply(manifest: Manifest, parts: readonly ApplyPart[], signal: AbortSignal, blob?: Uint8Array): Promise<ApplyAnswer>;
  /** Resolves to false if the pod has no use for this plan any more. The caller reuses the blob's memory afterwards. */
  storePlan(planId: string, blob: Uint8Array, signal: AbortSignal): Promise<boolean>;
  /** A snapshot and the deltas that lead from it to this plan. Empty if the pod does not have it. */
  readPlan(planId: string, signal: AbortSignal): Promise<Buffer[]>;
  failingServers(signal: AbortSignal): Promise<readonly FailingServer[]>;
  /** `cursor` is that of the previous report, or "". */
  outcomes(cursor: string, signal: AbortSignal): Promise<OutcomeReport>;
  responseTimes(backends: readonly string[], signal: AbortSignal): Promise<readonly ServerTime[]>;
  /** Returns and forgets the ids of the key sets in which HAProxy has missed a key. */
  takeRefreshRequests(signal: AbortSignal): Promise<readonly string[]>;
  /** Closes all connections, which fails their requests. Later requests open new ones. */
  dropConnections(): void;
  close(): Promise<void>;
}

/** Opens a connection to the agent at `address` (`host:port`). */
export type AgentConnect = (address: string) => AgentPort;
