// runner: tier fast
import { once } from "node:events";
import { connect } from "node:http2";
import { json } from "node:stream/consumers";
import * as assert from "uvu/assert";
import { scaled } from "../../support/time-factor.ts";
import { ingress, reasons, service, startBackend, trafficSuite, workload } from "../harness/index.ts";
import {
  allDialects,
  configMap,
  haproxyIngress,
  haproxytech,
  native,
  nginx,
  onBothSchemes,
  repeat,
  site,
  withTls,
} from "./fixtures.ts";

const web = await startBackend("web", {
  handle({ headers }, response) {
    response.statusCode = Number(headers["x-status"] ?? 200);
    response.setHeader("set-cookie", ["a=1; Domain=.internal; path=/app/x", "b=2"]);
    response.setHeader("location", "http://internal/next").setHeader("x-powered-by", "test");
  },
});
const other = await startBackend("other");
const shadow = await startBackend("shadow");
const AWKWARD = String.raw`a "b" 'c' # \n %[src] $` + "{HOME}; x,y:z!|+%41";
const path = (name, route, annotations, backend = "web") => ingress(name, { [route]: backend }, {}, annotations);
const canary = (name, annotations, backend = "other") =>
  path(`${name}-canary`, `${name}.test/`, nginx({ canary: true, ...annotations }), backend);

const objects = [
  [web, other, shadow].map((backend) => workload(backend)),
  service("empty"),
  configMap("headers", { "X-Map": "1" }),
  path("rest", "paths.test/rest(/|$)(.*)", nginx({ "rewrite-target": "/$2", "x-forwarded-prefix": "/rest$1" })),
  path("files", "paths.test/files(.*)", nginx({ "rewrite-target": "/public/$1?from=files" })),
  path("broken", "paths.test/broken/(", nginx({ "use-regex": true })),
  path("same", "paths.test/same", nginx({ "rewrite-target": "/same" })),
  path("moved", "paths.test/moved/(.*)", nginx({ "rewrite-target": "https://new.test/$1" })),
  path("catch-all", "~catch.test/(.*)", nginx({ "use-regex": true, "server-alias": "caught.test" })),
  path("lookahead", "~paths.test/v/(?!old)", nginx({ "use-regex": true })),
  path("prefix", "~paths.test/abc", haproxyIngress({ "rewrite-target": "/", "path-type": "begin" })),
  path("tech", "paths.test/tech", haproxytech({ "path-rewrite": "/tech/(.*) /\\1\n(.*) /v2\\1" })),
  path("app", "app.test/app", nginx({ "app-root": "/app" })),
  path(
    "rest-of-host",
    "partial.test/app",
    haproxyIngress({ "default-backend-redirect": "https://home.test", "redirect-from": "old.test" }),
  ),
  canary("split", {
    "canary-by-header": "X-Canary",
    "canary-by-cookie": "beta",
    "canary-weight": 500,
    "canary-weight-total": 1000,
  }),
  canary("pattern", { "canary-by-header": "X-Canary", "canary-by-header-pattern": "^eu-" }),
  canary("sticky", { "canary-weight": 50 }),
  canary("unready", { "canary-weight": 100 }, "empty"),
  canary("orphan", { "canary-weight": 100 }),
  path("tenant/canary", "unready.test/", nginx({ canary: true, "canary-weight": 100 })),
  Object.entries({
    split: {},
    unready: {},
    pattern: nginx({ "denylist-source-range": "127.0.1.9" }),
    sticky: nginx({ affinity: "cookie" }),
    "no-canary": nginx({ canary: false, "canary-weight": 0 }),
    permanent: nginx({ "permanent-redirect": "https://new.test$request_uri", "from-to-www-redirect": true }),
    temporal: nginx({ "temporal-redirect": "https://new.test/", "temporal-redirect-code": 307 }),
    "to-host": haproxytech({ "request-redirect": "new.test:8" }),
    forced: nginx({ "force-ssl-redirect": true, "hsts-max-age": 60, "hsts-preload": true }),
    port: haproxytech({ "ssl-redirect": true, "ssl-redirect-port": 8443 }),
    "no-tls": nginx({ "ssl-redirect": true }),
    fixed: native({
      "fixed-response": true,
      "fixed-response-code": 410,
      "fixed-response-body": AWKWARD,
      "fixed-response-content-type": "text/x",
    }),
    headers: native({
      "request-set-header": `X-In ${AWKWARD}`,
      "response-set-header": `X-Out: ${AWKWARD}`,
      forwardfor: "update",
      "request-id": true,
      "request-capture": "hdr(X-Trace)\nmethod",
      "request-capture-len": 7,
    }),
    proxy: nginx({
      "upstream-vhost": "$service_name.$namespace:$service_port",
      "custom-headers": "headers",
      "connection-proxy-header": "close",
      "proxy-cookie-domain": "internal proxy.test",
      "proxy-cookie-path": "/app/ /",
      "proxy-redirect-from": "http://internal/",
      "proxy-redirect-to": "https://$host/",
      "configuration-snippet": `# comment\nmore_set_headers "X-Policy: a 'self'; b";\nmore_clear_headers X-Powered-By; proxy_set_header X-Arg $arg_q;`,
    }),
    cors: nginx({
      "enable-cors": true,
      "cors-allow-origin": "https://*.ok.test, https://b.test",
      "cors-allow-methods": "PUT",
    }),
    "cors-any": nginx({ "enable-cors": true }),
    "cors-regex": haproxytech({
      "cors-enable": true,
      "cors-allow-origin": String.raw`https://\w+\.ok\.test`,
      "cors-max-age": "1m",
    }),
    alias: native({
      "host-alias": "second.test, taken.test",
      "host-alias-regex": String.raw`^pr-\d+\.test$`,
      "denylist-source-range": "127.0.1.9",
    }),
    mirror: nginx({ "mirror-target": "http://shadow.default.svc/copy$request_uri", "mirror-host": "copy.test" }),
    errors: nginx({
      "custom-http-errors": "403,404",
      "default-backend": "other",
      "denylist-source-range": "127.0.1.9",
    }),
  }).map(([name, annotations]) => site(name, annotations)),
  site("opt-out", nginx({ "ssl-redirect": false }), "web", withTls),
  site("not-forced", nginx({ "force-ssl-redirect": false }), "web", withTls),
  site("fallback", nginx({ "default-backend": "other" }), "empty"),
  site("outage", nginx({ "default-backend": "other", "custom-http-errors": "503" }), "empty"),
  ingress("siblings", { "paths.test/": "other", "catch.test/admin": "other", "taken.test/": "other" }),
];

