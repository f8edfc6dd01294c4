import { setImmediate } from "node:timers/promises";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedClock } from "xstate";
import { ChangeHold } from "../../../../src/controller/watch/change-hold.ts";
import { UnconfirmedChanges } from "../../../../src/controller/watch/unconfirmed-changes.ts";
import { createStoreSet, ObjectStore } from "../../../../src/engine/stores/index.ts";

const registry = { add: () => {}, remove: () => {} };
const object = (id, spec = {}, uid = "1") => {
  const [namespace, name] = id.split("/");
  return { metadata: { namespace, name, uid, resourceVersion: uid }, spec };
};
const policy = (id, targets, uid = "1") =>
  object(id, { targetRefs: targets.map((name) => ({ name })), secretRef: { name: "keys" } }, uid);
const secret = { ...object("shop/keys"), kind: "Secret" };
const createStore = () => new ObjectStore({ indexBy: ["metadata.name"], ignoreFields: [], fieldSelector: "" }, "v1");
const targetsIn = (snapshot) =>
  snapshot
    .alias("policies")
    .list()
    .map(({ spec }) => spec.targetRefs.map(({ name }) => name).join());

/** The route `shop/web` and its policy `shop/guard`, with these further routes. */
function start(...furtherRoutes) {
  const routes = createStore();
  const policies = createStore();
  const secrets = createStore();
  const stores = createStoreSet(Object.entries({ routes, policies, secrets }));
  const clock = new SimulatedClock();
  const seen = { reads: [], renders: 0 };
  const watch = {
    reads: { awaitCurrent: (within, fail) => new Promise((confirm) => seen.reads.push({ within, confirm, fail })) },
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
  for (const route of [object("shop/web"), ...furtherRoutes]) routes.upsert(route);
  policies.upsert(policy("shop/guard", ["web"]));
  secrets.upsert(secret);
  const changes = follow(undefined);
  const runPasses = async (awaitPolicies, watched = changes.snapshot()) => {
    const observe = () => changes.snapshot();
    const next = await awaitPolicies({ watched }, (snapshot) => snapshot, observe);
    return next === undefined ? targetsIn(watched) : runPasses(awaitPolicies, next);
  };
  /** The first read answers after `answerMs`. Returns the rendered targets and the time. */
  const render = async (answerMs = Infinity, answer = "confirm") => {
    const started = clock.now();
    const results = [];
    void changes.inOrder(runPasses, new AbortController().signal).then((result) => results.push(result));
    for (;;) {
      if (clock.now() - started === answerMs) seen.reads[0][answer]();
      await setImmediate();
      if (results.length > 0) return [results[0], clock.now() - started];
      clock.increment(50);
    }
  };
  const deletePolicy = () => policies.remove(object("shop/guard"));
  return { changes, follow, routes, policies, secrets, clock, seen, render, deletePolicy };
}

test("with a prompt API server, a deleted policy goes in its first render", async () => {
  const { render, deletePolicy, seen } = start();
  deletePolicy();
  assert.equal([await render(50), seen.reads.map(({ within }) => within)], [[[], 50], ["shop"]]);
});

test("a late read holds no render, and the policy stays until it ends", async () => {
  const { render, deletePolicy, seen } = start();
  deletePolicy();
  assert.equal([await render(), await render(), seen.renders], [[["web"], 100], [["web"], 0], 0]);
  seen.reads[0].confirm();
  await setImmediate();
  assert.equal([await render(), seen.renders, seen.reads.length], [[[], 0], 1, 1]);
});

for (const [what, answerMs, answer, expected] of [
  ["the read", 400, "confirm", [[], 400]],
  ["its failure", 400, "fail", [["web"], 400]],
  ["the end of the hold", Infinity, "confirm", [["web"], 2_100]],
]) {
  test(`an edit of a target waits with the deletion for ${what}`, async () => {
    const { render, deletePolicy, routes } = start();
    routes.upsert(object("shop/web", { rules: [] }));
    deletePolicy();
    assert.equal(await render(answerMs, answer), expected);
  });
}

test("a policy in a namespace without targets goes at once, without a read", async () => {
  const { render, deletePolicy, routes, seen } = start(object("other/web"));
  routes.remove(object("shop/web"));
  deletePolicy();
  assert.equal([await render(), seen.reads], [[[], 0], []]);
});

const uses = (id, name, namespace) => object(id, { parentRefs: [{ name, namespace }] });
for (const [what, routes, scope] of [
  ["names the target", [uses("other/guest", "web", "shop")], ""],
  ["names an object that names the target", [uses("shop/set", "web"), uses("other/guest", "set", "shop")], ""],
  ["names another object", [uses("other/guest", "api", "shop"), uses("other/own", "web")], "shop"],
]) {
  test(`if another namespace ${what}, the read is for "${scope}"`, () => {
    const { changes, deletePolicy, seen } = start(...routes);
    deletePolicy();
    assert.equal([targetsIn(changes.snapshot()), seen.reads.map(({ within }) => within)], [["web"], [scope]]);
  });
}

test("each dropped target stays until its own read ends, also of a recreated policy", async () => {
  const { changes, policies, seen } = start();
  const targetsAfter = async (step) => {
    step();
    await setImmediate();
    return targetsIn(changes.snapshot())[0];
  };
  assert.is(await targetsAfter(() => policies.upsert(policy("shop/guard", ["api"]))), "api,web");
  assert.is(await targetsAfter(() => policies.upsert(policy("shop/guard", ["new"], "2"))), "new,web,api");
  assert.is(await targetsAfter(() => seen.reads[0].confirm()), "new,api");
  assert.is(await targetsAfter(() => seen.reads[1].confirm()), "new");
});

const secretOf = (snapshot) =>
  snapshot.alias("secrets").get(`shop/${snapshot.alias("policies").get("shop/guard").spec.secretRef.name}`);

for (const [earlierMs, isKept] of [
  [1_000, true],
  [60_000, false],
]) {
  test(`a Secret that was deleted ${earlierMs} ms before its policy is ${isKept ? "kept" : "gone"}`, () => {
    const { changes, secrets, clock, deletePolicy } = start();
    secrets.remove(secret);
    assert.is(secretOf(changes.snapshot()), undefined);
    clock.increment(earlierMs);
    deletePolicy();
    assert.is(secretOf(changes.snapshot()) !== undefined, isKept);
  });
}

test("a new configuration keeps the policy and its Secret too", async () => {
  const { changes, follow, secrets, seen, deletePolicy } = start();
  deletePolicy();
  secrets.remove(secret);
  const next = follow(changes);
  assert.equal([targetsIn(next.snapshot()), secretOf(next.snapshot()).kind], [["web"], "Secret"]);
  for (const { confirm } of seen.reads) confirm();
  await setImmediate();
  assert.equal([targetsIn(next.snapshot()), next.snapshot().alias("secrets").size], [[], 0]);
});

test.run();
