import { confirmationMachine } from "../../machines/controller/confirmation.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, not } from "./harness.ts";

const listed = done("list", { version: "7" });
const throttled = { type: "xstate.error.actor.list", error: { message: "429", status: 429, retryAfterMs: 3_000 } };

modelTests({
  machine: confirmationMachine,
  input: {},
  events: [
    listed,
    done("list", { isUninstalled: true }),
    failed("list"),
    done("catchUp"),
    failed("catchUp"),
    { type: "STREAM.OPENED" },
    { type: "xstate.after.limit.confirmation.listing.waiting" },
    { type: "xstate.after.limit.confirmation.catchingUp.behind" },
    { type: "xstate.after.limit.confirmation.catchingUp.reopening" },
    { type: "xstate.after.backoff.confirmation.failed" },
  ],
  key: () => [],
  invariants: {
    "only a watch that is known to be behind is reopened": exactlyWhen("does reopenWatch", [
      "after limit",
      "from catchingUp.behind",
    ]),
    "every failure is reported": exactlyWhen(
      anyOf("failed list", "failed catchUp", ["after limit", not("from catchingUp.behind")]),
      "does reportFailure",
    ),
  },
  scenarios: {
    "a watch is confirmed when it has delivered the newest listed object": [
      [listed, "catchingUp.behind", "starts catchUp version=7"],
      [1_999, "catchingUp.behind"],
      [done("catchUp"), "confirmed", "finishes"],
    ],
    "an unused kind that was uninstalled needs no watch": [
      [done("list", { isUninstalled: true }), "confirmed", "finishes"],
    ],
    "a slow list is reported, but still counts": [
      [2_000, "listing.overdue", "does reportFailure"],
      [listed, "catchingUp.behind", "starts catchUp"],
    ],
    "a watch that stays behind is reopened, and then reported": [
      listed,
      [2_000, "catchingUp.reopening", "does reopenWatch"],
      [2_000, "failed", "stops catchUp", "does reportFailure"],
      ["STREAM.OPENED", "listing.waiting", "starts list"],
    ],
    "a defect while catching up confirms nothing": [listed, [failed("catchUp"), "failed", "does reportFailure"]],
    "failed lists are repeated at doubling intervals, and not before Retry-After": [
      failed("list"),
      [500, "listing.waiting", "starts list"],
      failed("list"),
      [999, "failed"],
      [1, "listing.waiting", "starts list"],
      [throttled, "failed", "does reportFailure status=429"],
      [2_999, "failed"],
      [1, "listing.waiting", "starts list"],
    ],
  },
});
