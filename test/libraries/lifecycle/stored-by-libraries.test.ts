// runner: tier full
/** Today's libraries read the session tokens and the record of classes from 0.5.0, which first had them. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { importFrom } from "../../support/last-release.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { podPort, rule } from "../gateway/objects.ts";
import { ingress, Libraries, reasons, type Rendered, service } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { httpRoute, withEdge } from "../routes/site.ts";
import { serving, startApps } from "./services.ts";

const test = needing(base, missingHaproxy("3.4"));
const released = await importFrom("0.5.0", "test/libraries/routes/site.ts", "test/libraries/harness/render.ts");
const apps = await startApps("app", 3);

/** Sends one request with each set of headers. */
async function sendAll(rendered: Rendered, port: number, headerSets: readonly object[]) {
  const proxy = await serve(rendered);
  const responses = [];
  try {
    for (const headers of headerSets) responses.push(await proxy.request({ host: "cart.test", port, headers }));
  } finally {
    await proxy.close();
  }
  return responses;
}

test("the tokens of sessionPersistence still select their pods", async () => {
  const sessionPersistence = { type: "Header", sessionName: "X-Cart" };
  const objects = [...serving("web", apps), httpRoute("cart", "cart.test", [rule("/", "web", { sessionPersistence })])];
  const before = await released
    .withEdge()
    .put(...objects)
    .render();
  const today = await withEdge()
    .put(...objects)
    .render();
  const port = podPort(today);
  const issued = await sendAll(before, port, [{}, {}, {}]);
  // Each token is sent twice in a row, so that balancing alone cannot give the same pods.
  const visits = issued.flatMap((response) => [response, response]);
  const returned = await sendAll(
    today,
    port,
    visits.map(({ headers }) => ({ "x-cart": headers["x-cart"] })),
  );
  assert.equal(
    returned.map(({ outcome }) => outcome),
    visits.map(({ outcome }) => outcome),
  );
  assert.ok(issued.every(({ status }) => status === 200));
});

test("an Ingress whose class was deleted during the upgrade stays served", async () => {
  const ingressClass = {
    apiVersion: "networking.k8s.io/v1",
    kind: "IngressClass",
    metadata: { name: "edge" },
    spec: { controller: "haproxy-haptic.org/ingress" },
  };
  const objects = [service("web"), ingress("shop", { "shop.test/": "web" }, { ingressClassName: "edge" })];
  const before = await new released.Libraries().put(ingressClass, ...objects).render();
  const today = await new Libraries()
    .put(...objects)
    .resumeFrom(before)
    .render();
  assert.equal(reasons(today, "Ingress default/shop"), ["IngressClassDeleted"]);
  assert.match(today.map("host.map").join(), "shop.test");
});

test.run();
