/** Checks that the Services in front of HAProxy lead to its pods. */
import {
  error,
  type Finding,
  nameOf,
  selects,
  selectsNoHaproxyPod,
  warning,
} from "../../../diagnosis/findings/index.ts";
import { INSTANCE_LABEL, type Release } from "../release.ts";
import {
  ENDPOINT_SLICES,
  type EndpointSlice,
  hasReadyEndpoint,
  type Service,
  SERVICE_NAME_LABEL,
} from "../services.ts";
import { type ContainerPort, containersOf, isReady, type Pod } from "../workloads.ts";

/** Cloud providers take a few minutes to create a load balancer. */
const PROVISIONING_MS = 300_000;
const RESTORE = "Restore the Service with `helm upgrade`";

const portsOf = ({ spec }: Pod): ContainerPort[] => containersOf(spec).flatMap(({ ports = [] }) => ports);

/** Reports the first break between a Service and the HAProxy pods. `slices` are the Service's own. */
export function findBreak(
  service: Service,
  slices: readonly EndpointSlice[],
  pods: readonly Pod[],
): Finding | undefined {
  const { metadata, spec } = service;
  const object = nameOf("Service", service);
  // The fleet check reports pods that are missing or not ready.
  if (!pods.some(isReady)) return undefined;
  // A selector cannot cross namespaces. A Service that was adopted from a release in its namespace still has one, but
  // the controller writes its endpoints.
  const isBesidePods = pods.some((pod) => pod.metadata.namespace === metadata.namespace);
  const selector = (isBesidePods ? spec.selector : undefined) ?? {};
  const selected = pods.filter((pod) => selects(selector, pod));
  if (selected.length === 0) return selectsNoHaproxyPod(object, selector);
  const names = new Set(selected.flatMap(portsOf).map(({ name }) => name));
  const unknown = spec.ports?.find(({ targetPort }) => typeof targetPort === "string" && !names.has(targetPort));
  if (unknown !== undefined) {
    return error(
      "ServicePortUnknown",
      object,
      `Its port ${unknown.port} leads to the port ${JSON.stringify(unknown.targetPort)}, which no HAProxy pod has.`,
      `${RESTORE}, or correct the targetPort.`,
    );
  }
  if (slices.some(hasReadyEndpoint)) return undefined;
  const command = `kubectl -n ${metadata.namespace} get endpointslices -l ${SERVICE_NAME_LABEL}=${metadata.name}`;
  const writer = Object.keys(selector).length === 0 ? "the HAPTIC controller" : "kube-controller-manager";
  return error(
    "ServiceWithoutEndpoints",
    object,
    "It has no ready endpoint although an HAProxy pod is ready, so no request through it reaches HAProxy.",
    `Read \`${command}\`, and the log of ${writer}, which writes them.`,
  );
}

function isPending({ metadata, spec, status }: Service): boolean {
  const addresses = [...(status?.loadBalancer?.ingress ?? []), ...(spec.externalIPs ?? [])];
  const age = Date.now() - Date.parse(String(metadata["creationTimestamp"]));
  return spec.type === "LoadBalancer" && addresses.length === 0 && age > PROVISIONING_MS;
}

export async function* checkServices(release: Release): AsyncGenerator<Finding> {
  const instance = (await release.config()).metadata.labels?.[INSTANCE_LABEL];
  // Without the chart, nothing tells which Service is meant for HAProxy.
  if (instance === undefined) return;
  const pods = await release.haproxyPods();
  const labels = { [INSTANCE_LABEL]: instance, "app.kubernetes.io/component": "loadbalancer" };
  const labeled = await release.list<Service>(release.target("v1", "services"), labels);
  // The Service for metrics has the same labels.
  const services = labeled.filter(({ spec }) => spec.publishNotReadyAddresses !== true);
  if (services.length === 0 && !pods.flatMap(portsOf).some(({ hostPort }) => hostPort !== undefined)) {
    yield error(
      "ServiceMissing",
      `Namespace ${release.namespace}`,
      "The release has no HAProxy Service, and its pods have no host ports, so no request reaches an Ingress.",
      `${RESTORE}.`,
    );
  }
  for (const service of services) {
    const { name } = service.metadata;
    const target = { ...ENDPOINT_SLICES, namespace: release.namespace };
    const finding = findBreak(service, await release.list<EndpointSlice>(target, { [SERVICE_NAME_LABEL]: name }), pods);
    if (finding !== undefined) yield finding;
    if (isPending(service)) {
      yield warning(
        "LoadBalancerPending",
        nameOf("Service", service),
        "Its load balancer has no address, so clients can use only its node ports.",
        `Read \`kubectl -n ${release.namespace} describe service ${name}\`. Without load balancers, use the type NodePort or host ports.`,
      );
    }
  }
}
