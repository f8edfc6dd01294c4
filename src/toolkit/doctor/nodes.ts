/** Decides whether a pod's node has failed, and whether another node could run the pod. */
import type { Condition } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { selects } from "../../diagnosis/findings/index.ts";
import { isReady, type NodeRequirement, type NodeSelectorTerm, type Pod, type Toleration } from "./workloads.ts";

interface Taint {
  readonly key: string;
  readonly value?: string;
  readonly effect: string;
}

export interface Node extends KubeObject {
  readonly spec?: { readonly unschedulable?: boolean; readonly taints?: readonly Taint[] };
  readonly status?: { readonly conditions?: readonly Condition[] };
}

/** `nodes` is undefined if the user may not read them. */
export function isOnFailedNode(pod: Pod, nodes: readonly Node[] | undefined): boolean {
  if (pod.spec.nodeName === undefined || isReady(pod)) return false;
  if (nodes !== undefined) return nodes.some((node) => node.metadata.name === pod.spec.nodeName && !isReady(node));
  // A kubelet gives a reason for an unready pod. The node controller gives none, and leaves its containers ready.
  const findCondition = (name: string): Condition | undefined =>
    pod.status?.conditions?.find(({ type }) => type === name);
  return findCondition("ContainersReady")?.status === "True" && !findCondition("Ready")?.reason;
}

function tolerates({ key, operator, value = "", effect }: Toleration, taint: Taint): boolean {
  if (effect && effect !== taint.effect) return false;
  if (key && key !== taint.key) return false;
  return operator === "Exists" || value === (taint.value ?? "");
}

function satisfies(value: string | undefined, { operator, values = [] }: NodeRequirement): boolean {
  if (value === undefined) return operator === "NotIn" || operator === "DoesNotExist";
  switch (operator) {
    case "In":
      return values.includes(value);
    case "NotIn":
      return !values.includes(value);
    case "Gt":
      return Number(value) > Number(values[0]);
    case "Lt":
      return Number(value) < Number(values[0]);
    default:
      return operator === "Exists";
  }
}

/** The only field that `matchFields` can name is the node's name. */
const matchesTerm = ({ metadata }: Node, { matchExpressions = [], matchFields = [] }: NodeSelectorTerm): boolean =>
  matchExpressions.every((requirement) => satisfies(metadata.labels?.[requirement.key], requirement)) &&
  matchFields.every((requirement) => satisfies(metadata.name, requirement));

/** Considers the node's state, taints and labels, but neither its free resources nor its other pods. */
export function isEligible(node: Node, { spec }: Pod): boolean {
  if (!isReady(node) || node.spec?.unschedulable === true) return false;
  const { labels = {} } = node.metadata;
  // Windows nodes often have no taint, but cannot run the images.
  if (labels["kubernetes.io/os"] === "windows") return false;
  const lacksTopologyLabel = (spec.topologySpreadConstraints ?? []).some(
    ({ topologyKey, whenUnsatisfiable }) => whenUnsatisfiable === "DoNotSchedule" && labels[topologyKey] === undefined,
  );
  if (lacksTopologyLabel) return false;
  const isTolerated = (taint: Taint): boolean =>
    taint.effect === "PreferNoSchedule" || (spec.tolerations ?? []).some((each) => tolerates(each, taint));
  const terms = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  return (
    (node.spec?.taints ?? []).every(isTolerated) &&
    selects(spec.nodeSelector ?? {}, node) &&
    (terms === undefined || terms.some((term) => matchesTerm(node, term)))
  );
}
