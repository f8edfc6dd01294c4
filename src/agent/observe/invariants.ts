/**
 * Checks an apply's response against the state observed before and after it, independently of the apply code. An apply
 * is a request from the controller that updates the pod's HAProxy files and runtime state.
 */
import type { WorkerIdentity } from "../../adapters/haproxy/index.ts";
import { sameWorker } from "../../adapters/haproxy/index.ts";
import type { ApplyResult } from "../api.ts";
import type { Invariant } from "./events.ts";

/** The agent at one moment. */
export interface ObservedState {
  readonly generation: number;
  readonly worker: WorkerIdentity | undefined;
  /** Successful reloads since the agent started. */
  readonly reloads: number;
}

/** The invariants that this apply violated. Only conditions that a concurrent apply cannot cause are checked. */
export function findViolations(result: ApplyResult, before: ObservedState, after: ObservedState): Invariant[] {
  const broken: Invariant[] = [];
  if (after.generation < before.generation) broken.push("generation_monotonic");
  const { mode } = result;
  if ((mode === "runtime" || mode === "file_only" || mode === "noop") && result.reload?.performed === true) {
    broken.push("runtime_mode_does_not_reload");
  }
  if (mode === "reload" && result.ok) {
    const isSame = before.worker !== undefined && sameWorker(before.worker, after.worker);
    if (result.reload?.performed !== true || after.reloads === before.reloads || isSame) {
      broken.push("reload_mode_reloads");
    }
  }
  if (mode === "noop" && result.op_results.length > 0) broken.push("noop_runs_no_ops");
  return broken;
}
