/** Decides what a command can examine for its user: an installed release, or only a prediction for one namespace. */
import { ConfigError } from "../../common/errors.ts";
import { API_VERSION, CONFIG_KIND, type HAProxyTemplateConfig } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { CONFIG_LABEL } from "../../adapters/publish/index.ts";
import { type Cluster, getConfig, listIfAllowed } from "../input/cluster.ts";

export interface Selection {
  readonly configName: string | undefined;
  /** Asks for a prediction with the configuration in this namespace. */
  readonly releaseNamespace: string | undefined;
}

export type Access =
  /** The release is in the selected namespace, or the user can see that the cluster has none. */
  | { readonly role: "release" }
  /** The user may read the published files of a release in another namespace. */
  | { readonly role: "operator"; readonly config: HAProxyTemplateConfig }
  /** `config` is undefined if the user may read none. */
  | { readonly role: "tenant"; readonly config: HAProxyTemplateConfig | undefined };

const CONFIGS = { apiVersion: API_VERSION, resource: "haproxytemplateconfigs" };
const LIBRARIES = { apiVersion: API_VERSION, resource: "haproxytemplatelibraries" };
const INGRESS_CLASSES = { apiVersion: "networking.k8s.io/v1", resource: "ingressclasses" };
/** The chart sets it on its IngressClass if `rbac.configReaderGroups` names a group. */
const RELEASE_NAMESPACE = "haproxy-haptic.org/release-namespace";

/** Libraries count too, so that a release whose configuration was deleted is not taken for an application. */
async function hasRelease({ kube, namespace }: Cluster, signal: AbortSignal): Promise<boolean> {
  for (const target of [CONFIGS, LIBRARIES]) {
    const objects = await listIfAllowed(kube, { ...target, namespace }, signal);
    if (objects !== undefined && objects.length > 0) return true;
  }
  return false;
}

async function listConfigsOfClasses({ kube }: Cluster, signal: AbortSignal): Promise<KubeObject[]> {
  const classes = (await listIfAllowed(kube, INGRESS_CLASSES, signal)) ?? [];
  const namespaces = new Set(classes.flatMap(({ metadata }) => metadata.annotations?.[RELEASE_NAMESPACE] ?? []));
  const lists = [...namespaces].map((namespace) => listIfAllowed(kube, { ...CONFIGS, namespace }, signal));
  return (await Promise.all(lists)).flatMap((configs) => configs ?? []);
}

async function mayReadPublished({ kube }: Cluster, { metadata }: KubeObject, signal: AbortSignal): Promise<boolean> {
  const namespace = metadata.namespace!;
  const targets = [
    { apiVersion: API_VERSION, resource: "haproxycfgs", namespace },
    { apiVersion: "v1", resource: "secrets", namespace },
  ];
  const labelSelector = `${CONFIG_LABEL}=${metadata.name}`;
  const lists = await Promise.all(targets.map((target) => listIfAllowed(kube, target, signal, { labelSelector })));
  return !lists.includes(undefined);
}

/** Throws ConfigError if several releases fit, or none has the given name. */
function selectConfig(readable: readonly KubeObject[], name: string | undefined): HAProxyTemplateConfig | undefined {
  const configs = readable.filter(({ metadata }) => name === undefined || metadata.name === name);
  if (configs.length === 1 || readable.length === 0) return configs[0] as HAProxyTemplateConfig | undefined;
  const names = readable.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`).join(", ");
  throw new ConfigError(
    `you may read ${configs.length} matching ${CONFIG_KIND} objects`,
    [],
    `Select one with --release-namespace and --crd-name: ${names}.`,
  );
}

export async function findAccess(cluster: Cluster, selection: Selection, signal: AbortSignal): Promise<Access> {
  const { configName, releaseNamespace } = selection;
  if (releaseNamespace !== undefined) {
    const hint = "Pass the namespace of HAPTIC's release as --release-namespace, or omit that flag.";
    return { role: "tenant", config: await getConfig({ ...cluster, namespace: releaseNamespace }, configName, hint) };
  }
  if (await hasRelease(cluster, signal)) return { role: "release" };
  const all = await listIfAllowed(cluster.kube, CONFIGS, signal);
  if (all?.length === 0) return { role: "release" };
  const config = selectConfig(all ?? (await listConfigsOfClasses(cluster, signal)), configName);
  const isOperator = config !== undefined && (await mayReadPublished(cluster, config, signal));
  return isOperator ? { role: "operator", config } : { role: "tenant", config };
}
