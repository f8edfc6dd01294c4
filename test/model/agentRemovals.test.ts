import { agentRemovalsMachine } from "../../machines/agent/agentRemovals.ts";
import { done, exactlyWhen, failed, modelTests, whenever } from "./harness.ts";

modelTests({
  machine: agentRemovalsMachine,
  events: [
    { type: "REMOVALS.QUEUED" },
    done("remove", true),
    done("remove", false),
    failed("remove"),
    done("cut", true),
    done("cut", false),
    failed("cut"),
    { type: "xstate.after.removalSettle.agentRemovals.settling" },
    { type: "xstate.after.removalRetry.agentRemovals.resting" },
  ],
  invariants: {
    "new removals always settle first": whenever("on REMOVALS.QUEUED", "in settling"),
    "sessions are cut only after a graceful attempt": exactlyWhen("starts cut cut=true", "done remove value=true"),
    "it idles only when nothing is left": exactlyWhen("in idle", "done value=false"),
    "failures are retried": whenever("failed", "in resting"),
  },
  scenarios: {
    "a busy server is retried until it is gone": [
      "REMOVALS.QUEUED",
      [100, "waiting", "starts remove cut=false"],
      done("remove", true),
      [done("cut", true), "resting"],
      [2_000, "waiting", "starts remove"],
      [done("remove", false), "idle"],
    ],
  },
});
