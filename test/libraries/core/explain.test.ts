// runner: tier ci
// runner: limit 400 s
import * as assert from "uvu/assert";
import { generator, whole } from "../../support/random.ts";
import { isFullTier, testSeed } from "../../support/tier.ts";
import { certificates, filter, gateway, listener, podPort, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { serveExplained } from "../harness/explained.ts";
import { ingress, issue, secret, service, startBackend, trafficSuite, workload } from "../harness/index.ts";

const annotated = (name: string, routes: Record<string, string>, settings: Record<string, string>) =>
  ingress(
    name,
    routes,
    {},
    Object.fromEntries(Object.entries(settings).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])),
  );
const rewrite = filter("URLRewrite", { path: { type: "ReplacePrefixMatch", replacePrefixMatch: "/v2" } });

const objects = [
  await Promise.all(["a", "b", "c"].map(async (name) => workload(await startBackend(name)))),
  service("empty"),
  secret("default-certificate", await issue(["default.test"])),
  secret("shop", await issue(["shop.test"])),
  ingress(
    "shop",
    { "shop.test/": "a", "=shop.test/api": "b", "shop.test/empty": "empty", "shop.test/gone": "absent" },
    { tls: [{ hosts: ["shop.test"], secretName: "shop" }] },
  ),
  ingress("wild", { "*.wild.test/api": "b", "own.wild.test/api/7": "c", "/open": "c" }),
  annotated("admin", { "shop.test/admin": "c", "own.wild.test/admin": "a" }, { "whitelist-source-range": "127.0.0.9" }),
  annotated("regex", { "~regex.test/api/(\\d+)": "b" }, { "use-regex": "true", "rewrite-target": "/items/$1" }),
  annotated("moved", { "own.wild.test/gone": "a" }, { "permanent-redirect": "https://new.test/" }),
  gateway("edge", [listener("http", "HTTP", 80), listener("https", "HTTPS", 443, { tls: certificates("shop") })]),
  route(
    "shop",
    [
      rule("/", "a"),
      rule("/empty", "empty"),
      rule("/gone", "absent"),
      rule("/api", "b", { filters: [rewrite] }),
      rule({ path: { value: "/api" }, method: "DELETE" }, "c"),
      rule({ headers: [{ name: "version", value: "two" }] }, "c"),
      rule({ queryParams: [{ name: "q", value: "1" }] }, "b"),
    ],
    { hostnames: ["shop.test"] },
  ),
  route("wild", [rule("/open", "c")], { hostnames: ["*.wild.test"] }),
];

trafficSuite(
  "explain",
  (version) => withGatewayClass({ version, libraries: ["nginx-ingress"] }).put(...objects),
  (test) => {
    test("the explain command predicts the status, backend, path and certificate of random requests", async (site) => {
      const random = generator(testSeed(1));
      const pick = <T>(...choices: T[]): T => choices[whole(random, choices.length)];
      const outcomes = new Set();
      for (let i = 0; i < (isFullTier ? 500 : 60); i++) {
        const tls = pick(false, true);
        const { outcome } = await site.proxy.request({
          tls,
          port: pick(undefined, podPort(site.rendered, tls ? 443 : 80)),
          host: pick("shop.test", "shop.test", "SHOP.test:80", "own.wild.test", "x.wild.test", "regex.test", "no.test"),
          path:
            pick("/", "/api", "/api", "/admin", "/%61dmin", "/empty", "/gone", "/open") +
            pick("", "", "/", "/7", "/7", "x", "%2Fx", "/../admin") +
            pick("", "?q=1"),
          method: pick("GET", "DELETE"),
          headers: pick({}, { version: "two" }),
          from: pick("127.0.0.1", "127.0.0.9"),
        });
        outcomes.add(outcome);
      }
      for (const outcome of ["a", "b", "c", 400, 404]) assert.ok(outcomes.has(outcome), `no request got ${outcome}`);
    });
  },
  {},
  serveExplained,
);
