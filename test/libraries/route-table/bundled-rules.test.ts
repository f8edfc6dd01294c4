// runner: tier full
/** The route table must recognize every bundled rule and step. It would call the access to their routes unknown. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { RouteTable } from "../../../src/diagnosis/route-table/index.ts";
import { native } from "../annotations/fixtures.ts";
import { features, placementsOf } from "../features/features.ts";
import { featureOptions, objectsOf, sitesOf } from "../features/routes.ts";
import { backendRef, gateway, listener, route, withGatewayClass } from "../gateway/objects.ts";
import { ingress, service } from "../harness/index.ts";

const KINDS = ["Ingress", "HTTPRoute"];
const sites = sitesOf(
  features.flatMap((feature) => KINDS.flatMap((kind) => placementsOf([feature], kind).slice(0, 1))),
);

const objects = [
  ...objectsOf(sites),
  service("outside", { type: "ExternalName", externalName: "example.com", ports: [{ port: 80 }] }),
  ingress("outside", { "outside.test/": "outside" }),
  ingress("passed", { "passed.test/": "web" }, {}, native({ "ssl-passthrough": true })),
  ingress("limited", { "limited.test/": "web" }, {}, native({ maxconn: 10 })),
  gateway("streams", [listener("tcp", "TCP", 5432), listener("tls", "TLS", 6443, { tls: { mode: "Passthrough" } })]),
  ...["TCPRoute", "TLSRoute"].map((kind) =>
    route("stream", [{ backendRefs: [backendRef("web")] }], { parentRefs: [{ name: "streams" }] }, kind),
  ),
];

const SETTINGS = {
  http3: { enabled: true },
  proxyProtocol: { enabled: true, httpPort: 8081 },
  trustedProxies: ["10.0.0.0/8"],
  sharedCache: { enabled: true },
  verifyClientsAfterHandshake: true,
  ports: { offload: 8082 },
  spoaHub: { routes: { "*": "default" } },
  nginxIngress: { blockCidrs: ["192.0.2.0/24"] },
};

async function listOwnRules(options) {
  const libraries = withGatewayClass(options).put(...objects);
  const table = RouteTable.of((await libraries.render()).result.plan, libraries.extraContext);
  assert.ok(table.routes.length > sites.length);
  const checks = table.routes.flatMap((each) => table.accessOf(each).checks.flat());
  return [...new Set(checks.filter(({ kind }) => kind === "own rule").map(({ label }) => label))];
}

test("no feature of the default libraries counts as a user's rule", async () => {
  assert.equal(await listOwnRules(featureOptions), []);
});

test("no optional library or setting counts as a user's rule", async () => {
  const libraries = ["nginx-ingress", "traefik", "spoa-hub", "shared-address", "client-lists"];
  const extraContext = { ...featureOptions.extraContext, ...SETTINGS };
  assert.equal(await listOwnRules({ ...featureOptions, libraries, extraContext }), []);
});

test.run();
