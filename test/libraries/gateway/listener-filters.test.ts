// runner: tier ci
/** A listener's filters run in order before the route is matched, or the listener serves nothing. */
import * as assert from "uvu/assert";
import { explain } from "../../../src/diagnosis/explain/explanation.ts";
import { listOwnedListeners } from "../../../src/diagnosis/explain/listeners.ts";
import { startSandbox } from "../../../src/diagnosis/explain/sandbox.ts";
import { buildTable } from "../../../src/diagnosis/routes/table.ts";
import { testHaproxy } from "../../support/parts.ts";
import { startGrpcAuth } from "../harness/grpc-auth.ts";
import { issue, secret, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { basicAuth, PASSWORD_HASHES } from "../lifecycle/pending.ts";
import { bearer, clientOf, immutable, issuer, policy } from "../policies/fixtures.ts";
import { annotated, defaultCertificate } from "../routes/site.ts";
import { applies, as, asks, filtered, startAuth } from "./filter-objects.ts";
import {
  backendRef,
  certificates,
  filter,
  gateway,
  grant,
  listener,
  listenerProblems,
  podPort,
  problems,
  resource,
  route,
  rule,
  statusOf,
  withGatewayClass,
} from "./objects.ts";
import { everyNamespace, sharedGateway, sharedRoute, withSharedAddress } from "./shared-objects.ts";

const web = await startBackend("web");
const admin = await startBackend("admin");
const first = await startAuth("first");
const second = await startAuth("second");
const grpc = await startGrpcAuth("grpc", () => ({ "x-user": "root" }));
const inNamespace = (namespace) => asks("first", { backendRef: backendRef("first", { namespace }) });
const jwt = { secretRef: { name: "issuer" }, algorithm: "ES256", issuer: "https://idp.test", audience: "shop" };

const BAD_REFERENCE = "ResolvedRefs=False/InvalidListenerFilterRef";
const broken = {
  "no-service": [asks("absent"), BAD_REFERENCE],
  "no-policy": [applies("absent"), BAD_REFERENCE],
  "no-secret": [applies("no-secret"), BAD_REFERENCE],
  "other-kind": [filter("ExtensionRef", { group: "example.com", kind: "Login", name: "token" }), BAD_REFERENCE],
  "no-grant": [inNamespace("infra"), "ResolvedRefs=False/RefNotPermitted"],
  "other-type": [{ type: "CORS" }, "Accepted=False/UnsupportedValue"],
  "no-guard": [applies("hsts"), "Accepted=False/UnsupportedValue"],
  concurrent: [applies("concurrent"), "Accepted=False/UnsupportedValue"],
  "bad-path": [asks("first", { http: { path: "a b" } }), "Accepted=False/InvalidListenerFilter"],
  "no-consumer": [applies("quota"), "Accepted=False/InvalidListenerFilterOrder"],
};

const objects = [
  [web, admin, first, second, grpc].flatMap((each) => workload(each)),
  ["infra", "auth"].flatMap((namespace) => workload({ ...first, name: `${namespace}/first` })),
  grant("auth", "Gateway", "Service"),
  grant("infra", "HTTPRoute", "Service"),
  secret("site", await issue(["one.test"])),
  issuer,
  immutable("users", { auth: `user:${PASSWORD_HASHES[2]}\n` }),
  policy("token", { authentication: { jwt } }),
  policy("password", { authentication: { basic: { secretRef: { name: "users" } } } }),
  policy("no-secret", { authentication: { basic: { secretRef: { name: "absent" } } } }),
  policy("office", { sourceAddress: { allow: ["127.0.0.2/32"] } }),
  policy("quota", { rateLimit: { requests: 1, period: "1h", key: "consumer" } }),
  policy("concurrent", { rateLimit: { concurrentRequests: 1 } }),
  policy("small", { request: { maxBodySize: "10" } }),
  policy("hsts", { hsts: { maxAgeSeconds: 60 } }),
  gateway(
    "edge",
    [
      listener("open", "HTTP", 80),
      filtered("one", asks("first")),
      listener("secure", "HTTPS", 443, { tls: certificates("site"), filters: { requests: [asks("first")] } }),
      listener("wide", "HTTPS", 444, { tls: certificates("site") }),
      { ...filtered("waiting", asks("first")), protocol: "HTTPS", port: 444, tls: certificates("absent") },
      filtered("grpc", filter("ExternalAuth", { protocol: "GRPC", backendRef: backendRef("grpc") })),
      filtered("both", asks("first"), asks("second")),
      filtered("reversed", asks("second"), asks("first")),
      filtered("office", asks("first"), applies("office"), asks("second")),
      filtered("quota", applies("token"), applies("quota")),
      filtered("body", asks("first", { forwardBody: { maxSize: 10 } })),
      filtered("address", asks("first", { http: { allowedResponseHeaders: ["X-Real-IP"] } })),
      filtered("small", applies("small")),
      filtered("granted", inNamespace("auth")),
      ...Object.entries(broken).map(([name, [each]]) => filtered(name, asks("first"), each)),
    ],
    { allowedListeners: { namespaces: { from: "Same" } } },
  ),
  resource("ListenerSet", "team", {
    parentRef: { name: "edge" },
    listeners: [filtered("team", applies("password")), filtered("team-broken", asks("absent"))],
  }),
  route(
    "app",
    [
      rule("/app", "web"),
      rule({ path: { value: "/app" }, headers: [{ name: "X-User", value: "root" }] }, "admin"),
      rule({ path: { value: "/app" }, headers: [{ name: "X-Forwarded-Proto", value: "https" }] }, "admin"),
      rule("/twice", "web", {
        filters: [asks("second", { http: { allowedHeaders: ["x-user"], allowedResponseHeaders: ["X-User"] } })],
      }),
    ],
    { parentRefs: [{ name: "edge" }, { kind: "ListenerSet", name: "team" }] },
  ),
  annotated(route("office", [rule("/office", "web", { filters: [applies("office")] })]), {
    "haproxy-haptic.org/src-ip-header": "X-Real-IP",
  }),
  sharedGateway("infra/shared", [{ ...filtered("one", asks("first")), ...everyNamespace }]),
  ["one", "open"].map((name) => sharedRoute(`shared-${name}`, `${name}.test`, [rule("/", "web")])),
];

const outcomes = async (site, target, ...requests) => {
  const results = [];
  for (const request of requests) results.push((await clientOf(site)(target, request)).outcome);
  return results;
};

trafficSuite(
  "listener filters",
  (version) => withSharedAddress({ version, extraContext: { trustedProxies: ["127.0.0.9/32"] } }).put(...objects),
  (test) => {
    test("a filter guards its own listener only, over HTTP, HTTPS and HTTP/2", async (site) => {
      const secure = { listenerPort: 443, tls: true, http2: true };
      assert.equal(await outcomes(site, "one/app", {}, as("ann")), [401, "web"]);
      assert.equal(await outcomes(site, "one/app", secure, { ...secure, ...as("ann") }), [401, "web"]);
      assert.equal(await outcomes(site, "granted/app", {}, as("ann")), [401, "web"]);
      assert.equal(await outcomes(site, "open/app", {}), ["web"]);
      assert.match(await site.proxy.logLine("gateway/default/edge/one"), "strict_auth");
    });

    test("a filter guards a listener on the shared address", async (site) => {
      assert.equal(await outcomes(site, "one", { port: 8080 }, { port: 8080, ...as("ann") }), [401, "web"]);
      assert.equal(await outcomes(site, "open", { port: 8080 }), ["web"]);
    });

    test("filters run once each, in the order written, and a rejection stops the later ones", async (site) => {
      const before = [first.requests.length, second.requests.length];
      assert.is((await clientOf(site)("both/app", as("ann"))).echo.headers["x-checked-by"], "second");
      assert.is(second.requests.at(-1).headers["x-checked-by"], "first");
      assert.is((await clientOf(site)("reversed/app", as("ann"))).echo.headers["x-checked-by"], "first");
      assert.equal(await outcomes(site, "office/app", as("not-first"), as("ann")), [401, 403]);
      assert.equal([first.requests.length - before[0], second.requests.length - before[1]], [4, 2]);
      assert.equal(await outcomes(site, "office/app", { ...as("ann"), from: "127.0.0.2" }), ["web"]);
    });

    test("a request without a route gets its 404 only after the filters", async (site) => {
      assert.equal(await outcomes(site, "one/absent", {}, as("ann")), [401, 404]);
    });

    test("the auth service's header chooses the route, but cannot change the host", async (site) => {
      const { outcome, echo } = await clientOf(site)("one/app", as("root"));
      assert.equal([outcome, echo.headers["x-user"], echo.headers.host], ["admin", "root", "one.test"]);
    });

    test("forged headers reach neither the auth service, the match nor the pod", async (site) => {
      const names = ["x-user", "x_user", "x-forwarded-for", "x-forwarded-host", "x-real-ip"];
      const forged = Object.fromEntries(names.map((name) => [name, "root"]));
      const { outcome, echo } = await clientOf(site)("one/app", as("guest", forged));
      assert.is(outcome, "web");
      assert.not.match(JSON.stringify([echo.headers, first.requests.at(-1).headers]), "root");
    });

    test("a trusted proxy is appended to X-Forwarded-For once", async (site) => {
      const request = { ...as("ann", { "x-forwarded-for": "192.0.2.7" }), from: "127.0.0.9" };
      const { echo } = await clientOf(site)("one/app", request);
      for (const { headers } of [echo, first.requests.at(-1)]) {
        assert.is(headers["x-forwarded-for"], "192.0.2.7, 127.0.0.9");
      }
    });

    test("a route reads a load balancer's headers as it does without filters", async (site) => {
      const forwarding = (client) => ({ ...as("ann", { "x-real-ip": client }), from: "127.0.0.2" });
      for (const host of ["open", "one"]) {
        const results = [
          ...(await outcomes(site, `${host}/office`, forwarding("192.0.2.7"), forwarding("127.0.0.2"))),
          ...(await outcomes(site, `${host}/app`, as("ann", { "x-forwarded-proto": "https" }))),
        ];
        assert.equal(results, [403, "web", "admin"]);
      }
    });

    test("a client cannot supply a forwarding header that the auth service provides", async (site) => {
      const forged = as("ann", { "x-real-ip": "127.0.0.2" });
      assert.equal(await outcomes(site, "address/office", forged), [403]);
    });

    test("a policy limits the size of a body", async (site) => {
      const post = (size) => ({ method: "POST", body: "a".repeat(size), headers: { "content-length": size } });
      assert.equal(await outcomes(site, "small/app", post(11), post(10)), [413, "web"]);
    });

    test("the route's own filter runs too, and sees the listener's identity", async (site) => {
      assert.equal(await outcomes(site, "one/twice", as("not-second"), as("ann")), [401, "web"]);
      assert.is(second.requests.at(-1).headers["x-user"], "ann");
    });

    test("a gRPC auth service chooses the route too, and is not asked about dot segments", async (site) => {
      assert.equal(await outcomes(site, "grpc/app", {}), ["admin"]);
      assert.equal(await outcomes(site, "grpc/app/public/../private", {}), [400]);
    });

    test("no wildcard listener serves the host of a filtered listener that lacks its certificate", async (site) => {
      const secure = { listenerPort: 444, tls: true };
      assert.equal(await outcomes(site, "waiting/app", secure, { ...secure, ...as("ann") }), [401, 404]);
    });

    test("the auth service gets the body", async (site) => {
      const post = (body) => ({ ...as("ann"), method: "POST", body });
      assert.equal(await outcomes(site, "body/app", post("a".repeat(11)), post("short")), [413, "web"]);
      assert.is(first.requests.at(-1).body, "short");
    });

    test("policies check passwords and tokens, and limit the consumer of an earlier filter", async (site) => {
      assert.equal(await outcomes(site, "team/app", {}, basicAuth), [401, "web"]);
      const [ann, bob] = ["ann", "bob"].map((sub) => as(bearer({ sub, exp: 2 ** 32 })));
      assert.equal(await outcomes(site, "quota/app", {}, ann, ann, bob), [401, "web", 429, "web"]);
    });

    test("a filter that cannot be enforced closes its listener, and the status names it", async (site) => {
      const status = statusOf(site.rendered, "Gateway", "edge");
      for (const each of status.listeners.filter(({ name }) => name !== "waiting")) {
        const [, expected] = broken[each.name] ?? [];
        assert.is(problems(each), expected ? `${expected} Programmed=False/Invalid` : "", JSON.stringify(each));
        if (!expected) continue;
        assert.match(JSON.stringify(each.conditions), "filters.requests[1]: ");
        assert.equal(await outcomes(site, `${each.name}/app`, as("ann")), [503]);
      }
      assert.match(problems(status), "ResolvedRefs=False/ListenersNotResolved");
      assert.match(listenerProblems(site.rendered, "team", "ListenerSet")["team-broken"], BAD_REFERENCE);
    });

    test("the route table shows a listener's guards on its routes", async ({ rendered }) => {
      const { rows } = await buildTable(
        { plan: rendered.result.plan, faults: [], settings: {} },
        undefined,
        Date.now(),
      );
      const rowOf = (name) => rows.find(({ host, path }) => host === `${name}.test` && path === "/app");
      assert.equal([rowOf("office").policies, rowOf("office").port], [["external auth", "allow list"], 80]);
      assert.is(rowOf("no-policy").answers, 503);
      assert.not.match(JSON.stringify(rows), "pending");
    });

    test("explain lists the filters, and the one that answers", async ({ rendered }) => {
      const { result, version } = rendered;
      const sandbox = await startSandbox(result.plan, testHaproxy(version), false);
      const listeners = listOwnedListeners(result, sandbox.config.binds).filter(
        ({ bind }) => bind.port === podPort(rendered),
      );
      const subject = {
        outcome: { result, problems: [], isolated: [] },
        objects: objects.flat(),
        renderWith: async () => undefined,
      };
      const probe = {
        tls: false,
        hostname: "office.test",
        method: "GET",
        target: "/app",
        headers: { host: "office.test" },
      };
      const summarize = async (client) => {
        const explanation = await explain(subject, sandbox, listeners, { ...probe, client });
        const steps = explanation.steps.filter(({ name }) => name !== "authorize");
        assert.equal(steps[0].sources, ["filters.requests of the listener office of Gateway default/edge"]);
        return [
          explanation.outcome,
          explanation.rule.object,
          ...steps.map(({ name, answered }) => answered ?? name),
        ].join();
      };
      try {
        assert.is(await summarize("127.0.0.1"), "answered,Gateway default/edge,strict_auth,403,strict_auth");
        assert.is(await summarize("127.0.0.2"), "forwarded,HTTPRoute default/app,strict_auth,allow,strict_auth");
      } finally {
        await sandbox.close();
      }
    });
  },
);

trafficSuite(
  "listener filters that the operator has declared",
  (version) =>
    withGatewayClass({
      version,
      extraContext: { gateway: { knownFields: { listenerFilters: { requests: "any" } } } },
    }).put(
      defaultCertificate,
      workload(web),
      gateway("edge", [filtered("own", asks("absent"))]),
      route("app", [rule("/", "web")]),
    ),
  (test) => {
    test("they are left to the operator's snippets", async (site) => {
      assert.equal([await outcomes(site, "own", {}), listenerProblems(site.rendered, "edge")], [["web"], { own: "" }]);
    });
  },
);
