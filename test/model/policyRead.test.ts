import { policyReadMachine } from "../../machines/controller/policyRead.ts";
import { modelTests, not, whenever } from "./harness.ts";

modelTests({
  machine: policyReadMachine,
  events: [
    ...["READ.CONFIRMED", "READ.FAILED", "RENDER.MISSED", "RENDER.ENDED"].map((type) => ({ type })),
    { type: "xstate.after.limit.policyRead.answer.pending.timely" },
  ],
  invariants: {
    "a confirmation is final": whenever("from answer.confirmed", "in answer.confirmed"),
    "a render that still waits needs no other": whenever("from render.waiting", not("emits RENDER.NEEDED")),
    "a repeated failure needs no render": whenever(
      ["from answer.failed", "on READ.FAILED"],
      not("emits RENDER.NEEDED"),
    ),
    "the end of a render overtakes the read": whenever("on RENDER.ENDED", "in render.overtaken"),
    "an overtaken read never holds a render again": whenever("from render.overtaken", "in render.overtaken"),
  },
  scenarios: {
    "a read is overdue after two seconds": [
      [1_999, "answer.pending.timely"],
      [1, "answer.pending.overdue"],
    ],
    "an answer that a template has missed needs another render": [
      ["RENDER.MISSED", "render.missed"],
      ["READ.CONFIRMED", "answer.confirmed", "emits RENDER.NEEDED"],
    ],
    "an overtaken read needs a render when it first fails, and when it recovers": [
      "RENDER.ENDED",
      ["READ.FAILED", "answer.failed", "emits RENDER.NEEDED"],
      ["READ.CONFIRMED", "answer.confirmed", "emits RENDER.NEEDED"],
    ],
  },
});
