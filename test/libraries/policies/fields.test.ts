// runner: tier ci
/** Every field of the HAProxyRoutePolicy CRD has an effect. A field that nothing reads would be accepted and ignored. */
import { generateKeyPairSync } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { caBundle, gateway, listener, certificates, resource, route, backendRef } from "../gateway/objects.ts";
import { issue, secret, service } from "../harness/index.ts";
import { clientEntries, signInContext } from "../routes/sessions.ts";
import { BCRYPT, withEdge } from "../routes/site.ts";
import { immutable, immutableMap, on, policy, serviceOf, target, uses } from "./fixtures.ts";

/** Two valid values of a field. The first is used while another field varies. */
const or = (first, second) => ({ either: [first, second] });
const flag = or(true, false);
const count = or(5, 6);
const time = or("5s", "6s");
const size = or("1k", "2k");
const header = or("X-A", "X-B");
const networks = or(["10.0.0.0/8"], ["11.0.0.0/8"]);
const mediaTypes = or(["a/b"], ["a/c"]);
const address = or("192.0.2.1", "192.0.2.2");
const secretRef = { name: or("one", "two") };
const entry = (name) => ({ name: or(`${name}-1`, `${name}-2`), key: or("a", "b") });
const fromTo = { from: or("/a", "/b"), to: or("/c", "/d") };

const publicKey = () => generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey;
const keySets = Object.fromEntries(
  ["a", "b"].map((name) => [
    `https://${name}.test/keys`,
    JSON.stringify({ keys: [publicKey().export({ format: "jwk" })] }),
  ]),
);

