import { reconcilerMachine } from "../../machines/controller/reconciler.ts";
import { exactlyWhen, modelTests, not, whenever } from "./harness.ts";

const rendered = (renderAgainInMs: number) => ({ type: "PLAN.RENDERED", renderAgainInMs });
const TIME_PASSED = "emits RECONCILE.TRIGGERED reason=time_passed";

modelTests({
  machine: reconcilerMachine,
  input: { iteration: 3, watches: ["w1"] },
  events: [
    { type: "RESOURCES.CHANGED", watch: "w1", alias: "things", count: 1, revision: 2 },
    { type: "RESOURCES.CHANGED", watch: "other", alias: "things", count: 1, revision: 2 },
    { type: "WATCH.SYNCED", watch: "w1", alias: "things" },
    { type: "WATCH.SYNCED", watch: "other", alias: "things" },
    { type: "WATCH.RECOVERED", watch: "w1" },
    { type: "WATCH.RECOVERED", watch: "other" },
    { type: "WATCH.PROGRESSED", watch: "w1" },
    { type: "WATCH.PROGRESSED", watch: "other" },
    { type: "PODS.CHANGED", pods: [] },
    { type: "TERM.BEGAN", epoch: 4 },
    { type: "DRIFT.FIRED" },
    { type: "VALIDATORS.RECOVERED" },
    { type: "QUARANTINE.CHANGED" },
    { type: "HTTP.CHANGED" },
    { type: "PLAN.RENDERED" },
    rendered(5_000),
    { type: "RENDER.FAILED" },
    { type: "RENDER.FAILED", renderAgainInMs: 5_000 },
    { type: "xstate.after.nextTime.reconciler.watching.timed" },
  ],
  invariants: {
    "a new configuration is rendered once at the start": exactlyWhen(
      "on xstate.init",
      "emits RECONCILE.TRIGGERED reason=configuration",
    ),
    "other configurations' watches are ignored": whenever("on watch=other", not("emits")),
  },
  scenarios: {
    "the latest render decides when a time triggers the next one": [
      [rendered(5_000), "watching.timed"],
      [4_000, "watching.timed"],
      [rendered(3_000), "watching.timed"],
      [2_999, "watching.timed"],
      [1, "watching.untimed", TIME_PASSED],
      [rendered(3_000), "watching.timed"],
      ["PLAN.RENDERED", "watching.untimed"],
    ],
    "a failed render can start the timer, but does not stop it": [
      [{ type: "RENDER.FAILED", renderAgainInMs: 5_000 }, "watching.timed"],
      ["RENDER.FAILED", "watching.timed"],
      [5_000, "watching.untimed", TIME_PASSED],
    ],
    "resource, pod, HTTP content, leadership and drift events each trigger a render that names its reason": [
      [
        { type: "RESOURCES.CHANGED", watch: "w1" },
        "watching.untimed",
        "emits RECONCILE.TRIGGERED reason=resource_change",
      ],
      [{ type: "WATCH.SYNCED", watch: "w1" }, "watching.untimed", "emits RECONCILE.TRIGGERED reason=resync"],
      [{ type: "WATCH.RECOVERED", watch: "w1" }, "watching.untimed", "emits RECONCILE.TRIGGERED reason=resync"],
      [{ type: "WATCH.PROGRESSED", watch: "w1" }, "watching.untimed", "emits RECONCILE.TRIGGERED reason=resync"],
      ["PODS.CHANGED", "watching.untimed", "emits RECONCILE.TRIGGERED reason=pods_changed"],
      ["HTTP.CHANGED", "watching.untimed", "emits RECONCILE.TRIGGERED reason=http_content"],
      ["QUARANTINE.CHANGED", "watching.untimed", "emits RECONCILE.TRIGGERED reason=resource_change"],
      ["VALIDATORS.RECOVERED", "watching.untimed", "emits RECONCILE.TRIGGERED reason=resync"],
      ["TERM.BEGAN", "watching.untimed", "emits RECONCILE.TRIGGERED reason=became_leader"],
      ["DRIFT.FIRED", "watching.untimed", "emits RECONCILE.TRIGGERED reason=drift_prevention"],
    ],
  },
});
