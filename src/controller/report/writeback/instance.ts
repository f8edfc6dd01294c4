/** The label that ties a written object to its configuration. */
import { hash } from "node:crypto";
import { KubeError } from "../../../common/errors.ts";
import type { KubeClient } from "../../../adapters/kube/types.ts";
import { API_VERSION } from "../../ports.ts";

export const MANAGED_BY = "haproxy-haptic.org/managed-by";

/** The label's value: `NAMESPACE.NAME`, shortened with a hash to fit. */
export function instanceName(namespace: string, name: string): string {
  const full = `${namespace}.${name}`;
  return full.length <= 63 ? full : `${full.slice(0, 50)}-${hash("sha256", full).slice(0, 12)}`;
}

/**
 * Undefined without the permission to find out. Lists the configurations, because a shortened name cannot be looked up.
 * A cache could miss a new release.
 */
export async function instanceExists(
  kube: KubeClient,
  instance: string,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  const target = { apiVersion: API_VERSION, resource: "haproxytemplateconfigs" };
  try {
    const { items } = await kube.list(target, { metadataOnly: true }, signal);
    return items.some(({ metadata: { namespace = "", name } }) => instanceName(namespace, name) === instance);
  } catch (error) {
    if (error instanceof KubeError && error.status === 403) return undefined;
    throw error;
  }
}
