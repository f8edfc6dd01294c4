/**
 * Reloads the configuration when the served versions or schemas of its watched resources change.
 *
 * Runs as long as the process.
 * Reads: CRD.CHANGED, from its own stream actor only. Emits: nothing. Its check publishes ITERATION.OUTDATED.
 *
 * Discovery and OpenAPI lag behind a CRD event, so checks repeat at doubling intervals. They settle into a slow poll,
 * which also covers aggregated APIs and a controller that may not watch CRDs.
 */
import { assign, fromCallback, fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

export type ApiMonitorEvent = { readonly type: "CRD.CHANGED"; readonly deleted?: string | undefined };

export interface CrdNews {
  /** Otherwise a check does not ask again for the CRDs of the resources that were found absent. */
  readonly hasCrdChanged: boolean;
  /** The watched resources whose CRDs were seen being deleted. */
  readonly deletedCrds: readonly string[];
}

const FIRST_CHECK_MS = 250;
const POLL_MS = 30_000;

export const apiMonitorMachine = setup({
  types: { context: {} as CrdNews & { readonly intervalMs: number }, events: {} as ApiMonitorEvent },
  actors: {
    crds: fromCallback(() => {}),
    check: fromPromise<boolean, CrdNews>(notProvided),
  },
  actions: {
    storeCrdChange: assign(({ context: { deletedCrds }, event: { deleted } }) => ({
      intervalMs: FIRST_CHECK_MS,
      hasCrdChanged: true,
      deletedCrds: deleted === undefined || deletedCrds.includes(deleted) ? deletedCrds : [...deletedCrds, deleted],
    })),
    // A change during the check has reset the interval, and needs the next check.
    clearCheckedChange: assign(({ context }) => ({ hasCrdChanged: context.intervalMs === FIRST_CHECK_MS })),
    doubleInterval: assign(({ context }) => ({ intervalMs: Math.min(POLL_MS, context.intervalMs * 2) })),
    reloadConfig: () => {},
    reportFailure: (_args, _params: { message: string }) => {},
  },
  guards: { haveApisChanged: (_, params: { changed: boolean }) => params.changed },
  delays: { interval: ({ context }) => context.intervalMs },
}).createMachine({
  id: "apiMonitor",
  context: { intervalMs: POLL_MS, hasCrdChanged: false, deletedCrds: [] },
  invoke: {
    id: "crds",
    src: "crds",
    onError: { actions: { type: "reportFailure", params: ({ event }) => ({ message: String(event.error) }) } },
  },
  initial: "waiting",
  states: {
    waiting: {
      on: { "CRD.CHANGED": { target: "waiting", reenter: true, actions: "storeCrdChange" } },
      after: { interval: { target: "checking", actions: "doubleInterval" } },
    },
    checking: {
      on: { "CRD.CHANGED": { actions: "storeCrdChange" } },
      invoke: {
        id: "check",
        src: "check",
        input: ({ context: { hasCrdChanged, deletedCrds } }) => ({ hasCrdChanged, deletedCrds }),
        onDone: [
          {
            guard: { type: "haveApisChanged", params: ({ event }) => ({ changed: event.output }) },
            target: "waiting",
            actions: ["clearCheckedChange", "reloadConfig"],
          },
          { target: "waiting", actions: "clearCheckedChange" },
        ],
        onError: {
          target: "waiting",
          actions: { type: "reportFailure", params: ({ event }) => ({ message: String(event.error) }) },
        },
      },
    },
  },
});
