/** The watches that a configuration needs, and waiting for their initial sync. */
import { watchSpecs } from "../../config/index.ts";
import type { HAProxyTemplateConfigSpec } from "../../config/index.ts";
import { ControllerError } from "../../common/errors.ts";
import { PODS_ALIAS } from "./iteration.ts";
import type { Acquired, WatchRequest } from "./watch-pool.ts";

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

/** Resolves when every watch has completed its first list. Rejects on an error that the user has to fix. */
export async function waitForSync(watches: readonly Acquired[], object: string, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  const failure = Promise.withResolvers<never>();
  const abort = (): void => failure.reject(signal.reason);
  signal.addEventListener("abort", abort);
  const unsubscribers = watches.map(({ watch: { value: watch }, requests: [request] }) => {
    const check = (error: Error | undefined): void => {
      const message = error === undefined || watch.isSynced() ? undefined : explainWatchError(request!, error);
      if (message !== undefined) failure.reject(new ControllerError(`${object}: ${message}`, { cause: error }));
    };
    check(watch.fault());
    return watch.onFault(check);
  });
  try {
    await Promise.race([failure.promise, Promise.all(watches.map(({ watch }) => watch.value.synced))]);
  } finally {
    signal.removeEventListener("abort", abort);
    for (const unsubscribe of unsubscribers) unsubscribe();
  }
}