const SPECS = [
  { sourceAddress: { allow: networks, deny: networks, lists: or(["one"], ["two"]) } },
  { sourceAddress: { configMapRef: entry("lists") } },
  {
    authentication: {
      satisfy: or("all", "any"),
      basic: { secretRef, realm: or("a", "b"), format: or("auth-file", "auth-map") },
      apiKey: { secretRef, header, consumerHeader: or("X-C", "X-D"), queryParameter: or("a", "b") },
      oidc: {
        secretRef,
        allowedGroups: or(["a"], ["b"]),
        allowedEmails: or(["a@a.test"], ["b@a.test"]),
        allowedDomains: or(["a.test"], ["b.test"]),
        claimValues: [{ claim: or("unit", "team"), value: or("a", "b") }],
      },
      jwt: {
        secretRef,
        algorithm: or("ES256", "ES384"),
        issuer: or("a", "b"),
        audience: or("a", "b"),
        leeway: time,
        requiredScopes: or(["a"], ["b"]),
        requiredClaims: or(["a"], ["b"]),
        forwardClaims: [{ claim: or("a", "b"), header: or("X-E", "X-F") }],
        allowedGroups: or(["a"], ["b"]),
        claimValues: [{ claim: or("a", "b"), value: or("a", "b") }],
        allowedEmails: or(["a@a.test"], ["b@a.test"]),
        allowedDomains: or(["a.test"], ["b.test"]),
        tokenHeader: or("X-G", "X-H"),
        tokenCookie: or("a", "b"),
        listFormat: or("json", "commas"),
        allowAllTokens: or(true, false),
        groupsClaim: or("a", "b"),
        resourceMetadata: { configMapRef: entry("metadata"), path: or("/a", "/b") },
      },
    },
  },
  { authentication: { jwt: { providers: [{ name: or("a", "b"), audience: or("a", "b") }] } } },
  { authentication: { jwt: { jwksURL: or(...Object.keys(keySets)), algorithm: or("ES256", "ES384") } } },
  {
    rateLimit: {
      requests: count,
      period: time,
      burst: count,
      algorithm: or("token-bucket", "gcra"),
      key: or("ip", "$http_x_a"),
      concurrentRequests: count,
      exempt: networks,
      statusCode: or(429, 503),
      maxClients: or(200000, 300000),
    },
    request: {
      allowedMethods: or(["GET"], ["PUT"]),
      requiredHeaders: or(["X-A"], ["X-B"]),
      contentTypes: mediaTypes,
      maxBodySize: size,
    },
    waf: { policy: or("a", "b"), catalogRef: entry("rules"), mode: or("deny", "detect") },
  },
  {
    rewrites: [{ pattern: or("/a", "/b"), replacement: or("/c", "/d") }],
    responseRewrites: { cookieDomain: fromTo, cookiePath: fromTo, location: fromTo },
    forwardedFor: or("update", "ignore"),
    requestID: { header, acceptInbound: flag },
    hsts: { maxAgeSeconds: count, includeSubdomains: flag, preload: flag },
    accessLog: { enabled: flag, capture: or(["src"], ["path"]), captureLength: count },
    fixedResponse: { statusCode: or(503, 200), body: or("a", "b"), contentType: or("a/b", "a/c") },
    errorPages: { service: { name: or("web", "pages"), port: or(80, 81) }, statusCodes: or([404], [500]) },
  },
  {
    cache: {
      enabled: flag,
      ttlSeconds: count,
      negativeTTLSeconds: count,
      staleWhileRevalidateSeconds: count,
      staleIfErrorSeconds: count,
      revalidateSeconds: count,
      maxObjectSizeBytes: count,
      varyHeaders: or(["X-A"], ["X-B"]),
      excludedPaths: or(["/a"], ["/b"]),
      excludedContentTypes: mediaTypes,
      stripSetCookie: flag,
      version: or("1", "2"),
    },
  },
  {
    backend: {
      tcp: {
        proxyProtocol: or("v1", "v2"),
        loadBalancing: or("leastconn", "source"),
        timeouts: { connect: time, tunnel: time },
      },
    },
  },
  { backend: { hashKey: or("$uri", "$args"), maxTotalConnections: count } },
  {
    backend: {
      loadBalancing: or("leastconn", "first"),
      maxConnections: count,
      maxQueue: count,
      slowStart: time,
      initialWeight: count,
      abortOnClose: flag,
      standalone: flag,
      serviceUpstream: flag,
      proxyProtocol: or("v1", "v2"),
      protocol: or("h2", "h1-ssl"),
      websocketProtocol: or("h1", "h2"),
      connectionHeader: or("close", "upgrade"),
      requestBuffering: flag,
      timeouts: { client: time, server: time, queue: time, connect: time, tunnel: time, check: time },
      retry: { attempts: count, conditions: or(["conn-failure"], ["503"]), methods: or(["PUT"], ["DELETE"]) },
      healthCheck: {
        enabled: flag,
        path: or("/a", "/b"),
        port: count,
        interval: time,
        address,
        rise: count,
        fall: count,
      },
      agentCheck: { port: count, address, interval: time, send: or("a", "b") },
      compression: { enabled: flag, algorithm: or("gzip", "deflate"), types: mediaTypes },
      bandwidth: { download: size, downloadThreshold: size, upload: size },
      tls: { ciphers: or("A", "B"), cipherSuites: or("A", "B"), versions: or(["TLSv1.2"], ["TLSv1.3"]) },
      affinity: {
        cookieName: or("a", "b"),
        strategy: or("insert", "prefix"),
        dynamic: flag,
        keywords: or(["indirect"], ["nocache"]),
        preserve: flag,
        domain: or("a.test", "b.test"),
        path: or("/a", "/b"),
        maxAgeSeconds: count,
        sameSite: or("Lax", "Strict"),
        secure: flag,
      },
    },
  },
];

const varyingFields = (node, path = "") =>
  node.either
    ? [path]
    : Object.entries(node).flatMap(([key, child]) =>
        varyingFields(child, Array.isArray(node) ? path : `${path}.${key}`),
      );

/** The spec with the second value for `field`. */
function choose(node, field, path = "") {
  if (node.either) return node.either[path === field ? 1 : 0];
  if (Array.isArray(node)) return node.map((child) => choose(child, field, path));
  return Object.fromEntries(Object.entries(node).map(([key, child]) => [key, choose(child, field, `${path}.${key}`)]));
}

function leavesOf(schema, path = "") {
  const { properties } = schema.items ?? schema;
  return properties ? Object.entries(properties).flatMap(([key, child]) => leavesOf(child, `${path}.${key}`)) : [path];
}

