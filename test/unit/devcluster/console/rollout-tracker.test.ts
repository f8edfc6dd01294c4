import { test } from "uvu";
import * as assert from "uvu/assert";
import { RolloutTracker } from "../../../../src/devcluster/console/rollout-tracker.ts";
import { formatRollout } from "../../../../src/devcluster/console/reporter.ts";

test("a change is reported as deployed, with its duration, only when the last pod has applied it", () => {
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

test("a change made during a rollout is reported with the next rollout", () => {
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

test("the changes of a superseded rollout are reported with the next one, timed from the earliest change", () => {
  const ledger = new RolloutTracker(2);
  ledger.changed("Service a", 0);
  ledger.applied({ pod: "1", plan: "p1", mode: "runtime" }, 5);
  ledger.changed("Service b", 6);
  ledger.applied({ pod: "1", plan: "p2", mode: "runtime" }, 9);
  const reached = ledger.applied({ pod: "2", plan: "p2", mode: "reload" }, 20)!;
  assert.equal([reached.objects, reached.tookMs, reached.mode], [["Service a", "Service b"], 20, "reload"]);
});

test("no rollout is reported for a no-op apply, an apply without a change, or a change without effect", () => {
  const ledger = new RolloutTracker(1);
  assert.is(ledger.applied({ pod: "1", plan: "p1", mode: "reload" }, 5), undefined);
  ledger.changed("Pod a", 10);
  assert.is(ledger.applied({ pod: "1", plan: "p1", mode: "noop" }, 12), undefined);
  ledger.changed("Service b", 5_000);
  assert.equal(ledger.applied({ pod: "1", plan: "p2", mode: "runtime" }, 5_003)!.objects, ["Service b"]);
});

test("a configuration change is reported with the first rollout after its acceptance, however late", () => {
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

test("a configuration change is not reported with a rollout of the old configuration, but with the next one", () => {
  const ledger = new RolloutTracker(1);
  ledger.configurationChanged("HAProxyTemplateConfig a", 0);
  ledger.changed("Route b", 1);
  ledger.configurationAccepted("p2", 10);
  assert.equal(ledger.applied({ pod: "1", plan: "p1", mode: "runtime" }, 12)!.objects, ["Route b"]);
  ledger.changed("Route c", 2_000);
  const overtaking = ledger.applied({ pod: "1", plan: "p3", mode: "reload" }, 2_005)!;
  assert.equal(overtaking.objects, ["HAProxyTemplateConfig a", "Route c"]);
});

test("a configuration change with unchanged output is reported as deployed once, when it is accepted", () => {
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

test("a configuration change with unchanged output is reported only when the running rollout has finished", () => {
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

test("accepting a configuration that was not edited reports no rollout", () => {
  const ledger = new RolloutTracker(1);
  ledger.applied({ pod: "1", plan: "p1", mode: "reload" }, 0);
  assert.is(ledger.configurationAccepted("p1", 5), undefined);
});

test("a rollout's duration runs from the accepted configuration change, not from an earlier rejected one", () => {
  const ledger = new RolloutTracker(1);
  ledger.configurationChanged("HAProxyTemplateConfig a", 0);
  ledger.configurationRejected();
  ledger.configurationChanged("HAProxyTemplateConfig a", 100);
  ledger.configurationAccepted("p1", 110);
  assert.is(ledger.applied({ pod: "1", plan: "p1", mode: "reload" }, 120)!.tookMs, 20);
});

test("a rollout is reported with a pending reload if one pod deferred it, even if another has reloaded", () => {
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
