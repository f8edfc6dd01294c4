// runner: tier full
// runner: open realm
// runner: limit 300 s
/** The live page during an incident: with a stalled connection, slow explanations and partial failures. */
import assert from "node:assert/strict";
import { createServer } from "node:http";
import { test as base } from "uvu";
import { EMPTY_PLAN_STATE } from "../../machines/controller/plans/state.ts";
import { EventHistory, LiveFeed, LiveServer, ChangeLog } from "../../src/adapters/observe/index.ts";
import { RequestOutcomes } from "../../src/controller/report/traffic/request-outcomes.ts";
import { ingress, issue, Libraries, secret } from "../libraries/harness/index.ts";
import { missingHaproxy } from "../support/parts.ts";
import { pods, startRoutesServer } from "../support/routes-server.ts";
import { needing } from "../support/skip.ts";
import { scaled } from "../support/time-factor.ts";
import { findChromium, launch } from "./chromium.ts";

const executable = findChromium();
const test = needing(
  base,
  missingHaproxy("3.4") ?? (executable ? undefined : "needs Chromium: apt-get install chromium"),
);
const began = Date.now();
const server = await startRoutesServer({ now: () => began });
const site = new Libraries().put(
  pods("web", 1),
  secret("default-certificate", await issue(["default.test"])),
  ingress("shop", { "shop.example.com/": "web", "shop.example.com/cartoons": "web" }),
  ingress("other", { "myshop.example.com/cart": "web" }),
);
let browser, page;

test.before(async () => {
  browser = await launch(executable!);
});
test.before.each(async () => {
  await page?.close();
  page = await browser.newPage();
  await server.show(site);
});
test.after(async () => {
  await browser?.close();
  await server.close();
});

const settled = () => page.waitForSelector('main[aria-busy="false"]');
const text = async (selector: string) => (await page.locator(selector).innerText()).replaceAll(/\s+/g, " ").trim();
const addresses = async () => page.locator("#table td.host a").allInnerTexts();

async function visit(view: string) {
  await page.goto(`${server.origin}/live/${view}`);
  await settled();
}

async function submit(url: string) {
  await page.locator("#url").fill(url);
  await page.keyboard.press("Enter");
}

/** Holds the page's requests to this path until the returned function is called. */
async function stall(path: string): Promise<() => void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  await page.route(`**/live/api/${path}`, (route) => promise.then(() => route.continue()).catch(() => {}));
  return resolve;
}

test("every polled view marks its data as old while its requests hang, and recovers afterwards", async () => {
  const [{ id }] = (await server.list()).rows;
  const requests: string[] = [];
  page.on("request", (request) => requests.push(request.url()));
  await page.clock.install();
  for (const view of ["", "routes", `route?id=${id}`, "certificates", "pods"]) {
    await visit(view);
    assert.match(await text("#who"), /deployed/);
    const resume = await stall("*");
    await Promise.all([page.waitForRequest("**/live/api/*"), page.clock.fastForward(3_000)]);
    await page.clock.fastForward(120_000);
    assert.match(await text("#age"), /^No new data for 2 min/);
    assert.doesNotMatch(await text("header"), /live|deployed/);
    resume();
    await page.locator("#age").waitFor({ state: "hidden" });
    await page.unrouteAll({ behavior: "wait" });
  }
  assert.ok(!requests.some((url) => url.endsWith("/stream")));
});

test("Explain ends with the answer for the last URL, and names its client", async () => {
  await visit("routes");
  const resume = await stall("explain");
  await submit("http://shop.example.com/");
  await submit("http://unknown.example.com/");
  resume();
  await page.locator('#answer[data-state="done"]').waitFor({ timeout: scaled(60_000) });
  assert.match(
    await text("#answer"),
    /^Request GET http:\/\/unknown.example.com\/, from the client 192.0.2.1 Result HAProxy answers 404/,
  );
});

test("Explain shows the status for an unknown HTTPS host beside the certificate's problem", async () => {
  await visit("routes");
  await submit("https://unknown.example.com/");
  await page.locator('#answer[data-state="done"]').waitFor({ timeout: scaled(60_000) });
  assert.match(await text("#answer"), /Clients reject the certificate HAProxy answers 404/);
});

