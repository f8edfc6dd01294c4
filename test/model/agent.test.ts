import { test } from "uvu";
import * as assert from "uvu/assert";
import { agentMachine } from "../../machines/agent/agent.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, not, whenever } from "./harness.ts";
import { recordedActions, stateAfter } from "./recorded.ts";

const apply = { type: "APPLY.REQUESTED", id: 1 };
const another = { type: "APPLY.REQUESTED", id: 3 };
const start = { type: "START.REQUESTED", id: 2 };
const lost = { type: "WORKER.LOST" };
const input = { reloadIntervalMs: 5_000, maxWaiting: 1, reloadAttempts: 3 };
const key = ({ applies, starts, current, restMs }: Record<string, unknown>) => ({ applies, starts, current, restMs });
const begun = [done("recover"), done("attach"), done("reconcile", false)];
/** Limits the exploration to one pending start request from HAProxy's wrapper script. */
const skip = ({ context }: { context: unknown }, { type }: { type: string }): boolean =>
  type === "START.REQUESTED" && (context as { starts: unknown[] }).starts.length > 0;

modelTests({
  machine: agentMachine,
  input,
  key,
  skip,
  variants: {
    beginning: {
      events: [
        ...begun,
        done("reconcile", true),
        failed("recover"),
        failed("attach"),
        failed("reconcile"),
        { type: "xstate.after.recoverRetry.agent.broken" },
        { type: "xstate.after.attachRetry.agent.detached.pausing" },
        apply,
        start,
        done("prepareStart"),
        failed("prepareStart"),
        lost,
      ],
    },
    work: {
      events: [
        ...begun,
        apply,
        start,
        done("apply", { id: 1, next: "done" }),
        done("apply", { id: 1, next: "reload" }),
        failed("apply"),
        done("reload", { id: 1, end: "loaded" }),
        done("reload", { id: 1, end: "lost" }),
        failed("reload"),
        done("prepareStart"),
        failed("prepareStart"),
        lost,
      ],
    },
    pacing: {
      events: [
        ...begun,
        done("reconcile", true),
        apply,
        done("apply", { id: 1, next: "reload" }),
        done("apply", { id: 1, next: "postpone" }),
        done("schedule"),
        failed("schedule"),
        done("reload", { id: 1, end: "refused" }),
        { type: "xstate.after.reloadInterval.agent.ready.pacing.quiet.wait.least" },
        done("weigh", 0),
        done("weigh", 40_000),
        failed("weigh"),
        { type: "xstate.after.oldWorkerRecheck.agent.ready.pacing.quiet.wait.stretched" },
      ],
    },
    files: {
      events: [
        ...begun,
        apply,
        done("apply", { id: 1, next: "done" }),
        { type: "xstate.after.foldDelay.agent.ready.files.dirty" },
        done("fold", "more"),
        done("fold", "diverged"),
        done("fold", "whole"),
        done("fold", "reloadPending"),
        failed("fold"),
        { type: "xstate.after.foldRetry.agent.ready.files.unfoldable" },
      ],
    },
    removals: { events: [...begun, { type: "REMOVALS.QUEUED" }, failed("removals"), lost] },
  },
  invariants: {
    "a finished request frees the agent for the next": whenever(
      [
        anyOf("failed apply", "failed schedule", "failed prepareStart", "done prepareStart"),
        "from ready",
        ({ before }) => before.context.applies.length + before.context.starts.length === 0,
      ],
      anyOf("in ready.work.idle", "starts reload"),
    ),
    "the apply queue is bounded": whenever(
      "on APPLY.REQUESTED",
      ({ after }) => after.context.applies.length <= input.maxWaiting,
    ),
    "an idle agent has no waiting request": whenever(
      "in ready.work.idle",
      ({ after: { context } }) => context.applies.length + context.starts.length === 0 && context.current === undefined,
    ),
    "no apply waits while HAProxy is away": whenever("in detached", ({ after }) => after.context.applies.length === 0),
    "a postponed reload does not start at once": whenever(
      ["done apply next=postpone", "from ready.pacing.open"],
      ["in ready.pacing.quiet.wish.pending", "does startInterval", "starts schedule"],
    ),
    "every reload starts a rate limit interval": exactlyWhen(anyOf("starts reload", "does startInterval"), [
      "in ready.pacing.quiet.wait.least",
      not("from ready.pacing.quiet.wait.least"),
    ]),
    "no reload starts inside the interval": whenever("from ready.pacing.quiet.wait.least", not("starts reload")),
    "a pending reload is kept while the worker lives": whenever(
      ["from ready.pacing.quiet.wish.pending", "in ready"],
      anyOf("in ready.pacing.quiet.wish.pending", "in ready.pacing.due", "starts reload"),
    ),
    "the agent is ready only after reconciling the worker": exactlyWhen("does markReady", "done reconcile"),
    "losing the worker outside a reload detaches": whenever(
      ["on WORKER.LOST", anyOf("from ready", "from reconciling"), not("from ready.work.reloading")],
      "in detached",
    ),
    "a reload that loses the worker detaches": whenever(anyOf("failed reload", "done reload end=lost"), "in detached"),
    "queued removals reach the removal actor": whenever(
      ["on REMOVALS.QUEUED", "from ready"],
      "sends REMOVALS.QUEUED to=removals",
    ),
  },
  scenarios: {
    "a starting agent retries reading its saved files and connecting to HAProxy until both succeed": [
      [failed("recover"), "broken", "does logFailure"],
      [1_000, "recovering", "starts recover"],
      [done("recover"), "detached.attaching", "does rejectAsUnavailable", "starts attach"],
      [failed("attach"), "detached.pausing"],
      [100, "detached.attaching", "starts attach"],
      [start, "detached.starting", "starts prepareStart id=2"],
      [done("prepareStart"), "detached.pausing"],
      100,
      [done("attach"), "reconciling", "starts reconcile"],
      [done("reconcile", true), "ready.work.reloading", "does markReady", "starts removals", "starts reload"],
    ],
    "the agent saves Runtime API changes to disk after 200 ms; a failed save is retried and reloads HAProxy": [
      ...begun,
      [apply, "ready.work.applying", "starts apply id=1"],
      [done("apply", { next: "done" }), "ready.files.dirty"],
      [200, "ready.files.folding", "starts fold"],
      [failed("fold"), "ready.files.unfoldable", "does freeMemoryOfRecentApplies", "does logFailure"],
      [2_000, "ready.files.refolding", "starts fold"],
      [done("fold", "whole"), "ready.files.clean", "starts reload"],
    ],
    "the agent delays a second HAProxy reload until the minimum reload interval has passed": [
      ...begun,
      apply,
      [done("apply", { next: "reload" }), "ready.work.reloading", "starts reload id=1", "waits 5000"],
      [lost, "ready.work.reloading", "does logOldWorkerDisconnected"],
      [done("reload", { end: "loaded" }), "ready.work.idle"],
      another,
      [done("apply", { next: "reload" }), "ready.work.scheduling", "starts schedule id=3"],
      [done("schedule"), "ready.work.idle"],
      5_000,
      [done("weigh", 700), "ready.pacing.quiet.wait.stretched", "waits 700"],
      [700, "ready.pacing.quiet.wait.weighing", "starts weigh"],
      [done("weigh", 0), "ready.work.reloading", "starts reload"],
    ],
  },
});

