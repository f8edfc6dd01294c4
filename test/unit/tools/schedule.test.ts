import assert from "node:assert/strict";
import { resolve } from "node:path";
import { test } from "uvu";
import { inStartOrder, parseShard, selectShard } from "../../support/runner/schedule.ts";
import { selectFiles } from "../../support/runner/select.ts";

const files = selectFiles(resolve(import.meta.dirname, "../.."), []);
const names = (tests) => tests.map(({ file }) => file);
const split = (tests, count) => Array.from({ length: count }, (_, at) => selectShard(tests, { index: at + 1, count }));

test("every file is in exactly one shard, whatever the order of the files", () => {
  for (const count of [1, 3, 8]) {
    const shards = split(files, count).map(names);
    assert.deepEqual(shards.flat().toSorted(), names(files).toSorted());
    assert.deepEqual(
      split(files.toReversed(), count).map((shard) => names(shard).toReversed()),
      shards,
    );
  }
});

test("a long file gets a shard of its own", () => {
  const tests = [1, 1, 3, 1].map((limitMs, at) => ({ file: "abcd"[at], limitMs }));
  assert.deepEqual(split(tests, 2).map(names), [["c"], ["a", "b", "d"]]);
});

test("an invalid shard is refused", () => {
  assert.deepEqual(parseShard("2/2"), { index: 2, count: 2 });
  for (const text of ["", "2", "0/2", "3/2", "1/0", "1/2/3", "a/b"]) assert.throws(() => parseShard(text), /INDEX/);
});

test("unit tests start before all others, and long files before short ones", () => {
  const limits = { "test/e2e/short": 2, "test/e2e/long": 9, "test/unit/a": 1 };
  const tests = Object.entries(limits).map(([file, limitMs]) => ({ file, limitMs }));
  assert.deepEqual(names(inStartOrder(tests)), ["test/unit/a", "test/e2e/long", "test/e2e/short"]);
});

test.run();
