/** How an HAProxyRoutePolicy attaches, and ExternalAuth. ../policies/ tests the fields. */
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { opaque } from "../annotations/fixtures.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { apiKey, immutable, KIND, manifests, on, policy, target, uses } from "../policies/fixtures.ts";
import { annotated, httpRoute, withEdge } from "../routes/site.ts";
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

const site = (name, backend = "web") => httpRoute(name, `${name}.test`, [rule("/", backend, uses(name))]);

const web = await startBackend("web");
const auth = await startBackend("auth", {
  handle({ headers }, response) {
    response.statusCode = Number(headers.authorization ?? 302);
    response.setHeader("location", "/login").setHeader("content-language", "de");
    if (headers.cookie) response.setHeader("x-user", "ann");
  },
});
const asks = (more) => ({
  filters: [filter("ExternalAuth", { protocol: "HTTP", backendRef: backendRef("auth"), ...more })],
});

const everyNamespace = { allowedRoutes: { namespaces: { from: "All" } } };
const objects = [
  manifests("orders", "office", "portal"),
  [web, auth].map((each) => workload(each)),
  workload({ ...web, name: "team/web" }),
  immutable("keys", { keys: "key:acme" }),
  immutable("empty", { other: "key" }),
  opaque("mutable", { keys: "key" }),
  policy("key", apiKey("keys")),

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
    rule("/two", "web", uses("key", "orders")),
    rule("/backend", "web", { backendRefs: [backendRef("web", uses("key"))] }),
  ]),
  httpRoute("asks", "asks.test", [
    rule("/", "web", asks()),
    rule("/listed", "web", asks({ http: { path: "/a,b;c$host'(*)", allowedResponseHeaders: ["Content-Language"] } })),
    rule("/absent", "web", asks({ backendRef: backendRef("absent") })),
    rule("/foreign", "web", asks({ backendRef: backendRef("web", { namespace: "team" }) })),
    rule("/protocol", "web", asks({ protocol: "SPOP" })),
    rule("/body", "web", asks({ forwardBody: { maxSize: -1 } })),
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

    test("an ExternalAuth filter passes the auth response's Content-Language header to the backend only if configured to", async ({
      get,
    }) => {
      const headers = { authorization: "200", "content-language": "en" };
      assert.is((await get("asks/listed", { headers })).echo.headers["content-language"], "de");
      assert.is(auth.requests.at(-1).url, "/a,b;c$host'(*)/listed");
      assert.is((await get("asks", { headers })).echo.headers["content-language"], "en");
    });

    test("ExternalAuth allows a request only if the auth service returns 200, and gives 500 if misconfigured", async ({
      get,
      outcome,
      rendered,
    }) => {
      const answering = (authorization, more) => ({ headers: { authorization, "x-user": "forged", ...more } });
      const { echo } = await get("portal/a?b=1", { method: "PUT", ...answering("200", { cookie: "a=1" }) });
      assert.equal([echo.service, echo.headers["x-user"], echo.headers.location], ["web", "ann", undefined]);
      const { method, url, headers } = auth.requests.at(-1);
      assert.equal([method, url, headers.host, headers["x-user"]], ["PUT", "/check/a?b=1", "portal.test", undefined]);
      assert.is((await get("portal", answering("200"))).echo.headers["x-user"], undefined);
      assert.is((await get("portal")).headers.location, "/login");
      for (const [answer, status] of Object.entries({ 204: 403, 401: 401, 503: 500 })) {
        assert.is((await get("portal", answering(answer))).status, status);
      }

      assert.is((await get("asks", answering("200"))).echo.headers.location, undefined);
      for (const path of ["absent", "foreign", "protocol", "body", "backend"]) {
        assert.is(await outcome(`asks/${path}`, answering("200")), 500, path);
      }
      const expected = "ResolvedRefs=False/BackendNotFound PartiallyInvalid=True/UnsupportedValue";
      assert.is(routeProblems(rendered, "asks"), expected);
    });

    test("a route's policy cannot weaken the IP allow list or authentication of its Gateway or listener", async ({
      outcome,
    }) => {
      for (const address of ["app", "app/own", "weak"]) {
        const from = (client, options) => outcome(address, { via: "internal", from: client, ...options });
        assert.is(await from("127.0.1.1"), "web");
        assert.is(await from("127.0.1.9"), 403);
        assert.is(await from("127.0.2.1"), 403);
        assert.is(await from("127.0.1.1", { listenerPort: 81 }), 401);
      }
      assert.is(await outcome("forged", { via: "internal", headers: { "x-client": "127.0.1.1" } }), 503);
      for (const [from, expected] of Object.entries({ "127.0.1.1": "web", "127.0.1.2": 403, "127.0.2.1": 403 })) {
        assert.is(await outcome("any", { via: "lists", from }), expected);
      }
    });

    test("if policies on a Gateway, its listener and an HTTPRoute rule each rewrite the path, the most specific policy wins", async ({
      get,
    }) => {
      const options = { via: "internal", from: "127.0.1.1", headers: { "x-api-key": "key" } };
      const path = async (address, listenerPort) => (await get(address, { ...options, listenerPort })).echo.url;
      assert.equal(
        [await path("app", 80), await path("app", 81), await path("app/own", 81)],
        ["/gateway", "/listener", "/rule"],
      );
    });

    test("a TCPRoute enforces a policy's IP allow list, and drops connections if the policy needs authentication", async ({
      outcome,
    }) => {
      const connect = (listenerPort, from) =>
        outcome("any", { via: "internal", listenerPort, from }).catch(() => "closed");
      assert.is(await connect(9000, "127.0.1.1"), "web");
      assert.is(await connect(9000, "127.0.2.1"), "closed");
      assert.is(await connect(9001, "127.0.1.1"), "closed");
    });

    test("an HTTPRoute rule returns 503 if its route policy, or that policy's Secret, is missing or invalid", async ({
      outcome,
      rendered,
    }) => {
      for (const path of ["mutable", "empty", "absent", "malformed", "missing", "two", "backend"]) {
        assert.is(await outcome(`partial/${path}`, { headers: { "x-api-key": "key" } }), 503, path);
      }
      assert.is(await outcome("partial"), "web");
      assert.is(await outcome("any", { via: "broken" }), 503);
      assert.equal(
        ["orders", "partial", "missing", "broken"].map((name) => routeProblems(rendered, name)),
        [
          "",
          "ResolvedRefs=False/InvalidCredentialRef PartiallyInvalid=True/UnsupportedValue",
          "ResolvedRefs=False/PolicyNotFound",
          "ResolvedRefs=False/InvalidCredentialRef",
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
        "the route's policies, default/admin, default/office, default/wide",
      );
    });
  },
);

plain("admission denies broken policies, and warns about a route whose policy is missing", async () => {
  const live = withEdge().put(...objects);
  const admit = (alias, name) =>
    live.render({ alias, id: `default/${name}` }).then(
      () => "admitted",
      ({ message }) => message,
    );
  assert.is(await admit("routePolicies", "key"), "admitted");
  assert.match(await admit("routePolicies", "mutable"), "Set immutable: true");
  assert.match(await admit("routePolicies", "malformed"), "spec.sourceAddress.allow[0] is invalid");
  const early = site("early");
  for (const [kind, alias] of Object.entries({ HTTPRoute: "httpRoutes", GRPCRoute: "grpcRoutes" })) {
    const { events } = await live.put({ ...early, kind }).render({ alias, id: "default/early" });
    assert.match(events.join("\n"), new RegExp(`PolicyNotFound ${kind} default/early: .* returns 503 until`));
  }
  const unsupported = { ...uses("early"), timeouts: { request: "soon" } };
  live.put(httpRoute("early", "early.test", [rule("/", "web", unsupported)]));
  assert.match(await admit("httpRoutes", "early"), "timeouts.request must be a duration");
  assert.is(await admit("httpRoutes", "broken"), "admitted");
});

plain("a route's status reports PolicyNotFound after the policy that it references is deleted", async () => {
  const guards = policy("app", { sourceAddress: { allow: ["10.0.0.1"] } });
  const live = withEdge().put(workload(web), site("app"), guards);
  assert.is(routeProblems(await live.render(), "app"), "");
  assert.match(routeProblems(await live.remove(guards).render(), "app"), "PolicyNotFound");
});

plain.run();
