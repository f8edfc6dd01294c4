import { changeHoldMachine } from "../../machines/controller/changeHold.ts";
import { modelTests, whenever } from "./harness.ts";

modelTests({
  machine: changeHoldMachine,
  events: [
    ...["RENDER.HELD", "RENDER.ENDED", "READ.FAILING", "EDITS.SERVED"].map((type) => ({ type })),
    { type: "xstate.after.limit.changeHold.enabled.holding" },
  ],
  invariants: {
    "a failing read suspends holds": whenever("on READ.FAILING", "in suspended"),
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
    "holds resume as soon as no edit waits, and no earlier": [
      "READ.FAILING",
      60_000,
      "RENDER.ENDED",
      ["RENDER.HELD", "suspended"],
      ["EDITS.SERVED", "enabled.idle"],
    ],
  },
});
