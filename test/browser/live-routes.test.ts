// runner: open realm
/** What the web UI of a real controller says about routes, after real requests. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { LiveRoutes } from "../../src/diagnosis/routes/index.ts";
import { clusterObjects } from "../e2e/system/objects.ts";
import { eventually, System } from "../e2e/system/system.ts";
import { ingress, send } from "../libraries/harness/index.ts";
import { serving, startApps } from "../libraries/lifecycle/services.ts";
import { ecdsaSecret } from "../libraries/owners/certificates.ts";
import { missingHaproxy, testHaproxy } from "../support/parts.ts";
import { annotated } from "../support/routes-server.ts";
import { needing } from "../support/skip.ts";
import { findChromium, launch } from "./chromium.ts";

const executable = findChromium();
const test = needing(
  base,
  missingHaproxy("3.4") ?? (executable ? undefined : "needs Chromium: apt-get install chromium"),
);
const routes = (current, status) => new LiveRoutes({ current, status, haproxy: testHaproxy("3.4")! });
const system = new System({ size: 1, controller: { debugPort: 0, routes } });
const apps = await startApps("web", 2);
const tls = [
  { hosts: ["*.apps.test"], secretName: "wild" },
  { hosts: ["old.apps.test"], secretName: "old" },
];
const objects = [
  ...serving("web", apps),
  ...serving("empty", []),
  await ecdsaSecret("wild", "*.apps.test"),
  await ecdsaSecret("old", "old.apps.test", -1),
  ...[
    ingress("apps", { "*.apps.test/": "web" }, { tls }),
    ingress("shop", { "shop.test/": "web", "shop.test/wrong": "web:81" }),
    annotated("images", { "~shop.test/[a-z]+\\.png": "web" }, { "path-type": "regex" }),
    ingress("lost", { "lost.test/": "missing" }),
    ingress("idle", { "a.idle.test/": "empty", "a.idle.test/more": "empty", "z.idle.test/": "empty" }),
    ingress("between", { "m.idle.test/": "missing" }),
  ].map((each) => ({ ...each, spec: { ...each.spec, ingressClassName: "haptic" } })),
];
let browser, page;

const request = (host: string) => send(system.pods[0]!.address, { host });
const texts = async (selector: string) =>
  (await page.locator(selector).allInnerTexts()).map((text) => text.replaceAll(/\s+/g, " ").trim());

async function visit(view: string): Promise<void> {
  await page.goto(`http://127.0.0.1:${(await system.leader()).handle.debugPort}/live/${view}`);
  await page.waitForSelector('main[aria-busy="false"]');
}

async function openRoute(search: string): Promise<void> {
  await visit(`routes?search=${search}`);
  await page.locator("#table td.host a").first().click();
  await page.locator("#servers").waitFor();
}

test.before(async () => {
  await system.start([...(await clusterObjects()), ...objects]);
  browser = await launch(executable!);
  page = await browser.newPage();
});
test.after(async () => {
  await browser?.close();
  await system.close();
});

test("an expired certificate below a wildcard rule has a failing row, which leads to its route", async () => {
  await visit("certificates?health=failing");
  assert.match((await texts("#table tbody")).join("\n"), /^Failing Secret default\/old old.apps.test .* expired .*$/);
  await page.getByRole("link", { name: "1 route" }).click();
  await page.locator("#table td.host a", { hasText: "*.apps.test" }).waitFor();
});

test("a search puts the route of a regular expression or a wildcard first", async () => {
  for (const [search, first] of [
    ["http://shop.test/logo.png", "shop.test/[a-z]+\\.png"],
    ["new.apps.test", "*.apps.test/"],
    ["new.apps.test.", "*.apps.test/"],
    ["shop.test./logo.png", "shop.test/[a-z]+\\.png"],
  ]) {
    await visit(`routes?search=${search}`);
    assert.equal((await texts("#table td.host a"))[0], first);
  }
});

test("the filters count the rows that the search finds", async () => {
  const counted = async () => (await texts("#filters button")).filter((text) => /^(All|Failing|Warning)/.test(text));
  await visit("routes?search=shop.test");
  assert.deepEqual(await counted(), ["All 3", "Failing 1", "Warning 0"]);
  await visit("routes?search=shop.test&health=failing");
  assert.deepEqual(await counted(), ["All 3", "Failing 1", "Warning 0"]);
  assert.deepEqual(await texts("#table td.host a"), ["shop.test/wrong"]);
});

test("a wrong port is a finding of its path alone", async () => {
  await visit("routes?object=Ingress default/shop");
  const [wrong, working] = await texts("#table tbody");
  assert.match(wrong, /^Failing shop.test\/wrong .*Service "web" has no TCP port "81"/);
  assert.doesNotMatch(working, /Warning|as above|no TCP port/);
});

test('"as above" stands only below a row with the same findings', async () => {
  await visit("routes?search=idle.test&sort=host");
  assert.deepEqual(
    (await texts("#table tbody")).map((row) => /as above|no ready endpoint|does not exist/.exec(row)?.[0]),
    ["no ready endpoint", "as above", "does not exist", "no ready endpoint"],
  );
});

test("the requests to a route whose Service is missing count as failed", async () => {
  for (let count = 0; count < 23; count++) assert.equal((await request("lost.test")).status, 503);
  await openRoute("lost.test");
  await page.locator("#graphs", { hasText: "23 requests" }).waitFor();
  assert.match((await texts("#graphs"))[0], /^This route: 23 requests 23 failed/);
  assert.equal(await page.locator(".bars span:not(.failing)").count(), 0);
});

test("a route's page shows which of its servers is slow", async () => {
  apps[1]!.delayMs = 4_000;
  const served = await Promise.all(Array.from({ length: 12 }, async () => (await request("shop.test")).outcome));
  assert.deepEqual(new Set(served), new Set(["web-1", "web-2"]));
  await openRoute("shop.test");
  await eventually("both servers have a time", async () => {
    const [fast, slow] = await texts("#servers li");
    assert.match(fast, /^web-1\S* up (under 1|\d+) ms on average, slowest /);
    assert.match(slow, /^web-2\S* up [4-9]\.\d s on average, slowest [4-9]\.\d s$/);
    return true;
  });
});

test.run();
