import { test } from "uvu";
import * as assert from "uvu/assert";
import { anonymousMemory, ReloadLimiter, reloadInterval } from "../../../../src/agent/reload/rate-limit.ts";

const MIB = 1024 * 1024;
const rules = { leastMs: 5_000, mostMs: 600_000, memoryBytes: 512 * MIB };

test("each old HAProxy worker that is still running doubles the wait between reloads, up to the maximum", () => {
  const seconds = [0, 1, 2, 3, 4, 7, 50].map((count) => reloadInterval(rules, { count, bytes: undefined }) / 1_000);
  assert.equal(seconds, [5, 10, 20, 40, 80, 600, 600]);
});

test("the more memory old HAProxy workers use, the longer the agent waits between reloads", () => {
  assert.is(reloadInterval(rules, { count: 8, bytes: 0 }), 5_000);
  assert.is(reloadInterval(rules, { count: 8, bytes: 128 * MIB }), 10_000);
  assert.is(reloadInterval(rules, { count: 8, bytes: 256 * MIB }), 20_000);
  assert.is(reloadInterval(rules, { count: 1, bytes: 256 * MIB }), 10_000, "one worker doubles once");
  assert.is(reloadInterval(rules, { count: 3, bytes: 384 * MIB }), 40_000, "a fourth of 128 MiB still fits");
  assert.is(reloadInterval(rules, { count: 3, bytes: 385 * MIB }), 600_000);
  assert.is(reloadInterval(rules, { count: 1, bytes: 257 * MIB }), 600_000);
  assert.is(reloadInterval(rules, { count: 0, bytes: 0 }), 5_000, "the first one is always left behind");
});

test("old HAProxy workers add no wait between reloads if the minimum reload interval is zero or exceeds the maximum", () => {
  assert.is(reloadInterval({ ...rules, leastMs: 0 }, { count: 9, bytes: 900 * MIB }), 0);
  assert.is(reloadInterval({ ...rules, mostMs: 1_000 }, { count: 9, bytes: 900 * MIB }), 5_000);
});

test("the wait before the next HAProxy reload is counted from the start of the previous reload", () => {
  let now = 1_000_000;
  const pacer = new ReloadLimiter(rules, () => now);
  assert.is(pacer.restMs, 0, "the first one is immediate");
  pacer.reloadBegins();
  assert.is(pacer.restMs, 5_000);
  now += 6_000;
  assert.is(pacer.weigh({ count: 2, bytes: undefined }), 14_000);
  assert.is(pacer.intervalMs, 20_000);
  now += 1_000;
  assert.is(pacer.weigh({ count: 0, bytes: 0 }), 0, "they have ended");
  assert.is(pacer.weigh({ count: 2, bytes: undefined }), 13_000);
  pacer.reloadBegins();
  assert.is(pacer.restMs, 5_000);
});

test("an HAProxy worker's measured memory includes only its private pages", () => {
  const status = (name: string): string =>
    `Name:\t${name}\nVmRSS:\t  173800 kB\nRssAnon:\t  162136 kB\nRssFile:\t 11664 kB\n`;
  assert.is(anonymousMemory(status("haproxy")), 162_136 * 1024);
  assert.is(anonymousMemory(status("node")), undefined, "the number of another process in this container");
  assert.is(anonymousMemory(""), undefined, "no process of that number is seen");
});

test.run();
