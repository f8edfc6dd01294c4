/** Files, and CRDs without a schema, can hold any type in the objects that a rule refers to. */
import * as assert from "uvu/assert";
import { assertRoutes, trafficSuite } from "../../harness/index.ts";
import { defaultCertificate } from "../../routes/site.ts";
import { withTraefik } from "../differential.ts";
import { ingressRoute, traefikObject } from "../objects.ts";
import { eventsOf, site, startPods, streamRoute, when } from "./fixtures.ts";

const route = (name, service, spec) =>
  ingressRoute(name, [when(`Host('shop.test') && Path('/${name}')`, { name: "web", ...service })], spec);
const option = (name, spec) => [
  traefikObject("TLSOption", name, spec),
  route(name, {}, { tls: { options: { name } } }),
];
const transport = (name, spec) => [
  traefikObject("ServersTransport", name, spec),
  route(name, { serversTransport: name }),
];
const weighted = (name, spec) => [
  traefikObject("TraefikService", name, spec),
  route(name, { name, kind: "TraefikService" }),
];
const tls = (name, fields) => route(name, {}, { tls: fields });

const CASES = [
  [route, { weight: "heavy" }, "weight must be a number"],
  [route, { sticky: true }, "sticky must be an object"],
  [route, { sticky: { cookie: { secure: "yes" } } }, "secure must be true or false"],
  [route, { namespace: ["a"] }, "namespace must be a text"],
  [tls, { options: { name: false } }, "options.name must be a text"],
  [tls, { secretName: ["a"] }, "secretName must be a text"],
  [option, "strict", "spec must be an object"],
  [option, { clientAuth: [{ secretNames: ["ca"] }] }, "clientAuth must be an object"],
  [option, { clientAuth: { secretNames: "ca" } }, "secretNames must be a list of texts"],
  [transport, { rootCAsSecrets: "ca" }, "rootCAsSecrets must be a list of texts"],
  [transport, { rootCAs: ["ca"] }, "rootCAs must be a list of objects"],
  [weighted, { weighted: { services: ["web"] } }, "services must be a list of objects"],
  [weighted, { weighted: { services: [{ name: "web", port: 80, weight: {} }] } }, "weight must be a number"],
];

const objects = [
  await startPods("web"),
  defaultCertificate,
  site("shop"),
  CASES.flatMap(([make, fields], index) => make(`case${index}`, fields)),
  option("option", { minVersion: "VersionTLS12", sniStrict: false, alpnProtocols: ["h2", "http/1.1"] }),
  transport("transport", { insecureSkipVerify: true, forwardingTimeouts: { dialTimeout: 5 } }),
  weighted("weighted", { weighted: { services: [{ name: "web", port: 80, weight: 2, sticky: { cookie: {} } }] } }),
  streamRoute("quoted", when("HostSNI('quoted.test')"), { passthrough: "false" }),
  traefikObject("MiddlewareTCP", "office", { ipAllowList: ["10.0.0.0/8"] }),
  streamRoute("listed", when("HostSNI('db.test')", "web", { middlewares: [{ name: "office" }] }), {
    passthrough: true,
  }),
];

trafficSuite(
  "Wrong types in Traefik's objects",
  (version) => withTraefik({ version }).put(objects),
  (test) => {
    for (const [index, [make, , message]] of CASES.entries()) {
      test(`the rule is closed (${make.name}: ${message})`, async ({ proxy, rendered }) => {
        await assertRoutes(proxy, { [`shop.test/case${index}`]: 503 }, true);
        assert.match(eventsOf(rendered, `IngressRoute default/case${index}`), message);
      });
    }

    test("the host's other rules are served", async ({ proxy }) => {
      for (const path of ["", "option", "transport", "weighted"]) {
        await assertRoutes(proxy, { [`shop.test/${path}`]: "web" }, true);
      }
    });

    test("a TCP route reports the field", ({ rendered }) => {
      assert.match(eventsOf(rendered, "IngressRouteTCP default/quoted"), "passthrough must be true or false");
      assert.match(eventsOf(rendered, "IngressRouteTCP default/listed"), "ipAllowList must be an object");
    });
  },
);
