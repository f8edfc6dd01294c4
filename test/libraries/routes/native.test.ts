// runner: tier ci
/** HAProxy rules run a route's steps for ordinary requests. Each response is compared with that of a proxy that uses only Lua. */
import { once } from "node:events";
import { connect } from "node:http2";
import { text } from "node:stream/consumers";
import * as assert from "uvu/assert";
import { native, nginx, opaque } from "../annotations/fixtures.ts";
import { filter, podPort, rule } from "../gateway/objects.ts";
import { ingress, luaActions, TRACE_LUA, trafficSuite } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { bearer, issuer, serviceOf, startPod } from "../policies/fixtures.ts";
import { basic, BCRYPT, httpRoute, withEdge } from "./site.ts";

const POD_HEADERS = {
  vary: "Accept",
  "x-pod": ["a, b", ""],
  "access-control-allow-origin": "*",
  "access-control-max-age": "1",
  "access-control-allow-private-network": "true",
};
const handle = (_, response) => Object.entries(POD_HEADERS).map(([name, value]) => response.setHeader(name, value));

const at = (id, path, annotations, backend = "web") =>
  ingress(
    id,
    { [`${path.includes("(") ? "~" : ""}${/\w+/.exec(id.split("/").at(-1))}.test${path}`]: backend },
    {},
    annotations,
  );
const REGEX = native({ "path-type": "regex" });
const rewrite = (target) => nginx({ "use-regex": true, "rewrite-target": target });
const cors = (origins) => ({ "cors-enable": true, "cors-allow-origin": origins });
const nginxCors = (origins) => nginx({ "enable-cors": true, "cors-allow-origin": origins });
const JWT = { "jwt-secret": "issuer", "jwt-algorithm": "ES256" };
const USERS = { "auth-secret": "users" };
const newPath = (path, ...more) => [
  rule({ path: { type: "PathPrefix", value: "/old" } }, "web", { filters: [filter("URLRewrite", { path }), ...more] }),
];
const edits = {
  set: [{ name: "x-set", value: "grüß, dich" }],
  add: [{ name: "x-add", value: "2" }],
  remove: ["x-pod"],
};

const objects = [
  serviceOf("web", await startPod("web", { handle })),
  serviceOf("other", await startPod("other")),
  serviceOf("tenant/other", await startPod("tenant")),
  issuer,
  opaque("users", { auth: `ann:${BCRYPT}` }),
  at("office", "/", native({ "allowlist-source-range": "127.0.0.0/23", "denylist-source-range": "127.0.1.1" })),
  at("moved", "/", native({ "permanent-redirect": "https://new.test/" })),
  at("body", "/", nginx({ "proxy-body-size": "10" })),
  at("large", "/", nginx({ "proxy-body-size": "4g" })),
  at("items", "/items(/|$)(.*)", rewrite("/v1/$2")),
  at("items-slash", "/slash/(.*)", rewrite("/$1")),
  at("items-rest", "/rest(.*)", rewrite("/r$1")),
  at("items-fixed", "/fixed", rewrite("/")),
  at("old", "/", native({ "path-rewrite": "^/old/(.*)$ /new/$1" })),
  at("lost", "/", native({ "permanent-redirect": "https://new.test/", "response-remove-header": "Location" })),
  at("strip", "/api", native({ "prefix-rewrite": "/" })),
  httpRoute("prefix", "prefix.gateway.test", newPath({ type: "ReplacePrefixMatch", replacePrefixMatch: "/" })),
  httpRoute(
    "full",
    "full.gateway.test",
    newPath(
      { type: "ReplaceFullPath", replaceFullPath: "/new" },
      filter("RequestHeaderModifier", edits),
      filter("ResponseHeaderModifier", edits),
    ),
  ),
  at("cors", "/", native({ ...cors("https://a.test,https://*.b.test"), "cors-allow-credentials": true })),
  at("open", "/", native(cors("*"))),
  at("static", "/", nginxCors("https://a.test")),
  at("star", "/", nginxCors("*")),
  at("all", "/api(/|$)(.*)", {
    ...rewrite("/$2"),
    ...nginxCors("https://a.test"),
    ...nginx({ "auth-type": "basic", "auth-secret": "users", "proxy-body-size": "1m" }),
  }),
  at("token", "/", native({ ...JWT, ...cors("https://a.test") })),
  at("claims", "/", native({ ...JWT, "jwt-forward-claims": "sub:X-User" })),
  at("any", "/", native({ ...USERS, satisfy: "any", "allowlist-source-range": "127.0.1.1" })),
  at("limited", "/api", native({ "rate-limit-requests": 1000, "prefix-rewrite": "/" })),
  at("match-a", "/svc(/|$)(.*)", REGEX),
  at("match-b", "/nested(/|$)(.*)", REGEX),
  at("match-c", "/nested/admin[0-9]*(/|$)(.*)", REGEX, "other"),
  at("match-d", "/svc/has/a/longer/prefix", {}, "other"),
  at("match-e", "/shared(/|$)(.*)", REGEX),
  at("tenant/match-f", "/shared/b(.*)", REGEX, "other"),
  at("match-g", "/(.*)", REGEX, "other"),
];

