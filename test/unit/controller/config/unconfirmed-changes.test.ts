import { test } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedClock } from "xstate";
import { UnconfirmedChanges } from "../../../../src/controller/config/unconfirmed-changes.ts";
import { createStoreSet, ObjectStore } from "../../../../src/stores/index.ts";

const query = { watch: "policies", namespace: "shop", alias: "routes", id: "shop/web", trustsWatch: false };

test("a committed snapshot keeps its answers, while the next one sees the read's result", async () => {
  const routes = new ObjectStore({ indexBy: ["metadata.name"], ignoreFields: [], fieldSelector: "" }, "test/v1");
  const stores = createStoreSet([["routes", routes]]);
  const requests = [];
  const reads = { request: (batch) => requests.push(...batch), withdraw: () => {} };
  const clock = new SimulatedClock();
  const changes = new UnconfirmedChanges([], {
    snapshot: () => stores.snapshot(),
    attachesTo: () => ["routes"],
    uninstalled: [{ request: { alias: "policies" }, reads }],
    clock,
  });
  const stateIn = (snapshot) => snapshot.tracker.stateOf(query, snapshot);
  changes.start(undefined);
  routes.upsert({ kind: "Route", metadata: { namespace: "shop", name: "web", uid: "1", resourceVersion: "1" } });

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

test.run();
