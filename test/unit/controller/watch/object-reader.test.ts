import { setImmediate as turn } from "node:timers/promises";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedClock } from "xstate";
import { unlessAborted } from "../../../../src/common/concurrency.ts";
import { KubeError } from "../../../../src/common/errors.ts";
import { ObjectReader } from "../../../../src/controller/watch/object-reader.ts";
import { findAwaited, listUnreadable } from "../../../../src/controller/watch/awaited-reads.ts";
import { RunningActors } from "../../../../src/controller/actors/actor-registry.ts";
import { sleep } from "../../../../src/adapters/kube/index.ts";

const refuse = (status: number) => () =>
  Promise.reject(new KubeError("HAPTIC_E_KUBE_STATUS", String(status), { status }));
const FAILURES = {
  "gets 500": () => Promise.reject(new Error("500")),
  "gets 404": refuse(404),
  hangs: (signal) => unlessAborted(new Promise(() => {}), signal),
};

/** `api.before` runs before each GET of a Secret other than `healthy`. */
function setUp() {
  const clock = new SimulatedClock();
  const objects = new Map();
  const api = { before: undefined, gets: 0, changes: 0, reported: new Set() };
  const get = async (_target, name, signal) => {
    api.gets++;
    if (name !== "healthy") await api.before?.(signal);
    return objects.get(name);
  };
  const registry = new RunningActors(() => {});
  const reader = new ObjectReader(
    { indexBy: ["metadata.name"], ignoreFields: [], fieldSelector: "" },
    {
      kube: { get, list: FAILURES["gets 500"] },
      clock,
      registry,
      collection: { target: { apiVersion: "v1", resource: "secrets" }, labelSelector: "" },
      onChange: () => api.changes++,
      onUnreadable: ({ metadata }, problem) => api.reported[problem ? "add" : "delete"](metadata.name),
    },
  );
  const { store } = reader;
  const put = (name, data, uid = "1") => {
    const stub = { apiVersion: "v1", kind: "Secret", metadata: { name, uid, resourceVersion: data } };
    objects.set(name, { ...stub, data });
    store.upsert(stub);
  };
  const pass = async (ms) => {
    for (let passed = 0; passed < ms; passed += 100) {
      clock.increment(100);
      await turn();
    }
  };
  /** What a render gets, and how long it waits. */
  const read = async (...names) => {
    const started = clock.now();
    const stubs = names.map((name) => store.version().get(`/${name}`));
    const loading = store.loader.load(stubs, new AbortController().signal);
    while ((await Promise.race([loading, turn()])) === undefined) await pass(100);
    const readings = new Set((await loading).map(({ state, object }) => `${state} ${object?.data ?? "-"}`));
    return [...readings, clock.now() - started];
  };
  return { api, clock, reader, registry, put, pass, read };
}

for (const [what, failure] of Object.entries(FAILURES)) {
  test(`if the read of an edit ${what}, one render waits, and the content is stale five seconds after the first edit`, async () => {
    const { api, put, pass, read } = setUp();
    put("a", "old");
    await read("a");
    api.before = failure;
    put("a", "new");
    assert.equal(await read("a"), ["current old", 1_000]);
    await pass(3_000);
    put("a", "newer");
    assert.equal(await read("a"), ["current old", 0]);
    await pass(1_000);
    assert.equal([api.changes, [...api.reported], await read("a")], [1, ["a"], ["stale old", 0]]);
    api.before = undefined;
    await pass(15_000);
    assert.equal([api.changes, [...api.reported], await read("a")], [2, [], ["current newer", 0]]);
  });

  test(`if the first read ${what}, only that object is unknown, and its deletion ends the retries`, async () => {
    const { api, reader, put, pass, read } = setUp();
    api.before = failure;
    put("a", "one");
    put("healthy", "two");
    assert.equal(await read("a", "healthy"), ["unknown -", "current two", 4_000]);
    reader.store.remove({ metadata: { name: "a" } });
    const { gets } = api;
    await pass(15_000);
    assert.equal([api.gets, api.reported.size], [gets, 0]);
  });
}

test("content that was replaced long ago is stale at once, and a recreated object inherits none", async () => {
  const { api, put, pass, read } = setUp();
  for (const name of ["a", "b"]) put(name, "old");
  await read("a", "b");
  api.before = FAILURES["gets 500"];
  put("a", "new");
  put("b", "new", "another");
  await pass(6_000);
  assert.equal(await read("a", "b"), ["stale old", "unknown -", 4_000]);
});

test("one failed request is repeated within the render", async () => {
  const { api, put, read } = setUp();
  api.before = () => api.gets === 1 && FAILURES["gets 500"]();
  put("a", "one");
  assert.equal([await read("a"), api.reported.size], [["current one", 100], 0]);
});

test("an object that is edited while its retry runs gets the content of that edit", async () => {
  const { api, clock, put, pass, read, reader } = setUp();
  api.before = FAILURES["gets 500"];
  put("a", "one");
  await read("a");
  api.before = () => sleep(clock, 1_000);
  const { gets } = api;
  while (api.gets === gets) await pass(100);
  put("a", "two");
  await pass(15_000);
  const content = reader.store.loader.peek(reader.store.version().get("/a"));
  assert.equal([api.gets - gets, content?.data, api.reported.size], [2, "two", 0]);
});

for (const [what, [failure, isAwaited]] of Object.entries({
  "gets 429": [refuse(429), true],
  "gets 503": [refuse(503), true],
  hangs: [FAILURES.hangs, true],
  "gets 403": [refuse(403), false],
  "gets 404": [refuse(404), false],
})) {
  test(`a first plan ${isAwaited ? "waits" : "does not wait"} for an object without content whose read ${what}`, async () => {
    const { api, registry, put, pass, read } = setUp();
    const awaited = (...before: string[]) => [...findAwaited(registry, new Set(before)).keys()];
    put("edited", "old");
    await read("edited");
    assert.equal(registry.states(), {});
    api.before = failure;
    for (const name of ["a", "edited"]) put(name, "new");
    await read("a", "edited");
    await pass(5_000);
    assert.equal([awaited(), awaited("secrets//a")], [isAwaited ? ["secrets//a"] : [], []]);
    assert.equal(listUnreadable(registry).toSorted(), ["secrets//a", "secrets//edited"]);
    api.before = undefined;
    await pass(15_000);
    assert.equal(registry.states(), {});
  });
}

const MANY = Array.from({ length: 320 }, (_, index) => `s${index}`);

test("a render waits for slow reads as long as they make progress, also after a failed list", async () => {
  const { api, clock, put, read } = setUp();
  api.before = () => sleep(clock, 2_000);
  for (const name of MANY) put(name, "one");
  assert.equal(await read(...MANY), ["current one", 40_000]);
});

test("retries of many objects are limited to 40 a second, delay no other read, and end with the watch", async () => {
  const { api, reader, put, pass, read } = setUp();
  api.before = FAILURES["gets 500"];
  for (const name of [...MANY, "healthy"]) put(name, "one");
  await read(...MANY);
  assert.equal(await read("healthy"), ["current one", 0]);
  api.gets = 0;
  await pass(10_000);
  reader.stop();
  await pass(10_000);
  assert.equal([api.gets, api.reported.size], [400, 0]);
});

test.run();
