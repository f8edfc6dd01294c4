/** The record of a change, in a whole controller. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { cause } from "../../src/adapters/observe/live/page/statecharts/traces.js";
import { RenderedObjects } from "../../src/controller/observe/rendered-objects.ts";
import { InputCatalog } from "../../src/controller/isolation/inputs.ts";
import { createStoreSet, ObjectStore } from "../../src/engine/stores/index.ts";
import { startWorld, type World } from "./world.ts";

const REFUSED = "refused by HAProxy";

async function begin(): Promise<World> {
  const world = await startWorld(1, (empty) => {
    empty.addPod("one");
    empty.addPod("two");
    empty.setObject("a", 1);
  });
  await world.advance(1_000);
  return world;
}

/** Newest first, without the term's first render. */
const linesOf = (world: World): string[] =>
  world.controller.observation.changes
    .listChanges()
    .slice(0, -1)
    .map((change) => [`${cause(change).replaceAll("Thing haptic/", "")}:`, change.state, ...change.modes].join(" "));

test("a record has the objects that its render took up, whatever triggered it", async () => {
  const world = await begin();
  world.setObject("a", undefined);
  world.setObject("b", 1);
  world.controller.bus.publish({ type: "RECONCILE.TRIGGERED", reason: "resource_change" });
  await world.advance(1_000);
  assert.equal(linesOf(world), ["a (deleted), b: in force file_only"]);
  const logged = world.lines.filter((line) => line.startsWith("Deployed ")).map((line) => JSON.parse(line.slice(9)));
  const { objects, pods, modes } = logged.at(-1);
  assert.equal([objects, pods, modes], [["Thing haptic/a (deleted)", "Thing haptic/b"], 2, ["file_only"]]);
  await world.close();
});

test("each object of a rejected batch has its own outcome, and so have a second bad edit and the undo", async () => {
  const world = await begin();
  world.setObject("a", "poison");
  world.setObject("b", 1);
  await world.advance(3_000);
  assert.equal(linesOf(world), ["b: in force file_only", `a: ${REFUSED}`]);
  world.setObject("a", "more poison");
  await world.advance(3_000);
  world.setObject("a", 1);
  await world.advance(3_000);
  assert.equal(linesOf(world), ["a: in force", `a: ${REFUSED}`, "b: in force file_only", `a: ${REFUSED}`]);
  await world.close();
});

for (const template of ["typo", "fails", "poison"]) {
  test(`the undo of an invalid configuration is the newest change, each time (${template})`, async () => {
    const world = await begin();
    for (const each of [template, "one", template, "one"]) {
      world.setConfig(each);
      await world.advance(1_000);
    }
    const pair = ["new configuration: in force", "new configuration: failed"];
    assert.equal(linesOf(world), [...pair, ...pair]);
    await world.close();
  });
}

test("a change that is on its way when the term ends is left to the next leader", async () => {
  const world = await begin();
  world.setObject("b", 1);
  await world.advance(1_000);
  for (const agent of world.agents.values()) agent.silent = Infinity;
  world.setObject("c", 1);
  await world.advance(1_000);
  assert.equal(linesOf(world), ["c: not deployed", "b: in force file_only"]);
  world.api.down = true;
  await world.advance(40_000);
  assert.equal(linesOf(world), ["c: left to the next leader", "b: in force file_only"]);
  assert.is(world.controller.observation.changes.lastApplies.size, 0);

  for (const agent of world.agents.values()) agent.silent = 0;
  world.api.down = false;
  await world.advance(40_000);
  assert.equal(linesOf(world).slice(-2), ["c: in force file_only", "b: in force file_only"]);
  await world.close();
});

test("finding the objects of a render reads no more of them in a larger store", () => {
  const countReads = (size: number): number => {
    let reads = 0;
    const thing = (name, resourceVersion) => ({
      get kind() {
        reads += 1;
        return "Thing";
      },
      metadata: { name, resourceVersion },
      spec: resourceVersion,
    });
    const store = new ObjectStore(
      { alias: "t", indexBy: ["metadata.name"], ignoreFields: [], fieldSelector: "" },
      "v1",
    );
    for (let n = 0; n < size; n++) store.upsert(thing(`n${n}`, "1"));
    const stores = createStoreSet([["t", store]]);
    const catalog = new InputCatalog(new Map([["t", "things"]]));
    const found = new RenderedObjects("");
    const take = (taken = stores.snapshot()) => found.take({ taken, observed: taken, catalog, quarantine: [] }, 0);
    take();
    store.upsert(thing("n7", "2"));
    reads = 0;
    assert.equal([...take().objects], [["Thing n7", "2"]]);
    return reads;
  };
  assert.ok(countReads(10) > 0);
  assert.is(countReads(2_000), countReads(10));
});

test.run();
