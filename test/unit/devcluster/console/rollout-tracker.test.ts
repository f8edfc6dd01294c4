import { test } from "uvu";
import * as assert from "uvu/assert";
import { RolloutTracker } from "../../../../src/devcluster/console/rollout-tracker.ts";
import { formatRollout } from "../../../../src/devcluster/console/reporter.ts";

test("a change counts as deployed when the last pod has its plan", () => {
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

test("a change during a deployment counts for the next plan", () => {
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

test("a superseded plan passes its changes and their times to the next plan", () => {
  const ledger = new RolloutTracker(2);
  ledger.changed("Service a", 0);
  ledger.applied({ pod: "1", plan: "p1", mode: "runtime" }, 5);
  ledger.changed("Service b", 6);
  ledger.applied({ pod: "1", plan: "p2", mode: "runtime" }, 9);
  const reached = ledger.applied({ pod: "2", plan: "p2", mode: "reload" }, 20)!;
  assert.equal([reached.objects, reached.tookMs, reached.mode], [["Service a", "Service b"], 20, "reload"]);
});

test("promotions, plans without a change and changes without effect are not reported", () => {
  const ledger = new RolloutTracker(1);
  assert.is(ledger.applied({ pod: "1", plan: "p1", mode: "reload" }, 5), undefined);
  ledger.changed("Pod a", 10);
  assert.is(ledger.applied({ pod: "1", plan: "p1", mode: "noop" }, 12), undefined);
  ledger.changed("Service b", 5_000);
  assert.equal(ledger.applied({ pod: "1", plan: "p2", mode: "runtime" }, 5_003)!.objects, ["Service b"]);
});

test("a configuration change counts for the first plan after its acceptance, however late", () => {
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

test("an in-flight plan of the previous configuration does not count for the new one, but its successor does", () => {
  const ledger = new RolloutTracker(1);
  ledger.configurationChanged("HAProxyTemplateConfig a", 0);
  ledger.changed("Route b", 1);
  ledger.configurationAccepted("p2", 10);
  assert.equal(ledger.applied({ pod: "1", plan: "p1", mode: "runtime" }, 12)!.objects, ["Route b"]);
  ledger.changed("Route c", 2_000);
  const overtaking = ledger.applied({ pod: "1", plan: "p3", mode: "reload" }, 2_005)!;
  assert.equal(overtaking.objects, ["HAProxyTemplateConfig a", "Route c"]);
});

test("a configuration change that alters no plan is reported once, on acceptance", () => {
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

test("a configuration change that alters no plan waits for a pod that lacks the current plan", () => {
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

test("an acceptance without a preceding change is not reported", () => {
  const ledger = new RolloutTracker(1);
  ledger.applied({ pod: "1", plan: "p1", mode: "reload" }, 0);
  assert.is(ledger.configurationAccepted("p1", 5), undefined);
});

test("a rejected configuration change is never reported as deployed", () => {
  const ledger = new RolloutTracker(1);
  ledger.configurationChanged("HAProxyTemplateConfig a", 0);
  ledger.configurationRejected();
  ledger.configurationChanged("HAProxyTemplateConfig a", 100);
  ledger.configurationAccepted("p1", 110);
  assert.is(ledger.applied({ pod: "1", plan: "p1", mode: "reload" }, 120)!.tookMs, 20);
});

test("a reload that one pod has deferred is reported ahead of one that another has finished", () => {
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
