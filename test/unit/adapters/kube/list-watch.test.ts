// runner: tier ci
import { setTimeout as delay } from "node:timers/promises";
import { Subject, type Subscription } from "rxjs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedClock } from "xstate";
import type { KubeError } from "../../../../src/common/errors.ts";
import {
  createKubeClient,
  directConnection,
  type KubeClient,
  type WatchOptions,
  type WatchSignal,
} from "../../../../src/adapters/kube/index.ts";
import { until } from "../../../support/poll.ts";
import { scriptedServer, type Exchange, type ScriptedServer } from "./scripted-server.ts";
import { isFullTier } from "../../../support/tier.ts";

const TARGET = { apiVersion: "demo.io/v1", resource: "things" };
const thing = (name: string, version: string): object => ({
  apiVersion: "demo.io/v1",
  kind: "Thing",
  metadata: { name, namespace: "n", resourceVersion: version },
});
const listOf = (version: string, names: string[], next = ""): object => ({
  kind: "ThingList",
  apiVersion: "demo.io/v1",
  metadata: { resourceVersion: version, continue: next },
  items: names.map((name) => ({ metadata: { name, namespace: "n", resourceVersion: version } })),
});
const gone = {
  kind: "Status",
  status: "Failure",
  reason: "Expired",
  code: 410,
  message: "too old resource version: 5 (280)",
};

/** Shortened retry delays. An attempt that lasted 100 ms counts as a success. */
const BACKOFF = { baseMs: 20, capMs: 200, livedMs: 100 };

class Bench {
  readonly server: ScriptedServer;
  readonly client: KubeClient;
  readonly signals: WatchSignal[] = [];
  readonly subscription: Subscription;

  constructor(server: ScriptedServer, options: WatchOptions = {}, backoff = BACKOFF) {
    this.server = server;
    this.client = createKubeClient(directConnection({ server: server.url }), { backoff, random: () => 0.5 });
    this.subscription = this.client.listWatch(TARGET, options).subscribe({
      next: (signal) => this.signals.push(signal),
      error: (error: unknown) => {
        throw error;
      },
    });
  }

  /** The signals received so far, one string each. */
  get story(): string[] {
    return this.signals.map((signal) => {
      if (signal.type === "RELIST") return `RELIST ${signal.reason}`;
      if (signal.type === "PAGE") return `PAGE ${signal.objects.map((object) => object.metadata.name).join(",")}`;
      if (signal.type === "SYNCED" || signal.type === "BOOKMARK") return `${signal.type} ${signal.resourceVersion}`;
      if (signal.type === "FAULT") return `FAULT ${(signal.error as KubeError).code}`;
      return `${signal.type} ${signal.object.metadata.name}`;
    });
  }

  async until(count: number): Promise<string[]> {
    await until(
      () => `${count} signals, saw ${this.story.join("; ")}`,
      () => this.signals.length >= count,
    );
    return this.story;
  }

  async close(): Promise<void> {
    this.subscription.unsubscribe();
    await this.client.close();
    await this.server.close();
  }
}

const isWatch = (exchange: Exchange): boolean => exchange.url.searchParams.has("watch");
const isList = (exchange: Exchange): boolean => !isWatch(exchange);

/** Expects the one-item list with which the client checks, after a failure, that its resourceVersion is still valid. */
async function probe(bench: Bench): Promise<Exchange> {
  const exchange = await bench.server.take();
  assert.ok(isList(exchange));
  assert.is(exchange.url.searchParams.get("limit"), "1");
  return exchange;
}

/** Starts a client that has listed a and b at resourceVersion 10 and has an open watch. */
async function watching(options: WatchOptions = {}): Promise<{ bench: Bench; watch: Exchange }> {
  const bench = new Bench(await scriptedServer(), options);
  (await bench.server.take(isList)).json(200, listOf("10", ["a", "b"]));
  const watch = await bench.server.take(isWatch);
  watch.open();
  return { bench, watch };
}

