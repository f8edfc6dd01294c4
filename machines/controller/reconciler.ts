/**
 * Turns events, such as resource and pod changes, into render triggers. An iteration is an accepted configuration; only
 * changes to the resources that it watches trigger a render.
 *
 * Runs as long as one iteration.
 * Reads: RESOURCES.CHANGED, WATCH.SYNCED, PODS.CHANGED, TERM.BEGAN, QUARANTINE.CHANGED, HTTP.CHANGED,
 * VALIDATORS.RECOVERED, DRIFT.FIRED.
 * Emits: RECONCILE.TRIGGERED.
 *
 * It triggers at once, because the watchers already debounce. It ignores resources that this iteration does not watch,
 * and the watch of the HAProxy pods, whose relevant changes arrive as PODS.CHANGED.
 */
import { emit, setup } from "xstate";
import type {
  BusEventOf,
  DriftMonitorEmitted,
  IsolatorEmitted,
  LeaderElectionEmitted,
  PodsChanged,
  ReconcilerEmitted,
  TriggerReason,
  ValidatorMonitorEmitted,
  WatcherEmitted,
} from "./events.ts";

export type ReconcilerEvent =
  | Extract<WatcherEmitted, { type: "RESOURCES.CHANGED" | "WATCH.SYNCED" }>
  | PodsChanged
  | BusEventOf<"HTTP.CHANGED">
  | ValidatorMonitorEmitted
  | Extract<IsolatorEmitted, { type: "QUARANTINE.CHANGED" }>
  | Extract<LeaderElectionEmitted, { type: "TERM.BEGAN" }>
  | DriftMonitorEmitted;

export const reconcilerReads = [
  "RESOURCES.CHANGED",
  "WATCH.SYNCED",
  "PODS.CHANGED",
  "TERM.BEGAN",
  "QUARANTINE.CHANGED",
  "HTTP.CHANGED",
  "VALIDATORS.RECOVERED",
  "DRIFT.FIRED",
] as const;

export const reconcilerMachine = setup({
  types: {
    context: {} as { readonly iteration: number; readonly watches: readonly string[] },
    events: {} as ReconcilerEvent,
    input: {} as { readonly iteration: number; readonly watches: readonly string[] },
    emitted: {} as ReconcilerEmitted,
  },
  actions: {
    triggerRender: emit((_, params: { reason: TriggerReason; coalescible: boolean }) => ({
      type: "RECONCILE.TRIGGERED",
      ...params,
    })),
  },
  guards: {
    isWatchedByActiveConfig: ({ context }, params: { watch: string }) => context.watches.includes(params.watch),
  },
}).createMachine({
  id: "reconciler",
  context: ({ input }) => input,
  initial: "beginning",
  states: {
    beginning: {
      entry: { type: "triggerRender", params: { reason: "configuration", coalescible: false } },
      always: "watching",
    },
    watching: {
      on: {
        "RESOURCES.CHANGED": {
          guard: { type: "isWatchedByActiveConfig", params: ({ event }) => ({ watch: event.watch }) },
          actions: { type: "triggerRender", params: { reason: "resource_change", coalescible: true } },
        },
        "WATCH.SYNCED": {
          guard: { type: "isWatchedByActiveConfig", params: ({ event }) => ({ watch: event.watch }) },
          actions: { type: "triggerRender", params: { reason: "resync", coalescible: true } },
        },
        "PODS.CHANGED": { actions: { type: "triggerRender", params: { reason: "pods_changed", coalescible: false } } },
        "QUARANTINE.CHANGED": {
          actions: { type: "triggerRender", params: { reason: "resource_change", coalescible: true } },
        },
        "VALIDATORS.RECOVERED": { actions: { type: "triggerRender", params: { reason: "resync", coalescible: true } } },
        "HTTP.CHANGED": { actions: { type: "triggerRender", params: { reason: "http_content", coalescible: true } } },
        "TERM.BEGAN": { actions: { type: "triggerRender", params: { reason: "became_leader", coalescible: false } } },
        "DRIFT.FIRED": {
          actions: { type: "triggerRender", params: { reason: "drift_prevention", coalescible: false } },
        },
      },
    },
  },
});
