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
    "after a CRD event, API discovery is polled until it changes, and then the configuration is reloaded": [
      [changed, "waiting"],
      [250, "checking", "starts check"],
      [done("check", false), "waiting"],
      [499, "waiting"],
      [1, "checking", "starts check"],
      [done("check", true), "waiting", "does reloadConfig"],
    ],
    "checks learn of a CRD event until one has succeeded, and of a deleted CRD for good": [
      { ...changed, deleted: "things.test" },
      [250, "checking", "starts check hasCrdChanged=true"],
      failed("check"),
      [500, "checking", "starts check hasCrdChanged=true"],
      changed,
      done("check", false),
      [250, "checking", "starts check hasCrdChanged=true"],
      done("check", false),
      [500, "checking", "starts check hasCrdChanged=false deletedCrds=[things.test]"],
      changed,
      done("check", false),
      250,
      done("check", true),
      [500, "checking", "starts check hasCrdChanged=false"],
    ],
    "API discovery is polled after 30 s without events, and again if a CRD event arrives during a poll": [
      [29_999, "waiting"],
      [1, "checking", "starts check"],
      [changed, "checking"],
      [done("check", false), "waiting"],
      [250, "checking", "starts check"],
    ],
  },
});