const snippets = {
  ...TRACE_LUA,
  "log-fields-900-consumer": "%(consumer)[var(txn.consumer)] %(consumers)[var(txn.consumers),base64]\n",
  "frontend-filters-300-own": "    http-request deny deny_status 410 if { req.fhdr(x-deny) -m found }\n",
};
const build = (version, nativeSteps = true) =>
  withEdge({ version, snippets, libraries: ["nginx-ingress"], extraContext: { nativeSteps } }).put(...objects);

async function requestH2(proxy, { host, port, path, method = "GET", headers, body }) {
  const session = connect(`http://${proxy.address}:${port}`);
  const stream = session.request(
    { ":authority": host, ":path": path, ":method": method, ...headers },
    { endStream: !body },
  );
  if (body) stream.end(body);
  const [received] = await once(stream, "response");
  const content = await text(stream).finally(() => session.close());
  const echo = content.startsWith('{"service"') ? JSON.parse(content) : undefined;
  return { headers: Object.fromEntries(Object.entries(received)), echo, outcome: echo?.service ?? received[":status"] };
}

let sent = 0;

async function observe(proxy, rendered, target, options, id) {
  const [, name, path] = /^([^/]+)(.*)/s.exec(target);
  const port = name.endsWith(".gateway") ? podPort(rendered) : 8080;
  const headers = { ...options.headers, "x-request-id": id, "user-agent": id };
  const request = { ...options, host: `${name}.test`, path: path || "/", port, headers };
  const { outcome, echo, ...response } = await (options.h2 ? requestH2(proxy, request) : proxy.request(request));
  const line = await proxy.logLine(id);
  const { route, backend, reason, consumer, consumers } = JSON.parse(line);
  const log = { route, backend, reason, consumer, consumers };
  return { outcome, echo, headers: { ...response.headers, date: "" }, log, lua: luaActions(line) };
}

const from = (origin) => ({ headers: { origin } });
const together = (...all) => ({ headers: Object.assign({}, ...all.map(({ headers }) => headers)) });
const token = { headers: { authorization: bearer({}) } };
const chunked = { "transfer-encoding": "chunked" };
const ACCESS = "route_access";
const FILTERS = "route_filters";
const MATCH = "route_match";

/** Each row has a target, the request's options, the outcome with the pod's path, and a Lua action that must run. Without one, none may. */
const CASES = {
  "address lists": [
    ["office/", {}, "web /"],
    ["office/", { from: "127.0.1.1" }, 403, ACCESS],
    ["office/", { from: "127.0.2.1" }, 403, ACCESS],
    ["office/", { headers: { "x-deny": "1" } }, 410],
  ],
  redirects: [
    ["moved/a", {}, 301],
    ["lost/", {}, 301, FILTERS],
  ],
  "body limits": [
    ["body/", {}, "web /"],
    ["body/", { h2: true }, "web /"],
    ["body/", { method: "POST", body: "0123456789" }, "web /"],
    ["body/", { method: "POST", body: "0123456789a" }, 413, ACCESS],
    ["body/", { method: "POST", body: "0123456789a", headers: chunked }, 413],
    ["body/", { method: "POST", headers: { "content-length": 2 ** 32 + 5 } }, 413, ACCESS],
    ["large/", { method: "POST", body: "0123456789a", headers: chunked }, "web /"],
    // A GET that does not end with its headers may be an open stream, so Lua waits briefly for its body.
    ["body/", { h2: true, body: "0123456789a" }, 413, "haptic_await_body"],
    ["body/", { h2: true, method: "POST", body: "0123456789a" }, 413],
  ],
  rewrites: [
    ["items/items/a/b.js?x=1?&y", {}, "web /v1/a/b.js?x=1?&y"],
    ["items/items/a?x", { h2: true }, "web /v1/a?x"],
    ["items/items?x", {}, "web /v1/?x"],
    ["items/items/a?", {}, "web /v1/a", FILTERS],
    ["items/ITEMS/a", {}, "web /v1/a", MATCH],
    ["items/items//a", {}, "web /v1/a", FILTERS],
    ["items/items/a%2Bb", {}, "web /v1/a+b", FILTERS],
    ["items/items/../a", {}, 400, "route_check_path"],
    ["items/itemsx", {}, 404, MATCH],
    ["items/slash/a", {}, "web /a"],
    ["items/slash", {}, 404, MATCH],
    ["items/rest/a", {}, "web /r/a"],
    ["items/restful", {}, "web /rful", FILTERS],
    ["items/fixed/a?b", {}, "web /?b"],
    ["old/old/7", {}, "web /new/7"],
    ["old/old", {}, "web /old", FILTERS],
    ["strip/api", {}, "web /"],
    ["strip/api/a/", {}, "web /a/"],
    ["prefix.gateway/old?a", {}, "web /?a"],
    ["prefix.gateway/old/b", { h2: true }, "web /b"],
    ["prefix.gateway/%6Fld/b", {}, "web /b", FILTERS],
    ["limited/api/a", {}, "web /a", ACCESS],
  ],
  "expression paths": [
    ["match/svc", {}, "web /svc"],
    ["match/svc/a", {}, "web /svc/a"],
    ["match/SVC/a", {}, "other /SVC/a", MATCH],
    ["match/svcs", {}, "other /svcs", MATCH],
    ["match/svc/has/a/longer/prefix/a", {}, "other /svc/has/a/longer/prefix/a", MATCH],
    ["match/nested/admin1", {}, "other /nested/admin1", MATCH],
    ["match/shared/b", {}, "tenant /shared/b", MATCH],
  ],
};

