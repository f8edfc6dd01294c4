import { test } from "uvu";
import * as assert from "uvu/assert";
import { FaultReporter } from "../../../../src/controller/faults/fault-reporter.ts";
import { PlanFaults } from "../../../../src/controller/report/status/plan-faults.ts";
import { FaultRegistry } from "../../../../src/adapters/observe/index.ts";
import { startPlanStore } from "../validate/plan-store.ts";

function startLeader(...pods: string[]) {
  const store = startPlanStore(pods);
  const faults = new FaultRegistry(
    () => new Date(0),
    () => {},
  );
  const reporter = new FaultReporter({
    faults,
    planState: store.state,
    configName: "HAProxyTemplateConfig default/main",
    subject: () => ({ apiVersion: "v1", kind: "HAProxyTemplateConfig", name: "main", namespace: "default", uid: "u" }),
    observedGeneration: () => 1,
    isWatched: () => false,
  });
  const planFaults = new PlanFaults(reporter);
  const send = (type: string, fields = {}) => {
    reporter.note({ type, ...fields });
    store.send(type, fields);
    planFaults.update(store.state());
  };
  send("TERM.BEGAN");
  return { store, faults, queue: reporter.eventQueue, send, reasons: () => faults.list().map(({ reason }) => reason) };
}

test("after the HAProxyTemplateConfig is deleted, the controller reports ConfigMissing with advice on how to recreate it", () => {
  const ended: string[] = [];
  const faults = new FaultRegistry(
    () => new Date(0),
    ({ reason }, state) => void (state === "ended" && ended.push(reason)),
  );
  const configName = "HAProxyTemplateConfig default/main";
  const records = new FaultReporter({
    faults,
    configName,
    subject: () => ({ apiVersion: "v1", kind: "HAProxyTemplateConfig", name: "main", namespace: "default", uid: "u" }),
    observedGeneration: () => 1,
    isWatched: () => false,
  });
  records.note({ type: "CONFIG.MISSING" });
  const fault = faults.list()[0]!;
  assert.is(fault.object, configName);
  assert.is(fault.reason, "ConfigMissing");
  assert.match(fault.message, "kubectl apply of it");
  assert.match(fault.message, "haptic dev: saving its file again");
  assert.equal(ended, []);
  const accepted = { iteration: 2, version: "2", generation: 2, planId: "p", driftIntervalMs: 1_000 };
  records.note({ type: "ITERATION.ACCEPTED", ...accepted });
  assert.equal(ended, ["ConfigMissing"]);
});

test("repeated failures to update a pod emit one Warning Event, which a successful update resolves", () => {
  const { queue, send } = startLeader("a");
  const fail = () => send("POD.FAILED", { pod: "a", planId: "p", message: "cannot bind" });
  fail();
  assert.is(queue.hasWork, false);
  for (let attempt = 0; attempt < 5; attempt++) fail();
  const warning = queue.next()!;
  assert.equal([warning.type, warning.reason, warning.object.name], ["Warning", "ApplyFailed", "main"]);
  assert.match(warning.message, "cannot bind");
  queue.done(warning);
  send("POD.APPLIED", { pod: "a", planId: "p", mode: "reload" });
  assert.is(queue.next()?.reason, "Resolved");
});

test("a newly started pod whose HAProxy is unavailable is reported as faulty only after seven failed configuration updates", () => {
  const { faults, queue, send } = startLeader("slow", "crashed", "full");
  const fail = (pod, cause = "unavailable") => send("POD.FAILED", { pod, planId: "p", cause, message: "failed" });
  const faulty = () =>
    faults
      .list()
      .map(({ object }) => object)
      .sort();
  for (let attempt = 0; attempt < 6; attempt++) fail("slow");
  assert.equal([faulty(), queue.hasWork], [[], false]);
  fail("slow");
  send("POD.APPLIED", { pod: "crashed", planId: "p", mode: "reload" });
  fail("crashed");
  fail("full", "other");
  assert.equal(faulty(), ["Pod n/crashed", "Pod n/full", "Pod n/slow"]);
  send("PODS.CHANGED", { pods: [] });
  assert.equal(faulty(), []);
});

test("a check that could not run is a fault until a check gives a verdict", () => {
  const { store, send, reasons } = startLeader();
  store.render("p");
  send("CHECK.ERRORED", { planId: "p", message: "killed" });
  assert.equal(reasons(), ["Unproven"]);
  send("CHECK.COMPLETED", { planId: "p", passed: false, message: "[ALERT] no" });
  assert.equal(reasons(), ["HAProxyValidationFailed"]);
});

test("the leader's faults and warnings end with its term, and those of the process stay", () => {
  const { store, queue, send, reasons } = startLeader("a");
  store.render("p");
  store.check("p", false);
  const failures = [
    "RENDER.FAILED",
    "CHECK.ERRORED",
    "POD.FAILED",
    "STATUS.FAILED",
    "EVENTS.FAILED",
    "PUBLICATION.REJECTED",
    "PUBLICATION.FAILED",
    "LEASE.UNREACHABLE",
  ];
  for (const type of failures) send(type, { pod: "a", planId: "p", reason: "Forbidden", message: "failed" });
  assert.is(reasons().length, failures.length + 1);
  send("TERM.ENDED");
  send("STATUS.FAILED", { message: "a late response" });
  assert.equal(reasons(), ["LeaseUnreachable"]);
  send("TERM.BEGAN");
  assert.is(queue.hasWork, false);
});

test.run();
