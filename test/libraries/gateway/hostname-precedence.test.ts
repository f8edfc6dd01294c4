/** Routes whose different hostnames have the same intersection with their listener's. */
import { test as plainTest } from "uvu";
import * as assert from "uvu/assert";
import { RouteTable } from "../../../src/diagnosis/route-table/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { issue, reasons, secret, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { backendRef, certificates, gateway, listener, podPort, route, rule, withGatewayClass } from "./objects.ts";
import { everyNamespace } from "./shared-objects.ts";

const HOST = "a.shop.test";
const backends = await Promise.all(["any", "wide", "narrow", "exact"].map((name) => startBackend(name)));
const edge = gateway("edge", [
  listener("exact", "HTTP", 80, { hostname: HOST, ...everyNamespace }),
  listener("wildcard", "HTTP", 81, { hostname: "*.shop.test" }),
  listener("tls", "TLS", 443, { hostname: HOST, tls: { mode: "Terminate", ...certificates("default-certificate") } }),
]);
const certificate = secret("default-certificate", await issue([HOST]));
const http = (id, hostname, ...matches) =>
  route(
    id,
    matches.map((match) => rule(match, id.split("/").at(-1))),
    { parentRefs: [{ name: "edge", namespace: "default" }], ...(hostname && { hostnames: [hostname] }) },
  );
const stream = (name, hostname) =>
  route(name, [{ backendRefs: [backendRef(name)] }], { hostnames: [hostname] }, "TLSRoute");
const canary = { headers: [{ name: "x-canary", value: "1" }] };

// The widest route is the oldest.
const routes = [
  http("any", "", "/", "/same", "/wide/long"),
  http("wide", "*.test", "/same", "/wide", "/narrow/long"),
  http("narrow", "*.shop.test", "/same", "/narrow", { path: { type: "Exact", value: "/exact/long" } }),
  http("exact", HOST, "/same", "/exact", canary),
  stream("wide", "*.test"),
  stream("exact", HOST),
];

/** The listener's port, the request, and its outcome without and with the setting. */
const REQUESTS = [
  [80, { path: "/same" }, "any", "exact"],
  [80, { path: "/exact/long" }, "narrow", "exact"],
  [80, { path: "/narrow/long" }, "wide", "narrow"],
  [80, { path: "/wide/long" }, "any", "wide"],
  [80, { path: "/other" }, "any", "any"],
  [80, { path: "/wide", headers: { "x-canary": "1" } }, "wide", "exact"],
  [80, { host: "b.shop.test", path: "/same" }, 404, 404],
  [81, { path: "/same" }, "exact", "exact"],
  [81, { host: "b.shop.test", path: "/same" }, "any", "narrow"],
  [81, { host: "b.shop.test", path: "/wide/long" }, "any", "wide"],
  [81, { host: "other.test", path: "/wide" }, 404, 404],
  [443, { tls: { servername: HOST } }, "wide", "exact"],
];
const enabled = { gateway: { routeHostnamePrecedence: true } };

for (const isOn of [false, true]) {
  trafficSuite(
    isOn ? "with routeHostnamePrecedence" : "by default",
    (version) =>
      withGatewayClass({ version, extraContext: isOn ? enabled : {} }).put(
        ...backends.map((backend) => workload(backend)),
        certificate,
        edge,
        ...routes,
      ),
    (test) => {
      test(`routes rank by ${isOn ? "their own hostname" : "the intersection"}`, async ({ proxy, rendered }) => {
        for (const [port, request, ...expected] of REQUESTS) {
          const { outcome } = await proxy.request({ host: HOST, ...request, port: podPort(rendered, port) });
          assert.is(outcome, expected[Number(isOn)], `${port} ${JSON.stringify(request)}`);
        }
        assert.equal(reasons(rendered, "HTTPRoute default/narrow"), isOn ? [] : ["RouteConflict"]);
      });

      test("the list of routes has only hostnames that are served", async ({ rendered }) => {
        const { plan } = rendered.result;
        const entries = RouteTable.of(plan).routes;
        const hosts = new Set(entries.filter((each) => each.listener).map(({ host }) => host));
        assert.equal([...hosts].sort(), ["*.shop.test", HOST]);
      });
    },
  );
}

const withHaproxy = needing(plainTest, missingHaproxy("3.4"));

withHaproxy("an edit that waits for policies does not open a rule that a narrower hostname hid", async () => {
  const rival = http("exact", HOST, "/admin");
  const libraries = withGatewayClass({ extraContext: enabled }).put(...backends.map((backend) => workload(backend)));
  await libraries.put(certificate, edge, rival, http("any", "", "/admin/users", "/docs")).render();
  libraries.tracker = { served: libraries.snapshot(), stateOf: () => "failed", isPolicyKind: () => false };
  const edited = route("any", [rule("/admin/users", "wide"), rule("/docs", "wide")]);
  const rendered = await libraries.put(edited).remove(rival).render();
  const proxy = await serve(rendered);
  const outcome = async (path) => (await proxy.request({ host: HOST, path, port: podPort(rendered) })).outcome;
  const outcomes = await Promise.all(["/admin/users", "/docs"].map(outcome)).finally(() => proxy.close());
  assert.equal(outcomes, [503, "any"]);
});

const denying = withGatewayClass({ extraContext: { ...enabled, denyTakeovers: true } }).put(certificate, edge);
const exactAdmin = { path: { type: "Exact", value: "/admin" } };
const expression = { path: { type: "RegularExpression", value: "/ad.*" } };

/** The stored routes, the new one, and whether it takes requests from ann. */
const REVIEWS = {
  "the same path on a narrower hostname": [[http("ann/a", "", "/admin")], http("bob/b", HOST, "/admin"), true],
  "a shorter path on a narrower hostname": [[http("ann/a", "", "/admin")], http("bob/b", "*.test", "/"), true],
  "a longer path on a narrower hostname": [[http("ann/a", "", "/")], http("bob/b", HOST, "/admin"), true],
  "a header on a narrower hostname": [[http("ann/a", "", "/admin")], http("bob/b", HOST, canary), true],
  "an expression on a narrower hostname": [[http("ann/a", "", exactAdmin)], http("bob/b", HOST, expression), true],
  "a path below an own rule that gets no requests": [
    [http("ann/a", HOST, "/"), http("bob/idle", "", "/admin")],
    http("bob/b", HOST, "/admin/users"),
    true,
  ],
  "another path on a narrower hostname": [[http("ann/a", "", "/admin")], http("bob/b", HOST, "/docs"), false],
  "a longer path on a wider hostname": [[http("ann/a", HOST, "/")], http("bob/b", "", "/admin"), false],
  "an expression on a wider hostname": [[http("ann/a", HOST, "/admin")], http("bob/b", "", expression), false],
};

for (const [name, [stored, added, isTakeover]] of Object.entries(REVIEWS)) {
  plainTest(`denyTakeovers ${isTakeover ? "refuses" : "admits"} ${name}`, async () => {
    await denying.put(...stored).render();
    const [{ message }] = await denying.review(added).finally(() => denying.remove(stored));
    if (isTakeover) assert.match(message ?? "", "from another namespace");
    else assert.is(message, undefined);
  });
}

plainTest.run();
