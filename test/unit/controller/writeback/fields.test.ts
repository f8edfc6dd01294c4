import { test } from "uvu";
import * as assert from "uvu/assert";
import { isApplied } from "../../../../src/controller/writeback/fields.ts";
import { checkOwnership, withTransitionTimes } from "../../../../src/controller/writeback/status-content.ts";

test("an object is reapplied if the controller's own fields differ, but not for defaulted or foreign fields", () => {
  const live = {
    type: "ClusterIP",
    selector: { a: "1", b: "2" },
    ports: [
      { port: 9, protocol: "TCP" },
      { port: 80, protocol: "TCP", name: "http" },
    ],
  };
  const owned = {
    "f:selector": {},
    "f:ports": { 'k:{"port":80,"protocol":"TCP"}': { ".": {}, "f:port": {}, "f:name": {} } },
  };
  const desired = { selector: live.selector, ports: [{ port: 80, name: "http" }] };
  assert.ok(isApplied(desired, live, owned));
  for (const change of [
    { selector: undefined },
    { selector: { a: "1" } },
    { selector: { ...live.selector, c: {} } },
    { ports: [] },
    { ports: [{ port: 80 }] },
    { ports: [...desired.ports, { port: 81 }] },
    { type: "NodePort" },
    { added: {} },
  ]) {
    assert.not.ok(isApplied({ ...desired, ...change }, live, owned), JSON.stringify(change));
  }
});

test("an unchanged condition keeps its lastTransitionTime when status parents are reordered or defaulted", () => {
  const parent = (parentRef: object, status: string, lastTransitionTime = "") => ({
    parentRef,
    conditions: [{ type: "Ready", status, lastTransitionTime }],
  });
  const live = [
    parent({ name: "a", kind: "G", section: "s" }, "True", "1"),
    parent({ name: "a", kind: "G" }, "True", "2"),
    parent({ name: "b" }, "False", "3"),
  ];
  const desired = [{ name: "b" }, { name: "a" }, { name: "a", section: "s" }, { name: "c" }].map((ref) =>
    parent(ref, "True"),
  );
  assert.equal(
    withTransitionTimes(desired, live, "now").map(({ conditions }) => conditions[0].lastTransitionTime),
    ["now", "2", "1", "now"],
  );
});

test("a status patch is rejected if its selector for the list entries it owns is empty or does not match them", () => {
  const variants = { rendered: { parents: [{ controllerName: "a" }] } };
  assert.throws(() => checkOwnership({ variants, ownership: { parents: {} } }), /must be a map/);
  assert.throws(
    () => checkOwnership({ variants, ownership: { parents: { controllerName: "b" } } }),
    /must match its ownership/,
  );
});

test.run();
