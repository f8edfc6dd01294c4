import { suite } from "uvu";
import * as assert from "uvu/assert";
import { createActor, fromPromise, SimulatedClock } from "xstate";
import { publisherMachine, publisherReads } from "../../machines/controller/leader/publisher.ts";
import type { PublicationReport, PublisherInput } from "../../machines/controller/leader/publisher.ts";
import { anyOf, done, exactlyWhen, modelTests, not, whenever } from "./harness.ts";

const report: PublicationReport = { planId: "p1", writes: 2, tookMs: 5, problem: null };
const events = [
  ...publisherReads.map((type) => ({ type })),
  { type: "xstate.done.actor.read" },
  { type: "xstate.error.actor.read", error: new Error("no answer") },
  { type: "xstate.done.actor.publish", output: report },
  { type: "xstate.done.actor.publish", output: { ...report, problem: { reason: "TooLarge", message: "too large" } } },
  { type: "xstate.error.actor.publish", error: "refused" },
  { type: "xstate.after.settle.publisher.waiting.settling" },
  { type: "xstate.after.maxSettle.publisher.waiting" },
  { type: "xstate.after.audit.publisher.idle" },
  { type: "xstate.after.deferral.publisher.idle" },
  { type: "xstate.after.interval.publisher.resting" },
  { type: "xstate.after.backoff.publisher.backingOff" },
];
const input = (differs: boolean): PublisherInput => ({
  differs: () => differs,
  deferralMs: () => undefined,
  intervalMs: () => 10_000,
  backoffMs: (attempt) => 100 * attempt,
  reasonOf: (error) => (error instanceof Error ? "Unreachable" : "Failed"),
});
const key = ({ attempt, isUrgent }) => [Math.min(attempt, 2), isUrgent];

modelTests({
  machine: publisherMachine,
  events,
  key,
  input: input(true),
  variants: {
    differs: {},
    same: { input: input(false) },
    deferred: { input: { ...input(false), deferralMs: () => 7_000 } },
  },
  invariants: {
    "nothing is written unless it differs": whenever("starts publish", ({ after }) => after.context.differs()),
    "every change restarts the debounce": whenever(
      ["on", not("on PUBLICATION.REQUESTED"), anyOf("from idle", "from waiting")],
      ["in waiting", "waits 1000"],
    ),
    "writes are rate limited": whenever(
      ["done publish", ({ after }) => !after.context.isUrgent],
      ["in resting", "waits 10000", ({ after }) => after.context.attempt === 0],
    ),
    "an unpublishable plan is reported": exactlyWhen("emits PUBLICATION.REJECTED reason=TooLarge", [
      "done publish",
      not("done publish problem=null"),
    ]),
    "failures are reported and retried": whenever("failed", ["emits PUBLICATION.FAILED", "in backingOff"]),
    "deferred writes are looked at when they are due": whenever(
      ["after deferral", ({ after }) => after.context.deferralMs() !== undefined],
      "in waiting",
    ),
    "audits and retries read the objects again": whenever(anyOf("after audit", "after backoff"), "starts read"),
  },
  scenarios: {
    "a stopping leader's publication does not wait for the interval": [
      done("read"),
      1_000,
      [done("publish", report), "resting", "emits PUBLICATION.WRITTEN"],
      [{ type: "PUBLICATION.REQUESTED" }, "waiting"],
      [1_000, "publishing", "starts publish"],
      [done("publish", report), "waiting", "emits PUBLICATION.WRITTEN"],
    ],
    "a change is not written to the HAProxyCfg resource until the minimum interval between writes has passed": [
      [done("read"), "waiting"],
      [1_000, "publishing", "starts publish"],
      [done("publish", report), "resting", "emits PUBLICATION.WRITTEN planId=p1"],
      [publisherReads[0], "resting"],
      [10_000, "waiting"],
    ],
  },
});

const test = suite("publisher with real actors");
const settle = async (): Promise<void> => {
  for (let turn = 0; turn < 4; turn += 1) await new Promise((resolve) => setImmediate(resolve));
};

/** A publisher in simulated time that records when it publishes. */
function scene(differs: () => boolean) {
  const clock = new SimulatedClock();
  const published: number[] = [];
  let reads = 0;
  const machine = publisherMachine.provide({
    actors: {
      read: fromPromise<void>(async () => {
        reads += 1;
      }),
      publish: fromPromise<PublicationReport>(async () => {
        published.push(clock.now());
        return report;
      }),
    },
  });
  const actor = createActor(machine, { clock, input: { ...input(true), differs } }).start();
  const advance = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 100) {
      await settle();
      clock.increment(100);
    }
    await settle();
  };
  return { actor, advance, published, reads: () => reads };
}

test("the HAProxyCfg resource is written once for a burst of changes, after 1 s without a change", async () => {
  let differs = false;
  const { actor, advance, published } = scene(() => differs);
  await advance(2_000);
  differs = true;
  for (let change = 0; change < 20; change += 1) {
    actor.send({ type: "POD.APPLIED", pod: "a", planId: "p", mode: "runtime" });
    await advance(200);
  }
  assert.equal(published, [], "while things happen");
  await advance(800);
  assert.is(published.length, 1);
});

test("while the rendered configuration changes constantly, the HAProxyCfg resource is updated regularly, at least 10 s apart", async () => {
  const { actor, advance, published } = scene(() => true);
  for (let change = 0; change < 600; change += 1) {
    actor.send({ type: "PLAN.PASSED", planId: `p${change}` });
    await advance(100);
  }
  assert.ok(published.length >= 4, `${published.length} times in a minute`);
  for (const [index, at] of published.entries()) {
    if (index > 0) assert.ok(at - (published[index - 1] ?? 0) >= 10_000, `${at - (published[index - 1] ?? 0)} ms`);
  }
});

test("without changes, the HAProxyCfg resource is reread every five minutes and never written", async () => {
  const { actor, advance, published, reads } = scene(() => false);
  await advance(2_000);
  assert.is(actor.getSnapshot().value, "idle");
  const before = reads();
  await advance(310_000);
  assert.is(reads(), before + 1);
  assert.equal(published, []);
});

test("stopping the component that publishes the HAProxyCfg resource aborts its unfinished write to the API server", async () => {
  let aborted = false;
  const machine = publisherMachine.provide({
    actors: {
      read: fromPromise<void>(() => Promise.resolve()),
      publish: fromPromise<PublicationReport>(
        ({ signal }) =>
          new Promise(() => {
            signal.addEventListener("abort", () => (aborted = true));
          }),
      ),
    },
  });
  const clock = new SimulatedClock();
  const actor = createActor(machine, { clock, input: input(true) }).start();
  await settle();
  clock.increment(1_000);
  assert.is(actor.getSnapshot().value, "publishing");
  actor.stop();
  assert.is(aborted, true);
});
test.run();
