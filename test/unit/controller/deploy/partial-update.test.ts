import { test } from "uvu";
import * as assert from "uvu/assert";
import { viewAfterRuntimeUpdate } from "../../../../src/controller/deploy/partial-update.ts";
import { diffInPlace, diffPlans, missedOps } from "../../../../src/engine/plan/index.ts";
import { OPTIONS, plan, server } from "../../engine/plan/worlds.ts";

const KEYS = "maps/keys.map";
const before = plan({ backends: { app: { servers: [server("old")] } }, maps: { [KEYS]: "revoked 1\nchanged 1\n" } });
const after = plan({
  backends: { app: { servers: [server("new", "10.0.0.2")] }, added: { servers: [server("only")] } },
  maps: { [KEYS]: "changed 2\nissued 1\n" },
});
const { ops } = diffPlans(after, before, OPTIONS);
const subjectOf = (op) => op.key ?? (op.backend === "added" ? op.backend : op.server);
const describe = (list) => list.map((op) => `${op.kind} ${subjectOf(op)} ${op.value ?? ""}`.trim()).toSorted();

function viewMissing(subjects: string[], output = "skipped: test") {
  const outcomes = ops.map((op) => ({ ok: !subjects.includes(subjectOf(op)), output }));
  return viewAfterRuntimeUpdate(before, after, missedOps(ops, outcomes));
}

test("the next update repeats exactly the missed operations, for every subset of servers, backends and entries", () => {
  const all = [...new Set(ops.map(subjectOf))];
  assert.is(all.length, 6);
  for (let bits = 0; bits < 2 ** all.length; bits++) {
    const subjects = all.filter((_, index) => bits & (1 << index));
    const repeated = diffInPlace(after, viewMissing(subjects), OPTIONS).ops;
    assert.equal(describe(repeated), describe(ops.filter((op) => subjects.includes(subjectOf(op)))));
  }
});

test("a key that a partial update added is deleted when the next plan lacks it", () => {
  const next = plan({ backends: { app: { servers: [server("old")] } }, maps: { [KEYS]: "changed 2\n" } });
  const { ops: sent } = diffInPlace(next, viewMissing(["revoked", "old", "new"]), OPTIONS);
  const isReplaced = describe(sent).join() === "map_replace undefined" && sent[0].overrides === undefined;
  assert.ok(isReplaced || describe(sent).join() === "map_del issued,map_del revoked", describe(sent).join());
});

test("new routes wait for the reload after HAProxy rejected a map entry, but not after a rejected server", () => {
  assert.equal([viewMissing(["issued"], "No").isAssumed, viewMissing(["new"], "No").isAssumed], [true, false]);
});

test.run();
