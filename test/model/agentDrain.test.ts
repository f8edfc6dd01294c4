import { agentDrainMachine } from "../../machines/agent/agentDrain.ts";
import { done, exactlyWhen, failed, modelTests, whenever } from "./harness.ts";

const reading = (worker: string, accepted: number, mayHaveClients = false) => ({
  type: "xstate.done.actor.look",
  output: { worker, accepted, mayHaveClients },
});

modelTests({
  machine: agentDrainMachine,
  input: { quietMs: 5_000, limitMs: 45_000 },
  events: [
    reading("1", 0),
    reading("1", 2),
    reading("2", 0),
    reading("2", 1),
    reading("1", 0, true),
    done("countIdle", 1),
    done("countIdle", 0),
    failed("countIdle"),
    { type: "xstate.after.countInterval.agentDrain.draining.closing.pausing" },
    failed("look"),
    done("watch", { worker: "1", accepted: 0 }),
    failed("watch"),
    { type: "xstate.after.lookInterval.agentDrain.stopping.waiting" },
    { type: "xstate.after.stopTimeout.agentDrain.stopping" },
    { type: "xstate.after.lookInterval.agentDrain.draining.counting.pausing" },
    { type: "xstate.after.quietPeriod.agentDrain.draining.counting" },
    { type: "xstate.after.halfOfLimit.agentDrain.draining" },
    { type: "xstate.after.limit.agentDrain.draining" },
  ],
  key: ({ last, came, closesConnections }) => ({ last, came: Math.min(came, 3), closesConnections }),
  invariants: {
    "the caller is answered once, when draining ends": exactlyWhen("does reportDrainResult", [
      "from draining",
      "in stopping",
    ]),
    "the limit ends a drain whatever the traffic": whenever("after limit", "does reportDrainResult end=limit"),
    "responses close their connections after half of the limit": whenever(
      "after halfOfLimit",
      ({ after }) => after.context.closesConnections,
    ),
    "HAProxy is released once it stops listening": exactlyWhen("failed watch", [
      "does disconnectFromWorker",
      "in ended",
    ]),
    "a failed count of idle connections is retried": whenever("failed countIdle", "in draining.closing.pausing"),
    "a failed reading does not end the drain": whenever("failed look", "in draining.counting.pausing"),
  },
  scenarios: {
    "a draining pod stops only after five seconds without a new connection": [
      [reading("1", 0), "draining.counting.pausing"],
      [4_000, "draining.counting.looking", "starts look"],
      reading("1", 2),
      [4_999, "draining"],
      [1, "stopping", "does reportDrainResult end=quiet came=2", "starts watch"],
    ],
    "after new connections cease, a draining pod waits for idle connections to close before it stops": [
      reading("1", 0, true),
      [5_000, "draining.closing.inspecting", "starts look", "starts countIdle"],
      [done("countIdle", 2), "draining.closing.pausing"],
      [1_000, "draining.closing.inspecting", "starts countIdle"],
      [done("countIdle", 0), "stopping", "does reportDrainResult end=quiet came=0", "starts watch"],
    ],
    "after a drain, the agent waits at most 60 s for HAProxy to stop": [
      5_000,
      [done("watch"), "stopping.waiting"],
      [250, "stopping.watching", "starts watch"],
      [60_000, "ended", "finishes"],
    ],
  },
});
