import { suite } from "uvu";
import * as assert from "uvu/assert";
import { createActor, fromPromise, setup, SimulatedClock } from "xstate";
import { podApplyMachine } from "../../machines/controller/leader/podApply.ts";
import type { ApplyReply, KnownState, PodApplyReport, SendRequest } from "../../machines/controller/leader/podApply.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, not, whenever } from "./harness.ts";

const known = (applied: string, more: Partial<KnownState> = {}): KnownState => ({
  applied,
  isLoaded: true,
  lastGood: "p0",
  needsBlob: false,
  drifted: false,
  needsRepeat: false,
  ...more,
});
const apply = (planId: string) => ({ type: "POD.APPLY", planId, seq: Number(planId[1]), verify: false });
const input = { pod: "a", backoffMs: (attempt: number) => 100 * attempt };
const key = ({
  wanted,
  verify,
  isReportPending,
  known: state,
  inFlight,
  form,
  attempt,
  rereads,
  validated,
  rejected,
}: Record<string, unknown>) => ({
  wanted,
  verify,
  isReportPending,
  known: state,
  inFlight,
  form,
  attempt: Math.min(attempt as number, 1),
  rereads,
  validated,
  rejected,
});
const returned = { type: "POD.READIED", pod: "a", isReturn: true };
const firstReady = { ...returned, isReturn: false };
const backoff = { type: "xstate.after.backoff.podApply.work.backingOff" };

