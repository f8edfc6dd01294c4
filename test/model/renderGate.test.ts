import { renderGateMachine } from "../../machines/controller/leader/renderGate.ts";
import { anyOf, modelTests, not, whenever } from "./harness.ts";

/** The cached validation results: `good` passed, `bad` and `worse` failed, and other plans are unchecked. */
const remembered: Readonly<Record<string, boolean>> = { good: true, bad: false, worse: false };
const verdictOf = (planId: string) => {
  const passed = remembered[planId];
  return passed === undefined ? undefined : { passed, message: passed ? "" : `[ALERT] ${planId}`, tookMs: 100 };
};
const rendered = (planId: string, reason = "resource_change") => ({
  type: "PLAN.RENDERED",
  planId,
  seq: 1,
  iteration: 2,
  reasons: [reason],
});

const judged = (passed: boolean) => ({
  type: "xstate.done.actor.check",
  output: { passed, message: passed ? "" : "[ALERT] new", tookMs: 100 },
});
const podFailed = (cause: string) => ({ type: "POD.FAILED", pod: "a", planId: "new1", cause });
const unasked = { type: "xstate.error.actor.check", error: "no haproxy" };
const settled = { type: "xstate.after.settle.renderGate.open.settling" };
const rested = { type: "xstate.after.rest.renderGate.open.resting" };
const retried = ["closed", "holding", "pinned"].map((mode) => ({
  type: `xstate.after.checkRetry.renderGate.${mode}.retrying`,
}));
const input = { maxSuperseded: 1, verdictOf, isRisky: (planId: string) => planId === "risky" };
const key = ({ candidate, checking, refused, superseded, last }: Record<string, unknown>) => ({
  candidate: (candidate as { planId: string }).planId,
  checking,
  refused,
  superseded,
  last: (last as { planId: string } | undefined)?.planId,
  passed: (last as { passed: boolean } | undefined)?.passed,
});

modelTests({
  machine: renderGateMachine,
  input,
  key,
  variants: {
    remembered: { events: [rendered("good"), rendered("bad"), rendered("worse"), rendered("good", "configuration")] },
    risky: {
      events: [rendered("good"), rendered("risky"), rendered("new1"), judged(true), judged(false), settled, rested],
    },
    asked: {
      events: [
        rendered("good"),
        rendered("bad"),
        rendered("new1"),
        rendered("new1", "configuration"),
        judged(true),
        judged(false),
        settled,
        rested,
      ],
    },
    alerted: {
      events: [
        rendered("good"),
        rendered("new1"),
        podFailed("configRejected"),
        podFailed("other"),
        judged(true),
        settled,
      ],
    },
    superseded: {
      input: { ...input, verdictOf: () => undefined },
      events: [rendered("new1"), rendered("new2"), rendered("new3"), judged(true), judged(false), settled, rested],
    },
    unasked: {
      events: [rendered("good"), rendered("bad"), rendered("worse"), rendered("new1"), unasked, settled, ...retried],
    },
    retried: {
      input: { ...input, verdictOf: () => undefined },
      events: [rendered("new1"), rendered("new2"), unasked, ...retried],
    },
  },
  invariants: {
    "an open gate announces why it holds": whenever(
      ["from open", "in holding"],
      ["emits PLAN.REFUSED", "emits GATE.HELD"],
    ),
    "a plan known to be invalid is never released": whenever(
      "emits PLAN.RELEASED",
      not(anyOf("emits PLAN.RELEASED planId=bad", "emits PLAN.RELEASED planId=worse")),
    ),
    "only an open gate releases": whenever("emits PLAN.RELEASED", "in open"),
    "the newest plan is the candidate": whenever(
      "on PLAN.RENDERED",
      ({ event, after }) => after.context.candidate.planId === event.planId,
    ),
    "a rejection holds later plans": whenever(
      ["emits PLAN.REFUSED", not("emits GATE.RECOVERED")],
      anyOf("in holding", "in pinned"),
    ),
    "a failed check of a released plan is announced": whenever(
      ["from open", "done check passed=false"],
      ["emits PLAN.REFUSED", "emits GATE.HELD"],
    ),
    "recovery is announced": whenever([anyOf("from holding", "from pinned"), "in open"], "emits GATE.RECOVERED"),
    "a check that could not run is no verdict and is retried": whenever("failed check", [
      "emits PLAN.UNPROVEN",
      "waits",
      not("emits PLAN.REFUSED"),
      not("emits PLAN.RELEASED"),
    ]),
    "a retry checks the plan again": whenever(
      "after checkRetry",
      anyOf("starts check", "emits PLAN.RELEASED", "in holding.idle", "in pinned.idle"),
    ),
  },
  scenarios: {
    "after a pod's HAProxy rejected a plan, later plans are checked before they are released": [
      rendered("good"),
      rendered("new1"),
      [podFailed("other"), "open.settling"],
      [podFailed("configRejected"), "closed.checking", "starts check planId=new1"],
      [rendered("new2"), "closed.checking", "starts check planId=new2"],
    ],
    "the first plan is checked before its release, later ones concurrently": [
      [rendered("p1"), "closed.checking", "starts check planId=p1"],
      [judged(true), "open.idle", "emits PLAN.RELEASED planId=p1", "emits PLAN.PASSED"],
      [rendered("p2"), "open.settling", "emits PLAN.RELEASED planId=p2"],
      [200, "open.checking", "starts check planId=p2"],
      [rendered("p3"), "open.checking", "emits PLAN.RELEASED planId=p3"],
      [judged(true), "open.resting", "emits PLAN.PASSED planId=p2", "waits 800"],
      [rendered("p4"), "open.resting", "emits PLAN.RELEASED planId=p4"],
      [800, "open.checking", "starts check planId=p4"],
      judged(true),
      [800, "open.idle"],
    ],
    "a new configuration or a risky plan closes the gate": [
      rendered("good"),
      [rendered("p1", "configuration"), "closed.checking", "starts check"],
      judged(true),
      [rendered("risky"), "closed.checking", "starts check"],
    ],
    "two rejections pin the gate until a plan passes": [
      [rendered("bad"), "holding.idle", "emits PLAN.REFUSED", "emits GATE.HELD"],
      [rendered("bad"), "holding.idle"],
      [rendered("worse"), "pinned.idle", "emits PLAN.REFUSED", "emits GATE.PINNED"],
      [rendered("worse"), "pinned.idle"],
      [rendered("p1"), "pinned.checking", "starts check"],
      [judged(true), "open.idle", "emits GATE.RECOVERED", "emits PLAN.RELEASED", "emits PLAN.PASSED"],
    ],
    "newer plans cannot starve the check": [
      rendered("p1"),
      [rendered("p1"), "closed.checking"],
      [rendered("p2"), "closed.checking", "stops check", "starts check planId=p2"],
      [rendered("p3"), "closed.checking"],
      [judged(false), "holding.checking", "emits PLAN.REFUSED planId=p2", "emits GATE.HELD", "starts check planId=p3"],
    ],
  },
});
