/**
 * Runs the list and watch stream of one resource, debounces its changes, and knows whether its objects are current,
 * stale or confirmed absent. The stream updates the stores outside XState.
 *
 * Runs while any configuration watches the resource; configurations share it by reference count.
 * Reads: STREAM.SYNCED, STREAM.DIRTY, STREAM.INTERRUPTED, STREAM.FAULTED, STREAM.OPENED, from its own stream actor;
 * KIND.REMOVED, KIND.SERVED, from API resolution; READS.FAILED, READS.RECOVERED, FRESHNESS.CHANGED, from its
 * `confirmation` actors.
 * Emits: WATCH.SYNCED, RESOURCES.CHANGED, WATCH.FAULTED, WATCH.RECOVERED, WATCH.PROGRESSED.
 *
 * The first change is reported at once and opens a debounce window (`refractory`). Changes during the window are
 * reported together at its end, which opens the next window. The stream sends STREAM.DIRTY only once until `take` is
 * called, so a burst costs one XState event per window, not one per object.
 */
import { emit, fromCallback, raise, setup, stateIn } from "xstate";
import type { WatcherEmitted } from "./events.ts";
import { callbackNotProvided } from "../actors.ts";

/** The changes since the last `take`. Taking them resets the count and allows the next STREAM.DIRTY. */
export interface Tally {
  readonly count: number;
  readonly revision: number;
  readonly objects?: readonly string[];
}

export interface WatcherInput {
  /** Identity of the shared watch. */
  readonly watch: string;
  readonly alias: string;
  /** The debounce window in ms. With 0, every change is reported at once. */
  readonly windowMs: number;
  readonly take: () => Tally;
}

export type WatchHealth = "listing" | "current" | "reconnecting" | "stale" | "absent";

export type WatcherEvent =
  | { readonly type: "STREAM.SYNCED" }
  | { readonly type: "STREAM.DIRTY" }
  | { readonly type: "STREAM.FAULTED"; readonly message: string; readonly isRejected: boolean }
  | { readonly type: "STREAM.INTERRUPTED" }
  /** The list is complete, and the API server has accepted the watch. */
  | { readonly type: "STREAM.OPENED" }
  /** The watch is open, but a read that should confirm it has failed. */
  | { readonly type: "READS.FAILED"; readonly message: string; readonly isRejected: false }
  | { readonly type: "READS.RECOVERED" }
  | { readonly type: "FRESHNESS.CHANGED" }
  | { readonly type: "KIND.REMOVED" }
  | { readonly type: "KIND.SERVED" };

const setHealth = (health: WatchHealth) => ({ type: "setHealth", params: { health } }) as const;

const announceFault = {
  type: "announceFault",
  params: ({ event: { message, isRejected } }: { event: Extract<WatcherEvent, { message: string }> }) => ({
    message,
    isRejected,
  }),
} as const;

const announceTimeout = {
  type: "announceFault",
  params: { message: "the API server has not answered the list or watch in time", isRejected: false },
} as const;

