import { test } from "uvu";
import * as assert from "uvu/assert";
import { createActor, fromPromise, SimulatedClock } from "xstate";
import { admissionMachine } from "../../../../machines/controller/admission.ts";
import { planStoreMachine } from "../../../../machines/controller/leader/planStore.ts";
import { RunningActors } from "../../../../src/controller/actors/actor-registry.ts";
import { Bus } from "../../../../src/controller/actors/bus.ts";
import { heapShrinkerFeature } from "../../../../src/controller/memory/feature.ts";
import { readCpuLimit } from "../../../../src/controller/memory/heap.ts";
import { Folder } from "../../../e2e/cli/harness.ts";

/** A controller that has just activated a configuration. Its admission reviews end when the test resolves `review`. */
function start() {
  const clock = new SimulatedClock();
  const bus = new Bus({ now: () => clock.now(), onFailure: () => {} });
  const actors = new RunningActors(() => {});
  const review = Promise.withResolvers();
  const admission = createActor(admissionMachine.provide({ actors: { review: fromPromise(() => review.promise) } }), {
    input: { maxQueued: 1, maxBatch: 1, largeBytes: 1, maxLargeBatchBytes: 1 },
  });
  actors.add("admission", admission.start());
  const state = { mib: 100, cpuMs: 0, waitMs: 0, shrinks: 0, cpuLimit: Infinity, pauseMs: 0 };
  const size = () => state.mib * 2 ** 20;
  const heap = {
    usedBytes: size,
    residentBytes: size,
    threadCpuMs: () => state.cpuMs,
    threadWaitMs: () => state.waitMs,
    cpuLimit: () => state.cpuLimit,
    shrink: () => state.shrinks++,
  };
  const now = () => clock.now() + state.shrinks * state.pauseMs;
  const ports = { heap, clock: { now }, log: { info() {} } };
  const plans = createActor(planStoreMachine, {
    input: { pods: [], listPods: () => [], describeRender: () => ({}), isCached: () => true, now, wallClock: now },
  }).start();
  const planState = () => plans.getSnapshot().context;
  const [{ logic, input }] = heapShrinkerFeature({ ports, bus, actors, planState }).components;
  createActor(logic, { clock, input: input() }).start();
  bus.publish({ type: "ITERATION.ACCEPTED" });
  const shrinksAfter = (seconds) => {
    for (let second = 0; second < seconds; second++) clock.increment(1_000);
    return state.shrinks;
  };
  return { state, plans, bus, admission, review, shrinksAfter };
}

test("the heap does not shrink while the thread works, as it does for statuses and publishing", () => {
  const { state, shrinksAfter } = start();
  state.cpuMs += 500;
  assert.is(shrinksAfter(10), 0);
  state.cpuMs += 70;
  assert.is(shrinksAfter(10), 1);
});

test("the heap shrinks after a check or a deployment, but not while it runs", () => {
  const check = { type: "CHECK.STARTED" };
  const verdict = { type: "CHECK.COMPLETED", passed: true, message: "" };
  const cases = [
    [[check], verdict],
    [[check], { ...verdict, passed: false }],
    [
      [check, verdict, { type: "DEPLOYMENT.SCHEDULED" }],
      { type: "DEPLOYMENT.COMPLETED", total: 0, succeeded: 0, failed: 0 },
    ],
  ];
  for (const [events, end] of cases) {
    const { plans, shrinksAfter } = start();
    plans.send({ type: "PLAN.RENDERED", planId: "plan", seq: 1, iteration: 1, reasons: [] });
    for (const event of events) plans.send({ ...event, planId: "plan" });
    assert.is(shrinksAfter(60), 0);
    plans.send({ ...end, planId: "plan" });
    assert.is(shrinksAfter(10), 1);
  }
});

test("the heap does not shrink during an admission review or soon after it", async () => {
  const { admission, review, shrinksAfter } = start();
  admission.send({ type: "REQUEST.RECEIVED", id: 1 });
  assert.is(shrinksAfter(35), 0);
  review.resolve();
  await review.promise;
  admission.send({ type: "REQUEST.CLOSED", id: 1 });
  assert.is(shrinksAfter(10), 0);
  assert.is(shrinksAfter(5), 1);
});

test("the heap does not shrink while the thread often waits for a core", () => {
  const { state, shrinksAfter } = start();
  Object.assign(state, { cpuMs: 50, waitMs: 150 });
  assert.is(shrinksAfter(10), 0);
  Object.assign(state, { cpuMs: 100, waitMs: 160 });
  assert.is(shrinksAfter(10), 1);
});

test("a large heap never shrinks, because the pause would be long", () => {
  const { state, shrinksAfter } = start();
  state.mib = 200;
  assert.is(shrinksAfter(3_600), 0);
});

test("the heap shrinks only if the Lease leaves five seconds for a late renewal", () => {
  const shrinksWith = (renewDeadlineMs) => {
    const { bus, shrinksAfter } = start();
    bus.publish({ type: "ELECTION.CONFIGURED", settings: { enabled: true, renewDeadlineMs, retryPeriodMs: 2_000 } });
    return shrinksAfter(3_600);
  };
  assert.equal([6_000, 7_000].map(shrinksWith), [0, 1]);
});

test("the heap shrinks again only after it has grown by a quarter", () => {
  const { state, shrinksAfter } = start();
  assert.is(shrinksAfter(10), 1);
  state.mib = 124;
  assert.is(shrinksAfter(3_600), 1);
  state.mib = 125;
  assert.is(shrinksAfter(610), 2);
});

test("the heap does not shrink under a CPU limit below one core, in either cgroup version", () => {
  const shrinksWith = (files) => {
    const cgroup = new Folder();
    cgroup.write(files);
    const { state, shrinksAfter } = start();
    state.cpuLimit = readCpuLimit(cgroup.path);
    cgroup.remove();
    return shrinksAfter(3_600);
  };
  const v1 = (quota) => ({ "cpu/cpu.cfs_quota_us": `${quota}\n`, "cpu/cpu.cfs_period_us": "100000\n" });
  const v2 = (quota) => ({ "cpu.max": `${quota} 100000\n` });
  assert.equal([v1(50_000), v2(50_000)].map(shrinksWith), [0, 0]);
  assert.equal([v1(100_000), v2(100_000), v1(-1), v2("max"), {}].map(shrinksWith), [1, 1, 1, 1, 1]);
});

test("a long pause is not repeated, even after another activation", () => {
  const shrinksWith = (pauseMs) => {
    const { state, bus, shrinksAfter } = start();
    state.pauseMs = pauseMs;
    shrinksAfter(10);
    bus.publish({ type: "ITERATION.ACCEPTED" });
    return shrinksAfter(3_600);
  };
  assert.equal([250, 800].map(shrinksWith), [2, 1]);
});

test.run();
