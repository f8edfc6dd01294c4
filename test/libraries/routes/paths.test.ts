/** Which route gets a request, and which path its pod sees. */
import { connect } from "node:http2";
import { json } from "node:stream/consumers";
import * as assert from "uvu/assert";
import { closedFormOf } from "../../../src/engine/stores/index.ts";
import { haproxyIngress, haproxytech, native, nginx, repeat } from "../annotations/fixtures.ts";
import { filter, podPort, route, routeProblems, rule } from "../gateway/objects.ts";
import { ingress, issue, reasons, secret, startBackend, explainedSuite, workload } from "../harness/index.ts";
import { clientOf, httpRoute, onBothApis, outcomes, site, withEdge } from "./site.ts";

const backends = await Promise.all(["web", "api", "old/web", "new/web"].map((name) => startBackend(name)));
const grpc = await startBackend("grpc", { h2c: true });
const CLOSED = { "allowlist-source-range": "10.0.0.0/8" };
const regex = (id, target, annotations = {}) =>
  ingress(id, { [`~${target}`]: "web" }, {}, native({ "path-type": "regex", ...annotations }));
const specific = (name, path, annotations) => ingress(name, { [`~${name}.test${path}`]: "web" }, {}, annotations);
const expression = (value) => ({ path: { type: "RegularExpression", value } });
const rewrite = filter("URLRewrite", { path: { type: "ReplacePrefixMatch", replacePrefixMatch: "/" } });

const shadow = await startBackend("shadow");
const mirror = (share) => filter("RequestMirror", { backendRef: { name: "shadow", port: 80 }, ...share });

const objects = [
  [...backends, grpc, shadow].map((backend) => workload(backend)),
  site("open", {}, "shop.test/"),
  ["/admin", "/@team", "/%3Aid", "/café"].map((path, i) => site(`guarded${i}`, CLOSED, `shop.test${path}`)),
  site("plain", {}, "shop.test/docs", "api"),

  ingress("old/root", { "shared.test/": "web", "/open": "web" }),
  regex("old/first", "first.test/(.*)"),
  regex("new/everything", "shared.test/.*"),
  regex("new/padded", "shared.test/padding-that-is-longer|/.*"),
  regex("new/own", "shared.test/own(/|$)(.*)"),
  regex("new/second", "first.test/(.*)(padding)?"),
  ingress("new/root", { "first.test/": "web" }),
  ingress(
    "new/alias",
    { "alias.test/open": "web", "alias.test/mine": "web" },
    {},
    native({ "host-alias-regex": ".*" }),
  ),

  specific("optional", "/api(/v1)?/(.*)", nginx({ "rewrite-target": "/$2" })),
  specific("groups", "/(.+)", haproxyIngress({ "path-type": "regex", "rewrite-target": String.raw`/v1/\1` })),
  specific("string", "/api", haproxytech({ "set-host": "inner" })),
  specific("prefix", "/img", haproxyIngress({ "rewrite-target": "/" })),
  specific("deeper", "/img", haproxyIngress({ "rewrite-target": "/static" })),
  httpRoute("prefix", "prefix.test", [rule("/img", "web", { filters: [rewrite] })]),
  regex("class", String.raw`class.test/f/[\w-.]+$`),
  httpRoute("class", "class.test", [rule(expression(String.raw`/f/[\w-.]+`), "web")]),
  httpRoute("pcre", "pcre.test", [rule(expression("/a{,2}"), "web")]),

  closedFormOf(regex("rejected", "shop.test/rejected/[0-9]+", { "host-alias": "rejected.test", ...CLOSED })),
  regex("broken", "shop.test/(broken", {}),
  regex("misspelled", "shop.test/misspelled/.*", { ...CLOSED, "path-type": "regexp" }),
  ingress("literal", { "shop.test/literal/.*": "web" }, {}, native({ ...CLOSED, "path-type": "regex" })),
  site("half-open", {}, "half.test/"),
  regex("half-guarded", "half.test/(admin", CLOSED),

  httpRoute("fields", "fields.test", [
    rule("/full", "web", {
      filters: [filter("URLRewrite", { path: { type: "ReplaceFullPath", replaceFullPath: "/x" } })],
    }),
    rule("/cors", "web", {
      filters: [filter("CORS", { allowOrigins: ["https://a.test"], allowCredentials: true, exposeHeaders: ["X-A"] })],
    }),
    rule("/never", "web", { filters: [mirror({ percent: 0 })] }),
    rule("/half", "web", { filters: [mirror({ fraction: { numerator: 1, denominator: 2 } })] }),
    rule("/secure", "web", { filters: [filter("RequestRedirect", { scheme: "https", statusCode: 301 })] }),
  ]),

  httpRoute("mixed", "mixed.test", [rule("/", "web")]),
  httpRoute("mixed-guard", "mixed.test", [rule("/admin", "web")], CLOSED),
  route("mixed", [{ backendRefs: [{ name: "grpc", port: 80 }] }], { hostnames: ["mixed.test"] }, "GRPCRoute"),
];

