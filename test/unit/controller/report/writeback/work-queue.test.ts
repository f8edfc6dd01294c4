import { setImmediate as pause } from "node:timers/promises";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { WorkQueue } from "../../../../../src/controller/report/writeback/work-queue.ts";
import { KubeError } from "../../../../../src/common/errors.ts";

function setUp() {
  const state = { now: 0, errors: new Map(), abort: new AbortController() };
  const queue = new WorkQueue({
    concurrency: 2,
    now: () => state.now,
    backoffMs: (attempt) => attempt * 100,
    pause,
    onError: (key, error) => state.errors.set(key, error?.message),
  });
  return { state, queue, drain: () => queue.drain(state.abort.signal) };
}

test("a slow task in the work queue does not block tasks that are queued under a different key", async () => {
  const { queue, drain } = setUp();
  const slow = Promise.withResolvers();
  const ran: string[] = [];
  queue.add("slow", () => slow.promise);
  const drained = drain();
  await pause();
  queue.add("slow", () => ran.push("stale"));
  queue.add("slow", () => ran.push("latest"));
  queue.add("other", () => ran.push("other"));
  queue.add("last", slow.resolve);
  await drained;
  assert.equal(ran, ["other", "latest"]);
});

test("a failed Kubernetes API write is retried with a doubling delay, or after Retry-After if the response has that header", async () => {
  const { state, queue, drain } = setUp();
  const failures = [{ status: 409 }, { status: 404 }, { status: 429, retryAfterMs: 7_000 }];
  queue.add("a", () => {
    if (failures.length > 0) throw new KubeError("HAPTIC_E_KUBE_UNAVAILABLE", "failed", failures.shift());
  });
  for (const expected of [
    [100, undefined],
    [200, undefined],
    [7_000, "failed"],
    [Infinity, undefined],
  ]) {
    state.now += queue.dueInMs();
    await drain();
    assert.equal([queue.dueInMs(), state.errors.get("a")], expected);
  }
});

test.run();
