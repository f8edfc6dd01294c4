import { eventRecorderMachine } from "../../machines/controller/leader/eventRecorder.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, not, sameState, whenever } from "./harness.ts";

const input = (hasWork: boolean) => ({ hasWork: () => hasWork, backoffMs: (attempt: number) => 100 * attempt });

modelTests({
  machine: eventRecorderMachine,
  input: input(true),
  events: [
    { type: "EVENTS.QUEUED" },
    done("record", { count: 3, isFull: false }),
    done("record", { count: 100, isFull: true }),
    failed("record", "unreachable"),
    failed("queue"),
    { type: "xstate.after.backoff.eventRecorder.writer.backingOff" },
    { type: "xstate.after.pause.eventRecorder.writer.pausing" },
    { type: "xstate.after.repeat.eventRecorder.repeater.waiting" },
  ],
  key: ({ attempt }: { attempt: number }) => Math.min(attempt, 2),
  variants: { work: {}, nothing: { input: input(false) } },
  invariants: {
    "it idles only when nothing is queued": whenever("in writer.idle", ({ after }) => !after.context.hasWork()),
    "it writes only when something is queued": whenever("starts record", ({ after }) => after.context.hasWork()),
    "every batch is reported": exactlyWhen("done record", "emits EVENTS.RECORDED"),
    "a partial batch is followed by the next at once": whenever("done record isFull=false", "starts record"),
    "new work interrupts no write, pause or backoff": whenever(
      ["on EVENTS.QUEUED", not("from writer.idle")],
      [sameState, not("starts record")],
    ),
    "standing warnings are repeated whatever the writer does": exactlyWhen(
      "after repeat",
      "does requeueActiveWarnings",
    ),
    "every failure is reported": exactlyWhen(anyOf("failed record", "failed queue"), "emits EVENTS.FAILED"),
  },
  scenarios: {
    "the retry delay for Event writes doubles after each failure and resets after a success": [
      [failed("record"), "writer.backingOff", "emits EVENTS.FAILED", "waits 100"],
      [100, "writer.recording", "starts record"],
      [failed("record"), "writer.backingOff", "emits EVENTS.FAILED", "waits 200"],
      200,
      [done("record", { count: 100, isFull: true }), "writer.pausing", "emits EVENTS.RECORDED count=100", "waits 1000"],
      [999, "writer.pausing"],
      [1, "writer.recording", "starts record"],
      [failed("record"), "writer.backingOff", "emits EVENTS.FAILED", "waits 100"],
    ],
    "Warning Events for unresolved problems are queued again every five minutes": [
      [299_999, "repeater.waiting"],
      [1, "repeater.waiting", "does requeueActiveWarnings"],
      [300_000, "repeater.waiting", "does requeueActiveWarnings"],
    ],
  },
});
