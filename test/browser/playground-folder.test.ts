// runner: tier full
// runner: open realm
// The playground in Chromium, each time with a new folder: what it reads and writes, and what its panels say.
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { parseYaml } from "../../src/engine/manifest/index.ts";
import { Folder, root } from "../e2e/cli/harness.ts";
import { needing } from "../support/skip.ts";
import { findChromium, launch } from "./chromium.ts";
import { startPlayground } from "./playground.ts";

const chromium = findChromium();
const test = needing(base, chromium === undefined ? "Chromium is not installed" : undefined);
const MINIMAL = readFileSync(join(root, "examples/minimal/config.yaml"), "utf8");
const SERVICE = "apiVersion: v1\nkind: Service\nmetadata: {name: web}\nspec: {selector: {a: b}, ports: [{port: 80}]}\n";
const INGRESS = `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: demo}
spec:
  ingressClassName: haptic
  defaultBackend: {service: {name: web, port: {number: 80}}}
`;
let browser, folder, playground, page;

test.before(async () => void (browser = await launch(chromium)));
test.before.each(() => void (folder = new Folder()));
test.after.each(async () => {
  await page?.context().close();
  await playground?.stop();
  folder.remove();
});
test.after(() => browser?.close());

const read = (name) => readFileSync(join(folder.path, name), "utf8");
const shows = (selector, text) => page.locator(selector, { hasText: text }).first().waitFor();
const badge = (name, text) => shows(`#${name}-badge:not(.stale)`, text);
const select = (name) => page.getByRole("tab", { name }).click();
const press = (key) => page.locator("#editor .cm-content").press(key);

async function open(files, path = "") {
  // The launcher then starts no second process, so `pid` is the server's.
  const env = { ...process.env, HAPTIC_EXEC: "1" };
  playground = await startPlayground([join(folder.write(files).path, path)], undefined, { env });
  const permissions = ["clipboard-read", "clipboard-write"];
  page = await (await browser.newContext({ viewport: { width: 1400, height: 1400 }, permissions })).newPage();
  page.on("dialog", (dialog) => dialog.accept());
  await page.goto(playground.url);
  await badge("tests", /passed|No tests ran/);
}

async function save() {
  await press("Control+s");
  await shows("#save", "Saved");
}

async function send(fields, text) {
  await select("Request");
  for (const [name, value] of Object.entries(fields)) await page.fill(`#request-form [name=${name}]`, value);
  await page.getByRole("button", { name: "Send" }).click();
  await shows("#request-result:not(.stale)", text);
}

test("a save that runs out of space leaves the file unchanged, and a retry works", async () => {
  await open({ "config.yaml": MINIMAL });
  const limitFileSize = (bytes) => execFileSync("prlimit", [`--pid=${playground.pid}`, `--fsize=${bytes}:`]);
  await press("Control+End");
  await page.keyboard.insertText("# more\n");
  await badge("tests", /passed|No tests ran/);
  limitFileSize(100);
  const [dialog] = await Promise.all([page.waitForEvent("dialog"), press("Control+s")]);
  assert.match(dialog.message(), "config.yaml was not saved. EFBIG");
  assert.equal([read("config.yaml"), readdirSync(folder.path)], [MINIMAL, ["config.yaml"]]);
  limitFileSize("unlimited");
  await shows("#save:enabled", "Save");
  await save();
  assert.is(read("config.yaml"), `${MINIMAL}# more\n`);
});

