/** Reads objects by name. */
import { KubeError } from "../../common/errors.ts";
import { objectId } from "../../engine/stores/index.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { KubeClient, ResourceTarget } from "./types.ts";

export const HELM_RELEASE = "helm.sh/release.v1";

/** Up to this many objects are always read with a GET each. */
const MAX_GETS = 64;
/** One GET costs about as much as listing this many objects. */
const OBJECTS_PER_GET = 10;

/** Resolves to undefined instead of rejecting with a 404. */
export async function ignoreNotFound<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof KubeError && error.status === 404) return undefined;
    throw error;
  }
}

export interface Collection {
  readonly target: ResourceTarget;
  readonly labelSelector: string;
  readonly namespaces?: readonly string[] | undefined;
  /** The number of objects in the collection. */
  readonly size: number;
}

/** Leaves out Helm's releases, which are large and many. Undefined for other resources than Secrets. */
export function withoutHelmReleases({ apiVersion, resource }: ResourceTarget): string | undefined {
  return apiVersion === "v1" && resource === "secrets" ? `type!=${HELM_RELEASE}` : undefined;
}

/**
 * Reads the wanted objects, by ID, with one paged list if that is cheaper than a GET for each. Never rejects: the caller
 * requests those that are missing one by one.
 */
export async function listIfCheaper(
  kube: Pick<KubeClient, "list">,
  { target, labelSelector, namespaces, size }: Collection,
  wanted: readonly KubeObject[],
  onProgress: () => void,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, KubeObject>> {
  if (wanted.length <= MAX_GETS || wanted.length * OBJECTS_PER_GET <= size) return new Map();
  const ids = new Set(wanted.map(objectId));
  const fieldSelector = withoutHelmReleases(target);
  const filter = (object: KubeObject): boolean => {
    onProgress();
    return ids.has(objectId(object));
  };
  const options = { labelSelector, namespaces, filter, ...(fieldSelector !== undefined && { fieldSelector }) };
  const listed = await kube.list(target, options, signal).catch(() => undefined);
  return new Map(listed?.items.map((object) => [objectId(object), object]));
}
