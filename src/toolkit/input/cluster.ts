/** Reads a configuration from a cluster. */
import {
  API_VERSION,
  type Assembled,
  assemble,
  candidateVersions,
  CONFIG_KIND,
  type HAProxyTemplateConfig,
  type HAProxyTemplateLibrary,
  resolveConfig,
  type ResolvedConfig,
} from "../../engine/config/index.ts";
import { ConfigError, KubeError } from "../../common/errors.ts";
import {
  createKubeClient,
  findConnection,
  ignoreNotFound,
  type KubeClient,
  type ListOptions,
  type ResourceTarget,
  type ServedResource,
} from "../../adapters/kube/index.ts";
import { CONFIG_LABEL } from "../../adapters/publish/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { assertValid } from "./problems.ts";

export interface Cluster {
  readonly kube: KubeClient;
  readonly namespace: string;
}

/** The values of `clusterFlags`. */
interface ClusterOptions {
  readonly kubeconfig: string | undefined;
  readonly context?: string | undefined;
  readonly namespace?: string | undefined;
}

/** Connects, runs `use` and closes the connection. */
export async function withCluster<T>(
  { kubeconfig, context, namespace }: ClusterOptions,
  use: (cluster: Cluster) => Promise<T>,
): Promise<T> {
  const connection = await findConnection({ kubeconfig, context });
  const kube = createKubeClient(connection, { env: process.env });
  try {
    return await use({ kube, namespace: namespace ?? connection.namespace });
  } finally {
    await kube.close();
  }
}

/** Undefined if the user lacks the permission. */
export async function ifAllowed<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof KubeError && error.status === 403) return undefined;
    throw error;
  }
}

/** Undefined if the user lacks the permission, and empty if the cluster does not serve the resource. */
export function listIfAllowed(
  kube: KubeClient,
  target: ResourceTarget,
  signal: AbortSignal,
  options: ListOptions = {},
): Promise<KubeObject[] | undefined> {
  return ifAllowed(ignoreNotFound(kube.list(target, options, signal)).then((list) => list?.items ?? []));
}

function hapticTarget({ namespace }: Cluster, resource: string): ResourceTarget {
  return { apiVersion: API_VERSION, resource, namespace };
}

/** Without a name, the namespace must have exactly one configuration. `hintIfNone` is for the error if it has none. */
export async function getConfig(
  cluster: Cluster,
  name: string | undefined,
  hintIfNone = "Select another namespace with --namespace.",
): Promise<HAProxyTemplateConfig> {
  const target = hapticTarget(cluster, "haproxytemplateconfigs");
  if (name !== undefined) return (await cluster.kube.get(target, name)) as HAProxyTemplateConfig;
  const items = (await ignoreNotFound(cluster.kube.list(target)))?.items ?? [];
  if (items.length === 1) return items[0] as HAProxyTemplateConfig;
  const hint =
    items.length === 0
      ? hintIfNone
      : `Select one with --crd-name: ${items.map(({ metadata }) => metadata.name).join(", ")}.`;
  throw new ConfigError(`namespace ${cluster.namespace} has ${items.length} ${CONFIG_KIND} objects`, [], hint);
}

export async function listLibraries(cluster: Cluster): Promise<readonly HAProxyTemplateLibrary[]> {
  const { items } = await cluster.kube.list(hapticTarget(cluster, "haproxytemplatelibraries"));
  return items as HAProxyTemplateLibrary[];
}

/** Throws when a library is missing or the objects conflict. */
export function mergeLibraries(config: HAProxyTemplateConfig, libraries: readonly HAProxyTemplateLibrary[]): Assembled {
  const merged = assemble(config, libraries);
  if (merged.state === "hold") throw new ConfigError(merged.message, [merged.message]);
  assertValid(merged.problems);
  return merged;
}

export interface ServedConfig extends ResolvedConfig {
  /** The resources of the API versions that the configuration names, by `API_VERSION RESOURCE`. */
  readonly served: ReadonlyMap<string, ServedResource>;
}

/** Gives each watched resource an API version that the cluster serves. */
export async function resolveInCluster(
  kube: KubeClient,
  merged: Assembled,
  signal?: AbortSignal,
): Promise<ServedConfig> {
  const served = new Map<string, ServedResource>();
  for (const version of new Set(Object.values(merged.spec.watchedResources ?? {}).flatMap(candidateVersions))) {
    for (const each of await kube.resources(version, signal)) served.set(`${version} ${each.resource}`, each);
  }
  const serves = (version: string, resource: string): boolean => served.has(`${version} ${resource}`);
  return { ...resolveConfig(merged, { serves, hasField: () => undefined }), served };
}

/** The HAProxyCfg object in which the controller published a configuration's rendered output, if there is one. */
export async function getPublished(cluster: Cluster, name: string): Promise<KubeObject | undefined> {
  const { items } = await cluster.kube.list(hapticTarget(cluster, "haproxycfgs"), {
    labelSelector: `${CONFIG_LABEL}=${name}`,
  });
  return items[0];
}
