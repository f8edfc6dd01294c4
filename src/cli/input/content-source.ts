/** Whether `explain` and `routes` read a cluster. `haptic container` needs to know that before it runs them. */
import { isClusterConfigured } from "../../adapters/kube/index.ts";

/** The flags that only a cluster gives a meaning. */
export const CLUSTER_FLAGS = ["kubeconfig", "context", "crd-name", "release-namespace"] as const;

type Flag = (typeof CLUSTER_FLAGS)[number] | "file" | "library" | "values" | "namespace";

/**
 * Helm values alone describe only the chart's objects. With a namespace, they ask for a prediction from the cluster.
 * `explain` also works without a cluster then. `routes` does not, because its empty list would pass for a result.
 */
export function readsCluster(command: "explain" | "routes", isGiven: (flag: Flag) => boolean): boolean {
  if (isGiven("file") || isGiven("library")) return false;
  if (!isGiven("values") || CLUSTER_FLAGS.some(isGiven)) return true;
  return isGiven("namespace") && (command === "routes" || isClusterConfigured());
}
