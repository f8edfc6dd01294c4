import { test } from "uvu";
import * as assert from "uvu/assert";
import { PlanCache } from "../../../../src/controller/reconcile/plan-cache.ts";
import { PlanChecker } from "../../../../src/controller/gate/plan-checker.ts";
import { assemblePlan, cutBlocks, emptyTrees, planFile, type RenderPlan } from "../../../../src/plan/index.ts";

const planOf = (text: string): RenderPlan => {
  const trees = emptyTrees();
  const file = planFile("haproxy.cfg", "config", cutBlocks(text));
  return assemblePlan({ ...trees, files: trees.files.update(new Map([[file.path, file]])) });
};

/** A PlanChecker whose checks finish when the test completes them. */
function rig() {
  const plans = new PlanCache();
  const ends: (() => void)[] = [];
  const told: string[] = [];
  const verdicts = new PlanChecker(
    { check: () => new Promise((done) => ends.push(() => done({ accepted: true, message: "", tookMs: 1 }))) },
    plans,
    (planId) => told.push(planId),
  );
  return { plans, ends, told, verdicts };
}
const { signal } = new AbortController();
/** Lets pending promise callbacks run. */
const settled = (): Promise<void> => new Promise((done) => setImmediate(done));

test("a plan is there when its verdict comes, however many were rendered during the check", async () => {
  const { plans, ends, told, verdicts } = rig();
  const plan = planOf("judged\n");
  plans.put(plan);
  const verdict = verdicts.check(plan.id, signal);
  for (let i = 0; i < 20; i++) plans.put(planOf(`newer ${i}\n`));
  ends[0]!();
  assert.ok((await verdict).passed);
  assert.equal(told, [plan.id]);
  assert.ok(plans.get(plan.id), "who publishes it needs it now");
  const last = planOf("the last one\n");
  plans.put(last);
  const next = verdicts.check(last.id, signal);
  await settled();
  ends[1]!();
  await next;
  for (let i = 0; i < 5; i++) plans.put(planOf(`later ${i}\n`));
  assert.is(plans.get(plan.id), undefined, "nobody needs it any more");
});

test("a plan whose check begins late takes nobody's place on the plans", async () => {
  const { plans, ends, verdicts } = rig();
  const [first, second, newest] = [planOf("first\n"), planOf("second\n"), planOf("newest\n")];
  for (const plan of [first, second]) plans.put(plan);
  const asked = [verdicts.check(first.id, signal), verdicts.check(second.id, signal)];
  for (let i = 0; i < 4; i++) {
    const held = planOf(`deployed ${i}\n`);
    plans.put(held);
    plans.hold(`deployment:${i}`, held.id);
  }
  plans.put(newest);
  ends[0]!();
  await asked[0];
  await settled();
  assert.ok(plans.get(newest.id), "the gate's candidate");
  ends[1]!();
  await asked[1];
});

test("nor is a plan lost while it waits for the check of another one", async () => {
  const { plans, ends, verdicts } = rig();
  const [first, second] = [planOf("first\n"), planOf("second\n")];
  for (const plan of [first, second]) plans.put(plan);
  const verdictsOfBoth = [verdicts.check(first.id, signal), verdicts.check(second.id, signal)];
  for (let i = 0; i < 20; i++) plans.put(planOf(`newer ${i}\n`));
  ends[0]!();
  await verdictsOfBoth[0];
  await settled();
  ends[1]!();
  assert.ok((await verdictsOfBoth[1])!.passed);
  assert.ok(plans.get(second.id));
});

test.run();