test("a paginated list is followed by a watch from its resourceVersion, and its items get their kind filled in", async () => {
  const bench = new Bench(await scriptedServer(), {
    labelSelector: "a=b",
    fieldSelector: "metadata.name=x",
    pageSize: 2,
  });
  const first = await bench.server.take();
  assert.is(first.url.pathname, "/apis/demo.io/v1/things");
  assert.is(first.url.searchParams.get("limit"), "2");
  assert.is(first.url.searchParams.get("labelSelector"), "a=b");
  assert.is(first.url.searchParams.get("fieldSelector"), "metadata.name=x");
  first.json(200, listOf("10", ["a", "b"], "next-page"));
  const second = await bench.server.take();
  assert.is(second.url.searchParams.get("continue"), "next-page");
  second.json(200, listOf("10", ["c"]));
  const watch = await bench.server.take();
  for (const [name, value] of [
    ["watch", "true"],
    ["allowWatchBookmarks", "true"],
    ["resourceVersion", "10"],
    ["labelSelector", "a=b"],
  ] as const) {
    assert.is(watch.url.searchParams.get(name), value);
  }
  watch.open();
  watch.event("ADDED", thing("d", "11"));
  watch.event("BOOKMARK", { kind: "Thing", metadata: { resourceVersion: "15" } });
  watch.event("DELETED", thing("a", "16"));
  assert.equal(await bench.until(7), [
    "RELIST start",
    "PAGE a,b",
    "PAGE c",
    "SYNCED 10",
    "ADDED d",
    "BOOKMARK 15",
    "DELETED a",
  ]);
  const page = bench.signals[1] as Extract<WatchSignal, { type: "PAGE" }>;
  assert.is(page.objects[0]!.kind, "Thing");
  assert.is(page.objects[0]!.apiVersion, "demo.io/v1");
  assert.equal(bench.client.counters.requests, { list: 2, watch: 1 });
  await bench.close();
});

test("a long-lived watch that the server ends resumes from the last resourceVersion without an error", async () => {
  const { bench, watch } = await watching();
  watch.event("BOOKMARK", { metadata: { resourceVersion: "20" } });
  await delay(150);
  watch.response.end();
  const next = await bench.server.take();
  assert.is(next.url.searchParams.get("resourceVersion"), "20");
  next.open();
  next.event("MODIFIED", thing("a", "21"));
  assert.equal(await bench.until(5), ["RELIST start", "PAGE a,b", "SYNCED 10", "BOOKMARK 20", "MODIFIED a"]);
  await bench.close();
});

test("a watch that breaks in the middle of an event resumes from the last complete event", async () => {
  const { bench, watch } = await watching();
  watch.event("MODIFIED", thing("a", "11"));
  watch.response.write('{"type":"MODIFIED","object":{"metadata":{"name":"b","resourceVersi');
  await bench.until(4);
  watch.request.socket.destroy();
  (await probe(bench)).json(200, listOf("12", ["a"]));
  const next = await bench.server.take();
  assert.is(next.url.searchParams.get("resourceVersion"), "11");
  next.open();
  next.event("MODIFIED", thing("b", "12"));
  assert.equal((await bench.until(6)).slice(3), [
    "MODIFIED a",
    "FAULT HAPTIC_E_KUBE_UNREACHABLE",
    "BOOKMARK 11",
    "MODIFIED b",
  ]);
  await bench.close();
});

test("a long-lived watch whose connection breaks is reopened without reporting an error", async () => {
  const { bench, watch } = await watching();
  watch.event("MODIFIED", thing("a", "11"));
  await bench.until(4);
  await delay(120);
  watch.request.socket.destroy();
  (await probe(bench)).json(200, listOf("11", ["a"]));
  const next = await bench.server.take(isWatch);
  assert.is(next.url.searchParams.get("resourceVersion"), "11");
  next.open();
  next.event("MODIFIED", thing("b", "12"));
  assert.equal((await bench.until(5)).slice(3), ["MODIFIED a", "MODIFIED b"]);
  await bench.close();
});

