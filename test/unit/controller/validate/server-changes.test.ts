import { test } from "uvu";
import * as assert from "uvu/assert";
import { haveOnlyServersChanged } from "../../../../src/controller/validate/server-changes.ts";
import { plan, server, type World } from "../../engine/plan/worlds.ts";

const before = { backends: { web: { servers: [server("a")] } }, maps: { "host.map": "a.test web\n" } };
const scaled = { ...before, backends: { web: { servers: [server("a"), server("b", "10.0.0.2")] } } };

function canWait(after: World | undefined, changedResources: object[] = []): boolean {
  const plans = { before: plan(before), after: after && plan(after) };
  const effects = { resources: { changesSince: () => changedResources } };
  const renders = Object.keys(plans).map((planId) => ({ planId, effects }));
  return haveOnlyServersChanged({ validated: renders[0], renders }, (id) => plans[id]);
}

test("the check of a new server can wait", () => {
  assert.ok(canWait(scaled));
});

test("the check cannot wait if a map, a backend or a rendered object changed too, or the plan is unknown", () => {
  assert.not(canWait({ ...scaled, maps: { "host.map": "b.test web\n" } }));
  assert.not(canWait({ ...scaled, backends: { ...scaled.backends, api: {} } }));
  assert.not(canWait(scaled, [{ key: "Service default/gateway" }]));
  assert.not(canWait(undefined));
});

test.run();
