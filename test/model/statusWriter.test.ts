import { statusWriterMachine, statusWriterReads } from "../../machines/controller/leader/statusWriter.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, not, sameState, whenever } from "./harness.ts";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { createActor, fromPromise, SimulatedClock } from "xstate";

const events = [
  ...statusWriterReads.map((type) => ({ type })),
  { type: "xstate.done.actor.write" },
  { type: "xstate.error.actor.write", error: "conflict" },
  { type: "xstate.after.backoff.statusWriter.backingOff" },
];
const input = (differs: boolean) => ({ differs: () => differs, backoffMs: (attempt: number) => 100 * attempt });
const key = ({ attempt }: { attempt: number }) => Math.min(attempt, 2);

modelTests({
  machine: statusWriterMachine,
  input: input(true),
  events,
  key,
  variants: { differs: {}, same: { input: input(false) } },
  invariants: {
    "it idles exactly when the status is current": exactlyWhen("in idle", ({ after }) => !after.context.differs()),
    "bus events interrupt neither a write nor a backoff": whenever(
      ["on", anyOf("from writing", "from backingOff")],
      [sameState, not("starts write")],
    ),
  },
  scenarios: {
    "the retry delay for status writes doubles after each failure and resets after a success": [
      [failed("write"), "backingOff", "emits STATUS.FAILED", "waits 100"],
      [100, "writing", "starts write"],
      [failed("write"), "backingOff", "emits STATUS.FAILED", "waits 200"],
      200,
      [done("write"), "writing", "emits STATUS.WRITTEN", "starts write"],
      [failed("write"), "backingOff", "emits STATUS.FAILED", "waits 100"],
    ],
  },
});

const test = suite("statusWriter with real actors");
test("a failed write of a Kubernetes resource's status is not retried if the status has become correct in the meantime", async () => {
  let differs = true;
  let attempts = 0;
  const clock = new SimulatedClock();
  const machine = statusWriterMachine.provide({
    actors: {
      write: fromPromise(() => {
        attempts += 1;
        return Promise.reject(new Error("unreachable"));
      }),
    },
  });
  const actor = createActor(machine, { clock, input: { differs: () => differs, backoffMs: () => 100 } }).start();
  await new Promise((resolve) => setImmediate(resolve));
  assert.is(actor.getSnapshot().value, "backingOff");
  const emitted: string[] = [];
  actor.on("*", ({ type }) => emitted.push(type));
  differs = false;
  clock.increment(100);
  assert.is(actor.getSnapshot().value, "idle");
  assert.is(attempts, 1);
  assert.equal(emitted, ["STATUS.WRITTEN"], "the fault is resolved");
});
test("each controller event that the status writer subscribes to makes it update an outdated Kubernetes resource status", () => {
  for (const event of statusWriterReads.map((type) => ({ type }))) {
    let differs = false;
    const actor = createActor(statusWriterMachine, { input: { differs: () => differs, backoffMs: () => 100 } }).start();
    assert.is(actor.getSnapshot().value, "idle");
    differs = true;
    actor.send(event as never);
    assert.is(actor.getSnapshot().value, "writing", event.type);
    actor.stop();
  }
});
test.run();
