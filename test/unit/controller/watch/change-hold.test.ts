/** How long renders are held for policies, in simulated time, with the real reads before a simulated API server. */
import { setImmediate as turn } from "node:timers/promises";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedClock } from "xstate";
import { sleep } from "../../../../src/adapters/kube/index.ts";
import { ChangeHold } from "../../../../src/controller/watch/change-hold.ts";
import { UnconfirmedChanges } from "../../../../src/controller/watch/unconfirmed-changes.ts";
import { WatchReads } from "../../../../src/controller/watch/watch-reads.ts";
import { createStoreSet, ObjectStore } from "../../../../src/engine/stores/index.ts";

const ignore = () => {};
const acceptAll = (snapshot) => snapshot;
const hasReaders = ({ id }) => id === "shop/named";
const createStore = () => new ObjectStore({ indexBy: ["metadata.name"], ignoreFields: [], fieldSelector: "" }, "t/v1");

const QUERY = { watch: "policies", namespace: "shop", alias: "routes" };

function start(api, trustsWatch = false) {
  const clock = new SimulatedClock();
  const actors = new Set();
  const registry = { add: (name) => actors.add(name), remove: (name) => actors.delete(name) };
  const routes = createStore();
  const policies = createStore();
  const stores = createStoreSet(Object.entries({ routes, policies }));
  const list = async (_target, _options, signal) => {
    if (api.latencyMs > 0) await sleep(clock, api.latencyMs, signal);
    if (api.status) throw Object.assign(new Error("refused"), { status: api.status });
    return { items: api.items ?? [] };
  };
  const reads = new WatchReads({
    kube: { list },
    clock,
    registry,
    target: {},
    options: {},
    listStored: () => [],
    onProblem: ignore,
  });
  reads.noteStatus("", { phase: "open", version: "1" });
  const changes = new UnconfirmedChanges([], {
    snapshot: () => stores.snapshot(),
    uninstalled: ["policies", "routes"].map((alias) => ({ request: { alias }, reads })),
    clock,
    registry,
    hold: new ChangeHold(clock, registry),
    attachesTo: (alias) => (alias === "policies" ? ["routes"] : []),
  });
  changes.start(undefined);

  let serial = 0;
  let passes = 0;
  const put = (store, namespace, name) =>
    store.upsert({ metadata: { namespace, name, resourceVersion: String(++serial) }, spec: { serial } });
  const elapse = async (ms) => {
    for (let passed = 0; passed < ms; passed += 100) {
      await turn();
      clock.increment(100);
      await turn();
    }
  };
  /** Asks as a template does. */
  const ask = async (snapshot) => {
    const { tracker } = snapshot;
    const queries = snapshot
      .alias("routes")
      .list()
      .map(({ metadata }) => ({ ...QUERY, id: `shop/${metadata.name}`, trustsWatch }));
    const unknown = queries.filter((query) => tracker.stateOf(query, snapshot) === undefined);
    if (unknown.length > 0) await tracker.confirm(unknown, snapshot);
    return queries.map((query) => tracker.stateOf(query, snapshot)).find((each) => each !== "confirmed") ?? "confirmed";
  };
  const runPasses = async (awaitPolicies, snapshot = changes.snapshot()) => {
    passes += 1;
    const state = await ask(snapshot);
    const next = await awaitPolicies({ watched: snapshot, hasReaders }, acceptAll, () => changes.snapshot());
    if (next !== undefined) return runPasses(awaitPolicies, next);
    changes.noteRendered(snapshot);
    return { state, policies: snapshot.alias("policies").size };
  };
  const render = async () => {
    const startedAt = clock.now();
    const results = [];
    void changes.inOrder(runPasses, new AbortController().signal).then((result) => results.push(result));
    await turn();
    while (results.length === 0) await elapse(100);
    return { ...results[0], ms: clock.now() - startedAt };
  };
  return {
    render,
    elapse,
    passes: () => passes,
    editRoute: (name = "web") => put(routes, "shop", name),
    addPolicy: (namespace, name = "guard") => put(policies, namespace, name),
    deletePolicy: (namespace, name) => policies.remove({ metadata: { namespace, name } }),
    actors,
    admit: () => ask(changes.snapshot()),
  };
}

const WHOLE = { state: "confirmed", policies: 0, ms: 400 };

