/** Fills the stores that templates read with objects from files, as watches would fill them from a cluster. */
import {
  type ConfigProblem,
  type HAProxyTemplateConfigSpec,
  type LoadedObject,
  matchesLabels,
  objectName,
  PODS_ALIAS,
  type WatchSpec,
  watchSpecs,
} from "../../engine/config/index.ts";
import { createStoreSet, type KubeObject, objectId, ObjectStore, type StoreSet } from "../../engine/stores/index.ts";
import { assertValid, ofConfig, type ReportedProblem } from "./problems.ts";
import type { Loaded } from "./loading.ts";
import { guessPlurals, type OfflineApi } from "./schemas.ts";

export interface FilledStores {
  readonly stores: StoreSet;
  /** Describes the objects that were not put into any store, one line per reason. */
  readonly notes: readonly string[];
}

export interface FillOptions {
  readonly watches: readonly WatchSpec[];
  readonly objects: readonly KubeObject[];
  /** For namespaced objects without a namespace. */
  readonly namespace: string;
  readonly api?: OfflineApi;
  /** Selects objects that have an effect without a store, and so need no note. */
  readonly isUsed?: ((object: KubeObject) => boolean) | undefined;
}

/** The configuration's watches and the controller's own watch on the HAProxy pods. */
export function allWatches(spec: HAProxyTemplateConfigSpec): readonly WatchSpec[] {
  const labelSelector = Object.entries(spec.podSelector?.matchLabels ?? {})
    .map(([key, value]) => `${key}=${value}`)
    .join(",");
  const pods = {
    apiVersion: "v1",
    resources: "pods",
    indexBy: ["metadata.namespace", "metadata.name"],
    ignoreFields: ["metadata.managedFields"],
    labelSelector,
  };
  return [...watchSpecs(spec), ...watchSpecs({ watchedResources: { [PODS_ALIAS]: pods } })];
}

const groupOf = (apiVersion: string): string => apiVersion.replace(/\/?[^/]*$/, "");

/** How to have a kind watched that an optional library serves. */
export function suggestLibrary({ apiVersion, kind }: KubeObject): string | undefined {
  if (kind === "ClusterTrustBundle") return "Pass --library cluster-trust-bundles, or --values that enable it.";
  const isServed = apiVersion.startsWith("traefik.") && /^(IngressRoute|Middleware)(TCP)?$/.test(kind);
  return isServed ? "Pass --library traefik, or --values that enable it." : undefined;
}

/** Whether a watch is for the object's resource, in any version. The plural of an unknown kind is guessed. */
export function watchesKind({ target }: WatchSpec, object: KubeObject, api: OfflineApi | undefined): boolean {
  const known = api?.kindOf(object)?.plural;
  const plurals = known === undefined ? guessPlurals(object.kind) : [known];
  return plurals.includes(target.resource) && groupOf(object.apiVersion) === groupOf(target.apiVersion);
}

function withScope(object: KubeObject, watches: readonly WatchSpec[], options: FillOptions): KubeObject {
  const { namespace, ...metadata } = object.metadata;
  const namespaced =
    options.api?.kindOf(object)?.namespaced ??
    (namespace !== undefined || watches.some(({ indexBy }) => indexBy.includes("metadata.namespace")));
  return { ...object, metadata: namespaced ? { ...metadata, namespace: namespace ?? options.namespace } : metadata };
}

/** Adds an object to a watch's store. Returns the reason if the watch does not match it or cannot index it. */
function insert(object: KubeObject, watch: WatchSpec, store: ObjectStore): string | undefined {
  const entry = `spec.watchedResources.${watch.alias}`;
  if (object.apiVersion !== watch.target.apiVersion) {
    return `${entry} watches ${watch.target.apiVersion} ${watch.target.resource}`;
  }
  if (!matchesLabels(object, watch.labelSelector)) {
    return `does not match ${watch.alias === PODS_ALIAS ? "spec.podSelector" : `${entry}.labelSelector`}`;
  }
  if (watch.namespaces?.includes(object.metadata.namespace ?? "") === false) return `is not in ${entry}.namespaces`;
  if (store.admit(object) === undefined) return `does not match ${entry}.fieldSelector`;
  store.upsert(object);
  const missing = store.unindexed.get(objectId(object));
  return missing && `has no ${missing}, which ${entry}.indexBy requires`;
}

export function fillStores(options: FillOptions): FilledStores {
  const stores = new Map(
    options.watches.map((watch) => [watch.alias, new ObjectStore(watch, watch.target.apiVersion)]),
  );
  const skipped = new Map<string, { readonly first: string; readonly advice: string | undefined; count: number }>();
  for (const input of options.objects) {
    const watches = options.watches.filter((watch) => watchesKind(watch, input, options.api));
    const object = withScope(input, watches, options);
    const reasons = watches.map((watch) => insert(object, watch, stores.get(watch.alias)!));
    if (reasons.includes(undefined) || object.kind === "CustomResourceDefinition" || options.isUsed?.(object)) continue;
    const reason = `${object.kind} of ${object.apiVersion}: ${reasons.join("; ") || "not watched by the configuration"}`;
    const advice = watches.length === 0 ? suggestLibrary(object) : undefined;
    if (!skipped.has(reason)) skipped.set(reason, { first: objectId(object).replace(/^\//, ""), advice, count: 0 });
    skipped.get(reason)!.count++;
  }
  const notes = [...skipped].map(([reason, { first, advice, count }]) => {
    const note = `${reason} (${count === 1 ? first : `${count} objects, such as ${first}`})`;
    return advice === undefined ? note : `${note}. ${advice}`;
  });
  return { stores: createStoreSet(stores), notes };
}

function decodeResource(loaded: LoadedObject, api: OfflineApi, problems: ConfigProblem[]): KubeObject {
  const decoded = api.kindOf(loaded.object)?.decode(loaded.object);
  if (decoded === undefined) return loaded.object;
  const report = (kind: ConfigProblem["kind"], field: string, message: string): void => {
    problems.push({ kind, object: objectName(loaded.object), field, message, position: loaded.locate(field) });
  };
  for (const field of decoded.unknown) report("ignored", field, "unknown field, ignored");
  for (const { field, message } of decoded.errors) report("structure", field, message);
  return decoded.object as KubeObject;
}

/** The objects as an API server would store them. Throws InputError. */
export function decodeResources(resources: readonly LoadedObject[], api: OfflineApi): LoadedObject[] {
  const problems: ConfigProblem[] = [];
  const decoded = resources.map((each) => ({
    object: decodeResource(each, api, problems),
    position: each.locate(""),
    templates: new Map(),
    locate: (field: string) => each.locate(field),
  }));
  assertValid(problems);
  return decoded;
}

/** Type-checks and defaults the watched objects of the input, and stores them. Throws InputError. */
export function loadStores(
  loaded: Loaded,
  isUsed?: FillOptions["isUsed"],
): FilledStores & { readonly warnings: readonly ReportedProblem[] } {
  const { api, namespace } = loaded;
  const watches = allWatches(loaded.spec);
  const problems: ConfigProblem[] = [];
  const objects = loaded.resources.map((each) =>
    watches.some((watch) => watchesKind(watch, each.object, api)) ? decodeResource(each, api, problems) : each.object,
  );
  assertValid(problems);
  const { stores, notes } = fillStores({ watches, objects, namespace, api, isUsed });
  return { stores, notes: [...loaded.notes, ...notes], warnings: [...loaded.warnings, ...problems.map(ofConfig)] };
}
