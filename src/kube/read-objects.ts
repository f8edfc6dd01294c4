/** Reads objects by name. */
import { mapConcurrently } from "../common/concurrency.ts";
import { KubeError } from "../common/errors.ts";
import { objectId } from "../stores/index.ts";
import type { KubeObject } from "../stores/types.ts";
import type { KubeClient, ResourceTarget } from "./types.ts";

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

/** The current version of each object, or undefined. Uses one paged list when that is cheaper than a GET for each. */
export async function readObjects(
  kube: KubeClient,
  { target, labelSelector, namespaces, size }: Collection,
  wanted: readonly KubeObject[],
  signal: AbortSignal,
): Promise<(KubeObject | undefined)[]> {
  if (wanted.length > 4 * CONCURRENCY && wanted.length * OBJECTS_PER_GET > size) {
    const ids = new Set(wanted.map(objectId));
    const { items } = await kube.list(
      target,
      { labelSelector, namespaces, filter: (object) => ids.has(objectId(object)) },
      signal,
    );
    const found = new Map(items.map((object) => [objectId(object), object]));
    return wanted.map((object) => found.get(objectId(object)));
  }
  return mapConcurrently(wanted, CONCURRENCY, ({ metadata: { name, namespace } }) =>
    ignoreNotFound(kube.get({ ...target, ...(namespace !== undefined && { namespace }) }, name, signal)),
  );
}