/** Before HAProxy 3.4, these enter Lua for their headers. */
const HEADER_CASES = {
  headers: [["full.gateway/old/a?b", { headers: { "x-set": "1", "x-add": "1", "x-pod": ["a, b", ""] } }, "web /new?b"]],
  CORS: ["cors", "static"].flatMap((name) => [
    [`${name}/`, {}, "web /"],
    [`${name}/`, from("https://a.test"), "web /"],
    [`${name}/`, from("https://a.test.evil"), "web /", FILTERS],
    [`${name}/`, from("https://a.test,https://a.test;https://a.test"), "web /", FILTERS],
    [`${name}/`, from(["https://a.test", "https://evil.test"]), "web /", FILTERS],
    [`${name}/`, from(""), "web /", FILTERS],
    [
      `${name}/`,
      { method: "OPTIONS", headers: { origin: "https://a.test", "access-control-request-method": "PUT" } },
      204,
      FILTERS,
    ],
  ]),
  "CORS wildcards": [
    ["cors/", from("https://x.b.test"), "web /"],
    ["cors/", from("https://*.b.test"), "web /", FILTERS],
    ["cors/", from("https://evil.test/.b.test"), "web /", FILTERS],
    ["cors/", from("https://.b.test"), "web /", FILTERS],
    ["open/", from("null"), "web /"],
    ["star/", {}, "web /"],
    ["star/", from("https://a.test"), "web /"],
  ],
  "combined features": [
    ["all/api/a", together(basic("ann"), from("https://a.test")), "web /a", ACCESS],
    ["all/api/a", together(basic("ann"), from("https://a.test")), "web /a"],
    ["all/api/a", together(basic("ann"), from("https://evil.test")), "web /a", ACCESS],
    ["all/api/a", together(basic("ann", "wrong"), from("https://a.test")), 401, ACCESS],
    ["all/api/a", together(basic("ann"), { headers: { "x-deny": "1" } }), 410],
    ["all/api/a", { method: "POST", body: "a", headers: { ...basic("ann").headers, ...chunked } }, "web /a"],
    ["token/", token, "web /", ACCESS],
    ["token/", together(token, from("https://a.test")), "web /"],
  ],
  "checks that do more than admit": [
    ["claims/", token, "web /", ACCESS],
    ["claims/", together(token, { headers: { "x-user": "root" } }), "web /", ACCESS],
    ["any/", { ...basic("ann", "wrong"), from: "127.0.1.1" }, "web /", ACCESS],
    ["any/", basic("ann", "wrong"), 401, ACCESS],
  ],
};

trafficSuite("native steps", build, (test) => {
  test("the proxy without native steps starts", async (site) => {
    Object.assign(site, { reference: await serve(await build(site.rendered.version, false).render()) });
  });
  test.after(({ reference }) => reference?.close());

  for (const [feature, rows] of Object.entries({ ...CASES, ...HEADER_CASES })) {
    test(`${feature}: only unusual requests enter Lua, and all get the result of Lua`, async ({
      proxy,
      reference,
      rendered,
    }) => {
      for (const [target, options, expected, action] of rows) {
        const id = `request-${++sent}.`;
        const label = `${target} ${JSON.stringify(options)}`;
        const { lua, ...result } = await observe(proxy, rendered, target, options, id);
        const { lua: allLua, ...byLua } = await observe(reference, rendered, target, options, id);
        assert.equal([label, result], [label, byLua]);
        assert.equal([label, result.echo ? `${result.outcome} ${result.echo.url}` : result.outcome], [label, expected]);
        assert.ok(allLua.length > 0, label);
        if (feature in HEADER_CASES && rendered.version !== "3.4") continue;
        assert.equal([label, action && lua.includes(action) ? action : lua], [label, action ?? []]);
      }
    });
  }
});
