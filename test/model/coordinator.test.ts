import { coordinatorMachine } from "../../machines/controller/leader/coordinator.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, not, whenever } from "./harness.ts";

const trigger = (reason: string) => ({ type: "RECONCILE.TRIGGERED", reason });
const missesObjects = done("render", { type: "RENDER.DEFERRED", aliases: [], objects: ["secrets/n/a"] });
const start = [trigger("became_leader"), "ITERATION.ACCEPTED", "PODS.SETTLED"];

const restored = done("restore", { stale: { policies: "digest" }, unreadable: [] });
const catchUp = [restored, done("compareWatches", []), done("confirmEdits", [])];
const input = { iterationReady: false, podsSettled: false };

modelTests({
  machine: coordinatorMachine.provide({
    guards: {
      hasCaughtUpInThisTerm: ({ context }) => context.caughtUpIn === "this term",
      wasPreviousLeader: ({ context }) => context.caughtUpIn === "the previous term",
    },
  }),
  input,
  variants: {
    newLeader: {},
    sameLeader: { input: { ...input, caughtUpIn: "the previous term" } },
    restarted: { input: { ...input, caughtUpIn: "this term" } },
  },
  events: [
    ...catchUp,
    failed("restore"),
    ...["compareWatches", "confirmEdits"].flatMap((step) => [done(step, ["policies"]), failed(step)]),
    trigger("resource_change"),
    trigger("drift_prevention"),
    { type: "ITERATION.ACCEPTED", iteration: 1, version: "v", generation: 1, planId: "p", driftIntervalMs: 1 },
    { type: "PODS.SETTLED" },
    done("render", { type: "PLAN.RENDERED", planId: "p1", seq: 5, iteration: 2 }),
    done("render", { type: "RENDER.FAILED", iteration: 2, message: "map.tmpl:1:2" }),
    failed("render"),
    missesObjects,
    done("awaitReads"),
    failed("awaitReads"),
    { type: "xstate.after.readLimit.coordinator.awaitingReads" },
  ],
  key: ({ current, pending, iterationReady, podsSettled, handover }: Record<string, unknown>) => ({
    handover,
    current,
    pending,
    iterationReady,
    podsSettled,
  }),
  invariants: {
    "only a confirmed leader, or one that succeeds itself, has caught up": exactlyWhen(
      "does recordCatchUp",
      anyOf(
        ["done confirmEdits", not("emits RENDER.DEFERRED")],
        [anyOf("done restore", "failed restore"), ({ after }) => after.context.caughtUpIn === "the previous term"],
      ),
    ),
    "the catch-up ends with a render": exactlyWhen("does recordCatchUp", ["from catchingUp", "starts render"]),
    "only a restarted coordinator skips the catch-up": whenever(
      ["from waiting", anyOf("in idle", "in rendering")],
      ({ after }) => after.context.caughtUpIn === "this term",
    ),
    "a finished render leads to idle, the next render or the wait for objects": whenever(
      [anyOf("done", "failed"), not("from catchingUp")],
      anyOf("in idle", "starts render", "starts awaitReads"),
    ),
    "the wait for objects ends with a render that cannot wait again": whenever(
      ["from awaitingReads", not("on")],
      "starts render mayAwaitReads=false",
    ),
    "only the first plan may wait for objects": whenever(
      "emits PLAN.RENDERED",
      ({ after }) => !after.context.mayAwaitReads,
    ),
    "a render needs a configuration and the pod list": whenever(
      "starts render",
      ({ after }) => after.context.iterationReady && after.context.podsSettled,
    ),
    "a running render is never interrupted": whenever(["from rendering", "on"], ["in rendering", not("starts render")]),
    "a render is superseded exactly while a trigger waits for it": exactlyWhen("in rendering.superseded", [
      "in rendering",
      ({ after }) => after.context.pending.length > 0,
    ]),
    "a superseded render is followed by one more": whenever(
      ["from rendering.superseded", anyOf("done", "failed"), not("emits RENDER.DEFERRED")],
      ["starts render", "in rendering.current"],
    ),
    "every plan is announced": exactlyWhen("emits PLAN.RENDERED", "done render planId=p1"),
    "a coordinator that is ready catches up, is idle, renders or waits for objects": whenever(
      ({ after }) => after.context.iterationReady && after.context.podsSettled,
      anyOf("in catchingUp", "in idle", "in rendering", "in awaitingReads"),
    ),
    "a render has a reason": whenever("starts render", ({ after }) => after.context.current.length > 0),
    "no trigger waits while idle": whenever("in idle", ({ after }) => after.context.pending.length === 0),
    "every failed render is reported": exactlyWhen(
      "emits RENDER.FAILED",
      anyOf("failed render", "failed compareWatches", "failed confirmEdits", "done render message=map.tmpl:1:2"),
    ),
  },
  scenarios: {
    "a leader with a stale watch pauses, and reads its predecessor's record until that succeeds": [
      ...start,
      [failed("restore"), "catchingUp.comparingWatches", "does reportUnreadRecord", "starts compareWatches"],
      [done("compareWatches", ["policies"]), "catchingUp.paused", "emits RENDER.DEFERRED aliases=[policies]"],
      [trigger("resync"), "catchingUp.restoring", "starts restore"],
      restored,
      [done("compareWatches", []), "catchingUp.confirmingEdits", "starts confirmEdits"],
      [done("confirmEdits", ["policies"]), "catchingUp.paused", "emits RENDER.DEFERRED aliases=[policies]"],
      [trigger("resync"), "catchingUp.comparingWatches", "starts compareWatches"],
    ],
    "the first plan is rendered as soon as its objects are read": [
      ...start,
      ...catchUp,
      missesObjects,
      [done("awaitReads"), "rendering.current", "starts render reasons=[became_leader]"],
    ],
    "a failure during the wait for objects ends it": [
      ...start,
      ...catchUp,
      missesObjects,
      [failed("awaitReads"), "rendering.current", "starts render"],
    ],
    "the first plan waits for unreadable objects for a minute, however many triggers arrive": [
      ...start,
      ...catchUp,
      [failed("render"), "idle", "emits RENDER.FAILED"],
      [trigger("resync"), "rendering", "starts render mayAwaitReads=true"],
      [missesObjects, "awaitingReads", "emits RENDER.DEFERRED", "starts awaitReads"],
      59_999,
      [trigger("resource_change"), "awaitingReads"],
      [1, "rendering.current", "starts render reasons=[resync,resource_change] mayAwaitReads=false"],
    ],
    "render requests that arrive during a render are merged into a single follow-up render": [
      [trigger("configuration"), "waiting"],
      ["ITERATION.ACCEPTED", "waiting"],
      "PODS.SETTLED",
      restored,
      done("compareWatches", []),
      [done("confirmEdits", []), "rendering.current", "does recordCatchUp", "starts render reasons=[configuration]"],
      [trigger("resource_change"), "rendering.superseded"],
      [trigger("drift_prevention"), "rendering.superseded"],
      [
        done("render", { type: "PLAN.RENDERED", planId: "p1" }),
        "rendering.current",
        "emits PLAN.RENDERED planId=p1",
        "starts render reasons=[resource_change,drift_prevention]",
      ],
      trigger("resync"),
      [failed("render"), "rendering.current", "emits RENDER.FAILED", "starts render reasons=[resync]"],
      [failed("render"), "idle", "emits RENDER.FAILED"],
    ],
  },
});
