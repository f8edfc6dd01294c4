/** The pods and ports of a workload, for the stand-ins of `haptic dev` and of the commands that read manifests. */
import { isRecord } from "./json.ts";

type Labels = Readonly<Record<string, unknown>>;

export interface WorkloadPods {
  readonly replicas: number;
  /** The labels that all pods have. */
  readonly labels: Labels;
  readonly statefulSet?: { readonly name: string; readonly firstOrdinal: number };
  /** The declared ports. A container may listen on others too. */
  readonly ports: readonly { readonly name?: unknown; readonly containerPort: number }[];
  readonly spec: Readonly<Record<string, unknown>>;
  /** The pods are replaced when this changes. */
  readonly template: object;
}

const POD_NAME_LABEL = "statefulset.kubernetes.io/pod-name";
const POD_INDEX_LABEL = "apps.kubernetes.io/pod-index";

const recordOf = (value: unknown): Readonly<Record<string, unknown>> => (isRecord(value) ? value : {});
const recordsOf = (value: unknown): Readonly<Record<string, unknown>>[] => [value].flat().filter(isRecord);

/** Undefined unless the object is a Pod or has a pod template, as a Deployment, a CronJob or an Argo Rollout does. */
export function podsOf(object: {
  readonly kind: string;
  readonly metadata?: unknown;
  readonly spec?: unknown;
}): WorkloadPods | undefined {
  const own = recordOf(object.spec);
  const owner = object.kind === "CronJob" ? recordOf(recordOf(own["jobTemplate"])["spec"]) : own;
  const template = recordOf(object.kind === "Pod" ? object : owner["template"]);
  const spec = recordOf(template["spec"]);
  if (!Array.isArray(spec["containers"])) return undefined;
  const sidecars = recordsOf(spec["initContainers"]).filter(({ restartPolicy }) => restartPolicy === "Always");
  const ports = [...recordsOf(spec["containers"]), ...sidecars]
    .flatMap((container) => recordsOf(container["ports"]))
    .flatMap(({ name, containerPort }) => (typeof containerPort === "number" ? { name, containerPort } : []));
  const count = owner["replicas"] ?? owner["parallelism"];
  const labels = recordOf(recordOf(template["metadata"])["labels"]);
  const pods = { replicas: typeof count === "number" ? count : 1, labels, ports, spec, template };
  const name = String(recordOf(object.metadata)["name"]);
  if (object.kind === "Job") {
    return { ...pods, labels: { ...labels, "job-name": name, "batch.kubernetes.io/job-name": name } };
  }
  if (object.kind !== "StatefulSet") return pods;
  return { ...pods, statefulSet: { name, firstOrdinal: Number(recordOf(own["ordinals"])["start"] ?? 0) } };
}

/** The labels of one replica, counted from 0, with those that Kubernetes adds to the pods of a StatefulSet. */
export function labelsOfReplica({ labels, statefulSet }: WorkloadPods, replica: number): Labels {
  if (statefulSet === undefined) return labels;
  const ordinal = statefulSet.firstOrdinal + replica;
  return { ...labels, [POD_NAME_LABEL]: `${statefulSet.name}-${ordinal}`, [POD_INDEX_LABEL]: String(ordinal) };
}

/** Whether a Service's selector selects the workload's pods, or one of them by its ordinal. */
export function selectsWorkload(selector: unknown, pods: WorkloadPods): boolean {
  const onePod = recordOf(selector)[POD_NAME_LABEL] ?? recordOf(selector)[POD_INDEX_LABEL];
  if (pods.statefulSet === undefined || typeof onePod !== "string") return selects(selector, pods.labels);
  const replica = Number.parseInt(onePod.split("-").at(-1)!, 10) - pods.statefulSet.firstOrdinal;
  return replica >= 0 && replica < pods.replicas && selects(selector, labelsOfReplica(pods, replica));
}

/** Whether a Service's selector selects pods with these labels. An empty selector selects none. */
export function selects(selector: unknown, labels: Labels): boolean {
  const required = Object.entries(recordOf(selector));
  return required.length > 0 && required.every(([name, value]) => labels[name] === value);
}

/** Undefined if `targetPort` is a name that the pods do not declare. Kubernetes then gives the port no endpoints. */
export function resolveTargetPort(
  { port, targetPort }: { readonly port?: number; readonly targetPort?: unknown },
  pods: Pick<WorkloadPods, "ports">,
): number | undefined {
  if (!targetPort) return port;
  return typeof targetPort === "number"
    ? targetPort
    : pods.ports.find(({ name }) => name === targetPort)?.containerPort;
}
