import { test } from "uvu";
import * as assert from "uvu/assert";
import { FaultReporter } from "../../../../src/controller/status/fault-reporter.ts";
import { FaultRegistry } from "../../../../src/observe/index.ts";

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
  const records = new FaultReporter({
    faults: new FaultRegistry(
      () => new Date(0),
      () => {},
    ),
    configName: "HAProxyTemplateConfig default/main",
    subject: () => ({ apiVersion: "v1", kind: "HAProxyTemplateConfig", name: "main", namespace: "default", uid: "u" }),
    observedGeneration: () => 1,
    isWatched: () => false,
  });
  const fail = () => records.note({ type: "POD.FAILED", pod: "a", planId: "p", message: "cannot bind" });
  fail();
  assert.is(records.eventQueue.hasWork, false);
  for (let attempt = 0; attempt < 5; attempt++) fail();
  const warning = records.eventQueue.next()!;
  assert.equal([warning.type, warning.reason, warning.object.name], ["Warning", "ApplyFailed", "main"]);
  assert.match(warning.message, "cannot bind");
  records.eventQueue.done(warning);
  records.note({ type: "POD.APPLIED", pod: "a", planId: "p", mode: "reload" });
  assert.is(records.eventQueue.next()?.reason, "Resolved");
});

test("a newly started pod whose HAProxy is unavailable is reported as faulty only after seven failed configuration updates", () => {
  const faults = new FaultRegistry(
    () => new Date(0),
    () => {},
  );
  const subject = () => ({
    apiVersion: "v1",
    kind: "HAProxyTemplateConfig",
    name: "main",
    namespace: "default",
    uid: "u",
  });
  const reporter = new FaultReporter({
    faults,
    configName: "main",
    subject,
    observedGeneration: () => 1,
    isWatched: () => false,
  });
  const fail = (pod, cause = "unavailable") =>
    reporter.note({ type: "POD.FAILED", pod, planId: "p", cause, message: "failed" });
  const faulty = () =>
    faults
      .list()
      .map(({ object }) => object)
      .sort();
  for (let attempt = 0; attempt < 6; attempt++) fail("slow");
  assert.equal([faulty(), reporter.eventQueue.hasWork], [[], false]);
  fail("slow");
  reporter.note({ type: "POD.APPLIED", pod: "crashed", planId: "p", mode: "reload" });
  fail("crashed");
  fail("full", "other");
  assert.equal(faulty(), ["Pod crashed", "Pod full", "Pod slow"]);
});

test.run();