test("a search puts the route that serves a URL first, and Escape removes its filter", async () => {
  await visit("routes");
  await page.locator("#search").fill("shop.example.com:443/cart");
  await settled();
  assert.deepEqual(await addresses(), ["shop.example.com/", "myshop.example.com/cart", "shop.example.com/cartoons"]);
  await page.locator("#search").fill("myshop");
  await settled();
  await page.keyboard.press("Escape");
  await settled();
  assert.deepEqual([await page.inputValue("#search"), (await addresses()).length], ["", 3]);
  assert.doesNotMatch(page.url(), /search=/);
});

test("a Service's warning links to the route that had the failures, and an unknown route has a reason", async () => {
  const { plan } = await server.show(site);
  const [{ routeId }] = (await server.list("search=cartoons")).rows;
  const backend = "default_web_80";
  const ending = { backend, server: "pod", state: "--", status: 500, count: 5 };
  const counts = { requests: 30, successes: 25, errors: { connection: 0, response: 0, other: 5 }, endings: ["-- 500"] };
  const reading = {
    age_ms: 0,
    backends: [{ backend, ...counts }],
    routes: [{ route: routeId, successes: 25, endings: [ending] }],
  };
  const requests = new RequestOutcomes(() => began);
  requests.add([{ has_routes: true, has_endings: true, readings: [reading] }]);
  requests.judge(plan, new Map(), [true, false]);
  await server.show(site, [], [], { requestFindings: requests.findings, traffic: requests.traffic });
  await visit("");
  assert.equal(await text("#routesCard"), "Routes 3 0 Failing 1 Warning 0 Healthy 2 Unknown");
  assert.match(
    await text("#findings li"),
    /Service default\/web shop.example.com\/cartoons 5 of 30 recent requests got 500/,
  );
  assert.match(await text("#caveat"), /not every HAProxy pod reports its requests/);
});

test("the default certificate is named without a link to a list that lacks it", async () => {
  await visit(`route?id=${(await server.list()).rows[0].id}`);
  assert.match(await text("#certificate"), /Secret default\/default-certificate/);
  assert.equal(await page.locator("#certificate a").count(), 0);
});

test("a pod's failed change is explained, and a standby lists no pods", async () => {
  server.status.pods[0]!.last.ok = false;
  await visit("pods");
  assert.match(await text("#table tbody:has-text('haproxy-1')"), /failed .* kept the configuration that it had/);
  server.status.isLeader = false;
  await visit("pods");
  assert.equal(await text("#noRows"), "This is a standby. Only the leader knows the pods.");
  server.status.isLeader = true;
});

test("Statecharts follows a render to its end, and counts dropped events", async () => {
  const history = new EventHistory();
  const traces = new ChangeLog({ now: () => 0, wallClock: () => began });
  const panels = { term: { leading: true }, gate: "open", serving: null, held: [], stores: [], pods: [], counters: {} };
  let tick;
  const feed = new LiveFeed({
    history,
    traces,
    actorStates: { open() {}, close() {}, all: () => [], takeChanges: () => ({ changed: [], gone: [] }) },
    about: () => ({}),
    panels: () => panels,
    ticks: { subscribe: ({ next }) => ((tick = next), { unsubscribe() {} }) },
  });
  const live = new LiveServer(feed);
  const http = createServer((request, response) => live.answer(request.url!, request, response));
  await new Promise((resolve) => http.listen(0, "127.0.0.1", resolve));
  try {
    traces.renderStarted("c1", []);
    const render = { planId: "p", seq: 1 };
    traces.renderEnded({ type: "PLAN.RENDERED", ...render }, { objects: new Map(), rejected: [], released: [] });
    const follow = (pod) =>
      traces.follow({ ...EMPTY_PLAN_STATE, renders: [render], released: render, pods: new Map([["a", pod]]) });
    follow({});
    await page.goto(`http://127.0.0.1:${http.address().port}/live/statecharts`);
    await page.locator("#traces button").click();
    assert.equal(await text("#followedWhat"), "a change: deploying");
    follow({ error: {} });
    for (let n = 0; n < 100; n++) history.add(began, { type: "DRIFT.FIRED" }, "driftMonitor", `d${n}`);
    tick();
    await page.locator("#followedWhat", { hasText: "a change: not deployed" }).waitFor();
    await page.locator("#rate", { hasText: "60 not listed" }).waitFor();
  } finally {
    feed.close();
    http.close().closeAllConnections();
  }
});

test.run();
