/**
 * Runs the leader's renders, one at a time, and the latest inputs win. Any number of triggers during a render make it
 * `superseded`: it still finishes, and one more follows.
 *
 * Runs during a leadership term, and reuses the render cache of the active configuration.
 * Reads: RECONCILE.TRIGGERED, ITERATION.ACCEPTED, PODS.SETTLED.
 * Emits: PLAN.RENDERED, RENDER.FAILED, RENDER.DEFERRED.
 *
 * Merged triggers keep all their reasons. The first render waits until discovery has probed the existing pods or timed
 * out. Otherwise it could target the wrong HAProxy version and would be replaced right after its deployment. Later
 * renders never wait for discovery.
 *
 * A new leader first catches up, because the pods may have newer inputs than it has. It restores the previous leader's
 * record, compares its stale watches with it, and confirms the policies of recent edits. If a watch may be behind, it
 * deploys nothing, and tries again at the next trigger.
 *
 * A term's first plan also waits for up to a minute for objects, such as Secrets, whose reads fail for the moment. The
 * pods still have their content, and the plan would close their routes.
 */
import { assign, emit, enqueueActions, fromPromise, setup, stateIn } from "xstate";
import type { BusEventOf, CoordinatorEmitted, TriggerReason } from "../events.ts";
import { notProvided } from "../../actors.ts";

export interface RenderRequest {
  readonly reasons: readonly TriggerReason[];
  readonly mayAwaitReads: boolean;
}

/** The event to announce. The coordinator adds the reasons. */
export type RenderReply =
  | Omit<BusEventOf<"PLAN.RENDERED">, "reasons">
  | BusEventOf<"RENDER.FAILED" | "RENDER.DEFERRED">;

/** What the previous leader recorded about its inputs. */
export interface Handover {
  /** A digest of the objects of each failing watch. */
  readonly stale: Readonly<Record<string, string>>;
  /** The objects that it could not read. */
  readonly unreadable: readonly string[];
}

export const coordinatorReads = ["RECONCILE.TRIGGERED", "ITERATION.ACCEPTED", "PODS.SETTLED"] as const;

export interface CoordinatorInput {
  /** A configuration is already active. This is the case when this replica becomes leader some time after startup. */
  readonly iterationReady: boolean;
  readonly podsSettled: boolean;
}

interface CoordinatorContext extends CoordinatorInput {
  readonly current: readonly TriggerReason[];
  /** The reasons for the next render; empty if none is requested. */
  readonly pending: readonly TriggerReason[];
  /** Undefined until the record has been read. */
  readonly handover: Handover | undefined;
  /** Until the first plan, or the end of the one wait. */
  readonly mayAwaitReads: boolean;
}

const merge = (known: readonly TriggerReason[], reason: TriggerReason): readonly TriggerReason[] =>
  known.includes(reason) ? known : [...known, reason];

const queueRenderReason = {
  type: "queueRenderReason",
  params: ({ event }: { event: { reason: TriggerReason } }) => event,
} as const;
const announceResult = {
  type: "announceResult",
  params: ({ event }: { event: { output: RenderReply } }) => event.output,
} as const;
const announceFailed = {
  type: "announceFailed",
  params: ({ event }: { event: { error: unknown } }) => ({ message: String(event.error) }),
} as const;

const aliasesOf = ({ event }: { event: { output: readonly string[] } }) => ({ aliases: event.output });
const pauseIfBehind = {
  guard: { type: "mayBeBehind", params: aliasesOf },
  target: "paused",
  actions: { type: "announceDeferred", params: aliasesOf },
} as const;

/** A step of the catch-up that resolves with the aliases whose watches may be behind the pods. */
const watchCheck = fromPromise<readonly string[], Pick<CoordinatorContext, "handover">>(notProvided);

