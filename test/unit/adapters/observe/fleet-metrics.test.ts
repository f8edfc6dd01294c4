import { test } from "uvu";
import * as assert from "uvu/assert";
import { ControllerMetrics } from "../../../../src/adapters/observe/index.ts";

const scheduled = (planId) => ({ type: "DEPLOYMENT.SCHEDULED", planId });
const applied = (pod, planId) => ({ type: "POD.APPLIED", pod, planId });
const failed = (pod, planId) => ({ type: "POD.FAILED", pod, planId });
const completed = (counts) => ({ type: "DEPLOYMENT.COMPLETED", total: 3, failed: 0, pending: 0, ...counts });

/** Returns a function that reports events, and resolves with the number of converged pods after them. */
function observe() {
  const metrics = new ControllerMetrics({ wallClock: () => 0 });
  return async (...events) => {
    for (const event of events) metrics.note(event);
    const { values } = await metrics.registry.getSingleMetric("haptic_haproxy_fleet_converged").get();
    return values[0].value;
  };
}

test("a pod counts as converged as soon as its retry succeeds", async () => {
  const after = observe();
  await after(scheduled("p1"), applied("a", "p1"), failed("b", "p1"), failed("c", "p1"));
  assert.is(await after(completed({ succeeded: 1, failed: 2 })), 1);
  assert.is(await after(applied("b", "p1")), 2);
  assert.is(await after(applied("b", "p1"), applied("c", "older")), 2);
  assert.is(await after(applied("c", "p1")), 3);
});

test("a retry that succeeds before the deployment completes counts too", async () => {
  const after = observe();
  await after(scheduled("p1"), failed("a", "p1"), applied("a", "p1"), applied("b", "p1"), applied("c", "p1"));
  assert.is(await after(completed({ succeeded: 2, failed: 1 })), 3);
});

test("the number of converged pods does not dip while a deployment runs", async () => {
  const after = observe();
  await after(scheduled("p1"), ...["a", "b", "c"].map((pod) => applied(pod, "p1")), completed({ succeeded: 3 }));
  assert.is(await after(scheduled("p2"), applied("a", "p2")), 3);
  assert.is(await after(completed({ succeeded: 1, pending: 2 })), 1);
  assert.is(await after(applied("b", "p2")), 2);
});

test.run();
