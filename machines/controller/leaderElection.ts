/**
 * Elects the leader: the one replica that holds the Lease and deploys to the pods. With `enabled: false`, this replica
 * leads regardless of the Lease's holder, and picks the epoch of its term by the same rule. A leader without an
 * active configuration offers its Lease for takeover.
 *
 * Runs as long as the process. A renewal re-enters `held` and does not affect the term's components.
 * Reads: ELECTION.CONFIGURED, ITERATION.ACCEPTED, ITERATION.REJECTED, TERM.DEPOSED, PUBLICATION.WRITTEN,
 * CONTROLLER.STOPPING; LEASE.SEEN from its own watch.
 * Emits: LEASE.OBSERVED, LEASE.UNREACHABLE, LEASE.REACHED, TERM.BEGAN, TERM.ENDED, TERM.CONTESTED, TERM.UNDISPUTED,
 * PUBLICATION.REQUESTED.
 *
 * A term is the time during which one replica leads. Its epoch is a number that increases with each term, and agents
 * reject requests with an older one.
 *
 * A Lease expires when this replica has seen it unchanged for long enough; its timestamps are ignored. The leader steps
 * down `renewDeadline` after it sent the last successful renewal. The others wait for `leaseDuration`, which is longer.
 *
 * A replica that is still loading its configuration waits for up to one `leaseDuration`, so that one with a warm render
 * cache leads. A replica without an active configuration may still lead, to report the error and configure new pods. It
 * then marks the Lease as yielding, and a replica with an active configuration takes over at once.
 *
 * A restarted container first releases the Lease that its crashed predecessor held, so that a standby need not wait.
 *
 * A stopping leader keeps leading until the maps that its successor's templates will read are published, for at most
 * `publicationLimit`.
 */
import { and, assign, emit, enqueueActions, fromCallback, fromPromise, not, raise, setup } from "xstate";
import type {
  ControllerEmitted,
  ControllerStopping,
  DeployerEmitted,
  ElectionConfigured,
  ElectionSettings,
  EndReason,
  LeaderElectionEmitted,
  PublisherEmitted,
} from "./events.ts";
import { callbackNotProvided, notProvided } from "../actors.ts";

/** The Lease as this replica last observed it. */
export interface LeaseView {
  /** Changes with every write of the Lease. */
  readonly version: string;
  /** The holder's identity; "" if the Lease is free. */
  readonly holder: string;
  /** This process holds the Lease. */
  readonly mine: boolean;
  /** The holder has no configuration to serve, so a replica that has one may take over. */
  readonly isYielding: boolean;
  readonly epoch: number;
  readonly durationMs: number;
}

export interface ClaimRequest {
  readonly settings: ElectionSettings;
  /** Take the Lease if it still has this version. "" allows creating it. With undefined, take it only if it is free. */
  readonly version: string | undefined;
  /** This is the process's first attempt, so a Lease with its identity was left by a previous run. */
  readonly first: boolean;
  /** The highest epoch that any agent has reported. The new term's epoch must exceed it. */
  readonly above: number;
}

export interface ClaimReply {
  /** `missing` means that the Lease does not exist. Its holder may still be running and recreate it. */
  readonly kind: "taken" | "held" | "missing";
  /** Undefined if the Lease is missing. */
  readonly lease: LeaseView | undefined;
  readonly tookMs: number;
}

export interface RenewReply {
  readonly kind: "renewed" | "lost";
  readonly lease: LeaseView;
  readonly tookMs: number;
}

export type LeaderElectionEvent =
  | ElectionConfigured
  | ControllerStopping
  | Extract<ControllerEmitted, { type: "ITERATION.ACCEPTED" | "ITERATION.REJECTED" }>
  | Extract<DeployerEmitted, { type: "TERM.DEPOSED" }>
  | Extract<PublisherEmitted, { type: "PUBLICATION.WRITTEN" }>
  /** `lease` is undefined if the Lease does not exist. */
  | { readonly type: "LEASE.SEEN"; readonly lease: LeaseView | undefined };

export const leaderElectionReads = [
  "ELECTION.CONFIGURED",
  "ITERATION.ACCEPTED",
  "ITERATION.REJECTED",
  "TERM.DEPOSED",
  "PUBLICATION.WRITTEN",
  "CONTROLLER.STOPPING",
] as const;

