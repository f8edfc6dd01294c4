import { test } from "uvu";
import * as assert from "uvu/assert";
import { EMPTY_PLAN_STATE } from "../../../../../machines/controller/plans/state.ts";
import { cause } from "../../../../../src/adapters/observe/live/page/statecharts/traces.js";
import { ChangeLog } from "../../../../../src/adapters/observe/index.ts";
import { describeReason, WORKER_BEHIND } from "../../../../../src/engine/plan/index.ts";

const REFUSED = "refused by HAProxy";

/** One pod, and a validated first render that it serves. An object's revision is the number of its render. */
function start() {
  const log = new ChangeLog({ now: () => 0, wallClock: () => 0 });
  const state = { ...EMPTY_PLAN_STATE, renders: [], pods: new Map([["pod", { id: "pod" }]]) };
  const newest = () => state.renders.at(-1);
  const site = {
    log,
    state,
    render: (names: string[], { reason = "resource_change", rejected = [], released = [], ...more } = {}) => {
      const seq = state.renders.length + 1;
      const render = { planId: `p${seq}`, seq, ...more };
      const objects = new Map(names.map((name) => [name.replace("-", ""), name.startsWith("-") ? "" : `${seq}`]));
      log.note({ type: "RECONCILE.TRIGGERED", reason }, `c${seq}`);
      log.renderStarted(`c${seq}`, []);
      log.renderEnded(
        { type: "PLAN.RENDERED", ...render },
        { objects: more.objects ?? objects, rejected: rejected.map((each) => ({ state: REFUSED, ...each })), released },
      );
      state.renders.push((state.released = render));
    },
    apply: (mode: string, reasons = []) => {
      const { planId, seq } = newest();
      log.applied({ pod: "pod", planId, mode, ok: true, reasons, tookMs: 1 });
      log.note({ type: "POD.APPLIED", pod: "pod", planId, mode }, `c${seq}`);
    },
    reject: () => {
      newest().verdict = { passed: false };
      log.note({ type: "PLAN.REJECTED", planId: newest().planId }, `c${newest().seq}`);
    },
    serve: () => {
      state.enforced = state.validated = newest();
      state.pods = new Map([["pod", { id: "pod", serving: newest().planId }]]);
      log.follow(state);
    },
    lines: () => {
      log.follow(state);
      return log
        .listChanges()
        .map((each) => [`${cause(each)}:`, each.state, ...each.modes, ...(each.isBatch ? ["(batch)"] : [])].join(" "));
    },
  };
  site.render([]);
  site.serve();
  return site;
}

test("a configuration that does not load has one line, which later changes leave as it is", () => {
  const { log, render, apply, serve, lines } = start();
  for (const id of ["a", "b"]) log.note({ type: "CONFIG.INVALID", generation: 2 }, id);
  render(["a"]);
  apply("runtime");
  serve();
  assert.equal(lines(), ["a: in force runtime", "new configuration: failed"]);
});

test("edits that share a pending reload keep their own modes", () => {
  const { render, apply, serve, lines } = start();
  for (const [name, mode] of Object.entries({ a: "scheduled", b: "scheduled", c: "runtime" })) {
    render([name]);
    apply("scheduled", mode === "runtime" ? [describeReason(WORKER_BEHIND)] : []);
  }
  assert.equal(lines(), ["c: deploying runtime", "b: deploying scheduled", "a: deploying scheduled"]);
  serve();
  assert.equal(lines(), ["c: in force runtime", "b: in force reload", "a: in force reload"]);
});

test("a render that was never sent takes the outcome of the one that includes it", () => {
  const { render, apply, serve, lines } = start();
  render(["a"]);
  render(["b"]);
  apply("reload");
  serve();
  assert.equal(lines(), ["b: in force reload (batch)", "a: in force reload (batch)"]);
});

