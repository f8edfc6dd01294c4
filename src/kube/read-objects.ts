/** Reads objects by name. */
import { mapConcurrently } from "../common/concurrency.ts";
import { KubeError } from "../common/errors.ts";
import { objectId } from "../stores/index.ts";
import type { KubeObject } from "../stores/types.ts";
import type { KubeClient, ResourceTarget } from "./types.ts";

export const HELM_RELEASE = "helm.sh/release.v1";

const CONCURRENCY = 16;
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

/** The current version of each object, or undefined. Uses one paged list when that is cheaper than a GET for each. */
export async function readObjects(
  kube: KubeClient,
  { target, labelSelector, namespaces, size }: Collection,
  wanted: readonly KubeObject[],
  signal: AbortSignal,
): Promise<(KubeObject | undefined)[]> {
  const found = new Map<string, KubeObject>();
  if (wanted.length > 4 * CONCURRENCY && wanted.length * OBJECTS_PER_GET > size) {
    const ids = new Set(wanted.map(objectId));
    const fieldSelector = withoutHelmReleases(target);
    const filter = (object: KubeObject): boolean => ids.has(objectId(object));
    const options = { labelSelector, namespaces, filter, ...(fieldSelector !== undefined && { fieldSelector }) };
    for (const object of (await kube.list(target, options, signal)).items) found.set(objectId(object), object);
    if (fieldSelector === undefined) return wanted.map((object) => found.get(objectId(object)));
  }
  return mapConcurrently(wanted, CONCURRENCY, async (stub) => {
    const { name, namespace } = stub.metadata;
    const scoped = { ...target, ...(namespace !== undefined && { namespace }) };
    return found.get(objectId(stub)) ?? ignoreNotFound(kube.get(scoped, name, signal));
  });
}
