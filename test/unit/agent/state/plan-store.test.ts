import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { Tree } from "../../../../src/agent/state/file-tree.ts";
import { PlanStore } from "../../../../src/agent/state/plan-store.ts";

let tree: Tree;
let plans: PlanStore;
let inUse: string[];

async function restart(): Promise<void> {
  plans = new PlanStore(tree, () => inUse);
  await plans.load();
}
/** Each edge is the base's letter and the plan's. */
const addDeltas = (...edges: string[]) => edges.forEach((edge) => plans.add(edge[1], edge[0], Buffer.from(edge)));
const upload = (planId: string) => plans.store(planId, [Buffer.from(planId)], () => true);
const chains = (...planIds: string[]) => planIds.map((planId) => plans.readChain(planId).join(" "));

test.before.each(async () => {
  tree = new Tree({ baseDir: mkdtempSync(join(tmpdir(), "haptic-plans-")), now: () => 0, rollbackSet: () => null });
  inUse = [];
  await restart();
  await upload("a");
});
test.after.each(() => rmSync(tree.baseDir, { recursive: true }));

test("a snapshot that arrives after further deltas replaces only those before it", async () => {
  addDeltas("ab", "bc", "cd");
  assert.ok(plans.derivesFrom("d", "c"));
  await upload("c");
  await restart();
  assert.equal(chains("b", "d"), ["", "c cd"]);
  assert.is(readdirSync(tree.plansDir).length, 2);
});

test("a plan in use, such as a rollback's target, outlives later snapshots", async () => {
  addDeltas("ab", "bc", "cd");
  inUse = ["b"];
  await upload("d");
  assert.equal(chains("b", "c", "d"), ["a ab", "", "d"]);
});

test("a plan that returns takes no more space, and a delta without its base is dropped", () => {
  addDeltas("ab", "ba", "ab", "xy");
  assert.equal(chains("a", "b", "y"), ["a", "a ab", ""]);
  assert.is(readdirSync(tree.plansDir).length, 2);
});

test("beyond 8 MiB of deltas, only a snapshot describes the next plan", async () => {
  for (const [base, planId] of ["ab", "bc", "cd"]) plans.add(planId, base, Buffer.alloc(5 << 20));
  assert.equal([plans.describes("c"), plans.describes("d")], [true, false]);
  await upload("d");
  addDeltas("de");
  assert.equal(chains("e"), ["d de"]);
});

test("after a restart, the plans behind a lost delta are unknown", async () => {
  addDeltas("ab", "bc");
  rmSync(join(tree.plansDir, "2"));
  await restart();
  assert.equal([plans.describes("a"), plans.describes("c")], [true, false]);
});

test.run();