test("a rejected batch blames no object until one is quarantined, even one that its line does not name", () => {
  const { render, apply, reject, serve, lines } = start();
  render(["a", "b", "c", "d", "e", "f", "g", "h"]);
  reject();
  assert.equal(lines(), [`a, b, c, d, e and 3 more: ${REFUSED} (batch)`]);
  const rejected = [
    { name: "b", revision: "2" },
    { name: "h", revision: "2", state: "failed" },
  ];
  render([], { rejected });
  apply("runtime");
  serve();
  assert.equal(lines(), ["a, c, d, e, f and 1 more: in force runtime", "h: failed", `b: ${REFUSED}`]);
});

test("the valid edit that replaces a rejected one of the same object is deployed", () => {
  const { render, apply, reject, serve, lines } = start();
  render(["a"]);
  render(["a"]);
  reject();
  render([], { rejected: [{ name: "a", revision: "3", served: "2" }] });
  apply("runtime");
  serve();
  assert.equal(lines(), [`a: ${REFUSED}`, "a: in force runtime"]);
});

test("no reload stays pending for an edit that a rejected one has replaced", () => {
  const { render, apply, serve, lines } = start();
  render(["a"]);
  apply("scheduled");
  render(["a"]);
  render([], { rejected: [{ name: "a", revision: "3", served: "1" }] });
  serve();
  assert.equal(lines(), [`a: ${REFUSED}`, "a: replaced by a newer one"]);
});

test("an edit of a quarantined object is rejected until the object is released", () => {
  const { render, apply, serve, lines } = start();
  render(["a"]);
  render([], { planId: "p1", rejected: [{ name: "a", revision: "2" }] });
  render([], { planId: "p1", rejected: [{ name: "a", revision: "4", isRetry: true }] });
  assert.equal(lines(), [`a: ${REFUSED}`, `a: ${REFUSED}`]);
  render([], { objects: new Map([["a", "4"]]), released: ["a"] });
  apply("runtime");
  serve();
  assert.equal(lines(), ["a: in force runtime", `a: ${REFUSED}`]);
});

test("an edit that replaces one whose reload is pending takes over that reload", () => {
  const { render, apply, serve, lines } = start();
  render(["a"]);
  apply("scheduled");
  render(["a"]);
  apply("scheduled", [describeReason(WORKER_BEHIND)]);
  serve();
  assert.equal(lines(), ["a: in force reload", "a: replaced by a newer one reload"]);
});

test("a rejected configuration stays rejected after its repair, and an edit in between is deployed", () => {
  const { render, apply, reject, serve, lines } = start();
  render([], { reason: "configuration" });
  reject();
  render(["a"]);
  reject();
  render([], { reason: "configuration" });
  apply("runtime");
  serve();
  assert.equal(lines(), [
    "new configuration: in force runtime",
    "a: in force runtime",
    `new configuration: ${REFUSED}`,
  ]);
});

test("an edit that no pod served before the next edit of its object is not called deployed", () => {
  const { render, serve, lines } = start();
  render(["a", "b"]);
  render(["-a"]);
  serve();
  assert.equal(lines(), ["a (deleted): in force", "b: in force", "a: replaced by a newer one"]);
});

test("a change is partly deployed only if a pod serves it, and a new term keeps earlier outcomes", () => {
  const { log, state, render, serve, lines } = start();
  render(["a"]);
  // The deployment has stopped waiting for a slow reload.
  state.deployment = { planId: "p2", progress: "somePods" };
  assert.equal(lines(), ["a: deploying"]);
  state.pods = new Map([["pod", { serving: "p1", error: {} }]]);
  assert.equal(lines(), ["a: not deployed"]);
  state.pods.set("other", { serving: "p2" });
  assert.equal(lines(), ["a: in force on some pods"]);
  serve();
  log.note({ type: "TERM.BEGAN" }, "term");
  Object.assign(state, EMPTY_PLAN_STATE);
  assert.equal(lines(), ["a: in force"]);
});

test.run();
