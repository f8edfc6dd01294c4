import { test } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedClock } from "xstate";
import { ChangeHold } from "../../../../src/controller/watch/change-hold.ts";
import { UnconfirmedChanges } from "../../../../src/controller/watch/unconfirmed-changes.ts";
import { createStoreSet, findChange, ObjectStore } from "../../../../src/engine/stores/index.ts";

const query = { watch: "policies", namespace: "shop", alias: "routes", id: "shop/web", trustsWatch: false };

const stateIn = (snapshot) => snapshot.tracker.stateOf(query, snapshot);

/** A configuration that has started, and a route that was created afterwards. */
const registry = { add: () => {}, remove: () => {} };

function start(attachesTo = () => ["routes"]) {
  const routes = new ObjectStore({ indexBy: ["metadata.name"], ignoreFields: [], fieldSelector: "" }, "test/v1");
  const stores = createStoreSet([["routes", routes]]);
  const requests = [];
  const reads = { request: (batch) => requests.push(...batch), withdraw: () => {} };
  const clock = new SimulatedClock();
  const follow = (previous) => {
    const changes = new UnconfirmedChanges([], {
      snapshot: () => stores.snapshot(),
      attachesTo,
      uninstalled: [{ request: { alias: "policies" }, reads }],
      clock,
      registry,
      hold: new ChangeHold(clock, registry),
    });
    changes.start(previous);
    return changes;
  };
  const changes = follow(undefined);
  routes.upsert({ kind: "Route", metadata: { namespace: "shop", name: "web", uid: "1", resourceVersion: "1" } });
  return { changes, follow, requests, clock };
}

test("a committed snapshot keeps its answers, while the next one sees the read's result", async () => {
  const { changes, requests, clock } = start();
  const waiting = changes.snapshot();
  const asked = waiting.tracker.confirm([query], waiting);
  clock.increment(100);
  await asked;
  assert.is(stateIn(waiting), "pending");
  changes.noteRendered(waiting);

  requests[0].onResult(true);
  const confirmed = changes.snapshot();
  assert.equal([stateIn(waiting), stateIn(confirmed)], ["pending", "confirmed"]);
  changes.noteRendered(confirmed);
  assert.equal([stateIn(waiting), stateIn(confirmed), requests.length], ["pending", "confirmed", 1]);
});

test("a later route that the fast lane adds to a committed snapshot keeps its first answer there", async () => {
  const { changes, requests, clock } = start();
  const base = changes.snapshot();
  changes.noteRendered(base);
  const object = { kind: "Route", metadata: { namespace: "shop", name: "web", uid: "2", resourceVersion: "2" } };
  const trial = base.overlay([{ alias: "routes", id: "shop/web", object }]);
  const asked = trial.tracker.confirm([query], trial);
  clock.increment(100);
  await asked;
  assert.is(stateIn(trial), "pending");
  requests[0].onResult(true);
  assert.is(stateIn(trial), "pending");
});

test("a route still waits under a new configuration if the old one's last render ends after the switch", async () => {
  const { changes, follow, clock } = start();
  const next = follow(changes);
  const waiting = changes.snapshot();
  const asked = waiting.tracker.confirm([query], waiting);
  changes.stop();
  await asked;
  changes.noteRendered(waiting);

  const snapshot = next.snapshot();
  const askedAgain = snapshot.tracker.confirm([query], snapshot);
  clock.increment(100);
  await askedAgain;
  assert.is(stateIn(snapshot), "pending");
});

test("a recreated object is compared with its predecessor only if its kind attaches to others", () => {
  const object = { kind: "Route", metadata: { namespace: "shop", name: "web", uid: "2", resourceVersion: "2" } };
  const predecessors = [["gateways"], []].map((targets) => {
    const { changes } = start(() => targets);
    changes.noteRendered(changes.snapshot());
    const recreated = changes.snapshot().overlay([{ alias: "routes", id: "shop/web", object }]);
    return findChange(recreated, query).served?.metadata.uid;
  });
  assert.equal(predecessors, ["1", undefined]);
});

test.run();