trafficSuite(
  "traffic annotations",
  (version) => allDialects({ version, extraContext: { sslRedirect: { enabled: true } } }).put(...objects),
  (test) => {
    const both = onBothSchemes(test);
    /** Compares `SERVICE URL`, or `STATUS LOCATION` for HAProxy's own responses. */
    async function assertResults(get, expected) {
      const actual = {};
      for (const target of Object.keys(expected)) {
        const { outcome, echo, headers } = await get(target);
        actual[target] = `${outcome} ${echo?.url ?? headers.location ?? ""}`.trim();
      }
      assert.equal(actual, expected);
    }

    both("an Ingress's regex paths and rewrites do not affect other Ingresses on the same host", async (get) => {
      await assertResults(get, {
        "paths/rest": "web /",
        "paths/REST/a%20b?c=d": "web /a%20b?c=d",
        "paths/restore": "other /restore",
        "paths/files.txt?a": "web /public/.txt?from=files&a",
        "paths/files../x": "400",
        "paths/broken/x": "503",
        "paths/same/x": "web /same/x",
        "paths/moved/a?b": "302 https://new.test/a?b",
        "paths/v/new": "web /v/new",
        "paths/v/old": "other /v/old",
        "paths/abc/x": "web /x",
        "paths/ABCx": "web /x",
        "paths/tech/x": "web /v2/x",
        "catch/admin/x": "other /admin/x",
        "caught/admin": "web /admin",
        "catch/Admin": "web /Admin",
      });
      assert.is((await get("paths/rest/a")).echo.headers["x-forwarded-prefix"], "/rest/");
    });

    test("a path rewrite applies to an HTTP/2 request and keeps its query and host", async ({ proxy }) => {
      const session = connect(`https://${proxy.address}:8443`, { rejectUnauthorized: false, servername: "paths.test" });
      const echo = await json(session.request({ ":authority": "paths.test", ":path": "/rest/a?b" })).finally(() =>
        session.close(),
      );
      assert.equal([echo.url, echo.headers.host], ["/a?b", "paths.test"]);
    });

    both(
      "redirect annotations set the status and Location, and the HSTS header is sent only over HTTPS",
      async (get, { scheme }) => {
        const plain = (result) => (scheme === "http" ? result : "web /");
        await assertResults(get, {
          "permanent/a?b": "301 https://new.test/a?b",
          "www.permanent/a": `308 ${scheme}://permanent.test/a`,
          "temporal/a": "307 https://new.test/",
          "to-host/a": `302 ${scheme}://new.test:8/a`,
          app: "302 /app",
          "app/x": "404",
          "partial/x": "302 https://home.test",
          "old/a": `302 ${scheme}://partial.test/a`,
          forced: plain("308 https://forced.test/"),
          port: plain("302 https://port.test:8443/"),
          "not-forced": plain("308 https://not-forced.test/"),
          "no-tls": "web /",
          "opt-out": "web /",
        });
        assert.is(
          (await get("forced")).headers["strict-transport-security"],
          scheme === "https" ? "max-age=60; preload" : undefined,
        );
      },
    );

    both(
      "special characters in annotated header values and fixed response bodies are sent unchanged",
      async (get, { proxy, scheme }) => {
        const { echo, headers } = await get("headers", {
          from: "127.0.1.1",
          headers: { "x-forwarded-for": "192.0.2.1", "x-request-id": "own", "x-trace": `${scheme}-trace` },
        });
        assert.equal(
          [echo.headers["x-in"], headers["x-out"], echo.headers["x-forwarded-for"]],
          [AWKWARD, AWKWARD, "192.0.2.1, 127.0.1.1"],
        );
        assert.match(echo.headers["x-request-id"], /^[\da-f]{32}$/);
        await proxy.logLine(`"${`${scheme}-trace`.slice(0, 7)}|GET"`);
        const fixed = await get("fixed");
        assert.equal([fixed.status, fixed.body, fixed.headers["content-type"]], [410, AWKWARD, "text/x"]);
      },
    );

    both("NGINX annotations expand variables in request headers, and rewrite Location and Set-Cookie", async (get) => {
      const { echo, headers } = await get("proxy/?q=$host%0a");
      assert.equal(
        [echo.headers.host, echo.headers["x-arg"], echo.headers.connection],
        ["web.default:80", "$host%0a", "close"],
      );
      assert.equal(
        [headers["x-map"], headers["x-policy"], headers["x-powered-by"], headers.location],
        ["1", "a 'self'; b", undefined, "https://proxy.test/next"],
      );
      assert.equal(headers["set-cookie"], ["a=1; Domain=proxy.test; path=/x", "b=2"]);
    });

    both("CORS grants credentials only to listed origins", async (get) => {
      const grants = async (name, origin) => {
        const { headers } = await get(name, {
          method: "OPTIONS",
          headers: { origin, "access-control-request-method": "PUT" },
        });
        return ["allow-origin", "allow-credentials", "max-age"].flatMap(
          (each) => headers[`access-control-${each}`] ?? [],
        );
      };
      assert.equal(await grants("cors", "https://a.ok.test"), ["https://a.ok.test", "true", "1728000"]);
      assert.equal(await grants("cors-any", "https://x.test"), ["*", "true", "1728000"]);
      assert.equal(await grants("cors-regex", "https://a.ok.test"), ["https://a.ok.test", "60"]);
      for (const name of ["cors", "cors-regex"]) assert.equal(await grants(name, "https://a.ok.test.x.test"), []);
    });

    both(
      "an Ingress's client IP restriction also applies to the extra hostnames in its host alias annotation",
      async (get) => {
        await assertResults(get, { second: "web /", "pr-7": "web /", "pr-x": "404", taken: "other /" });
        for (const name of ["second", "pr-7"]) assert.is((await get(name, { from: "127.0.1.9" })).status, 403);
      },
    );

    both(
      "canary annotations route a request by header first, then by cookie, then by weight",
      async (get, { rendered }) => {
        const seen = async (name, headers, count = 8) =>
          [...new Set(await repeat(count, () => get(name, { headers })))].sort().join();
        assert.is(await seen("split", { "x-canary": "never", cookie: "beta=always" }), "web");
        assert.is(await seen("split", { "x-canary": "x", cookie: "beta=always" }), "other");
        assert.is(await seen("split", {}, 30), "other,web");
        assert.is(await seen("pattern", { "x-canary": "eu-1" }), "other");
        assert.is(await seen("pattern", { "x-canary": "always" }), "web");
        assert.is((await get("pattern", { from: "127.0.1.9", headers: { "x-canary": "eu-1" } })).status, 403);
        const first = await get("sticky");
        assert.is(
          await seen("sticky", { cookie: first.headers["set-cookie"].map((each) => each.split(";")[0]).join("; ") }),
          first.outcome,
        );
        await assertResults(get, { unready: "web /", orphan: "404", "no-canary": "web /" });
        assert.equal(reasons(rendered, "Ingress default/orphan-canary"), ["CanaryUnused"]);
        assert.ok(reasons(rendered, "Ingress tenant/canary").includes("CanaryUnused"));
        assert.equal(reasons(rendered, "Ingress default/split-canary"), []);
      },
    );

    both("a mirror target receives a copy of the request while the main backend answers the client", async (get) => {
      const copied = once(shadow.server, "request", { signal: AbortSignal.timeout(scaled(20_000)) });
      assert.is((await get("mirror/a?b", { method: "POST", body: "x" })).outcome, "web");
      const [{ url, headers }] = await copied;
      assert.equal([url, headers.host, headers["content-length"]], ["/copy/a?b", "copy.test", "1"]);
    });

    both(
      "an Ingress's default backend serves the error page for the HTTP statuses that are configured as custom errors",
      async (get) => {
        const page = async (...request) => {
          const { status, outcome, echo, headers } = await get(...request);
          assert.is(headers["content-type"], "application/json");
          return [status, outcome, echo.headers["x-code"]];
        };
        assert.equal(await page("errors", { headers: { "x-status": 404 } }), [404, "other", "404"]);
        assert.equal(await page("errors", { headers: { "x-status": 500 } }), [500, "web", undefined]);
        assert.equal(await page("errors", { from: "127.0.1.9" }), [403, "other", "403"]);
        assert.equal(await page("outage"), [503, "other", "503"]);
        assert.equal(await page("fallback"), [200, "other", "503"]);
      },
    );

    test("HAProxy logs no Lua error while it serves routes with rewrite, header, CORS and canary annotations", ({
      proxy,
    }) => assert.equal(proxy.stderr().match(/.*Lua.*/g), null));
  },
);
