// runner: tier fast
import { once } from "node:events";
import { request } from "node:http";
import { connect } from "node:http2";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { scaled } from "../../support/time-factor.ts";
import { ingress, issue, secret, service, startBackend, explainedSuite, workload } from "../harness/index.ts";
import {
  backendRef,
  filter,
  gateway,
  listener,
  podPort,
  route,
  routeProblems,
  rule,
  withGatewayClass,
} from "./objects.ts";

const LITERAL = String.raw`%REQ(Id) %[src] "a" 'b' \n # ${"$"}{HOME} a+b;c,d:e`;
const LONG_HOST = `${`${"a".repeat(61)}.`.repeat(4)}test`;

const [a, b, c, shadow] = await Promise.all(["a", "b", "c", "shadow"].map((name) => startBackend(name)));
const grpc = await startBackend("grpc", { h2c: true });
// Takes one behaviour from the queue for each request.
const script: (number | "hang" | "reset")[] = [];
const flaky = await startBackend("flaky", {
  handle(_, response) {
    const next = script.shift() ?? 200;
    if (next === "hang") return once(response, "close");
    return next === "reset" ? response.destroy() : (response.statusCode = next);
  },
});

const on = (host: string, rules: object[], name = host) => route(name, rules, { hostnames: [host] });
const filtered = (path: string, ...filters: object[]) => rule(path, "a", { filters });
const setHeader = (value: string, name = "x-set") => filter("RequestHeaderModifier", { set: [{ name, value }] });
const prefix = (replacePrefixMatch: string) => ({ path: { type: "ReplacePrefixMatch", replacePrefixMatch } });
const mirror = (name: string, more = {}) => filter("RequestMirror", { backendRef: backendRef(name), ...more });
const headers = [{ name: "Version", value: "two" }];

const objects = [
  [a, b, c, shadow, grpc, flaky].map((backend) => workload(backend)),
  service("empty"),
  secret("default-certificate", await issue(["default.test"])),
  ingress("shop", { "shop.test/": "c" }),
  gateway("edge", [
    listener("http", "HTTP", 80, { allowedRoutes: { namespaces: { from: "All" } } }),
    listener("isolated", "HTTP", 80, {
      hostname: "*.isolated.wild.test",
      allowedRoutes: { kinds: [{ kind: "GRPCRoute" }] },
    }),
    listener("alternative", "HTTP", 8080),
  ]),
  gateway("other", [listener("http", "HTTP", 80)]),
  route("other", [rule("/", "b")], { parentRefs: [{ name: "other" }] }),
  on("shop.test", [rule("/", "a"), rule("/missing", "absent"), rule("/empty", "empty")]),
  on(
    "shop.test",
    [rule("/admin", "b"), rule({ path: { type: "Exact", value: "/admin/x" } }, "c"), rule("/", "c")],
    "admin",
  ),
  on("*.wild.test", [rule("/", "a")], "wide"),
  on("*.deep.wild.test", [rule("/deep", "b")], "deep"),
  on(LONG_HOST, [rule("/", "a")]),
  on("match.test", [rule("/", "a"), rule({ queryParams: [{ name: "q", value: "a b" }] }, "c"), rule("/path", "a")]),
  on(
    "match.test",
    [
      rule({ headers }, "b"),
      rule({ method: "PUT" }, "c"),
      rule({ path: { value: "/path/only" }, headers: [{ name: "x", value: LITERAL }] }, "c"),
      rule({ path: { type: "RegularExpression", value: String.raw`/path/\d+` } }, "b"),
    ],
    "newer",
  ),
  on("filter.test", [
    filtered(
      "/headers",
      setHeader(LITERAL),
      filter("ResponseHeaderModifier", { add: [{ name: "x-out", value: LITERAL }], remove: ["Date"] }),
    ),
    filtered("/host", filter("RequestHeaderModifier", { add: [{ name: "Host", value: "inner.test" }] })),
    filtered("/strip", filter("URLRewrite", { hostname: "inner.test", ...prefix("/") })),
    filtered("/literal", filter("URLRewrite", prefix("/%[src] #$1"))),
    filtered("/moved", filter("RequestRedirect", prefix("/new/"))),
    filtered("/elsewhere", filter("RequestRedirect", { hostname: "new.test" })),
    filtered("/secure", filter("RequestRedirect", { scheme: "https", statusCode: 308 })),
    filtered(
      "/cors",
      filter("URLRewrite", prefix("/")),
      filter("CORS", { allowOrigins: ["https://*.app.test"], allowMethods: ["*"] }),
    ),
    filtered("/mirror", mirror("shadow"), mirror("empty"), mirror("shadow", { percent: 0 })),
    rule("/split", "a", {
      backendRefs: [
        backendRef("a", { filters: [setHeader(LITERAL)] }),
        backendRef("b"),
        backendRef("c", { weight: 0 }),
        backendRef("absent"),
      ],
    }),
  ]),
  on("invalid.test", [
    rule("/", "a"),
    filtered("/newline", setHeader("a\r\nx-injected: 1")),
    filtered("/framing", setHeader("0", "Content-Length")),
    filtered("/auth", filter("ExternalAuth", {})),
    filtered("/large", setHeader("%".repeat(4096))),
    rule({ path: { type: "RegularExpression", value: "/(" } }, "b"),
    rule("/line\nbreak", "b"),
  ]),
  on("retry.test", [
    rule("/", "flaky", { retry: { codes: [500], attempts: 2 }, timeouts: { backendRequest: "500ms" } }),
    rule("/deadline", "flaky", { retry: { attempts: 50 }, timeouts: { request: "150ms", backendRequest: "100ms" } }),
  ]),
  route(
    "grpc",
    [
      rule({ method: { service: "shop.Cart" } }, "grpc"),
      rule({ method: { service: "shop.Copy" } }, "grpc", { filters: [mirror("grpc")] }),
      rule({ method: { method: "Get" } }, "grpc", {
        backendRefs: [backendRef("grpc", { filters: [setHeader("get")] })],
      }),
    ],
    { hostnames: ["grpc.test"] },
    "GRPCRoute",
  ),
];

