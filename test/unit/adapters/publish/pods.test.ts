import { test } from "uvu";
import * as assert from "uvu/assert";
import type { DeployedToPod } from "../../../../src/engine/config/index.ts";
import { fewReasons, PodTracker } from "../../../../src/adapters/publish/pods.ts";
import { startPlanStore } from "../../controller/validate/plan-store.ts";

const NOW = "2026-01-02T03:04:05.000Z";
const pod = (name: string, id = `uid-${name}@c-${name}`): { id: string; name: string } => ({ id, name });
const book = (...names: string[]): PodTracker => {
  const made = new PodTracker(() => NOW);
  made.admit(names.map((name) => pod(name)));
  made.list(names.map((name) => pod(name)));
  return made;
};
const nothing = (): undefined => undefined;
const silent = (): { applied: string; running: string } => ({ applied: "", running: "" });
const failing = (message: string) => () => ({ ...silent(), error: { message, count: 1, excused: 0, since: 0 } });
const entries = (from: PodTracker, published: readonly DeployedToPod[] = []): readonly DeployedToPod[] =>
  from.entries(published, silent, (planId) => (planId === "" ? undefined : `sum of ${planId}`));

test("after an HAProxy pod reloads, the HAProxyCfg status shows the pod's configuration ID, reload time and reload reasons", () => {
  const made = book("a");
  made.answered({ pod: pod("a").id, planId: "p1", mode: "reload", ok: true, reasons: ["section x changed"] });
  made.applied(pod("a").id, "p1", "reload");
  assert.equal(entries(made), [
    {
      podName: "a",
      podUID: "uid-a",
      podRuntimeID: "c-a",
      checksum: "sum of p1",
      appliedPlanID: "p1",
      mode: "reload",
      reasons: ["section x changed"],
      deployedAt: NOW,
      lastReloadAt: NOW,
      consecutiveErrors: 0,
    },
  ]);
});

test("the HAProxyCfg status shows a reload that an HAProxy pod started without a request from the controller", () => {
  const made = book("a");
  made.answered({ pod: pod("a").id, planId: "p1", mode: "runtime", ok: true, reasons: [] });
  made.applied(pod("a").id, "p1", "runtime");
  const own = { pod: pod("a").id, planId: "p1", isOwn: true };
  made.answered({ ...own, mode: "rejected", ok: false, reasons: ["refused"] });
  assert.equal(entries(made)[0]?.mode, "runtime");
  made.answered({ ...own, mode: "reload", ok: true, reasons: ["the worker was read back"] });
  made.applied(pod("a").id, "p1", "noop");
  const [entry] = entries(made);
  assert.equal([entry?.mode, entry?.reasons, entry?.lastReloadAt], ["reload", ["the worker was read back"], NOW]);
  assert.equal([entry?.appliedPlanID, entry?.deployedAt], ["p1", NOW]);
});

test("for a pod that awaits a reload, the HAProxyCfg status shows the IDs of both the received and the running configuration", () => {
  const made = book("a");
  made.applied(pod("a").id, "p2", "scheduled");
  const [entry] = made.entries([], () => ({ applied: "p2", running: "p1" }), nothing);
  assert.equal([entry?.appliedPlanID, entry?.runningPlanID, entry?.checksum], ["p2", "p1", undefined]);
});

test("an update that changes nothing on an HAProxy pod leaves the pod's entry in the HAProxyCfg status unchanged", () => {
  const made = book("a");
  made.answered({ pod: pod("a").id, planId: "p1", mode: "runtime", ok: true, reasons: ["why"] });
  made.applied(pod("a").id, "p1", "runtime");
  const before = entries(made);
  made.answered({ pod: pod("a").id, planId: "p1", mode: "noop", ok: true, reasons: [] });
  made.applied(pod("a").id, "p1", "noop");
  assert.equal(entries(made), before);
});

test("a new leader reports the same status for an up-to-date pod as the previous leader", () => {
  const former = book("a");
  former.answered({ pod: pod("a").id, planId: "p1", mode: "reload", ok: true, reasons: ["why"] });
  former.applied(pod("a").id, "p1", "reload");
  const published = entries(former);
  const next = book("a");
  next.begin();
  assert.equal(entries(next, published), published, "before it has heard anything");
  next.applied(pod("a").id, "p1", "noop");
  assert.equal(entries(next, published), published, "after it has looked");
  next.applied(pod("a").id, "p2", "noop");
  assert.equal(entries(next, published)[0]?.mode, "noop", "what another one brought there is not known");
});

