/**
 * Stands in for Kubernetes' workload controllers in `haptic dev`: keeps sample backends, Pods and EndpointSlices in
 * line with the Deployments and Services.
 *
 * Runs while `devCluster` is in `running`.
 * Reads: WORKLOADS.CHANGED (from its watches, and when pods start or stop).
 */
import { fromCallback, fromPromise, setup, stateIn } from "xstate";
import { callbackNotProvided, notProvided } from "../actors.ts";

export type DevWorkloadsEvent = { readonly type: "WORKLOADS.CHANGED" };

export const devWorkloadsMachine = setup({
  types: { events: {} as DevWorkloadsEvent },
  actors: {
    /** Watches workloads and Services; sends WORKLOADS.CHANGED. */
    watches: fromCallback<DevWorkloadsEvent>(callbackNotProvided),
    /** Brings the sample backends, Pods and EndpointSlices up to date once. */
    reconcile: fromPromise<void>(notProvided),
  },
  guards: { changedDuringReconcile: stateIn({ looking: "dirty" }) },
  delays: { retry: 1_000 },
}).createMachine({
  id: "devWorkloads",
  invoke: { id: "watches", src: "watches", onError: ".refused" },
  initial: "settled",
  states: {
    settled: { on: { "WORKLOADS.CHANGED": "looking" } },
    looking: {
      invoke: {
        id: "reconcile",
        src: "reconcile",
        onDone: [{ guard: "changedDuringReconcile", target: "looking", reenter: true }, "settled"],
        onError: "refused",
      },
      on: { "WORKLOADS.CHANGED": ".dirty" },
      initial: "clean",
      // A running reconciliation may miss a change, so `dirty` makes it run again.
      states: { clean: {}, dirty: {} },
    },
    refused: { after: { retry: "looking" } },
  },
});
