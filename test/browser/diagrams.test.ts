// runner: open realm
import { readdirSync, readFileSync } from "node:fs";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { needing } from "../support/skip.ts";
import { findChromium, launch } from "./chromium.ts";

const executable = findChromium();
const test = needing(base, executable === undefined ? "needs Chromium: apt-get install chromium" : undefined);
const directory = new URL("../../machines/diagrams/", import.meta.url);

/** Runs in the page. A text must fit the last box before it, and nothing that is drawn later may cover it. */
function findHiddenTexts(): string[] {
  const shapes = [...document.querySelectorAll<SVGGraphicsElement>("rect, text")];
  const boxes = shapes.map((shape) => shape.getBoundingClientRect());
  return shapes.flatMap((shape, index) => {
    if (shape.tagName !== "text") return [];
    const { left, right, top, bottom } = boxes[index];
    const frame = boxes[shapes.slice(0, index).findLastIndex(({ tagName }) => tagName === "rect")];
    const isCovered = boxes
      .slice(index + 1)
      .some((box) => box.left < right && left < box.right && box.top < bottom && top < box.bottom);
    return isCovered || right > frame.right + 1 ? [shape.textContent] : [];
  });
}

test("no text of a state machine's diagram is covered or leaves its box", async () => {
  await using browser = await launch(executable!);
  const page = await browser.newPage();
  const hidden: string[] = [];
  for (const name of readdirSync(directory).filter((each) => each.endsWith(".svg"))) {
    await page.setContent(readFileSync(new URL(name, directory), "utf8"));
    assert.ok((await page.locator("text").count()) > 0, name);
    hidden.push(...(await page.evaluate(findHiddenTexts)).map((text) => `${name}: ${text}`));
  }
  assert.equal(hidden, []);
});

test.run();
