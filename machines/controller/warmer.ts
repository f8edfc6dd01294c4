/**
 * Runs the same renders on a standby replica as the leader does, without deploying them, so that its render cache is
 * warm at a failover. Event and action names call that cache the graph. It is stale if a render was triggered after the
 * last one began and no configuration has been accepted since.
 *
 * Runs while this replica is not the leader.
 * Reads: RECONCILE.TRIGGERED, ITERATION.ACCEPTED.
 * Emits: GRAPH.WARMED, GRAPH.FAILED.
 *
 * It renders as often as the leader does, so it has the same plans. It can therefore take over at any
 * moment, without having to read the deployed plan back from the pods.
 */
import { assign, emit, fromPromise, setup } from "xstate";
import type { BusEventOf, WarmerEmitted } from "./events.ts";
import { notProvided } from "../actors.ts";

export interface WarmReply {
  /** "" if the render failed. */
  readonly planId: string;
  readonly message: string;
}

export const warmerReads = ["RECONCILE.TRIGGERED", "ITERATION.ACCEPTED"] as const;

export const warmerMachine = setup({
  types: {
    context: {} as { readonly stale: boolean },
    events: {} as BusEventOf<(typeof warmerReads)[number]>,
    emitted: {} as WarmerEmitted,
  },
  actors: {
    render: fromPromise<WarmReply>(notProvided),
  },
  actions: {
    markGraphStale: assign({ stale: true }),
    markGraphCurrent: assign({ stale: false }),
    announceWarmed: emit((_, params: { planId: string }) => ({ type: "GRAPH.WARMED", ...params })),
    announceFailed: emit((_, params: { message: string }) => ({ type: "GRAPH.FAILED", ...params })),
  },
  guards: {
    isRenderCacheStale: ({ context }) => context.stale,
    didRenderSucceed: (_, params: WarmReply) => params.planId !== "",
  },
}).createMachine({
  id: "warmer",
  // The render cache starts up to date, because it holds the result of the last render.
  context: { stale: false },
  initial: "idle",
  on: {
    "RECONCILE.TRIGGERED": { actions: "markGraphStale" },
    // The test of the new configuration has just rendered it, so the cache is up to date.
    "ITERATION.ACCEPTED": { actions: "markGraphCurrent" },
  },
  states: {
    idle: { always: { guard: "isRenderCacheStale", target: "rendering" } },
    rendering: {
      entry: "markGraphCurrent",
      invoke: {
        id: "render",
        src: "render",
        onDone: [
          {
            guard: { type: "didRenderSucceed", params: ({ event }) => event.output },
            target: "idle",
            actions: { type: "announceWarmed", params: ({ event }) => ({ planId: event.output.planId }) },
          },
          {
            target: "idle",
            actions: { type: "announceFailed", params: ({ event }) => ({ message: event.output.message }) },
          },
        ],
        onError: {
          target: "idle",
          actions: { type: "announceFailed", params: ({ event }) => ({ message: String(event.error) }) },
        },
      },
    },
  },
});
