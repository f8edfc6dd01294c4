import { telemetryMachine } from "../../machines/telemetry/telemetry.ts";
import { done, failed, modelTests, whenever } from "./harness.ts";

const stop = { type: "STOP.REQUESTED" };

modelTests({
  machine: telemetryMachine,
  events: [
    stop,
    ...["listen", "sweep", "flush"].flatMap((actor) => [done(actor), failed(actor)]),
    { type: "xstate.after.retryDelay.telemetry.active.waitingToRetry" },
    { type: "xstate.after.sweepInterval.telemetry.active.receiving" },
    { type: "xstate.after.flushLimit.telemetry.flushing" },
  ],
  invariants: {
    "a taken port does not end the process": whenever("failed listen", ["does reportFailure", "in active"]),
    "a failed sweep does not end the process": whenever("failed sweep", ["does reportFailure", "in active.receiving"]),
    "a failed flush is reported": whenever("failed flush", ["does reportFailure", "in stopped"]),
  },
  scenarios: {
    "the telemetry sidecar retries a failed bind after 5 s, runs a cleanup after 60 s and flushes on shutdown": [
      failed("listen"),
      [4_999, "active.waitingToRetry"],
      [1, "active.starting", "starts listen"],
      done("listen"),
      [59_999, "active.receiving"],
      [1, "active.sweeping", "starts sweep"],
      [done("sweep"), "active.receiving"],
      [stop, "flushing", "starts flush"],
      [done("flush"), "stopped", "finishes"],
    ],
    "the telemetry sidecar exits after five seconds if its final flush to the collector hangs": [
      stop,
      [4_999, "flushing"],
      [1, "stopped", "finishes"],
    ],
  },
});
