import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { emptyMount, type MountBlocks, mountBlocks } from "../../../../../src/engine/render/assembly/snippet-output.ts";
import { Slices } from "../../../../../src/engine/render/graph/time-slicer.ts";

const text = (blocks: MountBlocks): string =>
  blocks.blocks.map((block) => Buffer.from(block.bytes).toString("utf8")).join("");

const slices = new Slices({ sliceMs: 1, now: () => 0, pause: () => Promise.resolve() }, new AbortController().signal);

const key = fc.nat(300).map((i) => `ns/name-${i}`);
/** Several lines, no output, or a line without a newline. */
const value = fc.oneof(
  fc.nat(5).map((n) => "host backend\n".repeat(n)),
  fc.constant("open"),
  fc.constant(undefined),
);
const step = fc.array(fc.tuple(key, value), { minLength: 1, maxLength: 80 });

test("after any changes, a snippet's incrementally updated output equals output built from scratch", async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 8 }), async (steps) => {
      let tree = emptyMount();
      let blocks: MountBlocks | undefined;
      for (const changes of steps) {
        tree = tree.update(new Map(changes));
        blocks = await mountBlocks(tree, blocks, slices);
        const fresh = await mountBlocks(tree, undefined, slices);
        assert.is(text(blocks), [...tree.values()].join(""));
        assert.equal(blocks.starts, fresh.starts);
        assert.is(blocks.whole, fresh.whole);
        assert.equal(
          blocks.blocks.map((block) => block.digest),
          fresh.blocks.map((block) => block.digest),
        );
      }
    }),
    { numRuns: 60 },
  );
});

test("changing the first and last line of a large output rebuilds only two of its cached chunks", async () => {
  const keys = Array.from({ length: 5_000 }, (_, i) => `ns/name-${1_000 + i}`);
  const tree = emptyMount().update(new Map(keys.map((each) => [each, `${each}\n`])));
  const before = await mountBlocks(tree, undefined, slices);
  const changed = tree.update(new Map([keys[0], keys.at(-1)].map((each) => [each, "changed\n"])));
  const after = await mountBlocks(changed, before, slices);
  assert.ok(before.blocks.length > 10);
  assert.is(new Set(after.blocks).difference(new Set(before.blocks)).size, 2);
});

test.run();
