/** Tells the publisher which plan to publish as a HAProxyCfg, and what to report about checks and pods. */
import { candidateOf, findPod, gateOf } from "../../../../machines/controller/plans/queries.ts";
import type { PlanState } from "../../../../machines/controller/plans/state.ts";
import { compressionThresholdOf } from "../../../engine/config/index.ts";
import { Publisher, type PublishUpdate, type Validation } from "../../../adapters/publish/index.ts";
import type { Bus } from "../../actors/bus.ts";
import type { ConfigSource } from "../../config/source.ts";
import type { IterationManager } from "../../config/iteration-manager.ts";
import type { PlanCache } from "../../plans/plan-cache.ts";
import type { PodSessions } from "../../deploy/pod-sessions.ts";
import type { FaultRegistry } from "../../../adapters/observe/index.ts";
import type { ControllerPorts } from "../../ports.ts";
import { limitForStatus, MAX_PUBLISHED_BACKENDS } from "../traffic/failing-backends.ts";
import { listMissingEndpoints } from "../traffic/missing-endpoints.ts";
import { canAnyoneCause } from "../traffic/request-findings.ts";
import type { ServerStates } from "../traffic/server-states.ts";
import { createFaultSummary } from "./published-faults.ts";

export interface PublisherDeps {
  readonly ports: ControllerPorts;
  readonly source: ConfigSource;
  readonly iterations: IterationManager;
  readonly sessions: PodSessions;
  readonly serverStates: ServerStates;
  readonly faults: FaultRegistry;
  readonly plans: PlanCache;
  readonly planState: () => PlanState;
  readonly pause: () => Promise<void>;
}

export function validationOf(state: PlanState): Validation {
  const { validated, rejection, checkError } = state;
  const candidate = candidateOf(state);
  const hasResult = validated !== undefined || rejection !== undefined;
  return {
    validated,
    isChecking: candidate !== undefined && candidate.verdict === undefined && checkError?.planId !== candidate.planId,
    gate: hasResult ? { rejection: rejection?.message ?? "", isPinned: gateOf(state) === "pinned" } : undefined,
  };
}

/** Observes the bus, so it is up to date before any state machine sees an event. */
export function createPublisher(deps: PublisherDeps, bus: Bus): Publisher {
  const { ports, source, iterations, sessions, serverStates, plans, planState } = deps;
  const publisher = new Publisher({
    kube: ports.kube,
    namespace: ports.namespace,
    configName: ports.configName,
    configUid: () => source.config?.metadata.uid,
    threshold: () => compressionThresholdOf(iterations.serving?.config.assembled.spec ?? {}),
    plan: (planId) => plans.get(planId),
    validation: () => validationOf(planState()),
    podPlans: (pod) => ({ ...sessions.plansOf(pod), error: findPod(planState(), pod)?.error }),
    failingBackends: () => (serverStates.hasPolled ? limitForStatus(serverStates.failing ?? new Map()) : undefined),
    backendFindings: (plan, published = []) => {
      // What this leader does not know yet stays as it was published.
      const kept = Object.groupBy(published, ({ reason }) => (reason === "NoEndpoints" ? "endpoints" : "requests"));
      const findings = [
        ...(serverStates.hasPolled ? serverStates.requests.findings.values() : (kept.requests ?? [])),
        ...(plan === undefined ? (kept.endpoints ?? []) : listMissingEndpoints(plan)),
      ];
      // What anyone can cause must not displace a failure.
      return findings
        .sort((a, b) => Number(canAnyoneCause(a)) - Number(canAnyoneCause(b)))
        .slice(0, MAX_PUBLISHED_BACKENDS);
    },
    faults: createFaultSummary(deps.faults),
    wallClock: ports.wallClock,
    now: () => ports.clock.now(),
    pause: deps.pause,
  });
  bus.observe("publishing", (event) => publisher.note(event as PublishUpdate));
  return publisher;
}
