import { test } from "uvu";
import * as assert from "uvu/assert";
import type { BusEvent } from "../../../../machines/controller/events.ts";
import {
  conditionDiffers,
  conditionStatus,
  INITIAL_CONFIG_STATE,
  noteEvent,
  verdictOf,
  withPlans,
} from "../../../../src/controller/faults/condition.ts";
import type { ConditionState } from "../../../../src/controller/faults/condition.ts";
import type { HAProxyTemplateConfig } from "../../../../src/engine/config/index.ts";
import { startPlanStore } from "../validate/plan-store.ts";

const NOW = "2026-01-02T03:04:05.000Z";
const accepted: BusEvent = {
  type: "ITERATION.ACCEPTED",
  iteration: 1,
  version: "v",
  generation: 3,
  planId: "p",
  driftIntervalMs: 1,
};
const conditionState = (...events: BusEvent[]): ConditionState =>
  withPlans(events.reduce(noteEvent, INITIAL_CONFIG_STATE), startPlanStore().state());
const config = (status?: unknown): HAProxyTemplateConfig =>
  ({
    apiVersion: "haproxy-haptic.org/v1alpha1",
    kind: "HAProxyTemplateConfig",
    metadata: { name: "a", namespace: "d", generation: 3 },
    spec: {},
    ...(status !== undefined && { status }),
  }) as unknown as HAProxyTemplateConfig;

test("an HAProxyTemplateConfig gets no status condition before its first validation has finished", () => {
  assert.is(verdictOf(conditionState()), undefined);
  assert.is(conditionDiffers(conditionState(), config()), false);
});

test("a valid HAProxyTemplateConfig gets a status condition with the reason ValidationSucceeded", () => {
  const status = conditionStatus(conditionState(accepted), config(), NOW);
  assert.is(conditionDiffers(conditionState(accepted), config()), true);
  assert.is(conditionDiffers(conditionState(accepted), config(status)), false);
  assert.is(verdictOf(conditionState(accepted))?.reason, "ValidationSucceeded");
});

test("an HAProxyTemplateConfig whose output HAProxy rejects lists the [ALERT] lines in status.validationErrors", () => {
  const refused: BusEvent = {
    type: "ITERATION.REJECTED",
    version: "v",
    generation: 4,
    reason: "HAProxyValidationFailed",
    message: "[ALERT] no\n\n[ALERT] other",
  };
  const status = conditionStatus(conditionState(accepted, refused), config(), NOW) as {
    validationErrors: string[];
    observedGeneration: number;
  };
  assert.equal(status.validationErrors, ["[ALERT] no", "[ALERT] other"]);
  assert.is(status.observedGeneration, 4);
  const later = conditionStatus(
    conditionState(accepted, refused, { ...refused, message: "[ALERT] third" }),
    config(status),
    "2027-01-01T00:00:00.000Z",
  ) as {
    conditions: { lastTransitionTime: string; message: string }[];
  };
  assert.is(later.conditions[0]?.lastTransitionTime, NOW);
  assert.is(later.conditions[0]?.message, "[ALERT] third");
});

test("after a template error, an HAProxyTemplateConfig's status condition is False until a rendered haproxy.cfg passes validation", () => {
  const failed = conditionState(accepted, { type: "RENDER.FAILED", iteration: 1, message: "bad object" });
  assert.equal(verdictOf(failed), { status: "False", reason: "ConfigInvalid", message: "bad object" });
  const store = startPlanStore();
  store.render("q");
  store.check("q", false);
  const rendered = noteEvent(failed, { type: "PLAN.RENDERED", planId: "q", seq: 2, iteration: 1, reasons: [] });
  const refused = withPlans(rendered, store.state());
  assert.equal(verdictOf(refused), { status: "False", reason: "HAProxyValidationFailed", message: "[ALERT] no" });
  const edited = noteEvent(rendered, { ...accepted, iteration: 2 });
  assert.is(verdictOf(withPlans(edited, store.state()))?.status, "True", "the rejection is of the previous templates");
  store.accept("r");
  assert.is(verdictOf(withPlans(rendered, store.state()))?.status, "True");
});

test("a new leader keeps its predecessor's error in the status until its own first render has passed", () => {
  const failed = conditionState(accepted, { type: "RENDER.FAILED", iteration: 1, message: "bad object" });
  const live = config(conditionStatus(failed, config(), NOW));
  const next = noteEvent(failed, { type: "TERM.ENDED" });
  const store = startPlanStore();
  assert.is(conditionDiffers(withPlans(next, store.state()), live), false);
  store.accept("p");
  assert.is(conditionDiffers(withPlans(next, store.state()), live), true);
});

test("while an HAProxyTemplateConfig waits for a template library, its status says that the last good configuration is in use", () => {
  const held = conditionState(accepted, { type: "CONFIG.HELD", generation: 5, message: "library at 1" });
  assert.match(verdictOf(held)?.message ?? "", /last-good.*library at 1/);
  assert.is(held.generation, 5);
});

test("during a controller upgrade, the new controller marks an invalid HAProxyTemplateConfig Stalled, and the old marks it Reconciling", () => {
  const invalid = { type: "CONFIG.INVALID", generation: 4, message: "typo" };
  const annotated = (status) => ({
    ...config(status),
    metadata: { annotations: { "haproxy-haptic.org/controller-revision": "new" } },
  });
  const cases = [
    [[invalid], "new", ["Stalled"]],
    [[invalid], "", ["Stalled"]],
    [[invalid], "old", ["Reconciling"]],
    [[{ ...invalid, type: "CONFIG.HELD" }], "new", ["Reconciling"]],
    [[invalid, accepted, { type: "RENDER.FAILED", iteration: 1, message: "bad object" }], "new", ["Reconciling"]],
    [[invalid, accepted], "new", []],
  ];
  for (const [events, revision, expected] of cases) {
    const status = conditionStatus(conditionState(...events), annotated(), NOW, revision);
    assert.equal(
      status.conditions.slice(1).map(({ type, status: value }) => value === "True" && type),
      expected,
    );
    assert.is(conditionDiffers(conditionState(...events), annotated(status), revision), false);
  }
  const byOldController = conditionStatus(conditionState(invalid), annotated(), NOW, "old");
  assert.is(conditionDiffers(conditionState(invalid), annotated(byOldController), "new"), true);
});

test("Deployed is false while changes wait for a watch or a validator, and Validated stays true", () => {
  const rollout = { status: "True", reason: "Deployed", message: "" };
  const after = (...events) =>
    conditionStatus({ ...conditionState(accepted, ...events), rollout }, config(), NOW).conditions.map(
      ({ status, reason }) => `${status}/${reason}`,
    );
  for (const pause of [
    { type: "RENDER.DEFERRED" },
    { type: "RENDER.FAILED", cause: "validatorUnavailable", message: "down" },
  ]) {
    assert.equal(after(pause), ["True/ValidationSucceeded", "False/DeploymentsPaused"]);
    assert.equal(after(pause, { type: "PLAN.RENDERED" }), ["True/ValidationSucceeded", "True/Deployed"]);
  }
});

test.run();
