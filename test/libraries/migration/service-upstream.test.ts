/** migrate-check names the Ingresses whose default backend or canary depends on the pods of this cluster. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { settingsOf } from "../../../src/toolkit/migration/check/values.ts";
import { native, nginx } from "../annotations/fixtures.ts";
import { ingress, service } from "../harness/index.ts";
import { check } from "./controller.ts";

const site = (name, host, annotations) => ingress(name, { [`${host}/`]: "web" }, {}, nginx(annotations));
const objects = [
  service("web"),
  service("errors"),
  site("both", "a.test", { "service-upstream": true, "default-backend": "errors" }),
  site("main", "b.test", { "service-upstream": 1 }),
  site("canary", "b.test", { canary: true, "canary-weight": 10 }),
  ingress("defaults", { "d.test/other": "web" }, {}, native({ "service-upstream": true, "host-defaults": true })),
  site("heir", "d.test", { "default-backend": "errors" }),
  site("pods", "c.test", { "default-backend": "errors" }),
];

async function namesWith(extraContext): Promise<string[]> {
  const settings = { ...settingsOf({}), libraries: ["nginx-ingress"], extraContext };
  return (await check(objects, { settings })).objects
    .filter(({ findings }) => findings.some(({ message }) => message.includes("serviceUpstreamFallback: false")))
    .map(({ name }) => name)
    .sort();
}

test("an Ingress is named if service-upstream applies to its default backend or canary", async () => {
  assert.equal(await namesWith({}), ["both", "canary", "heir"]);
  assert.equal(await namesWith({ routeDefaults: { "service-upstream": true } }), ["both", "canary", "heir", "pods"]);
  assert.equal(await namesWith({ serviceUpstreamFallback: false }), []);
});

test.run();
