import { test } from "uvu";
import * as assert from "uvu/assert";
import { isApplied } from "../../../../../src/controller/report/writeback/fields.ts";
import { checkOwnership, withTransitionTimes } from "../../../../../src/controller/report/writeback/status-content.ts";

test("a Service that the controller manages counts as up to date if it differs only in fields that the controller does not own", () => {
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

test("a condition in a route's status.parents keeps its lastTransitionTime when the parents are reordered", () => {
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

test("statusPatch fails if a template declares ownership of one controllerName but writes a status.parents entry for a different one", () => {
  const variants = { rendered: { parents: [{ controllerName: "a" }] } };
  assert.throws(() => checkOwnership({ variants, ownership: { parents: {} } }), /must be a map/);
  assert.throws(
    () => checkOwnership({ variants, ownership: { parents: { controllerName: "b" } } }),
    /must match its ownership/,
  );
});

test.run();
