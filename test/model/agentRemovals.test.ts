import { agentRemovalsMachine } from "../../machines/agent/agentRemovals.ts";
import { done, failed, modelTests, whenever } from "./harness.ts";

modelTests({
  machine: agentRemovalsMachine,
  events: [
    { type: "REMOVALS.QUEUED" },
    done("remove", 500),
    done("remove"),
    failed("remove"),
    { type: "xstate.after.removalSettle.agentRemovals.settling" },
    { type: "xstate.after.nextAttempt.agentRemovals.draining" },
  ],
  invariants: {
    "new removals always settle first": whenever("on REMOVALS.QUEUED", "in settling"),
    "a busy server is tried again": whenever("done remove value=500", "in draining"),
    "failures are retried": whenever("failed", "in draining"),
  },
  scenarios: {
    "deleting a backend server that is still in use is retried after a delay until it succeeds": [
      "REMOVALS.QUEUED",
      [100, "removing", "starts remove"],
      [done("remove", 500), "draining"],
      [499, "draining"],
      [1, "removing", "starts remove"],
      [done("remove"), "idle"],
    ],
    "a failed deletion of a backend server is retried after two seconds": [
      failed("remove"),
      [1_999, "draining"],
      [1, "removing", "starts remove"],
    ],
  },
});