const actions = [
  "rejectAsBusy",
  "rejectAsUnavailable",
  "respondWithError",
  "markReady",
  "logOldWorkerDisconnected",
  "logFailure",
];
const heard = (...events: { readonly type: string }[]): string[] =>
  recordedActions(agentMachine, input, actions, events);
/**
 * The actions of every startup: reject the waiting requests (here, none) while looking for HAProxy, then become ready.
 */
const beginning = ['rejectAsUnavailable {"ids":[]}', "markReady"];
const afterBeginning = (...events: { readonly type: string }[]): string[] => {
  const ran = heard(...begun, ...events);
  assert.equal(ran.slice(0, 2), beginning);
  return ran.slice(2);
};

test("the agent rejects a configuration update at once if it is busy or HAProxy is unavailable", () => {
  assert.equal(heard(apply, another), ['rejectAsBusy {"id":3}']);
  assert.equal(heard(apply, done("recover")), ['rejectAsUnavailable {"ids":[1]}']);
  assert.equal(heard(done("recover"), apply), ['rejectAsUnavailable {"ids":[]}', 'rejectAsUnavailable {"ids":[1]}']);
  assert.equal(afterBeginning(apply, lost), ['rejectAsUnavailable {"ids":[1]}']);
});

test("the agent responds with an error when it fails to carry out a request, such as a configuration update", () => {
  const told = (id: number): string[] => [`respondWithError {"id":${id},"error":"defect"}`];
  assert.equal(heard(done("recover"), start, failed("prepareStart")).slice(1), told(2));
  assert.equal(afterBeginning(start, failed("prepareStart")), told(2));
  assert.equal(afterBeginning(apply, failed("apply")), told(1));
  const reloaded = [apply, done("apply", { id: 1, next: "reload" }), done("reload", { id: 1, end: "loaded" })];
  assert.equal(
    afterBeginning(...reloaded, apply, done("apply", { id: 1, next: "reload" }), failed("schedule")),
    told(1),
  );
});

