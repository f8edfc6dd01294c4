/**
 * Runs the `isolator` state machine on the active configuration. It quarantines objects that break the configuration,
 * which keeps their newest revision out of renders. They are reported as faults, Events and a debug variable.
 */
import { fromPromise } from "xstate";
import { isolatorMachine, isolatorReads } from "../../../machines/controller/isolator.ts";
import type { IsolationReport } from "../../../machines/controller/isolator.ts";
import { plansToRevert } from "../../../machines/controller/plans/queries.ts";
import { onBus } from "../actors/component.ts";
import { component } from "../actors/feature.ts";
import type { Feature } from "../actors/feature.ts";
import type { AcceptedInputs } from "./accepted-inputs.ts";
import type { Rejection } from "./attribution.ts";
import { type Input, isClosed, isRetained } from "./inputs.ts";
import type { Quarantine } from "./quarantine.ts";
import type { Failure } from "./trials.ts";
import type { ControllerPorts } from "../ports.ts";
import type { Bus } from "../actors/bus.ts";
import type { RunningActors } from "../actors/actor-registry.ts";
import type { FaultRegistry } from "../../adapters/observe/index.ts";
import type { FaultReporter } from "../faults/fault-reporter.ts";
import type { PlanState } from "../../../machines/controller/plans/state.ts";

interface IsolatorDeps {
  readonly ports: ControllerPorts;
  readonly bus: Bus;
  readonly actors: RunningActors;
  readonly faults: FaultRegistry;
  readonly faultReporter: FaultReporter;
  readonly iterations: { readonly count: number; readonly serving: { readonly inputs: AcceptedInputs } | undefined };
  readonly planState: () => PlanState;
}

const CONSEQUENCES = {
  "last accepted revision": "The last accepted revision stays in use",
  "closed form": "The object is out of service",
  nothing: "The object is ignored",
} as const;

export type Serving = keyof typeof CONSEQUENCES;

export const servingOf = (input: Input): Serving => {
  if (isRetained(input)) return "last accepted revision";
  return isClosed(input) ? "closed form" : "nothing";
};

export const describeRejection = ({ input, message }: Rejection): string =>
  `${CONSEQUENCES[servingOf(input)]}: ${message}`;

function describe({ input, reason, message }: Rejection) {
  const { apiVersion, kind, metadata } = input.object;
  const object = {
    apiVersion,
    kind,
    namespace: metadata.namespace ?? "",
    name: metadata.name,
    uid: metadata.uid ?? "",
  };
  return { object, reason, message, serving: servingOf(input) };
}

function report({ faults, faultReporter }: IsolatorDeps, quarantine: Quarantine): void {
  const warnings = quarantine.list().map((rejection) => ({
    object: describe(rejection).object,
    reason: rejection.reason,
    message: describeRejection(rejection),
  }));
  faults.state(
    "quarantine",
    warnings.map((warning) => ({
      ...warning,
      object: `${warning.object.kind} ${warning.object.namespace}/${warning.object.name}`,
    })),
  );
  faultReporter.eventQueue.state("quarantine", warnings);
}

export function isolatorFeature(deps: IsolatorDeps): Feature {
  const { ports, bus, actors, iterations, planState } = deps;
  let reported: { readonly quarantine: Quarantine; readonly revision: number } | undefined;
  bus.subscribe("validatedInputs", ["PLAN.PASSED"], () => {
    const { iteration, inputs } = planState().validated ?? {};
    if (iteration === iterations.count && inputs !== undefined) iterations.serving?.inputs.notePassed(inputs.snapshot);
  });
  bus.observe("quarantineReport", () => {
    const quarantine = iterations.serving?.inputs.quarantine;
    if (quarantine === undefined) return;
    if (reported?.quarantine === quarantine && reported.revision === quarantine.revision) return;
    reported = { quarantine, revision: quarantine.revision };
    report(deps, quarantine);
  });

  const run = async (work: (inputs: AcceptedInputs) => Promise<Failure | void>): Promise<IsolationReport> => {
    const inputs = iterations.serving?.inputs;
    const started = ports.clock.now();
    const revision = inputs?.quarantine.revision;
    try {
      const failure = inputs && (await work(inputs));
      return { isValid: failure === undefined, tookMs: ports.clock.now() - started };
    } finally {
      // Publish even after a cancellation, because a retry may already have released some inputs.
      if (inputs?.quarantine.revision !== revision) bus.publish({ type: "QUARANTINE.CHANGED" }, "isolator");
    }
  };
  const machine = isolatorMachine.provide({
    actors: {
      isolate: fromPromise(({ signal }) => run((inputs) => inputs.isolate(signal))),
      retry: fromPromise<IsolationReport, { all: boolean }>(({ input, signal }) =>
        run(async (inputs) => {
          // A standby replica does not validate its renders. Validate at each periodic retry instead, so that it knows
          // recent valid revisions at a failover.
          if (input.all && !actors.isLeader()) await inputs.isolate(signal);
          await inputs.retry(input.all, signal);
        }),
      ),
    },
    actions: {
      logError: (_, { error }) =>
        ports.log.warn({ event: "isolation.error", err: error }, "Failed to validate inputs; retrying"),
    },
  });
  const hasRejections = (): boolean => (iterations.serving?.inputs.quarantine.size ?? 0) > 0;
  return {
    components: [
      component("process", onBus(machine, isolatorReads, bus, actors, { deferred: isolatorReads }), () => ({
        hasRejections,
        plansToRevert: () => plansToRevert(planState()),
      })),
    ],
    variables: { inputRejections: () => iterations.serving?.inputs.quarantine.list().map(describe) ?? [] },
  };
}
