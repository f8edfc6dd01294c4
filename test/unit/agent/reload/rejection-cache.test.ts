import { test } from "uvu";
import * as assert from "uvu/assert";
import { RejectionCache, describeRejection } from "../../../../src/agent/reload/rejection-cache.ts";

test("the agent caches HAProxy's rejection of a configuration for one minute", () => {
  const known = new RejectionCache();
  known.remember("a", "[ALERT] no", 1_000);
  assert.is(known.find("a", 60_999)?.output, "[ALERT] no");
  assert.is(known.find("b", 1_000), undefined);
  assert.is(known.find("a", 61_000), undefined);
  assert.is(known.find("a", 1_000), undefined, "what is over is forgotten");
});

test("a second rejection of the same configuration replaces the cached message and restarts its TTL", () => {
  const known = new RejectionCache();
  known.remember("a", "first", 0);
  known.remember("a", "second", 50_000);
  assert.equal(known.find("a", 100_000), { output: "second", at: 50_000, until: 110_000 });
});

test("a full cache of configurations that HAProxy rejected evicts its oldest entry", () => {
  const known = new RejectionCache();
  for (let n = 0; n < 17; n++) known.remember(String(n), "no", n);
  assert.is(known.find("0", 20), undefined);
  for (let n = 1; n < 17; n++) assert.ok(known.find(String(n), 20), String(n));
});

test("the error for a recently rejected configuration has the time, the next retry and HAProxy's message", () => {
  const told = describeRejection({ output: "[ALERT] no", at: 0, until: 60_000 });
  assert.match(told, "rejected these files at 1970-01-01T00:00:00.000Z");
  assert.match(told, "not retried before 1970-01-01T00:01:00.000Z: [ALERT] no");
});

test.run();
