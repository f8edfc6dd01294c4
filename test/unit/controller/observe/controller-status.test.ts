import { test } from "uvu";
import * as assert from "uvu/assert";
import { followReload } from "../../../../src/adapters/observe/tracing/change-record.ts";
import { describePods } from "../../../../src/controller/observe/controller-status.ts";

test("a pod's pending reload ends as reloaded or as failed, by the plan store", () => {
  const sessions = { view: () => [{ id: "1", name: "edge/a", applied: "new", running: "old" }] };
  const apply = { pod: "1", planId: "new", mode: "scheduled", ok: true };
  const describe = (plans: object) => {
    const state = { renders: [], pods: new Map([["edge/a", { id: "1", applied: "new", ...plans }]]) };
    const [{ running, last }] = describePods(sessions, state, new Map([["1", followReload(apply, state)]]));
    return [running, last.mode, last.ok];
  };
  assert.equal(describe({ serving: "old" }), ["old", "scheduled", true]);
  assert.equal(describe({ serving: "new" }), ["new", "reload", true]);
  assert.equal(describe({ serving: "old", error: { count: 1 } }), ["old", "scheduled", false]);
});

test.run();