export const coordinatorMachine = setup({
  types: {
    context: {} as CoordinatorContext,
    events: {} as BusEventOf<(typeof coordinatorReads)[number]>,
    input: {} as CoordinatorInput,
    emitted: {} as CoordinatorEmitted,
  },
  actors: {
    restore: fromPromise<Handover>(notProvided),
    compareWatches: watchCheck,
    confirmEdits: watchCheck,
    render: fromPromise<RenderReply, RenderRequest>(notProvided),
    /** Resolves once a render misses no such object. */
    awaitReads: fromPromise<void>(notProvided),
  },
  actions: {
    /** Adds the reason to those of the next render, without duplicates. */
    queueRenderReason: assign(({ context }, params: { reason: TriggerReason }) => ({
      pending: merge(context.pending, params.reason),
    })),
    markIterationReady: assign({ iterationReady: true }),
    markPodsSettled: assign({ podsSettled: true }),
    takeQueuedReasons: assign(({ context }) => ({ current: context.pending, pending: [] })),
    announceResult: enqueueActions(({ context, enqueue }, reply: RenderReply) => {
      if (reply.type === "PLAN.RENDERED") enqueue.assign({ mayAwaitReads: false });
      enqueue.emit(reply.type === "PLAN.RENDERED" ? { ...reply, reasons: context.current } : reply);
    }),
    requeueReasons: assign(({ context }) => ({ pending: context.pending.reduce(merge, context.current) })),
    forbidFurtherWait: assign({ mayAwaitReads: false }),
    storeHandover: assign((_, handover: Handover) => ({ handover })),
    reportUnreadRecord: (_args, _params: { error: unknown }) => {},
    recordCatchUp: (_args) => {},
    announceDeferred: emit((_, { aliases }: { aliases: readonly string[] }) => ({ type: "RENDER.DEFERRED", aliases })),
    announceFailed: emit((_, { message }: { message: string }) => ({ type: "RENDER.FAILED", iteration: 0, message })),
  },
  guards: {
    isConfigAcceptedAndDiscoverySettled: ({ context }) => context.iterationReady && context.podsSettled,
    hasQueuedRenderTriggers: ({ context }) => context.pending.length > 0,
    /** True after a restart of this actor. */
    hasCaughtUpInThisTerm: (_args) => false,
    wasPreviousLeader: (_args) => false,
    isRecordUnread: ({ context }) => context.handover === undefined,
    mayBeBehind: (_, { aliases }: { aliases: readonly string[] }) => aliases.length > 0,
    isCurrent: stateIn({ rendering: "current" }),
    missesObjects: (_, reply: RenderReply) => reply.type === "RENDER.DEFERRED" && reply.objects !== undefined,
  },
  delays: { readLimit: 60_000 },
}).createMachine({
  id: "coordinator",
  context: ({ input }) => ({ ...input, current: [], pending: [], handover: undefined, mayAwaitReads: true }),
  initial: "waiting",
  on: {
    "RECONCILE.TRIGGERED": { actions: queueRenderReason },
    "ITERATION.ACCEPTED": { actions: "markIterationReady" },
    "PODS.SETTLED": { actions: "markPodsSettled" },
  },
  states: {
    waiting: { always: { guard: "isConfigAcceptedAndDiscoverySettled", target: "starting" } },
    starting: { always: [{ guard: "hasCaughtUpInThisTerm", target: "resuming" }, { target: "catchingUp" }] },
    resuming: { always: [{ guard: "hasQueuedRenderTriggers", target: "rendering" }, { target: "idle" }] },
    catchingUp: {
      initial: "paused",
      states: {
        paused: { always: { guard: "hasQueuedRenderTriggers", target: "triggered", actions: "takeQueuedReasons" } },
        triggered: { always: [{ guard: "isRecordUnread", target: "restoring" }, { target: "comparingWatches" }] },
        restoring: {
          invoke: {
            id: "restore",
            src: "restore",
            onDone: { target: "deciding", actions: { type: "storeHandover", params: ({ event }) => event.output } },
            // A leader whose watches are all current can do without the record.
            onError: {
              target: "deciding",
              actions: { type: "reportUnreadRecord", params: ({ event }) => ({ error: event.error }) },
            },
          },
        },
        deciding: { always: [{ guard: "wasPreviousLeader", target: "caughtUp" }, { target: "comparingWatches" }] },
        comparingWatches: {
          invoke: {
            id: "compareWatches",
            src: "compareWatches",
            input: ({ context }) => ({ handover: context.handover }),
            onDone: [pauseIfBehind, { target: "confirmingEdits" }],
            onError: { target: "paused", actions: announceFailed },
          },
        },
        confirmingEdits: {
          invoke: {
            id: "confirmEdits",
            src: "confirmEdits",
            input: ({ context }) => ({ handover: context.handover }),
            onDone: [pauseIfBehind, { target: "caughtUp" }],
            onError: { target: "paused", actions: announceFailed },
          },
        },
        caughtUp: { type: "final" },
      },
      onDone: { target: "rendering", actions: ["recordCatchUp", "requeueReasons"] },
    },
    idle: { on: { "RECONCILE.TRIGGERED": { target: "rendering", actions: queueRenderReason } } },
    rendering: {
      entry: "takeQueuedReasons",
      invoke: {
        id: "render",
        src: "render",
        input: ({ context }) => ({ reasons: context.current, mayAwaitReads: context.mayAwaitReads }),
        onDone: [
          {
            guard: { type: "missesObjects", params: ({ event }) => event.output },
            target: "awaitingReads",
            actions: [announceResult, "requeueReasons", "forbidFurtherWait"],
          },
          { guard: "isCurrent", target: "idle", actions: announceResult },
          { target: "rendering", reenter: true, actions: announceResult },
        ],
        onError: [
          { guard: "isCurrent", target: "idle", actions: announceFailed },
          { target: "rendering", reenter: true, actions: announceFailed },
        ],
      },
      initial: "current",
      states: {
        current: { on: { "RECONCILE.TRIGGERED": { target: "superseded", actions: queueRenderReason } } },
        superseded: {},
      },
    },
    awaitingReads: {
      invoke: { id: "awaitReads", src: "awaitReads", onDone: "rendering", onError: "rendering" },
      after: { readLimit: "rendering" },
    },
  },
});
