/** Decides which Services get a stand-in pod. */
import { podsOf, resolveTargetPort, selectsWorkload, type WorkloadPods } from "../../../common/workloads.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { describeObject, integerAt, keyOf, stringsAt, valuesAt } from "./references.ts";
import { createSlice, SERVICE_LABEL, type SlicePort } from "./stand-ins.ts";

export interface AssumedPods {
  readonly slices: KubeObject[];
  /** The workloads that a Service selects. */
  readonly used: Set<string>;
  /** Why Services or their ports have no pod. */
  readonly gaps: string[];
}

interface PodOptions {
  /** The objects of this version and the earlier one. A Service does not get a pod because its own were deleted. */
  readonly history: readonly KubeObject[];
  /** The objects that the files refer to but do not define. */
  readonly assumed: ReadonlySet<KubeObject>;
  /** A number for each Service, the same in all versions. */
  readonly indexOf: (service: KubeObject) => number;
}

/** Knative has a kind of the same name. */
export const isService = ({ apiVersion, kind }: KubeObject): boolean => kind === "Service" && apiVersion === "v1";

/** A Helm hook, such as a chart's test pod, is gone once the release is installed. */
function listWorkloads(objects: readonly KubeObject[]): (WorkloadPods & { object: KubeObject })[] {
  return objects.flatMap((object) => {
    const pods = podsOf(object);
    return pods === undefined || object.metadata.annotations?.["helm.sh/hook"] ? [] : { ...pods, object };
  });
}

/** Without `pods`, every named target port is taken to exist. */
function resolvePorts(service: KubeObject, pods: readonly WorkloadPods[] | undefined, gaps: string[]): SlicePort[] {
  return valuesAt(service.spec, "ports").flatMap((entry) => {
    const own = integerAt(entry, "port");
    if (own === undefined) return [];
    const targetPort = integerAt(entry, "targetPort") ?? stringsAt(entry, "targetPort")[0];
    const port = resolveTargetPort({ port: own, targetPort }, { ports: pods?.flatMap(({ ports }) => ports) ?? [] });
    const [name = ""] = stringsAt(entry, "name");
    const [protocol = "TCP"] = stringsAt(entry, "protocol");
    const [appProtocol] = stringsAt(entry, "appProtocol");
    if (port !== undefined || pods === undefined) {
      return { name, port: port ?? own, protocol, ...(appProtocol && { appProtocol }) };
    }
    gaps.push(`no pod for port ${own} of the ${describeObject(service)}: no container has a port named ${targetPort}`);
    return [];
  });
}

export function assumePods(objects: readonly KubeObject[], { history, assumed, indexOf }: PodOptions): AssumedPods {
  const { slices, used, gaps }: AssumedPods = { slices: [], used: new Set(), gaps: [] };
  const workloads = Map.groupBy(listWorkloads(objects), ({ object }) => object.metadata.namespace);
  // The namespaces that have any workload in the files.
  const described = new Set(listWorkloads(history).map(({ object }) => object.metadata.namespace));
  const withSlices = new Set(
    history
      .filter(({ kind }) => kind === "EndpointSlice")
      .map(({ metadata }) => keyOf("Service", { ...metadata, name: metadata.labels?.[SERVICE_LABEL] ?? "" })),
  );
  for (const service of objects.filter(isService)) {
    const { namespace } = service.metadata;
    const key = describeObject(service);
    if (withSlices.has(key) || stringsAt(service.spec, "type").includes("ExternalName")) continue;
    const [selector = {}] = valuesAt(service.spec, "selector");
    const hasSelector = Object.keys(selector as object).length > 0;
    const selected = (workloads.get(namespace) ?? []).filter((pods) => selectsWorkload(selector, pods));
    const running = selected.filter(({ replicas }) => replicas > 0);
    // The files say nothing about this Service's pods, so assume that they are deployed from somewhere else.
    const runsElsewhere = assumed.has(service) || (hasSelector && !described.has(namespace));
    for (const { object } of selected) used.add(describeObject(object));
    if (runsElsewhere || running.length > 0) {
      slices.push(
        createSlice(service, resolvePorts(service, runsElsewhere ? undefined : running, gaps), indexOf(service)),
      );
    } else if (selected.length > 0) {
      gaps.push(`no pod for the ${key}: its workload has 0 replicas`);
    } else if (hasSelector) {
      gaps.push(`no pod for the ${key}: its selector matches no workload in the files`);
    } else {
      gaps.push(`no pod for the ${key}: without a selector, pods come only from the EndpointSlices in the files`);
    }
  }
  return { slices, used, gaps };
}
