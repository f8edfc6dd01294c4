/**
 * A controller of 0.8.0 lets a removed snippet reach the render. Today's controller does so only for a bundled snippet,
 * so one of those stands in for the user's.
 */
import assert from "node:assert/strict";
import { test } from "uvu";
import { withEdge } from "../routes/site.ts";

const render = (removedSnippets: object) => withEdge({ extraContext: { removedSnippets } }).render();

test("the libraries themselves reject a removed snippet, and a snippet for a removed pattern", async () => {
  const message = /no longer have util-names, whose successor is other/;
  await assert.rejects(render({ "util-names": "other" }), message);
  await assert.rejects(render({ "util-nam*": "other" }), message);
  await render({ "util-names": { to: "other" } });
});

test.run();