test("an expired resourceVersion causes a new list, whether reported in an event or by HTTP status", async () => {
  const { bench, watch } = await watching();
  await delay(120);
  watch.event("ERROR", gone);
  watch.response.end();
  (await bench.server.take(isList)).json(200, listOf("30", ["c"]));
  const second = await bench.server.take(isWatch);
  await bench.until(6);
  second.json(410, gone);
  (await bench.server.take(isList)).json(200, listOf("40", ["d"]));
  (await bench.server.take(isWatch)).open();
  assert.equal((await bench.until(9)).slice(3), [
    "RELIST expired",
    "PAGE c",
    "SYNCED 30",
    "RELIST expired",
    "PAGE d",
    "SYNCED 40",
  ]);
  await bench.close();
});

test("a paginated list restarts from the first page if its continue token has expired", async () => {
  const bench = new Bench(await scriptedServer());
  (await bench.server.take()).json(200, listOf("10", ["a"], "more"));
  (await bench.server.take()).json(410, gone);
  (await bench.server.take()).json(200, listOf("20", ["b"]));
  (await bench.server.take(isWatch)).open();
  assert.equal(await bench.until(5), ["RELIST start", "PAGE a", "RELIST expired", "PAGE b", "SYNCED 20"]);
  await bench.close();
});

test("if every watch fails with 410 Gone, the client backs off before it lists the objects again", async () => {
  const server = await scriptedServer((exchange) => {
    if (isList(exchange)) {
      exchange.json(200, listOf("10", []));
    } else {
      exchange.open();
      exchange.event("ERROR", gone);
      exchange.response.end();
    }
  });
  const bench = new Bench(server);
  await delay(700);
  const lists = server.seen.filter(isList).length;
  // 15, 30, 60, 120, 150, 150 … ms between the lists.
  assert.ok(lists >= 4 && lists <= 9, `${lists} lists`);
  await bench.close();
});

test("a watch that gets 410 Gone lists the objects again at once, even if earlier errors had increased the retry delay", async () => {
  const { bench, watch } = await watching();
  watch.response.destroy();
  for (let i = 0; i < 5; i++) (await probe(bench)).json(404, { kind: "Status", code: 404, reason: "NotFound" });
  (await probe(bench)).json(200, listOf("40", ["c"]));
  (await bench.server.take(isWatch)).json(410, gone);
  const before = Date.now();
  (await bench.server.take(isList)).json(200, listOf("40", ["c"]));
  if (isFullTier) assert.ok(Date.now() - before < 75, `the list came after ${Date.now() - before} ms`);
  (await bench.server.take(isWatch)).open();
  await bench.close();
});

test("watches that the server closes immediately are reported as errors and retried with exponential backoff", async () => {
  const server = await scriptedServer((exchange) => {
    if (isList(exchange)) {
      exchange.json(200, listOf("10", []));
    } else {
      exchange.open();
      exchange.response.end();
    }
  });
  const bench = new Bench(server);
  await bench.until(10);
  const waits = bench.signals.filter((signal) => signal.type === "FAULT").map((signal) => signal.retryInMs);
  assert.equal(waits.slice(0, 4), [15, 30, 60, 120]);
  assert.is(server.seen.filter(isList).length, 1);
  await bench.close();
});

test("a young watch whose connection breaks is reported and reopened at once, but only the first time", async () => {
  const server = await scriptedServer((exchange) => {
    if (isList(exchange)) return exchange.json(200, listOf("10", []));
    exchange.open();
    exchange.response.write(" ", () => exchange.response.socket.end());
  });
  const bench = new Bench(server, {}, { ...BACKOFF, livedMs: 60_000 });
  await bench.until(10);
  const waits = bench.signals.filter((signal) => signal.type === "FAULT").map((signal) => signal.retryInMs);
  assert.equal(waits.slice(0, 3), [0, 30, 60]);
  await bench.close();
});

