import { podProbeMachine } from "../../machines/controller/podProbe.ts";
import { done, exactlyWhen, failed, modelTests } from "./harness.ts";

modelTests({
  machine: podProbeMachine,
  input: { pod: "a", address: "127.0.0.1:1", backoffMs: (attempt: number) => 100 * attempt },
  events: [done("probe", { version: "3.4.7" }), failed("probe"), { type: "xstate.after.backoff.podProbe.waiting" }],
  key: ({ attempt }: { attempt: number }) => Math.min(attempt, 2),
  invariants: {
    "a pod is admitted exactly when its agent responds": exactlyWhen("sends POD.ADMITTED", "done probe"),
  },
  scenarios: {
    "an HAProxy pod whose agent is unreachable is probed again with a growing backoff": [
      [failed("probe"), "waiting", "sends POD.REJECTED pod=a", "waits 100"],
      [100, "probing", "starts probe"],
      [failed("probe"), "waiting", "sends POD.REJECTED", "waits 200"],
      200,
      [done("probe", { version: "3.4.7" }), "admitted", "sends POD.ADMITTED version=3.4.7 to=parent"],
    ],
  },
});
