/**
 * Probes the validator sidecars, and asks for a render to be repeated once an outage that stopped it is over.
 *
 * Runs as long as the process.
 * Reads: ITERATION.ACCEPTED, RENDER.FAILED, PLAN.RENDERED.
 * Emits: VALIDATORS.RECOVERED.
 *
 * It sets no timer while the configuration has no validators.
 */
import { assign, emit, fromPromise, setup } from "xstate";
import type { BusEventOf, ValidatorMonitorEmitted } from "./events.ts";
import { notProvided } from "../actors.ts";

export const validatorMonitorReads = ["ITERATION.ACCEPTED", "RENDER.FAILED", "PLAN.RENDERED"] as const;

export type ValidatorHealth = "none" | "reachable" | "unreachable";

interface MonitorInput {
  /** True if the last validation ended without a result, as when a sidecar was unreachable. */
  readonly wasInterrupted: () => boolean;
}

const health = ({ event }: { event: { output: ValidatorHealth } }) => ({ health: event.output });

export const validatorMonitorMachine = setup({
  types: {
    context: {} as MonitorInput & { readonly isRenderWaitingForValidators: boolean },
    events: {} as BusEventOf<(typeof validatorMonitorReads)[number]>,
    input: {} as MonitorInput,
    emitted: {} as ValidatorMonitorEmitted,
  },
  actors: {
    probe: fromPromise<ValidatorHealth>(notProvided),
  },
  actions: {
    requestRender: assign({ isRenderWaitingForValidators: true }),
    clearRenderRequest: assign({ isRenderWaitingForValidators: false }),
    announceRecovered: emit({ type: "VALIDATORS.RECOVERED" }),
  },
  guards: {
    wasValidationInterrupted: ({ context }) => context.wasInterrupted(),
    hasNoValidators: (_, params: { health: ValidatorHealth }) => params.health === "none",
    isValidatorUnreachable: (_, params: { health: ValidatorHealth }) => params.health === "unreachable",
    isRenderWaitingForValidators: ({ context }) => context.isRenderWaitingForValidators,
  },
  delays: { interval: 5_000, retry: 1_000 },
}).createMachine({
  id: "validatorMonitor",
  context: ({ input }) => ({ ...input, isRenderWaitingForValidators: false }),
  initial: "probing",
  on: {
    "ITERATION.ACCEPTED": ".probing",
    "RENDER.FAILED": { guard: "wasValidationInterrupted", actions: "requestRender" },
    "PLAN.RENDERED": { actions: "clearRenderRequest" },
  },
  states: {
    probing: {
      invoke: {
        id: "probe",
        src: "probe",
        onDone: [
          { guard: { type: "hasNoValidators", params: health }, target: "off" },
          { guard: { type: "isValidatorUnreachable", params: health }, target: "unhealthy" },
          {
            guard: "isRenderWaitingForValidators",
            target: "healthy",
            actions: ["clearRenderRequest", "announceRecovered"],
          },
          { target: "healthy" },
        ],
        onError: "unhealthy",
      },
    },
    off: {},
    healthy: { always: { guard: "isRenderWaitingForValidators", target: "unhealthy" }, after: { interval: "probing" } },
    unhealthy: { after: { retry: "probing" } },
  },
});
