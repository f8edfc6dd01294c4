/** Tells which of the cluster's objects a Helm upgrade replaces or deletes. */
import type { KubeObject } from "../../../engine/stores/index.ts";

export interface HelmRelease {
  readonly name: string;
  readonly namespace: string;
}

const RELEASE_NAME = "meta.helm.sh/release-name";
const RELEASE_NAMESPACE = "meta.helm.sh/release-namespace";

/** The chart's `extraObjects` lack this label. */
const isOfChart = ({ metadata }: KubeObject): boolean => metadata.labels?.["helm.sh/chart"] !== undefined;

/** Argo CD applies the output of `helm template`, which has the labels but not Helm's annotations. */
export function findRelease(object: KubeObject): Partial<HelmRelease> {
  const { annotations = {}, labels = {}, namespace } = object.metadata;
  const name = annotations[RELEASE_NAME] ?? (isOfChart(object) ? labels["app.kubernetes.io/instance"] : undefined);
  const owner = annotations[RELEASE_NAMESPACE] ?? namespace;
  return { ...(name !== undefined && { name }), ...(owner !== undefined && { namespace: owner }) };
}

/** An upgrade keeps the chart's generated keys, but `helm template` cannot look them up and makes new ones. */
export const isGeneratedSecret = (object: KubeObject): boolean => object.kind === "Secret" && isOfChart(object);

/** Whether an upgrade deletes this stored object if its manifests lack it. */
export function isPrunable(object: KubeObject, release: HelmRelease): boolean {
  const { annotations = {}, ownerReferences } = object.metadata;
  const { name, namespace = release.namespace } = findRelease(object);
  const isKept = "helm.sh/hook" in annotations || annotations["helm.sh/resource-policy"] === "keep";
  // Pods and EndpointSlices have the labels of their owners.
  const isInManifests = ownerReferences === undefined && object.kind !== "Pod" && object.kind !== "EndpointSlice";
  const isOwn = name === release.name && namespace === release.namespace;
  return isOwn && isInManifests && !isKept && !isGeneratedSecret(object);
}
