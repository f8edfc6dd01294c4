/** Compares route-json.lua with JSON.parse. */
import { deepStrictEqual } from "node:assert";
import { isUtf8 } from "node:buffer";
import * as fc from "fast-check";
import * as assert from "uvu/assert";
import { damaged, forAll, readerSuite } from "./harness.ts";

const utf8 = (bytes) => Buffer.from(bytes, "latin1").toString();

function fromLua({ type, text, members }) {
  if (type === "array") return Object.values(members).map(fromLua);
  if (type === "object") return new Map(Object.entries(members).map(([key, node]) => [utf8(key), fromLua(node)]));
  if (type === "string") return utf8(text);
  return type === "number" ? Number(text) : JSON.parse(text);
}

/** UTF-8 has no lone surrogates, so Lua replaces them. */
function revive(_, value) {
  if (typeof value === "string") return value.toWellFormed();
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return new Map(Object.entries(value).map(([key, member]) => [key.toWellFormed(), member]));
}

function reference(bytes) {
  try {
    return isUtf8(bytes) ? JSON.parse(bytes.toString(), revive) : undefined;
  } catch {
    return undefined;
  }
}

const escape = (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
const documents = fc
  .tuple(fc.jsonValue({ maxDepth: 4, stringUnit: "binary" }), fc.constantFrom("", " ", "\r\t"), fc.boolean())
  .map(([value, indent, isAscii]) => {
    const text = JSON.stringify(value, null, indent);
    return Buffer.from(isAscii ? text.replace(/[\u007f-\uffff]/g, escape) : text);
  });

const EDGES = [
  ...String.raw`01 -01 1. 1.e3 .5 - +1 1e 1E+2 -0 0x10 1e999 [1,] {"a":1,} {"a":1,"a":2} "\/" "\ud800" "\udc00\ud800x"`.split(
    " ",
  ),
  "",
  '"\xff"',
  '"\xed\xa0\x80"',
].map((text) => Buffer.from(text, "latin1"));

readerSuite("the JSON reader", (test) => {
  const agrees = (read) => async (bytes) => {
    const node = await read("json", bytes);
    deepStrictEqual(node && fromLua(node), reference(bytes));
  };

  test("generated documents have the values that JSON.parse finds", ({ read }) => forAll(documents, agrees(read)));

  test("a damaged document is accepted only if JSON.parse accepts it, and with the same value", ({ read }) =>
    forAll(damaged(documents, '{}[]",:\\u0.e-+ '), agrees(read), EDGES));

  test("nesting is limited to 32 levels", async ({ read }) => {
    const nested = (depth) => read("json", "[".repeat(depth) + "]".repeat(depth));
    assert.equal([(await nested(32)).type, await nested(33), await nested(50_000)], ["array", undefined, undefined]);
  });
});
