/** Ingresses with the same host and path, whose order a restore can reverse. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { adviceFor, bySeverity } from "../../../src/diagnosis/findings/index.ts";
import { ingress, Libraries, reasons, service } from "../harness/index.ts";

const GUARD = { "haproxy-haptic.org/allowlist-source-range": "10.0.0.0/8" };

function site(name, annotations = {}, path = "/") {
  const object = ingress(name, { [`office.test${path}`]: "web" });
  return { ...object, metadata: { ...object.metadata, annotations } };
}
const admit = (live, object) => live.put(object).render({ alias: "ingresses", id: `default/${object.metadata.name}` });

test("an unguarded Ingress behind a guarded one ranks above other conflicts", async () => {
  const live = new Libraries().put(service("web"), site("office", GUARD), site("a-preview"), site("copy", GUARD));
  const rendered = await live.render();
  assert.deepEqual(reasons(rendered, "Ingress default/a-preview").toSorted(), [
    "RouteConflict",
    "UnguardedRouteHidden",
  ]);
  assert.deepEqual(reasons(rendered, "Ingress default/copy"), ["RouteConflict"]);
  assert.ok(bySeverity(adviceFor("UnguardedRouteHidden"), adviceFor("RouteConflict")) < 0);
  assert.deepEqual(reasons(await admit(live, site("new")), "Ingress default/new"), ["RouteConflict"]);
});

test("denyDuplicateIngresses denies a duplicate, but neither its older Ingress nor another path", async () => {
  const office = site("office", GUARD);
  const live = new Libraries({ extraContext: { denyDuplicateIngresses: true } }).put(service("web"), office);
  await assert.rejects(admit(live, site("a-preview")), /default\/office already serves/);
  assert.match((await live.render()).map("path-prefix.map").join(), /ingress\/default\/office\//);
  assert.deepEqual(reasons(await admit(live, office), "Ingress default/office"), []);
  assert.deepEqual(reasons(await admit(live, site("api", {}, "/api")), "Ingress default/api"), []);
});

test.run();
