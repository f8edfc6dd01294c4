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
import type { BusEventOf, ReconcilerEmitted, TriggerReason } from "./events.ts";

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
    events: {} as BusEventOf<(typeof reconcilerReads)[number]>,
    input: {} as { readonly iteration: number; readonly watches: readonly string[] },
    emitted: {} as ReconcilerEmitted,
  },
  actions: {
    triggerRender: emit((_, params: { reason: TriggerReason }) => ({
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
      entry: { type: "triggerRender", params: { reason: "configuration" } },
      always: "watching",
    },
    watching: {
      on: {
        "RESOURCES.CHANGED": {
          guard: { type: "isWatchedByActiveConfig", params: ({ event }) => ({ watch: event.watch }) },
          actions: { type: "triggerRender", params: { reason: "resource_change" } },
        },
        "WATCH.SYNCED": {
          guard: { type: "isWatchedByActiveConfig", params: ({ event }) => ({ watch: event.watch }) },
          actions: { type: "triggerRender", params: { reason: "resync" } },
        },
        "PODS.CHANGED": { actions: { type: "triggerRender", params: { reason: "pods_changed" } } },
        "QUARANTINE.CHANGED": { actions: { type: "triggerRender", params: { reason: "resource_change" } } },
        "VALIDATORS.RECOVERED": { actions: { type: "triggerRender", params: { reason: "resync" } } },
        "HTTP.CHANGED": { actions: { type: "triggerRender", params: { reason: "http_content" } } },
        "TERM.BEGAN": { actions: { type: "triggerRender", params: { reason: "became_leader" } } },
        "DRIFT.FIRED": { actions: { type: "triggerRender", params: { reason: "drift_prevention" } } },
      },
    },
  },
});
