/** The values behind `/debug/vars`: ids, counts, names and messages, no content of objects or files. */
import { candidateOf } from "../../../machines/controller/plans/queries.ts";
import { summarize } from "../../engine/plan/index.ts";
import type { ControllerPorts } from "../ports.ts";
import type { Bus } from "../actors/bus.ts";
import type { RunningActors } from "../actors/actor-registry.ts";
import type { FaultRegistry } from "../../adapters/observe/index.ts";
import type { FaultReporter } from "../faults/fault-reporter.ts";
import type { ConfigWarnings } from "../config/warnings.ts";
import type { ConfigSource } from "../config/source.ts";
import type { IterationManager } from "../config/iteration-manager.ts";
import type { PlanCache } from "../plans/plan-cache.ts";
import type { PlanState } from "../../../machines/controller/plans/state.ts";
import type { Term } from "../leader/term.ts";
import type { LeaseLock } from "../leader/election.ts";
import type { PodSessions } from "../deploy/pod-sessions.ts";
import type { ControllerObserver } from "./observer.ts";

interface DebugVarsDeps {
  readonly ports: ControllerPorts;
  readonly bus: Bus;
  readonly actors: RunningActors;
  readonly faults: FaultRegistry;
  readonly faultReporter: FaultReporter;
  readonly configWarnings: ConfigWarnings;
  readonly source: ConfigSource;
  readonly iterations: IterationManager;
  readonly plans: PlanCache;
  readonly planState: () => PlanState;
  readonly term: Term;
  readonly lease: LeaseLock;
  readonly sessions: PodSessions;
  readonly observation: ControllerObserver;
}

export function debugVariables(deps: DebugVarsDeps): Readonly<Record<string, () => unknown>> {
  const {
    ports,
    bus,
    actors,
    faults,
    faultReporter,
    configWarnings,
    source,
    iterations,
    sessions,
    plans,
    term,
    lease,
  } = deps;
  const { history, changes: log } = deps.observation;
  const startedAt = ports.wallClock();
  return {
    counters: () => ({
      ...faultReporter.counters,
      apiWrites: { ...ports.kube.counters.writes },
      apiRequests: { ...ports.kube.counters.requests },
    }),
    faults: () => faults.list(),
    config: () => ({
      version: source.loaded?.version ?? null,
      serving: iterations.serving?.config.version ?? null,
      generation: iterations.serving?.config.generation ?? null,
    }),
    effectiveConfigResolution: () => ({
      ...iterations.serving?.config.resolution,
      members: iterations.serving?.config.assembled.members ?? [],
      overrides: iterations.serving?.config.assembled.overrides ?? [],
      warnings: iterations.serving?.config.warnings ?? [],
    }),
    types: () => configWarnings.typings,
    resources: () => {
      const snapshot = iterations.serving?.snapshot();
      return Object.fromEntries((snapshot?.aliases() ?? []).map((alias) => [alias, snapshot?.alias(alias)?.size ?? 0]));
    },
    pods: () => sessions.view(),
    rendered: () => {
      const plan = plans.get(candidateOf(deps.planState())?.planId ?? "");
      return plan === undefined ? null : summarize(plan);
    },
    templates: () => iterations.serving?.profile() ?? null,
    renders: () => log.list(),
    pipeline: () => {
      const [newest] = log.list();
      if (newest === undefined) return null;
      const { id, at, state, reasons, changes, renderBeganMs, renderedMs, judgedMs, passed, completedMs, pods } =
        newest;
      return {
        correlation_id: id,
        state,
        last_trigger: { at: new Date(at).toISOString(), reasons, changes },
        rendering: { began_ms: renderBeganMs, ended_ms: renderedMs ?? null },
        validation: { ended_ms: judgedMs ?? null, passed: passed ?? null },
        deployment: { ended_ms: completedMs ?? null, pods },
      };
    },
    state: () => actors.states(),
    bus: () => bus.metrics(),
    events: () => history.last(100),
    term: () => ({
      leading: actors.isLeader(),
      epoch: term.epoch,
      renderSeq: term.seq,
      highestSeen: term.highestSeen,
    }),
    lease: () => ({ identity: ports.identity, ...lease.observedLease() }),
    uptime: () => ({
      started: new Date(startedAt).toISOString(),
      uptime_seconds: Math.round((ports.wallClock() - startedAt) / 1_000),
    }),
  };
}
