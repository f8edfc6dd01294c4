import { mock } from "node:test";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { mergeRepeats } from "../../../src/diagnosis/findings/index.ts";
import { Listing, toEntry } from "../../../src/diagnosis/health/listing.ts";
import { parseViewQuery } from "../../../src/adapters/observe/live/view-query.ts";

const listingOf = (objects: (string | undefined)[]) =>
  new Listing(
    objects.map((object, index) => toEntry({ object, index, health: "healthy", findings: [] }, [`row-${index}`], [])),
    { object: (row) => row.object },
  );
const query = (text: string) => parseViewQuery("routes", new URLSearchParams(text));

test("sorting a dashboard table is stable, and puts rows without a value last in both directions", async () => {
  const listing = listingOf(["b", undefined, "a", "b"]);
  const order = async (text: string) => (await listing.page(query(text))).rows.map(({ index }) => index);
  assert.equal(await order("sort=object"), [2, 0, 3, 1]);
  assert.equal(await order("sort=object&order=desc"), [0, 3, 2, 1]);
  assert.equal(await order(""), [0, 1, 2, 3]);
});

test("sorting and searching a dashboard table of 10,000 rows does not block the event loop", async () => {
  const listing = listingOf(Array.from({ length: 10_000 }, (_, index) => `object-${9_999 - index}`));
  let time = 0;
  let turns = 0;
  let isDone = false;
  // Each row takes 0.1 ms on this clock, and a slice 4 ms.
  const clock = mock.method(performance, "now", () => (time += 0.1));
  const turn = () => isDone || (turns++, setImmediate(turn));
  turn();
  const page = await listing.page(query("sort=object&search=row-99&offset=5000"));
  isDone = true;
  clock.mock.restore();
  assert.equal([page.matches, page.offset, page.rows.length], [111, 100, 11]);
  assert.ok(turns > 400, `${turns} turns`);
});

test("merging an object's warnings drops a generic warning such as ListenersNotValid if a more specific warning is present", () => {
  const merge = (...warnings: string[]) =>
    mergeRepeats(warnings.map((text) => ({ reason: text.split("|")[0], message: text.split("|")[1] }))).map(
      ({ reason, message }) => `${reason}|${message}`,
    );
  assert.equal(merge("A|x", "A|x", "A|Parent p: x", "A|Parent q: x", "B|x"), ["A|Parent p: x", "A|Parent q: x", "B|x"]);
  assert.equal(merge("ListenersNotValid|none", "ListenersNotResolved|Listener l: x", "A|x", "Invalid|y", "B|z"), [
    "A|Listener l: x",
    "B|z",
  ]);
  assert.equal(merge("Invalid|y", "AddressNotAssigned|z"), ["Invalid|y", "AddressNotAssigned|z"]);
});

test.run();
