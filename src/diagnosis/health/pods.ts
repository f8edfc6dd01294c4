/** The table of HAProxy pods. */
import type { ControllerStatus } from "../../controller/index.ts";
import type { SortColumn } from "../../adapters/observe/index.ts";
import { error, type Finding, warning } from "../findings/index.ts";
import { describeFault } from "./faults.ts";
import { type Assessed, healthOfFindings, Listing, toEntry } from "./listing.ts";

type Pod = ControllerStatus["pods"][number];

/** A pod that the controller has never reached has only its name. */
export interface PodRow extends Assessed, Partial<Pick<Pod, "haproxy" | "applied" | "last">> {
  readonly object: string;
}

const READ_LOG = "If this lasts, read the logs of the pod's containers.";

const SORT_KEYS = {
  object: ({ object }) => object,
  version: ({ haproxy }) => haproxy || undefined,
  change: ({ last }) => last?.at,
} satisfies Record<SortColumn<"pods">, (row: PodRow) => unknown>;

function checkPod(object: string, { haproxy, applied }: Pod, isSilent: boolean): Finding[] {
  if (haproxy === "") return [error("HAProxyNotRunning", object, "HAProxy is not running.", READ_LOG)];
  if (applied === "") return [warning("NotConfigured", object, "The pod has no configuration yet.", READ_LOG)];
  return isSilent ? [error("NotResponding", object, "HAProxy or its agent does not respond.", READ_LOG)] : [];
}

export function assessPods({ pods, faults, isLeader, isSilent }: ControllerStatus): PodRow[] {
  if (!isLeader) return [];
  const byObject = new Map(pods.map((pod) => [`Pod ${pod.name}`, pod]));
  const faultsOf = Map.groupBy(
    faults.filter(({ object }) => object.startsWith("Pod ")),
    ({ object }) => object,
  );
  return [...new Set([...byObject.keys(), ...faultsOf.keys()])].sort().map((object) => {
    const pod = byObject.get(object);
    const findings = faultsOf.get(object)?.map(describeFault) ?? checkPod(object, pod!, isSilent(pod!.address));
    const facts = pod && { haproxy: pod.haproxy, applied: pod.applied, last: pod.last };
    return { object, ...facts, health: healthOfFindings(findings), findings };
  });
}

export function listPods(rows: readonly PodRow[]): Listing<PodRow> {
  const entries = rows.map((row) => toEntry(row, [row.object, row.haproxy ?? "", row.applied ?? ""], [row.object]));
  return new Listing(entries, SORT_KEYS);
}
