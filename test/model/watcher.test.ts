import { watcherMachine } from "../../machines/controller/watcher.ts";
import { anyOf, exactlyWhen, failed, modelTests, whenever } from "./harness.ts";

const events = [
  { type: "STREAM.SYNCED" },
  { type: "STREAM.DIRTY" },
  { type: "STREAM.FAULTED", message: "gone", isRejected: true },
  { type: "STREAM.RECOVERED" },
  { type: "xstate.error.actor.stream", error: "defect" },
  { type: "xstate.after.window.watcher.live.refractory" },
  { type: "xstate.after.streamRestart.watcher.broken" },
];
const input = (windowMs: number) => ({
  watch: "w",
  alias: "things",
  windowMs,
  take: () => ({ count: 2, revision: 7 }),
});
const key = ({ faulted }: { faulted: boolean }) => ({ faulted });

modelTests({
  machine: watcherMachine,
  input: input(100),
  events,
  key,
  variants: { window: {}, windowless: { input: input(0) } },
  invariants: {
    "changes are reported on the leading edge and at the end of a window": exactlyWhen(
      "emits RESOURCES.CHANGED",
      anyOf(["on STREAM.DIRTY", "from live.quiet"], ["after window", "from live.refractory.dirty"]),
    ),
    "a window of 0 never delays": whenever("in live.refractory", ({ after }) => after.context.windowMs > 0),
    "every fault is reported": exactlyWhen(anyOf("on STREAM.FAULTED", "failed stream"), [
      "emits WATCH.FAULTED",
      ({ after }) => after.context.faulted,
    ]),
  },
  scenarios: {
    "a burst of watch events causes one change notification per debounce interval": [
      ["STREAM.SYNCED", "live.quiet", "emits WATCH.SYNCED"],
      ["STREAM.DIRTY", "live.refractory", "emits RESOURCES.CHANGED count=2 revision=7"],
      ["STREAM.DIRTY", "live.refractory.dirty"],
      [100, "live.refractory.clean", "emits RESOURCES.CHANGED"],
      [100, "live.quiet"],
    ],
    "a crashed watch restarts after five seconds and reports its recovery only once": [
      [failed("stream"), "broken", "emits WATCH.FAULTED"],
      [5_000, "live.syncing", "starts stream"],
      ["STREAM.RECOVERED", "live.syncing", "emits WATCH.RECOVERED"],
      ["STREAM.RECOVERED", "live.syncing"],
    ],
  },
});
