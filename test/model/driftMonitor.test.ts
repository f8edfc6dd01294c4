import { driftMonitorMachine } from "../../machines/controller/leader/driftMonitor.ts";
import { exactlyWhen, modelTests } from "./harness.ts";

const accepted = (driftIntervalMs: number) => ({
  type: "ITERATION.ACCEPTED",
  iteration: 1,
  version: "v",
  generation: 1,
  planId: "p",
  driftIntervalMs,
});

const events = [
  { type: "DEPLOYMENT.COMPLETED", deployment: 1, planId: "p", total: 0, succeeded: 0, failed: 0, pending: 0 },
  accepted(0),
  accepted(5_000),
  { type: "xstate.after.interval.driftMonitor.waiting" },
];
const key = ({ intervalMs }: { intervalMs: number }) => intervalMs;

modelTests({
  machine: driftMonitorMachine,
  input: { intervalMs: 60_000 },
  events,
  key,
  variants: { on: {}, off: { input: { intervalMs: 0 } } },
  invariants: {
    "an interval of 0 turns it off": exactlyWhen("in off", ({ after }) => after.context.intervalMs === 0),
    "it fires only on its timer": exactlyWhen("emits DRIFT.FIRED", "after interval"),
  },
  scenarios: {
    "a completed rollout postpones the next check for configuration drift on the pods by a full interval": [
      accepted(5_000),
      4_000,
      "DEPLOYMENT.COMPLETED",
      [4_999, "waiting"],
      [1, "waiting", "emits DRIFT.FIRED"],
      [5_000, "waiting", "emits DRIFT.FIRED"],
    ],
  },
});