test("a copied test works wherever it is pasted, and Save creates the configuration that the folder lacked", async () => {
  await open({ "app.yaml": INGRESS, "config.yaml": "port: 80\n" });
  await shows("#notice", "haptic-config.yaml does not exist yet");
  await send({ method: "POST", headers: "Content-Length: 12" }, "200 from default/web");
  const offered = page.locator("#request-result .test", { hasText: "status: 200" });
  await offered.click();
  await page.keyboard.press("Control+c");
  assert.is(await page.evaluate(() => navigator.clipboard.readText()), await offered.textContent());

  await press("Control+End");
  await page.keyboard.insertText("  validationTests:");
  for (const key of ["Enter", "Control+v", "Control+v", "Control+Home", "Control+v"]) await press(key);
  await badge("tests", "3 tests passed");
  await press("Control+z");
  await save();
  assert.is(Object.keys(parseYaml(read("haptic-config.yaml"))[0].spec.validationTests).length, 2);
  assert.is(read("config.yaml"), "port: 80\n");
  await page.reload();
  await badge("tests", "2 tests passed");
  assert.not.match(await page.innerText("#notice"), "does not exist");
});

test("with one file, the page says that the added configuration cannot be saved", async () => {
  await open({ "app.yaml": INGRESS }, "app.yaml");
  await shows("#notice", "config.yaml cannot be saved");
  assert.is(await page.isVisible("#save"), false);
});

test("Reset reads an added file and drops the deployed mark, and a chart or a broken link stops nothing", async () => {
  symlinkSync("gone.yaml", join(folder.path, "link.yaml"));
  await open({ "config.yaml": MINIMAL, "Chart.yaml": "apiVersion: v2\nname: shop\nversion: 1.0.0\n" });
  await badge("render", "Renders");
  await shows("#notice", "objects: Chart.yaml. link.yaml is a link to a missing file.");
  await page.locator("#editor .cm-line", { hasText: "timeout client" }).click();
  for (const key of ["End", "Backspace", "m"]) await page.keyboard.press(key);
  await badge("reload", "Reloads");
  await page.click("#deploy");
  await badge("reload", "No change");
  await page.click("#reset");
  await shows("#viewer", "timeout client 30s");
  await badge("reload", "No change");

  folder.write({ "web.yaml": SERVICE });
  await page.click("#reset");
  await select("web.yaml");
  await badge("reload", "Reloads");
  for (const key of ["Control+Home", "#", "Enter"]) await press(key);
  await save();
  assert.is(read("web.yaml"), `#\n${SERVICE}`);

  folder.write({ "app.yaml": INGRESS });
  await page.reload();
  await select("app.yaml");
});

test("a deleted Service gets one answer in Problems and Request, before and after Mark as deployed", async () => {
  await open({ "app.yaml": INGRESS, "web.yaml": SERVICE });
  await select("web.yaml");
  for (const key of ["Control+a", "Delete"]) await press(key);
  const observe = async () => {
    await badge("tests", "No tests ran");
    await send({}, "200 from default/web");
    return Promise.all(["#problems", "#events", "#viewer"].map((selector) => page.textContent(selector)));
  };
  const edited = await observe();
  assert.is(edited[0], "No problems.");
  assert.match(edited[1], "assuming the Service default/web");
  await page.click("#deploy");
  assert.equal(await observe(), edited);
});

test("HAProxy's warning is a problem at its line, and the last output still finds its lines after an error", async () => {
  const rule = "http-request set-header X-Late 1";
  const text = MINIMAL.replace(/( +)use_backend.*\n/, `$&$1${rule}\n`);
  const line = text.split("\n").findIndex((each) => each.includes(rule)) + 1;
  await open({ "config.yaml": text });
  await badge("haproxy", "accepts, with 1 warning");
  await shows("#problems .warning", /HAProxy warns: .*placed after/);
  await shows("#editor .cm-lintRange-warning", "X-Late");

  await press("Control+Home");
  await page.keyboard.insertText("a: b: c\n\n\n");
  await badge("render", "1 error");
  await page.locator("#viewer .cm-line", { hasText: rule }).click();
  await shows("#editor .cm-activeLine", rule);
  await shows("#origin", `config.yaml:${line + 3}`);
  await press("Control+Shift+K");
  await page.locator("#viewer .cm-line", { hasText: rule }).click();
  await shows("#origin", "a line that you have removed");
});

base.run();
