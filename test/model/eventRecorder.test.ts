import { eventRecorderMachine, eventRecorderReads } from "../../machines/controller/leader/eventRecorder.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, not, sameState, whenever } from "./harness.ts";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { createActor, fromPromise, SimulatedClock } from "xstate";

const events = [
  ...eventRecorderReads.map((type) => ({ type })),
  { type: "xstate.done.actor.record", output: 3 },
  { type: "xstate.error.actor.record", error: "unreachable" },
  { type: "xstate.after.backoff.eventRecorder.backingOff" },
];
const input = (hasWork: boolean) => ({ hasWork: () => hasWork, backoffMs: (attempt: number) => 100 * attempt });
const key = ({ attempt }: { attempt: number }) => Math.min(attempt, 2);

modelTests({
  machine: eventRecorderMachine,
  input: input(true),
  events,
  key,
  variants: { work: {}, nothing: { input: input(false) } },
  invariants: {
    "it idles exactly when nothing is queued": exactlyWhen("in idle", ({ after }) => !after.context.hasWork()),
    "bus events interrupt neither a write nor a backoff": whenever(
      ["on", anyOf("from recording", "from backingOff")],
      [sameState, not("starts record")],
    ),
  },
  scenarios: {
    "the backoff grows with failures and resets after a success": [
      [failed("record"), "backingOff", "emits EVENTS.FAILED", "waits 100"],
      [100, "recording", "starts record"],
      [failed("record"), "backingOff", "emits EVENTS.FAILED", "waits 200"],
      200,
      [done("record", 3), "recording", "emits EVENTS.RECORDED count=3", "starts record"],
      [failed("record"), "backingOff", "emits EVENTS.FAILED", "waits 100"],
    ],
  },
});

const test = suite("eventRecorder with real actors");
test("writes nothing after a backoff when there is nothing left to write", async () => {
  let hasWork = true;
  let attempts = 0;
  const clock = new SimulatedClock();
  const machine = eventRecorderMachine.provide({
    actors: {
      record: fromPromise(() => {
        attempts += 1;
        return Promise.reject(new Error("unreachable"));
      }),
    },
  });
  const actor = createActor(machine, { clock, input: { hasWork: () => hasWork, backoffMs: () => 100 } }).start();
  await new Promise((resolve) => setImmediate(resolve));
  assert.is(actor.getSnapshot().value, "backingOff");
  hasWork = false;
  clock.increment(100);
  assert.is(actor.getSnapshot().value, "idle");
  assert.is(attempts, 1);
});
test("looks again on each event that it reads", () => {
  for (const event of eventRecorderReads.map((type) => ({ type }))) {
    let hasWork = false;
    const actor = createActor(eventRecorderMachine, {
      input: { hasWork: () => hasWork, backoffMs: () => 100 },
    }).start();
    assert.is(actor.getSnapshot().value, "idle");
    hasWork = true;
    actor.send(event as never);
    assert.is(actor.getSnapshot().value, "recording", event.type);
    actor.stop();
  }
});
test.run();
