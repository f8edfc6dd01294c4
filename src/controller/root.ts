/** Provides the root state machine with the components of the control loop and those of the features. */
import type { AnyActorLogic, AnyActorRef } from "xstate";
import { createActor, fromPromise } from "xstate";
import { jitteredBackoff } from "../common/backoff.ts";
import { configLoaderMachine } from "../../machines/controller/configLoader.ts";
import { controllerMachine, controllerReads } from "../../machines/controller/controller.ts";
import type { CheckSelection } from "../../machines/controller/events.ts";
import { deployerMachine, deployerReads } from "../../machines/controller/leader/deployer.ts";
import { driftMonitorMachine, driftMonitorReads } from "../../machines/controller/leader/driftMonitor.ts";
import { planStoreMachine, planStoreReads } from "../../machines/controller/leader/planStore.ts";
import { reconcilerMachine, reconcilerReads } from "../../machines/controller/reconciler.ts";
import { renderGateMachine, renderGateReads } from "../../machines/controller/leader/renderGate.ts";
import type { CheckVerdict } from "../../machines/controller/leader/renderGate.ts";
import { schedulerMachine, schedulerReads } from "../../machines/controller/leader/scheduler.ts";
import { onBus } from "./actors/component.ts";
import { readDeployedPlan, readPodPositions } from "./deploy/inherited-state.ts";
import { wireCoordinator } from "./render/coordinator.ts";
import { wireDiscovery } from "./deploy/agents/discovery.ts";
import { haveOnlyServersChanged } from "./validate/server-changes.ts";
import { wireLeaderElection } from "./leader/election.ts";
import { planStorePorts } from "./render/plan-store.ts";
import { wirePodApply } from "./deploy/pod-apply.ts";
import { wireWarmer } from "./render/warmer.ts";
import { supervise } from "./actors/feature.ts";
import type { Component, Lifetime } from "./actors/feature.ts";
import type { ControllerServices } from "./services.ts";

/** The actors that run only on the leader. After its term, no restart would resolve their crash. */
const TERM_ACTORS: ReadonlySet<string> = new Set(
  controllerMachine.getStateNodeById("controller.term.leading").invoke.map(({ id }) => id),
);

export function createRootActor(services: ControllerServices, components: readonly Component[]): AnyActorRef {
  const { ports, bus, actors, faults, faultReporter, source, iterations } = services;
  const { plans, planChecker, term, lease, sessions, listPods } = services;
  const { clock, log } = ports;
  const reportFailure = (component: string, message: string): void => {
    const isOfTerm =
      TERM_ACTORS.has(component) || components.some(({ name, lifetime }) => name === component && lifetime === "term");
    const registry = isOfTerm ? faultReporter.term.faults : faults;
    registry.state(`component:${component}`, [{ object: component, reason: "ComponentFailed", message }]);
    log.error({ event: "component.failed", component, message }, "Component failed; restarting it");
  };
  const featureComponents = (lifetime: Lifetime): AnyActorLogic =>
    supervise(
      components.filter((one) => one.lifetime === lifetime),
      clock,
      reportFailure,
    );

  const hasUnpublishedRecord = (): boolean => services.previousMaps.differsFrom(plans.get(services.publishing.planId));

  const machine = onBus(
    controllerMachine.provide({
      actors: {
        configLoader: onBus(
          configLoaderMachine.provide({
            actors: { source: source.stream(), assemble: fromPromise(() => Promise.resolve(source.assemble())) },
          }),
          [],
          bus,
          actors,
        ),
        discovery: wireDiscovery(ports.connect, term, bus, actors),
        leaderElection: wireLeaderElection(lease, hasUnpublishedRecord, bus, actors),
        trial: fromPromise(async ({ signal }) => {
          const reply = await iterations.try(signal);
          listPods();
          return reply;
        }),
        rebuild: fromPromise(({ signal }) => iterations.rebuild(signal)),
        reconciler: onBus(reconcilerMachine.provide({}), reconcilerReads, bus, actors),
        planStore: onBus(planStoreMachine.provide({}), planStoreReads, bus, actors),
        coordinator: wireCoordinator(
          {
            ...services,
            log,
            wallClock: ports.wallClock,
            pause: ports.pause,
            readDeployedPlan: (signal) => readDeployedPlan(services, signal),
            readPodPositions: (signal) => readPodPositions(services, signal),
          },
          bus,
          actors,
        ),
        scheduler: onBus(schedulerMachine.provide({}), schedulerReads, bus, actors),
        deployer: onBus(
          deployerMachine.provide({ actors: { podApply: wirePodApply(sessions, actors) } }),
          deployerReads,
          bus,
          actors,
        ),
        renderGate: onBus(
          renderGateMachine.provide({
            guards: {
              haveOnlyServersChanged: () => haveOnlyServersChanged(services.planState(), (id) => plans.get(id)),
            },
            actors: {
              check: fromPromise<CheckVerdict, CheckSelection>(async ({ input, signal }) => {
                const plan = plans.require(input.planId);
                return input.isBlocking
                  ? planChecker.checkPlan(plan, signal)
                  : planChecker.checkInBackground(plan, signal);
              }),
            },
          }),
          renderGateReads,
          bus,
          actors,
        ),
        driftMonitor: onBus(driftMonitorMachine.provide({}), driftMonitorReads, bus, actors),
        processFeatures: featureComponents("process"),
        termFeatures: featureComponents("term"),
        warmer: wireWarmer(iterations, plans, bus, actors),
      },
      actions: {
        activateIteration: () => {
          iterations.install();
        },
        consultPublishedMaps: () => services.previousMaps.consultPublished(),
        reloadConfig: () => source.reload(),
        reportCrash: (_, { component, message }) => {
          // A failed test of a new configuration is reported on that configuration instead; the active one keeps
          // serving.
          if (component !== "trial") reportFailure(component, message);
        },
      },
    }),
    controllerReads,
    bus,
    actors,
    // This event only schedules a retry of a rejected configuration, so it is not urgent.
    { deferred: ["RESOURCES.CHANGED"] },
  );

  return createActor(machine, {
    clock,
    input: {
      backoffMs: services.backoffMs,
      contestMs: jitteredBackoff(ports.random, 2_000, 120_000),
      jitter: (ms) => ms * (1 + ports.random() / 5),
      planStorePorts: planStorePorts(services),
      planState: services.planState,
    },
  });
}
