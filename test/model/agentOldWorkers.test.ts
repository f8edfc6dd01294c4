import { agentOldWorkersMachine } from "../../machines/agent/agentOldWorkers.ts";
import { done, failed, modelTests, whenever } from "./harness.ts";

const found = (count: number, ...idle: number[]) => done("inspect", { count, idle });

modelTests({
  machine: agentOldWorkersMachine,
  events: [
    { type: "WORKER.REPLACED" },
    { type: "xstate.after.inspectionInterval.agentOldWorkers.waiting" },
    found(0),
    found(1),
    found(1, 7),
    failed("inspect"),
  ],
  key: (context: object) => context,
  invariants: {
    "a failed inspection is repeated": whenever("failed inspect", "in waiting"),
    "a reload leads to an inspection": whenever(["on WORKER.REPLACED", "from none"], "in waiting"),
  },
  scenarios: {
    "an old HAProxy worker is stopped when two consecutive checks find it idle": [
      [3_999, "waiting"],
      [1, "inspecting", "starts inspect"],
      [found(2, 7), "waiting", "does stopIdleWorkers pids=[]"],
      4_000,
      [found(2, 7, 8), "waiting", "does stopIdleWorkers pids=[7]"],
      4_000,
      failed("inspect"),
      4_000,
      [found(1, 8), "waiting", "does stopIdleWorkers pids=[]"],
      4_000,
      [found(0), "none"],
    ],
    "a reload during a check for old HAProxy workers causes another check": [
      4_000,
      "WORKER.REPLACED",
      [found(0), "waiting", "does stopIdleWorkers pids=[]"],
      4_000,
      [found(0), "none"],
    ],
  },
});
