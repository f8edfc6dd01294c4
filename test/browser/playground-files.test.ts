// runner: tier full
// runner: open realm
// The playground in Chromium, with the user's own files: saving, drafts and the offered test.
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { needing } from "../support/skip.ts";
import { findChromium, launch } from "./chromium.ts";
import { startPlayground } from "./playground.ts";

const chromium = findChromium();
const test = needing(base, chromium === undefined ? "Chromium is not installed" : undefined);
const folder = mkdtempSync(join(tmpdir(), "haptic-playground-test-"));
const read = (name) => readFileSync(join(folder, name), "utf8");
const write = (name, content) => writeFileSync(join(folder, name), content);
const service = (name) => `apiVersion: v1\nkind: Service\nmetadata: {name: ${name}}\nspec:\n  ports:\n    - port: 80\n`;

const MIXED =
  "\uFEFFapiVersion: v1\r\nkind: Service\n# one\r\n# two\n# three\rmetadata: {name: mixed}\r\nspec:\n  ports:\r\n    - port: 80\n# end";
const NOT_UTF8 = {
  "latin1.yaml": Buffer.from(`# Grüße\n${service("latin1")}`, "latin1"),
  "utf16.yaml": Buffer.from(`\uFEFF# Grüße\n${service("utf16")}`, "utf16le"),
};
const USERS = `apiVersion: v1
kind: Secret
metadata:
  name: users
  annotations: {kubectl.kubernetes.io/last-applied-configuration: MARKED}
stringData: {auth: "ann:{PLAIN}MARKED"}
`;
let playground, browser, context;

test.before(async () => {
  for (const example of ["snippet", "demo"]) {
    cpSync(join(import.meta.dirname, "../../examples", example), folder, { recursive: true });
  }
  const unrelated = { "values.yaml": "controller: {kind: DaemonSet}\n", "package.json": '{"name": "shop"}' };
  const files = { "a.yaml": service("a"), "b.yaml": service("b"), "mixed.yaml": MIXED, "users.yaml": USERS };
  for (const [name, content] of Object.entries({ ...files, ...NOT_UTF8, ...unrelated })) write(name, content);
  mkdirSync(join(folder, "old.yaml"));
  [playground, browser] = await Promise.all([startPlayground([folder]), launch(chromium)]);
});
test.before.each(async () => {
  context = await browser?.newContext({ viewport: { width: 1280, height: 800 } });
  for (const name of ["a", "b"]) write(`${name}.yaml`, service(name));
});
test.after.each(() => context?.close());
test.after(async () => {
  await browser?.close();
  await playground?.stop();
  rmSync(folder, { recursive: true });
});

const shows = (page, selector, text) => page.locator(selector, { hasText: text }).first().waitFor();
const badge = (page, name, text) => shows(page, `#${name}-badge:not(.stale)`, text);
const select = (page, name) => page.getByRole("tab", { name }).click();

async function open(name) {
  const page = await context.newPage();
  await page.goto(playground.url);
  await select(page, name);
  return page;
}

async function replaceLine(page, old, text) {
  await page.locator("#editor .cm-line", { hasText: old }).first().click();
  for (const key of ["End", "Shift+Home"]) await page.keyboard.press(key);
  await page.keyboard.insertText(text);
}

async function save(page) {
  await page.keyboard.press("Control+s");
  await shows(page, "#save", "Saved");
}

/** Runs an action that opens a dialog, and returns the dialog's type and message. */
async function answer(page, choice, action) {
  const answered = page.waitForEvent("dialog").then(async (dialog) => {
    await dialog[choice]();
    return `${dialog.type()}: ${dialog.message()}`;
  });
  return (await Promise.all([answered, action()]))[0];
}

test("a tab that is reloaded shows the file that another tab saved", async () => {
  const first = await open("a.yaml");
  const second = await open("a.yaml");
  await replaceLine(second, "port: 80", "- port: 81");
  await save(second);
  await first.reload();
  await select(first, "a.yaml");
  await shows(first, "#editor", "port: 81");
  await save(first);
  assert.match(read("a.yaml"), "port: 81");
});

test("a draft of an older text is refused, also after a reload, and its file can be read again", async () => {
  const page = await open("b.yaml");
  await replaceLine(page, "port: 80", "- port: 82");
  await select(page, "a.yaml");
  await replaceLine(page, "port: 80", "- port: 83");
  const onDisk = service("a").replace("80", "84");
  write("a.yaml", onDisk);
  const pressSave = () => page.keyboard.press("Control+s");
  assert.match(
    await answer(page, "dismiss", pressSave),
    "a.yaml was not saved. The file has changed on disk, or is gone.",
  );
  await answer(page, "accept", () => page.reload());
  await select(page, "a.yaml (unsaved)");
  await shows(page, "#editor", "port: 83");
  assert.match(await answer(page, "accept", pressSave), "changed on disk");
  await shows(page, "#editor", "port: 84");
  assert.is(read("a.yaml"), onDisk);

  await replaceLine(page, "port: 84", "- port: 85");
  await save(page);
  assert.match(read("a.yaml"), "port: 85");
  await select(page, "b.yaml (unsaved)");
  await shows(page, "#editor", "port: 82");
});

