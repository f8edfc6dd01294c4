/** Predicts whether Kubernetes' garbage collector deletes an object because of its owners. */
import { asList } from "../../../common/json.ts";
import { ignoreNotFound } from "../../../adapters/kube/index.ts";
import type { KubeClient } from "../../../adapters/kube/types.ts";
import type { OwnerReference } from "../../../engine/schema/objects.ts";
import type { KubeObject } from "../../../engine/stores/types.ts";

async function isDeleted(
  kube: KubeClient,
  { apiVersion, kind, name, uid }: OwnerReference,
  namespace: string,
  signal: AbortSignal,
): Promise<boolean> {
  const served = (await kube.resources(apiVersion, signal)).find((resource) => resource.kind === kind);
  if (served === undefined) return false;
  const target = { apiVersion, resource: served.resource, ...(served.namespaced && { namespace }) };
  const owner = await ignoreNotFound(kube.get(target, name, signal));
  if (owner?.metadata.uid !== uid) return true;
  // An owner that waits for any other finalizer keeps its dependents meanwhile.
  const { deletionTimestamp, finalizers } = owner.metadata;
  return deletionTimestamp !== undefined && asList(finalizers).includes("foregroundDeletion");
}

/** An owner that cannot be read counts as present, because the controller needs no permission for its kind. */
export async function hasLostAllOwners(
  kube: KubeClient,
  { metadata }: KubeObject,
  signal: AbortSignal,
): Promise<boolean> {
  const owners = asList(metadata["ownerReferences"]) as readonly OwnerReference[];
  const deleted = await Promise.all(
    owners.map((owner) => isDeleted(kube, owner, metadata.namespace ?? "", signal).catch(() => false)),
  );
  return deleted.length > 0 && deleted.every(Boolean);
}
