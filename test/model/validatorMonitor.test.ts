import { validatorMonitorMachine } from "../../machines/controller/validatorMonitor.ts";
import { done, failed, modelTests, whenever } from "./harness.ts";

modelTests({
  machine: validatorMonitorMachine,
  input: { wasInterrupted: () => true },
  variants: { outage: {}, "other failure": { input: { wasInterrupted: () => false } } },
  key: ({ isRenderWaitingForValidators }) => isRenderWaitingForValidators,
  events: [
    ...["none", "reachable", "unreachable"].map((health) => done("probe", health)),
    failed("probe"),
    ...["ITERATION.ACCEPTED", "RENDER.FAILED", "PLAN.RENDERED"].map((type) => ({ type })),
    { type: "xstate.after.interval.validatorMonitor.healthy" },
    { type: "xstate.after.retry.validatorMonitor.unhealthy" },
  ],
  invariants: {
    "only an interrupted render is repeated, once the validators are reachable": whenever(
      "emits VALIDATORS.RECOVERED",
      ({ event, before }) => event.output === "reachable" && before.context.wasInterrupted(),
    ),
  },
  scenarios: {
    "a render that failed while an external validator was unreachable is retried once when it is back": [
      [done("probe", "reachable"), "healthy"],
      ["RENDER.FAILED", "unhealthy"],
      [1_000, "probing", "starts probe"],
      [done("probe", "unreachable"), "unhealthy"],
      [1_000, "probing", "starts probe"],
      [done("probe", "reachable"), "healthy", "emits VALIDATORS.RECOVERED"],
      [5_000, "probing", "starts probe"],
      [done("probe", "reachable"), "healthy"],
    ],
    "an external validator's recovery triggers no render if a render has succeeded since the last failure": [
      "RENDER.FAILED",
      "PLAN.RENDERED",
      [done("probe", "reachable"), "healthy"],
    ],
    "with no external validators, health probing stays off until a new configuration is accepted": [
      [done("probe", "none"), "off"],
      [60_000, "off"],
      ["ITERATION.ACCEPTED", "probing", "starts probe"],
    ],
  },
});
