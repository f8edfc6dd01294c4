import { suite } from "uvu";
import * as assert from "uvu/assert";
import { createActor } from "xstate";
import { schedulerMachine } from "../../machines/controller/leader/scheduler.ts";
import { EMPTY_PLAN_STATE } from "../../machines/controller/plans/state.ts";
import { anyOf, modelTests, not, whenever } from "./harness.ts";

const released = (reason = "resource_change") => ({ type: "PLAN.RELEASED", reasons: [reason] });
const completed = (deployment: number) => ({ type: "DEPLOYMENT.COMPLETED", deployment });
const wanted = { ...EMPTY_PLAN_STATE, desired: { planId: "p1", seq: 7 }, pods: new Map([["n/a", {}]]) };
const withState = (change: object) => ({ input: { planState: () => ({ ...wanted, ...change }) } });
const canDeploy = ({ after: { context } }) =>
  context.planState().desired !== undefined && context.planState().pods.size > 0;
const isConverged = ({ after }) => after.context.planState().deployment.progress === "allPods";

modelTests({
  machine: schedulerMachine,
  ...withState({}),
  variants: {
    wanted: {},
    converged: withState({ deployment: { planId: "p1", progress: "allPods" } }),
    rejected: withState({ desired: undefined }),
    noPods: withState({ pods: new Map() }),
  },
  events: [
    released(),
    released("drift_prevention"),
    { type: "PLAN.EXPEDITED" },
    { type: "PODS.CHANGED" },
    completed(1),
    completed(2),
  ],
  key: ({ deployment, verify, isVerifying }) => [deployment, verify, isVerifying],
  // The deployment number grows forever, and the first few cover all behavior.
  skip: ({ context }) => context.deployment > 2,
  invariants: {
    "only a drift check is interrupted": whenever(
      ["from deploying", "emits DEPLOYMENT.SCHEDULED"],
      ({ event, before }) => event.deployment === before.context.deployment || before.context.isVerifying,
    ),
    "a drift check is not lost": whenever(
      "on reasons=[drift_prevention]",
      anyOf("emits DEPLOYMENT.SCHEDULED verify=true", ({ after }) => after.context.verify),
    ),
    "a request during a deployment is not lost": whenever(
      ["from deploying", anyOf("on PLAN.EXPEDITED", "on PODS.CHANGED")],
      anyOf("in deploying.superseded", "emits DEPLOYMENT.SCHEDULED"),
    ),
    "a deployment ends only with its own result": whenever(
      ["from deploying", "in idle"],
      ({ event, before }) => event.deployment === before.context.deployment,
    ),
    "a plan that all pods have supersedes nothing": whenever(
      ["from deploying.current", "on PLAN.RELEASED reasons=[resource_change]", isConverged],
      ["in deploying.current", not("emits")],
    ),
    "nothing is scheduled without a plan or without pods": whenever(not(canDeploy), not("emits")),
    "a plan that all pods have is not scheduled again": whenever(
      ["from idle", "on PLAN.RELEASED reasons=[resource_change]", isConverged],
      not("emits"),
    ),
    "any other request is scheduled at once": whenever(
      [
        "from idle",
        canDeploy,
        anyOf("on PLAN.EXPEDITED", "on PODS.CHANGED", "on reasons=[drift_prevention]", [
          "on PLAN.RELEASED",
          not(isConverged),
        ]),
      ],
      "emits DEPLOYMENT.SCHEDULED planId=p1 seq=7",
    ),
  },
  scenarios: {
    "a new configuration is deployed without waiting for a running drift check": [
      [released("drift_prevention"), "deploying.current", "emits DEPLOYMENT.SCHEDULED deployment=1 verify=true"],
      [released(), "deploying.current", "emits DEPLOYMENT.SCHEDULED deployment=2 verify=false"],
    ],
    "rollout requests during a rollout are merged into one more, which includes any requested drift check": [
      [released(), "deploying.current", "emits DEPLOYMENT.SCHEDULED deployment=1 verify=false"],
      [released("drift_prevention"), "deploying.superseded"],
      [released(), "deploying.superseded"],
      [completed(1), "deploying.current", "emits DEPLOYMENT.SCHEDULED deployment=2 verify=true"],
      [completed(2), "idle"],
      ["PODS.CHANGED", "deploying.current", "emits DEPLOYMENT.SCHEDULED deployment=3 verify=false"],
    ],
  },
});

const test = suite("scheduler, while the plan state changes");

for (const reason of ["resource_change", "drift_prevention"]) {
  test(`if the pods leave during a deployment (${reason}), the next one waits for a pod`, () => {
    let state = wanted;
    const scheduled: string[] = [];
    const actor = createActor(schedulerMachine, { input: { planState: () => state } });
    actor.on("DEPLOYMENT.SCHEDULED", ({ planId }) => scheduled.push(planId));
    actor.start().send(released(reason));
    state = { ...wanted, desired: { planId: "p2", seq: 8 }, pods: new Map() };
    actor.send({ type: "PODS.CHANGED" });
    actor.send(completed(1));
    assert.equal([actor.getSnapshot().value, scheduled], ["requested", ["p1"]]);
    state = { ...state, pods: wanted.pods };
    actor.send({ type: "PODS.CHANGED" });
    assert.equal(scheduled, ["p1", "p2"]);
    actor.stop();
  });
}

test.run();