modelTests({
  machine: podApplyMachine,
  input,
  key,
  variants: {
    apply: {
      events: [
        apply("p1"),
        apply("p2"),
        done("readState", known("p1")),
        done("send", { kind: "applied", mode: "runtime", known: known("p2") }),
        done("send", { kind: "rejected", cause: "configRejected", message: "[ALERT] no", known: known("p0") }),
        done("send", { kind: "deposed", epoch: 9 }),
        failed("readState"),
        failed("send"),
        { type: "xstate.after.responseOverdue.podApply.work.reading" },
        { type: "xstate.after.responseOverdue.podApply.work.sending" },
        backoff,
      ],
    },
    readiness: {
      events: [
        apply("p1"),
        { type: "POD.REVERT", planId: "p1" },
        done("readState", known("p0")),
        done("readState", known("p1")),
        done("send", { kind: "deposed", epoch: 9 }),
        failed("send"),
        backoff,
        returned,
        firstReady,
      ],
    },
    moved: {
      events: [
        apply("p1"),
        done("readState", known("p0")),
        done("send", { kind: "applied", mode: "reload", known: known("p1") }),
        done("send", { kind: "moved" }),
        done("send", { kind: "baseline_unknown" }),
        backoff,
      ],
    },
    drift: {
      events: [
        { type: "POD.APPLY", planId: "p1", seq: 1, verify: true },
        apply("p2"),
        done("readState", known("p1")),
        done("readState", known("p1", { drifted: true })),
        done("send", { kind: "applied", mode: "reload", known: known("p1") }),
        failed("send"),
        backoff,
      ],
    },
    promote: {
      events: [
        apply("p1"),
        { type: "POD.APPLY", planId: "p1", seq: 1, verify: true },
        { type: "POD.PROMOTE", planId: "p1" },
        { type: "POD.PROMOTE", planId: "p2" },
        done("readState", known("p1")),
        done("readState", known("p1", { lastGood: "p1" })),
        done("promote", { kind: "applied", mode: "noop", known: known("p1", { lastGood: "p1" }) }),
        done("promote", { kind: "moved" }),
        failed("promote"),
        failed("readState"),
        { type: "xstate.after.promotionSettle.podApply.promotion.settling" },
      ],
    },
    revert: {
      events: [
        apply("p1"),
        { type: "POD.REVERT", planId: "p1" },
        done("readState", known("p0")),
        done("readState", known("p1")),
        done("readState", known("p1", { isLoaded: false })),
        done("send", { kind: "applied", mode: "runtime", known: known("p1", { isLoaded: false }) }),
        done("revert", { kind: "applied", mode: "file_only", known: known("p0") }),
        done("revert", { kind: "baseline_unknown" }),
        failed("revert"),
        backoff,
      ],
    },
    blob: {
      events: [
        apply("p1"),
        apply("p2"),
        done("readState", known("p1", { needsBlob: true })),
        done("readState", known("", { needsBlob: true })),
        done("send", { kind: "applied", mode: "runtime", known: known("p2", { needsBlob: true }) }),
        done("storeBlob"),
        failed("storeBlob"),
        { type: "xstate.after.blobSettle.podApply.blob.settling" },
        { type: "xstate.after.blobRetry.podApply.blob.failed" },
      ],
    },
  },
  invariants: {
    "nothing is sent to a pod whose state is unknown": whenever(
      "starts send",
      ({ after }) => after.context.known !== undefined,
    ),
    "a request in flight is cancelled only when its pod turns ready": whenever(
      ["from work.sending", anyOf("on", "after"), not("on POD.READIED")],
      ["in work.sending", not("starts send")],
    ),
    "the newest plan wins": whenever("on POD.APPLY", ({ event, after }) => after.context.wanted === event.planId),
    "a deposed leader sends no more plans": whenever(
      anyOf("from work.deposed", "done send kind=deposed"),
      "in work.deposed",
    ),
    "being deposed is reported": exactlyWhen("done send kind=deposed", "sends POD.DEPOSED epoch=9"),
    "failures and silence are reported": whenever(
      anyOf("failed send", "failed readState", "done send kind=rejected", "after responseOverdue"),
      "sends POD.SETTLED outcome=failed",
    ),
    "a failed write invalidates the cached state": whenever(
      anyOf("failed send", "failed revert", "done send kind=rejected"),
      ["in work.backingOff", ({ after }) => after.context.known === undefined],
    ),
    "only the applied and validated plan is promoted": whenever(
      "starts promote",
      ({ after }) => after.context.known.applied === after.context.validated,
    ),
    "only a rejected plan is reverted": whenever(
      "starts revert",
      ({ after }) => after.context.known.applied === after.context.rejected,
    ),
  },
  scenarios: {
    "a pod that turns ready again gets new connections at once, and its backoff starts over": [
      [returned, "work.idle", "does dropConnections"],
      apply("p1"),
      done("readState", known("p0")),
      [returned, "work.reading", "does dropConnections", "starts readState"],
      failed("readState"),
      [returned, "work.reading", "does dropConnections", "starts readState"],
      [returned, "work.reading", "does dropConnections", "starts readState"],
      [failed("readState"), "work.backingOff", "sends POD.SETTLED outcome=failed", "waits 100"],
    ],
    "a promotion whose connection is dropped is repeated": [
      apply("p1"),
      done("readState", known("p1")),
      { type: "POD.PROMOTE", planId: "p1" },
      250,
      returned,
      [250, "promotion.promoting", "starts promote planId=p1"],
    ],
    "an interrupted full apply that the agent has finished causes no second reload": [
      apply("p1"),
      done("readState", known("p0", { drifted: true })),
      returned,
      [done("readState", known("p1")), "work.idle", "sends POD.SETTLED outcome=applied"],
    ],
    "a pod's first readiness interrupts nothing, unless a request has failed": [
      apply("p1"),
      done("readState", known("")),
      [firstReady, "work.sending"],
      failed("send"),
      [firstReady, "work.reading", "does dropConnections", "starts readState"],
    ],
    "a new configuration is sent to a pod without waiting for a running drift check": [
      apply("p1"),
      done("readState", known("p1")),
      [{ ...apply("p1"), verify: true }, "work.reading", "starts readState verify=true"],
      [apply("p2"), "work.sending", "starts send planId=p2"],
    ],
    "a new pod is asked once which configuration it has, and a later change is sent as a single diff": [
      [apply("p1"), "work.reading", "starts readState"],
      [done("readState", known("p1")), "work.idle", "sends POD.SETTLED outcome=applied mode=noop isLoaded=true"],
      [apply("p2"), "work.sending", "starts send planId=p2 form=delta"],
      [
        done("send", { kind: "applied", known: known("p2") }),
        "work.idle",
        "sends POD.SETTLED outcome=applied planId=p2",
      ],
    ],
    "a configuration whose reload is pending is not reported as loaded, even if it is applied again": [
      apply("p1"),
      done("readState", known("p0")),
      [
        done("send", { kind: "applied", mode: "scheduled", known: known("p1", { isLoaded: false }) }),
        "work.idle",
        "sends POD.SETTLED mode=scheduled isLoaded=false",
      ],
      [apply("p1"), "work.idle", "sends POD.SETTLED mode=noop isLoaded=false"],
    ],
    "a failed pod update is classified by the cause that the agent returns, not by its error text": [
      apply("p1"),
      done("readState", known("p0")),
      [
        done("send", { kind: "rejected", cause: "configRejected", message: "exited with code 139" }),
        "work.backingOff",
        "sends POD.SETTLED cause=configRejected",
      ],
      apply("p2"),
      [failed("readState", "[ALERT]"), "work.backingOff", "sends POD.SETTLED cause=other"],
    ],
    "a pod gets a full upload if it lacks the configuration that a diff is based on": [
      apply("p1"),
      done("readState", known("p0")),
      [done("send", { kind: "baseline_unknown" }), "work.reading", "starts readState"],
      [done("readState", known("p0")), "work.sending", "starts send form=full"],
    ],
    "an unreachable pod is retried after the backoff, or at once when a new configuration arrives": [
      apply("p1"),
      [failed("readState"), "work.backingOff", "sends POD.SETTLED", "waits 100"],
      [100, "work.reading", "starts readState"],
      failed("readState"),
      [apply("p2"), "work.reading", "starts readState"],
    ],
    "a validated configuration is marked as last good and stored on the pod; a failed upload is retried": [
      apply("p1"),
      done("readState", known("p1", { needsBlob: true })),
      [{ type: "POD.PROMOTE", planId: "p1" }, "promotion.settling"],
      [250, "promotion.promoting", "starts promote planId=p1"],
      [done("promote", { kind: "applied", known: known("p1", { lastGood: "p1" }) }), "promotion.none"],
      [250, "blob.storing", "starts storeBlob planId=p1"],
      [failed("storeBlob"), "blob.failed"],
      [5_000, "blob.storing", "starts storeBlob"],
      [done("storeBlob"), "blob.stored"],
    ],
    "a newer plan does not interrupt an upload": [
      apply("p1"),
      done("readState", known("p1", { needsBlob: true })),
      [500, "blob.storing", "starts storeBlob planId=p1"],
      apply("p2"),
      done("send", { kind: "applied", mode: "runtime", known: known("p2", { needsBlob: true }) }),
      [done("storeBlob"), "blob.stored"],
    ],
    "a rejected configuration is rolled back on the pod and not sent again": [
      apply("p1"),
      done("readState", known("p1")),
      [{ type: "POD.REVERT", planId: "p1" }, "work.reverting", "starts revert planId=p1"],
      [done("revert", { kind: "applied", known: known("p0") }), "work.idle", "sends POD.SETTLED outcome=reverted"],
    ],
  },
});