export const watcherMachine = setup({
  types: {
    context: {} as WatcherInput,
    events: {} as WatcherEvent,
    input: {} as WatcherInput,
    emitted: {} as WatcherEmitted,
  },
  actors: {
    stream: fromCallback<{ type: "unused" }, { watch: string }>(callbackNotProvided),
  },
  actions: {
    announceSynced: emit(({ context }) => ({ type: "WATCH.SYNCED", watch: context.watch, alias: context.alias })),
    announceChange: emit(({ context }) => ({
      type: "RESOURCES.CHANGED",
      watch: context.watch,
      alias: context.alias,
      ...context.take(),
    })),
    announceFault: emit(({ context }, params: { message: string; isRejected: boolean }) => ({
      type: "WATCH.FAULTED",
      watch: context.watch,
      alias: context.alias,
      ...params,
    })),
    announceRecovery: emit(({ context }) => ({ type: "WATCH.RECOVERED", watch: context.watch, alias: context.alias })),
    announceProgress: emit(({ context }) => ({ type: "WATCH.PROGRESSED", watch: context.watch, alias: context.alias })),
    raiseFault: raise((_, { message }: { message: string }) => ({
      type: "STREAM.FAULTED" as const,
      message,
      isRejected: false,
    })),
    setHealth: (_args, _params: { health: WatchHealth }) => {},
    removeObjects: () => {},
  },
  guards: {
    isDebounceDisabled: ({ context }) => context.windowMs === 0,
    changedDuringDebounce: stateIn({ stream: { live: { refractory: "dirty" } } }),
  },
  delays: {
    window: ({ context }) => context.windowMs,
    streamRestart: 5_000,
    listLimit: 30_000,
    reconnectLimit: 2_000,
    // A resumed watch first replays the missed events, and nothing marks their end.
    replay: 1_000,
  },
}).createMachine({
  id: "watcher",
  context: ({ input }) => input,
  type: "parallel",
  states: {
    health: {
      on: { "FRESHNESS.CHANGED": { actions: "announceProgress" } },
      initial: "listing",
      states: {
        listing: {
          on: {
            // An earlier watch with this id may have left a fault.
            "STREAM.OPENED": { target: "current", actions: "announceRecovery" },
            "STREAM.FAULTED": { target: "stale", actions: announceFault },
            "KIND.REMOVED": "absent",
          },
          after: { listLimit: { target: "stale", actions: announceTimeout } },
        },
        current: {
          entry: setHealth("current"),
          on: {
            "STREAM.INTERRUPTED": "reconnecting",
            "READS.FAILED": { target: "stale.unconfirmed", actions: announceFault },
            "STREAM.FAULTED": { target: "stale", actions: announceFault },
            "KIND.REMOVED": "absent",
          },
        },
        reconnecting: {
          entry: setHealth("reconnecting"),
          on: {
            "STREAM.OPENED": "current",
            "STREAM.FAULTED": { target: "stale", actions: announceFault },
            "KIND.REMOVED": "absent",
          },
          after: { reconnectLimit: { target: "stale", actions: announceTimeout } },
        },
        stale: {
          entry: setHealth("stale"),
          on: { "STREAM.FAULTED": { target: ".failing", actions: announceFault }, "KIND.REMOVED": "absent" },
          initial: "failing",
          states: {
            failing: { on: { "STREAM.OPENED": "catchingUp" } },
            unconfirmed: {
              on: {
                "STREAM.INTERRUPTED": "failing",
                "READS.RECOVERED": { target: "#watcher.health.current", actions: "announceRecovery" },
              },
            },
            catchingUp: {
              on: { "STREAM.INTERRUPTED": "failing" },
              after: { replay: { target: "#watcher.health.current", actions: "announceRecovery" } },
            },
          },
        },
        absent: { entry: ["removeObjects", setHealth("absent"), "announceRecovery"], on: { "KIND.SERVED": "stale" } },
      },
    },
    stream: {
      initial: "live",
      states: {
        live: {
          on: { "KIND.REMOVED": "stopped" },
          invoke: {
            id: "stream",
            src: "stream",
            input: ({ context }) => ({ watch: context.watch }),
            onError: {
              target: "broken",
              actions: { type: "raiseFault", params: ({ event }) => ({ message: String(event.error) }) },
            },
          },
          initial: "syncing",
          states: {
            syncing: { on: { "STREAM.SYNCED": { target: "quiet", actions: "announceSynced" } } },
            quiet: {
              on: {
                "STREAM.DIRTY": [
                  { guard: "isDebounceDisabled", actions: "announceChange" },
                  { target: "refractory", actions: "announceChange" },
                ],
              },
            },
            refractory: {
              initial: "clean",
              states: {
                clean: {
                  on: { "STREAM.DIRTY": "dirty" },
                },
                dirty: {},
              },
              after: {
                window: [
                  { guard: "changedDuringDebounce", target: "refractory", reenter: true, actions: "announceChange" },
                  { target: "quiet" },
                ],
              },
            },
          },
        },
        broken: { on: { "KIND.REMOVED": "stopped" }, after: { streamRestart: "live" } },
        stopped: { on: { "KIND.SERVED": "live" } },
      },
    },
  },
});
