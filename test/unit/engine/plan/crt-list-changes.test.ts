import { test } from "uvu";
import * as assert from "uvu/assert";
import { affectedEntries } from "../../../../src/engine/plan/files/crt-list-changes.ts";
import { cutBlocks } from "../../../../src/engine/plan/index.ts";

const lines = Array.from({ length: 10_000 }, (_, i) => `${i}.pem h${i}.example`);
const blocksOf = (list) => cutBlocks(`${list.join("\n")}\n`);
const before = blocksOf(lines);
const affected = (list) => affectedEntries(before, blocksOf(list))?.map((entries) => entries.map(({ cert }) => cert));

test("diffing a 10,000-line crt-list skips non-default entries that share neither SNI nor certificate with the added line", () => {
  assert.equal(affected(lines.toSpliced(5_000, 0, "20.pem H9000.example")), [
    ["0.pem", "20.pem", "9000.pem"],
    ["0.pem", "20.pem", "20.pem", "9000.pem"],
  ]);
});

test("diffing a crt-list examines every existing entry if the added line has no SNI filter", () => {
  assert.is(affected(lines.toSpliced(5_000, 0, "any.pem"))[0].length, lines.length);
});

test("a crt-list with a malformed line is not compared entry by entry", () => {
  assert.is(affected([...lines, "a.pem [alpn"]), undefined);
});

test.run();