const test = suite("podApply with real actors");
test("an HAProxy pod is told to mark its new configuration as known good, even if that request hangs for the old configuration", async () => {
  const clock = new SimulatedClock();
  const asked: string[] = [];
  const machine = podApplyMachine.provide({
    actors: {
      readState: fromPromise(() => Promise.resolve(known("p2"))),
      promote: fromPromise<ApplyReply, { pod: string; planId: string }>(({ input: { planId } }) => {
        asked.push(planId);
        // The first answer never comes.
        return planId === "p2" && asked.length === 1
          ? new Promise(() => {})
          : Promise.resolve({ kind: "applied", mode: "noop", known: known("p3", { lastGood: planId }) });
      }),
      send: fromPromise<ApplyReply, SendRequest>(() =>
        Promise.resolve({ kind: "applied", mode: "runtime", known: known("p3", { lastGood: "p0" }) }),
      ),
    },
  });
  const parent = setup({ actors: { subject: machine } }).createMachine({
    invoke: { id: "subject", src: "subject", input },
  });
  const root = createActor(parent, { clock }).start();
  const pod = root.getSnapshot().children["subject"]!;
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  pod.send({ type: "POD.APPLY", planId: "p2", seq: 1, verify: false });
  await turn();
  pod.send({ type: "POD.PROMOTE", planId: "p2" });
  clock.increment(250);
  assert.equal(asked, ["p2"]);
  pod.send({ type: "POD.APPLY", planId: "p3", seq: 2, verify: false });
  await turn();
  pod.send({ type: "POD.PROMOTE", planId: "p3" });
  clock.increment(250);
  await turn();
  assert.equal(asked, ["p2", "p3"]);
  clock.increment(1_000);
  assert.equal(asked, ["p2", "p3"], "and not again");
  root.stop();
});
test("an HAProxy pod that does not answer the controller is reported as failed within 10 s, once per hanging request", async () => {
  const clock = new SimulatedClock();
  const reports: string[] = [];
  const state = Promise.withResolvers<KnownState>();
  const reply = Promise.withResolvers<ApplyReply>();
  const machine = podApplyMachine.provide({
    actors: {
      readState: fromPromise(() => state.promise),
      send: fromPromise<ApplyReply, SendRequest>(() => reply.promise),
    },
  });
  const parent = setup({
    types: { events: {} as PodApplyReport },
    actors: { subject: machine },
    actions: { note: (_, report: string) => reports.push(report) },
  }).createMachine({
    invoke: { id: "subject", src: "subject", input },
    on: {
      "POD.SETTLED": {
        actions: { type: "note", params: ({ event }) => `${event.planId} ${event.outcome} ${event.message ?? ""}` },
      },
    },
  });
  const root = createActor(parent, { clock }).start();
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  const silent = "p1 failed the agent has not responded for 8 s; still waiting";
  root.getSnapshot().children["subject"]!.send({ type: "POD.APPLY", planId: "p1", seq: 1, verify: false });
  clock.increment(10_000);
  clock.increment(50_000);
  assert.equal(reports, [silent]);
  state.resolve(known("p0"));
  await turn();
  clock.increment(10_000);
  clock.increment(50_000);
  assert.equal(reports, [silent, silent]);
  reply.resolve({ kind: "applied", mode: "runtime", known: known("p1") });
  await turn();
  assert.equal(reports, [silent, silent, "p1 applied "]);
  root.stop();
});
test.run();
