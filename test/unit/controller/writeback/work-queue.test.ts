import { setImmediate as pause } from "node:timers/promises";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { WorkQueue } from "../../../../src/controller/writeback/work-queue.ts";
import { KubeError } from "../../../../src/common/errors.ts";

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

test("a slow work queue task blocks only its own key, and only that key's latest queued task runs next", async () => {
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

test("a failed API write is retried after its backoff or Retry-After; a first 404 or 409 is not reported", async () => {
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
