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
    "endpoint and map changes are not deployed separately if the whole configuration can be deployed at once": [
      [rendered, "waiting"],
      ["PLAN.RELEASED", "idle"],
      [60_000, "idle"],
    ],
    "endpoint and map changes are deployed ahead of a configuration that has waited 5 ms for validation": [
      rendered,
      [5, "expediting", "starts expedite"],
      [expedited("partial"), "idle", "emits PLAN.EXPEDITED planId=partial seq=7"],
    ],
    "if a new render arrives while an endpoint-and-map-only update is being built, a second update follows": [
      rendered,
      5,
      [rendered, "expediting"],
      [expedited(""), "waiting"],
    ],
    "after a failed render, a rejected configuration or a rollback, an endpoint-and-map-only update is tried": [
      [podFailed("other"), "idle"],
      ...[podFailed("configRejected"), "RENDER.FAILED", "PLAN.REJECTED", "POD.REVERTED"].flatMap((event) => [
        [event, "waiting"],
        5,
        [expedited(""), "idle"],
      ]),
    ],
  },
});
