// runner: tier ci
// runner: needs haproxy, xds-protos
/** Compares route-grpc.lua with Google's Protocol Buffers library for Python. */
import { deepStrictEqual } from "node:assert";
import { isUtf8 } from "node:buffer";
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import * as fc from "fast-check";
import * as assert from "uvu/assert";
import { missingXdsProtos, xdsProtosPython } from "../../parts/xds-protos.ts";
import { damaged, forAll, readerSuite } from "./harness.ts";

function startReference() {
  const script = join(import.meta.dirname, "protobuf_reference.py");
  const child = spawn(xdsProtosPython(), [script], { stdio: ["pipe", "pipe", "inherit"] });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    async read(operation, bytes) {
      child.stdin.write(`${operation} ${bytes.toString("hex")}\n`);
      return JSON.parse((await lines.next()).value) ?? undefined;
    },
    close: () => child.stdin.end(),
  };
}

const varint = (number) => (number < 128n ? [Number(number)] : [Number(number & 127n) | 128, ...varint(number >> 7n)]);
const bytesOf = (minLength, maxLength) => fc.uint8Array({ minLength, maxLength, size: "max" });
const values = fc.oneof(
  fc.bigInt(0n, 2n ** 64n - 1n).map((number) => [0n, varint(number)]),
  bytesOf(8, 8).map((bytes) => [1n, bytes]),
  fc.oneof(bytesOf(0, 4), bytesOf(120, 135)).map((bytes) => [2n, [...varint(BigInt(bytes.length)), ...bytes]]),
  bytesOf(4, 4).map((bytes) => [5n, bytes]),
);
const messages = fc
  .array(fc.tuple(fc.oneof(fc.bigInt(1n, 4n), fc.bigInt(1n, 2n ** 29n - 1n)), values), { maxLength: 5 })
  .map((fields) =>
    Buffer.from(fields.flatMap(([number, [type, bytes]]) => [...varint((number << 3n) | type), ...bytes])),
  );

/** Field 0, a field number and a length that are too large, and a tag and a number with too many bytes. */
const EDGES = ["0000", "808080801000", "0affffffffffffffffff01", "88808080800000", "08ffffffffffffffffffff01"];
const texts = fc.string({ unit: "binary" }).map((text) => Buffer.from(text));
const statuses = fc.tuple(fc.integer(), fc.oneof(texts, damaged(texts, "\xed\xa0\xc0\xf4\x90")));

readerSuite(
  "the Protocol Buffers reader",
  (test) => {
    let python;
    const reference = (operation, bytes) => (python ??= startReference()).read(operation, bytes);
    test.after(() => void python?.close());

    test("generated messages have the fields that the reference finds", ({ read }) =>
      forAll(messages, async (bytes) => {
        const fields = await reference("fields", bytes);
        assert.ok(fields);
        deepStrictEqual(await read("protobuf", bytes), fields);
      }));

    test("a damaged message is accepted only if the reference accepts it, and with the same fields", ({ read }) =>
      forAll(
        damaged(messages, "\x00\x08\x0a\x7f\x80\xff"),
        async (bytes) => deepStrictEqual(await read("protobuf", bytes), await reference("fields", bytes)),
        EDGES.map((hex) => Buffer.from(hex, "hex")),
      ));

    test("the reference reads what Lua writes from any bytes, and both take the last of repeated values", ({ read }) =>
      forAll(fc.array(statuses, { minLength: 1, maxLength: 2 }), async (list) => {
        let written = "";
        for (const [code, text] of list) {
          const input = Buffer.concat([Buffer.alloc(4), text]);
          input.writeInt32BE(code);
          written += await read("write_status", input);
        }
        const [code, text] = list.at(-1);
        const status = await reference("status", Buffer.from(written, "hex"));
        assert.equal([status.code, status.message.length / 2], [code, text.length]);
        if (isUtf8(text)) assert.is(status.message, text.toString("hex"));
        deepStrictEqual(await read("read_status", Buffer.from(written, "hex")), status);
      }));
  },
  { missing: missingXdsProtos() },
);