export interface LeaderElectionInput {
  /** Adds a random amount to `ms`, so that replicas do not poll at the same moment. */
  readonly jitter: (ms: number) => number;
  /** Returns the jittered backoff in ms before an API request is retried. The first retry is attempt 1. */
  readonly backoffMs: (attempt: number) => number;
  /** Returns the jittered pause in ms after agents have rejected this leader `times` times in a row. */
  readonly contestMs: (times: number) => number;
}

interface ElectionContext extends LeaderElectionInput {
  readonly settings: ElectionSettings;
  readonly isConfigChecked: boolean;
  readonly isServing: boolean;
  readonly stopping: boolean;
  readonly hasReadLease: boolean;
  readonly lease: LeaseView | undefined;
  /** `lease` has not changed for a whole lease duration. */
  readonly expired: boolean;
  readonly epoch: number;
  /** How long the last successful acquisition or renewal took. It counts against the renew deadline. */
  readonly tookMs: number;
  readonly highest: number;
  /** Failed requests in a row. */
  readonly attempt: number;
  readonly lostTerms: number;
}

const UNSET: ElectionSettings = {
  enabled: true,
  leaseName: "",
  leaseDurationMs: 30_000,
  renewDeadlineMs: 20_000,
  retryPeriodMs: 5_000,
};
/** Another holder may use a longer lease duration than ours. It is honoured up to this limit. */
const LONGEST_LEASE_MS = 300_000;

const isFree = (lease: LeaseView | undefined, isServing: boolean): boolean =>
  lease === undefined || lease.holder === "" || lease.mine || (lease.isYielding && isServing);
const failure = ({ event: { error } }: { event: { error: unknown } }): { message: string } => ({
  message: error instanceof Error ? error.message : String(error),
});
const silence = ({ context }: { context: ElectionContext }): { message: string } => ({
  message: `the API server did not answer within ${context.settings.renewDeadlineMs / 2} ms`,
});

