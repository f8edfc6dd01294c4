/** Runs the plan store, the render gate and the scheduler together, against random renders, checks and pods. */
import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { createActor, fromPromise, SimulatedClock } from "xstate";
import { planStoreMachine, planStoreReads } from "../../../../machines/controller/leader/planStore.ts";
import { renderGateMachine, renderGateReads } from "../../../../machines/controller/leader/renderGate.ts";
import { schedulerMachine, schedulerReads } from "../../../../machines/controller/leader/scheduler.ts";
import { RunningActors } from "../../../../src/controller/actors/actor-registry.ts";
import { Bus } from "../../../../src/controller/actors/bus.ts";
import { onBus } from "../../../../src/controller/actors/component.ts";
import { testSeed } from "../../../support/tier.ts";
import { podRef } from "./plan-store.ts";

const isValid = (planId: string) => !planId.startsWith("bad");

function startLoop() {
  const clock = new SimulatedClock();
  const actors = new RunningActors(() => {});
  const verdicts = new Map();
  const failures = [];
  const bus = new Bus({ now: () => 0, onFailure: (...failure) => failures.push(failure) });
  const planState = () => actors.context("planStore");
  const start = (machine, reads, input) => createActor(onBus(machine, reads, bus, actors), { clock, input }).start();
  let seq = 0;
  let check = undefined;
  let deployment = undefined;
  let deployed = undefined;
  const runCheck = ({ input: { planId }, signal }) =>
    new Promise((resolve, reject) => (check = { planId, resolve, reject, signal }));
  const describeRender = (planId) => ({ mayCrashHAProxy: planId.endsWith("risky"), verdict: verdicts.get(planId) });
  const ports = {
    describeRender,
    isCached: () => true,
    listPods: () => [],
    now: () => 0,
    wallClock: () => 0,
    pods: [podRef("a")],
  };
  start(planStoreMachine.provide({}), planStoreReads, ports);
  start(renderGateMachine.provide({ actors: { check: fromPromise(runCheck) } }), renderGateReads, { maxCancelled: 2 });
  start(schedulerMachine.provide({}), schedulerReads, { planState });
  bus.subscribe("deployer", ["DEPLOYMENT.SCHEDULED"], (event) => {
    assert.is(deployment, undefined, "one deployment at a time");
    assert.is.not(verdicts.get(event.planId)?.passed, false, "a rejected plan is not deployed");
    assert.ok(!event.planId.endsWith("risky") || verdicts.has(event.planId), "a risky plan is checked first");
    deployment = event;
  });
  const steps = {
    render: (planId) => bus.publish({ type: "PLAN.RENDERED", planId, seq: ++seq, iteration: 1, reasons: [] }),
    wait: (ms) => clock.increment(ms),
    endCheck(canRun) {
      if (check?.signal.aborted !== false) return;
      const { planId, resolve, reject } = check;
      check = undefined;
      if (!canRun) return reject(new Error("no haproxy"));
      verdicts.set(planId, { passed: isValid(planId), message: "", tookMs: 10 });
      resolve(verdicts.get(planId));
    },
    endDeployment() {
      if (deployment === undefined) return;
      const { planId, deployment: number } = deployment;
      [deployment, deployed] = [undefined, planId];
      const failure = { type: "POD.FAILED", cause: "configRejected", message: "" };
      bus.publish({ ...(isValid(planId) ? { type: "POD.APPLIED", isLoaded: true } : failure), pod: "a", planId });
      bus.publish({ type: "DEPLOYMENT.COMPLETED", deployment: number, planId, total: 1, succeeded: +isValid(planId) });
    },
  };
  return {
    failures,
    planState,
    deployed: () => deployed,
    async run([name, argument]) {
      steps[name](argument);
      await new Promise((resolve) => process.nextTick(resolve));
    },
  };
}

const render = fc.tuple(fc.constant("render"), fc.constantFrom("p1", "p2", "p3", "risky", "bad1", "bad2", "bad-risky"));
const step = fc.oneof(
  render,
  fc.constantFrom(["wait", 30], ["wait", 5_000], ["endCheck", true], ["endCheck", false], ["endDeployment"]),
);

test("however renders, checks and rollouts interleave, the newest configuration ends up deployed if valid and rejected if invalid", async () => {
  const property = fc.asyncProperty(fc.array(step, { maxLength: 30, size: "max" }), render, async (steps, last) => {
    const loop = startLoop();
    const settle = [["wait", 5_000], ["endCheck", true], ["endDeployment"]];
    for (const each of [...steps, last, ...settle, ...settle, ...settle]) await loop.run(each);
    const planId = last[1];
    const { validated, rejection, isOpen } = loop.planState();
    assert.equal(loop.failures, []);
    assert.is(isOpen, isValid(planId));
    if (isValid(planId)) assert.equal([validated?.planId, loop.deployed(), rejection], [planId, planId, undefined]);
    else assert.is(rejection?.planId, planId);
  });
  await fc.assert(property, {
    seed: testSeed(1),
    numRuns: 150,
  });
});

test.run();
