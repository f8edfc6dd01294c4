import { isolatorMachine } from "../../machines/controller/isolator.ts";
import { anyOf, done, failed, modelTests, not, whenever } from "./harness.ts";

const valid = { isValid: true, tookMs: 0 };
const invalid = { isValid: false, tookMs: 0 };
const rejected = { type: "PLAN.REJECTED", planId: "p" };

modelTests({
  machine: isolatorMachine,
  input: { hasRejections: () => true, plansToRevert: () => ["p"] },
  variants: { rejections: {}, none: { input: { hasRejections: () => false, plansToRevert: () => [] } } },
  key: ({ isSearchRequested, isRetryRequested, isSweepRequested }) => [
    isSearchRequested,
    isRetryRequested,
    isSweepRequested,
  ],
  events: [
    ...[
      "RENDER.FAILED",
      "GRAPH.FAILED",
      "PLAN.RENDERED",
      "GRAPH.WARMED",
      "RESOURCES.CHANGED",
      "HTTP.CHANGED",
      "ITERATION.ACCEPTED",
    ].map((type) => ({ type })),
    rejected,
    { type: "POD.FAILED", cause: "configRejected" },
    { type: "POD.FAILED", cause: "other" },
    done("isolate", invalid),
    ...["isolate", "retry", "sweep"].flatMap((actor) => [done(actor, valid), failed(actor)]),
    { type: "xstate.after.rest.isolator.work.background.resting" },
    { type: "xstate.after.revertDeadline.isolator.work.searching" },
    { type: "xstate.after.backoff.isolator.work.backingOff" },
    { type: "xstate.after.sweep.isolator.inputs.changed" },
  ],
  invariants: {
    "a failure preempts background work": whenever(
      [
        "from work.background",
        anyOf("on RENDER.FAILED", "on GRAPH.FAILED", "on PLAN.REJECTED", "on POD.FAILED cause=configRejected"),
      ],
      "starts isolate",
    ),
    "a render retries the quarantined objects, if there are any": whenever(
      ["from work.background.idle", anyOf("on PLAN.RENDERED", "on GRAPH.WARMED", "on ITERATION.ACCEPTED")],
      ({ after }) => after.matches({ work: { background: "idle" } }) !== after.context.hasRejections(),
    ),
    "new HTTP content retries them all": whenever(["from work.background.idle", "on HTTP.CHANGED"], "starts sweep"),
    "no event interrupts a search": whenever(["on", "from work.searching"], not("stops isolate")),
    "only a search reverts a plan": whenever("emits PLAN.ABANDONED", "from work.searching"),
  },
  scenarios: {
    "a retry is followed by a rest of three times its duration": [
      "PLAN.RENDERED",
      [done("retry", { isValid: true, tookMs: 1_000 }), "work.background.resting", "waits 3000"],
      [3_000, "work.background.idle"],
    ],
    "a retry or a sweep that throws is logged, and repeated after 2 s": [
      "PLAN.RENDERED",
      [failed("retry"), "work.backingOff", "does logError"],
      [2_000, "work.background.retrying", "starts retry"],
      done("retry", valid),
      100,
      "HTTP.CHANGED",
      [failed("sweep"), "work.backingOff", "does logError"],
      [2_000, "work.background.sweeping", "starts sweep"],
    ],
    "a rejected configuration is rolled back if the search takes a minute, and the search goes on": [
      rejected,
      [59_999, "work.searching"],
      [1, "work.searching", "emits PLAN.ABANDONED planId=p"],
    ],
    "a rejected configuration is not rolled back if excluding the invalid objects makes it valid": [
      [rejected, "work.searching", "starts isolate"],
      [done("isolate", valid), "work.background.retrying", "starts retry all=false"],
    ],
    "a rejected configuration is rolled back, without a retry, if excluding objects cannot make it valid": [
      rejected,
      [done("isolate", invalid), "work.backingOff", "emits PLAN.ABANDONED planId=p", "emits ISOLATION.FAILED"],
      [2_000, "work.background.idle"],
    ],
    "if the search for the objects that break a render throws, the error is logged and it is retried after 2 s": [
      "RENDER.FAILED",
      [failed("isolate"), "work.backingOff", "does logError", "emits PLAN.ABANDONED"],
      [2_000, "work.searching", "starts isolate"],
    ],
    "objects that were excluded as invalid are all checked again once, 15 s after a resource changes": [
      "RESOURCES.CHANGED",
      [15_000, "work.background.sweeping", "starts sweep all=true"],
      [done("sweep", valid), "work.background.resting"],
      [600_000, "work.background.idle"],
    ],
  },
});