test("the HAProxyCfg status counts an HAProxy pod's consecutive failed updates, and resets the count after a successful update", () => {
  const made = book("a");
  const store = startPlanStore(["a"]);
  const plans = () => ({ ...silent(), error: store.state().pods.get("n/a").error });
  store.clock.now = Date.parse(NOW);
  store.send("POD.FAILED", { pod: "a", message: "connection refused" });
  store.clock.now += 5_000;
  store.send("POD.FAILED", { pod: "a", message: "x".repeat(5_000) });
  const [failed] = made.entries([], plans, nothing);
  assert.is(failed?.consecutiveErrors, 2);
  assert.is(failed?.lastErrorAt, NOW);
  assert.is(failed?.lastError?.length, 1_024);
  made.applied(pod("a").id, "p1", "noop");
  store.send("POD.APPLIED", { pod: "a", planId: "p1" });
  const [well] = made.entries([failed], plans, nothing);
  assert.equal([well?.consecutiveErrors, well?.lastError, well?.lastErrorAt], [0, undefined, undefined]);
});

test("the HAProxyCfg status keeps listing an unreachable HAProxy pod until the pod is deleted", () => {
  const former = book("a", "b");
  former.applied(pod("a").id, "p1", "runtime");
  former.applied(pod("b").id, "p1", "runtime");
  const published = entries(former);
  const next = new PodTracker(() => NOW);
  next.admit([pod("a")]);
  next.list([pod("a"), pod("b")]);
  assert.equal(entries(next, published), published);
  next.list([pod("a")]);
  assert.equal(
    entries(next, published).map(({ podName }) => podName),
    ["a"],
  );
});

test("an HAProxy pod recreated under its old name does not inherit the old pod's errors in the HAProxyCfg status", () => {
  const former = book("a");
  const published = former.entries([], failing("refused"), nothing);
  for (const id of ["uid-2@c-a", "uid-a@c-2"]) {
    const next = new PodTracker(() => NOW);
    next.admit([pod("a", id)]);
    next.list([pod("a", id)]);
    assert.equal(
      entries(next, published).map(({ consecutiveErrors, lastError, mode }) => [consecutiveErrors, lastError, mode]),
      [[0, undefined, ""]],
    );
  }
});

test("an update result from a pod that the controller has not discovered adds no entry to the HAProxyCfg status", () => {
  const made = book("a");
  made.applied("stranger", "p", "runtime");
  assert.is(entries(made).length, 1);
  made.applied(pod("a").id, "p", "runtime");
  made.admit([]);
  made.admit([pod("a")]);
  assert.is(entries(made)[0]?.appliedPlanID, undefined, "it was away meanwhile");
});

test("the HAProxyCfg status shortens a pod's 20 reload reasons to seven, followed by 'and 13 more'", () => {
  assert.equal(fewReasons(["a"]), ["a"]);
  assert.is(fewReasons(Array.from({ length: 8 }, (_, index) => `r${index}`)).at(-1), "r7");
  const many = fewReasons(Array.from({ length: 20 }, (_, index) => `r${index}`));
  assert.is(many.length, 8);
  assert.is(many.at(-1), "and 13 more");
  assert.is(fewReasons(["x".repeat(600)])[0]?.length, 512);
});

test("the pod list in the HAProxyCfg status stays below 200 kB even if 200 HAProxy pods report long errors", () => {
  const names = Array.from({ length: 200 }, (_, index) => `pod-${index}`);
  const made = book(...names);
  for (const name of names) {
    const reasons = Array.from({ length: 8 }, () => "x".repeat(500));
    made.answered({ pod: pod(name).id, planId: "p", mode: "reload", ok: true, reasons });
    made.applied(pod(name).id, "p", "reload");
  }
  const all = made.entries([], failing("y".repeat(1_000)), () => "sum of p");
  assert.is(all.length, 200);
  assert.ok(Buffer.byteLength(JSON.stringify(all)) < 200_000);
});

test("with 200 HAProxy pods, the HAProxyCfg status shows only each pod's first reload reason and the number omitted", () => {
  const names = Array.from({ length: 200 }, (_, at) => `p${100 + at}`);
  const reasons = Array.from({ length: 8 }, (_, at) => `reason ${at} ${"x".repeat(200)}`);
  const of = (count: number): readonly DeployedToPod[] => {
    const made = book(...names.slice(0, count));
    for (const name of names.slice(0, count)) {
      made.answered({ pod: pod(name).id, planId: "p", mode: "reload", ok: true, reasons });
      made.applied(pod(name).id, "p", "reload");
    }
    return entries(made);
  };
  assert.equal(of(20)[0]?.reasons, reasons);
  assert.equal(of(200)[0]?.reasons, [reasons[0], "and 7 more"]);
  assert.ok(Buffer.byteLength(JSON.stringify(of(200))) <= 120_000);
});

test.run();
