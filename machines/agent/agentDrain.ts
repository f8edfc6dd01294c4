/**
 * Drains HAProxy before shutdown. HAProxy reports "not ready" and serves until no new connection has arrived for the
 * quiet period. It then closes client connections after their next response, until none is idle. After that, or at the
 * time limit, the caller gets a response and may stop HAProxy. The agent disconnects once HAProxy stops listening,
 * because its connection would keep HAProxy alive.
 *
 * New connections may never cease: the requests of a keep-alive client open internal ones. So after half of the time
 * limit, responses close their connections even if HAProxy is not quiet.
 *
 * Runs from the drain request until the agent disconnects, or until `stopTimeout` if HAProxy is never stopped.
 * Reads and emits no events. `reportDrainResult` reports how the drain ended.
 */
import { assign, fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

/** The number of connections that the monitored frontends have accepted. `worker` changes after a reload. */
export interface DrainReading {
  readonly worker: string;
  readonly accepted: number;
  /** Whether a client may be connected, to this worker or an old one. */
  readonly mayHaveClients?: boolean;
}

export interface DrainSettings {
  /** Whether every response closes its connection. */
  readonly closesConnections: boolean;
}

export type DrainEnd = "quiet" | "limit";

export interface DrainInput {
  readonly quietMs: number;
  readonly limitMs: number;
}

interface DrainContext extends DrainInput, DrainSettings {
  readonly last: DrainReading | undefined;
  /** Number of connections accepted during the drain. */
  readonly came: number;
}

export const agentDrainMachine = setup({
  types: { context: {} as DrainContext, input: {} as DrainInput },
  actors: {
    /** Makes HAProxy report "not ready", and reads its count of accepted connections. */
    setNotReadyAndCountConnections: fromPromise<DrainReading, DrainSettings>(notProvided),
    /** Makes every response close its connection, and counts the idle ones. */
    countIdle: fromPromise<number>(notProvided),
  },
  actions: {
    countNewConnections: assign(({ context }, params: { reading: DrainReading }) => ({
      last: params.reading,
      came: context.came + connectionsSince(context.last, params.reading),
    })),
    startClosingConnections: assign({ closesConnections: true }),
    /** Reports the result to the caller that requested the drain. */
    reportDrainResult: (_args, _params: { readonly end: DrainEnd; readonly came: number }) => {},
    disconnectFromWorker: () => {},
  },
  guards: {
    hadClientsOrOldWorkersAtLastCount: ({ context }) => context.last?.mayHaveClients === true,
    hasIdleConnections: (_args, params: { count: number }) => params.count > 0,
    hasNewConnections: ({ context }, params: { reading: DrainReading }) =>
      connectionsSince(context.last, params.reading) > 0,
  },
  delays: {
    quietPeriod: ({ context }) => context.quietMs,
    limit: ({ context }) => context.limitMs,
    halfOfLimit: ({ context }) => context.limitMs / 2,
    lookInterval: 250,
    countInterval: 1_000,
    stopTimeout: 60_000,
  },
}).createMachine({
  id: "agentDrain",
  description: "HAProxy serves until new connections stop. The agent disconnects once it is stopping.",
  context: ({ input }) => ({ ...input, last: undefined, came: 0, closesConnections: false }),
  initial: "draining",
  states: {
    draining: {
      initial: "counting",
      after: {
        halfOfLimit: { actions: "startClosingConnections" },
        limit: {
          target: "stopping",
          actions: { type: "reportDrainResult", params: ({ context }) => ({ end: "limit", came: context.came }) },
        },
      },
      states: {
        counting: {
          description: "Re-entered on each new connection.",
          initial: "looking",
          after: {
            quietPeriod: [
              { guard: "hadClientsOrOldWorkersAtLastCount", target: "closing" },
              {
                target: "#agentDrain.stopping",
                actions: { type: "reportDrainResult", params: ({ context }) => ({ end: "quiet", came: context.came }) },
              },
            ],
          },
          states: {
            looking: {
              invoke: {
                id: "look",
                src: "setNotReadyAndCountConnections",
                input: ({ context }) => ({ closesConnections: context.closesConnections }),
                onDone: [
                  {
                    guard: { type: "hasNewConnections", params: ({ event }) => ({ reading: event.output }) },
                    target: "#agentDrain.draining.counting",
                    actions: { type: "countNewConnections", params: ({ event }) => ({ reading: event.output }) },
                  },
                  {
                    target: "pausing",
                    actions: { type: "countNewConnections", params: ({ event }) => ({ reading: event.output }) },
                  },
                ],
                // An unreachable HAProxy counts as having no new connections.
                onError: "pausing",
              },
            },
            pausing: { after: { lookInterval: "looking" } },
          },
        },
        closing: {
          description:
            "A stopping HAProxy keeps idle connections, but not the internal listeners that their requests need.",
          initial: "inspecting",
          states: {
            inspecting: {
              invoke: {
                id: "countIdle",
                src: "countIdle",
                onDone: [
                  {
                    guard: { type: "hasIdleConnections", params: ({ event }) => ({ count: event.output }) },
                    target: "pausing",
                  },
                  {
                    target: "#agentDrain.stopping",
                    actions: {
                      type: "reportDrainResult",
                      params: ({ context }) => ({ end: "quiet", came: context.came }),
                    },
                  },
                ],
                onError: "pausing",
              },
            },
            pausing: { after: { countInterval: "inspecting" } },
          },
        },
      },
    },
    stopping: {
      description: "HAProxy may be stopped now, and listens until it is.",
      initial: "watching",
      after: { stopTimeout: "ended" },
      states: {
        watching: {
          invoke: {
            id: "watch",
            src: "setNotReadyAndCountConnections",
            input: { closesConnections: true },
            onDone: "waiting",
            onError: { target: "#agentDrain.ended", actions: "disconnectFromWorker" },
          },
        },
        waiting: { after: { lookInterval: "watching" } },
      },
    },
    ended: { type: "final" },
  },
});

/** Counts the new connections. The first reading is only the baseline, and a new worker counts from zero. */
function connectionsSince(last: DrainReading | undefined, reading: DrainReading): number {
  if (last === undefined) return 0;
  return last.worker === reading.worker ? Math.max(0, reading.accepted - last.accepted) : reading.accepted;
}
