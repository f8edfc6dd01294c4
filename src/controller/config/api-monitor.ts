/**
 * Connects the `apiMonitor` state machine to a watch of CRD names, and exposes which API version each watched resource
 * resolved to.
 */
import { fromCallback, fromPromise } from "xstate";
import { apiMonitorMachine } from "../../../machines/controller/apiMonitor.ts";
import { onBus } from "../runtime/component.ts";
import { component, type Feature } from "../runtime/feature.ts";
import type { ControllerServices } from "../services.ts";
import { CRDS } from "./served-versions.ts";

export function apiMonitorFeature({
  ports: { kube, log },
  resolver,
  source,
  bus,
  actors,
}: ControllerServices): Feature {
  const crds = fromCallback(({ sendBack }) => {
    let hasLogged = false;
    const report = (error: unknown): void => {
      if (!hasLogged)
        log.info({ event: "crds.watch_failed", message: String(error) }, "Cannot watch CRDs; polling for API changes");
      hasLogged = true;
    };
    const subscription = kube.listWatch(CRDS, { metadataOnly: true }).subscribe({
      next: (signal) => {
        if (signal.type === "FAULT") report(signal.error);
        if (signal.type === "SYNCED" || ("object" in signal && resolver.dependsOn(signal.object.metadata.name))) {
          resolver.noteCrdChange();
          sendBack({ type: "CRD.CHANGED" });
        }
      },
      error: report,
    });
    return () => subscription.unsubscribe();
  });
  const machine = apiMonitorMachine.provide({
    actors: { crds, check: fromPromise(({ signal }) => resolver.hasChanged(signal)) },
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