const url = ({ outcome, echo }) => echo?.url ?? outcome;

explainedSuite(
  "paths",
  (version) => withEdge({ version, libraries: ["nginx-ingress", "haproxytech", "haproxy-ingress"] }).put(...objects),
  (test) => {
    const both = onBothApis(test);
    const assertIngress = async (context, expected, read) =>
      assert.equal(await outcomes(clientOf(context, "Ingress"), expected, {}, read), expected);

    both(
      "percent-encoding, semicolons and backslashes in a path do not bypass its IP restriction",
      async (get, { proxy }) => {
        const expected = {
          "shop/admin/users": 403,
          "shop/admin%2Fusers": 403,
          "shop/%2Fadmin/users": 403,
          "shop/admin%252Fusers": 403,
          "shop/admin;a=1/users": 403,
          "shop/;/admin": 403,
          "shop/admin%3F": 403,
          "shop/admin\\users": 403,
          "shop/%40team": 403,
          "shop/:id": 403,
          "shop/caf%c3%a9": 403,
          "shop/admin/a%2Fb": 403,
          "shop/projects/a%2Fb;v=1": "web",
          "shop/docs%2Fa": "web",
        };
        assert.equal(await outcomes(get, expected), expected);
        assert.is(JSON.parse(await proxy.logLine("/admin%2Fusers")).reason, "address_denied");
      },
    );

    test("unencoded UTF-8 bytes in an HTTP/2 path do not bypass its IP restriction", async ({ proxy }) => {
      const session = connect(`https://${proxy.address}:8443`, { rejectUnauthorized: false, servername: "shop.test" });
      const stream = session.request({ ":authority": "shop.test", ":path": Buffer.from("/café").toString("latin1") });
      const status = await new Promise((done) =>
        stream.on("response", (h) => done(h[":status"])).on("error", () => done(400)),
      );
      session.destroy();
      assert.ok([400, 403].includes(status), `status ${status}`);
    });

    test("a regex route cannot take requests from another namespace's older route, and gets a RouteConflict Event", async (context) => {
      await assertIngress(context, {
        "shared/": "old/web",
        "shared/x": "old/web",
        "shared/own/x": "new/web",
        "first/x": "old/web",
        "unknown/open/x": "old/web",
        "unknown/mine/x": "new/web",
        "unknown/x": 404,
      });
      const conflict = ["RouteConflict"];
      const events = { everything: conflict, padded: conflict, alias: conflict, own: [] };
      for (const [name, expected] of Object.entries(events)) {
        assert.equal([name, reasons(context.rendered, `Ingress new/${name}`)], [name, expected]);
      }
    });

    test("requests for an access-controlled Ingress with an invalid path regex get 503 and do not fall through to a broader route", (context) =>
      assertIngress(context, {
        "shop/rejected/7": 503,
        "rejected/rejected/7": 503,
        "shop/rejected": "web",
        "half/admin": 503,
        "shop/misspelled/x": 503,
        "shop/literal/x": 503,
      }));

    test("an HTTPRoute's URLRewrite, RequestRedirect, CORS and RequestMirror filters each take effect on requests", async (context) => {
      const get = clientOf(context, "HTTPRoute");
      assert.is((await get("fields/full/a?b")).echo.url, "/x?b");
      assert.is((await get("fields/secure/a?b")).headers.location, "https://fields.test/secure/a?b");
      const { headers } = await get("fields/cors", { headers: { origin: "https://a.test" } });
      assert.equal(
        [headers["access-control-allow-credentials"], headers["access-control-expose-headers"]],
        ["true", "X-A"],
      );
      const earlier = shadow.requests.length;
      for (const path of ["never", "half"]) await repeat(40, () => get(`fields/${path}`));
      const copies = shadow.requests.slice(earlier).map((request) => request.url);
      assert.equal([[...new Set(copies)], copies.length < 40], [["/half"], true]);
    });

    test("rewrite-target expands regex capture groups in both the ingress-nginx and the haproxy-ingress annotation syntax", (context) =>
      assertIngress(
        context,
        {
          "optional/api/users": "/users",
          "optional/api/v1/users": "/users",
          "groups/a/b?c": "/v1/a/b?c",
          "string/apiv2": "/apiv2",
          "string/APIv2": 404,
          "prefix/imgs": 404,
          "deeper/%69mg/a//%7eb": "/static/a//%7eb",
        },
        url,
      ));

    both(
      "a prefix rewrite keeps the rest of the path unchanged, including double slashes and percent-encoding",
      async (get) => {
        const expected = { "prefix/img/a//b": "/a//b", "prefix/img/%7Ea%2Fb?c": "/%7Ea%2Fb?c", "prefix/img": "/" };
        assert.equal(await outcomes(get, expected, {}, url), expected);
      },
    );

    both("a character class in a path regex matches as it does in RE2", async (get) => {
      const expected = { "class/f/a-b.c": "web", "class/f/a,b": 404 };
      assert.equal(await outcomes(get, expected), expected);
    });

    test("an HTTPRoute gets Accepted=False if its regex means something else in PCRE than in RE2", ({ rendered }) =>
      assert.is(routeProblems(rendered, "pcre"), "Accepted=False/UnsupportedValue"));

    test("on a host shared with a GRPCRoute, a request with a gRPC Content-Type cannot bypass an HTTPRoute's access control", async (context) => {
      const session = connect(`http://${context.proxy.address}:${podPort(context.rendered)}`);
      const call = (path) =>
        session.request({ ":authority": "mixed.test", ":path": path, "content-type": "application/grpc" });
      const { service } = await json(call("/shop.Cart/Get"));
      const denied = await new Promise((done) => call("/admin").on("response", done));
      session.destroy();
      assert.equal([service, denied["grpc-status"]], ["grpc", "7"]);
      assert.is((await clientOf(context, "HTTPRoute")("mixed")).outcome, "web");
    });

    test("HAProxy logs no Lua error while it matches and rewrites paths", ({ proxy }) =>
      assert.equal(proxy.stderr().match(/.*Lua.*/g), null));
  },
);

