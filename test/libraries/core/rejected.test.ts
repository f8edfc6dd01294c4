/**
 * A route that broke the configuration is replaced by a placeholder (`closedFormOf`), which keeps its hosts and paths
 * and answers 503.
 */
import * as assert from "uvu/assert";
import { closedFormOf } from "../../../src/engine/stores/index.ts";
import { native } from "../annotations/fixtures.ts";
import { gateway, listener, podPort, route, routeProblems, rule, withGatewayClass } from "../gateway/objects.ts";
import { assertRoutes, ingress, issue, secret, startBackend, explainedSuite, workload } from "../harness/index.ts";

const badCiphers = native({ "backend-protocol": "https", "backend-ciphers": "NOSUCH", "ssl-ciphers": "NOSUCH" });
const objects = [
  workload(await startBackend("web")),
  secret("vault", await issue(["vault.test"])),
  ingress("shop", { "shop.test/": "web" }),
  gateway("edge", [listener("http", "HTTP", 80)]),
  route("shop", [rule("/", "web")]),
  ...[
    ingress("admin", { "shop.test/admin": "web", "=shop.test/exact": "web", "shop.test/": "web" }, {}, badCiphers),
    ingress("vault", { "vault.test/": "web" }, { tls: [{ secretName: "vault" }] }, badCiphers),
    route("admin", [rule("/admin", "web")]),
  ].map((object) => closedFormOf(object)),
];

explainedSuite(
  "rejected routes",
  (version) => withGatewayClass({ version }).put(objects),
  (test) => {
    test("an Ingress whose config HAProxy rejects returns 503 on its paths, except those an older Ingress serves", ({
      proxy,
    }) => assertRoutes(proxy, { "shop.test/": "web", "shop.test/admin/users": 503, "shop.test/exact": 503 }));

    test("the TLS host of an Ingress whose config HAProxy rejects still presents its certificate, and returns 503", async ({
      proxy,
    }) => {
      const { status, certificate } = await proxy.request({ host: "vault.test", tls: true });
      assert.equal([status, certificate], [503, "vault.test"]);
    });

    test("an HTTPRoute whose config HAProxy rejects returns 503 and reports Accepted=False", async ({
      proxy,
      rendered,
    }) => {
      const outcome = async (path) => (await proxy.request({ port: podPort(rendered), path })).outcome;
      assert.equal([await outcome("/"), await outcome("/admin/users")], ["web", 503]);
      assert.is(routeProblems(rendered, "admin"), "Accepted=False/UnsupportedValue");
    });
  },
);
