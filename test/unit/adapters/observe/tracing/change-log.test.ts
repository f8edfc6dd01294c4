import { test } from "uvu";
import * as assert from "uvu/assert";
import type { BusEvent } from "../../../../../machines/controller/events.ts";
import { EMPTY_PLAN_STATE } from "../../../../../machines/controller/plans/state.ts";
import { ChangeLog, Commentator } from "../../../../../src/adapters/observe/index.ts";

function begin() {
  let now = 1_000;
  const ended = [];
  const traces = new ChangeLog({
    now: () => now,
    wallClock: () => 50_000 + now,
    onReconciled: (change, outcome) => ended.push({ ...change, outcome }),
  });
  const at = (time: number, id: string, event: BusEvent, names: string[] = []): void => {
    now = time;
    const taken = { objects: new Map(names.map((name) => [name, id])), rejected: [], released: [] };
    if (event.type === "PLAN.RENDERED" || event.type === "RENDER.FAILED") traces.renderEnded(event, taken);
    else traces.note(event, id);
  };
  /** Records a render from its trigger until its plan is released for deployment. */
  const render = (time: number, id: string, planId: string, seq: number): void => {
    at(time, id, { type: "RESOURCES.CHANGED", watch: "w", alias: "services", count: 2, revision: seq });
    at(time, id, { type: "RECONCILE.TRIGGERED", reason: "resource_change" });
    now = time + 1;
    traces.renderStarted(id, []);
    traces.renderMeasured({ cacheState: "warm", components: 9, executed: 1 });
    const reasons = ["resource_change"] as const;
    at(time + 4, id, { type: "PLAN.RENDERED", planId, seq, iteration: 1, reasons });
    at(time + 4, id, { type: "PLAN.RELEASED", planId, seq, iteration: 1, reasons });
  };
  const schedule = (time: number, id: string, planId: string, seq: number): void =>
    at(time, id, { type: "DEPLOYMENT.SCHEDULED", deployment: seq, planId, seq, verify: false });
  const complete = (time: number, id: string, planId: string, deployment: number, failed = 0): void =>
    at(time, id, {
      type: "DEPLOYMENT.COMPLETED",
      deployment,
      planId,
      total: 2,
      succeeded: 2 - failed,
      failed,
      pending: 0,
    });
  return {
    traces,
    ended,
    at,
    render,
    schedule,
    complete,
    trace: (id: string) => traces.list().find((one) => one.id === id),
  };
}

test("a reconciliation trace records render, validation and deployment times, and each HAProxy pod's result", () => {
  const { traces, ended, at, render, schedule, complete, trace } = begin();
  render(1_000, "c1", "p1", 1);
  schedule(1_006, "c1", "p1", 1);
  traces.applied({ pod: "a", planId: "p1", mode: "runtime", ok: true, reasons: [], tookMs: 5 });
  at(1_012, "c1", { type: "POD.APPLIED", pod: "a", planId: "p1", mode: "runtime" });
  at(1_013, "c1", { type: "POD.APPLIED", pod: "b", planId: "p1", mode: "noop" });
  complete(1_013, "c1", "p1", 1);
  at(1_200, "c1", { type: "PLAN.PASSED", planId: "p1" });
  const { pods, key: _key, state: _state, ...told } = trace("c1")!;
  assert.equal(told, {
    id: "c1",
    at: 51_000,
    isBatch: false,
    isRollback: false,
    modes: ["runtime"],
    unnamed: 0,
    reasons: ["resource_change"],
    changes: { services: 2 },
    objects: [],
    merged: 0,
    renderBeganMs: 1,
    renderedMs: 4,
    releasedMs: 4,
    judgedMs: 200,
    passed: true,
    scheduledMs: 6,
    completedMs: 13,
    seq: 1,
    planId: "p1",
    deployment: 1,
    figures: { cacheState: "warm", components: 9, executed: 1 },
  });
  assert.equal(
    pods.map(({ pod, mode, tookMs, atMs }) => ({ pod, mode, tookMs, atMs })),
    [
      { pod: "a", mode: "runtime", tookMs: 5, atMs: 12 },
      { pod: "b", mode: "noop", tookMs: undefined, atMs: 13 },
    ],
  );
  assert.equal(
    ended.map(({ id, outcome }) => `${id} ${outcome}`),
    ["c1 in force"],
  );
});

test("each reconciliation trace ends with exactly one outcome, such as deployed, superseded or rejected by HAProxy", () => {
  const { ended, at, render, schedule, complete } = begin();
  render(1_000, "c1", "p1", 1);
  schedule(1_005, "c1", "p1", 1);
  render(1_006, "c2", "p2", 2);
  render(1_012, "c3", "p3", 3);
  complete(1_020, "c1", "p1", 1, 1);
  schedule(1_020, "c3", "p3", 3);
  complete(1_030, "c3", "p3", 3);
  render(1_040, "c4", "p3", 4);
  at(1_050, "c3", { type: "PLAN.REJECTED", planId: "p3", iteration: 1, message: "no" });
  render(1_060, "c5", "p5", 5);
  at(1_070, "c5", { type: "PLAN.REJECTED", planId: "p5", iteration: 1, message: "no" });
  assert.equal(
    ended.map(({ id, outcome }) => `${id} ${outcome}`),
    [
      "c1 in force on some pods",
      "c2 replaced by a newer one",
      "c3 in force",
      "c4 nothing to deploy",
      "c5 refused by HAProxy",
    ],
  );
});

