import { test } from "uvu";
import * as assert from "uvu/assert";
import { createActor, fromCallback, fromPromise, SimulatedClock } from "xstate";
import { type DevWorkloadsEvent, devWorkloadsMachine } from "../../machines/dev/devWorkloads.ts";
import { done, failed, modelTests, not, whenever } from "./harness.ts";

const turn = (): Promise<void> => new Promise((wake) => setImmediate(wake));

function workloads(watches: () => void = () => undefined): {
  readonly clock: SimulatedClock;
  readonly looks: () => number;
  readonly changed: () => void;
  readonly settle: (error?: Error) => Promise<void>;
} {
  const clock = new SimulatedClock();
  let looks = 0;
  let end: { resolve: () => void; reject: (error: Error) => void };
  const machine = devWorkloadsMachine.provide({
    actors: {
      watches: fromCallback<DevWorkloadsEvent>(watches),
      reconcile: fromPromise<void>(() => {
        looks += 1;
        return new Promise((resolve, reject) => {
          end = { resolve, reject };
        });
      }),
    },
  });
  const actor = createActor(machine, { clock }).start();
  return {
    clock,
    looks: () => looks,
    changed: () => actor.send({ type: "WORKLOADS.CHANGED" }),
    settle: (error) => (error === undefined ? end.resolve() : end.reject(error), turn()),
  };
}

test("the dev cluster reconciles its workloads once after a change, and not while nothing changes", async () => {
  const one = workloads();
  assert.is(one.looks(), 0);
  one.changed();
  assert.is(one.looks(), 1);
  await one.settle();
  one.clock.increment(60_000);
  assert.is(one.looks(), 1);
});

test("dev cluster workload changes during a reconcile are coalesced into one more reconcile", async () => {
  const one = workloads();
  one.changed();
  one.changed();
  one.changed();
  assert.is(one.looks(), 1);
  await one.settle();
  assert.is(one.looks(), 2);
  await one.settle();
  assert.is(one.looks(), 2);
});

test("a failed reconcile of the dev cluster's workloads is retried after one second", async () => {
  const one = workloads();
  one.changed();
  one.changed();
  await one.settle(new Error("conflict"));
  one.clock.increment(999);
  assert.is(one.looks(), 1);
  one.clock.increment(1);
  assert.is(one.looks(), 2);
  await one.settle();
  assert.is(one.looks(), 2);
});

test("the dev cluster reconciles its workloads one second after its watch fails", () => {
  const one = workloads(() => {
    throw new Error("no API");
  });
  one.clock.increment(1_000);
  assert.is(one.looks(), 1);
});

test.run();

modelTests({
  machine: devWorkloadsMachine,
  events: [
    { type: "WORKLOADS.CHANGED" },
    done("reconcile"),
    failed("reconcile"),
    failed("watches"),
    { type: "xstate.after.retry.devWorkloads.refused" },
  ],
  invariants: {
    "a change never interrupts a reconcile, and is remembered": whenever(
      ["on WORKLOADS.CHANGED", "from looking"],
      ["in looking.dirty", not("starts reconcile")],
    ),
    "failures are retried": whenever("failed", "in refused"),
  },
});
