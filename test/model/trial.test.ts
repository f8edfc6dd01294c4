import { trialMachine } from "../../machines/trial/trial.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, whenever } from "./harness.ts";

const after = (delay: string, state: string) => ({ type: `xstate.after.${delay}.trial.${state}` });
const passed = { result: "Passed", message: "m" };
const withdrawn = { result: "Withdrawn", message: "m" };
const INCONCLUSIVE = "does recordResult result=Inconclusive";
const joined = done("join", undefined);
const undecided = done("compare", undefined);

modelTests({
  machine: trialMachine,
  input: { durationMs: 62_000, leaveLimitMs: 130_000 },
  events: [
    { type: "TRIAL.STOPPED" },
    joined,
    done("join", "Pending"),
    failed("join"),
    undecided,
    done("compare", passed),
    failed("compare"),
    done("removePod", true),
    done("removePod", false),
    failed("removePod"),
    after("startLimit", "trying.joining"),
    after("podInterval", "trying.joining.waiting"),
    after("compareInterval", "trying.comparing.waiting"),
    after("settlingTime", "trying.comparing"),
    after("duration", "trying.comparing"),
    after("podInterval", "leaving.waiting"),
    after("leaveLimit", "leaving"),
  ],
  key: (context: object) => context,
  invariants: {
    "a trial records exactly one result, when it stops trying": exactlyWhen(
      ["from trying", "in leaving"],
      "does recordResult",
    ),
    "every result starts the removal of the pod": whenever("does recordResult", "starts removePod"),
    "a trial ends only when its pod has stopped, or at the limit": whenever(
      "in ended",
      anyOf("done removePod value=true", "after leaveLimit"),
    ),
    "only a comparison can pass": whenever("does recordResult result=Passed", "done compare"),
    "a stop ends the trial": whenever(["on TRIAL.STOPPED", "from trying"], INCONCLUSIVE),
    "a late settling time does not prolong a short trial": whenever(
      ({ before }) => before?.context.progress === "over",
      ({ after: { context } }) => context.progress === "over",
    ),
  },
  scenarios: {
    "the pod joins, is compared until the duration is over, and drains": [
      [done("join", "Pending"), "trying.joining.waiting"],
      [2_000, "trying.joining.checking", "starts join"],
      [joined, "trying.comparing.waiting"],
      [5_000, "trying.comparing.reading", "starts compare value=early"],
      54_000,
      undecided,
      1_000,
      [2_000, "trying.comparing.waiting"],
      [2_000, "trying.comparing.reading", "starts compare value=over"],
      [done("compare", passed), "leaving.removing", "does recordResult result=Passed", "starts removePod"],
      [done("removePod", false), "leaving.waiting"],
      2_000,
      [done("removePod", true), "ended", "finishes"],
    ],
    "a withdrawal does not wait for the duration": [
      joined,
      5_000,
      [done("compare", withdrawn), "leaving.removing", "does recordResult result=Withdrawn", "starts removePod"],
    ],
    "only three failed checks in a row end the trial": [
      joined,
      ...[failed("compare"), failed("compare"), undecided, failed("compare"), failed("compare")].flatMap((event) => [
        5_000,
        [event, "trying.comparing.waiting"],
      ]),
      5_000,
      [failed("compare"), "leaving.removing", INCONCLUSIVE, "starts removePod"],
    ],
  },
});
