/** Tracks from bus events which rendered configuration is to be published as a HAProxyCfg. */
import { compressionThresholdOf } from "../../config/index.ts";
import { Publisher, type PublishUpdate } from "../../publish/index.ts";
import type { Bus } from "../runtime/bus.ts";
import type { ConfigSource } from "../config/source.ts";
import type { IterationManager } from "../config/iteration-manager.ts";
import type { PlanCache } from "../reconcile/plan-cache.ts";
import type { PodSessions } from "../deploy/pod-sessions.ts";
import type { ControllerPorts } from "../ports.ts";

export interface PublisherDeps {
  readonly ports: ControllerPorts;
  readonly source: ConfigSource;
  readonly iterations: IterationManager;
  readonly sessions: PodSessions;
  readonly plans: PlanCache;
}

/** Observes the bus, so it is up to date before any state machine sees an event. */
export function createPublisher({ ports, source, iterations, sessions, plans }: PublisherDeps, bus: Bus): Publisher {
  const publisher = new Publisher({
    kube: ports.kube,
    namespace: ports.namespace,
    configName: ports.configName,
    configUid: () => source.config?.metadata.uid,
    threshold: () => compressionThresholdOf(iterations.serving?.config.assembled.spec ?? {}),
    plan: (planId) => plans.get(planId),
    podPlans: (pod) => sessions.plansOf(pod),
    wallClock: ports.wallClock,
    now: () => ports.clock.now(),
    pause: ports.pause,
  });
  bus.observe("publishing", (event) => {
    publisher.note(event as PublishUpdate);
    // Pin the plan in the cache until it is published, so that later renders cannot evict it.
    if (event.type === "PLAN.PASSED" || event.type.startsWith("TERM.") || event.type.startsWith("PUBLICATION."))
      plans.hold("publish", publisher.waiting);
  });
  return publisher;
}
