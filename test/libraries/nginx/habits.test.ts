// runner: tier full
// runner: limit 400 s
/** Redirects, exemptions from external auth and compression, as users of ingress-nginx write them. */
import { setTimeout as sleep } from "node:timers/promises";
import { test as plainTest } from "uvu";
import * as assert from "uvu/assert";
import { client, native, nginx, site } from "../annotations/fixtures.ts";
import { rule } from "../gateway/objects.ts";
import { serveExplained } from "../harness/explained.ts";
import { ingress, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { check, contextOf } from "../migration/controller.ts";
import { annotated, clientOf, httpRoute, outcomes, withEdge } from "../routes/site.ts";
import { oracleSuite } from "./oracle.ts";

/** The request's headers choose the response. */
function handle({ headers }, response) {
  if (headers["x-location"]) response.writeHead(302, { location: headers["x-location"] });
  if (headers["x-type"]) response.setHeader("content-type", headers["x-type"]).end("a".repeat(headers["x-size"]));
}
const auth = await startBackend("auth", {
  async handle({ headers }, response) {
    await sleep(Number(headers["x-delay"] ?? 0), undefined, { ref: false });
    response.setHeader("x-user", "ann").statusCode = headers.cookie ? 200 : 401;
  },
});
const workloads = [await startBackend("web", { handle }), await startBackend("next", { handle }), auth].flatMap(
  (each) => workload(each),
);

const AUTH = { "auth-url": "http://auth.default.svc.cluster.local/", "auth-response-headers": "X-User,Authorization" };
const HEALTH = 'if ($request_uri = "/health") { return 200; }';
const PLAIN = { "proxy-body-size": "1m" };
const TO_APP = {
  "proxy-redirect-from": String.raw`~^http://(\w+)\.internal/(.*)$`,
  "proxy-redirect-to": "https://$host/$1/$2",
};
const TO_CANARY = { "x-canary": "always" };

const at = (name, target, annotations = PLAIN, service = "web") =>
  ingress(name, { [target]: service }, {}, nginx(annotations));
const canary = (name, path = "/") =>
  at(`${name}-canary`, `${name}.test${path}`, { canary: true, "canary-by-header": "X-Canary" }, "next");
const asking = (name, text, more) => site(name, nginx({ ...AUTH, "auth-snippet": text, ...more }));
const snippet = (name, text) => site(name, nginx({ "configuration-snippet": text }));
const movedTo = (location, more) => ({ headers: { "x-location": location, ...more } });
const download = (type, size = 2000, more = {}) => ({
  headers: { "accept-encoding": "gzip", "x-type": type, "x-size": size, ...more },
});

const objects = [
  ...workloads,
  at("query", "~query.test/old/(.*)", { "rewrite-target": "https://new.test/?page=$1" }),
  at("dropped", "~dropped.test/old/(.*)", { "rewrite-target": "https://new.test/?page=$1?" }),
  at("fixed", "fixed.test/old", { "rewrite-target": "https://new.test/?page=1" }),

  at("prefix", "prefix.test/docs/", { "server-alias": "alias.test" }),
  canary("prefix", "/docs/"),
  at("exact", "=exact.test/docs/"),
  at("specific", "~specific.test/docs/", { "configuration-snippet": "set $a 1;" }),
  at("guarded", "guarded.test/docs/", { "whitelist-source-range": "10.0.0.0/8" }),
  at("guarded-root", "guarded.test/"),
  at("login", "login.test/docs/", AUTH),
  at("both", "=both.test/docs/"),
  at("both-bare", "~both.test/docs", PLAIN, "next"),

  asking("health", HEALTH),
  canary("health"),
  asking("method", "if ($request_method = OPTIONS) { return 204; }"),
  asking("refusing", [401, 403, 404].map((code) => `if ($request_uri = /${code}) { return ${code}; }`).join("\n")),
  asking("signin", "return 401;", { "auth-signin": "https://login.test/?rd=$request_uri" }),
  asking("office", HEALTH, { "whitelist-source-range": "10.0.0.0/8" }),
  asking("except", "if ($request_uri !~ ^/admin) { return 200; }"),
  asking("open", "return 200;"),
  at("open-admin", "open.test/admin", AUTH),
  asking("impatient", "proxy_read_timeout 1s;"),
  asking("patient", "proxy_read_timeout 40s; proxy_connect_timeout 5s;"),
  asking("defaults", 'proxy_pass_request_headers on; proxy_set_header Content-Length ""; proxy_ssl_server_name on;'),

  site("moved", nginx(TO_APP)),
  canary("moved"),
  site("kept-text", nginx({ "proxy-redirect-from": "http://a.internal/", "proxy-redirect-to": "off" })),
  site("kept", nginx({ ...TO_APP, "proxy-redirect-to": "off" })),
  site("named", nginx({ "proxy-redirect-from": '"~*INTERNAL/(?<first>[a-z]+)"', "proxy-redirect-to": "/app/$first" })),

  snippet("gzip", "gzip on; gzip_types text/css; gzip_min_length 1k; gzip_comp_level 5; gzip_vary on;"),
  canary("gzip"),
  site("server", nginx({ "server-snippet": "gzip on;" })),
  at("server-sibling", "server.test/sibling"),
  at("server-off", "server.test/off", { "configuration-snippet": "gzip off;" }),
];

oracleSuite(
  "habits",
  objects,
  (test) => {
    test("no Ingress gets an Event", ({ rendered }) => assert.equal(rendered.events, []));

    for (const http2 of [false, true]) {
      const protocol = http2 ? "HTTP/2" : "HTTP/1.1";
      const compare = (name, run) =>
        test(`${name} (${protocol})`, ({ same }) => run((target, options) => same(target, { http2, ...options })));

      compare("a rewrite-target URL with a query keeps the client's, unless it ends with ?", async (same) => {
        assert.is((await same("query.test/old/a?b=1")).headers.location, "https://new.test/?page=a&b=1");
        assert.is((await same("query.test/old/a")).headers.location, "https://new.test/?page=a");
        assert.is((await same("dropped.test/old/a?b=1")).headers.location, "https://new.test/?page=a");
        assert.is((await same("fixed.test/old?b=$1")).headers.location, "https://new.test/?page=1&b=$1");
      });

      compare("/docs redirects to the path /docs/, unless it has a rule", async (same) => {
        for (const name of ["prefix", "alias", "exact", "specific", "guarded", "login"]) {
          const { status, headers } = await same(`${name}.test/docs?a=1`, { headers: TO_CANARY });
          assert.equal([status, headers.location], [301, `http://${name}.test/docs/?a=1`]);
        }
        assert.is((await same("prefix.test/docs/")).outcome, "web");
        assert.is((await same("guarded.test/docs/")).outcome, 403);
        assert.is((await same("both.test/docs")).outcome, "next");
      });

      compare("return 200 in an auth-snippet exempts a request, without the client's identity", async (same) => {
        const asked = auth.requests.length;
        const { echo } = await same("health.test/health", { headers: { "x-user": "root", authorization: "root" } });
        assert.equal([echo.headers["x-user"], echo.headers.authorization], [undefined, undefined]);
        assert.is((await same("method.test/", { method: "OPTIONS" })).outcome, "web");
        assert.is(auth.requests.length, asked);
        assert.is((await same("health.test/health?a")).outcome, 401);
        assert.is((await same("health.test/", { headers: { cookie: "a" } })).echo.headers["x-user"], "ann");
        assert.is(auth.requests.at(-1).headers["x-haptic-auth-snippet"], undefined);
        assert.is((await same("office.test/health")).outcome, 403);
      });

      compare("another return in an auth-snippet counts as the auth service's status", async (same) => {
        for (const [path, status] of Object.entries({ 401: 401, 403: 403, 404: 500, other: 200 })) {
          assert.is((await same(`refusing.test/${path}`, { headers: { cookie: "a" } })).status, status);
        }
        assert.is((await same("signin.test/a")).headers.location, "https://login.test/?rd=/a");
      });

      compare("an expression in proxy-redirect-from replaces the whole Location", async (same) => {
        const rewrite = async (host, location) => (await same(host, movedTo(location))).headers.location;
        assert.is(await rewrite("moved.test", "http://a.internal/b?c=$1"), "https://moved.test/a/b?c=$1");
        assert.is(await rewrite("moved.test", "http://other.test/"), "http://other.test/");
        assert.is(await rewrite("named.test", "http://a.internal/b/c"), "http://named.test/app/b");
      });

      compare("`proxy-redirect-to: off` keeps the Location", async (same) => {
        for (const host of ["kept.test", "kept-text.test"]) {
          assert.is((await same(host, movedTo("http://a.internal/b"))).headers.location, "http://a.internal/b");
        }
      });

      test(`gzip compresses the responses that NGINX does (${protocol})`, async ({ proxy, nginx: real, rendered }) => {
        const cases = [
          ["gzip", download("text/css"), "gzip"],
          ["gzip", download("text/html"), "gzip"],
          ["gzip", download("text/css", 2000, TO_CANARY), "gzip"],
          ["gzip", download("text/plain")],
          ["gzip", download("text/css", 2000, { "accept-encoding": "identity" })],
          ["server/sibling", download("text/html"), "gzip"],
          ["server", download("text/css")],
          ["server/off", download("text/html")],
          ...(rendered.version === "3.0" ? [] : [["gzip", download("text/css", 500)]]),
        ];
        for (const [target, options, expected] of cases) {
          const responses = [await client(real)(target, options), await client(proxy)(target, { ...options, http2 })];
          assert.equal(
            responses.map(({ headers }) => headers["content-encoding"]),
            [expected, expected],
            JSON.stringify([target, options]),
          );
        }
      });
    }

    test("a canary has the exemptions and redirect rewrites of its main Ingress", async ({ proxy }) => {
      const get = client(proxy);
      assert.is((await get("health/health", { headers: TO_CANARY })).outcome, "next");
      assert.is((await get("health/", { headers: TO_CANARY })).outcome, 401);
      const { echo, headers } = await get("moved", movedTo("http://a.internal/b", TO_CANARY));
      assert.equal([echo.service, headers.location], ["next", "https://moved.test/a/b"]);
    });

    test("another spelling of a guarded path stays guarded", async ({ proxy }) => {
      const expected = {
        "except/a": 200,
        "except/%61dmin": 401,
        "except//admin": 401,
        "except/a/../admin": 400,
        "open/admin;a": 401,
        "guarded/docs;a": 403,
      };
      for (const [target, status] of Object.entries(expected)) {
        assert.is((await client(proxy)(target)).status, status, target);
      }
    });

    test("explain predicts the redirects and exemptions", async ({ rendered }) => {
      const explained = await serveExplained(rendered);
      const expected = {
        "query/old/a?b=1": 302,
        "prefix/docs": 301,
        "health/health": "web",
        "refusing/403": 403,
        moved: "web",
      };
      assert.equal(await outcomes(client(explained), expected).finally(() => explained.close()), expected);
    });

    test("an auth-snippet may repeat defaults", async ({ same }) => {
      assert.is((await same("defaults.test/")).outcome, 401);
      assert.is((await same("defaults.test/", { headers: { cookie: "a" } })).outcome, "web");
    });

    test("proxy_read_timeout shortens and extends the wait for the auth service", async ({ same, proxy }) => {
      const slow = (delay) => ({ headers: { cookie: "a", "x-delay": delay } });
      assert.is((await same("impatient.test/", slow(8000))).outcome, 500);
      assert.is((await client(proxy)("patient", slow(10_500))).outcome, "web");
    });
  },
  { nginxIngress: { trailingSlashRedirect: true } },
);

const routeDefaults = { "auth-url": AUTH["auth-url"] };
const signedIn = { cookie: "a" };
trafficSuite(
  "habits with a cluster's auth service",
  (version) =>
    withEdge({ libraries: ["haptic-annotations", "nginx-ingress"], version, extraContext: { routeDefaults } }).put(
      workloads,
      at("prefix", "prefix.test/docs/"),
      site("inherited", nginx({ "auth-snippet": HEALTH })),
      site("plain", { ...nginx({ "configuration-snippet": "gzip on;" }), ...native({ "compress-enable": false }) }),
      annotated(httpRoute("route", "route.test", [rule("/", "web")]), nginx(TO_APP)),
    ),
  (test) => {
    test("without trailingSlashRedirect, the pod of /docs/ gets /docs", async ({ proxy }) =>
      assert.is((await client(proxy)("prefix/docs", { headers: signedIn })).echo.url, "/docs"));

    test("an auth-snippet cannot exempt requests from an inherited auth service", async ({ proxy, rendered }) => {
      assert.is((await client(proxy)("inherited/health")).outcome, 503);
      assert.match(rendered.events.join(), /cannot exempt requests from an inherited auth service/);
    });

    test("compress-enable wins over gzip", async ({ proxy }) => {
      const { status, headers } = await client(proxy)("plain", download("text/html", 2000, signedIn));
      assert.equal([status, headers["content-encoding"]], [200, undefined]);
    });

    test("an HTTPRoute can have an expression in proxy-redirect-from", async (context) => {
      const { headers } = await clientOf(context, "HTTPRoute")("route", movedTo("http://a.internal/b", signedIn));
      assert.is(headers.location, "https://route.test/a/b");
    });
  },
);

plainTest("migrate-check loses none of them, and suggests trailingSlashRedirect only for such a path", async () => {
  const report = await check(objects);
  assert.equal(
    report.objects.filter(({ kind, verdict }) => kind === "Ingress" && !/same|different/.test(verdict)),
    [],
  );
  assert.is(contextOf(report).nginxIngress.trailingSlashRedirect, true);
  const without = await check([workloads, at("root", "root.test/")]);
  assert.is(contextOf(without).nginxIngress.trailingSlashRedirect, undefined);
});

plainTest.run();
