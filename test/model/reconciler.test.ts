import { reconcilerMachine } from "../../machines/controller/reconciler.ts";
import { exactlyWhen, modelTests, not, whenever } from "./harness.ts";

modelTests({
  machine: reconcilerMachine,
  input: { iteration: 3, watches: ["w1"] },
  events: [
    { type: "RESOURCES.CHANGED", watch: "w1", alias: "things", count: 1, revision: 2 },
    { type: "RESOURCES.CHANGED", watch: "other", alias: "things", count: 1, revision: 2 },
    { type: "WATCH.SYNCED", watch: "w1", alias: "things" },
    { type: "WATCH.SYNCED", watch: "other", alias: "things" },
    { type: "PODS.CHANGED", pods: [] },
    { type: "TERM.BEGAN", epoch: 4 },
    { type: "DRIFT.FIRED" },
    { type: "VALIDATORS.RECOVERED" },
    { type: "QUARANTINE.CHANGED" },
    { type: "HTTP.CHANGED" },
  ],
  invariants: {
    "a new configuration is rendered once at the start": exactlyWhen(
      "on xstate.init",
      "emits RECONCILE.TRIGGERED reason=configuration",
    ),
    "other configurations' watches are ignored": whenever("on watch=other", not("emits")),
  },
  scenarios: {
    "resource, pod, HTTP content, leadership and drift events each trigger a render that names its reason": [
      [{ type: "RESOURCES.CHANGED", watch: "w1" }, "watching", "emits RECONCILE.TRIGGERED reason=resource_change"],
      [{ type: "WATCH.SYNCED", watch: "w1" }, "watching", "emits RECONCILE.TRIGGERED reason=resync"],
      ["PODS.CHANGED", "watching", "emits RECONCILE.TRIGGERED reason=pods_changed"],
      ["HTTP.CHANGED", "watching", "emits RECONCILE.TRIGGERED reason=http_content"],
      ["QUARANTINE.CHANGED", "watching", "emits RECONCILE.TRIGGERED reason=resource_change"],
      ["VALIDATORS.RECOVERED", "watching", "emits RECONCILE.TRIGGERED reason=resync"],
      ["TERM.BEGAN", "watching", "emits RECONCILE.TRIGGERED reason=became_leader"],
      ["DRIFT.FIRED", "watching", "emits RECONCILE.TRIGGERED reason=drift_prevention"],
    ],
  },
});
