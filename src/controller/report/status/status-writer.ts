/** Writes the status of the HAProxyTemplateConfig. */
import { fromPromise } from "xstate";
import { statusWriterMachine, statusWriterReads } from "../../../../machines/controller/leader/statusWriter.ts";
import { applyStatus } from "../../../adapters/kube/index.ts";
import { component } from "../../actors/feature.ts";
import type { Feature } from "../../actors/feature.ts";
import type { ControllerServices } from "../../services.ts";
import { onBus } from "../../actors/component.ts";
import { conditionDiffers, conditionStatus, type StatusState } from "../../faults/condition.ts";
import { describeRollout } from "../../faults/deployed-condition.ts";
import { API_VERSION } from "../../ports.ts";

export function statusWriterFeature({
  ports,
  source,
  faultReporter,
  planState,
  bus,
  actors,
  backoffMs,
}: ControllerServices): Feature {
  const { kube, namespace, configName } = ports;
  const target = {
    apiVersion: API_VERSION,
    kind: "HAProxyTemplateConfig",
    resource: "haproxytemplateconfigs",
    namespace,
  };
  const readState = (): StatusState => {
    const state = faultReporter.conditionState;
    return { ...state, rollout: describeRollout(planState(), state.iteration, ports.clock.now()) };
  };
  const machine = onBus(
    statusWriterMachine.provide({
      actors: {
        write: fromPromise<void>(async ({ signal }) => {
          const config = source.config;
          if (config === undefined) return;
          const status = conditionStatus(
            readState(),
            config,
            new Date(ports.wallClock()).toISOString(),
            ports.revision,
          );
          source.adopt(await applyStatus(kube, target, configName, status, { signal }));
        }),
      },
    }),
    statusWriterReads,
    bus,
    actors,
    { deferred: statusWriterReads },
  );
  return {
    components: [
      component("term", machine, () => ({
        differs: () => conditionDiffers(readState(), source.config, ports.revision),
        backoffMs,
      })),
    ],
  };
}
