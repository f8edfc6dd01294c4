// runner: tier ci
// runner: open realm
// The playground in Chromium. HAPTIC_PICTURES=DIR saves screenshots.
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { needing } from "../support/skip.ts";
import { findChromium, launch, watchPage } from "./chromium.ts";
import { startPlayground } from "./playground.ts";

const chromium = findChromium();
const test = needing(base, chromium === undefined ? "Chromium is not installed" : undefined);
let playground, browser, page, complaints;

const cwd = mkdtempSync(join(tmpdir(), "haptic-playground-test-"));
const folder = join(cwd, "my-templates");

test.before(async () => {
  for (const example of ["snippet", "demo"]) {
    cpSync(join(import.meta.dirname, "../../examples", example), folder, { recursive: true });
  }
  [playground, browser] = await Promise.all([startPlayground(["my-templates"], undefined, { cwd }), launch(chromium)]);
  page = await browser.newPage({ viewport: { width: 1400, height: 800 } });
  complaints = watchPage(page, new URL(playground.url).origin);
  await page.goto(playground.url);
});
test.after(async () => {
  await browser?.close();
  await playground?.stop();
  rmSync(cwd, { recursive: true });
});

const shows = (selector, text) => page.locator(selector, { hasText: text }).first().waitFor();
const badge = (name, text) => shows(`#${name}-badge:not(.stale)`, text);

async function picture(name) {
  const pictures = process.env["HAPTIC_PICTURES"];
  if (pictures === undefined) return;
  // The editor has half of the width, which must hold the whole marked line.
  await page.setViewportSize({ width: 1720, height: 900 });
  // Playwright scrolls sideways to the line that it clicks.
  await page.locator(".cm-scroller").evaluateAll((scrollers) => scrollers.forEach((each) => (each.scrollLeft = 0)));
  await page.screenshot({ path: join(pictures, `${name}.png`) });
}

/** Replaces the line that contains `old`, keeping its indentation. */
async function replaceLine(old, text) {
  await page.locator("#editor .cm-line", { hasText: old }).first().click();
  for (const key of ["End", "Shift+Home"]) await page.keyboard.press(key);
  await page.keyboard.insertText(text);
}

test("the template playground opens with its output scrolled to a line that the user's own template produced", async () => {
  const own = page.locator("#viewer .cm-activeLine.own-line", { hasText: "X-Region eu-west" });
  await own.waitFor();
  const line = await own.boundingBox();
  const viewer = await page.locator("#viewer").boundingBox();
  assert.ok(line.y > viewer.y && line.y < viewer.y + viewer.height, "the line is in view");
  const colorOf = (locator) => locator.evaluate((node) => getComputedStyle(node).color);
  assert.is.not(await colorOf(own.getByText("http-response", { exact: true })), await colorOf(own));

  const activeLine = () => page.locator("#viewer .cm-activeLineGutter").innerText();
  const first = Number(await activeLine());
  await page.getByRole("button", { name: "Your lines" }).click();
  await own.waitFor();
  assert.ok(Number(await activeLine()) > first);

  const light = await colorOf(own);
  await page.click("#theme");
  assert.is.not(await colorOf(own), light);
  await page.click("#theme");
});

test("the playground sends a request through the edited files, and offers it as a test", async () => {
  const send = async (fields, text) => {
    for (const [name, value] of Object.entries(fields)) await page.fill(`#request-form [name=${name}]`, value);
    await page.getByRole("button", { name: "Send" }).click();
    await shows("#request-result:not(.stale)", text);
  };
  await page.getByRole("tab", { name: "Request" }).click();
  await send({ url: "http://demo.localhost/api/cart", headers: "X-A: <b>" }, "200 from default/api");
  await shows("#request-result", /Rule: +Ingress default\/demo[^]*x-a: <b>[^]*x-region: eu-west/);
  await shows("#request-result .test", "backend: default/api");
  await send({ now: "tomorrow" }, "not sent: write the time with its zone");
  await page.getByRole("tab", { name: "Problems" }).click();
});

