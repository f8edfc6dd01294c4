import { setImmediate } from "node:timers/promises";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedClock } from "xstate";
import { ChangeHold } from "../../../../src/controller/watch/change-hold.ts";
import { UnconfirmedChanges } from "../../../../src/controller/watch/unconfirmed-changes.ts";
import { createStoreSet, ObjectStore } from "../../../../src/engine/stores/index.ts";

const registry = { add: () => {}, remove: () => {} };
const object = (namespace, name, uid = "1") => ({ metadata: { namespace, name, uid, resourceVersion: uid } });
const createStore = () =>
  new ObjectStore({ indexBy: ["metadata.name"], ignoreFields: [], fieldSelector: "" }, "test/v1");
const uidsIn = (snapshot) =>
  snapshot
    .alias("policies")
    .list()
    .map(({ metadata }) => metadata.uid);

/** A route in `shop`, and a policy in this namespace that has just been deleted. */
function start(namespace = "shop", health = "current", kind = "HTTPRoute") {
  const routes = createStore();
  const policies = createStore();
  const stores = createStoreSet(Object.entries({ routes, policies }));
  const clock = new SimulatedClock();
  const seen = { reads: [], renders: 0 };
  const watch = {
    reads: { awaitCurrent: (within) => new Promise((confirm) => seen.reads.push({ within, confirm })) },
    health: () => health,
    announceProgress: () => seen.renders++,
  };
  const follow = (previous) => {
    const requests = [{ alias: "routes" }, { alias: "policies" }];
    const changes = new UnconfirmedChanges([{ watch: { value: watch }, requests }], {
      snapshot: () => stores.snapshot(),
      attachesTo: (alias) => (alias === "policies" ? ["routes"] : []),
      uninstalled: [],
      clock,
      registry,
      hold: new ChangeHold(clock, registry),
    });
    changes.start(previous);
    return changes;
  };
  routes.upsert(object("shop", "web"));
  policies.upsert({ ...object(namespace, "guard"), spec: { targetRefs: [{ kind }] } });
  const changes = follow(undefined);
  policies.remove(object(namespace, "guard"));
  const render = () => changes.inOrder(async () => uidsIn(changes.snapshot()), new AbortController().signal);
  return { changes, follow, policies, clock, seen, render };
}

test("a render waits until the watch of a deleted policy's targets is confirmed", async () => {
  const { changes, seen, render } = start();
  const rendered = render();
  await setImmediate();
  assert.equal([uidsIn(changes.snapshot()), seen.reads.map(({ within }) => within)], [["1"], ["shop"]]);
  seen.reads[0].confirm();
  assert.equal(await rendered, []);
});

test("after the hold, renders go on with the policy until the read ends", async () => {
  const { clock, seen, render } = start();
  const rendered = render();
  clock.increment(2_000);
  assert.equal([await rendered, await render(), seen.renders], [["1"], ["1"], 0]);
  seen.reads[0].confirm();
  await setImmediate();
  assert.equal([await render(), seen.renders, seen.reads.length], [[], 1, 1]);
});

test("a stale watch keeps the policy and holds no render", async () => {
  assert.equal(await start("shop", "stale").render(), ["1"]);
});

test("a policy in a namespace without targets goes at once, without a read", async () => {
  const { seen, render } = start("empty");
  assert.equal([await render(), seen.reads], [[], []]);
});

test("a Gateway's policy waits for the routes of all namespaces", () => {
  const { changes, seen } = start("infra", "current", "Gateway");
  assert.equal([uidsIn(changes.snapshot()), seen.reads.map(({ within }) => within)], [["1"], [""]]);
});

test("a new policy of the same name replaces the kept one", () => {
  const { changes, policies } = start();
  assert.equal(uidsIn(changes.snapshot()), ["1"]);
  policies.upsert(object("shop", "guard", "2"));
  assert.equal(uidsIn(changes.snapshot()), ["2"]);
});

test("a new configuration keeps the policy too", async () => {
  const { changes, follow, seen } = start();
  const next = follow(changes);
  assert.equal(uidsIn(next.snapshot()), ["1"]);
  for (const { confirm } of seen.reads) confirm();
  await setImmediate();
  assert.equal(uidsIn(next.snapshot()), []);
});

test.run();
