/** The values behind `/debug/vars`: ids, counts, names and messages, no content of objects or files. */
import { candidateOf } from "../../../machines/controller/plans/queries.ts";
import { summarize } from "../../engine/plan/index.ts";
import type { ControllerServices } from "../services.ts";

export function debugVariables(services: ControllerServices): Readonly<Record<string, () => unknown>> {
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
  } = services;
  const { history, traces } = services.observation;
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
    // Deprecated.
    notCarriedOut: () => [],
    resources: () => {
      const snapshot = iterations.serving?.snapshot();
      return Object.fromEntries((snapshot?.aliases() ?? []).map((alias) => [alias, snapshot?.alias(alias)?.size ?? 0]));
    },
    pods: () => sessions.view(),
    rendered: () => {
      const plan = plans.get(candidateOf(services.planState())?.planId ?? "");
      return plan === undefined ? null : summarize(plan);
    },
    templates: () => iterations.serving?.profile() ?? null,
    renders: () => traces.list(),
    pipeline: () => {
      const [newest] = traces.list();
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
