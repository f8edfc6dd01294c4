/** Status writes by server-side apply. */
import type { KubeObject } from "../../engine/stores/types.ts";
import { FIELD_MANAGER } from "./client.ts";
import type { KubeClient, ResourceTarget } from "./types.ts";

/**
 * Applies an object's status with server-side apply. Fields that this manager set before and now omits are removed.
 * Other managers' fields stay, and conflicts are forced. Throws KubeError.
 */
export function applyStatus(
  client: KubeClient,
  target: ResourceTarget & { readonly kind: string },
  name: string,
  status: unknown,
  options: { readonly fieldManager?: string; readonly signal?: AbortSignal } = {},
): Promise<KubeObject> {
  const { namespace } = target;
  const object: KubeObject = {
    apiVersion: target.apiVersion,
    kind: target.kind,
    metadata: { name, ...(namespace !== undefined && { namespace }) },
    status,
  };
  return client.apply(target, object, {
    subresource: "status",
    fieldManager: options.fieldManager ?? FIELD_MANAGER,
    force: true,
    ...(options.signal !== undefined && { signal: options.signal }),
  });
}
