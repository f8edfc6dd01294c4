/** Derives the watches and store indexes from a configuration's spec. */
import { DEBOUNCE_DEFAULT_MS } from "./defaults.ts";
import { parseDuration } from "../../common/durations.ts";
import type { KubeObject } from "../stores/types.ts";
import type { HAProxyTemplateConfigSpec } from "./types.ts";

/** One alias of `watchedResources`, with everything that decides its watch and its store. */
export interface WatchSpec {
  readonly alias: string;
  readonly target: { readonly apiVersion: string; readonly resource: string };
  readonly indexBy: readonly string[];
  /** The spec's `watchedResourcesIgnoreFields`, followed by this resource's own `ignoreFields`. */
  readonly ignoreFields: readonly string[];
  /** Equality only, `k=v[,k=v]`; "" = every object. The API server applies it. */
  readonly labelSelector: string;
  /** `path=value`; "" = every object. The store applies it. */
  readonly fieldSelector: string;
  /** Sorted; absent = all namespaces. */
  readonly namespaces?: readonly string[];
  /** The debounce window after a change, in ms; 0 for none. */
  readonly debounceMs: number;
  readonly onDemand?: boolean;
}

/** `plural.group`, which is also the name of a custom resource's CRD. */
export const qualifiedResource = ({ apiVersion, resource }: WatchSpec["target"]): string =>
  [resource, ...apiVersion.split("/").slice(0, -1)].join(".");

/** Whether the API server would send the object to a watch with this `labelSelector`. */
export function matchesLabels({ metadata: { labels } }: KubeObject, selector: string): boolean {
  if (selector === "") return true;
  return selector.split(",").every((term) => {
    const [key = "", value = ""] = term.split(/==?/).map((part) => part.trim());
    return labels?.[key] === value;
  });
}

/** Watches in the order of their aliases' names. */
export function watchSpecs(spec: HAProxyTemplateConfigSpec): readonly WatchSpec[] {
  const everywhere = spec.watchedResourcesIgnoreFields ?? [];
  return Object.entries(spec.watchedResources ?? {})
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([alias, entry]) => ({
      alias,
      target: { apiVersion: entry.apiVersion ?? "", resource: entry.resources },
      indexBy: entry.indexBy ?? [],
      ignoreFields: [...everywhere, ...(entry.ignoreFields ?? [])],
      labelSelector: entry.labelSelector ?? "",
      fieldSelector: entry.fieldSelector ?? "",
      ...((entry.namespaces ?? []).length > 0 && { namespaces: [...new Set(entry.namespaces)].sort() }),
      debounceMs: debounceMs(entry.debounceInterval),
      ...(entry.store === "on-demand" && { onDemand: true }),
    }));
}

/** Parses `debounceInterval`. An empty, invalid or negative value means 100 ms, and "0" turns debouncing off. */
export function debounceMs(text: string | undefined): number {
  const parsed = text === undefined ? undefined : parseDuration(text);
  return parsed === undefined || parsed < 0 ? DEBOUNCE_DEFAULT_MS : parsed;
}

/** The namespaces in which a resource is watched; undefined when some entry watches all, or none watches it. */
export function watchedNamespaces(
  spec: HAProxyTemplateConfigSpec,
  target: WatchSpec["target"],
): readonly string[] | undefined {
  const groupOf = ({ apiVersion }: WatchSpec["target"]): string => apiVersion.replace(/[^/]*$/, "");
  const watches = watchSpecs(spec).filter(
    (watch) => watch.target.resource === target.resource && groupOf(watch.target) === groupOf(target),
  );
  if (watches.length === 0 || watches.some(({ namespaces }) => namespaces === undefined)) return undefined;
  return [...new Set(watches.flatMap(({ namespaces }) => namespaces!))].sort();
}
