import { Readable } from "node:stream";
import { inspect } from "node:util";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { readAtMost } from "../../../src/common/streams.ts";

const streamOf = (...texts) => Readable.from(texts.map((text) => Buffer.from(text)));

test("a stream is read up to its limit, and a longer one is destroyed", async () => {
  assert.is(String(await readAtMost(streamOf("ab", "cd"), 4)), "abcd");
  const longer = streamOf("ab", "cde", "f");
  assert.is(await readAtMost(longer, 4), undefined);
  assert.ok(longer.destroyed);
});

test("the error of a broken stream holds none of its content", async () => {
  function* broken() {
    yield Buffer.from("secret");
    throw new Error("reset");
  }
  const error = await readAtMost(Readable.from(broken()), 100).catch((thrown) => thrown);
  assert.is(error.message, "reset");
  assert.not.match(inspect(error), /secret|73 65 63/);
});

test.run();
