import { schedulerMachine } from "../../machines/controller/leader/scheduler.ts";
import { modelTests, whenever } from "./harness.ts";

const pod = { id: "a", namespace: "d", name: "a", address: "127.0.0.1:1", version: "3.4.7" };
const released = (planId: string, reason: string) => ({
  type: "PLAN.RELEASED",
  planId,
  seq: 1,
  iteration: 1,
  reasons: [reason],
});
const completed = (deployment: number, planId: string, failed: number, pending: number) => ({
  type: "DEPLOYMENT.COMPLETED",
  deployment,
  planId,
  total: 1,
  succeeded: 1 - failed - pending,
  failed,
  pending,
});

modelTests({
  machine: schedulerMachine,
  input: { pods: 1 },
  events: [
    released("p1", "resource_change"),
    released("p2", "drift_prevention"),
    { type: "PLAN.EXPEDITED", planId: "p1", seq: 1 },
    { type: "PLAN.REFUSED", planId: "p1", iteration: 1, message: "no" },
    { type: "PODS.CHANGED", pods: [pod] },
    { type: "PODS.CHANGED", pods: [] },
    completed(1, "p1", 0, 0),
    completed(2, "p1", 0, 0),
    completed(2, "p2", 1, 0),
    completed(1, "p2", 1, 0),
    completed(1, "p2", 0, 1),
  ],
  key: (context: { deployment: number; pods: number; released: unknown; pending: unknown; deployed: string }) => ({
    deployment: context.deployment,
    pods: context.pods,
    released: context.released,
    pending: context.pending,
    deployed: context.deployed,
  }),
  // The deployment number grows forever, and the first few cover all behavior.
  skip: (snapshot) => (snapshot.context as { deployment: number }).deployment > 2,
  invariants: {
    "one deployment runs at a time": whenever(
      ["from deploying", "emits DEPLOYMENT.SCHEDULED"],
      ({ event, before }) => event.deployment === before.context.deployment,
    ),
    "a plan waits while idle only if there are no pods": whenever(
      "in idle",
      ({ after }) => after.context.pending === undefined || after.context.pods === 0,
    ),
    "a rejected plan is withdrawn": whenever(
      "on PLAN.REFUSED",
      ({ after: { context } }) => context.pending?.planId !== "p1" && context.released?.planId !== "p1",
    ),
  },
  scenarios: {
    "an expedited plan is deployed like a released one": [
      [{ type: "PLAN.EXPEDITED", planId: "p1", seq: 7 }, "deploying", "emits DEPLOYMENT.SCHEDULED planId=p1 seq=7"],
    ],
    "the newest waiting plan wins": [
      [released("p1", "resource_change"), "deploying", "emits DEPLOYMENT.SCHEDULED planId=p1"],
      released("p2", "resource_change"),
      released("p3", "resource_change"),
      [completed(1, "p1", 0, 0), "deploying", "emits DEPLOYMENT.SCHEDULED planId=p3"],
    ],
    "a deployed plan is repeated only for a drift check, a failure or a new pod": [
      released("p1", "resource_change"),
      completed(1, "p1", 0, 0),
      [released("p1", "resource_change"), "idle"],
      [released("p1", "drift_prevention"), "deploying", "emits DEPLOYMENT.SCHEDULED verify=true"],
      [completed(2, "p1", 1, 0), "idle"],
      [released("p1", "resource_change"), "deploying", "emits DEPLOYMENT.SCHEDULED"],
      completed(3, "p1", 0, 0),
      [{ type: "PODS.CHANGED", pods: [pod] }, "deploying", "emits DEPLOYMENT.SCHEDULED planId=p1 verify=false"],
    ],
  },
});
