// runner: tier full
import * as assert from "uvu/assert";
import { createAuthority } from "../../../../src/adapters/pki/index.ts";
import { configMap, opaque, repeat } from "../../annotations/fixtures.ts";
import { endpointSlice, issue, secret, service, startBackend, workload } from "../../harness/index.ts";
import { basic, BCRYPT } from "../../routes/site.ts";
import { differentialSuite } from "../differential.ts";
import { ingressRoute, middleware, traefikAnnotations, traefikClass, traefikObject } from "../objects.ts";
import { asTraefik, eventsOf, outcome, site, startPods, traefikIngress, when } from "./fixtures.ts";

const authority = await createAuthority("pods", new Date());
const { certificate: cert, key } = await authority.issue(["pod.internal"], "server");
const secure = await startBackend("secure", { tls: { cert, key } });
const mutual = await startBackend("mutual", { tls: { cert, key, ca: authority.certificate, requestCert: true } });
const h2c = await startBackend("h2c", { h2c: true });
const pair = [await startBackend("one"), await startBackend("two")];

function annotatedService(name, pods, annotations = {}) {
  const sliceOf = ({ port, address, name: pod }) =>
    endpointSlice(
      name,
      { ports: [{ name: "http", port }], endpoints: [{ addresses: [address], targetRef: { name: pod } }] },
      pod,
    );
  return [service(name, undefined, { annotations: traefikAnnotations(annotations) }), ...pods.map(sliceOf)];
}
const annotatedSite = (name, ...rest) => [
  traefikIngress(name, { [`${name}.test/`]: name }),
  annotatedService(name, ...rest),
];

const viaTransport = (name, spec, backend = { name: "secure", scheme: "https" }) => [
  traefikObject("ServersTransport", name, spec),
  site(name, { ...backend, serversTransport: name }),
];
const weighted = (name, ...services) => traefikObject("TraefikService", name, { weighted: { services } });
const nested = (name) => ({ kind: "TraefikService", name });
const uses = (...names) => ({ middlewares: names.map((name) => ({ name })) });
const verified = { serverName: "pod.internal", rootCAs: [{ secret: "ca" }] };

const common = [
  await startPods("web", "api", "other/far"),
  workload({ ...secure, name: "by-port" }, { port: 443 }),
  site("by-port", { name: "by-port", port: 443 }),
  site("far", { name: "far", namespace: "other" }),
];
const objects = [
  common,
  traefikClass,
  [secure, mutual, h2c, await startBackend("silent", { handle: () => new Promise(() => {}) })].map((pod) =>
    workload(pod),
  ),
  opaque("ca", { "tls.ca": authority.certificate }),
  opaque("wrong-ca", { "ca.crt": (await issue(["pod.internal"])).ca }),
  configMap("ca", { "ca.crt": authority.certificate }),
  secret("client", await authority.issue(["proxy"], "client")),
  middleware("strip", { stripPrefix: { prefixes: ["/api"] } }),
  middleware("gzip", { compress: {} }),
  middleware("auth", { basicAuth: { secret: "users" } }),
  middleware("https", { redirectScheme: { scheme: "https" } }),
  opaque("users", { users: `ann:${BCRYPT}` }),
  ingressRoute("steps", [when("Host('steps.test')", ["web", "web"], uses("auth", "strip", "gzip"))], { tls: {} }),
  ingressRoute("redirect", [when("Host('steps.test')", nested("noop@internal"), uses("https"))], {
    entryPoints: ["web"],
  }),
  site("named", { name: "web", port: "http" }),
  site("h2c", { name: "h2c", scheme: "h2c" }),
  site("split", [{ name: "web", weight: 4 }, "api", { name: "silent", weight: 0 }]),
  site("nested", nested("outer")),
  weighted("outer", { name: "web", port: 80, weight: 4 }, nested("inner")),
  weighted("inner", { name: "api", port: 80, weight: 50 }),
  site("cycle", nested("cycle")),
  weighted("cycle", nested("cycle")),
  site("noop", nested("noop@internal")),
  site("dashboard", nested("api@internal")),
  site("missing", ["web", "absent"]),
  site("portless", { name: "web", port: undefined }),
  site("tuned", { name: "web", strategy: "p2c" }),
  site("own-host", { name: "web", passHostHeader: false }),
  annotatedService("pair", pair),
  site("sticky", { name: "pair", sticky: { cookie: { name: "pod", httpOnly: true, secure: true, sameSite: "lax" } } }),
  viaTransport("insecure", { insecureSkipVerify: true }),
  viaTransport("verified", verified),
  viaTransport("by-map", { ...verified, rootCAs: [{ configMap: "ca" }] }),
  viaTransport(
    "mutual",
    { serverName: "pod.internal", rootCAsSecrets: ["ca"], certificatesSecrets: ["client"] },
    { name: "mutual", scheme: "https" },
  ),
  viaTransport("wrong-name", { ...verified, serverName: "other.internal" }),
  viaTransport("wrong-ca", { ...verified, rootCAs: [{ secret: "wrong-ca" }] }),
  viaTransport("no-ca", { ...verified, rootCAs: [{ secret: "absent" }] }),
  viaTransport("system", { serverName: "pod.internal" }),
  viaTransport("text", { ...verified, serverName: "a) verify none #" }),
  viaTransport("uri", { ...verified, peerCertURI: "spiffe://test/pod" }),
  viaTransport("timeout", { forwardingTimeouts: { responseHeaderTimeout: "0.1s" } }, { name: "silent" }),
  annotatedSite("a-https", [secure], {
    "service.serversscheme": "https",
    "service.serverstransport": "default-verified@kubernetescrd",
  }),
  annotatedSite("a-file", [secure], { "service.serversscheme": "https", "service.serverstransport": "skip@file" }),
  annotatedSite("a-h2c", [h2c], { "service.serversscheme": "h2c" }),
  annotatedSite("a-host", pair, { "service.passhostheader": false }),
  annotatedSite("a-sticky", pair, { "service.sticky.cookie": true, "service.sticky.cookie.name": "pod" }),
];