test("polling returns the records that have changed since the last poll", () => {
  const { traces, at, render } = begin();
  for (let number = 1; number <= 3; number += 1) render(1_000 + number * 10, `c${number}`, `p${number}`, number);
  const ids = (after?: number): string[] => traces.list(after).map(({ id }) => id);
  assert.equal(ids(), ["c3", "c2", "c1"]);
  const seen = traces.revision;
  assert.equal(ids(seen), []);
  at(1_100, "c2", { type: "PLAN.PASSED", planId: "p2" });
  assert.equal(ids(seen), ["c2"]);
});

test("each reconciliation is logged as one line with its outcome and timings, but without HAProxy's error text", () => {
  const { ended, at, render, schedule, complete } = begin();
  render(1_000, "c1", "p1".repeat(10), 1);
  schedule(1_006, "c1", "p1".repeat(10), 1);
  complete(1_013, "c1", "p1".repeat(10), 1);
  render(1_100, "c2", "p2", 2);
  at(1_110, "c2", { type: "PLAN.REJECTED", planId: "p2", iteration: 1, message: "secret words" });
  const lines: [string, Record<string, unknown>, string][] = [];
  const keep =
    (level: string) =>
    (fields: object, message: string): void =>
      void lines.push([level, fields as Record<string, unknown>, message]);
  const commentator = new Commentator({ debug: keep("debug"), info: keep("info"), warn: keep("warn") });
  for (const trace of ended) commentator.ended(trace, trace.outcome);
  assert.equal(
    lines.map(([level, { outcome, correlation_id: id }, message]) => [level, message, id, outcome]),
    [
      ["info", "Reconciliation", "c1", "in force"],
      ["warn", "Reconciliation", "c2", "refused by HAProxy"],
    ],
  );
  const [, fields] = lines[0]!;
  assert.is(fields["plan"], "p1p1p1p1p1p1");
  const spans = ["wait_ms", "render_ms", "held_ms", "queue_ms", "deploy_ms", "total_ms"];
  assert.equal(
    spans.map((key) => fields[key]),
    [1, 3, 0, 2, 7, 13],
  );
  assert.not.match(JSON.stringify(lines), "secret words");
});

function withChanges() {
  const site = begin();
  let seq = 0;
  /** Renders and deploys to one pod. Without a plan, the render fails. */
  const run = (id: string, alias: string, planId: string | undefined, mode = "runtime"): void => {
    const time = 1_000 * ++seq;
    const reason = alias === "" ? "drift_prevention" : "resource_change";
    if (alias !== "") site.at(time, id, { type: "RESOURCES.CHANGED", watch: "w", alias, count: 1, revision: seq });
    site.at(time, id, { type: "RECONCILE.TRIGGERED", reason });
    site.traces.renderStarted(id, []);
    if (planId === undefined) return site.at(time, id, { type: "RENDER.FAILED" }, alias === "" ? [] : [alias]);
    site.at(time, id, { type: "PLAN.RENDERED", planId, seq, iteration: 1, reasons: [reason] });
    site.schedule(time, id, planId, seq);
    site.at(time, id, { type: "POD.APPLIED", pod: "a", planId, mode });
    site.complete(time, id, planId, seq);
    const render = { planId, seq };
    site.traces.follow({ ...EMPTY_PLAN_STATE, renders: [render], validated: render, enforced: render });
  };
  return { ...site, run, listed: () => site.traces.listChanges().map(({ id }) => id) };
}

test("a change outlasts any number of empty drift checks, and a drift check that repairs a pod is a change", () => {
  const { run, listed, traces } = withChanges();
  run("edit", "ingresses", "p1");
  run("unrelated", "services", "p1", "noop");
  run("repair", "", "p1", "reload");
  for (let minute = 0; minute < 200; minute++) run(`check-${minute}`, "", "p1", "noop");
  assert.equal(listed(), ["repair", "edit"]);
  assert.equal(
    traces.list().map(({ id }) => id),
    ["check-199", "repair", "unrelated", "edit"],
  );
});

test("busy endpoints do not push an edit of a route out of the recent changes", () => {
  const { run, listed } = withChanges();
  run("edit", "ingresses", "p");
  for (let n = 0; n < 200; n++) run(`pods-${n}`, "endpoints", `p${n}`);
  assert.equal([listed().length, listed()[0], listed().at(-1)], [90, "pods-199", "edit"]);
});

test("a failed render is one change however often it is retried, and so is its repair", () => {
  const { run, listed } = withChanges();
  run("first", "ingresses", "p1");
  run("break", "ingresses", undefined);
  run("retry", "", undefined);
  run("undo", "ingresses", "p1", "noop");
  assert.equal(listed(), ["undo", "break", "first"]);
});

test.run();
