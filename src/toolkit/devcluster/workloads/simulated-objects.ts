/** Builds the Pods and EndpointSlices that Kubernetes' controllers and kubelet would write. */
import { resolveTargetPort, type WorkloadPods } from "../../../common/workloads.ts";
import type { ApiObject } from "../api/index.ts";
import type { ObjectName } from "../api/objects-api.ts";

export interface ServicePort {
  readonly name?: string;
  readonly port: number;
  readonly protocol?: string;
  readonly targetPort?: number | string;
}

interface ServiceSpec {
  readonly type?: string;
  readonly selector?: Readonly<Record<string, string>>;
  readonly ports?: readonly ServicePort[];
}

export interface Endpoint {
  readonly address: string;
  readonly ports: { readonly name: string; readonly protocol: string; readonly port: number }[];
  readonly terminating: boolean;
  /** Absent for a local program. */
  readonly pod?: ApiObject;
}

export const serviceSpec = (service: ApiObject): ServiceSpec => service["spec"] as ServiceSpec;

export function nameOf({ apiVersion, kind, metadata }: ApiObject): Required<ObjectName> {
  return { apiVersion, kind, name: metadata.name, namespace: metadata.namespace ?? "default" };
}

function buildMetadata(owner: ApiObject, suffix: string): ApiObject["metadata"] {
  const { namespace, ...reference } = nameOf(owner);
  const ownerReferences = [{ ...reference, uid: owner.metadata.uid ?? "", controller: true }];
  return { name: `${reference.name}-${suffix}`, namespace, ownerReferences };
}

export function buildPod(owner: ApiObject, { labels, spec }: WorkloadPods, serial: number, nodeName: string): object {
  const metadata = { ...buildMetadata(owner, String(serial)), labels };
  return { apiVersion: "v1", kind: "Pod", metadata, spec: { ...spec, nodeName } };
}

export function buildPodStatus({ spec }: WorkloadPods, address: string, now: Date): object {
  const startedAt = now.toISOString().replace(/\.\d+Z$/, "Z");
  const condition = (type: string): object => ({ type, status: "True", lastTransitionTime: startedAt });
  return {
    phase: "Running",
    hostIP: address,
    podIP: address,
    podIPs: [{ ip: address }],
    startTime: startedAt,
    conditions: ["PodScheduled", "Initialized", "ContainersReady", "Ready"].map(condition),
    containerStatuses: (spec["containers"] as { name: string; image?: string }[]).map(({ name, image = "" }) => ({
      name,
      image,
      imageID: "",
      ready: true,
      started: true,
      restartCount: 0,
      state: { running: { startedAt } },
    })),
  };
}

/** One slice for each set of ports. A Service whose selector matches no pod gets an empty slice. */
export function buildSlices(service: ApiObject, endpoints: readonly Endpoint[], nodeName: string): ApiObject[] {
  const { name, namespace } = nameOf(service);
  const { selector = {}, ports = [] } = serviceSpec(service);
  const groups = [...Map.groupBy(endpoints, (endpoint) => JSON.stringify(endpoint.ports)).values()];
  if (groups.length === 0 && Object.keys(selector).length > 0) groups.push([]);
  const declaredPorts = ports.map((port) => ({
    name: port.name ?? "",
    protocol: port.protocol ?? "TCP",
    port: resolveTargetPort(port, { ports: [] }) ?? port.port,
  }));
  return groups.map((group, index) => ({
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: {
      ...buildMetadata(service, index === 0 ? "dev" : `dev-${index + 1}`),
      labels: { "kubernetes.io/service-name": name, "endpointslice.kubernetes.io/managed-by": "haptic-dev" },
    },
    addressType: "IPv4",
    endpoints: group.map(({ address, terminating, pod }) => ({
      addresses: [address],
      conditions: { ready: !terminating, serving: true, terminating },
      nodeName,
      ...(pod && { targetRef: { kind: "Pod", name: pod.metadata.name, namespace, uid: pod.metadata.uid } }),
    })),
    ports: group[0]?.ports ?? declaredPorts,
  }));
}
