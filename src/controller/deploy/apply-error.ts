/**
 * Describes why an agent rejected an apply (a request that updates its pod), for the log, the fault and the pod's entry
 * in the HAProxyCfg status.
 */
import type { ApplyResult } from "../../agent/api.ts";
import { rejectionMessage } from "../../haproxy/index.ts";

/**
 * Returns `STAGE: MESSAGE`. For the stages `reload` and `known_bad`, the agent's message contains HAProxy's full
 * output. That is replaced by the rejection itself, without any passwords in quoted lines.
 */
export function describeRejection({
  error,
  op_results,
  reload,
}: Pick<ApplyResult, "error" | "op_results" | "reload">): string {
  const output = reload?.output ?? "";
  const words = (text: string): string => (output === "" ? text : text.replace(output, () => rejectionMessage(output)));
  if (error !== undefined) return `${error.stage}: ${words(error.message)}`;
  const failed = op_results.find((op) => !op.ok);
  if (failed !== undefined) return `${failed.kind}: ${failed.output}`;
  return words(output) || "the agent rejected the apply";
}
