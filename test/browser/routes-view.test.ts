// runner: tier ci
// runner: open realm
// runner: limit 240 s
// The live page's health view, tables and route view, on a render of the bundled libraries.
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { ingress, issue, Libraries, secret } from "../libraries/harness/index.ts";
import { missingHaproxy } from "../support/parts.ts";
import { demoSite, pods, SECRET, startRoutesServer } from "../support/routes-server.ts";
import { needing } from "../support/skip.ts";
import { findChromium, launch, watchPage } from "./chromium.ts";

const executable = findChromium();
const test = needing(
  base,
  missingHaproxy("3.4") ?? (executable ? undefined : "needs Chromium: apt-get install chromium"),
);
const pictures = process.env["HAPTIC_PICTURES"];
const site = (await demoSite()).put(
  secret("blog", await issue(["blog.example.com"], new Date(Date.now() - 32 * 86_400_000))),
  ingress("blog", { "blog.example.com/": "web" }, { tls: [{ hosts: ["blog.example.com"], secretName: "blog" }] }),
  ingress("wiki", { "wiki.example.com/": "web" }, { ingressClassName: "hatpic" }),
);
const began = Date.now();
const server = await startRoutesServer({ now: () => began });
let browser: Browser;
let page: Page;
let complaints: readonly string[];

test.before(async () => {
  browser = await launch(executable!);
  page = await browser.newPage({ viewport: { width: 1440, height: 1000 } });
  complaints = watchPage(page, server.origin);
});
test.after(async () => {
  await browser?.close();
  await server.close();
});

const settled = () => page.waitForSelector('main[aria-busy="false"]');
const squeeze = (words: string) => words.replaceAll(/\s+/g, " ").trim();
const text = async (selector: string) => squeeze(await page.locator(selector).innerText());
const names = async () => (await page.locator("#table td.object").allInnerTexts()).map((name) => name.split("/")[1]);

async function visit(view: string) {
  await page.goto(`${server.origin}/live/${view}`);
  await settled();
}

async function open(view: string, libraries, faults?) {
  await server.show(libraries, faults);
  await visit(view);
}

/** Activates a control with the keyboard. */
async function press(selector: string) {
  const control = page.locator(selector).first();
  const href = await control.evaluate((element) => element["href"]);
  await control.press("Enter");
  if (href !== undefined) await page.waitForURL((url) => url.href.startsWith(href));
  await settled();
}

async function search(words: string) {
  await page.locator("#search").fill(words);
  await settled();
  return names();
}

async function answer() {
  await page.waitForSelector('#answer:not([data-state="running"])', { timeout: 60_000 });
  return text("#answer");
}

async function explain(url: string) {
  await page.locator("#url").fill(url);
  await page.keyboard.press("Enter");
  return answer();
}

test("no view overflows on a laptop or phone in either theme", async () => {
  await server.show(site);
  const [{ id }] = (await server.list("search=api.example.com/v2")).rows;
  const views = { health: "", routes: "routes", route: `route?id=${id}`, certificates: "certificates", pods: "pods" };
  const shown = ["health", "health-dark", "health-phone", "routes", "routes-phone-dark", "route", "certificates"];
  for (const [view, path] of Object.entries(views)) {
    await visit(path);
    if (pictures !== undefined && view === "route") await explain("http://api.example.com/v2");
    for (const [name, width, height, colorScheme] of [
      [`${view}-phone`, 390, 1300, "light"],
      [`${view}-phone-dark`, 390, 1300, "dark"],
      [`${view}-dark`, 1024, 800, "dark"],
      [view, 1280, view === "certificates" ? 520 : 760, "light"],
    ] as const) {
      await page.setViewportSize({ width, height });
      await page.emulateMedia({ colorScheme });
      const overflow = await page.evaluate(
        "document.documentElement.scrollWidth - document.documentElement.clientWidth",
      );
      assert.is(overflow, 0, name);
      if (pictures === undefined || !shown.includes(name)) continue;
      await page.evaluate("document.activeElement.blur(); scrollTo(0, 0)");
      await page.mouse.move(0, 0);
      await page.screenshot({ path: join(pictures, `live-${name}.png`) });
    }
  }
});

test("faults of the controller and its pods come first, in words, and without their messages", async () => {
  const faults = [
    { object: "HAProxyTemplateConfig haptic/main", reason: "RenderFailed", message: SECRET },
    { object: "Pod haptic/haproxy-2", reason: "ApplyFailed", message: SECRET },
    { object: "Pod haptic/haproxy-3", reason: "AgentUnreachable", message: SECRET },
  ];
  await open("", new Libraries().put(pods("web", 1), ingress("a", { "a.test/": "web" })), faults);
  assert.is(await text("#verdict"), "2 of 3 HAProxy pods are failing");
  assert.match(await text("#findings li:first-child"), /haptic\/main The templates fail to render.* Fix /);
  assert.not.match(JSON.stringify([await server.get("health"), await server.get("pods")]), SECRET);
  await press("#podsCard a.failing");
  assert.equal(await names(), ["haproxy-2", "haproxy-3"]);
  await open("", undefined, faults.slice(0, 1));
  assert.is(await text("#verdict"), "No configuration has been rendered yet");
  assert.match(await text("#findings li:first-child"), "The templates fail to render");
});

test("markup in object names, paths, findings and the address stays text", async () => {
  const [name, path, message] = ["<u>name", "/<u>path</u>", '<img src="x" onerror="document.title=1"><u>message</u>'];
  const libraries = new Libraries().put(pods("web", 1), ingress(name, { [`a.test${path}`]: "web" }));
  const expectText = async (selector: string) => {
    const shown = decodeURI(await text(selector));
    for (const part of [name, message, "path"]) assert.ok(shown.includes(part), `${part}: ${shown}`);
    assert.is(await page.locator("main u, main img").count(), 0);
  };
  await open("", libraries, [{ object: `Ingress default/${name}`, reason: "<u>Reason</u>", message }]);
  await expectText("#findings");
  await visit(`routes?search=<u>&object=Ingress default/${name}`);
  await expectText("#table");
  await press("#table td.host a");
  await expectText("main");
  await page.locator("#ask").click();
  await answer();
  await expectText("#answer");
  assert.equal(complaints, []);
});

test("an empty cluster, bad input and a missing route, plan or controller each say what to do", async () => {
  await open("", new Libraries());
  assert.is(await text("#verdict"), "No routes yet");
  await visit("route?id=0");
  assert.match(await text("#failure"), "This route no longer exists");
  await visit("routes?sort=constructor");
  assert.match(await text("#failure"), "sort must be one of health, host");
  await visit("routes");
  assert.match(await text("#noRows"), "No routes yet");
  assert.match(await explain("ftp://a.test"), "The URL is invalid. Use a URL such as");
  await open("routes", undefined);
  assert.match(await text("#failure"), "has not rendered a configuration yet");
  assert.match(await explain("a.test"), "has not rendered a configuration yet");
  // The page recovers by itself.
  await server.show(site);
  await page.locator("#table tbody").first().waitFor();
  assert.not.ok(await page.locator("#failure").isVisible());
  await server.close();
  await search("shop");
  assert.match(await text("#failure"), "The controller does not respond");
  assert.is(await page.locator("main.outdated").count(), 1);
});

test.run();
