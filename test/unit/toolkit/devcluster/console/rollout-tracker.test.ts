import { test } from "uvu";
import * as assert from "uvu/assert";
import { RolloutTracker } from "../../../../../src/toolkit/devcluster/console/rollout-tracker.ts";
import { formatRollout } from "../../../../../src/toolkit/devcluster/console/reporter.ts";

test("haptic dev reports a change as deployed, with its duration, only when all HAProxy pods have applied it", () => {
  const ledger = new RolloutTracker(2);
  ledger.changed("Ingress a/x", 1_000);
  ledger.changed("Ingress a/x", 1_001);
  ledger.changed("Service a/y", 1_002);
  assert.is(ledger.applied({ pod: "1", plan: "p1", mode: "runtime" }, 1_010), undefined);
  assert.equal(ledger.applied({ pod: "2", plan: "p1", mode: "runtime" }, 1_015), {
    objects: ["Ingress a/x", "Service a/y"],
    tookMs: 15,
    mode: "runtime",
    pods: 2,
  });
});

test("haptic dev reports a Service edited during a config rollout as deployed only after the next rollout", () => {
  const ledger = new RolloutTracker(2);
  ledger.changed("Service a", 0);
  ledger.applied({ pod: "1", plan: "p1", mode: "runtime" }, 5);
  ledger.changed("Service b", 6);
  assert.equal(ledger.applied({ pod: "2", plan: "p1", mode: "runtime" }, 8)!.objects, ["Service a"]);
  ledger.applied({ pod: "1", plan: "p2", mode: "runtime" }, 9);
  assert.equal(ledger.applied({ pod: "2", plan: "p2", mode: "runtime" }, 10), {
    objects: ["Service b"],
    tookMs: 4,
    mode: "runtime",
    pods: 2,
  });
});

test("if a newer config rollout overtakes an unfinished one, haptic dev reports the changes of both together", () => {
  const ledger = new RolloutTracker(2);
  ledger.changed("Service a", 0);
  ledger.applied({ pod: "1", plan: "p1", mode: "runtime" }, 5);
  ledger.changed("Service b", 6);
  ledger.applied({ pod: "1", plan: "p2", mode: "runtime" }, 9);
  const reached = ledger.applied({ pod: "2", plan: "p2", mode: "reload" }, 20)!;
  assert.equal([reached.objects, reached.tookMs, reached.mode], [["Service a", "Service b"], 20, "reload"]);
});

test("haptic dev reports a deployment only for object changes that led to an update of HAProxy", () => {
  const ledger = new RolloutTracker(1);
  assert.is(ledger.applied({ pod: "1", plan: "p1", mode: "reload" }, 5), undefined);
  ledger.changed("Pod a", 10);
  assert.is(ledger.applied({ pod: "1", plan: "p1", mode: "noop" }, 12), undefined);
  ledger.changed("Service b", 5_000);
  assert.equal(ledger.applied({ pod: "1", plan: "p2", mode: "runtime" }, 5_003)!.objects, ["Service b"]);
});

test("haptic dev reports a template edit as deployed only after the new templates are validated and HAProxy has their output", () => {
  const ledger = new RolloutTracker(1);
  ledger.configurationChanged("HAProxyTemplateConfig a", 0);
  ledger.changed("Route b", 1);
  assert.equal(ledger.applied({ pod: "1", plan: "p1", mode: "runtime" }, 4)!.objects, ["Route b"]);
  ledger.configurationAccepted("p2", 3_000);
  ledger.changed("Route c", 3_001);
  assert.equal(ledger.applied({ pod: "1", plan: "p2", mode: "reload" }, 3_010), {
    objects: ["HAProxyTemplateConfig a", "Route c"],
    tookMs: 3_010,
    mode: "reload",
    pods: 1,
  });
});

test("haptic dev does not report a template edit as deployed when a pod applies output of the old templates", () => {
  const ledger = new RolloutTracker(1);
  ledger.configurationChanged("HAProxyTemplateConfig a", 0);
  ledger.changed("Route b", 1);
  ledger.configurationAccepted("p2", 10);
  assert.equal(ledger.applied({ pod: "1", plan: "p1", mode: "runtime" }, 12)!.objects, ["Route b"]);
  ledger.changed("Route c", 2_000);
  const overtaking = ledger.applied({ pod: "1", plan: "p3", mode: "reload" }, 2_005)!;
  assert.equal(overtaking.objects, ["HAProxyTemplateConfig a", "Route c"]);
});

test("if a template edit does not change the rendered files, haptic dev reports the edit as deployed with 'no reload'", () => {
  const ledger = new RolloutTracker(2);
  ledger.applied({ pod: "1", plan: "p1", mode: "reload" }, 0);
  ledger.applied({ pod: "2", plan: "p1", mode: "reload" }, 1);
  ledger.configurationChanged("HAProxyTemplateConfig a", 100);
  const reached = ledger.configurationAccepted("p1", 130)!;
  assert.equal(reached, { objects: ["HAProxyTemplateConfig a"], tookMs: 30, mode: "noop", pods: 2 });
  assert.match(formatRollout(reached), /deployed on 2 pods after 30 ms, no reload$/);
  ledger.changed("Route b", 30_000);
  ledger.applied({ pod: "1", plan: "p2", mode: "runtime" }, 30_002);
  assert.equal(ledger.applied({ pod: "2", plan: "p2", mode: "runtime" }, 30_003)!.objects, ["Route b"]);
});

test("haptic dev waits for a running rollout to finish before reporting a template edit that changes no rendered file", () => {
  const ledger = new RolloutTracker(2);
  ledger.changed("Route b", 0);
  ledger.applied({ pod: "1", plan: "p1", mode: "runtime" }, 2);
  ledger.configurationChanged("HAProxyTemplateConfig a", 3);
  assert.is(ledger.configurationAccepted("p1", 4), undefined);
  assert.equal(ledger.applied({ pod: "2", plan: "p1", mode: "runtime" }, 9)!.objects, [
    "Route b",
    "HAProxyTemplateConfig a",
  ]);
});

test("haptic dev reports no deployment when the controller accepts an unedited HAProxyTemplateConfig", () => {
  const ledger = new RolloutTracker(1);
  ledger.applied({ pod: "1", plan: "p1", mode: "reload" }, 0);
  assert.is(ledger.configurationAccepted("p1", 5), undefined);
});

test("haptic dev measures deployment time from the valid template edit, not from an earlier rejected edit", () => {
  const ledger = new RolloutTracker(1);
  ledger.configurationChanged("HAProxyTemplateConfig a", 0);
  ledger.configurationRejected();
  ledger.configurationChanged("HAProxyTemplateConfig a", 100);
  ledger.configurationAccepted("p1", 110);
  assert.is(ledger.applied({ pod: "1", plan: "p1", mode: "reload" }, 120)!.tookMs, 20);
});

test("haptic dev reports a pending reload if one HAProxy pod has deferred it, even if another has reloaded", () => {
  const ledger = new RolloutTracker(2);
  ledger.changed("Service a", 0);
  ledger.applied({ pod: "1", plan: "p1", mode: "scheduled" }, 5);
  const reached = ledger.applied({ pod: "2", plan: "p1", mode: "reload" }, 6)!;
  assert.is(reached.mode, "scheduled");
  assert.match(
    formatRollout(reached),
    /^Service a: deployed on 2 pods after 6\.0 ms, except for anything that needs the pending reload$/,
  );
});

test.run();
