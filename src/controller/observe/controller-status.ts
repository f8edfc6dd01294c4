/** The state of the controller and its HAProxy pods, for the live page's health view. */
import type { Fault, RecentChange } from "../../adapters/observe/index.ts";
import type { PodView } from "../deploy/pod-sessions.ts";
import type { ControllerServices } from "../services.ts";
import type { LastApply } from "./observer.ts";

export interface ControllerStatus {
  /** Only the leader knows the pods' plans. */
  readonly isLeader: boolean;
  readonly pods: readonly (PodView & { readonly last?: LastApply | undefined })[];
  readonly faults: readonly Fault[];
  readonly changes: readonly RecentChange[];
}

export function readStatus({ actors, sessions, observation, faults }: ControllerServices): ControllerStatus {
  return {
    isLeader: actors.isLeader(),
    pods: sessions.view().map((pod) => ({ ...pod, last: observation.lastApplies.get(pod.id) })),
    faults: faults.list(),
    changes: observation.traces.recent.list(),
  };
}
