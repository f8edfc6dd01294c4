import { watcherMachine } from "../../machines/controller/watcher.ts";
import { anyOf, exactlyWhen, failed, modelTests, not, whenever } from "./harness.ts";

const events = [
  { type: "STREAM.SYNCED" },
  { type: "STREAM.DIRTY" },
  { type: "STREAM.FAULTED", message: "gone", isRejected: true },
  { type: "STREAM.OPENED" },
  { type: "STREAM.INTERRUPTED" },
  { type: "READS.FAILED", message: "throttled" },
  { type: "READS.RECOVERED" },
  { type: "FRESHNESS.CHANGED" },
  { type: "KIND.REMOVED" },
  { type: "KIND.SERVED" },
  { type: "xstate.after.listLimit.watcher.health.listing" },
  { type: "xstate.after.reconnectLimit.watcher.health.reconnecting" },
  { type: "xstate.after.replay.watcher.health.stale.catchingUp" },
  { type: "xstate.error.actor.stream", error: "defect" },
  { type: "xstate.after.window.watcher.stream.live.refractory" },
  { type: "xstate.after.streamRestart.watcher.stream.broken" },
];
const input = (windowMs: number) => ({
  watch: "w",
  alias: "things",
  windowMs,
  take: () => ({ count: 2, revision: 7 }),
});

modelTests({
  machine: watcherMachine,
  input: input(100),
  events,
  key: () => [],
  variants: { window: {}, windowless: { input: input(0) } },
  invariants: {
    "changes are reported on the leading edge and at the end of a window": exactlyWhen(
      "emits RESOURCES.CHANGED",
      anyOf(["on STREAM.DIRTY", "from stream.live.quiet"], ["after window", "from stream.live.refractory.dirty"]),
    ),
    "a window of 0 never delays": whenever("in stream.live.refractory", ({ after }) => after.context.windowMs > 0),
    "every fault and timeout is reported, and makes the kind stale": exactlyWhen(
      [
        anyOf(
          "on STREAM.FAULTED",
          "failed stream",
          ["after listLimit", "from health.listing"],
          ["after reconnectLimit", "from health.reconnecting"],
        ),
        not("from health.absent"),
      ],
      ["emits WATCH.FAULTED", "in health.stale.failing"],
    ),
    "every change of freshness asks for a render": exactlyWhen("on FRESHNESS.CHANGED", "emits WATCH.PROGRESSED"),
    "only a confirmed removal removes objects": exactlyWhen("does removeObjects", [
      "on KIND.REMOVED",
      not("from health.absent"),
    ]),
    "exactly an absent kind has no stream": exactlyWhen("in health.absent", "in stream.stopped"),
  },
  scenarios: {
    "a burst of watch events causes one change notification per debounce interval": [
      ["STREAM.SYNCED", "stream.live.quiet", "emits WATCH.SYNCED"],
      ["STREAM.DIRTY", "stream.live.refractory", "emits RESOURCES.CHANGED count=2 revision=7"],
      ["STREAM.DIRTY", "stream.live.refractory.dirty"],
      [100, "stream.live.refractory.clean", "emits RESOURCES.CHANGED"],
      [100, "stream.live.quiet"],
    ],
    "a crashed watch restarts after five seconds": [failed("stream"), [5_000, "stream.live.syncing", "starts stream"]],
    "an ordinary reconnect is not stale": [
      ["STREAM.OPENED", "health.current", "emits WATCH.RECOVERED", "does setHealth health=current"],
      ["STREAM.INTERRUPTED", "health.reconnecting", "does setHealth health=reconnecting"],
      [1_999, "health.reconnecting"],
      ["STREAM.OPENED", "health.current", "does setHealth health=current"],
    ],
    "a reconnect without an answer is stale until a watch has stayed open for a second": [
      "STREAM.OPENED",
      "STREAM.INTERRUPTED",
      [2_000, "health.stale.failing", "emits WATCH.FAULTED", "does setHealth health=stale"],
      ["STREAM.OPENED", "health.stale.catchingUp"],
      ["STREAM.INTERRUPTED", "health.stale.failing"],
      "STREAM.OPENED",
      [999, "health.stale.catchingUp"],
      [1, "health.current", "emits WATCH.RECOVERED", "does setHealth health=current"],
    ],
    "an open watch is stale while the reads that should confirm it fail": [
      "STREAM.OPENED",
      ["READS.FAILED", "health.stale.unconfirmed", "emits WATCH.FAULTED", "does setHealth health=stale"],
      ["READS.RECOVERED", "health.current", "emits WATCH.RECOVERED", "does setHealth health=current"],
      "READS.FAILED",
      ["STREAM.INTERRUPTED", "health.stale.failing"],
    ],
    "a kind that returns is stale until it is listed again": [
      [
        "KIND.REMOVED",
        "health.absent",
        "stops stream",
        "does removeObjects",
        "does setHealth health=absent",
        "emits WATCH.RECOVERED",
      ],
      ["KIND.SERVED", "health.stale.failing", "does setHealth health=stale", "starts stream"],
    ],
  },
});
