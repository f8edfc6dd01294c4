/**
 * Runs the list and watch stream of one resource, and debounces its changes. The stream updates the stores outside
 * XState.
 *
 * Runs while any configuration watches the resource; configurations share it by reference count.
 * Reads: STREAM.SYNCED, STREAM.DIRTY, STREAM.FAULTED, STREAM.RECOVERED, from its own stream actor only.
 * Emits: WATCH.SYNCED, RESOURCES.CHANGED, WATCH.FAULTED, WATCH.RECOVERED.
 *
 * The first change is reported at once and opens a debounce window (`refractory`). Changes during the window are
 * reported together at its end, which opens the next window. The stream sends STREAM.DIRTY only once until `take` is
 * called, so a burst costs one XState event per window, not one per object.
 */
import { assign, emit, fromCallback, setup, stateIn } from "xstate";
import type { WatcherEmitted } from "./events.ts";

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

export type WatcherEvent =
  | { readonly type: "STREAM.SYNCED" }
  | { readonly type: "STREAM.DIRTY" }
  | { readonly type: "STREAM.FAULTED"; readonly message: string; readonly isRejected: boolean }
  | { readonly type: "STREAM.RECOVERED" };

export const watcherMachine = setup({
  types: {
    context: {} as WatcherInput & { readonly faulted: boolean },
    events: {} as WatcherEvent,
    input: {} as WatcherInput,
    emitted: {} as WatcherEmitted,
  },
  actors: {
    stream: fromCallback<{ type: "unused" }, { watch: string }>(() => {
      throw new Error("the stream actor is provided by the wiring");
    }),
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
    markFaulted: assign({ faulted: true }),
    clearFault: assign({ faulted: false }),
  },
  guards: {
    isDebounceDisabled: ({ context }) => context.windowMs === 0,
    wasFaulted: ({ context }) => context.faulted,
    changedDuringDebounce: stateIn({ live: { refractory: "dirty" } }),
  },
  delays: {
    window: ({ context }) => context.windowMs,
    streamRestart: 5_000,
  },
}).createMachine({
  id: "watcher",
  context: ({ input }) => ({ ...input, faulted: false }),
  initial: "live",
  on: {
    "STREAM.FAULTED": {
      actions: [
        "markFaulted",
        { type: "announceFault", params: ({ event: { message, isRejected } }) => ({ message, isRejected }) },
      ],
    },
    "STREAM.RECOVERED": { guard: "wasFaulted", actions: ["clearFault", "announceRecovery"] },
  },
  states: {
    live: {
      invoke: {
        id: "stream",
        src: "stream",
        input: ({ context }) => ({ watch: context.watch }),
        onError: {
          target: "broken",
          actions: [
            "markFaulted",
            { type: "announceFault", params: ({ event }) => ({ message: String(event.error), isRejected: false }) },
          ],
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
    broken: { after: { streamRestart: "live" } },
  },
});
