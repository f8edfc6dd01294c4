/** Model tests for state machines. See "Model tests" in docs/development/testing.md. */
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { explore, type Model, runScenario } from "./harness/checks.ts";

export { anyOf, done, exactlyWhen, failed, not, sameState, whenever } from "./harness/facts.ts";

/** Read by the mutation tool, which runs the checks itself. */
export const declaredModels: Model[] = [];

export function modelTests(model: Model): void {
  declaredModels.push(model);
  if (process.env["CHART_MUTATION"] === "1") return;
  const test = suite(model.machine.id);
  test("each state machine under test satisfies its declared invariants in every reachable state", () => {
    assert.ok(Object.keys(model.invariants ?? {}).length > 0, "a model needs at least one invariant");
    assert.equal(explore(model), []);
  });
  for (const [name, scenario] of Object.entries(model.scenarios ?? {})) test(name, () => runScenario(model, scenario));
  test.run();
}