function get({ proxy, rendered }, target: string, options = {}) {
  const slash = target.indexOf("/");
  return proxy.request({
    host: target.slice(0, slash),
    path: target.slice(slash),
    port: podPort(rendered),
    ...options,
  });
}

async function assertOutcomes(site, expected: Record<string, string | number>, options = {}) {
  const outcomes = Object.keys(expected).map(async (target) => [target, (await get(site, target, options)).outcome]);
  assert.equal(Object.fromEntries(await Promise.all(outcomes)), expected);
}

explainedSuite(
  "HTTP routes",
  (version) => withGatewayClass({ version, extraContext: { trustedProxies: ["127.0.0.9"] } }).put(...objects),
  (test) => {
    test("among HTTPRoutes of one host, an exact path wins, then the longest prefix, then the oldest route", (site) =>
      assertOutcomes(site, {
        "shop.test/": "a",
        "shop.test/admin": "b",
        "shop.test/adminx": "a",
        "shop.test/admin/x": "c",
        "shop.test/admin/x/": "b",
        "none.test/": 404,
        [`${LONG_HOST}/`]: "a",
      }));

    test("a port in the Host header is ignored for route matching, but is forwarded to the backend", async (site) => {
      assert.is((await get(site, "Shop.test:8082/")).echo.headers.host, "Shop.test:8082");
    });

    test("two Gateways and an Ingress serve the same host independently", async (site) => {
      await assertOutcomes(site, { "shop.test/": "b" }, { port: podPort(site.rendered, 80, "other") });
      await assertOutcomes(site, { "shop.test/": "c" }, { port: 8080 });
    });

    test("a request that matches no path of the most specific wildcard hostname falls back to an HTTPRoute with a wider wildcard", (site) =>
      assertOutcomes(site, {
        "x.y.deep.wild.test/deep": "b",
        "x.deep.wild.test/": "a",
        "wild.test/": 404,
        "x.isolated.wild.test/": 404,
      }));

    test("HTTPRoute match precedence is path, then method, then headers, then query parameters", async (site) => {
      const two = { headers: { version: "two" } };
      await assertOutcomes(site, { "match.test/": "a", "match.test/?q=a%20b": "c", "match.test/?q=x&q=a+b": "a" });
      await assertOutcomes(site, { "match.test/?q=a+b": "b", "match.test/path/only": "a" }, two);
      await assertOutcomes(site, { "match.test/": "c", "match.test/path": "a" }, { ...two, method: "PUT" });
      await assertOutcomes(site, { "match.test/path/only/x": "c" }, { headers: { x: LITERAL } });
      await assertOutcomes(site, { "match.test/path/12": "b", "match.test/path/12x": "a" });
    });

    test("an HTTPRoute returns 500 if its Service is missing, and 503 if the Service has no endpoints", (site) =>
      assertOutcomes(site, { "shop.test/missing": 500, "shop.test/empty": 503 }));

    test("HAProxy syntax in a filter's header value or rewritten path is not interpreted", async (site) => {
      const response = await get(site, "filter.test/headers", { headers: { "x-set": "old" } });
      assert.equal(
        [response.echo.headers["x-set"], response.headers["x-out"], response.headers.date],
        [LITERAL, LITERAL, undefined],
      );
      assert.is((await get(site, "filter.test/literal/x")).echo.url, "/%[src]%20%23$1/x");
    });

    test("rewrites and redirects keep the rest of the path, the query and the listener's port", async (site) => {
      const { echo } = await get(site, "filter.test/strip?q=1");
      assert.equal([echo.headers.host, echo.url], ["inner.test", "/?q=1"]);
      const port = podPort(site.rendered, 8080);
      assert.is(
        (await get(site, "filter.test/moved/x?q=1", { port })).headers.location,
        "http://filter.test:8080/new/x?q=1",
      );
      const secure = await get(site, "filter.test/secure", { port });
      assert.equal([secure.status, secure.headers.location], [308, "https://filter.test/secure"]);
    });

    test("a CORS preflight is answered despite a rewrite, and only listed origins are allowed", async (site) => {
      for (const [origin, allowed] of [
        ["https://a.b.app.test", "PUT"],
        ["https://aapp.test"],
        ["https://a.app.test.other.test"],
      ]) {
        const response = await get(site, "filter.test/cors", {
          method: "OPTIONS",
          headers: { origin, "access-control-request-method": "PUT" },
        });
        assert.equal([response.status, response.headers["access-control-allow-methods"]], [204, allowed]);
      }
    });

    test("a filter that adds a Host header replaces the Host header that the client sent", async (site) => {
      assert.is((await get(site, "filter.test/host")).echo.headers.host, "inner.test");
    });

    test("with a RequestMirror filter, a request with a 100 kB body reaches its backend but is not mirrored", async (site) => {
      const before = shadow.requests.length;
      for (const body of ["x".repeat(100_000), "small"]) {
        assert.is((await get(site, "filter.test/mirror", { method: "PATCH", body })).echo.body, body);
      }
      for (let i = 0; i < scaled(1000) && shadow.requests.length === before; i++) await sleep(10);
      assert.equal(
        shadow.requests.slice(before).map(({ method, body }) => `${method} ${body}`),
        ["PATCH small"],
      );
      assert.not.match(routeProblems(site.rendered, "filter.test"), "Accepted");
    });

    test("a request body without Content-Length is mirrored only if it is small and arrives promptly", async ({
      proxy,
      rendered,
    }) => {
      const before = shadow.requests.length;
      const port = podPort(rendered);
      const post = (more = {}) => {
        const chunked = { host: "filter.test", "transfer-encoding": "chunked", ...more };
        return request({ host: proxy.address, port, method: "POST", path: "/mirror", headers: chunked, agent: false });
      };
      const bodyOf = async (sent) => JSON.parse(await text((await once(sent, "response"))[0])).body;

      const large = "x".repeat(100_000);
      assert.is(await bodyOf(post().end(large)), large);
      const open = post();
      open.write("still ");
      await once(a.server, "request");
      assert.is(await bodyOf(open.end("open")), "still open");

      assert.is(await bodyOf(post().end("chunked")), "chunked");
      const expecting = post({ expect: "100-continue" });
      assert.is(await bodyOf(expecting.on("continue", () => expecting.end("expected"))), "expected");
      const session = connect(`http://${proxy.address}:${port}`);
      const stream = session.request({ ":method": "POST", ":authority": "filter.test", ":path": "/mirror" });
      await text(stream.end("frames")).finally(() => session.destroy());

      await until("three copies", () => shadow.requests.length >= before + 3);
      const copies = shadow.requests.slice(before).map(({ body }) => body);
      assert.equal(copies.sort(), ["chunked", "expected", "frames"]);
    });

    test("a redirect's Location omits the listener's port if a trusted proxy in front has terminated TLS", async (site) => {
      const location = async (from, scheme) => {
        const options = { from, port: podPort(site.rendered, 8080), headers: { "x-forwarded-proto": scheme } };
        return (await get(site, "filter.test/elsewhere", options)).headers.location;
      };
      assert.is(await location("127.0.0.9", "https"), "https://new.test/elsewhere");
      assert.is(await location("127.0.0.9", "http"), "http://new.test:8080/elsewhere");
      assert.is(await location("127.0.0.8", "https"), "http://new.test:8080/elsewhere");
    });

    test("in a weighted traffic split, a backendRef's header filter applies only to the requests sent to that backendRef", async (site) => {
      const responses = await Promise.all(Array.from({ length: 60 }, () => get(site, "filter.test/split")));
      const seen = new Set(responses.map(({ outcome, echo }) => `${outcome} ${echo?.headers["x-set"] ?? "-"}`));
      assert.equal(seen, new Set([`a ${LITERAL}`, "b -", "500 -"]));
    });

    test("invalid rules of an HTTPRoute return 500 and set PartiallyInvalid, while its valid rules are served", async (site) => {
      await assertOutcomes(site, {
        "invalid.test/": "a",
        "invalid.test/newline": 500,
        "invalid.test/framing": 500,
        "invalid.test/auth": 500,
        "invalid.test/large": "a",
      });
      assert.is(routeProblems(site.rendered, "invalid.test"), "PartiallyInvalid=True/UnsupportedValue");
    });

    test("an HTTPRoute with retries resends a request after a status in retry.codes, a connection reset or a backend timeout", async (site) => {
      const status = async (path: string, ...steps: typeof script) => {
        script.splice(0, Infinity, ...steps);
        return (await get(site, `retry.test${path}`)).status;
      };
      assert.is(await status("/", 500, 500), 200);
      assert.is(await status("/", 500, 500, 500), 500);
      assert.is(await status("/", 503), 503);
      assert.is(await status("/", "reset"), 200);
      assert.is(await status("/", "hang"), 200);
      assert.is(await status("/deadline", "hang", "hang", "hang", "hang"), 504);
    });

    test("a GRPCRoute's service match takes precedence over a method match, and backendRef filters apply", async ({
      proxy,
      rendered,
    }) => {
      const session = connect(`http://${proxy.address}:${podPort(rendered)}`);
      const call = async (path: string) =>
        JSON.parse(await text(session.request({ ":method": "POST", ":authority": "grpc.test", ":path": path }).end()))
          .headers["x-set"];
      const marks = await Promise.all([call("/shop.Cart/Get"), call("/shop.Stock/Get")]).finally(() =>
        session.destroy(),
      );
      assert.equal(marks, [undefined, "get"]);
    });

    test("a unary gRPC call is mirrored with its message", async ({ proxy, rendered }) => {
      const before = grpc.requests.length;
      const message = "\0\0\0\0\x02hi";
      const session = connect(`http://${proxy.address}:${podPort(rendered)}`);
      const head = {
        ":method": "POST",
        ":authority": "grpc.test",
        ":path": "/shop.Copy/Put",
        "content-type": "application/grpc",
      };
      await text(session.request(head).end(message)).finally(() => session.destroy());
      for (let i = 0; i < scaled(1000) && grpc.requests.length < before + 2; i++) await sleep(10);
      assert.equal(
        grpc.requests.slice(before).map(({ body }) => body),
        [message, message],
      );
    });

    test("HAProxy logs no Lua error while it serves HTTPRoutes and GRPCRoutes", ({ proxy }) =>
      assert.not.match(proxy.stderr(), /lua/i));
  },
);
