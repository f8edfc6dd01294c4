/**
 * Turns events, such as resource and pod changes, into render triggers. An iteration is an accepted configuration; only
 * changes to the resources that it watches trigger a render.
 *
 * Runs as long as one iteration.
 * Reads: RESOURCES.CHANGED, WATCH.SYNCED, WATCH.RECOVERED, WATCH.PROGRESSED, PODS.CHANGED, TERM.BEGAN,
 * QUARANTINE.CHANGED, HTTP.CHANGED, VALIDATORS.RECOVERED, DRIFT.FIRED, PLAN.RENDERED, RENDER.FAILED.
 * Emits: RECONCILE.TRIGGERED.
 *
 * It triggers at once, because the watchers already debounce. It ignores resources that this iteration does not watch,
 * and the watch of the HAProxy pods, whose relevant changes arrive as PODS.CHANGED.
 *
 * A template that calls `timeHasPassed` waits for a time, which the leader's renders report. A failed render may not
 * know that time, so it does not stop the timer. A new leader learns the time from its first render.
 */
import { assign, emit, setup } from "xstate";
import type { BusEventOf, ReconcilerEmitted, TriggerReason } from "./events.ts";

export const reconcilerReads = [
  "RESOURCES.CHANGED",
  "WATCH.SYNCED",
  "WATCH.RECOVERED",
  "WATCH.PROGRESSED",
  "PODS.CHANGED",
  "TERM.BEGAN",
  "QUARANTINE.CHANGED",
  "HTTP.CHANGED",
  "VALIDATORS.RECOVERED",
  "DRIFT.FIRED",
  "PLAN.RENDERED",
  "RENDER.FAILED",
] as const;

interface ReconcilerInput {
  readonly iteration: number;
  readonly watches: readonly string[];
}

type RenderEnded = BusEventOf<"PLAN.RENDERED" | "RENDER.FAILED">;

const delayOf = ({ event }: { event: RenderEnded }) => ({ delayMs: event.renderAgainInMs });

const startTimer = {
  guard: { type: "templateWaitsForTime", params: delayOf },
  target: ".timed",
  actions: { type: "storeDelay", params: delayOf },
} as const;

export const reconcilerMachine = setup({
  types: {
    context: {} as ReconcilerInput & { readonly delayMs: number },
    events: {} as BusEventOf<(typeof reconcilerReads)[number]>,
    input: {} as ReconcilerInput,
    emitted: {} as ReconcilerEmitted,
  },
  actions: {
    triggerRender: emit((_, params: { reason: TriggerReason }) => ({
      type: "RECONCILE.TRIGGERED",
      ...params,
    })),
    storeDelay: assign((_, { delayMs = 0 }: { delayMs: number | undefined }) => ({ delayMs })),
  },
  delays: { nextTime: ({ context }) => context.delayMs },
  guards: {
    templateWaitsForTime: (_, { delayMs }: { delayMs: number | undefined }) => delayMs !== undefined,
    isWatchedByActiveConfig: ({ context }, params: { watch: string }) => context.watches.includes(params.watch),
  },
}).createMachine({
  id: "reconciler",
  context: ({ input }) => ({ ...input, delayMs: 0 }),
  initial: "beginning",
  states: {
    beginning: {
      entry: { type: "triggerRender", params: { reason: "configuration" } },
      always: "watching",
    },
    watching: {
      initial: "untimed",
      states: {
        untimed: {},
        timed: {
          after: {
            nextTime: { target: "untimed", actions: { type: "triggerRender", params: { reason: "time_passed" } } },
          },
        },
      },
      on: {
        "PLAN.RENDERED": [startTimer, { target: ".untimed" }],
        "RENDER.FAILED": startTimer,
        "RESOURCES.CHANGED": {
          guard: { type: "isWatchedByActiveConfig", params: ({ event }) => ({ watch: event.watch }) },
          actions: { type: "triggerRender", params: { reason: "resource_change" } },
        },
        "WATCH.SYNCED": {
          guard: { type: "isWatchedByActiveConfig", params: ({ event }) => ({ watch: event.watch }) },
          actions: { type: "triggerRender", params: { reason: "resync" } },
        },
        "WATCH.RECOVERED": {
          guard: { type: "isWatchedByActiveConfig", params: ({ event }) => ({ watch: event.watch }) },
          actions: { type: "triggerRender", params: { reason: "resync" } },
        },
        "WATCH.PROGRESSED": {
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
