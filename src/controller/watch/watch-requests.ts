/** The watches that a configuration needs, and waiting for their initial sync. */
import { watchSpecs } from "../../engine/config/index.ts";
import type { HAProxyTemplateConfigSpec } from "../../engine/config/index.ts";
import { ControllerError } from "../../common/errors.ts";
import { type Acquired, isUpToDate, type WatchRequest } from "./watch-pool.ts";

/** The alias of the watch on the HAProxy pods. Templates cannot read it through `resources`. */
export const PODS_ALIAS = "haproxy-pods";

export function buildWatchRequests(spec: HAProxyTemplateConfigSpec, namespace: string): readonly WatchRequest[] {
  const labels = Object.entries(spec.podSelector?.matchLabels ?? {})
    .map(([key, value]) => `${key}=${value}`)
    .sort();
  return [
    ...watchSpecs(spec).map(({ target, debounceMs, ...store }) => ({ ...store, ...target, windowMs: debounceMs })),
    {
      alias: PODS_ALIAS,
      apiVersion: "v1",
      resource: "pods",
      namespace,
      labelSelector: labels.join(","),
      fieldSelector: "",
      indexBy: ["metadata.namespace", "metadata.name"],
      ignoreFields: ["metadata.managedFields"],
      windowMs: 0,
    },
  ];
}

/** Explains a watch error that the user has to fix; undefined for a transient one. */
function explainWatchError({ alias, apiVersion, resource }: WatchRequest, error: Error): string | undefined {
  const field = alias === PODS_ALIAS ? "spec.podSelector" : `spec.watchedResources.${alias}`;
  const what = `${resource} in ${apiVersion} (${error.message})`;
  switch ((error as { status?: number }).status) {
    case 404:
      return `${field}: the API server does not serve ${what}. Install its CRD, or correct apiVersion and resources.`;
    case 403:
      return `${field}: the controller may not list and watch ${what}. Grant both verbs to its service account.`;
    case 400:
    case 422:
      return `${field}: the API server rejected the request for ${what}. Correct the selectors.`;
    default:
      return undefined;
  }
}

/** Whether a rejection is about a missing CRD or permission, and so says nothing about the templates. */
export const isAboutAccess = (message: string): boolean =>
  /: the (API server does not serve|controller may not list and watch) /.test(message);

/** Resolves when every watch is up to date. Rejects on an error that the user has to fix. */
export async function waitForSync(watches: readonly Acquired[], object: string, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const abort = (): void => reject(signal.reason);
  const check = (): void => {
    for (const { watch, requests } of watches) {
      const cause = watch.value.fault();
      const message = cause && explainWatchError(requests[0]!, cause);
      if (message !== undefined) reject(new ControllerError(`${object}: ${message}`, { cause }));
    }
    if (watches.every(({ watch }) => isUpToDate(watch.value))) resolve();
  };
  signal.addEventListener("abort", abort);
  const unsubscribers = watches.map(({ watch }) => watch.value.onStatus(check));
  check();
  try {
    await promise;
  } finally {
    signal.removeEventListener("abort", abort);
    for (const unsubscribe of unsubscribers) unsubscribe();
  }
}
