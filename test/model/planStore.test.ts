import { planStoreMachine } from "../../machines/controller/leader/planStore.ts";
import { anyOf, exactlyWhen, modelTests, not, whenever } from "./harness.ts";

/** The cached verdicts: `good` passed, `bad` and `worse` failed, and other plans are unchecked. */
const cached: Readonly<Record<string, boolean>> = { good: true, bad: false, worse: false };
const verdict = (passed: boolean) => ({ passed, message: passed ? "" : "[ALERT] no" });
const rendered = (planId: string, seq = 1, reason = "resource_change") => ({
  type: "PLAN.RENDERED",
  planId,
  seq,
  iteration: 2,
  reasons: [reason],
});
const checked = (planId: string, passed: boolean) => ({ type: "CHECK.COMPLETED", planId, ...verdict(passed) });
const podFailed = (cause: string) => ({ type: "POD.FAILED", pod: "a", planId: "p1", cause, message: "no" });
const pod = { id: "a", namespace: "n", name: "a", address: "a:5555", version: "" };
const candidateOf = ({ context }) => context.renders.at(-1);
const records = (event: string, holds: (context) => boolean) =>
  whenever(`on ${event}`, ({ after }) => holds(after.context));
const podIs = (holds: (pod) => boolean) => (context) => [...context.pods.values()].every(holds);
const selects = (planId: string, isBlocking: boolean) =>
  `emits CHECK.SELECTED planId=${planId} isBlocking=${isBlocking}`;

