import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import {
  isFailure,
  joinCommands,
  LINE_LIMIT,
  ReplyFramer,
  safePayloadKey,
  safePayloadText,
  safeWord,
  tooLong,
} from "../../../../src/adapters/haproxy/runtime/protocol.ts";

function frames(stream: string, cuts: readonly number[] = []): string[] {
  const framer = new ReplyFramer();
  const texts: string[] = [];
  let from = 0;
  for (const cut of [...cuts.map((cut) => cut % (stream.length + 1)).toSorted((a, b) => a - b), stream.length]) {
    for (const reply of framer.push(stream.slice(from, cut))) texts.push(reply.text);
    from = cut;
  }
  return texts;
}

// The responses of HAProxy 3.4 and 3.0 to `get map; add map; add map; del map` on one line.
const silent = 'type=str, found=yes, key="a", value="b"\n\n\n\n[3]: Key not found.\n\n';
const prompted = '\n> type=str, found=yes, key="a", value="b"\n\n> \n> \n> [3]: Key not found.\n\n> ';

test("Runtime API output is split into responses at empty lines, and a lone line feed is an empty response", () => {
  assert.equal(frames(silent), ['type=str, found=yes, key="a", value="b"', "", "", "Key not found."]);
});

test("HAProxy 3.0's prompts and payload continuation marks are stripped from Runtime API responses", () => {
  assert.equal(frames(prompted), ["", 'type=str, found=yes, key="a", value="b"', "", "", "Key not found."]);
  assert.equal(frames("\n> + + + \n> [6]: New server registered.\n\n> "), ["", "", "New server registered."]);
});

test("Runtime API responses are parsed the same however the stream is split into chunks", async () => {
  await fc.assert(
    fc.property(
      fc.constantFrom(silent, prompted, "\n> + + + \n> x\ny\n\n> "),
      fc.array(fc.nat(200), { maxLength: 8 }),
      (stream, cuts) => {
        assert.equal(frames(stream, cuts), frames(stream));
      },
    ),
  );
});

test("a Runtime API response's [3]: prefix is parsed as its severity and removed from the text", () => {
  const [reply] = new ReplyFramer().push("[3]: No such server.\n\n");
  assert.equal(reply, { severity: 3, text: "No such server." });
});

test("a Runtime API argument is rejected if it is empty or contains whitespace, a semicolon, a backslash or <<", () => {
  for (const word of ["a b", "a;b", "a\\b", "<<", "a<<b", "a\nb", "a\tb", "a\u0000", "", "\u00a0"]) {
    assert.throws(() => safeWord("name", word), /is empty|cannot be written/, JSON.stringify(word));
  }
  for (const word of ["be1", "*.example.com/path", "a<b", "näme"]) assert.is(safeWord("name", word), word);
});

test("a key in a Runtime API payload may contain semicolons, but no whitespace", () => {
  for (const key of ["^.*\\.example$", "a;b", "a<<b", '"q"']) assert.is(safePayloadKey(key), key);
  for (const key of ["", "a b", "a\tb", "a\nb", "a\u0000", undefined]) {
    assert.throws(() => safePayloadKey(key), /cannot be written/);
  }
});

test("a value in a Runtime API payload may contain spaces and semicolons, but no line break", () => {
  assert.is(safePayloadText("value", "a b; c"), "a b; c");
  assert.throws(() => safePayloadText("value", "a\nb"), /line break/);
  assert.throws(() => safePayloadText("value", "a\rb"), /line break/);
});

test("Runtime API commands are joined into lines below the size limit, complete and in order", async () => {
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: LINE_LIMIT - 1 }), { maxLength: 30 }), (sizes) => {
      const commands = sizes.map((size, i) => String.fromCodePoint(97 + (i % 26)).repeat(size));
      const lines = joinCommands(commands);
      assert.equal(
        lines.flatMap(({ line }) => line.split(";")),
        commands,
      );
      assert.ok(lines.every(({ line }) => Buffer.byteLength(line) < LINE_LIMIT));
      assert.is(
        lines.reduce((sum, { count }) => sum + count, 0),
        commands.length,
      );
    }),
  );
});

test("a Runtime API command over HAProxy's size limit fails before it is sent, with its size in the error", () => {
  for (const text of ["", "a".repeat(LINE_LIMIT - 1), "é".repeat(LINE_LIMIT / 2 - 1)]) {
    assert.is(tooLong(text), undefined);
  }
  for (const text of ["a".repeat(LINE_LIMIT), "é".repeat(LINE_LIMIT / 2), "€".repeat(LINE_LIMIT)]) {
    const refusal = tooLong(text)!;
    assert.ok(isFailure(refusal));
    assert.match(refusal.text, `${Buffer.byteLength(text)} bytes`);
  }
});

test.run();
