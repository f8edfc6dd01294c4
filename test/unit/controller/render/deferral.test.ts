import { test } from "uvu";
import * as assert from "uvu/assert";
import { createActor, waitFor } from "xstate";
import { recordWatches } from "../../../../src/controller/watch/watch-record.ts";
import { Term } from "../../../../src/controller/leader/term.ts";
import { wireCoordinator } from "../../../../src/controller/render/coordinator.ts";

const ignore = async (): Promise<void> => {};

test("a new leader with a stale watch repeats a failed read of its predecessor's record, and then renders", async () => {
  const counts = { reads: 0, renders: 0 };
  const serving = {
    config: { assembled: { spec: {} }, resolution: { empty: [] } },
    changes: { isEmpty: true },
    staleScopes: () => [{ alias: "policies", namespace: "", isFailing: true }],
    findAsNewAsPods: async () => [],
    snapshot: () => ({ alias: (alias) => ({ alias, list: () => [] }) }),
    http: { store: { lists: { dispensableObjects: [] } } },
    inputs: { takeOver: ignore },
    render: async () => {
      counts.renders++;
      return { problems: [] };
    },
  };
  const read = async () => {
    if (counts.reads++ === 0) throw new Error("500");
    return { records: [], watches: await recordWatches(serving, ignore) };
  };
  const deps = {
    iterations: { serving },
    term: new Term(),
    quarantineStore: { read },
    addressListStore: { restore: ignore },
    pause: ignore,
    log: { warn: ignore },
    observation: { renderStarted: ignore },
    faultReporter: { term: { warnOnConfig: ignore } },
  };
  const events = [];
  const bus = { subscribe: () => ignore, publish: (event) => events.push(event) };
  const actors = { add: ignore, remove: ignore, list: () => [] };
  const input = { iterationReady: true, podsSettled: true };
  const coordinator = createActor(wireCoordinator({ ...deps, actors }, bus, actors), { input }).start();
  const triggerUntil = (state) => {
    coordinator.send({ type: "RECONCILE.TRIGGERED", reason: "resync" });
    return waitFor(coordinator, (snapshot) => snapshot.matches(state));
  };
  await triggerUntil("catchingUp.paused");
  assert.equal([events, counts.renders], [[{ type: "RENDER.DEFERRED", aliases: ["policies"] }], 0]);
  await triggerUntil("idle");
  await triggerUntil("idle");
  assert.equal([counts, deps.term.hasCaughtUp], [{ reads: 2, renders: 3 }, true]);
});

test.run();
