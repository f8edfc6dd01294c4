import { test } from "uvu";
import * as assert from "uvu/assert";
import { takeAddresses } from "../../../../../src/toolkit/devcluster/host/addresses.ts";

test("two concurrent dev clusters get different IP addresses, and a released address range is reused", async () => {
  const one = await takeAddresses();
  const two = await takeAddresses();
  assert.is.not(one.api, two.api);
  assert.is.not(one.pod(0), two.pod(0));
  assert.is.not(one.take(), two.take());
  one.release();
  const three = await takeAddresses();
  assert.is(three.api, one.api);
  two.release();
  three.release();
});

test("a released backend IP address is reused only after all other free addresses", async () => {
  const block = await takeAddresses();
  const first = block.take();
  block.give(first);
  const others = Array.from({ length: 149 }, () => block.take());
  assert.is(new Set(others).size, 149);
  assert.not(others.includes(first));
  assert.is(block.take(), first);
  assert.throws(() => block.take(), /backend addresses are in use/);
  block.release();
});

test.run();
