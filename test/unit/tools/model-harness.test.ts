import { test } from "uvu";
import * as assert from "uvu/assert";
import { setup } from "xstate";
import { whenever } from "../../model/harness.ts";
import { explore, runScenario } from "../../model/harness/checks.ts";

const machine = setup({ actions: { ring: () => {} } }).createMachine({
  id: "door",
  initial: "closed",
  states: { closed: { on: { OPEN: { target: "open", actions: "ring" } } }, open: { on: { CLOSE: "closed" } } },
});
const model = { machine, events: [{ type: "OPEN" }, { type: "CLOSE" }], invariants: {} };

test("the model checker reports a violation if a state machine ignores an event for which an invariant requires an action", () => {
  const invariants = { rings: whenever("on OPEN", "does ring") };
  assert.throws(() => explore({ ...model, invariants }), /violated: rings.*on OPEN.*does ring.*on OPEN/s);
});

test("the model checker fails an invariant whose precondition never holds", () => {
  assert.throws(
    () => explore({ ...model, invariants: { typo: whenever("on OPNE", "in open") } }),
    /never applies: typo/,
  );
});

test("the model checker reports state machine transitions that it never took", () => {
  assert.equal(explore(model), []);
  assert.equal(explore({ ...model, events: [{ type: "OPEN" }] }), ["transition never taken: door.open CLOSE #0"]);
});

test("a state machine test scenario fails on a wrong state, a missing effect or an extra effect", () => {
  assert.throws(() => runScenario(model, [["OPEN", "closed"]]), /expected state closed/);
  assert.throws(() => runScenario(model, [["OPEN", "open", "does knock"]]), /missing effect: does knock/);
  assert.throws(() => runScenario(model, [["OPEN", "open"]]), /unexpected effect: does ring/);
  assert.throws(() => runScenario(model, ["OPEN"]), /asserts nothing/);
});

test.run();
