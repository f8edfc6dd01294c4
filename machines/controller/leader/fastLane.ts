/**
 * While the newest render is not deployed, because it failed or waits for a check, deploys only the endpoint and map
 * changes, on top of the plan that the pods run. A plan is the output of one render.
 *
 * Runs during a leadership term.
 * Reads: PLAN.RENDERED, RENDER.FAILED, PLAN.RELEASED, PLAN.REJECTED, POD.FAILED, POD.REVERTED.
 * Emits: PLAN.EXPEDITED.
 */
import { assign, emit, enqueueActions, fromPromise, setup } from "xstate";
import type { BusEventOf, FastLaneEmitted, PodFailure } from "../events.ts";
import { notProvided } from "../../actors.ts";

export const fastLaneReads = [
  "PLAN.RENDERED",
  "RENDER.FAILED",
  "PLAN.RELEASED",
  "PLAN.REJECTED",
  "POD.FAILED",
  "POD.REVERTED",
] as const;

/** `planId` is "" when there is nothing new to deploy. */
export interface FastLaneResult extends Omit<FastLaneEmitted, "type"> {
  /** Some changes were not tried yet. */
  readonly hasMore: boolean;
}

interface FastLaneInput {
  /** The newest render failed, so even the newest plan released for deployment lacks recent changes. */
  readonly isRenderFailing: () => boolean;
}

export const fastLaneMachine = setup({
  types: {
    context: {} as FastLaneInput & { readonly isDue: boolean },
    input: {} as FastLaneInput,
    events: {} as BusEventOf<(typeof fastLaneReads)[number]>,
    emitted: {} as FastLaneEmitted,
  },
  actors: {
    expedite: fromPromise<FastLaneResult>(notProvided),
  },
  actions: {
    requestExpedite: assign({ isDue: true }),
    clearExpediteRequest: assign({ isDue: false }),
    requestExpediteIfChangesRemain: enqueueActions(({ enqueue }, { hasMore }: FastLaneResult) => {
      if (hasMore) enqueue.assign({ isDue: true });
    }),
    announceExpedited: emit((_, { planId, seq, isWhole }: FastLaneResult) => ({
      type: "PLAN.EXPEDITED",
      planId,
      seq,
      isWhole,
    })),
    logError: (_args, _params: { error: unknown }) => {},
  },
  guards: {
    mayHaveUndeployedEndpointOrMapChanges: ({ context }) => context.isDue,
    isRenderFailing: ({ context }) => context.isRenderFailing(),
    hasPlanToDeploy: (_, { planId }: FastLaneResult) => planId !== "",
    didHAProxyRejectConfig: (_, { cause }: PodFailure) => cause === "configRejected",
  },
  // While validation passes, a plan is released for deployment in the same event loop turn as its render. A short wait
  // therefore shows whether it is being held back.
  delays: { gateTurn: 5 },
}).createMachine({
  id: "fastLane",
  context: ({ input }) => ({ ...input, isDue: false }),
  initial: "idle",
  on: {
    "PLAN.RENDERED": { actions: "requestExpedite" },
    "RENDER.FAILED": { actions: "requestExpedite" },
    "PLAN.REJECTED": { actions: "requestExpedite" },
    "POD.FAILED": {
      guard: { type: "didHAProxyRejectConfig", params: ({ event }) => event },
      actions: "requestExpedite",
    },
    "POD.REVERTED": { actions: "requestExpedite" },
    "PLAN.RELEASED": [
      { guard: "isRenderFailing", target: ".waiting" },
      { target: ".idle", actions: "clearExpediteRequest" },
    ],
  },
  states: {
    idle: { always: { guard: "mayHaveUndeployedEndpointOrMapChanges", target: "waiting" } },
    waiting: { after: { gateTurn: "expediting" } },
    expediting: {
      entry: "clearExpediteRequest",
      invoke: {
        id: "expedite",
        src: "expedite",
        onDone: [
          {
            guard: { type: "hasPlanToDeploy", params: ({ event }) => event.output },
            target: "idle",
            actions: [
              { type: "announceExpedited", params: ({ event }) => event.output },
              { type: "requestExpediteIfChangesRemain", params: ({ event }) => event.output },
            ],
          },
          { target: "idle", actions: { type: "requestExpediteIfChangesRemain", params: ({ event }) => event.output } },
        ],
        onError: { target: "idle", actions: { type: "logError", params: ({ event }) => ({ error: event.error }) } },
      },
    },
  },
});
