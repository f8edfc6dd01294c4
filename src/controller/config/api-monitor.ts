/**
 * Connects the `apiMonitor` state machine to a watch of CRD names, and exposes which API version each watched resource
 * resolved to.
 */
import { fromCallback, fromPromise } from "xstate";
import { apiMonitorMachine, type CrdNews } from "../../../machines/controller/apiMonitor.ts";
import { onBus } from "../actors/component.ts";
import { component, type Feature } from "../actors/feature.ts";
import { CRDS } from "../watch/served-versions.ts";
import type { ControllerPorts } from "../ports.ts";
import type { Bus } from "../actors/bus.ts";
import type { RunningActors } from "../actors/actor-registry.ts";
import type { FaultRegistry } from "../../adapters/observe/index.ts";
import type { ConfigSource } from "./source.ts";
import type { ApiResolver } from "../watch/api-resolver.ts";
import type { IterationManager } from "./iteration-manager.ts";

interface ApiMonitorDeps {
  readonly ports: ControllerPorts;
  readonly bus: Bus;
  readonly actors: RunningActors;
  readonly faults: FaultRegistry;
  readonly source: ConfigSource;
  readonly resolver: ApiResolver;
  readonly iterations: IterationManager;
}

export function apiMonitorFeature({
  ports: { kube, log },
  resolver,
  source,
  iterations,
  faults,
  bus,
  actors,
}: ApiMonitorDeps): Feature {
  const crds = fromCallback(({ sendBack }) => {
    let hasLogged = false;
    const report = (error: unknown): void => {
      if (!hasLogged) {
        log.info({ event: "crds.watch_failed", message: String(error) }, "Cannot watch CRDs; polling for API changes");
      }
      hasLogged = true;
    };
    const subscription = kube.listWatch(CRDS, { metadataOnly: true }).subscribe({
      next: (signal) => {
        if (signal.type === "FAULT") report(signal.error);
        if (signal.type === "SYNCED" || ("object" in signal && resolver.dependsOn(signal.object.metadata.name))) {
          sendBack({
            type: "CRD.CHANGED",
            deleted: signal.type === "DELETED" ? signal.object.metadata.name : undefined,
          });
        }
      },
      error: report,
    });
    return () => subscription.unsubscribe();
  });
  const check = fromPromise<boolean, CrdNews>(async ({ input, signal }) => {
    if (await resolver.hasChanged(input, signal)) return true;
    // Rebuild the active configuration, because reloading cannot replace it while the newest one is invalid or missing.
    if (faults.count("config") > 0 && (await iterations.isOutdated(signal))) {
      bus.publish({ type: "ITERATION.OUTDATED" }, "apiMonitor");
    }
    return false;
  });
  const machine = apiMonitorMachine.provide({
    actors: { crds, check },
    actions: {
      reloadConfig: () => {
        log.info({ event: "apis.changed" }, "Watched APIs changed; reloading the configuration");
        source.reload();
      },
      reportFailure: (_, { message }) =>
        log.warn({ event: "apis.check_failed", message }, "Failed to check for API changes"),
    },
  });
  return {
    components: [component("process", onBus(machine, [], bus, actors), () => ({}))],
  };
}
