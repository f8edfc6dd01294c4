/** Runs the `validatorMonitor` machine, and reports unreachable validators as a fault, an Event and in /healthz. */
import { fromPromise } from "xstate";
import {
  type ValidatorHealth,
  validatorMonitorMachine,
  validatorMonitorReads,
} from "../../../machines/controller/validatorMonitor.ts";
import { onBus } from "../actors/component.ts";
import { component, type Feature } from "../actors/feature.ts";
import type { Bus } from "../actors/bus.ts";
import type { RunningActors } from "../actors/actor-registry.ts";
import type { FaultReporter } from "../faults/fault-reporter.ts";
import type { ValidatorSet } from "../../adapters/validation/index.ts";

interface ValidatorMonitorDeps {
  readonly bus: Bus;
  readonly actors: RunningActors;
  readonly faultReporter: FaultReporter;
  readonly iterations: { readonly serving: { readonly validators: ValidatorSet } | undefined };
}

export function validatorMonitorFeature({ bus, actors, iterations, faultReporter }: ValidatorMonitorDeps): Feature {
  let problem: string | undefined;
  const probe = fromPromise<ValidatorHealth>(async ({ signal }) => {
    const validators = iterations.serving?.validators;
    const errors = (await validators?.probe()) ?? [];
    signal.throwIfAborted();
    problem =
      errors.length === 0 ? undefined : `${errors.join("; ")}. No change is deployed until the sidecar responds.`;
    faultReporter.warnOnConfig("validators", "ValidatorUnavailable", problem);
    if (validators?.isEmpty === false) return problem === undefined ? "reachable" : "unreachable";
    faultReporter.warnOnConfig("validatorWarnings", "ValidatorWarning", undefined);
    return "none";
  });
  const machine = onBus(validatorMonitorMachine.provide({ actors: { probe } }), validatorMonitorReads, bus, actors);
  const wasInterrupted = (): boolean => iterations.serving?.validators.wasInterrupted === true;
  return {
    components: [component("process", machine, () => ({ wasInterrupted }))],
    health: () => (problem === undefined ? {} : { validators: problem }),
  };
}