const requestsFor = (...names) => names.map((name) => ({ host: `${name}.test`, tls: false }));
const isServed = ({ echo }) => echo !== undefined;

differentialSuite("Traefik's services", { objects, extraContext: asTraefik }, (test) => {
  test("ports, schemes and transports reach the same pods", async ({ same }) => {
    const names = ["named", "h2c", "insecure", "verified", "by-map", "mutual", "a-https", "a-h2c", "tuned"];
    const answers = await same(
      names.map((name) => `${name}.test`),
      ({ echo }) => echo && [echo.service, echo.httpVersion],
    );
    assert.ok(answers.every(Array.isArray));
  });

  test("a pod that cannot be verified, or may not be named, gets no request", async ({ same }) => {
    const names = [
      "by-port",
      "wrong-name",
      "wrong-ca",
      "no-ca",
      "system",
      "text",
      "uri",
      "a-file",
      "far",
      "missing",
      "cycle",
    ];
    assert.not.ok((await same(requestsFor(...names), isServed)).includes(true));
  });

  test("an Event names the field that closes a rule or is ignored", ({ rendered }) => {
    const expected = {
      "by-port": /InvalidBackend .*services\[0\].*serverName/,
      "no-ca": /Secret "absent" of rootCAs/,
      text: /serverName is invalid/,
      uri: /UnsupportedField .*spec.peerCertURI/,
      far: /allowCrossNamespace/,
      missing: /ServiceNotFound .*services\[1\]/,
      portless: /services\[0\].port is missing/,
      cycle: /has a cycle/,
      tuned: /FieldIgnored .*services\[0\].strategy/,
      dashboard: /FieldIgnored .*api@internal/,
      verified: /^$/,
    };
    for (const [name, pattern] of Object.entries(expected)) {
      assert.match(eventsOf(rendered, `IngressRoute default/${name}`), pattern);
    }
  });

  test("a rule's Middlewares run before its services", async ({ same }) => {
    const request = { host: "steps.test", path: "/api/a", tls: true, ...basic("ann") };
    const answers = await same(["steps.test/api/a", request]);
    assert.equal(
      answers.map((each) => each.url ?? each.outcome),
      [302, 401, "/a"],
    );
    const headers = { ...request.headers, "accept-encoding": "gzip", "x-padding": "a".repeat(2000) };
    assert.equal(await same([{ ...request, headers }], (response) => response.headers["content-encoding"]), ["gzip"]);
  });

  test("internal services and timeouts answer alike", async ({ same }) =>
    assert.equal(await same(requestsFor("noop", "dashboard", "timeout"), outcome), [418, 404, 504]));

  test("weights divide the requests, also through TraefikServices", async ({ proxy, traefik }) => {
    for (const each of [traefik, proxy]) {
      for (const request of requestsFor("split", "nested")) {
        const { web, api, ...others } = Object.groupBy(await repeat(100, () => each.request(request)), String);
        assert.equal([web.length > api.length, others], [true, {}]);
      }
    }
  });

  test("a sticky cookie keeps a client on its pod", async ({ proxy, traefik, same }) => {
    const requests = requestsFor("sticky", "a-sticky");
    await same(requests, ({ headers }) =>
      headers["set-cookie"][0].toLowerCase().replace(/=\w+/, "").split("; ").sort(),
    );
    for (const each of [traefik, proxy]) {
      for (const request of requests) {
        const first = await each.request(request);
        const headers = { cookie: first.headers["set-cookie"][0].split(";")[0] };
        assert.equal(await repeat(4, () => each.request({ ...request, headers })), Array(4).fill(first.outcome));
      }
    }
  });

  test("passHostHeader: false hides the client's host", async ({ same }) => {
    const answers = await same(requestsFor("own-host", "a-host", "named"), ({ echo }) =>
      echo.headers.host.endsWith(".test"),
    );
    assert.equal(answers, [false, false, true]);
  });
});

differentialSuite(
  "trusting settings",
  {
    objects: common,
    settings: { allowCrossNamespace: true, insecureSkipVerify: true },
    flags: ["--providers.kubernetesCRD.allowCrossNamespace=true", "--serversTransport.insecureSkipVerify=true"],
  },
  (test) => {
    test("allowCrossNamespace and insecureSkipVerify open their routes", async ({ same }) =>
      assert.equal(await same(requestsFor("far", "by-port"), outcome), ["other/far", "secure"]));
  },
);
