/** The state of the controller and its HAProxy pods, for the live page's health view. */
import type { Fault, RecentChange, FaultRegistry } from "../../adapters/observe/index.ts";
import type { PodView, PodSessions } from "../deploy/pod-sessions.ts";
import type { LastApply, ControllerObserver } from "./observer.ts";
import type { RunningActors } from "../actors/actor-registry.ts";

interface ControllerStatusDeps {
  readonly actors: RunningActors;
  readonly faults: FaultRegistry;
  readonly sessions: PodSessions;
  readonly observation: ControllerObserver;
}

export interface ControllerStatus {
  /** Only the leader knows the pods' plans. */
  readonly isLeader: boolean;
  readonly pods: readonly (PodView & { readonly last?: LastApply | undefined })[];
  readonly faults: readonly Fault[];
  readonly changes: readonly RecentChange[];
}

export function readStatus({ actors, sessions, observation, faults }: ControllerStatusDeps): ControllerStatus {
  return {
    isLeader: actors.isLeader(),
    pods: sessions.view().map((pod) => ({ ...pod, last: observation.lastApplies.get(pod.id) })),
    faults: faults.list(),
    changes: observation.traces.recent.list(),
  };
}
