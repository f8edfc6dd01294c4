import { serverMonitorMachine } from "../../machines/controller/leader/serverMonitor.ts";
import { done, exactlyWhen, failed, modelTests } from "./harness.ts";

modelTests({
  machine: serverMonitorMachine,
  events: [
    { type: "xstate.after.interval.serverMonitor.idle" },
    done("poll", true),
    done("poll", false),
    failed("poll"),
    done("assess"),
    failed("assess"),
  ],
  invariants: { "only a change is announced": exactlyWhen("emits SERVERS.CHANGED", "done poll value=true") },
  scenarios: {
    "backend server states are polled five seconds after the previous poll ends, even if it failed": [
      [4_999, "idle"],
      [1, "polling", "starts poll"],
      [failed("poll"), "idle"],
      [5_000, "polling", "starts poll"],
      [done("poll", true), "assessing", "emits SERVERS.CHANGED", "starts assess"],
      [failed("assess"), "idle"],
    ],
    "routes and certificates are assessed after a poll without changes too": [
      [5_000, "polling", "starts poll"],
      [done("poll", false), "assessing", "starts assess"],
      [done("assess"), "idle"],
    ],
  },
});
