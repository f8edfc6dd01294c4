/**
 * Describes why an agent rejected an apply (a request that updates its pod), for the log, the fault and the pod's entry
 * in the HAProxyCfg status.
 */
import type { ApplyResult } from "../../agent/api.ts";
import { summarizeRejection } from "../../adapters/haproxy/index.ts";
import type { PlanFile } from "../../engine/plan/types.ts";

/**
 * Returns `STAGE: MESSAGE`. For the stages `reload` and `known_bad`, the agent's message contains HAProxy's full
 * output, which is replaced by its masked alerts.
 */
export function describeRejection(
  { error, op_results, reload }: Pick<ApplyResult, "error" | "op_results" | "reload">,
  files: readonly PlanFile[] = [],
): string {
  const summarize = (text: string): string => summarizeRejection(text, files).message;
  const output = reload?.output ?? "";
  if (error !== undefined) {
    return `${error.stage}: ${output ? error.message.replace(output, summarize) : error.message}`;
  }
  const failed = op_results.find((op) => !op.ok);
  if (failed !== undefined) return `${failed.kind}: ${summarize(failed.output ?? "")}`;
  return summarize(output) || "the agent rejected the update";
}
