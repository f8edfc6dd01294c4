import { fastLaneMachine } from "../../machines/controller/leader/fastLane.ts";
import { done, exactlyWhen, failed, modelTests, not, whenever } from "./harness.ts";

const rendered = { type: "PLAN.RENDERED" };
const expedited = (planId: string, hasMore = false) => done("expedite", { planId, seq: 7, isWhole: false, hasMore });
const podFailed = (cause: string) => ({ type: "POD.FAILED", cause });

modelTests({
  machine: fastLaneMachine,
  input: { isRenderFailing: () => false },
  variants: { rendering: {}, failing: { input: { isRenderFailing: () => true } } },
  key: ({ isDue }) => isDue,
  events: [
    rendered,
    ...["RENDER.FAILED", "PLAN.RELEASED", "PLAN.REJECTED", "POD.REVERTED"].map((type) => ({ type })),
    podFailed("configRejected"),
    podFailed("other"),
    expedited("partial"),
    expedited("partial", true),
    expedited("", true),
    expedited(""),
    failed("expedite"),
    { type: "xstate.after.gateTurn.fastLane.waiting" },
  ],
  invariants: {
    "only a new plan is announced": exactlyWhen("emits PLAN.EXPEDITED", "done expedite planId=partial"),
    "a released plan is never overtaken by an older expedited one": whenever("on PLAN.RELEASED", not("in expediting")),
    "while renders fail, an older plan that is released gets the newer endpoints again": whenever(
      ["on PLAN.RELEASED", ({ after }) => after.context.isRenderFailing()],
      "in waiting",
    ),
    "untried changes bring another pass": whenever("done expedite hasMore=true", "in waiting"),
    "errors are logged": exactlyWhen("failed expedite", "does logError"),
  },
  scenarios: {
    "no separate server and map update is built if the full render is released for deployment at once": [
      [rendered, "waiting"],
      ["PLAN.RELEASED", "idle"],
      [60_000, "idle"],
    ],
    "a render that awaits validation for 5 ms gets a server and map update with the same sequence number": [
      rendered,
      [5, "expediting", "starts expedite"],
      [expedited("partial"), "idle", "emits PLAN.EXPEDITED planId=partial seq=7"],
    ],
    "a render that arrives while a server and map update is being built schedules another": [
      rendered,
      5,
      [rendered, "expediting"],
      [expedited(""), "waiting"],
    ],
    "a failed render, a rejected configuration and a pod's rollback each trigger a server and map update": [
      [podFailed("other"), "idle"],
      ...[podFailed("configRejected"), "RENDER.FAILED", "PLAN.REJECTED", "POD.REVERTED"].flatMap((event) => [
        [event, "waiting"],
        5,
        [expedited(""), "idle"],
      ]),
    ],
  },
});
