import { test } from "uvu";
import * as assert from "uvu/assert";
import { decodeChain, diffPlans, encodeDelta, encodeSnapshot, joinBlocks } from "../../../../src/engine/plan/index.ts";
import { OPTIONS, plan, server } from "./worlds.ts";

const pause = async (): Promise<void> => {};
const ROUTES = "maps/routes.map";

/** `edit` changes one server, and every 900th route by `routeEdit`. */
function cluster(size: number, edit = 1, routeEdit = "") {
  const names = Array.from({ length: size }, (_, index) => `b${index}`);
  const backends = names.map((name) => [name, { servers: [server("s", `10.0.0.${name === "b3" ? edit : 1}`)] }]);
  const routes = names.map(
    (name, index) => `${name}.apps.example.com/path ${name}${index % 900 === 0 ? routeEdit : ""}\n`,
  );
  return plan({ backends: Object.fromEntries(backends), maps: { [ROUTES]: routes.join("") } });
}

test("a snapshot and its deltas give each later plan, with the content of its maps", async () => {
  const plans = [cluster(1_900), cluster(1_900, 2), cluster(1_950, 2, ",x"), cluster(5), plan({}), cluster(40, 3)];
  const blobs = [await encodeSnapshot(plans[0], pause)];
  for (const [index, next] of plans.slice(1).entries()) {
    blobs.push(encodeDelta(next, plans[index]));
    const read = await decodeChain(next.id, blobs, pause);
    const routesOf = ({ files }) => joinBlocks(files.get(ROUTES)?.blocks ?? []).toString();
    assert.is(routesOf(read), routesOf(next));
    assert.equal(diffPlans(plans[3], read, OPTIONS).ops, diffPlans(plans[3], next, OPTIONS).ops);
  }
});

test("the delta for one endpoint is below 1 KiB whatever the cluster's size, and a huge change has none", () => {
  for (const size of [10, 2_500]) assert.ok(encodeDelta(cluster(size, 2), cluster(size)).length < 1_024);
  assert.is(encodeDelta(cluster(2_500), cluster(10)), undefined);
});

test("a stored plan keeps the ID of the configuration that rendered it", async () => {
  const [first, second] = [1, 2].map((edit) =>
    Object.assign(cluster(5, edit), { origins: { configuration: { id: `c${edit}` } } }),
  );
  const snapshot = await encodeSnapshot(first, pause);
  assert.is((await decodeChain(first.id, [snapshot], pause)).renderedBy, "c1");
  assert.is((await decodeChain(second.id, [snapshot, encodeDelta(second, first)], pause)).renderedBy, "c2");
});

test("a missing or damaged delta is an error, never another plan", async () => {
  const [first, second, third] = [5, 6, 7].map((size) => cluster(size));
  const snapshot = await encodeSnapshot(first, pause);
  const last = encodeDelta(third, second);
  for (const deltas of [[], [last], [encodeDelta(second, first).subarray(0, 50), last]]) {
    assert.is(
      await decodeChain(third.id, [snapshot, ...deltas], pause).catch(({ code }) => code),
      "HAPTIC_E_PLAN_BLOB",
    );
  }
});

test.run();
