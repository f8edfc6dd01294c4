import { apiMonitorMachine } from "../../machines/controller/apiMonitor.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, whenever } from "./harness.ts";

const changed = { type: "CRD.CHANGED" };

modelTests({
  machine: apiMonitorMachine,
  input: {},
  events: [
    changed,
    done("check", true),
    done("check", false),
    failed("check"),
    failed("crds"),
    { type: "xstate.after.interval.apiMonitor.waiting" },
  ],
  invariants: {
    "only a completed check reloads the configuration": whenever("does reloadConfig", "done check"),
    "every failure is reported": exactlyWhen(anyOf("failed check", "failed crds"), "does reportFailure"),
  },
  scenarios: {
    "checks repeat until discovery has caught up with a CRD event": [
      [changed, "waiting"],
      [250, "checking", "starts check"],
      [done("check", false), "waiting"],
      [499, "waiting"],
      [1, "checking", "starts check"],
      [done("check", true), "waiting", "does reloadConfig"],
    ],
    "it polls without events, and an event during a check is not lost": [
      [29_999, "waiting"],
      [1, "checking", "starts check"],
      [changed, "checking"],
      [done("check", false), "waiting"],
      [250, "checking", "starts check"],
    ],
  },
});
