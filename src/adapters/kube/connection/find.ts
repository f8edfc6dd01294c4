/** Chooses between a kubeconfig and the pod's service account. */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { inClusterConnection, type KubeConnection } from "./connection.ts";
import { kubeconfigConnection } from "./kubeconfig.ts";

interface Selection {
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
  readonly env?: NodeJS.ProcessEnv;
}

/** The paths of the kubeconfig, as in `KUBECONFIG`. Undefined if the pod's service account applies. */
function selectKubeconfig({ kubeconfig, context, env = process.env }: Selection): string | undefined {
  const named = kubeconfig ?? (env["KUBECONFIG"] === "" ? undefined : env["KUBECONFIG"]);
  const isInPod = (env["KUBERNETES_SERVICE_HOST"] ?? "") !== "";
  if (named === undefined && context === undefined && isInPod) return undefined;
  return named ?? join(env["HOME"] ?? homedir(), ".kube", "config");
}

/** Whether this process runs in a pod or has a kubeconfig, which may still be invalid. */
export function isClusterConfigured(): boolean {
  const paths = selectKubeconfig({});
  return paths === undefined || paths.split(delimiter).some((path) => existsSync(path));
}

/**
 * Finds the API server as kubectl does: an explicit kubeconfig, then `KUBECONFIG`, then the pod's service account, then
 * `~/.kube/config`. A context always selects a kubeconfig. Throws KubeConfigError (HAPTIC_E_KUBE_CONFIG).
 */
export async function findConnection(selection: Selection = {}): Promise<KubeConnection> {
  const paths = selectKubeconfig(selection);
  if (paths === undefined) return inClusterConnection(selection.env ?? process.env);
  return kubeconfigConnection(paths, selection.context);
}
