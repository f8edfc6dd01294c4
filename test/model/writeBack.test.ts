import { writeBackMachine, writeBackReads } from "../../machines/controller/leader/writeBack.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, not, whenever } from "./harness.ts";

const dueIn = (ms: number) => ({ dueInMs: () => ms, refresh: () => {} });
const STATE_BY_DELAY = { 0: "writing", 500: "waiting", Infinity: "idle" };
const busEvent = anyOf(...writeBackReads.map((type) => `on ${type}`));

modelTests({
  machine: writeBackMachine,
  input: dueIn(500),
  variants: { delayed: {}, due: { input: dueIn(0) }, empty: { input: dueIn(Infinity) } },
  events: [
    ...[
      ...writeBackReads,
      "WORK.QUEUED",
      "xstate.after.nextDue.writeBack.running.waiting",
      "xstate.after.restart.writeBack.failed",
    ].map((type) => ({ type })),
    done("write"),
    failed("write"),
    failed("watches"),
  ],
  invariants: {
    "every outcome of a render or deployment refreshes the desired state": whenever(
      [busEvent, "from running"],
      "does queueChangedObjects",
    ),
    "new work never cancels a write": whenever(anyOf(busEvent, "on WORK.QUEUED"), not("stops write")),
    "the queue decides between writing, waiting and idling": whenever(
      anyOf("done write", ["on WORK.QUEUED", anyOf("from running.idle", "from running.waiting")]),
      ({ after }) => after.matches({ running: STATE_BY_DELAY[after.context.dueInMs()] }),
    ),
    "every crash is reported": exactlyWhen(anyOf("failed write", "failed watches"), "does reportFailure"),
  },
  scenarios: {
    "a crashed write or watch restarts both after a second": ["write", "watches"].flatMap((id) => [
      [failed(id), "failed", "does reportFailure"],
      [999, "failed"],
      [1, "running.writing", "does queueChangedObjects", "starts watches", "starts write"],
    ]),
    "a postponed write to the Kubernetes API starts when its delay ends, and not earlier": [
      [done("write"), "running.waiting"],
      [499, "running.waiting"],
      [1, "running.writing", "starts write"],
    ],
  },
});
