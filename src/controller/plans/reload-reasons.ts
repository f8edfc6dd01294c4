/** Describes why a pod's HAProxy was reloaded: because of the change, the pod's state, or a decision of the agent. */
import type { ApplyResult } from "../../agent/api.ts";
import { summarizeRejection } from "../../adapters/haproxy/index.ts";
import { objectName, reloadReason, type ReloadReason, describeReason } from "../../engine/plan/index.ts";
import type { Op } from "../../engine/plan/ops.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";

export const describeReasons = (reasons: readonly ReloadReason[]): readonly string[] => reasons.map(describeReason);

/** The reason for a reload that the agent needs although the controller requested none. */
export const agentReload = (reason: string): ReloadReason =>
  reloadReason("worker-other", `the agent is restoring the worker's state: ${reason}`);

/** Explains why the agent reloaded for an update that was meant to need no reload. */
export function agentReasons(
  { op_results: results, failure, name_in_use: name, reload_owed: pendingReload }: ApplyResult,
  ops: readonly Op[],
  plan: RenderPlan | undefined,
): readonly ReloadReason[] {
  const at = results.findIndex((op) => !op.ok);
  const failed = results[at];
  if (failed !== undefined) {
    const op = ops[at]?.kind === failed.kind ? ops[at] : undefined;
    const { message } = summarizeRejection(failed.output ?? "", [...(plan?.files.values() ?? [])]);
    return [
      reloadReason(
        "operation-refused",
        `the runtime operation ${failed.kind} failed: ${message}`,
        op === undefined ? { field: failed.kind } : { ...subjectOf(op, plan), field: failed.kind },
      ),
    ];
  }
  if (name !== undefined) {
    return [reloadReason("name-in-use", `${name} is added again while the removed one is draining`)];
  }
  if (failure !== undefined) {
    return [reloadReason("operation-failed", `the agent could not finish without a reload: ${failure}`)];
  }
  return pendingReload === undefined ? [] : [agentReload(pendingReload)];
}

/** Returns the file or backend that an operation changes, and the object that it comes from. */
function subjectOf(op: Op, plan: RenderPlan | undefined): { readonly section: string; readonly object: string } {
  const { backend, server, path } = op;
  if (path !== undefined) return { section: path, object: plan?.origins?.objects.get(`file ${path}`) ?? "" };
  const origin = backend === undefined ? undefined : plan?.backends.get(backend)?.origin;
  return {
    section: `backend ${backend ?? ""}`,
    object: origin ?? (server === undefined ? "" : objectName("server", `${backend}/${server}`)),
  };
}

/** Characters available for reasons in an Event's message. The API server rejects more than 1,024 in total. */
const MAX_REASONS_LENGTH = 960;

/** Joins as many reasons as fit in an Event, followed by the number omitted. */
export function joinedReasons(reasons: readonly string[]): string {
  const included: string[] = [];
  let remaining = MAX_REASONS_LENGTH;
  for (const reason of reasons) {
    remaining -= reason.length + 3;
    if (remaining < 0 && included.length > 0) break;
    included.push(reason.slice(0, MAX_REASONS_LENGTH));
  }
  const last = /^and (\d+) more$/.exec(reasons.at(-1) ?? "");
  const left = reasons.length - included.length + (last === null ? 0 : Number(last[1]) - 1);
  return included.length === reasons.length ? included.join(" | ") : `${included.join(" | ")} | and ${left} more`;
}