export const leaderElectionMachine = setup({
  types: {
    context: {} as ElectionContext,
    events: {} as LeaderElectionEvent,
    input: {} as LeaderElectionInput,
    emitted: {} as LeaderElectionEmitted,
  },
  actors: {
    /** Sends LEASE.SEEN at each change of the Lease. */
    watchLease: fromCallback<LeaderElectionEvent, ElectionSettings>(callbackNotProvided),
    claim: fromPromise<ClaimReply, ClaimRequest>(notProvided),
    renew: fromPromise<RenewReply>(notProvided),
    /** Releases the Lease if this process holds it. */
    release: fromPromise<void>(notProvided),
    /** Releases the Lease if an earlier process with this replica's identity holds it. */
    releasePredecessor: fromPromise<void, ElectionSettings>(notProvided),
  },
  actions: {
    storeSettings: assign(
      ({ context }, { settings, isConfigChecked }: Pick<ElectionConfigured, "settings" | "isConfigChecked">) => ({
        settings,
        isConfigChecked: context.isConfigChecked || isConfigChecked,
        // The Lease name changed, so discard the cached Lease.
        ...(context.settings.leaseName !== settings.leaseName && {
          lease: undefined,
          expired: false,
          hasReadLease: false,
        }),
      }),
    ),
    markConfigChecked: assign({ isConfigChecked: true }),
    markConfigAccepted: assign({ isConfigChecked: true, isServing: true }),
    markStopping: assign({ stopping: true }),
    requestPublication: emit({ type: "PUBLICATION.REQUESTED" }),
    stopAfterLimit: raise({ type: "CONTROLLER.STOPPING" }, { delay: "publicationLimit" }),
    storeLease: enqueueActions(({ context, enqueue }, { lease }: { lease: LeaseView | undefined }) => {
      if (lease === undefined) return;
      if (lease.holder !== context.lease?.holder) {
        enqueue.emit({ type: "LEASE.OBSERVED", holder: lease.holder, epoch: lease.epoch });
      }
      enqueue.assign({ lease, expired: context.expired && context.lease?.version === lease.version });
    }),
    /** The API server answered. */
    markApiReachable: enqueueActions(({ context, enqueue }) => {
      if (context.attempt > 0) enqueue.emit({ type: "LEASE.REACHED" });
      enqueue.assign({ hasReadLease: true, attempt: 0 });
    }),
    reportApiFailure: enqueueActions(({ context, enqueue }, params: { message: string }) => {
      enqueue.emit({ type: "LEASE.UNREACHABLE", ...params });
      enqueue.assign({ attempt: context.attempt + 1 });
    }),
    markLeaseExpired: assign({ expired: true }),
    storeTerm: assign((_, { lease, tookMs }: { lease: LeaseView | undefined; tookMs: number }) => ({
      epoch: lease?.epoch ?? 0,
      tookMs,
    })),
    storeNewerEpoch: assign(({ context }, params: { epoch: number }) => ({
      highest: Math.max(context.highest, params.epoch),
      lostTerms: context.lostTerms + 1,
    })),
    resetDeposedCount: enqueueActions(({ context, enqueue }) => {
      if (context.lostTerms > 1) enqueue.emit({ type: "TERM.UNDISPUTED" });
      enqueue.assign({ lostTerms: 0 });
    }),
    announceIfDeposedRepeatedly: enqueueActions(({ context: { highest, lostTerms }, enqueue }) => {
      // Being rejected by the agents once is normal: another replica took over before this one noticed.
      if (lostTerms > 1) enqueue.emit({ type: "TERM.CONTESTED", epoch: highest, times: lostTerms });
    }),
    announceWatchFailed: emit((_, params: { message: string }) => ({ type: "LEASE.UNREACHABLE", ...params })),
    announceTermBegan: emit(({ context }) => ({ type: "TERM.BEGAN", epoch: context.epoch })),
    announceTermEnded: emit(({ context }, params: { reason: EndReason }) => ({
      type: "TERM.ENDED",
      epoch: context.epoch,
      ...params,
    })),
  },
  guards: {
    isElectionEnabled: ({ context }) => context.settings.enabled,
    /** The configuration has been accepted or rejected, or election is disabled and there is nothing to wait for. */
    hasLeaseNameAndNeedNotWaitForConfig: ({ context }) =>
      context.settings.leaseName !== "" && (context.isConfigChecked || !context.settings.enabled),
    isFirstAttempt: ({ context }) => !context.hasReadLease && context.attempt === 0,
    hasLeaseName: ({ context }) => context.settings.leaseName !== "",
    hasLeaseNameAndMustWaitForConfig: and(["hasLeaseName", not("hasLeaseNameAndNeedNotWaitForConfig")]),
    isStopping: ({ context }) => context.stopping,
    hasUnpublishedRecord: (_args) => false,
    mustAwaitPublication: and([not("isStopping"), "hasUnpublishedRecord"]),
    isStoppingAndPublished: and(["isStopping", not("hasUnpublishedRecord")]),
    haveSettingsChanged: ({ context }, params: { settings: ElectionSettings }) =>
      JSON.stringify(params.settings) !== JSON.stringify(context.settings),
    wasLeaseAcquired: (_, params: { reply: ClaimReply }) => params.reply.kind === "taken",
    wasLeaseRenewed: (_, params: { reply: RenewReply }) => params.reply.kind === "renewed",
    isExistingLeaseUnheldOrOursOrOfferedAndWeServe: ({ context }, { lease }: { lease: LeaseView | undefined }) =>
      lease !== undefined && isFree(lease, context.isServing),
    isOwnLeaseOfferedForTakeover: ({ context }) => context.settings.enabled && context.lease?.isYielding === true,
    hasLeaseChanged: ({ context }, { lease }: { lease: LeaseView | undefined }) =>
      lease !== undefined && lease.version !== context.lease?.version,
    isWatchedLeaseNotOurs: (_, params: { lease: LeaseView | undefined }) => params.lease?.mine !== true,
    isEpochNewer: ({ context }, params: { epoch: number }) => params.epoch > context.epoch,
  },
  delays: {
    warmUp: ({ context }) => context.settings.leaseDurationMs,
    retry: ({ context: { settings, attempt, jitter, backoffMs } }) =>
      Math.min(jitter(settings.retryPeriodMs), attempt === 0 ? Infinity : backoffMs(attempt)),
    attemptLimit: ({ context }) => context.settings.renewDeadlineMs / 2,
    expiry: ({ context: { settings, lease } }) =>
      Math.max(settings.leaseDurationMs, Math.min(lease?.durationMs ?? 0, LONGEST_LEASE_MS)),
    renewDeadline: ({ context }) => Math.max(0, context.settings.renewDeadlineMs - context.tookMs),
    contestBackoff: ({ context }) => context.contestMs(context.lostTerms),
    /**
     * After leading for this long, assume that no other controller manages the same pods. One with the same backoff
     * would have displaced this leader again by then.
     */
    uncontestedPeriod: ({ context }) => 60_000 + context.contestMs(context.lostTerms + 1),
    /** Half of the default grace period of a pod. */
    publicationLimit: 15_000,
    releaseLimit: 2_000,
  },
}).createMachine({
  id: "leaderElection",
  context: ({ input }) => ({
    ...input,
    settings: UNSET,
    isConfigChecked: false,
    isServing: false,
    stopping: false,
    hasReadLease: false,
    lease: undefined,
    expired: false,
    epoch: 0,
    tookMs: 0,
    highest: 0,
    attempt: 0,
    lostTerms: 0,
  }),
  initial: "joining",
  on: {
    "ELECTION.CONFIGURED": [
      {
        guard: { type: "haveSettingsChanged", params: ({ event }) => event },
        target: ".joining",
        actions: { type: "storeSettings", params: ({ event }) => event },
      },
      { actions: { type: "storeSettings", params: ({ event }) => event } },
    ],
    "ITERATION.ACCEPTED": { actions: "markConfigAccepted" },
    "ITERATION.REJECTED": { actions: "markConfigChecked" },
    "CONTROLLER.STOPPING": ".stopped",
  },
  states: {
    joining: {
      always: { guard: "hasLeaseNameAndNeedNotWaitForConfig", target: "electing" },
      after: { warmUp: { guard: "hasLeaseName", target: "electing" } },
      initial: "awaitingLeaseName",
      states: {
        awaitingLeaseName: { always: { guard: "hasLeaseNameAndMustWaitForConfig", target: "releasingPredecessor" } },
        /** This only saves time. If it fails or hangs, the first claim takes that Lease or reports the API's failure. */
        releasingPredecessor: {
          invoke: {
            id: "releasePredecessor",
            src: "releasePredecessor",
            input: ({ context }) => context.settings,
            onDone: "warmingUp",
            onError: "warmingUp",
          },
        },
        warmingUp: {},
      },
    },
    electing: {
      invoke: {
        id: "watchLease",
        src: "watchLease",
        input: ({ context }) => context.settings,
        // Polling continues without the watch, so a released Lease is only noticed a few seconds later.
        onError: { actions: { type: "announceWatchFailed", params: failure } },
      },
      on: {
        "ELECTION.CONFIGURED": {
          guard: { type: "haveSettingsChanged", params: ({ event }) => event },
          target: "releasing",
          actions: { type: "storeSettings", params: ({ event }) => event },
        },
        "CONTROLLER.STOPPING": { target: "releasing", actions: "markStopping" },
      },
      initial: "following",
      states: {
        following: {
          always: { guard: "isStopping", target: "#leaderElection.releasing" },
          after: { expiry: { target: ".claiming", actions: "markLeaseExpired" } },
          initial: "waiting",
          states: {
            waiting: {
              always: { guard: "isFirstAttempt", target: "claiming" },
              after: { retry: "claiming" },
              on: {
                "LEASE.SEEN": [
                  {
                    guard: { type: "isExistingLeaseUnheldOrOursOrOfferedAndWeServe", params: ({ event }) => event },
                    target: "claiming",
                    actions: { type: "storeLease", params: ({ event }) => event },
                  },
                  {
                    guard: { type: "hasLeaseChanged", params: ({ event }) => event },
                    target: "#leaderElection.electing.following",
                    actions: { type: "storeLease", params: ({ event }) => event },
                  },
                ],
              },
            },
            /** Reads the Lease, and acquires it if it is available. */
            claiming: {
              invoke: {
                id: "claim",
                src: "claim",
                input: ({ context: { settings, lease, hasReadLease, expired, highest, isServing } }) => ({
                  settings,
                  version: isFree(lease, isServing) || expired ? (lease?.version ?? "") : undefined,
                  first: !hasReadLease,
                  above: highest,
                }),
                onDone: [
                  {
                    guard: { type: "wasLeaseAcquired", params: ({ event }) => ({ reply: event.output }) },
                    target: "#leaderElection.electing.leading",
                    actions: [
                      "markApiReachable",
                      { type: "storeLease", params: ({ event }) => event.output },
                      { type: "storeTerm", params: ({ event }) => event.output },
                    ],
                  },
                  {
                    guard: { type: "hasLeaseChanged", params: ({ event }) => event.output },
                    target: "#leaderElection.electing.following",
                    actions: [
                      "markApiReachable",
                      { type: "storeLease", params: ({ event }) => event.output },
                      "resetDeposedCount",
                    ],
                  },
                  { target: "waiting", actions: "markApiReachable" },
                ],
                onError: { target: "waiting", actions: { type: "reportApiFailure", params: failure } },
              },
              after: { attemptLimit: { target: "waiting", actions: { type: "reportApiFailure", params: silence } } },
            },
          },
        },
        leading: {
          entry: "announceTermBegan",
          after: { uncontestedPeriod: { actions: "resetDeposedCount" } },
          on: {
            "TERM.DEPOSED": {
              guard: { type: "isEpochNewer", params: ({ event }) => event },
              target: "standingDown",
              actions: [
                { type: "storeNewerEpoch", params: ({ event }) => event },
                { type: "announceTermEnded", params: { reason: "deposed" } },
              ],
            },
            "ELECTION.CONFIGURED": {
              guard: { type: "haveSettingsChanged", params: ({ event }) => event },
              target: "#leaderElection.releasing",
              actions: [
                { type: "announceTermEnded", params: { reason: "released" } },
                { type: "storeSettings", params: ({ event }) => event },
              ],
            },
            "CONTROLLER.STOPPING": [
              { guard: "mustAwaitPublication", actions: ["markStopping", "requestPublication", "stopAfterLimit"] },
              {
                target: "#leaderElection.releasing",
                actions: [{ type: "announceTermEnded", params: { reason: "released" } }, "markStopping"],
              },
            ],
            "PUBLICATION.WRITTEN": {
              guard: "isStoppingAndPublished",
              target: "#leaderElection.releasing",
              actions: { type: "announceTermEnded", params: { reason: "released" } },
            },
          },
          initial: "held",
          states: {
            /** Re-entered after each renewal, which restarts the renew deadline. */
            held: {
              after: {
                renewDeadline: {
                  guard: "isElectionEnabled",
                  target: "#leaderElection.electing.following",
                  actions: { type: "announceTermEnded", params: { reason: "not renewed in time" } },
                },
              },
              initial: "resting",
              states: {
                resting: {
                  after: { retry: { guard: "isElectionEnabled", target: "renewing" } },
                  on: {
                    "LEASE.SEEN": {
                      guard: { type: "isWatchedLeaseNotOurs", params: ({ event }) => event },
                      target: "renewing",
                    },
                    // This replica now has a configuration, so renew at once to clear the Lease's yielding mark.
                    "ITERATION.ACCEPTED": {
                      guard: "isOwnLeaseOfferedForTakeover",
                      target: "renewing",
                      actions: "markConfigAccepted",
                    },
                  },
                },
                renewing: {
                  invoke: {
                    id: "renew",
                    src: "renew",
                    onDone: [
                      {
                        guard: { type: "wasLeaseRenewed", params: ({ event }) => ({ reply: event.output }) },
                        target: "#leaderElection.electing.leading.held",
                        actions: [
                          "markApiReachable",
                          { type: "storeLease", params: ({ event }) => event.output },
                          { type: "storeTerm", params: ({ event }) => event.output },
                        ],
                      },
                      {
                        target: "#leaderElection.electing.following",
                        actions: [
                          "markApiReachable",
                          { type: "announceTermEnded", params: { reason: "lost" } },
                          { type: "storeLease", params: ({ event }) => event.output },
                        ],
                      },
                    ],
                    onError: { target: "resting", actions: { type: "reportApiFailure", params: failure } },
                  },
                  after: {
                    attemptLimit: { target: "resting", actions: { type: "reportApiFailure", params: silence } },
                  },
                },
              },
            },
          },
        },
        standingDown: {
          always: { guard: "isStopping", target: "#leaderElection.releasing" },
          entry: "announceIfDeposedRepeatedly",
          after: { contestBackoff: "#leaderElection.electing.following.claiming" },
        },
      },
    },
    releasing: {
      invoke: {
        id: "release",
        src: "release",
        onDone: [{ guard: "isStopping", target: "stopped" }, "joining"],
        onError: [{ guard: "isStopping", target: "stopped" }, "joining"],
      },
      after: { releaseLimit: [{ guard: "isStopping", target: "stopped" }, { target: "joining" }] },
      on: {
        "ELECTION.CONFIGURED": { actions: { type: "storeSettings", params: ({ event }) => event } },
        "CONTROLLER.STOPPING": { actions: "markStopping" },
      },
    },
    stopped: { type: "final" },
  },
});
