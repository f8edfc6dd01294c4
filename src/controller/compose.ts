/** Assembles a controller from services, features and the root state machine. All I/O goes through `ports`. */
import { messageOf } from "../common/errors.ts";
import type { ActiveFault } from "../adapters/observe/index.ts";
import type { Bus } from "./actors/bus.ts";
import { followElectionSettings } from "./leader/election.ts";
import type { ControllerObserver } from "./observe/observer.ts";
import type { ControllerPorts } from "./ports.ts";
import { type ControllerStatus, readStatus } from "./observe/controller-status.ts";
import { debugVariables } from "./observe/debug-vars.ts";
import type { DeployedRender } from "./report/traffic/deployed-render.ts";
import { followDeployedRender } from "./report/traffic/deployed-plan.ts";
import { selectFeatures } from "./features.ts";
import { createRootActor } from "./root.ts";
import { createServices } from "./services.ts";

export interface ControllerCore {
  readonly bus: Bus;
  readonly observation: ControllerObserver;
  readonly variables: Readonly<Record<string, () => unknown>>;
  readonly deployedRender: () => DeployedRender | undefined;
  readonly status: () => ControllerStatus;
  /** Returns the state value of every actor, by name. */
  states(): Readonly<Record<string, unknown>>;
  faults(): readonly ActiveFault[];
  /** Returns each component's problem, by name; "" if it is healthy. */
  health(): Readonly<Record<string, string>>;
  /** Whether a configuration is active. */
  ready(): boolean;
  close(): Promise<void>;
}

/** Starts the controller's state machines. All their I/O goes through `ports`. */
export function createController(ports: ControllerPorts): ControllerCore {
  const services = createServices(ports);
  const { bus, actors, faults, source, iterations, sessions, observation } = services;
  const { log } = ports;
  const enabled = selectFeatures(ports).map((create) => create(services));
  followElectionSettings(source, ports, bus);
  const stopped = new Promise<void>((resolve) => {
    bus.subscribe("stopped", ["CONTROLLER.STOPPED"], () => {
      resolve();
    });
  });

  const root = createRootActor(
    services,
    enabled.flatMap((feature) => feature.components ?? []),
  );
  root.subscribe({
    error: (error) => {
      // The root machine cannot recover. Report the failure on /healthz.
      const message = messageOf(error);
      faults.state("component:controller", [{ object: "controller", reason: "ComponentFailed", message }]);
      log.error({ event: "controller.crashed", err: error }, "Root state machine crashed");
    },
  });
  const variables = { ...debugVariables(services) };
  for (const feature of enabled) Object.assign(variables, feature.variables);
  const deployedRender = followDeployedRender(services);
  root.start();

  return {
    bus,
    observation,
    variables,
    deployedRender,
    status: () => readStatus(services),
    states: () => actors.states(),
    faults: () => faults.list(),
    health: () =>
      Object.fromEntries(
        faults
          .list()
          .filter(({ reason }) => reason === "ComponentFailed")
          .map(({ object, message }) => [object, message])
          .concat(enabled.flatMap((feature) => Object.entries(feature.health?.() ?? {}))),
      ),
    ready: () => iterations.serving !== undefined,
    close: async () => {
      // Stop leading and release the Lease first, so that another replica takes over while the rest shuts down.
      bus.publish({ type: "CONTROLLER.STOPPING" });
      if (root.getSnapshot().status === "active") await stopped;
      observation.close();
      root.stop();
      services.pool.close();
      for (const feature of enabled) await feature.close?.();
      iterations.close();
      services.preloader.close();
      await sessions.close();
    },
  };
}
