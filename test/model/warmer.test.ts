import { warmerMachine } from "../../machines/controller/warmer.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, whenever } from "./harness.ts";

modelTests({
  machine: warmerMachine,
  events: [
    { type: "RECONCILE.TRIGGERED", reason: "resource_change" },
    { type: "ITERATION.ACCEPTED", iteration: 2, version: "v2", generation: 2, planId: "p", driftIntervalMs: 60_000 },
    done("render", { planId: "p2", message: "" }),
    done("render", { planId: "", message: "the template failed" }),
    failed("render"),
  ],
  key: (context) => context,
  invariants: {
    "no change waits while idle": whenever("in idle", ({ after }) => !after.context.stale),
    "every failed render is reported": exactlyWhen("emits GRAPH.FAILED", anyOf("failed render", "done render planId=")),
  },
  scenarios: {
    "several changes during a cache-warming render cause only one more render": [
      ["RECONCILE.TRIGGERED", "rendering", "starts render"],
      ["RECONCILE.TRIGGERED", "rendering"],
      ["RECONCILE.TRIGGERED", "rendering"],
      [done("render", { planId: "p1" }), "rendering", "emits GRAPH.WARMED planId=p1", "starts render"],
      [failed("render"), "idle", "emits GRAPH.FAILED"],
    ],
    "an accepted configuration makes the waiting render unnecessary": [
      ["RECONCILE.TRIGGERED", "rendering", "starts render"],
      ["RECONCILE.TRIGGERED", "rendering"],
      ["ITERATION.ACCEPTED", "rendering"],
      [done("render", { planId: "", message: "the template failed" }), "idle", "emits GRAPH.FAILED"],
    ],
  },
});
