import { test } from "uvu";
import * as assert from "uvu/assert";
import { ObjectWarnings } from "../../../../src/controller/faults/object-warnings.ts";
import { TreeTable } from "../../../../src/engine/render/effects/effect-table.ts";

function warning(name, reason = "CertificateExpiring") {
  const object = { apiVersion: "v1", kind: "Secret", namespace: "shop", name, uid: name };
  return [`${name} ${reason}`, { object, reason, message: "soon" }];
}

test("if 10,000 objects have warnings and the warnings of two objects change, only those two objects are reported again", () => {
  const stated = [];
  const recorder = { state: (source, list) => stated.push(`${source} ${list.length}`) };
  const warnings = new ObjectWarnings(recorder, recorder);
  const standing = new TreeTable().update(Array.from({ length: 10_000 }, (_, index) => warning(`s${index}`)));
  warnings.setEvents(standing);
  stated.length = 0;

  warnings.setEvents(standing);
  warnings.setEvents(standing.update([warning("s1", "Other"), [warning("s2")[0], undefined]]));
  assert.equal([...new Set(stated)], ["object:Secret shop/s1 2", "object:Secret shop/s2 0"]);
  assert.is(warnings.size, 10_000);
});

test("the warning of an object that was rendered early is reported only if the next render has it too", () => {
  const stated = [];
  const recorder = { state: (source, list) => list.length > 0 && stated.push(source) };
  const warnings = new ObjectWarnings(recorder, { state() {} });
  const table = new TreeTable().update(["passing", "lasting", "other"].map((name) => warning(name)));
  const early = ["passing", "lasting"].map((name) => ({ kind: "Secret", metadata: { namespace: "shop", name } }));
  warnings.setEvents(table, early);
  assert.equal(stated.splice(0), ["object:Secret shop/other"]);
  warnings.setEvents(table.update([[warning("passing")[0], undefined]]));
  assert.equal(stated, ["object:Secret shop/lasting"]);
});

test.run();
