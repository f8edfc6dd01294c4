import { asList, getPath } from "../../common/json.ts";
import type { KubeObject } from "../../engine/stores/types.ts";

/** The conditions that an EndpointSlice would give this pod. */
export function readinessOf(pod: KubeObject): { ready: boolean; serving: boolean; terminating: boolean } {
  const serving = asList(getPath(pod, "status", "conditions")).some(
    (condition) => getPath(condition, "type") === "Ready" && getPath(condition, "status") === "True",
  );
  const terminating = pod.metadata["deletionTimestamp"] !== undefined;
  return { ready: serving && !terminating, serving, terminating };
}
