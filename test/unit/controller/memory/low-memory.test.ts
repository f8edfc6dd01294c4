import { test } from "uvu";
import * as assert from "uvu/assert";
import { createActor } from "xstate";
import { controllerHeapMiB } from "../../../../bin/node-flags.mjs";
import { lowMemoryFeature } from "../../../../src/controller/memory/low-memory.ts";

test("a heap above three quarters is reported with the value to raise, until it has clearly shrunk", () => {
  let usedMiB = 0;
  let collect;
  let fault;
  const heap = {
    limitBytes: 1000 * 2 ** 20,
    usedBytes: () => usedMiB * 2 ** 20,
    watchCollections: (listener) => void (collect = listener),
  };
  const faultReporter = { warnOnConfig: (_, reason, message) => (fault = message && `${reason}: ${message}`) };
  createActor(lowMemoryFeature({ ports: { heap }, faultReporter }).components[0].logic).start();
  const faults = [740, 760, 740, 690].map((mib) => {
    usedMiB = mib;
    collect();
    return fault;
  });
  assert.equal(faults.map(Boolean), [false, true, true, false]);
  assert.match(faults[1], /^MemoryLow: .* 1000 MiB.* controller\.resources\.limits\.memory.* until it restarts/);
});

test("the heap takes more than half of the container only where 512 MiB remain", () => {
  assert.equal([512, 1024, 1280, 1536, 3072].map(controllerHeapMiB), [256, 512, 768, 1024, 2048]);
});

test.run();