test("with a prompt API server, a new route is rendered in one pass and without a timer", async () => {
  const { render, editRoute, passes } = start({ latencyMs: 0 });
  editRoute();
  assert.equal([await render(), passes()], [{ ...WHOLE, ms: 0 }, 1]);
});

test("a render is held until its read answers, and one without a read is not", async () => {
  const { render, editRoute } = start({ latencyMs: 400 });
  editRoute();
  assert.equal([await render(), await render()], [WHOLE, { ...WHOLE, ms: 0 }]);
});

test("the webhook waits only 100 ms, and the render is held for the read that it started", async () => {
  const { render, editRoute, admit, elapse } = start({ latencyMs: 400 });
  editRoute();
  const [state] = await Promise.all([admit(), elapse(100)]);
  assert.equal([state, await render()], ["pending", { ...WHOLE, ms: 300 }]);
});

test("a policy that arrives during the hold joins the render if it is in the edit's namespace", async () => {
  for (const [namespace, policies] of Object.entries({ shop: 1, other: 0 })) {
    const { render, editRoute, addPolicy } = start({ latencyMs: 400 });
    editRoute();
    const rendering = render();
    await turn();
    addPolicy(namespace);
    assert.equal(await rendering, { ...WHOLE, policies });
  }
});

/** What happens during the hold, beside a new policy, and how long the render then takes. 800 ms are two reads. */
const MEANWHILE = {
  "a new route stays out of the held render": [({ editRoute }) => editRoute("other"), 400],
  "an edited route needs the newest snapshot, because the policy may name its new rule": [
    ({ editRoute }) => editRoute(),
    800,
  ],
  "an edited policy needs the newest snapshot, because it may have lost a target": [
    ({ addPolicy }) => addPolicy("shop", "old"),
    800,
  ],
  "a deleted policy needs the newest snapshot too, in which it is kept": [
    ({ deletePolicy }) => deletePolicy("shop", "old"),
    1_200,
  ],
  "a policy that an older route names needs the newest snapshot, because it would open that route": [
    ({ addPolicy }) => addPolicy("shop", "named"),
    800,
    4,
  ],
  "an edited policy of another namespace does not matter": [({ addPolicy }) => addPolicy("other", "old"), 400],
};

for (const [title, [change, ms, count = 3]] of Object.entries(MEANWHILE)) {
  test(`when a new policy joins, ${title}`, async () => {
    const cluster = start({ latencyMs: 400 });
    for (const namespace of ["shop", "other"]) cluster.addPolicy(namespace, "old");
    cluster.editRoute();
    const rendering = cluster.render();
    await turn();
    change(cluster);
    cluster.addPolicy("shop");
    cluster.editRoute("newest");
    const { state, ms: held, policies } = await rendering;
    assert.equal([state, held, policies], ["confirmed", ms, count]);
  });
}

const TROUBLES = {
  "take 5 s": { api: { latencyMs: 5_000 }, firstMs: 2_000 },
  "get 429": { api: { latencyMs: 1_000, status: 429 }, firstMs: 1_000 },
  "show that the watch is behind": {
    api: { latencyMs: 100, items: [{ metadata: { resourceVersion: "9" } }] },
    firstMs: 2_100,
  },
};

for (const [trouble, { api, firstMs }] of Object.entries(TROUBLES)) {
  test(`while reads ${trouble}, only the first of constant edits holds changes, and holds resume at once`, async () => {
    const { render, editRoute, elapse, actors } = start(api);
    const editAfter = async (ms) => {
      await elapse(ms);
      editRoute();
      return render();
    };
    const waits = [];
    while (waits.length < 60) waits.push((await editAfter(1_000)).ms);
    assert.is(waits[0], firstMs);
    assert.ok(Math.max(...waits.slice(1)) <= 100, String(waits));
    Object.assign(api, { latencyMs: 400, status: undefined, items: [] });
    await elapse(10_000);
    assert.is((await render()).state, "confirmed");
    assert.equal(await editAfter(0), WHOLE);
    assert.equal([...actors], ["changeHold"]);
  });
}

test("a refused list ends the hold at once, also beside a trusted watch", async () => {
  for (const [trustsWatch, state] of [
    [false, "failed"],
    [true, "confirmed"],
  ]) {
    const { render, editRoute } = start({ latencyMs: 0, status: 429 }, trustsWatch);
    editRoute();
    assert.equal(await render(), { ...WHOLE, state, ms: 0 });
  }
});

test.run();