test("a watch that exceeds the idle timeout is reopened without reporting an error", async () => {
  const { bench, watch } = await watching({ idleLimitMs: 150 });
  watch.event("MODIFIED", thing("a", "11"));
  (await probe(bench)).json(200, listOf("11", ["a"]));
  const second = await bench.server.take(isWatch);
  assert.is(second.url.searchParams.get("resourceVersion"), "11");
  second.open();
  second.event("MODIFIED", thing("b", "12"));
  assert.equal((await bench.until(5)).slice(3), ["MODIFIED a", "MODIFIED b"]);
  await bench.close();
});

for (const isSupported of [true, false]) {
  test(`a stream reports its optional field selector only if the server supports it: ${isSupported}`, async () => {
    let status;
    const options = { fieldSelector: "spec.size=1", fieldSelectorOptional: true, onStatus: (_, now) => (status = now) };
    const bench = new Bench(await scriptedServer(), options);
    if (!isSupported) (await bench.server.take(isList)).json(400, { kind: "Status", reason: "BadRequest", code: 400 });
    (await bench.server.take(isList)).json(200, listOf("10", ["a"]));
    await until("the list has ended", () => status.version === "10");
    assert.is(status.fieldSelector, isSupported ? "spec.size=1" : undefined);
    await bench.close();
  });
}

test("a watch that is behind is reopened on request, without a list or an error", async () => {
  const reopens = new Subject<string>();
  const states = [];
  const { bench } = await watching({
    reopens,
    onStatus: (_, { phase, version }) => states.push(`${phase} ${version}`),
  });
  await until("the watch is open", () => states.at(-1) === "open 10");
  reopens.next("");
  (await probe(bench)).json(200, listOf("12", ["a"]));
  const second = await bench.server.take(isWatch);
  assert.is(second.url.searchParams.get("resourceVersion"), "10");
  second.open();
  second.event("MODIFIED", thing("b", "12"));
  assert.equal((await bench.until(4)).slice(3), ["MODIFIED b"]);
  assert.equal(states.slice(-3), ["connecting 10", "open 10", "open 12"]);
  await bench.close();
});