test("the test data has two example values for every configurable field of the HAProxyRoutePolicy CRD", () => {
  const crd = parse(readFileSync(new URL("../../../crds/haproxyroutepolicies.yaml", import.meta.url), "utf8"));
  // upstreamAuthorization only makes a policy invalid.
  const {
    targetRefs: _,
    upstreamAuthorization: _unsupported,
    ...properties
  } = crd.spec.versions[0].schema.openAPIV3Schema.properties.spec.properties;
  const covered = new Set(SPECS.flatMap((spec) => varyingFields(spec)));
  assert.equal(
    leavesOf({ properties }).filter((field) => !covered.has(field)),
    [],
  );
});

const credentials = (name) =>
  immutable(name, {
    auth: `${name}:${BCRYPT}`,
    ann: BCRYPT,
    keys: name,
    ...clientEntries({ "client-id": name, "extract-claims": "unit, team" }),
    "pubkey.pem": publicKey().export({ type: "spki", format: "pem" }),
  });
const configMaps = (name, text) => [1, 2].map((n) => immutableMap(`${name}-${n}`, { a: text(n), b: text(n + 2) }));

test("changing any single HAProxyRoutePolicy field changes the files rendered for HAProxy", async () => {
  const certificate = await issue(["app.test"]);
  const extraContext = {
    spoaHub: { allowCatalogs: true },
    sharedCache: { enabled: true, service: "web" },
    sharedRateLimit: { enabled: true },
    jwt: { allowedJWKSURLs: Object.keys(keySets) },
    identityProviders: Object.fromEntries(
      ["a", "b"].map((name) => [
        name,
        { issuer: name, jwksURL: `https://${name}.test/keys`, algorithm: "ES256", namespaces: ["default"] },
      ]),
    ),
    clientLists: Object.fromEntries(
      ["one", "two"].map((name) => [name, { action: "deny", routes: "named", url: "https://lists.test/" }]),
    ),
    checkAddresses: ["192.0.2.1", "192.0.2.2"],
    ...signInContext,
  };
  const live = withEdge({ libraries: ["spoa-hub", "client-lists"], extraContext, http: keySets }).put(
    ["web", "pages"].map((name) => serviceOf(name)),
    service("rpc", { ports: [{ name: "http", port: 80, appProtocol: "kubernetes.io/h2c" }] }),
    ["one", "two"].map(credentials),
    configMaps("lists", (n) => `allow: [10.0.0.${n}]`),
    configMaps("metadata", (n) => `{"resource": "https://${n}.test"}`),
    configMaps("rules", (n) => `{a: ${n}, b: ${n}}`),
    secret("app", certificate),
    caBundle("ca", certificate.certificate),
    gateway("secure", [listener("https", "HTTPS", 443, { tls: certificates("app") }), listener("tcp", "TCP", 25)]),
    route("mail", [{ backendRefs: [backendRef("pages")] }], on("secure"), "TCPRoute"),
    resource("BackendTLSPolicy", "web", {
      targetRefs: [{ group: "", kind: "Service", name: "web" }],
      validation: { hostname: "app.test", caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "ca" }] },
    }),
    route("app", [{ ...uses("app"), backendRefs: [backendRef("web"), backendRef("rpc")] }], on("secure", "app")),
  );
  async function render(spec, field) {
    const targets = spec.backend?.tcp && target("mail", undefined, "TCPRoute");
    const { files, events } = await live.put(policy("app", { ...choose(spec, field), ...targets })).render();
    assert.equal(
      events.filter((event) => event.includes("return 503")),
      [],
    );
    return JSON.stringify([...files].toSorted(([a], [b]) => a.localeCompare(b)));
  }
  const ignored = [];
  for (const spec of SPECS) {
    const first = await render(spec);
    for (const field of varyingFields(spec)) if ((await render(spec, field)) === first) ignored.push(field);
    assert.ok((await render(spec)) === first, "the output depends on the history");
  }
  // This one only silences an Event.
  assert.equal(ignored, [".authentication.jwt.allowAllTokens"]);
});

test.run();