test("the template playground marks a misspelled function name, and updates the rendered output once the name is corrected", async () => {
  await badge("tests", "1 test passed");
  await badge("reload", "No change");
  await replaceLine("{{ extraContext.region }}", "http-response set-header X-Region {{ toUper(extraContext.region) }}");
  await badge("render", "1 error");
  await shows("#editor .cm-lintRange-error", /^toUper$/);
  await shows("#problems", 'did you mean "toUpper"');

  await replaceLine("toUper", "http-response set-header X-Region {{ toUpper(extraContext.region) }}");
  await shows("#viewer .cm-line", "X-Region EU-WEST");
  await badge("reload", "Reloads");
  await page.click("#reload-badge");
  await shows("#reload", "Compared with the files at the playground's start");
  await shows("#reload", "frontend-filters-300-region");
  await badge("haproxy", "accepts");
  await badge("tests", "1 test failed");
  await shows("#editor .cm-lintRange-error", "type: contains");
  await replaceLine("pattern:", "pattern: X-Region EU-WEST");
  await badge("tests", "1 test passed");
  assert.is(await page.locator("#editor .cm-lintRange-error").count(), 0);
});

test("clicking a line of rendered output in the playground opens the template line that produced it", async () => {
  await page.locator("#viewer .cm-line", { hasText: "X-Region EU-WEST" }).first().click();
  await shows("#editor .cm-activeLine", "toUpper(extraContext.region)");
  await shows("#origin", "frontend-filters-300-region (config.yaml:13)");
  // The viewer draws only the lines near the visible ones, so take a library's line next to the user's.
  await page.locator("#viewer .cm-line", { hasText: "lua.route_access" }).first().click();
  await shows("#files [aria-selected=true]", /^base\/.*\(read-only\)$/);
  await shows("#editor .cm-activeLine", "lua.route_access");
  await page.getByRole("tab", { name: "config.yaml" }).click();
});

test("the playground colors template code, describes a name on hover, and saves the file", async () => {
  const name = page.locator("#editor .token.function", { hasText: "toUpper" });
  const colorOf = (locator) => locator.first().evaluate((node) => getComputedStyle(node).color);
  const others = ["macro", "variable"].map((type) => page.locator(`#editor .token.${type}`));
  assert.is(new Set(await Promise.all([name, ...others].map(colorOf))).size, 3);
  await name.hover();
  await shows(".hover .signature", /^toUpper\(/);

  await page.keyboard.press("Control+s");
  await shows("#save:disabled", "Saved");
  assert.match(readFileSync(join(folder, "config.yaml"), "utf8"), "toUpper(extraContext.region)");
});

test("the playground marks the template line whose output HAProxy rejects", async () => {
  await replaceLine("toUpper", "http-response set-heder X-Region eu");
  await badge("haproxy", "rejects");
  await shows("#editor .cm-lintRange-error", "set-heder");
});

test("the playground stops an endless template loop, marks its line and renders the next edit", async () => {
  await replaceLine("set-heder", "{% for true %}{% end %}");
  await badge("render", "1 error");
  await shows("#editor .cm-line:has(.cm-lintRange-error)", "for true");
  await replaceLine("for true", "{% for true %}{% _ = 1 %}{% end %}");
  await replaceLine("for true", "http-response set-header X-Region again");
  await shows("#viewer .cm-line", "X-Region again");
  await badge("render", "Renders");
});

test("the playground autocompletes resource fields, and keeps edits across a page reload", async () => {
  await replaceLine("X-Region again", "# {{ len(resources.ingresses.List()[0].spec.");
  await page.keyboard.type("rul");
  await shows(".cm-tooltip-autocomplete [aria-selected]", "rules");
  await page.locator(".cm-tooltip-autocomplete [aria-selected]").click();
  await page.keyboard.insertText(") }} rule");
  await shows("#viewer .cm-line", "# 1 rule");
  await page.reload();
  await shows("#editor .cm-line", "spec.rules) }} rule");
});

test("the playground shows 'No reload' after the user changes a hostname in the custom resource example", async () => {
  await page.selectOption("#workspace", "Custom resource");
  await badge("haproxy", "accepts");
  await page.getByRole("tab", { name: "demo.yaml" }).click();
  await page.locator("#editor .cm-content").press("Control+End");
  await replaceLine(/^ +host: /, "host: edited.localhost");
  await badge("reload", "No reload");
  await page.selectOption("#outputs", { index: 1 });
  await shows("#viewer .cm-line", "edited.localhost");
  await page.selectOption("#outputs", { index: 0 });
  await page.locator("#viewer .cm-line", { hasText: "use_backend" }).click();
  await shows("#editor .cm-activeLine", "use_backend");
  await page.click("#reload-badge");
  await picture("playground");
  assert.equal(complaints, []);
});

base.run();
