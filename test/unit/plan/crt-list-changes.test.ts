import { test } from "uvu";
import * as assert from "uvu/assert";
import { affectedEntries } from "../../../src/plan/files/crt-list-changes.ts";
import { cutBlocks } from "../../../src/plan/index.ts";

const lines = Array.from({ length: 10_000 }, (_, i) => `${i}.pem h${i}.example`);
const blocksOf = (list) => cutBlocks(`${list.join("\n")}\n`);
const before = blocksOf(lines);
const affected = (list) => affectedEntries(before, blocksOf(list))?.map((entries) => entries.map(({ cert }) => cert));

test("a new line is compared with the first entry and with entries that share its name or certificate", () => {
  assert.equal(affected(lines.toSpliced(5_000, 0, "20.pem H9000.example")), [
    ["0.pem", "20.pem", "9000.pem"],
    ["0.pem", "20.pem", "20.pem", "9000.pem"],
  ]);
});

test("a new line without filters is compared with every entry", () => {
  assert.is(affected(lines.toSpliced(5_000, 0, "any.pem"))[0].length, lines.length);
});

test("a list with a malformed line cannot be compared", () => {
  assert.is(affected([...lines, "a.pem [alpn"]), undefined);
});

test.run();
