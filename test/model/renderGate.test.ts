import { renderGateMachine } from "../../machines/controller/leader/renderGate.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, not, whenever } from "./harness.ts";

const blocking = (planId: string) => ({ type: "CHECK.SELECTED", planId, isBlocking: true });
const background = (planId: string) => ({ type: "CHECK.SELECTED", planId, isBlocking: false });
const passed = done("check", { passed: true, message: "", tookMs: 900, costMs: 100 });
const started = (planId: string) => [`starts check planId=${planId}`, `emits CHECK.STARTED planId=${planId}`];

modelTests({
  machine: renderGateMachine.provide({
    guards: { haveOnlyServersChanged: ({ context }) => context.selected === "servers" },
  }),
  input: { maxCancelled: 1 },
  key: ({ selected, checking, cancelled, rests }) => [selected, checking, cancelled, rests],
  events: [
    ...["p1", "servers", ""].flatMap((planId) => [blocking(planId), background(planId)]),
    { type: "PUBLICATION.REQUESTED" },
    passed,
    failed("check"),
    { type: "xstate.after.settle.renderGate.open.settling" },
    { type: "xstate.after.rest.renderGate.open.resting" },
    { type: "xstate.after.checkRetry.renderGate.checkFirst.retrying" },
  ],
  invariants: {
    "a blocking selection closes the gate": whenever("on CHECK.SELECTED isBlocking=true", "in checkFirst"),
    "a background selection opens it": whenever("on CHECK.SELECTED isBlocking=false", "in open"),
    "a blocking check waits for no timer": whenever("on isBlocking=true planId=p1", "in checkFirst.checking"),
    "only the selected plan is checked": whenever(
      "starts check",
      ({ after: { context } }) => context.checking !== "" && context.checking === context.selected,
    ),
    "a check is blocking exactly while the gate is closed or the leader stops": exactlyWhen(
      "starts check isBlocking=true",
      ["starts check", anyOf("in checkFirst", "in open.checkingUrgently")],
    ),
    "an urgent check runs to its end": whenever(
      ["from open.checkingUrgently", "on isBlocking=false"],
      not("stops check"),
    ),
    "every check is announced": exactlyWhen("starts check", "emits CHECK.STARTED"),
    "every verdict is announced": exactlyWhen("done check", "emits CHECK.COMPLETED passed=true"),
    "a background check runs to its end": whenever(["from open.checking", "on isBlocking=false"], not("stops check")),
    "a selected plan is not forgotten in the background": whenever(
      "in open.idle",
      ({ after }) => after.context.selected === "",
    ),
    "a check that could not run is announced and retried": whenever(
      ["failed check", anyOf("from checkFirst", ({ after }) => after.context.selected !== "")],
      ["emits CHECK.ERRORED", "waits 5000"],
    ),
  },
  scenarios: {
    "a stopping leader checks its newest render without a pause": [
      background("p1"),
      20,
      passed,
      [background("p2"), "open.resting"],
      [{ type: "PUBLICATION.REQUESTED" }, "open.checkingUrgently", ...started("p2")],
      [passed, "open.resting", "emits CHECK.COMPLETED planId=p2"],
    ],
    "while only servers change, the newest render is checked after four pauses, and any other change after one": [
      background("p1"),
      20,
      passed,
      background("servers"),
      [800, "open.resting"],
      [800, "open.resting"],
      [800, "open.resting"],
      [800, "open.checking", ...started("servers")],
      passed,
      [800, "open.resting"],
      background("p2"),
      [800, "open.checking", ...started("p2")],
    ],
    "the pauses between two checks last at most a minute": [
      background("p1"),
      20,
      done("check", { passed: true, message: "", tookMs: 3_750 }),
      background("servers"),
      [30_000, "open.resting"],
      [30_000, "open.checking", ...started("servers")],
    ],
    "after a background haproxy -c run, the next waits 8 times its CPU time and checks only the newest render": [
      [background("p1"), "open.settling"],
      [20, "open.checking", ...started("p1")],
      [background("p2"), "open.checking"],
      [passed, "open.resting", "emits CHECK.COMPLETED planId=p1", "waits 800"],
      [background("p3"), "open.resting"],
      [800, "open.checking", ...started("p3")],
      passed,
      background(""),
      [800, "open.idle"],
      [background("p4"), "open.settling", "waits 200"],
      [background(""), "open.idle"],
    ],
    "a haproxy -c run that blocks a rollout is restarted for a newer render at most once, so that it finishes": [
      [blocking("p1"), "checkFirst.checking", ...started("p1")],
      [blocking("p1"), "checkFirst.checking"],
      [blocking("p2"), "checkFirst.checking", "stops check", ...started("p2")],
      [blocking("p3"), "checkFirst.checking"],
      [passed, "checkFirst.idle", "emits CHECK.COMPLETED planId=p2"],
      [blocking("p3"), "checkFirst.checking", ...started("p3")],
      [blocking(""), "checkFirst.idle", "stops check"],
    ],
    "a haproxy -c check that blocks a rollout is retried after five seconds if it could not run": [
      blocking("p1"),
      [failed("check"), "checkFirst.retrying", "emits CHECK.ERRORED planId=p1"],
      [5_000, "checkFirst.checking", ...started("p1")],
    ],
  },
});
