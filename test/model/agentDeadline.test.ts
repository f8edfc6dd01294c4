import { agentDeadlineMachine } from "../../machines/agent/agentDeadline.ts";
import { done, failed, modelTests, not, whenever } from "./harness.ts";

const timeout = { type: "xstate.after.timeout.agentDeadline.serving" };

modelTests({
  machine: agentDeadlineMachine.provide({ guards: { isConfigured: ({ event }) => !("isEmpty" in event) } }),
  input: { timeoutMs: 30_000 },
  events: [
    { type: "CONTROLLER.SEEN" },
    timeout,
    { ...timeout, isEmpty: true },
    { type: "xstate.after.retryInterval.agentDeadline.retrying" },
    done("drain"),
    failed("drain"),
    done("stopHAProxy"),
    failed("stopHAProxy"),
  ],
  invariants: {
    "a pod that has begun to leave never returns": whenever(
      ["on CONTROLLER.SEEN", not("from serving")],
      not("in serving"),
    ),
    "a failed drain still stops HAProxy": whenever("failed drain", "starts stopHAProxy"),
  },
  scenarios: {
    "each contact renews the deadline": [
      29_999,
      "CONTROLLER.SEEN",
      [29_999, "serving"],
      [1, "draining", "starts drain"],
      [done("drain"), "stopping", "starts stopHAProxy"],
      failed("stopHAProxy"),
      [1_000, "stopping", "starts stopHAProxy"],
    ],
  },
});
