/** Keys for sharing watch streams and their stores between the serving configuration and one that is starting. */
import type { StoreOptions } from "./types.ts";

/** The request parameters that identify one Kubernetes watch stream. */
export interface StreamIdentity {
  readonly apiVersion: string;
  readonly resource: string;
  readonly namespace?: string;
  readonly namespaces?: readonly string[];
  readonly labelSelector?: string;
}

/** Watches with equal keys can share one stream. */
export function streamKey({
  apiVersion,
  resource,
  namespace = "",
  namespaces,
  labelSelector = "",
}: StreamIdentity): string {
  return JSON.stringify([apiVersion, resource, namespaces ?? namespace, labelSelector]);
}

/**
 * Watches on one stream with equal keys can share a store. The key ignores the order of `ignoreFields` and the name of
 * the `watchedResources` entry.
 */
export function storeKey({
  fieldSelector,
  indexBy,
  ignoreFields,
  onDemand = false,
}: Omit<StoreOptions, "alias">): string {
  return JSON.stringify([fieldSelector, indexBy, [...new Set(ignoreFields)].toSorted(), onDemand]);
}

export interface Shared<T> {
  readonly value: T;
  /** Releases this reference. The last release closes the value. A second call does nothing. */
  release(): void;
}
