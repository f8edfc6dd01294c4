import { httpContentMachine, httpContentReads } from "../../machines/controller/httpContent.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, not, whenever } from "./harness.ts";

modelTests({
  machine: httpContentMachine,
  input: { isPromotionDue: () => true, usesKeySets: () => true },
  variants: { candidates: {}, none: { input: { isPromotionDue: () => false, usesKeySets: () => false } } },
  key: () => [],
  events: [
    ...[...httpContentReads, "SOURCES.CHANGED"].map((type) => ({ type })),
    done("schedule", 1_000),
    done("schedule", Infinity),
    done("promote", 0),
    ...["sources", "schedule", "promote"].map((actor) => failed(actor)),
    { type: "xstate.after.due.httpContent.downloads.waiting" },
    { type: "xstate.after.rest.httpContent.content.resting" },
    { type: "xstate.after.poll.httpContent.unknownKeys.polling" },
  ],
  invariants: {
    "a validation never holds up downloads": whenever("on SOURCES.CHANGED", "starts schedule"),
    "no event interrupts a validation": whenever(["on", "from content.validating"], not("stops promote")),
    "a new configuration is searched for sources": whenever("on ITERATION.ACCEPTED", "starts schedule"),
    "new content is validated, and nothing else is": whenever(
      ["from content.idle", anyOf("on SOURCES.CHANGED", "on PLAN.RENDERED", "on GRAPH.WARMED")],
      ({ after }) => after.matches({ content: after.context.isPromotionDue() ? "validating" : "idle" }),
    ),
    "agents are polled only while templates use key sets": whenever("in unknownKeys.polling", ({ after }) =>
      after.context.usesKeySets(),
    ),
    "every failure is logged": exactlyWhen(
      anyOf("failed sources", "failed schedule", "failed promote"),
      "does logError",
    ),
  },
  scenarios: {
    "a failed download is tried again after 5 s": [
      [failed("schedule"), "downloads.waiting", "does logError"],
      [4_999, "downloads.waiting"],
      [1, "downloads.scheduling", "starts schedule"],
    ],
    "a failed validation is tried again after 3 s": [
      "GRAPH.WARMED",
      [failed("promote"), "content.resting", "does logError"],
      [2_999, "content.resting"],
      [1, "content.validating", "starts promote"],
    ],
    "the leader asks the agents for unknown keys every second, however often it renders, until its term ends": [
      ["GRAPH.WARMED", "unknownKeys.off", "starts promote"],
      ["PLAN.RENDERED", "unknownKeys.polling"],
      [999, "unknownKeys.polling"],
      ["PLAN.RENDERED", "unknownKeys.polling"],
      [1, "unknownKeys.polling", "does pollRefreshRequests"],
      [1_000, "unknownKeys.polling", "does pollRefreshRequests"],
      ["TERM.ENDED", "unknownKeys.off", "does disconnectAgents"],
    ],
    "a URL that templates fetch is downloaded when its refresh is due, and not earlier": [
      [done("schedule", 1_000), "downloads.waiting"],
      [999, "downloads.waiting"],
      [1, "downloads.scheduling", "starts schedule"],
      [done("schedule", Infinity), "downloads.idle"],
    ],
    "after validating downloaded HTTP content for 1 s, the controller waits 3 s before validating more": [
      ["GRAPH.WARMED", "content.validating", "starts promote"],
      [done("promote", 1_000), "content.resting"],
      ["SOURCES.CHANGED", "content.resting", "starts schedule"],
      [2_999, "content.resting"],
      [1, "content.validating", "starts promote"],
    ],
  },
});