test("after saving configuration files that need an HAProxy reload, the agent schedules one unless a reload is running", () => {
  const pacing = (...events: { readonly type: string }[]): unknown =>
    (stateAfter(agentMachine, input, [...begun, ...events]) as { ready: { pacing: unknown } }).ready.pacing;
  const folding = [
    apply,
    done("apply", { id: 1, next: "done" }),
    { type: "xstate.after.foldDelay.agent.ready.files.dirty" },
  ];
  const content = { quiet: { wish: "content", wait: "least" } };
  const reload = [apply, done("apply", { id: 1, next: "reload" })];
  const refused = done("reload", { id: 1, end: "refused" });
  const foldAgain = { type: "xstate.after.foldDelay.agent.ready.files.dirty" };
  assert.equal(pacing(...reload, refused, foldAgain), content);
  assert.equal(pacing(...reload, refused, foldAgain, done("fold", "whole")), content);
  const pending = { quiet: { wish: "pending", wait: "least" } };
  assert.equal(pacing(...reload, refused, foldAgain, done("fold", "reloadPending")), pending);
  // The reload is in progress when the checkpoint (`fold`) ends.
  assert.equal(pacing(...folding, ...reload, done("fold", "reloadPending")), content);
});

test("the agent logs a failed background step, such as recovery or a reload, with the step's name", () => {
  const logged = (what: string): string => `logFailure {"what":"${what}","error":"defect"}`;
  assert.equal(heard(failed("recover")), [logged("recover")]);
  assert.equal(heard(done("recover"), done("attach"), failed("reconcile")).slice(1, 2), [logged("reconcile")]);
  assert.equal(afterBeginning(failed("removals")), [logged("removals")]);
  const reload = [apply, done("apply", { id: 1, next: "reload" })];
  assert.equal(afterBeginning(...reload, failed("reload")).slice(0, 1), [logged("reload")]);
  assert.equal(afterBeginning(...reload, lost), ["logOldWorkerDisconnected"]);
  const folding = [
    apply,
    done("apply", { id: 1, next: "done" }),
    { type: "xstate.after.foldDelay.agent.ready.files.dirty" },
  ];
  assert.equal(afterBeginning(...folding, failed("fold")), [logged("fold")]);
  const again = { type: "xstate.after.foldRetry.agent.ready.files.unfoldable" };
  assert.equal(afterBeginning(...folding, failed("fold"), again, failed("fold")), [logged("fold"), logged("fold")]);
});

test.run();
