import { setImmediate as tick } from "node:timers/promises";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { mapConcurrently } from "../../../src/common/concurrency.ts";

/** Tasks that end when the test settles them. */
function manualTasks() {
  const started = new Map();
  const run = (name) => started.set(name, Promise.withResolvers()).get(name).promise;
  return { started, run, names: () => tick().then(() => [...started.keys()].join("")) };
}

test("mapConcurrently returns results in the order of its input", async () => {
  const { started, run, names } = manualTasks();
  const results = mapConcurrently([..."abc"], 2, run);
  assert.is(await names(), "ab");
  for (const name of "bca") await tick(started.get(name).resolve(name));
  assert.equal(await results, [..."abc"]);
});

test("after one call fails, mapConcurrently starts no more calls and waits for those still running", async () => {
  const { started, run, names } = manualTasks();
  let thrown;
  mapConcurrently([..."abcd"], 3, run).catch((error) => (thrown = error));
  await tick(started.get("b").reject("first"));
  await tick(started.get("a").resolve());
  assert.is(await names(), "abc");
  assert.is(thrown, undefined);
  await tick(started.get("c").reject("second"));
  assert.is(thrown, "first");
});

test.run();
