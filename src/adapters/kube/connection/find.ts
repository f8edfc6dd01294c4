/** Chooses between a kubeconfig and the pod's service account. */
import { homedir } from "node:os";
import { join } from "node:path";
import { inClusterConnection, type KubeConnection } from "./connection.ts";
import { kubeconfigConnection } from "./kubeconfig.ts";

/**
 * Finds the API server as kubectl does: an explicit kubeconfig, then `KUBECONFIG`, then the pod's service account, then
 * `~/.kube/config`. A context always selects a kubeconfig. Throws KubeConfigError (HAPTIC_E_KUBE_CONFIG).
 */
export async function findConnection(
  options: { kubeconfig?: string | undefined; context?: string | undefined; env?: NodeJS.ProcessEnv } = {},
): Promise<KubeConnection> {
  const env = options.env ?? process.env;
  const named = options.kubeconfig ?? (env["KUBECONFIG"] === "" ? undefined : env["KUBECONFIG"]);
  const isInPod = (env["KUBERNETES_SERVICE_HOST"] ?? "") !== "";
  if (named === undefined && options.context === undefined && isInPod) return inClusterConnection(env);
  return kubeconfigConnection(named ?? join(env["HOME"] ?? homedir(), ".kube", "config"), options.context);
}
