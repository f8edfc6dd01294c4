// runner: tier ci
// runner: open realm
// runner: limit 240 s
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { ingress, Libraries } from "../libraries/harness/index.ts";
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
const site = await demoSite();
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

const settled = () => page.waitForSelector('#routes[aria-busy="false"]', { state: "attached" });
const text = async (selector: string) => (await page.locator(selector).innerText()).replaceAll(/\s+/g, " ").trim();
const objects = () => page.locator('#routes td[data-label="Object"]').allInnerTexts();

async function open(libraries, faults?) {
  await server.show(libraries, faults);
  await page.goto(`${server.origin}/live/routes`);
  await settled();
}

async function search(words: string) {
  await page.locator("#search").fill(words);
  await settled();
  return objects();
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

test("the view shows hosts, objects, policies, certificates, endpoints and warnings", async () => {
  await open(site);
  const row = (object: string) => text(`#routes tbody:has(td:text-is("${object}"))`);
  assert.match(await row("Ingress default/admin"), /^admin.example.com \/ .* basic auth 5 days left .* 3 of 3 ready/);
  assert.match(await row("Ingress default/api-v2"), "rate limit JWT 2 of 3 ready");
  assert.match(await row("Ingress default/reports"), "no endpoints");
  assert.match(await row("Ingress default/cart"), /HAProxy answers 503 .*ServiceNotFound Service "cart"/);
  assert.not.match(await page.content(), SECRET);
});

test("the search finds routes by any column, and survives a reload", async () => {
  assert.equal(await search("https://shop.example.com/cart"), ["Ingress default/cart"]);
  assert.equal(await search("API.example jwt"), ["Ingress default/api-v2"]);
  assert.equal(await search("ServiceNotFound"), ["Ingress default/cart"]);
  assert.equal(await search(".*"), []);
  assert.is(await text("#noRoutes"), "No route matches the search.");
  assert.is((await search("shop.example.com")).length, 3);
  await page.locator("#problems").click();
  await page.reload();
  await settled();
  assert.equal(await objects(), ["Ingress default/cart"]);
});

test("the box explains a typed URL and a row's URL", async () => {
  await open(site);
  await page.locator("#routes tbody", { hasText: "traffic split" }).locator("button").click();
  assert.match(
    await answer(),
    /reaches a pod .*Gateway default\/edge.* store.example.com, valid .*HTTPRoute default\/store/,
  );
  assert.match(
    await explain("https://shop.example.com/cart?id=1"),
    /HAProxy answers 503 .*query was left out.* Rule Ingress default\/cart.* a longer prefix wins .*ServiceNotFound/,
  );
  assert.equal(complaints, []);
});

test("no content overflows on a laptop or phone in either theme", async () => {
  if (pictures !== undefined) await explain("https://shop.example.com/cart");
  for (const [name, width, height, colorScheme] of [
    ["routes-phone", 390, 1500, "light"],
    ["routes-phone-dark", 390, 1500, "dark"],
    ["routes-dark", 1280, 1000, "dark"],
    ["routes", 1440, 1000, "light"],
  ] as const) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    assert.is(await page.evaluate("document.documentElement.scrollWidth - document.documentElement.clientWidth"), 0);
    await page.evaluate("document.activeElement.blur(); scrollTo(0, 0)");
    await page.mouse.move(0, 0);
    if (pictures !== undefined) await page.screenshot({ path: join(pictures, `live-${name}.png`) });
  }
});

test("markup in object names, paths and warnings stays text", async () => {
  const [name, path, message] = ["<u>name", "/<u>path</u>", '<img src="x" onerror="document.title=1"><u>message</u>'];
  const libraries = new Libraries().put(pods("web", 1), ingress(name, { [`a.test${path}`]: "web" }));
  await open(libraries, [{ object: `Ingress default/${name}`, reason: "<u>Reason</u>", message }]);
  assert.equal(await search("<u>"), [`Ingress default/${name}`]);
  await page.locator("#routes button").click();
  for (const shown of [await text("#routes"), decodeURI(await answer())])
    for (const part of [name, message, "<u>Reason</u>", "path"]) assert.ok(shown.includes(part), `${part}: ${shown}`);
  assert.is(await page.locator("main u, main img").count(), 0);
  assert.equal(complaints, []);
});

test("an empty cluster, a bad URL and a missing plan or controller each say what to do", async () => {
  await open(new Libraries());
  assert.match(await text("#noRoutes"), "No routes yet");
  assert.match(await explain("ftp://a.test"), "The URL is invalid. Use a URL such as");
  await open(undefined);
  assert.match(await text("#failure"), "has not rendered a configuration yet");
  assert.match(await explain("a.test"), "has not rendered a configuration yet");
  // The page recovers by itself.
  await server.show(site);
  await page.locator("#routes tbody").first().waitFor();
  assert.not.ok(await page.locator("#failure").isVisible());
  await server.close();
  await search("shop");
  assert.match(await text("#failure"), "The controller does not respond");
  assert.is(await page.locator("#routes.outdated").count(), 1);
});

test.run();
