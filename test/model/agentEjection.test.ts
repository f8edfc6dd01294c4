import { agentEjectionMachine } from "../../machines/agent/agentEjection.ts";
import { done, exactlyWhen, failed, modelTests, whenever } from "./harness.ts";

modelTests({
  machine: agentEjectionMachine,
  events: [
    { type: "xstate.after.roundInterval.agentEjection.waiting" },
    done("inspect", true),
    done("inspect", false),
    ...["probe", "apply"].map((id) => done(id)),
    ...["inspect", "probe", "apply"].map((id) => failed(id)),
  ],
  invariants: {
    "only failures lead to probes": exactlyWhen("starts probe", "done inspect value=true"),
    "servers are restored even if probing fails": whenever("failed probe", "starts apply"),
    "every error is logged": exactlyWhen("failed", "does logFailure"),
  },
  scenarios: {
    "the agent checks for failing backend servers one second after its previous check has ended": [
      [999, "waiting"],
      [1, "inspecting", "starts inspect"],
      [done("inspect", true), "probing", "starts probe"],
      [done("probe"), "applying", "starts apply"],
      [done("apply"), "waiting"],
      [1_000, "inspecting", "starts inspect"],
      [done("inspect", false), "waiting"],
    ],
    "an error while ejecting failing backend servers is logged, and the periodic checks continue": [
      1_000,
      [failed("inspect"), "waiting", "does logFailure"],
      1_000,
      done("inspect", true),
      done("probe"),
      [failed("apply"), "waiting", "does logFailure"],
    ],
  },
});