for (const [state, status, body, isEmpty] of [
  ["is deleted", 404, { kind: "Status", reason: "NotFound" }, true],
  ["is terminating", 200, { metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" } }, true],
  ["exists", 200, { metadata: {} }, false],
  ["a proxy hides", 404, "not found", false],
  ["cannot be read", 403, { kind: "Status", reason: "Forbidden" }, false],
]) {
  test(`a denied watch of a namespace that ${state} ${isEmpty ? "has no objects" : "keeps its objects"}`, async () => {
    const { bench, watch } = await watching({ namespaces: ["n"] });
    watch.event("ERROR", { kind: "Status", code: 403 });
    const check = await bench.server.take();
    assert.is(check.url.pathname, "/api/v1/namespaces/n");
    check.json(status, body);
    const expected = isEmpty ? ["DELETED a", "DELETED b", "BOOKMARK "] : ["FAULT HAPTIC_E_KUBE_FORBIDDEN"];
    assert.equal((await bench.until(3 + expected.length)).slice(3), expected);
    await bench.close();
  });
}

test("the first success after an outage wakes the sleeping watches, but not before their Retry-After", async () => {
  const clock = new SimulatedClock();
  let isDown = true;
  const server = await scriptedServer((exchange) => {
    const isThrottled = exchange.url.pathname.endsWith("throttled");
    if (isDown) exchange.json(503, {}, isThrottled ? { "retry-after": "20" } : {});
    else if (isList(exchange)) exchange.json(200, listOf("10", []));
  });
  const backoff = { baseMs: 30_000, capMs: 30_000, livedMs: 10_000 };
  const client = createKubeClient(directConnection({ server: server.url }), { clock, backoff, random: () => 0.01 });
  const seen = [];
  const subscriptions = ["things", "throttled"].map((resource) =>
    client.listWatch({ ...TARGET, resource }).subscribe(({ type }) => seen.push(`${resource} ${type}`)),
  );
  await until("both have failed", () => seen.filter((each) => each.endsWith("FAULT")).length === 2);
  clock.increment(4_000);
  await client.list(TARGET).catch(() => {});
  isDown = false;
  await client.list(TARGET);
  clock.increment(1_000);
  await until("one is listed", () => seen.includes("things SYNCED"));
  assert.is(seen.filter((each) => each === "throttled RELIST").length, 1);
  clock.increment(15_000);
  await until("the other is listed", () => seen.includes("throttled SYNCED"));
  for (const subscription of subscriptions) subscription.unsubscribe();
  await client.close();
  await server.close();
});

test("a watch that reconnects after an error signals its recovery with a bookmark, even without new events", async () => {
  const { bench, watch } = await watching();
  watch.request.socket.destroy();
  (await probe(bench)).json(200, listOf("10", ["a"]));
  (await bench.server.take(isWatch)).open();
  assert.equal((await bench.until(5)).slice(3), ["FAULT HAPTIC_E_KUBE_UNREACHABLE", "BOOKMARK 10"]);
  await bench.close();
});

test("a watch relists if the API server comes back with an older resourceVersion", async () => {
  const { bench, watch } = await watching();
  watch.request.socket.destroy();
  (await probe(bench)).json(200, listOf("3", ["z"]));
  (await bench.server.take(isList)).json(200, listOf("3", ["z"]));
  assert.equal((await bench.until(7)).slice(3), [
    "FAULT HAPTIC_E_KUBE_UNREACHABLE",
    "RELIST stale",
    "PAGE z",
    "SYNCED 3",
  ]);
  await bench.close();
});

test("BOOKMARK events keep an otherwise idle watch from failing with a timeout", async () => {
  const { bench, watch } = await watching({ idleLimitMs: 150 });
  for (let i = 11; i < 18; i++) {
    watch.event("BOOKMARK", { metadata: { resourceVersion: String(i) } });
    await delay(50);
  }
  assert.is(bench.story.filter((line) => line.startsWith("FAULT")).length, 0);
  await bench.close();
});

test("a watch relists if an event has a lower resourceVersion than the previous one", async () => {
  const { bench, watch } = await watching();
  watch.event("BOOKMARK", { metadata: { resourceVersion: "9" } });
  (await bench.server.take(isList)).json(200, listOf("9", ["z"]));
  assert.equal((await bench.until(6)).slice(3), ["RELIST stale", "PAGE z", "SYNCED 9"]);
  await bench.close();
});

test("a list or watch that gets 403, 404 or 503 reports the error and retries until it succeeds", async () => {
  const bench = new Bench(await scriptedServer());
  const status = (code: number, reason: string): object => ({
    kind: "Status",
    code,
    reason,
    message: `things.demo.io is ${reason}`,
  });
  (await bench.server.take()).json(403, status(403, "Forbidden"));
  (await bench.server.take()).json(404, status(404, "NotFound"));
  (await bench.server.take()).json(503, "overloaded", { "retry-after": "0.3" });
  const before = Date.now();
  (await bench.server.take()).json(200, listOf("10", ["a"]));
  assert.ok(Date.now() - before >= 250, "Retry-After is heeded");
  (await bench.server.take(isWatch)).json(403, status(403, "Forbidden"));
  (await probe(bench)).json(403, status(403, "Forbidden"));
  (await probe(bench)).json(200, listOf("10", ["a"]));
  (await bench.server.take(isWatch)).open();
  assert.equal(await bench.until(11), [
    "RELIST start",
    "FAULT HAPTIC_E_KUBE_FORBIDDEN",
    "RELIST start",
    "FAULT HAPTIC_E_KUBE_NOT_FOUND",
    "RELIST start",
    "FAULT HAPTIC_E_KUBE_UNAVAILABLE",
    "RELIST start",
    "PAGE a",
    "SYNCED 10",
    "FAULT HAPTIC_E_KUBE_FORBIDDEN",
    "FAULT HAPTIC_E_KUBE_FORBIDDEN",
  ]);
  const fault = bench.signals[1] as Extract<WatchSignal, { type: "FAULT" }>;
  assert.match(fault.error.message, "list things.demo.io: 403 Forbidden");
  await bench.close();
});

test("a watch on an unreachable API server reports errors and retries with capped exponential backoff", async () => {
  const client = createKubeClient(directConnection({ server: "http://127.0.0.1:1" }), {
    backoff: BACKOFF,
    random: () => 0.999,
  });
  const waits: number[] = [];
  const subscription = client.listWatch(TARGET).subscribe({
    next: (signal) => {
      if (signal.type === "FAULT") waits.push(signal.retryInMs);
    },
    error: () => assert.unreachable(),
  });
  for (let i = 0; i < 500 && waits.length < 6; i++) await delay(10);
  assert.equal(waits.slice(0, 6), [20, 40, 80, 160, 200, 200]);
  subscription.unsubscribe();
  await client.close();
});

test("unsubscribing from a watch stops all requests, whether it is listing, watching or backing off", async () => {
  for (const phase of ["list", "watch", "pause"]) {
    const bench = new Bench(await scriptedServer());
    let open = await bench.server.take();
    if (phase === "pause") open.json(500, {}, { "retry-after": "5" });
    if (phase === "watch") {
      open.json(200, listOf("10", []));
      open = await bench.server.take();
      open.open();
    }
    await delay(20);
    const closed = new Promise((resolve) => open.request.socket.once("close", resolve));
    bench.subscription.unsubscribe();
    const count = bench.signals.length;
    if (phase !== "pause") {
      await Promise.race([closed, delay(1000).then(() => assert.unreachable(`${phase}: the request is still open`))]);
    }
    await delay(60);
    assert.is(bench.signals.length, count);
    assert.is(bench.server.seen.length, phase === "watch" ? 2 : 1);
    await bench.close();
  }
});

test("a flood of watch events is delivered in order without blocking the event loop", async () => {
  const { bench, watch } = await watching();
  const padding = "ü".repeat(2_000);
  let text = "";
  for (let i = 0; i < 5_000; i++) {
    text += `${JSON.stringify({ type: "MODIFIED", object: { ...thing(`t${i}`, String(100 + i)), padding } })}\n`;
  }
  let longest = 0;
  let last = performance.now();
  const ticker = setInterval(() => {
    const now = performance.now();
    longest = Math.max(longest, now - last);
    last = now;
  }, 1);
  watch.response.write(text);
  await bench.until(5_003);
  clearInterval(ticker);
  const names = bench.story.slice(3).map((line) => line.split(" ")[1]);
  assert.equal(
    names,
    Array.from({ length: 5_000 }, (_, i) => `t${i}`),
  );
  assert.is((bench.signals.at(-1) as unknown as { object: { padding: string } }).object.padding, padding);
  if (isFullTier) assert.ok(longest < 500, `the longest stall was ${longest} ms`);
  await bench.close();
});

test("a malformed watch response is reported as a protocol error, and the watch is reopened", async () => {
  const { bench, watch } = await watching();
  watch.response.write("<html>\n");
  (await probe(bench)).json(200, listOf("10", ["a"]));
  const next = await bench.server.take(isWatch);
  next.open();
  next.event("MODIFIED", { metadata: { name: "a" } });
  assert.equal((await bench.until(6)).slice(3), [
    "FAULT HAPTIC_E_KUBE_PROTOCOL",
    "BOOKMARK 10",
    "FAULT HAPTIC_E_KUBE_PROTOCOL",
  ]);
  await bench.close();
});

test.run();
