/** Turns an admission request into the changes that the watched-object stores would get if it were allowed. */
import { matchesLabels, type WatchSpec } from "../../engine/config/index.ts";
import { objectId, sameJson } from "../../engine/stores/index.ts";
import type { KubeObject, ObjectKey, OverlayEntry, StoreSnapshot } from "../../engine/stores/types.ts";
import type { AdmissionRequest, Decision, PendingReview } from "./types.ts";

export interface Proposal extends PendingReview {
  /** Equal for requests about the same object. */
  readonly key: string;
  readonly entries: readonly OverlayEntry[];
  /** The proposed object's key in each `watchedResources` entry whose selectors match it. */
  readonly subjects: readonly ObjectKey[];
}

/**
 * Returns the watches of the request's resource. Objects cannot be converted between API versions here, so watches of
 * another version are returned only if none has the request's version.
 */
export function findWatches(watches: readonly WatchSpec[], { resource }: AdmissionRequest): readonly WatchSpec[] {
  const all = watches.filter(
    ({ target }) =>
      target.resource === resource.resource && target.apiVersion.replace(/\/?[^/]*$/, "") === resource.group,
  );
  const exact = all.filter(({ target }) => target.apiVersion.split("/").at(-1) === resource.version);
  return exact.length > 0 ? exact : all;
}

/**
 * Builds the store changes for a request. Returns a decision instead if the request cannot affect the rendered output.
 */
export function propose(
  review: PendingReview,
  allWatches: readonly WatchSpec[],
  snapshot: StoreSnapshot,
): Proposal | Decision {
  const { object, oldObject, resource } = review.request;
  const watches = findWatches(allWatches, review.request);
  if (watches.length === 0) {
    const warning = `Not validated: the active HAPTIC configuration does not watch ${resource.resource}.`;
    return { result: "unregistered", warnings: [warning] };
  }
  if (oldObject !== undefined && isHousekeeping(oldObject, object)) return { result: "allowed", warnings: [] };
  const id = objectId(object);
  const entries = watches.map(({ alias, labelSelector }) => ({
    alias,
    id,
    object: matchesLabels(object, labelSelector) ? object : undefined,
  }));
  const heldBy = (stores: StoreSnapshot): ObjectKey[] =>
    watches.flatMap(({ alias }) => (stores.alias(alias)?.get(id) === undefined ? [] : { alias, id }));
  const subjects = heldBy(snapshot.overlay(entries));
  if (subjects.length + heldBy(snapshot).length === 0) return { result: "allowed", warnings: [] };
  return { ...review, key: `${resource.group}/${resource.resource}/${id}`, entries, subjects };
}

export const isSubject = ({ subjects }: Proposal, key: ObjectKey | undefined): boolean =>
  subjects.some(({ alias, id }) => alias === key?.alias && id === key.id);

export const isInNamespace = ({ request }: Proposal, { id }: Pick<ObjectKey, "id">): boolean =>
  id.startsWith(`${request.object.metadata.namespace ?? ""}/`);

/** Finalizers and garbage collection must keep working on an object that is stored but invalid. */
function isHousekeeping(before: KubeObject, after: KubeObject): boolean {
  const content = (object: KubeObject): object => {
    const { labels = {}, annotations = {} } = object.metadata;
    return { ...object, metadata: { labels, annotations } };
  };
  return typeof before.metadata["deletionTimestamp"] === "string" || sameJson(content(before), content(after));
}
