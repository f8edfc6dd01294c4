import { test } from "uvu";
import * as assert from "uvu/assert";
import { PlanChecker } from "../../../../src/controller/validate/plan-checker.ts";
import { assemblePlan, cutBlocks, emptyTrees, planFile, type RenderPlan } from "../../../../src/engine/plan/index.ts";

const planOf = (text: string): RenderPlan => {
  const trees = emptyTrees();
  const file = planFile("haproxy.cfg", "config", cutBlocks(text));
  return assemblePlan({ ...trees, files: trees.files.update(new Map([[file.path, file]])) });
};

/** A PlanChecker whose checks finish when the test completes them. */
function rig() {
  const ends: (() => void)[] = [];
  const told: string[] = [];
  const verdicts = new PlanChecker(
    { check: () => new Promise((done) => ends.push(() => done({ accepted: true, message: "", tookMs: 1 }))) },
    (planId) => told.push(planId),
  );
  return { ends, told, verdicts };
}
const { signal } = new AbortController();
/** Lets pending promise callbacks run. */
const settled = (): Promise<void> => new Promise((done) => setImmediate(done));

test("concurrent and repeated requests to validate the same configuration run haproxy -c only once", async () => {
  const { ends, told, verdicts } = rig();
  const plan = planOf("global\n");
  const both = [verdicts.checkPlan(plan, signal), verdicts.checkPlan(plan, signal)];
  await settled();
  ends[0]!();
  await Promise.all([...both, verdicts.checkPlan(plan, signal)]);
  assert.equal([ends.length, told, verdicts.of(plan.id)?.passed], [1, [plan.id], true]);
});

test("configuration checks run one at a time, and a cancelled check is removed from the queue", async () => {
  const { ends, told, verdicts } = rig();
  const [first, cancelled, last] = ["first\n", "cancelled\n", "last\n"].map(planOf);
  const abort = new AbortController();
  void verdicts.checkPlan(first, signal);
  const outcome = verdicts.checkPlan(cancelled, abort.signal).catch((error) => error);
  const verdict = verdicts.checkPlan(last, signal);
  await settled();
  abort.abort("superseded");
  assert.equal([await outcome, ends.length], ["superseded", 1]);
  ends[0]!();
  await settled();
  ends[1]!();
  await verdict;
  assert.equal(told, [first.id, last.id]);
});

test("an awaited check interrupts a background check, which runs again afterwards", async () => {
  const priorities: string[] = [];
  const check = async (_files, aborted: AbortSignal, priority: string) => {
    if (priorities.push(priority) === 1) await new Promise((_, reject) => aborted.addEventListener("abort", reject));
    return { accepted: true, message: "", tookMs: 1 };
  };
  const checker = new PlanChecker({ check }, () => {});
  const background = checker.checkInBackground(planOf("deployed\n"), signal);
  await settled();
  assert.ok((await checker.checkPlan(planOf("awaited\n"), signal)).passed);
  assert.ok((await background).passed);
  assert.equal(priorities, ["idle", "normal", "idle"]);
});

test.run();