const certificate = secret("new/stolen", await issue(["shop.test"]));
explainedSuite(
  "reserved hosts",
  (version) =>
    withEdge({ version, extraContext: { reserveHosts: true } }).put(
      backends.map((backend) => workload(backend)),
      site("old/shop"),
      site("old/wild", {}, "*.wild.test/"),
      site("old/cart", {}, "shop.test/cart"),
      site("new/admin", {}, "shop.test/admin"),
      site("new/below", {}, "a.wild.test/"),
      site("new/own"),
      certificate,
      ingress(
        "new/alias",
        { "~other.test/alias": "web" },
        { tls: [{ hosts: ["shop.test"], secretName: "stolen" }] },
        native({ "host-alias": "shop.test" }),
      ),
    ),
  (test) => {
    onBothApis(test)(
      "with reserveHosts, only the first namespace to use a host serves it, and others get a HostReserved Event",
      async (get, { rendered, api }) => {
        const expected = {
          "shop/cart": "old/web",
          "shop/admin": "old/web",
          "shop/alias": "old/web",
          "a.wild": "old/web",
          own: "new/web",
        };
        assert.equal(await outcomes(get, expected), expected);
        assert.equal(reasons(rendered, `${api} new/admin`), ["HostReserved"]);
        assert.equal(reasons(rendered, `${api} old/cart`), []);
      },
    );

    test("with reserveHosts, a TLS certificate for a host that another namespace owns is not served", async ({
      proxy,
    }) => assert.is((await proxy.request({ host: "shop.test", tls: true })).certificate, "default"));
  },
);
