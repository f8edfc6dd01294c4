import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { secret, startBackend, trafficSuite, workload } from "../harness/index.ts";
import {
  backendRef,
  caBundle,
  certificates,
  filter,
  gateway,
  listener,
  listenerProblems,
  podPort,
  problems,
  resource,
  route,
  routeProblems,
  rule,
  statusOf,
  withGatewayClass,
} from "./objects.ts";

const authority = await createAuthority("ca", new Date());
const certificate = async (id: string, ...names: string[]) => secret(id, await authority.issue(names, "server"));
const client = await authority.issue(["client"], "client");
const server = await authority.issue(["backend.test", "alias.test"], "server");
const tls = { cert: server.certificate, key: server.key };
const a = await startBackend("a");
const b = await startBackend("b");
const secure = await startBackend("secure", { tls });
const mutual = await startBackend("mutual", { tls: { ...tls, ca: authority.certificate, requestCert: true } });

const caCertificateRefs = [{ group: "", kind: "ConfigMap", name: "ca" }];
const policies = {
  verified: {},
  "wrong-host": { hostname: "other.test" },
  "no-ca": { caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "broken" }] },
  system: { caCertificateRefs: [], wellKnownCACertificates: "System" },
  san: {
    subjectAltNames: [
      { type: "URI", uri: "spiffe://a b" },
      { type: "Hostname", hostname: "alias.test" },
    ],
  },
  "wrong-san": { subjectAltNames: [{ type: "URI", uri: "alias.test" }] },
};
const policy = (name: string, target: string, validation = {}) =>
  resource("BackendTLSPolicy", name, {
    targetRefs: [{ group: "", kind: "Service", name: target }],
    validation: { hostname: "backend.test", caCertificateRefs, ...validation },
  });
const https = (name: string, port: number, hostname: string | undefined, ...secrets: string[]) =>
  listener(name, "HTTPS", port, { hostname, tls: certificates(...secrets) });
const withIstioMode = (name: string, port: number, mode: string) =>
  listener(name, "HTTPS", port, {
    hostname: `${name}.site.test`,
    tls: { ...certificates("wild"), options: { "gateway.istio.io/tls-terminate-mode": mode } },
  });
const stream = (kind: string, name: string, backends: string[], spec: object) =>
  route(name, [{ backendRefs: backends.map((each) => backendRef(each)) }], spec, kind);
const listenerSet = (id: string, listeners: object[]) =>
  resource("ListenerSet", id, { parentRef: { name: "shared", namespace: "default" }, listeners });
const section = (sectionName: string) => ({ parentRefs: [{ name: "edge", sectionName }] });