test("unsaved files are marked, and closing asks, also while an example is shown", async () => {
  const page = await open("a.yaml");
  await replaceLine(page, "port: 80", "- port: 81");
  await select(page, "b.yaml");
  await replaceLine(page, "port: 80", "- port: 82");
  await save(page);
  assert.equal(await page.getByRole("tab", { name: "unsaved" }).allInnerTexts(), ["a.yaml (unsaved)"]);
  await page.selectOption("#workspace", "Minimal configuration");
  await shows(page, "#editor", "name: minimal");
  assert.match(await answer(page, "dismiss", () => page.close({ runBeforeUnload: true })), "beforeunload");
  await page.selectOption("#workspace", { index: 0 });
  await select(page, "a.yaml (unsaved)");
  await save(page);
  page.on("dialog", (dialog) => assert.unreachable(`${dialog.type()} without edits`));
  await page.reload();
});

test("a file that is not UTF-8 is read-only, with the reason", async () => {
  for (const [name, bytes] of Object.entries(NOT_UTF8)) {
    const page = await open(`${name} (read-only)`);
    await shows(page, "#notice", `${name} is read-only because it is not UTF-8`);
    await replaceLine(page, "port: 80", "- port: 81");
    await shows(page, "#editor", "port: 80");
    assert.equal([await page.isVisible("#save"), await page.isVisible("#download")], [false, false]);
    const data = { name, text: "", previous: bytes.toString() };
    assert.is((await page.request.post(`${playground.url}save`, { data })).status(), 409);
    assert.equal(readFileSync(join(folder, name)), bytes);
  }
});

test("Save and Download keep the byte order mark and the end of each line", async () => {
  const page = await open("mixed.yaml");
  let expected = MIXED;
  const expectChange = async (from, to) => {
    expected = expected.replace(from, to);
    const [download] = await Promise.all([page.waitForEvent("download"), page.click("#download")]);
    assert.is(JSON.stringify(readFileSync(await download.path(), "utf8")), JSON.stringify(expected));
    await save(page);
    assert.is(read("mixed.yaml"), expected);
  };
  const pressAt = async (line, ...keys) => {
    await page.locator("#editor .cm-line", { hasText: line }).click();
    for (const key of keys) await page.keyboard.press(key);
  };
  await replaceLine(page, "port: 80", "- port: 81");
  await page.reload();
  await select(page, "mixed.yaml");
  await expectChange("80", "81");
  await pressAt("# two", "Control+Shift+K");
  await expectChange("# two\n", "");
  await pressAt("# one", "Control+z");
  await expectChange("# three", "# two\n# three");
  await pressAt("# one", "End", "Enter", "#");
  await expectChange("# one\r\n", "# one\r\n#\r\n");
  await pressAt("# two", "Home", "Shift+ArrowDown", "Delete");
  await expectChange("# two\n", "");
  await pressAt("# end", "End", "Enter", "#");
  await expectChange("# end", "# end\n#");
});

test("Mark as deployed moves the deployed version, and saving or reloading the page does not", async () => {
  const original = read("config.yaml");
  const page = await open("config.yaml");
  const reset = () => answer(page, "accept", () => page.click("#reset"));
  await replaceLine(page, "extraContext.region", "http-response set-header X-Region saved");
  await save(page);
  await replaceLine(page, "X-Region saved", "{{ nosuch }}");
  await badge(page, "render", "1 error");
  await reset();
  await badge(page, "reload", "Reloads");
  await badge(await open("config.yaml"), "reload", "Reloads");
  await page.click("#deploy");
  await badge(page, "reload", "No change");
  write("config.yaml", original);
  await page.reload();
  await shows(page, "#editor", "extraContext.region");
  await badge(page, "reload", "Reloads");
});

test("unrelated files and folders are left out with a note, and many tabs hide neither a button nor the focus", async () => {
  const page = await open("config.yaml");
  await badge(page, "render", "Renders");
  await shows(page, "#notice", "old.yaml, package.json, values.yaml");
  const panel = await page.locator("#input").boundingBox();
  for (const id of ["#save", "#download"]) {
    const { x, width } = await page.locator(id).boundingBox();
    assert.ok(x + width <= panel.x + panel.width, `${id} is in view`);
  }
  await page.getByRole("tab", { name: "users.yaml" }).press("Enter");
  await shows(page, "#files [aria-selected=true]:focus", "users.yaml");
});

test("the offered test passes as pasted, and holds none of a Secret's data", async () => {
  const demo = read("demo.yaml");
  for (const [annotation, status] of [
    ["allowlist-source-range: 10.0.0.0/8", 403],
    ["auth-secret: users", 401],
  ]) {
    write("demo.yaml", demo.replace("  name: demo\n", `$&  annotations: {haproxy-haptic.org/${annotation}}\n`));
    const page = await open("Request");
    await page.getByRole("button", { name: "Send" }).click();
    await shows(page, "#request-result .test", `status: ${status}`);
    const offered = await page.locator("#request-result .test").textContent();
    const data = [...offered.matchAll(/[\w+/]{8,}/g)].map(([word]) => Buffer.from(word, "base64").toString());
    assert.not.match(offered + data.join(), /MARKED|PRIVATE KEY/);
    assert.is(offered.includes("kind: Secret"), status === 401);
    await page.locator("#editor .cm-content").press("Control+End");
    await page.keyboard.insertText(offered);
    await badge(page, "tests", "2 tests passed");
  }
  write(
    "demo.yaml",
    demo.replace("  name: demo\n", "$&  annotations: {haproxy-haptic.org/allowlist-source-range: ten}\n"),
  );
  const page = await open("Problems");
  await badge(page, "render", /\d warning/);
  await shows(page, "#problems", "allowlist-source-range");
  write("demo.yaml", demo);
});

base.run();
