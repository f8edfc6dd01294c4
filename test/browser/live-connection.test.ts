// runner: open realm
/** The web UI of a real controller, when a tunnel or an HAProxy hangs, and in many tabs. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, get } from "node:http";
import { test as base } from "uvu";
import { LiveRoutes } from "../../src/diagnosis/routes/index.ts";
import { clusterObjects, ingress, workload } from "../e2e/system/objects.ts";
import { eventually, System } from "../e2e/system/system.ts";
import { missingHaproxy, testHaproxy } from "../support/parts.ts";
import { needing } from "../support/skip.ts";
import { findChromium, launch } from "./chromium.ts";

const executable = findChromium();
const test = needing(
  base,
  missingHaproxy("3.4") ?? (executable ? undefined : "needs Chromium: apt-get install chromium"),
);
const routes = (current, status) => new LiveRoutes({ current, status, haproxy: testHaproxy("3.4")! });
const system = new System({ size: 1, controller: { debugPort: 0, routes } });
let browser, context, debugPort;

/** What the tunnel does with a path: `hang` or 502. It never answers a request that it has left hanging. */
let faultOf = (_path: string): "hang" | 502 | undefined => undefined;
const faulted = new Set<string>();
const relayed = new Map();
const tunnel = createServer(({ url: path }, response) => {
  const fault = faultOf(path);
  if (fault !== undefined) faulted.add(path);
  if (fault === 502) response.writeHead(502).end('{"message": "bad gateway"}');
  if (fault !== undefined) return;
  const request = get({ host: "127.0.0.1", port: debugPort, path, agent: false }, (answer) => {
    answer.pipe(response.writeHead(answer.statusCode, answer.headers));
    if (path === "/live/stream") relayed.set(response, answer);
  });
  request.on("error", () => {});
  response.on("close", () => (relayed.delete(response), request.destroy()));
});

async function open(view: string) {
  const page = await context.newPage();
  await page.goto(`http://127.0.0.1:${tunnel.address().port}/live/${view}`);
  return page;
}

const showsStatus = (page, text: string) => page.locator(`body[data-connection="${text}"]`).waitFor();
let changes = 0;

/** Creates an Ingress, and waits until each page has heard of it. */
async function awaitNewChange(pages): Promise<void> {
  const name = `change-${++changes}`;
  system.put(ingress("shop", name, [`/${name}`]));
  for (const page of pages) await page.locator("main").getByText(`shop/${name}`).first().waitFor();
}

test.before(async () => {
  await system.start([...(await clusterObjects()), ...workload("shop"), ingress("shop", "site", ["/"])]);
  debugPort = (await system.leader()).handle.debugPort;
  await once(tunnel.listen(0, "127.0.0.1"), "listening");
  browser = await launch(executable!);
});
test.before.each(async () => {
  await context?.close();
  context = await browser.newContext();
  faultOf = () => undefined;
  faulted.clear();
});
test.after(async () => {
  await browser?.close();
  tunnel.close().closeAllConnections();
  await system.close();
});

for (const [fault, title] of [
  ["hang", "are never answered"],
  [502, "get 502"],
] as const) {
  test(`Health and Statecharts recover after requests that ${title}`, async () => {
    faultOf = (path) => (path.endsWith(".svg") ? fault : undefined);
    const health = await open("");
    const statecharts = await open("statecharts");
    await health.locator("#who", { hasText: "leader" }).waitFor();
    await showsStatus(statecharts, "live");
    faultOf = () => fault;
    for (const [response, answer] of relayed) {
      answer.unpipe(response);
      if (fault === 502) response.destroy();
    }
    const paths = ["/live/api/health", "/live/stream", "/live/charts/coordinator.svg"];
    await eventually("each request has failed", () => paths.every((path) => faulted.has(path)));
    await showsStatus(statecharts, fault === 502 ? "reconnecting" : "no updates");
    await health.locator("#failure", { hasText: fault === 502 ? "answers 502" : "does not respond" }).waitFor();

    faultOf = () => undefined;
    await awaitNewChange([health, statecharts]);
    await showsStatus(statecharts, "live");
    await statecharts.locator("#chart svg").waitFor();
    for (const page of [health, statecharts]) {
      assert.equal(await page.locator("#age:visible, #failure:visible").count(), 0);
    }
  });
}

test("seven Statecharts tabs share one stream, which outlives the tab that opened it", async () => {
  const tabs = [];
  for (let count = 0; count < 7; count++) {
    tabs.push(await open("statecharts"));
    await showsStatus(tabs.at(-1), "live");
  }
  await awaitNewChange([...tabs, await open("routes")]);
  assert.equal(relayed.size, 1);

  const [closed, paused, hidden, ...others] = tabs;
  await closed.close();
  await paused.locator("#pause").click();
  // A headless browser has no hidden tabs.
  const setHidden = (value: boolean) =>
    hidden.evaluate(`Object.defineProperty(document, "hidden", { value: ${value}, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"))`);
  await setHidden(true);
  await awaitNewChange(others);
  for (const tab of [paused, hidden]) assert.equal(await tab.getByText(`shop/change-${changes}`).count(), 0);
  await paused.locator("#pause").click();
  await setHidden(false);
  await awaitNewChange([paused, hidden, ...others]);
  assert.equal(relayed.size, 1);
});

test("a pod fails while its HAProxy hangs, and a route's page still opens", async () => {
  const page = await open("pods");
  await page.locator("#table .status.healthy").waitFor();
  const worker = Number(/^Pid: (\d+)/m.exec(await system.pods[0]!.runtime("show info"))![1]);
  process.kill(worker, "SIGSTOP");
  try {
    const route = await open("routes?search=shop.test");
    await route.locator("#table td.host a").first().click();
    await route.locator("#servers li").waitFor();
    await page
      .locator("#table tbody:has(.status.failing)", { hasText: "HAProxy or its agent does not respond" })
      .waitFor();
  } finally {
    process.kill(worker, "SIGCONT");
  }
  await page.locator("#table .status.healthy").waitFor();
});

test.run();
