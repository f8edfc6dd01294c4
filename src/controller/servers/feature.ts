/** Runs the `serverMonitor` state machine, and raises an Event on the Service of a backend without a usable server. */
import { fromPromise } from "xstate";
import { serverMonitorMachine } from "../../../machines/controller/leader/serverMonitor.ts";
import type { EventSubject } from "../../kube/index.ts";
import type { StoreSnapshot } from "../../stores/types.ts";
import { onBus } from "../runtime/component.ts";
import { component, type Feature } from "../runtime/feature.ts";
import type { ControllerServices } from "../services.ts";
import { findDeployedPlan } from "../telemetry/deployed-render.ts";

/** Finds a watched object by `Kind namespace/name`. */
function findSubject(snapshot: StoreSnapshot, object: string): EventSubject | undefined {
  const [kind, id = ""] = object.split(" ");
  const found = [...snapshot.aliases()]
    .map((alias) => snapshot.alias(alias)?.get(id))
    .find((one) => one?.kind === kind);
  if (found === undefined) return undefined;
  const { namespace = "", name, uid = "" } = found.metadata;
  return { apiVersion: found.apiVersion, kind: found.kind, namespace, name, uid };
}

export function serverMonitorFeature(services: ControllerServices): Feature {
  const { bus, actors, sessions, iterations, serverStates, faultReporter } = services;
  bus.subscribe("serverStates", ["TERM.ENDED"], () => void serverStates.reset());
  bus.subscribe("unavailableBackends", ["SERVERS.CHANGED"], () => {
    const snapshot = iterations.serving?.snapshot();
    const warnings = [...(serverStates.failing?.values() ?? [])].flatMap(({ object: name, reason, message }) => {
      const object = snapshot && reason === "BackendUnavailable" ? findSubject(snapshot, name) : undefined;
      return object === undefined ? [] : { object, reason, message };
    });
    faultReporter.term.events.state("servers", warnings);
  });
  const machine = serverMonitorMachine.provide({
    actors: {
      poll: fromPromise(({ signal }) => {
        const addresses = sessions.view().map(({ address }) => address);
        return serverStates.poll(addresses, () => findDeployedPlan(services), signal);
      }),
    },
  });
  return {
    components: [component("term", onBus(machine, [], bus, actors), () => ({}))],
    close: () => serverStates.reset(),
  };
}
