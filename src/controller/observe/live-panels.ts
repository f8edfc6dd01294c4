/**
 * Supplies the live page's panels and the metrics with stores, pods and faults. It exposes only names, counts and ids.
 */
import { gateOf } from "../../../machines/controller/plans/queries.ts";
import type { PlanState } from "../../../machines/controller/plans/state.ts";
import type { FaultRegistry, LastApply, MetricSources } from "../../adapters/observe/index.ts";
import { verdictOf } from "../faults/condition.ts";
import type { LeaseLock } from "../leader/election.ts";
import type { IterationManager } from "../config/iteration-manager.ts";
import { describePods } from "./controller-status.ts";
import type { ControllerObserverDeps } from "./observer.ts";
import { captureInputs } from "./rendered-objects.ts";
import type { Publisher } from "../../adapters/publish/index.ts";
import type { PodSessions } from "../deploy/pod-sessions.ts";
import type { FaultReporter } from "../faults/fault-reporter.ts";
import type { RunningActors } from "../actors/actor-registry.ts";
import type { Term } from "../leader/term.ts";

export interface PanelSources {
  readonly actors: RunningActors;
  readonly faults: FaultRegistry;
  readonly faultReporter: FaultReporter;
  readonly iterations: IterationManager;
  readonly sessions: PodSessions;
  readonly term: Term;
  readonly lease: LeaseLock;
  readonly publishing: Publisher;
  readonly planState: () => PlanState;
  readonly lastApplies: () => ReadonlyMap<string, LastApply>;
}

interface Panels extends Pick<ControllerObserverDeps, "panels" | "planState" | "renderInputs"> {
  readonly metrics: Pick<
    MetricSources,
    "resources" | "rejectedInputs" | "faults" | "retained" | "validated" | "gatePinned" | "published"
  >;
}

export function livePanels({
  actors,
  faults,
  faultReporter,
  iterations,
  sessions,
  term,
  lease,
  publishing,
  planState,
  lastApplies,
}: PanelSources): Panels {
  const gate = (): string => (actors.isLeader() ? gateOf(planState()) : "");
  const stores = (): readonly { readonly alias: string; readonly objects: number; readonly revision: number }[] => {
    const snapshot = iterations.serving?.snapshot();
    return (snapshot?.aliases() ?? []).map((alias) => {
      const view = snapshot?.alias(alias);
      return { alias, objects: view?.size ?? 0, revision: view?.revision ?? 0 };
    });
  };
  return {
    planState,
    renderInputs: (hasFailed) => captureInputs(iterations.serving, hasFailed),
    panels: () => ({
      term: {
        leading: actors.isLeader(),
        epoch: term.epoch,
        render: term.seq,
        leader: lease.observedLease().holder,
      },
      gate: gate(),
      published: publishing.state,
      serving: iterations.serving === undefined ? null : { generation: iterations.serving.config.generation },
      held: faults.list().map(({ object, reason, since }) => ({ object, reason, since })),
      stores: stores(),
      pods: describePods(sessions, planState(), lastApplies()),
      counters: faultReporter.counters,
    }),
    metrics: {
      resources: () => Object.fromEntries(stores().map(({ alias, objects }) => [alias, objects])),
      rejectedInputs: () => faults.count("quarantine") + (faultReporter.objects?.size ?? 0),
      faults: () => faults.list(),
      retained: () => faults.count("retained") > 0 || (iterations.serving !== undefined && faults.count("config") > 0),
      validated: () => verdictOf(faultReporter.conditionState),
      published: () => ({ objects: publishing.objects, lagMs: publishing.lagMs }),
      gatePinned: () => gate() === "pinned",
    },
  };
}
