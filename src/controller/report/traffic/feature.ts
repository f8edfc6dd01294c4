/** Runs the `serverMonitor` state machine, and raises Events on failing routes and on Services without a usable server. */
import { fromPromise } from "xstate";
import { serverMonitorMachine } from "../../../../machines/controller/leader/serverMonitor.ts";
import type { KubeObject, StoreSnapshot } from "../../../engine/stores/types.ts";
import type { BackgroundGate } from "../../actors/background-gate.ts";
import { onBus } from "../../actors/component.ts";
import { component, type Feature } from "../../actors/feature.ts";
import type { Warning } from "../../faults/event-queue.ts";
import { findDeployedPlan, followDeployedRender, type DeployedPlanDeps } from "./deployed-plan.ts";
import { ProblemReporter } from "./problem-reporter.ts";
import type { FaultReporter } from "../../faults/fault-reporter.ts";
import type { ControllerMetrics } from "../../../adapters/observe/index.ts";

interface ServerMonitorDeps extends DeployedPlanDeps {
  readonly background: BackgroundGate;
  readonly faultReporter: FaultReporter;
  readonly observation: { readonly metrics: ControllerMetrics };
}

/** Finds a watched object by `Kind namespace/name`. A route's id has its kind only in lower case. */
function findObject(snapshot: StoreSnapshot | undefined, object: string): KubeObject | undefined {
  const [kind = "", id = ""] = object.split(" ");
  for (const alias of snapshot?.aliases() ?? []) {
    const found = snapshot?.alias(alias)?.get(id);
    if (found?.kind.toLowerCase() === kind.toLowerCase()) return found;
  }
  return undefined;
}

/** Empty if the object is not watched. */
function toWarnings(snapshot: StoreSnapshot | undefined, object: string, reason: string, message = ""): Warning[] {
  const found = findObject(snapshot, object);
  if (found === undefined) return [];
  const { namespace = "", name, uid = "" } = found.metadata;
  return [{ object: { apiVersion: found.apiVersion, kind: found.kind, namespace, name, uid }, reason, message }];
}

export function serverMonitorFeature(deps: ServerMonitorDeps): Feature {
  const { ports, bus, actors, sessions, iterations, serverStates, faultReporter, observation } = deps;
  const deployedRender = followDeployedRender(deps);
  const problems = new ProblemReporter({
    findProblems: ports.findProblems,
    registry: observation.metrics.registry,
    now: () => ports.clock.now(),
    wallClock: ports.wallClock,
    pause: deps.background.pause,
  });
  bus.subscribe("serverStates", ["TERM.ENDED"], () => {
    problems.reset();
    void serverStates.reset();
  });
  bus.subscribe("unavailableBackends", ["SERVERS.CHANGED"], () => {
    const snapshot = iterations.serving?.snapshot();
    const warnings = [...(serverStates.failing?.values() ?? [])].flatMap(({ object, reason, message }) =>
      reason === "BackendUnavailable" ? toWarnings(snapshot, object, reason, message) : [],
    );
    faultReporter.term.events.state("servers", warnings);
  });
  const machine = serverMonitorMachine.provide({
    actors: {
      poll: fromPromise(({ signal }) => {
        const addresses = sessions.view().map(({ address }) => address);
        const snapshot = iterations.serving?.snapshot();
        return serverStates.poll(
          addresses,
          () => findDeployedPlan(deps),
          signal,
          (name) => findObject(snapshot, name),
        );
      }),
      assess: fromPromise(async ({ signal }) => {
        const due = await problems.update(deployedRender(), signal);
        const snapshot = iterations.serving?.snapshot();
        for (const warning of due.flatMap(({ object, message }) =>
          toWarnings(snapshot, object, "RouteFailing", message),
        )) {
          faultReporter.eventQueue.note(warning, "Warning");
        }
      }),
    },
  });
  return {
    components: [component("term", onBus(machine, [], bus, actors), () => ({}))],
    close: () => serverStates.reset(),
  };
}
