/** HAProxyRoutePolicy, with the manifests of its guide. */
import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:net";
import { setTimeout } from "node:timers/promises";
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { parseAllDocuments } from "yaml";
import { opaque, repeat } from "../annotations/fixtures.ts";
import { endpointSlice, service, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { annotated, basic, BCRYPT, httpRoute, withEdge } from "../routes/site.ts";
import {
  backendRef,
  filter,
  gateway,
  listener,
  podPort,
  problems,
  route,
  routeProblems,
  rule,
  statusOf,
} from "./objects.ts";

const KIND = "HAProxyRoutePolicy";
const guide = readFileSync(new URL("../../../docs/guides/route-policies.md", import.meta.url), "utf8");
const manifests = [...guide.matchAll(/^```yaml\n(.*?)^```$/gms)]
  .flatMap(([, text]) => parseAllDocuments(text).map((document) => document.toJS()))
  .map((object) => ({ ...object, metadata: service(object.metadata.name).metadata }));

const policy = (id, spec) => ({ ...service(id, spec), apiVersion: "haproxy-haptic.org/v1alpha1", kind: KIND });
const target = (name, sectionName) => ({
  targetRefs: [{ group: "gateway.networking.k8s.io", kind: "Gateway", name, sectionName }],
});
const uses = (...names) => ({
  filters: names.map((name) => filter("ExtensionRef", { group: "haproxy-haptic.org", kind: KIND, name })),
});
const site = (name, backend = "web") => httpRoute(name, `${name}.test`, [rule("/", backend, uses(name))]);
const immutable = (name, data) => ({ ...opaque(name, data), immutable: true });
const apiKey = (name) => ({ authentication: { apiKey: { secretRef: { name } } } });
const on = (name, host) => ({ parentRefs: [{ name, namespace: "default" }], hostnames: host && [`${host}.test`] });

const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
function bearer(claims) {
  const payload = { iss: "https://idp.test", aud: "shop", sub: "ann", ...claims };
  const text = [{ alg: "ES256" }, payload]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const signature = sign("sha256", Buffer.from(text), { key: privateKey, dsaEncoding: "ieee-p1363" });
  return `Bearer ${text}.${signature.toString("base64url")}`;
}

const held = new EventTarget();
const web = await startBackend("web", {
  handle({ url }) {
    if (url !== "/hold") return undefined;
    held.dispatchEvent(new Event("arrived"));
    return once(held, "release");
  },
});
const auth = await startBackend("auth", {
  handle({ headers }, response) {
    response.statusCode = Number(headers.authorization ?? 302);
    response.setHeader("location", "/login");
    if (headers.cookie) response.setHeader("x-user", "ann");
  },
});
const asks = (more) => ({
  filters: [filter("ExternalAuth", { protocol: "HTTP", backendRef: backendRef("auth"), ...more })],
});
const rpc = await startBackend("rpc", { h2c: true });
const pods = [await startBackend("one"), await startBackend("two", { address: "127.0.0.2" })];
const sick = await startBackend("sick", {
  handle: ({ url }, response) => (response.statusCode = url === "/healthz" ? 500 : 200),
});
const proxied = createServer((socket) =>
  socket
    .on("error", () => {})
    .once("data", (data) => socket.end(`HTTP/1.1 200 OK\r\n\r\n${String(data).split("\r")[0]}`)),
);
await once(proxied.listen(0, "127.0.0.1").unref(), "listening");

const everyNamespace = { allowedRoutes: { namespaces: { from: "All" } } };
const objects = [
  manifests,
  [web, auth, rpc, sick, { name: "proxied", ...proxied.address() }].map((each) => workload(each)),
  workload({ ...web, name: "team/web" }),
  service("pair"),
  pods.map(({ name, address, port }) =>
    endpointSlice("pair", { ports: [{ name: "http", port }], endpoints: [{ addresses: [address] }] }, name),
  ),
  immutable("users", { auth: `ann:${BCRYPT}` }),
  immutable("keys", { keys: "key:acme" }),
  immutable("issuer", { "pubkey.pem": publicKey.export({ type: "spki", format: "pem" }) }),
  immutable("empty", { other: "key" }),
  opaque("mutable", { keys: "key" }),
  ["staff", "partners", "limited"].map((name) => site(name)),
  httpRoute("limited-too", "limited-too.test", [rule("/", "web", uses("limited"))]),
  immutable("consumers", { keys: "a:acme\nb:acme\nc" }),
  policy("quota", { ...apiKey("consumers"), rateLimit: { requests: 2, period: "1d", key: "consumer" } }),
  site("quota"),
  site("tuned", "pair"),
  httpRoute("sick", "sick.test", [rule("/", "sick", uses("path")), rule("/port", "web", uses("port"))]),
  policy("path", { backend: { healthCheck: { path: "/healthz", interval: "100ms" } } }),
  policy("port", { backend: { healthCheck: { path: "/healthz", port: sick.port, interval: "100ms" } } }),
  policy("proxied", { backend: { proxyProtocol: "v1" } }),
  site("proxied", "proxied"),
  policy("queue", { backend: { maxConnections: 1, timeouts: { queue: "50ms" } } }),
  site("queue"),
  policy("slow", { backend: { timeouts: { server: "50ms" } } }),
  site("slow"),
  policy("key", apiKey("keys")),
  route("rpc", [{ backendRefs: [backendRef("rpc")], ...uses("key") }], on("edge", "rpc"), "GRPCRoute"),

  gateway("internal", [
    listener("http", "HTTP", 80, everyNamespace),
    listener("admin", "HTTP", 81, everyNamespace),
    listener("tcp", "TCP", 9000),
    listener("keyed", "TCP", 9001),
  ]),
  policy("admin", {
    ...target("internal", "admin"),
    ...apiKey("keys"),
    rewrites: [{ pattern: ".*", replacement: "/listener" }],
  }),
  policy("keyed", { ...target("internal", "keyed"), ...apiKey("keys") }),
  policy("wide", { ...target("internal"), rewrites: [{ pattern: ".*", replacement: "/gateway" }] }),
  policy("team/open", { sourceAddress: { allow: ["0.0.0.0/0"] }, rewrites: [{ pattern: ".*", replacement: "/rule" }] }),
  route("team/app", [rule("/", "web"), rule("/own", "web", uses("open"))], on("internal", "app")),
  annotated(route("team/weak", [rule("/", "web")], on("internal", "weak")), {
    "haproxy-haptic.org/allowlist-source-range": "0.0.0.0/0",
    "haproxy-haptic.org/satisfy": "any",
  }),
  annotated(route("team/forged", [rule("/", "web")], on("internal", "forged")), {
    "haproxy-haptic.org/src-ip-header": "X-Client",
  }),
  route("stream", [{ backendRefs: [backendRef("web")] }], on("internal"), "TCPRoute"),
  gateway("lists", [listener("http", "HTTP", 80)]),
  policy("lists", { ...target("lists"), sourceAddress: { allow: ["127.0.1.0/24"] } }),
  policy("odd", { sourceAddress: { allow: ["127.0.1.1", "127.0.2.1"] } }),
  route("lists", [rule("/", "web", uses("odd"))], on("lists")),

  ["mutable", "empty", "absent"].map((name) => policy(name, apiKey(name))),
  policy("malformed", { sourceAddress: { allow: ["10.0.0.0/33"] } }),
  httpRoute("partial", "partial.test", [
    rule("/", "web"),
    ...["mutable", "empty", "absent", "malformed", "missing"].map((name) => rule(`/${name}`, "web", uses(name))),
    rule("/two", "web", uses("key", "staff")),
    rule("/backend", "web", { backendRefs: [backendRef("web", uses("key"))] }),
  ]),
  httpRoute("asks", "asks.test", [
    rule("/", "web", asks()),
    rule("/absent", "web", asks({ backendRef: backendRef("absent") })),
    rule("/foreign", "web", asks({ backendRef: backendRef("web", { namespace: "team" }) })),
    rule("/grpc", "web", asks({ protocol: "GRPC" })),
    rule("/body", "web", asks({ forwardBody: { maxSize: 10 } })),
    rule("/backend", "web", { backendRefs: [backendRef("web", asks())] }),
  ]),
  site("missing"),
  gateway("broken", [listener("http", "HTTP", 80)]),
  policy("broken", { ...target("broken"), ...apiKey("absent") }),
  route("broken", [rule("/", "web")], on("broken")),
  policy("typo", { ...target("internal", "typo"), ...apiKey("keys") }),
];

trafficSuite(
  "route policies",
  (version) => withEdge({ version }).put(...objects),
  (suite) => {
    const test = (name, run) =>
      suite(name, ({ proxy, rendered }) => {
        const get = (address, { via = "edge", listenerPort = 80, ...options } = {}) => {
          const [, host, path] = /^([^/]+)(.*)/.exec(address);
          const port = podPort(rendered, listenerPort, via);
          return proxy.request({ host: `${host}.test`, path: path || "/", port, ...options });
        };
        return run({ get, rendered, outcome: async (address, options) => (await get(address, options)).outcome });
      });

    test("request and rewrites", async ({ get, outcome }) => {
      const headers = { "x-tenant": "a" };
      const post = (type, body) => ({
        method: "POST",
        body,
        headers: { ...headers, "content-type": type, "content-length": body.length },
      });
      assert.is((await get("orders/orders/7", { headers })).echo.url, "/v2/order/7");
      assert.is(await outcome("orders"), 400);
      assert.is(await outcome("orders", { headers, method: "DELETE" }), 405);
      assert.is(await outcome("orders", post("application/json", "{}")), "web");
      assert.is(await outcome("orders", post("text/plain", "{}")), 415);
      assert.is(await outcome("orders", post("application/json", " ".repeat(1025))), 413);
    });

    test("basic authentication", async ({ get, outcome }) => {
      assert.match((await get("staff")).headers["www-authenticate"], 'realm="Staff"');
      assert.is(await outcome("staff", basic("ann", "wrong")), 401);
      assert.is(await outcome("staff", basic("ann")), "web");
    });

    test("the API key and the token must both pass", async ({ get, outcome }) => {
      const sent = (claims, key = "key") => ({
        headers: { authorization: bearer(claims), "x-key": key, "x-consumer": "other" },
      });
      const { echo } = await get("partners", sent({}));
      assert.equal([echo.headers["x-consumer"], echo.headers["x-user"]], ["acme", "ann"]);
      for (const options of [
        sent({}, "wrong"),
        sent({ iss: "other" }),
        sent({ aud: "other" }),
        sent({ sub: undefined }),
      ])
        assert.is(await outcome("partners", options), 401);
    });

    test("ExternalAuth allows only on 200, and fails closed", async ({ get, outcome, rendered }) => {
      const answering = (authorization, more) => ({ headers: { authorization, "x-user": "forged", ...more } });
      const { echo } = await get("portal/a?b=1", { method: "PUT", ...answering("200", { cookie: "a=1" }) });
      assert.equal([echo.service, echo.headers["x-user"], echo.headers.location], ["web", "ann", undefined]);
      const { method, url, headers } = auth.requests.at(-1);
      assert.equal([method, url, headers.host, headers["x-user"]], ["PUT", "/check/a?b=1", "portal.test", undefined]);
      assert.is((await get("portal", answering("200"))).echo.headers["x-user"], undefined);
      assert.is((await get("portal")).headers.location, "/login");
      for (const [answer, status] of Object.entries({ 204: 403, 401: 401, 503: 500 }))
        assert.is((await get("portal", answering(answer))).status, status);

      assert.is((await get("asks", answering("200"))).echo.headers.location, "/login");
      for (const path of ["absent", "foreign", "grpc", "body", "backend"])
        assert.is(await outcome(`asks/${path}`, answering("200")), 500, path);
      const expected = "ResolvedRefs=False/BackendNotFound PartiallyInvalid=True/UnsupportedValue";
      assert.is(routeProblems(rendered, "asks"), expected);
    });

    test("a GRPCRoute takes a policy", async ({ get, outcome }) => {
      const call = { method: "POST", headers: { "content-type": "application/grpc" } };
      assert.is((await get("rpc/a.B/C", call)).headers["grpc-status"], "16");
      assert.is(await outcome("rpc/a.B/C", { ...call, headers: { ...call.headers, "x-api-key": "key" } }), "rpc");
    });

    test("rateLimit", async ({ get, outcome }) => {
      assert.equal(await repeat(4, () => get("limited")), ["web", "web", "web", 429]);
      assert.is(await outcome("limited-too"), 429);
      assert.is(await outcome("limited", { from: "127.0.1.1" }), "web");
      const results = [];
      for (const key of "xxxabacc") results.push(await outcome("quota", { headers: { "x-api-key": key } }));
      assert.equal(results, [401, 401, 401, "web", "web", 429, "web", "web"]);
    });

    test("balancing, compression and the PROXY protocol", async ({ get }) => {
      assert.is(new Set(await repeat(6, () => get("tuned", { headers: { "x-user": "ann" } }))).size, 1);
      const { headers } = await get("tuned", { headers: { "accept-encoding": "deflate", "x-pad": "a".repeat(2000) } });
      assert.is(headers["content-encoding"], "deflate");
      assert.match((await get("proxied", { from: "127.0.1.1" })).body, /^PROXY TCP4 127\.0\.1\.1 /);
    });

    test("a pod that fails its health check gets no requests", async ({ outcome }) => {
      for (const address of ["sick", "sick/port"]) {
        for (let tries = 0; tries < 300 && (await outcome(address)) !== 503; tries++) await setTimeout(100);
        assert.is(await outcome(address), 503);
      }
    });

    test("connection limit and timeouts", async ({ outcome }) => {
      const arrived = once(held, "arrived");
      const first = outcome("queue/hold");
      await Promise.race([arrived, first]);
      assert.is(await outcome("queue"), 503);
      assert.is(await outcome("slow/hold"), 504);
      held.dispatchEvent(new Event("release"));
      assert.is(await first, "web");
    });

    test("a route cannot weaken the guards of its Gateway or listener", async ({ outcome }) => {
      for (const address of ["app", "app/own", "weak"]) {
        const from = (client, options) => outcome(address, { via: "internal", from: client, ...options });
        assert.is(await from("127.0.1.1"), "web");
        assert.is(await from("127.0.1.9"), 403);
        assert.is(await from("127.0.2.1"), 403);
        assert.is(await from("127.0.1.1", { listenerPort: 81 }), 401);
      }
      assert.is(await outcome("forged", { via: "internal", headers: { "x-client": "127.0.1.1" } }), 503);
      for (const [from, expected] of Object.entries({ "127.0.1.1": "web", "127.0.1.2": 403, "127.0.2.1": 403 }))
        assert.is(await outcome("any", { via: "lists", from }), expected);
    });

    test("the most specific policy sets the other fields", async ({ get }) => {
      const options = { via: "internal", from: "127.0.1.1", headers: { "x-api-key": "key" } };
      const path = async (address, listenerPort) => (await get(address, { ...options, listenerPort })).echo.url;
      assert.equal(
        [await path("app", 80), await path("app", 81), await path("app/own", 81)],
        ["/gateway", "/listener", "/rule"],
      );
    });

    test("a TCPRoute takes address lists, and is closed under authentication", async ({ outcome }) => {
      const connect = (listenerPort, from) =>
        outcome("any", { via: "internal", listenerPort, from }).catch(() => "closed");
      assert.is(await connect(9000, "127.0.1.1"), "web");
      assert.is(await connect(9000, "127.0.2.1"), "closed");
      assert.is(await connect(9001, "127.0.1.1"), "closed");
    });

    test("a broken dependency closes its rules and shows in the status", async ({ outcome, rendered }) => {
      for (const path of ["mutable", "empty", "absent", "malformed", "missing", "two", "backend"])
        assert.is(await outcome(`partial/${path}`, { headers: { "x-api-key": "key" } }), 503, path);
      assert.is(await outcome("partial"), "web");
      assert.is(await outcome("any", { via: "broken" }), 503);
      assert.equal(
        ["orders", "partial", "missing", "broken"].map((name) => routeProblems(rendered, name)),
        [
          "",
          "ResolvedRefs=False/InvalidCredentialRef PartiallyInvalid=True/UnsupportedValue",
          "Accepted=False/UnsupportedValue ResolvedRefs=False/PolicyNotFound",
          "Accepted=False/UnsupportedValue",
        ],
      );
      const entry = (name) => statusOf(rendered, KIND, name).ancestors[0];
      assert.equal(
        ["orders", "office", "malformed", "mutable", "typo"].map((name) => problems(entry(name))),
        [
          "",
          "",
          "Accepted=False/Invalid",
          "Accepted=False/InvalidCredentialRef ResolvedRefs=False/InvalidCredentialRef",
          "Accepted=False/TargetNotFound",
        ],
      );
      assert.match(
        entry("admin").conditions[0].message,
        "the rule's policy, default/admin, default/office, default/wide",
      );
    });
  },
);

plain("admission denies broken policies and the routes that name them", async () => {
  const live = withEdge().put(...objects);
  const admit = (alias, name) =>
    live.render({ alias, id: `default/${name}` }).then(
      () => "admitted",
      ({ message }) => message,
    );
  assert.is(await admit("routePolicies", "partners"), "admitted");
  assert.match(await admit("routePolicies", "mutable"), "Set immutable: true");
  assert.match(await admit("routePolicies", "malformed"), "spec.sourceAddress.allow is invalid");
  assert.match(await admit("httpRoutes", "missing"), 'the HAProxyRoutePolicy "missing" does not exist');
  assert.is(await admit("httpRoutes", "broken"), "admitted");
});

plain("a route follows its policy, whose addresses and limits change only maps", async () => {
  const guards = (address, requests) => policy("app", { sourceAddress: { allow: [address] }, rateLimit: { requests } });
  const live = withEdge().put(workload(web), site("app"), guards("10.0.0.1", 1));
  const before = await live.render();
  const after = await live.put(guards("10.0.0.2", 2)).render();
  assert.is(after.cfg, before.cfg);
  assert.not.equal([...after.files], [...before.files]);
  assert.match(routeProblems(await live.remove(guards("10.0.0.2", 2)).render(), "app"), "PolicyNotFound");
});

plain.run();
