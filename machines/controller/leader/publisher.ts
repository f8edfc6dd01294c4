/**
 * Publishes the accepted configuration, its files and each pod's deployed plan as Kubernetes objects,
 * for users and tools to read.
 *
 * Runs during a leadership term.
 * Reads: every event that may change the published objects (`publishedChanges`), and PUBLICATION.REQUESTED, after
 * which `interval` no longer applies.
 * Emits: PUBLICATION.WRITTEN, PUBLICATION.REJECTED (the plan cannot be published, and a retry would not help),
 * PUBLICATION.FAILED (will be retried), PUBLICATION.RECOVERED (the objects are up to date again after a failure).
 *
 * Publishing is debounced so that it does not compete with deployments. It starts `settle` after the last event, at
 * most `maxSettle` after the first, and at most once per `interval`. Only the newest state is written, and only if it
 * differs. The published objects are read at the start, after each failure and every `audit`, to undo changes by
 * others. During a rollout of the pods, some writes are deferred.
 */
import { assign, emit, fromPromise, setup } from "xstate";
import type { BusEventOf, PublisherEmitted } from "../events.ts";
import { notProvided } from "../../actors.ts";

export interface PublicationReport {
  /** The plan that is published; "" = none. */
  readonly planId: string;
  readonly writes: number;
  readonly tookMs: number;
  /** Why the newest accepted plan cannot be published as it is; trying again would not help. */
  readonly problem: { readonly reason: string; readonly message: string } | null;
}

const publishedChanges = [
  "PLAN.RENDERED",
  "PLAN.PASSED",
  "PLAN.REJECTED",
  "CHECK.ERRORED",
  "GATE.PINNED",
  "POD.APPLIED",
  "POD.FAILED",
  "POD.REVERTED",
  "PODS.CHANGED",
  "PODS.LISTED",
  "SERVERS.CHANGED",
  "FAULTS.CHANGED",
] as const;
export const publisherReads = [...publishedChanges, "PUBLICATION.REQUESTED"] as const;

export interface PublisherInput {
  /** Whether the published objects are out of date. */
  readonly differs: () => boolean;
  /** The time until deferred writes are due, in ms. Undefined if there are none. */
  readonly deferralMs: () => number | undefined;
  /** Minimum time between two publications, in ms. */
  readonly intervalMs: () => number;
  readonly backoffMs: (attempt: number) => number;
  /** Maps an error to a one-word reason. */
  readonly reasonOf: (error: unknown) => string;
}

interface PublisherContext extends PublisherInput {
  readonly attempt: number;
  readonly isUrgent: boolean;
}

const report = ({ event }: { event: { output: PublicationReport } }) => ({ report: event.output });
const failure = ({ context, event }: { context: PublisherContext; event: { error: unknown } }) => ({
  reason: context.reasonOf(event.error),
  message: event.error instanceof Error ? event.error.message : String(event.error),
});
/** Uses the same transition for every event in `publishedChanges`. */
const onEvery = <const T>(transition: T) =>
  Object.fromEntries(publishedChanges.map((type) => [type, transition])) as Record<
    (typeof publishedChanges)[number],
    T
  >;

export const publisherMachine = setup({
  types: {
    context: {} as PublisherContext,
    events: {} as BusEventOf<(typeof publisherReads)[number]>,
    input: {} as PublisherInput,
    emitted: {} as PublisherEmitted,
  },
  actors: {
    read: fromPromise<void>(notProvided),
    publish: fromPromise<PublicationReport>(notProvided),
  },
  actions: {
    markUrgent: assign({ isUrgent: true }),
    resetAttempts: assign({ attempt: 0 }),
    countAttempt: assign(({ context }) => ({ attempt: context.attempt + 1 })),
    announceWritten: emit((_, { report: { planId, writes, tookMs } }: { report: PublicationReport }) => ({
      type: "PUBLICATION.WRITTEN",
      planId,
      writes,
      tookMs,
    })),
    announceRejected: emit((_, params: { report: PublicationReport }) => ({
      type: "PUBLICATION.REJECTED",
      reason: params.report.problem?.reason ?? "",
      message: params.report.problem?.message ?? "",
    })),
    announceRecovered: emit({ type: "PUBLICATION.RECOVERED" }),
    announceFailed: emit((_, params: { reason: string; message: string }) => ({
      type: "PUBLICATION.FAILED",
      ...params,
    })),
  },
  guards: {
    isPublicationOutdated: ({ context }) => context.differs(),
    hasDeferredWrites: ({ context }) => context.deferralMs() !== undefined,
    isUrgent: ({ context }) => context.isUrgent,
    didLastAttemptFail: ({ context }) => context.attempt > 0,
    isPlanUnpublishable: (_, params: { report: PublicationReport }) => params.report.problem !== null,
  },
  delays: {
    settle: 1_000,
    maxSettle: 5_000,
    audit: 300_000,
    deferral: ({ context }) => context.deferralMs() ?? 0,
    interval: ({ context }) => context.intervalMs(),
    backoff: ({ context }) => context.backoffMs(context.attempt),
  },
}).createMachine({
  id: "publisher",
  context: ({ input }) => ({ ...input, attempt: 0, isUrgent: false }),
  initial: "reading",
  on: { "PUBLICATION.REQUESTED": { actions: "markUrgent" } },
  states: {
    reading: {
      invoke: {
        id: "read",
        src: "read",
        onDone: "waiting",
        onError: { target: "backingOff", actions: { type: "announceFailed", params: failure } },
      },
    },
    idle: {
      on: onEvery("waiting"),
      after: { audit: "reading", deferral: { guard: "hasDeferredWrites", target: "waiting" } },
    },
    waiting: {
      initial: "settling",
      after: { maxSettle: "deciding" },
      states: {
        settling: {
          on: onEvery({ target: "settling", reenter: true }),
          after: { settle: "#publisher.deciding" },
        },
      },
    },
    deciding: {
      always: [
        { guard: "isPublicationOutdated", target: "publishing" },
        { guard: "didLastAttemptFail", target: "idle", actions: ["resetAttempts", "announceRecovered"] },
        { target: "idle" },
      ],
    },
    publishing: {
      invoke: {
        id: "publish",
        src: "publish",
        onDone: [
          {
            guard: { type: "isPlanUnpublishable", params: report },
            target: "resting",
            actions: ["resetAttempts", { type: "announceRejected", params: report }],
          },
          { target: "resting", actions: ["resetAttempts", { type: "announceWritten", params: report }] },
        ],
        onError: { target: "backingOff", actions: { type: "announceFailed", params: failure } },
      },
    },
    resting: { always: { guard: "isUrgent", target: "waiting" }, after: { interval: "waiting" } },
    backingOff: { entry: "countAttempt", after: { backoff: "reading" } },
  },
});