modelTests({
  machine: planStoreMachine,
  input: {
    pods: [pod],
    describeRender: (planId: string) => ({
      inputs: {},
      mayCrashHAProxy: planId === "risky",
      verdict: planId in cached ? verdict(cached[planId]) : undefined,
    }),
    attemptedInputs: () => ({}),
    isCached: () => true,
    listPods: () => [{ name: "n/a", isReady: true }],
    now: () => 0,
    wallClock: () => 0,
  },
  key: ({ renders, rejection, rejections, desired, pods }) => [
    renders.at(-1)?.planId,
    renders.at(-1)?.reasons,
    renders.map((render) => `${render.planId} ${render.verdict?.passed}`).sort(),
    rejection?.planId,
    Math.min(rejections, 3),
    desired?.planId,
    [...pods.values()].map(({ applied, serving, error }) => [applied, serving, error?.message]),
  ],
  // A plan is checked once, and only after it was rendered.
  skip: ({ context }, { type, planId }) =>
    type === "CHECK.COMPLETED" && !context.renders.some((each) => each.planId === planId && each.verdict === undefined),
  variants: {
    cached: { events: [rendered("good"), rendered("bad"), rendered("worse"), rendered("good", 1, "configuration")] },
    checked: {
      events: [
        ...["good", "p1", "risky"].map((planId) => rendered(planId)),
        rendered("p1", 1, "configuration"),
        ...["p1", "risky"].flatMap((planId) => [checked(planId, true), checked(planId, false)]),
        podFailed("configRejected"),
      ],
    },
    deployed: {
      events: [
        rendered("good"),
        { type: "RENDER.FAILED" },
        { type: "CHECK.STARTED", planId: "good" },
        { type: "CHECK.ERRORED", planId: "good" },
        { type: "PLAN.EXPEDITED", planId: "e1", seq: 1, isWhole: false },
        { type: "DEPLOYMENT.SCHEDULED", planId: "good" },
        { type: "DEPLOYMENT.COMPLETED", planId: "good", total: 1, succeeded: 1 },
        { type: "POD.APPLIED", pod: "a", planId: "good", isLoaded: false },
        { type: "POD.PROBED", pod: "a", planId: "good" },
        { type: "POD.REVERTED", pod: "a", planId: "good" },
        podFailed("other"),
        { type: "PODS.CHANGED", pods: [] },
        { type: "PODS.LISTED" },
      ],
    },
  },
  invariants: {
    "only the candidate is released, and never with a failed check": whenever("emits PLAN.RELEASED", [
      "in open",
      ({ after }) => after.context.desired.planId === candidateOf(after).planId,
      ({ after }) => candidateOf(after).verdict?.passed !== false,
    ]),
    "a risky plan or one from new templates is released only after it has passed": whenever(
      [
        "emits PLAN.RELEASED",
        ({ after }) => candidateOf(after).mayCrashHAProxy || candidateOf(after).reasons[0] === "configuration",
      ],
      ({ after }) => candidateOf(after).verdict?.passed === true,
    ),
    "a rejected plan is never the one to deploy": ({ after: { context } }) =>
      !context.renders.some(({ planId, verdict }) => planId === context.desired?.planId && verdict?.passed === false),
    "the queries see the gate that the diagram shows": exactlyWhen("in open", ({ after }) => after.context.isOpen),
    "a rejection holds later plans": whenever(["emits PLAN.REJECTED", not("emits GATE.RECOVERED")], "in checkFirst"),
    "a failed check is announced": whenever("on CHECK.COMPLETED passed=false", "emits PLAN.REJECTED"),
    "recovery is announced": whenever(
      [({ before }) => before?.context.rejections > 0, "in open"],
      "emits GATE.RECOVERED",
    ),
    "every render and verdict selects the next check": whenever(
      anyOf("on PLAN.RENDERED", "on CHECK.COMPLETED"),
      ({ after, effects }) => {
        const { planId, verdict } = candidateOf(after);
        const last = effects.findLast(([, name]) => name === "CHECK.SELECTED");
        return (
          last.includes(`planId=${verdict ? "" : planId}`) && last.includes(`isBlocking=${!after.matches("open")}`)
        );
      },
    ),
    "a failed render is recorded": records("RENDER.FAILED", ({ renderFailure }) => renderFailure !== undefined),
    "the running check is recorded": records("CHECK.STARTED", ({ checking }) => checking === "good"),
    "a check's error is recorded": records("CHECK.ERRORED", ({ checkError }) => checkError?.planId === "good"),
    "an expedited plan is the one to deploy": records("PLAN.EXPEDITED", ({ desired }) => desired.planId === "e1"),
    "a scheduled deployment runs": records(
      "DEPLOYMENT.SCHEDULED",
      ({ deployment }) => deployment.progress === "running",
    ),
    "a deployment that every pod took is complete": records(
      "DEPLOYMENT.COMPLETED",
      ({ deployment }) => deployment.progress === "allPods",
    ),
    "a pod's applied plan is recorded": records(
      "POD.APPLIED",
      podIs(({ applied }) => applied === "good"),
    ),
    "a pod's served plan is recorded": records(
      "POD.PROBED",
      podIs(({ serving }) => serving === "good"),
    ),
    "a reverted pod has no known plan": records(
      "POD.REVERTED",
      podIs(({ applied, serving }) => applied + serving === ""),
    ),
    "a pod's failure is recorded": records(
      "POD.FAILED",
      podIs(({ error }) => error?.message === "no"),
    ),
    "a removed pod is forgotten": records("PODS.CHANGED", ({ pods }) => pods.size === 0),
    "a ready pod is behind exactly while it lacks the deployed plan": whenever(
      ({ after }) => after.context.deployment.planId === "good",
      ({ after: { context } }) => context.behindSince.has("n/a") === (context.pods.get("n/a")?.serving !== "good"),
    ),
    "a check that could not run is no verdict": whenever("on CHECK.ERRORED", not("emits")),
  },
  scenarios: {
    "the first rendered configuration is validated before its rollout, and later ones during their rollout": [
      [rendered("p1"), "checkFirst", selects("p1", true)],
      [checked("p1", true), "open", "emits PLAN.RELEASED planId=p1", "emits PLAN.PASSED", selects("", false)],
      [rendered("p2", 2), "open", "emits PLAN.RELEASED planId=p2", selects("p2", false)],
      rendered("p3", 3),
      [checked("p2", true), "open", "emits PLAN.PASSED planId=p2", selects("p3", false)],
    ],
    "a late validation result for an older render does not replace a newer validated render": [
      rendered("good"),
      rendered("p2", 2),
      [rendered("good", 3), "open", "emits PLAN.RELEASED", "emits PLAN.PASSED planId=good", selects("", false)],
      [checked("p2", true), "open", selects("", false)],
    ],
    "after a pod's HAProxy rejects a configuration, later ones are validated before they are deployed": [
      rendered("good"),
      [podFailed("configRejected"), "open"],
      rendered("p1"),
      [podFailed("other"), "open"],
      [podFailed("configRejected"), "checkFirst", selects("p1", true)],
      [rendered("p2"), "checkFirst", selects("p2", true)],
    ],
    "after two different invalid renders, the configuration is reported as stuck until a render is valid": [
      [rendered("bad"), "checkFirst", "emits PLAN.REJECTED", "emits GATE.HELD", selects("", true)],
      [rendered("bad"), "checkFirst", selects("", true)],
      [rendered("worse"), "checkFirst", "emits PLAN.REJECTED", "emits GATE.PINNED", selects("", true)],
      [rendered("bad"), "checkFirst", "emits PLAN.REJECTED", selects("", true)],
      rendered("p1"),
      [
        checked("p1", true),
        "open",
        "emits GATE.RECOVERED",
        "emits PLAN.RELEASED",
        "emits PLAN.PASSED",
        selects("", false),
      ],
    ],
    "after an older configuration fails validation, the newest must be validated before its rollout continues": [
      rendered("good"),
      rendered("p1"),
      rendered("p2"),
      [checked("p1", false), "checkFirst", "emits PLAN.REJECTED planId=p1", "emits GATE.HELD", selects("p2", true)],
    ],
    "when an older render passes validation, the newest is deployed without waiting for its own check": [
      rendered("p1"),
      rendered("p2"),
      [checked("p1", true), "open", "emits PLAN.RELEASED planId=p2", selects("p2", false)],
    ],
  },
});
