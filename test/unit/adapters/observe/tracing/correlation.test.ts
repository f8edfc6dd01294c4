import { test } from "uvu";
import * as assert from "uvu/assert";
import { Correlator } from "../../../../../src/adapters/observe/index.ts";

const changed = () => ({ type: "RESOURCES.CHANGED", watch: "w", alias: "a", count: 1, revision: 1 }) as const;
const triggered = () => ({ type: "RECONCILE.TRIGGERED", reason: "resource_change" }) as const;
const rendered = (planId: string, seq: number) =>
  ({ type: "PLAN.RENDERED", planId, seq, iteration: 1, reasons: ["resource_change"] }) as const;

test("an internal event inherits the correlation id of the event that caused it, or else gets a new id", () => {
  const correlator = new Correlator("t");
  const first = changed();
  assert.is(correlator.note(first, undefined), "t-1");
  assert.is(correlator.note(triggered(), first), "t-1");
  assert.is(correlator.note(changed(), undefined), "t-2");
});

test("a render keeps the correlation id of the change that started it, even if more changes arrive meanwhile", () => {
  const correlator = new Correlator("t");
  const first = changed();
  const second = changed();
  correlator.note(first, undefined);
  correlator.note(triggered(), first);
  assert.equal(correlator.renderStarted(), { id: "t-1", merged: [] });
  correlator.note(second, undefined);
  correlator.note(triggered(), second);
  assert.is(correlator.note(rendered("p", 1), undefined), "t-1");
  assert.equal(correlator.renderStarted(), { id: "t-2", merged: [] });
});

test("internal events about validating and deploying a configuration get the correlation id of the render that produced it", () => {
  const correlator = new Correlator("t");
  const first = changed();
  correlator.note(first, undefined);
  correlator.note(triggered(), first);
  correlator.renderStarted();
  correlator.note(rendered("p", 1), undefined);
  const other = changed();
  correlator.note(other, undefined);
  const scheduled = { type: "DEPLOYMENT.SCHEDULED", deployment: 7, planId: "p", seq: 1, verify: false } as const;
  assert.is(correlator.note(scheduled, other), "t-1", "its own number says more than its cause");
  assert.is(correlator.note({ type: "POD.APPLIED", pod: "x", planId: "p", mode: "runtime" }, undefined), "t-1");
  assert.is(correlator.note({ type: "PLAN.PASSED", planId: "p" }, undefined), "t-1");
});

test("a pod's config update gets the correlation id of the deployed render, not of a later identical render", () => {
  const correlator = new Correlator("t");
  const { id } = correlator.renderStarted();
  correlator.note(rendered("p", 1), undefined);
  correlator.note({ type: "DEPLOYMENT.SCHEDULED", deployment: 1, planId: "p", seq: 1, verify: false }, undefined);
  correlator.renderStarted();
  correlator.note(rendered("p", 2), undefined);
  assert.is(correlator.note({ type: "POD.APPLIED", pod: "x", planId: "p", mode: "reload" }, undefined), id);
});

test("of 5,000 queued render requests, only the newest 512 keep their correlation ids", () => {
  const correlator = new Correlator("t");
  for (let number = 0; number < 5_000; number += 1) correlator.note(triggered(), undefined);
  const { id, merged } = correlator.renderStarted();
  assert.is(merged.length, 511);
  assert.is(id, "t-4489");
  assert.is(correlator.resolve(merged[0] ?? ""), id);
});

test.run();