const objects = [
  [a, b, secure].map((backend) => workload(backend)),
  await certificate("wild", "*.site.test", "own.site.test"),
  await certificate("own", "own.site.test"),
  await certificate("default-certificate", "default.test"),
  secret("client", client),
  secret("broken", { certificate: "x", key: "y" }),
  caBundle("ca", authority.certificate),
  caBundle("broken", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"),
  gateway(
    "edge",
    [
      listener("http", "HTTP", 80),
      https("wild", 443, "*.site.test", "wild"),
      https("own", 443, "own.site.test", "broken", "own"),
      https("pending", 443, "pending.test", "absent"),
      listener("pass", "TLS", 443, { hostname: "pass.site.test", tls: { mode: "Passthrough" } }),
      listener("terminate", "TLS", 443, { hostname: "plain.site.test", tls: certificates("wild") }),
      https("mutual", 8443, undefined, "wild"),
      listener("tcp", "TCP", 53),
      listener("udp", "UDP", 53),
      listener("unused", "TCP", 9092),
    ],
    {
      tls: {
        frontend: { default: {}, perPort: [{ port: 8443, tls: { validation: { caCertificateRefs } } }] },
        backend: { clientCertificateRef: { name: "client" } },
      },
    },
  ),
  gateway(
    "options",
    [
      https("wild", 443, "*.site.test", "wild"),
      withIstioMode("closed", 443, "MUTUAL"),
      withIstioMode("optional", 443, "OPTIONAL_MUTUAL"),
      withIstioMode("validated", 8443, "MUTUAL"),
    ],
    { tls: { frontend: { default: {}, perPort: [{ port: 8443, tls: { validation: { caCertificateRefs } } }] } } },
  ),
  route("options", [rule("/", "a")], { parentRefs: [{ name: "options" }] }),
  gateway("mqtt", [
    listener("mqtts", "TLS", 8883, { tls: certificates("wild") }),
    listener("taken", "TLS", 8884, { hostname: "x.site.test", tls: certificates("wild") }),
    listener("unnamed", "TLS", 8885, { tls: certificates("wild") }),
    listener("plain", "TCP", 1883),
  ]),
  stream("TCPRoute", "whole", ["b"], { parentRefs: [{ name: "mqtt" }] }),
  stream("TCPRoute", "mqtt", ["a"], { parentRefs: [{ name: "mqtt", sectionName: "mqtts" }] }),
  stream("TCPRoute", "loser", ["a"], { parentRefs: [{ name: "mqtt", port: 8884 }] }),
  stream("TLSRoute", "named", ["b"], { parentRefs: [{ name: "mqtt" }], hostnames: ["x.site.test"] }),
  stream("TCPRoute", "encrypted", ["a"], section("pass")),
  gateway("no-routes", [https("own", 443, "own.site.test", "own")]),
  route("web", [
    rule("/", "a", { filters: [filter("CORS", { allowOrigins: ["*"] })] }),
    ...Object.keys(policies).map((name) => rule(`/${name}`, name)),
  ]),
  route("pending", [rule("/", "a")], section("pending")),
  stream("TLSRoute", "pass", ["secure"], { hostnames: ["pass.site.test"] }),
  stream("TLSRoute", "terminate", ["b"], { hostnames: ["plain.site.test"] }),
  stream("TCPRoute", "tcp", ["b", "b"], section("tcp")),
  stream("TCPRoute", "newer", ["a"], section("tcp")),
  ...Object.entries(policies).map(([name, validation]) => [
    workload({ ...mutual, name }),
    policy(name, name, validation),
  ]),
  policy("conflicting", "verified", { hostname: "other.test" }),
  gateway("shared", [listener("http", "HTTP", 80)], { allowedListeners: { namespaces: { from: "All" } } }),
  listenerSet("older", [https("shop", 443, "shop.site.test", "absent")]),
  listenerSet("rival/younger", [
    https("shop", 443, "shop.site.test", "wild"),
    https("all", 443, "*.site.test", "wild"),
  ]),
  await certificate("rival/wild", "*.site.test"),
  workload({ ...b, name: "rival/b" }),
  route("rival/all", [rule("/", "b")], { parentRefs: [{ kind: "ListenerSet", name: "younger" }] }),
];

const get = ({ proxy, rendered }, port: number, options = {}) =>
  proxy.request({ port: podPort(rendered, port), ...options }).catch(() => ({ outcome: "closed" }));

trafficSuite(
  "TLS and TCP",
  (version) =>
    withGatewayClass({ version, extraContext: { proxyProtocol: { enabled: true, sources: ["127.0.0.9"] } } }).put(
      ...objects,
    ),
  (test) => {
    test("HTTPS, TLS Passthrough and TLS Terminate listeners on one port each serve their own SNI names", async (site) => {
      const seen = [];
      for (const name of ["x", "own", "pass", "plain"]) {
        const response = await get(site, 443, { host: `${name}.site.test`, tls: true });
        seen.push(`${response.outcome} ${response.certificate}`);
      }
      assert.equal(seen, ["a *.site.test", "a own.site.test", "secure backend.test", "b *.site.test"]);
      assert.is((await get(site, 80)).outcome, "a");
    });

    test("a TCPRoute that names a terminating TLS listener gets the connections that no TLSRoute matches", async (site) => {
      const { rendered } = site;
      const connect = async (port, host) =>
        (await get(site, 443, { port: podPort(rendered, port, "mqtt"), host, tls: true })).outcome;
      assert.is(await connect(8883, "broker.site.test"), "a");
      assert.is(routeProblems(rendered, "mqtt", "TCPRoute"), "");
      assert.equal([await connect(8883, "x.site.test"), await connect(8884, "x.site.test")], ["b", "b"]);
      assert.match(rendered.events.join("\n"), /RouteConflict TCPRoute default\/loser: .* a TLSRoute wins/);
      assert.is(await connect(8885, "broker.site.test"), "closed");
    });

    test("a TCPRoute on a passthrough listener is told to be a TLSRoute", ({ rendered }) => {
      const [{ status, message }] = statusOf(rendered, "TCPRoute", "encrypted").parents[0].conditions;
      assert.equal([status, message], ["False", "No listener allows the kind TCPRoute. Use TLSRoute"]);
    });

    test("on a port shared with TLS passthrough, HTTPS requests keep the client IP and route filters apply", async (site) => {
      const { echo, headers } = await get(site, 443, {
        host: "x.site.test",
        tls: true,
        from: "127.0.0.9",
        preamble: "PROXY TCP4 192.0.2.7 192.0.2.1 1234 443\r\n",
        headers: { origin: "https://app.test" },
      });
      assert.equal([echo.headers["x-forwarded-for"], echo.headers["x-forwarded-port"]], ["192.0.2.7", "443"]);
      assert.is(headers["access-control-allow-origin"], "https://app.test");
    });

    test("an HTTPS request gets 421 if its Host header and its SNI name match different listeners", async (site) => {
      assert.is((await get(site, 443, { host: "own.site.test", tls: { servername: "x.site.test" } })).outcome, 421);
    });

    test("a bad certificate affects only its listener", async (site) => {
      const { own, pending } = listenerProblems(site.rendered, "edge");
      assert.is(own, "ResolvedRefs=False/InvalidCertificateRef OverlappingTLSConfig=True/OverlappingHostnames");
      assert.is(pending, "ResolvedRefs=False/InvalidCertificateRef Programmed=False/Invalid");
      assert.is(routeProblems(site.rendered, "pending"), "");
      assert.is((await get(site, 443, { host: "pending.test", tls: true })).outcome, "closed");
    });

    test("a ListenerSet whose certificate is missing does not lose its hostname to a newer ListenerSet", async ({
      proxy,
      rendered,
    }) => {
      const port = podPort(rendered, 443, "shared");
      const outcome = async (host) => (await proxy.request({ port, host, tls: true })).outcome;
      assert.equal([await outcome("shop.site.test"), await outcome("other.site.test")], [404, "b"]);
      const [shop] = statusOf(rendered, "ListenerSet", "younger", "rival").listeners;
      assert.match(problems(shop), "Conflicted=True/HostnameConflict");
    });

    test("a listener without routes serves its certificate", async ({ proxy, rendered }) => {
      const response = await proxy.request({
        port: podPort(rendered, 443, "no-routes"),
        host: "own.site.test",
        tls: true,
      });
      assert.equal([response.status, response.certificate], [404, "own.site.test"]);
    });

    test("a Gateway port with client certificate validation closes connections that present no certificate", async (site) => {
      assert.is((await get(site, 8443, { tls: true })).outcome, "closed");
      assert.is((await get(site, 8443, { tls: { cert: client.certificate, key: client.key } })).outcome, "a");
    });

    test("a TLS option that demands client certificates closes its listener, unless the Gateway validates them", async ({
      proxy,
      rendered,
    }) => {
      const outcome = async (name, port, identity = true) =>
        (await proxy.request({ port: podPort(rendered, port, "options"), host: `${name}.site.test`, tls: identity }))
          .outcome;
      assert.is(await outcome("closed", 443), 404, "the wildcard listener does not serve it");
      assert.is(await outcome("optional", 443), "a");
      assert.is(await outcome("validated", 8443, { cert: client.certificate, key: client.key }), "a");
      assert.match(listenerProblems(rendered, "options").closed, "Accepted=False/NoValidCACertificate");
      assert.match(rendered.events.join("\n"), /Gateway default\/options: .*tls-terminate-mode.*listener fails closed/);
    });

    test("a TCP listener serves only its oldest TCPRoute, and a UDP listener gets UnsupportedProtocol", async (site) => {
      assert.equal([(await get(site, 53)).outcome, (await get(site, 9092)).outcome], ["b", "closed"]);
      assert.match(listenerProblems(site.rendered, "edge").udp, "Accepted=False/UnsupportedProtocol");
    });

    test("no request reaches a backend that fails its BackendTLSPolicy", async (site) => {
      const before = mutual.requests.length;
      const responses = await Promise.all(Object.keys(policies).map((name) => get(site, 80, { path: `/${name}` })));
      assert.equal(
        responses.map(({ status }) => Math.floor(status / 100)),
        [2, 5, 5, 5, 2, 5],
      );
      assert.equal(new Set(mutual.requests.slice(before).map(({ url }) => url)), new Set(["/san", "/verified"]));
    });

    test("a BackendTLSPolicy with an invalid CA or a conflicting target reports Accepted=False with the reason", ({
      rendered,
    }) => {
      assert.equal(
        ["verified", "no-ca", "conflicting"].map((name) =>
          problems(statusOf(rendered, "BackendTLSPolicy", name).ancestors[0]),
        ),
        [
          "",
          "Accepted=False/NoValidCACertificate ResolvedRefs=False/InvalidCACertificateRef",
          "Accepted=False/Conflicted",
        ],
      );
    });
  },
);
