/** Collects what decides about upgrade steps: the installed version, and the routes that the release serves. */
import { KubeError } from "../../common/errors.ts";
import {
  candidateVersions,
  type HAProxyTemplateConfig,
  type HAProxyTemplateLibrary,
  LIBRARY_KIND,
  objectName,
  type WatchedResource,
} from "../../engine/config/index.ts";
import { type Cluster, getConfig } from "../../toolkit/input/cluster.ts";
import type { Loaded } from "../../toolkit/input/loading.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import type { Installation } from "./upgrade-conditions.ts";
import { VERSION } from "./upgrade-steps.ts";

export interface Installed {
  /** Undefined if it cannot be read. */
  readonly version: string | undefined;
  /** The cluster has no earlier release. */
  readonly isNew: boolean;
  readonly objects: readonly KubeObject[];
  readonly hasAllObjects: boolean;
  /** Classes, Services, grants and Traefik objects, as far as they could be read. */
  readonly related?: readonly KubeObject[];
  readonly lacksRelated?: boolean;
}

const ROUTING_RESOURCES =
  /^(ingresses|gateways|listenersets|(http|grpc|tls|tcp)routes|(backendtls|haproxyroute)policies)$/;
const RELATED_RESOURCES =
  /^((traefik)?services|ingressroute(tcp)?s|middlewares|referencegrants|namespaces|(ingress|gateway)classes)$/;

/** The Helm hook may read none of this, and advice must not fail the check. */
async function tryRead<T>(request: Promise<T>): Promise<T | "missing" | "unknown"> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    return error.code === "HAPTIC_E_KUBE_NOT_FOUND" ? "missing" : "unknown";
  }
}

/** Undefined if the resource cannot be listed. */
async function list({ kube }: Cluster, watch: WatchedResource, namespace?: string): Promise<KubeObject[] | undefined> {
  for (const apiVersion of candidateVersions(watch)) {
    const result = await tryRead(kube.list({ apiVersion, resource: watch.resources, ...(namespace && { namespace }) }));
    if (result !== "missing") return result === "unknown" ? undefined : result.items;
  }
  return [];
}

/** One list for each of the matching watches, and for each namespace that a watch is limited to. */
function listAll(
  cluster: Cluster,
  watches: readonly WatchedResource[],
  resources: RegExp,
): Promise<(KubeObject[] | undefined)[]> {
  const matching = watches.filter((watch) => resources.test(watch.resources));
  const requests = matching.flatMap((watch) => {
    const namespaces = watch.namespaces?.length ? watch.namespaces : [undefined];
    return namespaces.map((namespace) => list(cluster, watch, namespace));
  });
  return Promise.all(requests);
}

export async function readInstalled(cluster: Cluster, { metadata, spec }: HAProxyTemplateConfig): Promise<Installed> {
  const current = await tryRead(getConfig(cluster, metadata.name));
  const label = typeof current === "string" ? undefined : current.metadata.labels?.["app.kubernetes.io/version"];
  const watches = Object.values(spec.watchedResources ?? {});
  const [lists, related] = await Promise.all([
    listAll(cluster, watches, ROUTING_RESOURCES),
    listAll(cluster, watches, RELATED_RESOURCES),
  ]);
  return {
    version: label !== undefined && VERSION.test(label) ? label : undefined,
    isNew: current === "missing",
    objects: lists.flatMap((each) => each ?? []),
    hasAllObjects: !lists.includes(undefined),
    related: related.flatMap((each) => each ?? []),
    lacksRelated: related.includes(undefined),
  };
}

export function describeInstallation(
  { merged, config, members, resources }: Loaded,
  routes: Pick<Installed, "objects" | "hasAllObjects" | "related" | "lacksRelated">,
  clusterLibraries: readonly HAProxyTemplateLibrary[] = [],
): Installation {
  const bundledLibraries = merged.bundled ?? [];
  const used = new Set(config.spec.libraryRefs?.map(({ name }) => name));
  const isOwnLibrary = (each: HAProxyTemplateLibrary): boolean =>
    each.kind === LIBRARY_KIND && used.has(each.metadata.name) && !bundledLibraries.includes(objectName(each));
  const inFiles = members.map(({ object }) => object as HAProxyTemplateLibrary);
  const ownLibraries = [...inFiles, ...clusterLibraries].filter(isOwnLibrary);
  const inputs = resources.map(({ object }) => object);
  return {
    spec: merged.spec,
    ownSpecs: [config.spec, ...ownLibraries.map((each) => each.spec)],
    bundledLibraries,
    workloads: inputs.filter(({ kind }) => kind === "Deployment" || kind === "DaemonSet"),
    objects: [...routes.objects, ...inputs],
    hasAllObjects: routes.hasAllObjects,
    related: routes.related ?? [],
    lacksRelated: routes.lacksRelated ?? false,
  };
}
