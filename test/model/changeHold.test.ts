import { changeHoldMachine } from "../../machines/controller/changeHold.ts";
import { anyOf, done, failed, modelTests, not, whenever } from "./harness.ts";

const pass = (fields = {}) => ({
  type: "PASS.ENDED",
  needsNewRead: false,
  hasFailingRead: false,
  isCutOff: false,
  ...fields,
});
const needsRead = pass({ needsNewRead: true });
const failing = pass({ needsNewRead: true, hasFailingRead: true });
const cutOff = pass({ hasFailingRead: true, isCutOff: true });
const WAITS = ["awaitAnswers", "awaitRetries", "awaitConnection"];

modelTests({
  machine: changeHoldMachine,
  events: [
    pass(),
    needsRead,
    failing,
    cutOff,
    ...["RENDER.ENDED", "EDITS.SERVED"].map((type) => ({ type })),
    ...WAITS.flatMap((id) => [done(id), failed(id)]),
    { type: "xstate.after.limit.changeHold.enabled.holding" },
  ],
  invariants: {
    "the next render may be held again": whenever(
      ["from enabled", "on RENDER.ENDED"],
      anyOf("in enabled.idle", "in enabled.interrupted"),
    ),
    "only an outage is remembered for the next render": whenever(
      ["on RENDER.ENDED", "in enabled.interrupted"],
      anyOf("from enabled.disconnected", "from enabled.holding.awaitingRetries"),
    ),
    "a wait that ends releases its pass": whenever(
      anyOf(...WAITS.map((id) => `failed ${id}`)),
      not("in enabled.disconnected"),
    ),
  },
  scenarios: {
    "a pass that has all its reads is released": [[pass(), "enabled.idle"]],
    "the holds of one render end after two seconds in total": [
      [needsRead, "enabled.holding.awaitingAnswers", "starts awaitAnswers"],
      [done("awaitAnswers"), "enabled.holding.repeating"],
      [pass(), "enabled.holding.repeating"],
      1_999,
      [needsRead, "enabled.holding.awaitingAnswers", "starts awaitAnswers"],
      [1, "enabled.expired"],
      [needsRead, "enabled.expired"],
      [failing, "suspended"],
    ],
    "holds resume as soon as no edit waits, and no earlier": [
      [failing, "suspended"],
      60_000,
      "RENDER.ENDED",
      [needsRead, "suspended"],
      ["EDITS.SERVED", "enabled.idle"],
    ],
    "a hold lasts as long as an outage, and then awaits the retries": [
      needsRead,
      done("awaitAnswers"),
      [cutOff, "enabled.disconnected", "starts awaitConnection"],
      [600_000, "enabled.disconnected"],
      [done("awaitConnection"), "enabled.holding.awaitingRetries", "starts awaitRetries"],
      [done("awaitRetries"), "enabled.holding.repeating"],
      [failing, "suspended"],
      [cutOff, "enabled.disconnected", "starts awaitConnection"],
    ],
    "the render after an interrupted one awaits the retries too": [
      [cutOff, "enabled.disconnected", "starts awaitConnection"],
      ["RENDER.ENDED", "enabled.interrupted"],
      [cutOff, "enabled.disconnected", "starts awaitConnection"],
      "RENDER.ENDED",
      [failing, "enabled.holding.awaitingRetries", "starts awaitRetries"],
      [2_000, "enabled.expired"],
      [cutOff, "enabled.disconnected", "starts awaitConnection"],
      "RENDER.ENDED",
      [pass(), "enabled.idle"],
    ],
  },
});
