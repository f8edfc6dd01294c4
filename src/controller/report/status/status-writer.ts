/** Writes the status of the HAProxyTemplateConfig. */
import { fromPromise } from "xstate";
import { statusWriterMachine, statusWriterReads } from "../../../../machines/controller/leader/statusWriter.ts";
import { applyStatus } from "../../../adapters/kube/index.ts";
import { component } from "../../actors/feature.ts";
import type { Feature } from "../../actors/feature.ts";
import { onBus } from "../../actors/component.ts";
import { conditionDiffers, conditionStatus, type StatusState } from "../../faults/condition.ts";
import { describeRollout } from "../../faults/deployed-condition.ts";
import { API_VERSION, type ControllerPorts } from "../../ports.ts";
import type { Bus } from "../../actors/bus.ts";
import type { RunningActors } from "../../actors/actor-registry.ts";
import type { FaultReporter } from "../../faults/fault-reporter.ts";
import type { ConfigSource } from "../../config/source.ts";
import type { PlanState } from "../../../../machines/controller/plans/state.ts";

interface StatusWriterDeps {
  readonly ports: ControllerPorts;
  readonly bus: Bus;
  readonly actors: RunningActors;
  readonly faultReporter: FaultReporter;
  readonly source: ConfigSource;
  readonly planState: () => PlanState;
  readonly backoffMs: (attempt: number) => number;
}

export function statusWriterFeature({
  ports,
  source,
  faultReporter,
  planState,
  bus,
  actors,
  backoffMs,
}: StatusWriterDeps): Feature {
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
