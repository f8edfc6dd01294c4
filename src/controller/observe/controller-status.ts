/** The state of the controller and its HAProxy pods, for the live page's health view. */
import type { PlanState } from "../../../machines/controller/plans/state.ts";
import type { Change, Fault, FaultRegistry, LastApply } from "../../adapters/observe/index.ts";
import type { PodView, PodSessions } from "../deploy/pod-sessions.ts";
import type { ControllerObserver } from "./observer.ts";
import type { ServerStates } from "../report/traffic/server-states.ts";
import type { RunningActors } from "../actors/actor-registry.ts";

interface ControllerStatusDeps {
  readonly actors: RunningActors;
  readonly faults: FaultRegistry;
  readonly sessions: PodSessions;
  readonly serverStates: ServerStates;
  readonly observation: ControllerObserver;
  readonly planState: () => PlanState;
}

type Pod = PodView & { readonly last?: Pick<LastApply, "mode" | "ok" | "tookMs" | "at"> | undefined };

export interface ControllerStatus {
  /** Only the leader knows the pods' plans. */
  readonly isLeader: boolean;
  readonly pods: readonly Pod[];
  /** Whether the pod at this address no longer reports its requests and servers. */
  readonly isSilent: (address: string) => boolean;
  readonly faults: readonly Fault[];
  readonly changes: readonly Omit<Change, "pods">[];
}

/** An agent does not report the end of a pending reload, so the plan store may know a newer `running` plan. */
export function describePods(sessions: PodSessions, state: PlanState, applies: ReadonlyMap<string, LastApply>): Pod[] {
  return sessions.view().map((pod) => {
    const isLoaded = pod.applied !== "" && state.pods.get(pod.name)?.serving === pod.applied;
    return { ...pod, running: isLoaded ? pod.applied : pod.running, last: applies.get(pod.id) };
  });
}

export function readStatus(deps: ControllerStatusDeps): ControllerStatus {
  const { actors, sessions, observation, faults, planState } = deps;
  return {
    isLeader: actors.isLeader(),
    pods: describePods(sessions, planState(), observation.changes.lastApplies),
    isSilent: (address) => deps.serverStates.isSilent(address),
    faults: faults.list(),
    changes: observation.changes.listChanges().map(({ pods: _pods, ...change }) => change),
  };
}
