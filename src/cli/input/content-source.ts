/** Whether `explain` and `routes` read a cluster. `haptic container` needs to know that before it runs them. */

/** The flags that only a cluster gives a meaning. */
export const CLUSTER_FLAGS = ["kubeconfig", "context", "crd-name", "release-namespace"] as const;

type Flag = (typeof CLUSTER_FLAGS)[number] | "file" | "library" | "values" | "namespace";

/** Helm values alone describe only the chart's objects. */
export function readsCluster(isGiven: (flag: Flag) => boolean): boolean {
  if (isGiven("file") || isGiven("library")) return false;
  return !isGiven("values") || isGiven("namespace") || CLUSTER_FLAGS.some(isGiven);
}
