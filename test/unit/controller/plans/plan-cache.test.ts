import { test } from "uvu";
import * as assert from "uvu/assert";
import { PlanCache } from "../../../../src/controller/plans/plan-cache.ts";
import {
  assemblePlan,
  ChunkedTree,
  cutBlocks,
  emptyTrees,
  fileDigest,
  planFile,
} from "../../../../src/engine/plan/index.ts";
import type { RenderPlan } from "../../../../src/engine/plan/types.ts";

const plan = (text: string): RenderPlan =>
  assemblePlan({
    ...emptyTrees(),
    files: ChunkedTree.from([["general/a", planFile("general/a", "general", cutBlocks(text))]] as const, fileDigest),
  });
const plans = Array.from({ length: 30 }, (_, index) => plan(`${index}\n`));

test("a full cache of rendered configurations evicts the least recently used one", () => {
  const cache = new PlanCache(2);
  for (const each of plans.slice(0, 2)) cache.put(each);
  assert.is(cache.get(plans[0]?.id ?? ""), plans[0]);
  cache.put(plans[2] as RenderPlan);
  assert.is(cache.get(plans[1]?.id ?? ""), undefined);
  assert.is(cache.get(plans[0]?.id ?? ""), plans[0]);
});

test("a rendered configuration is not evicted from the cache while it is in use", () => {
  const cache = new PlanCache(4);
  const [first, second] = plans as [RenderPlan, RenderPlan];
  let inUse = first;
  cache.retain(() => [inUse.id]);
  cache.put(first);
  for (const each of plans.slice(1)) cache.put(each);
  assert.is(cache.get(first.id), first);
  inUse = second;
  for (const each of plans.slice(1)) cache.put(each);
  assert.is(cache.get(first.id), undefined);
});

test.run();
