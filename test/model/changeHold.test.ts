import { changeHoldMachine } from "../../machines/controller/changeHold.ts";
import { modelTests, whenever } from "./harness.ts";

modelTests({
  machine: changeHoldMachine,
  events: [
    ...["RENDER.HELD", "RENDER.ENDED", "READ.FAILED", "READS.RECOVERED"].map((type) => ({ type })),
    { type: "xstate.after.limit.changeHold.enabled.holding" },
    { type: "xstate.after.recovery.changeHold.recovering" },
  ],
  invariants: {
    "a failed read suspends holds": whenever("on READ.FAILED", "in suspended"),
    "the next render may be held again": whenever(["from enabled", "on RENDER.ENDED"], "in enabled.idle"),
  },
  scenarios: {
    "the holds of one render end after two seconds in total": [
      "RENDER.HELD",
      1_999,
      ["RENDER.HELD", "enabled.holding"],
      [1, "enabled.expired"],
      ["RENDER.HELD", "enabled.expired"],
    ],
    "holds resume 30 seconds after the last failure has ended": [
      "READ.FAILED",
      [60_000, "suspended"],
      "READS.RECOVERED",
      29_999,
      ["RENDER.HELD", "recovering"],
      [1, "enabled.idle"],
    ],
  },
});
