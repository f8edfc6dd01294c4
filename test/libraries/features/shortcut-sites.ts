/** Routes, guards of a user and requests that aim at the shortcuts. The rows have the fields of `features.ts`. */
import { whole } from "../../support/random.ts";
import { native, nginx } from "../annotations/fixtures.ts";
import { backendRef, filter, route, rule } from "../gateway/objects.ts";
import { ingress } from "../harness/index.ts";
import { basic } from "../routes/site.ts";
import { featureNamed } from "./features.ts";
import { featureOptions, gatewayName } from "./routes.ts";

const OWN_SCRIPT = `function Routes.request.staff_only(context)
  return context.txn.sf:req_fhdr("x-own") == "step" and { status = 418 }
end`;

/** The header X-Own selects which of the user's guards rejects a request. */
const snippets = {
  "frontend-filters-150-own": "    http-request deny deny_status 405 if { req.hdr(x-own) -m str early }\n",
  "frontend-filters-300-own": `{% import "util-route-filters" for Filter %}
    {% steps := Filter("require_headers", "x-canary") + Filter("set_response_header", "X-Frame-Options", "own") %}
    http-request deny if { req.hdr(x-own) -m str consumer } !{ var(txn.consumer) -m found }
    http-request set-var-fmt(txn.filters) {{ steps }} if { req.hdr(x-own) -m str filters }
    http-request set-path /old%[path] if { req.hdr(x-own) -m str path }
    http-request set-header Origin https://app.test if { req.hdr(x-own) -m str origin }\n`,
  "frontend-filters-600-own": `    http-request deny deny_status 410 if { req.hdr(x-own) -m str late } { path_beg /new /base }
    http-after-response add-header X-Added own if { var(txn.path) -m sub 7 }\n`,
  "log-fields-800-own": ["consumer", "consumers", "request_uri"]
    .map((name) => `%(own_${name})[var(txn.${name}),base64]\n`)
    .join(""),
  "global-settings-900-own": `{%- import "util-lua" for LoadLua -%}{{ LoadLua("own.lua", \`${OWN_SCRIPT}\`) }}`,
  "annotation-policy-195-own": `{% import "util-address-lists" for AddressList %}
    {% import "util-route-access" for AllowStep, AuthorizeStep %}
    {% import "util-route-filters" for Filter %}
    {% if s.internal %}
    {{ Filter("set_response_header", "X-Robots-Tag", "none") }}
    {{ AllowStep(AddressList("company networks", []string{"127.0.0.0/9"})) }}{{ AuthorizeStep("all") }}
    {% end %}
    {% if s.staff %}{{ Filter("staff_only") }}{% end %}`,
};
const setting = { type: "bool", security: true, guard: true };

export const shortcutOptions = {
  ...featureOptions,
  libraries: ["nginx-ingress"],
  snippets,
  extraContext: {
    ...featureOptions.extraContext,
    routeSteps: { staff_only: { doc: "Admits the staff", guard: true } },
    annotationDialects: {
      company: { detect: { annotationPrefixes: ["example.com/"] }, annotations: { internal: setting, staff: setting } },
    },
  },
};

const pickerOf =
  (random) =>
  (...items) =>
    items[whole(random, items.length)];
const row = (name, fields) => ({ name, annotations: {}, ...fields });

export const ownGuards = [
  row("a hook's allow list", {
    otherAnnotations: { "example.com/internal": "true" },
    rejects: [{ request: { isOutside: true }, status: 403 }],
  }),
  row("a hook's Lua step", {
    otherAnnotations: { "example.com/staff": "true" },
    rejects: [{ request: { headers: { "x-own": "step" } }, status: 418 }],
  }),
];

/** Further rules of the site's host, so that its requests need the candidate index. */
export function neighborsOf(site) {
  const id = `neighbors.${site.host}`;
  const names = ["a", "b", "c", "d", "e"];
  if (site.kind === "Ingress") {
    const paths = Object.fromEntries(names.map((name) => [`~${site.host}/v[0-9]+/${name}`, "canary"]));
    return ingress(id, paths, {}, native({ "path-type": "regex" }));
  }
  const rules = names.map((value) => rule({ headers: [{ name: "x-shard", value }] }, "canary"));
  return route(id, rules, { hostnames: [site.host], parentRefs: [{ name: gatewayName(site) }] });
}

const ORIGIN = { origin: "https://app.test" };
const nginxPath = (name, path, annotations, request = {}) =>
  row(name, {
    request: { path: "/items/7?a=1", ...request },
    objects: (host) => [ingress(`items.${host}`, { [`~${host}${path}`]: "web" }, {}, nginx(annotations))],
  });
const withRequest = (name, request) => ({ ...featureNamed(name), request });
const onIngress = (...rows) => ({ kind: "Ingress", placed: rows.map((each) => ({ ...each, form: "annotation" })) });
const onRule = (name, ...filters) => ({
  kind: "HTTPRoute",
  placed: filters.map((each) => row(name, { form: "filter", filter: each, request: { headers: ORIGIN } })),
});
const editsResponse = (settings) => filter("ResponseHeaderModifier", settings);
const ANN = basic("ann").headers.authorization;
const CORS = { "enable-cors": true, "cors-allow-origin": "https://app.test, https://*.shop.test" };

const weighted = (...weights) => ({
  backendRefs: weights.map((weight, index) => backendRef(index % 2 ? "canary" : "web", { weight })),
});
const onRoute = (name, fields, ...more) => ({
  kind: "HTTPRoute",
  placed: [row(name, { form: "rule", ...fields }), ...more.map((each) => ({ ...each, form: "annotation" }))],
});
const SHARD = { headers: [{ name: "X-Shard", value: "c" }] };
const besideShard = (path) => (host) => [
  route(`shard.${host}`, [rule({ ...SHARD, path: { value: path } }, "canary")], { hostnames: [host] }),
];
const canary = (name, annotations, service = "canary") =>
  row(name, {
    objects: (host) => [
      ingress(
        `canary.${host}`,
        { [`${host}/`]: service },
        {},
        native({ canary: true, "canary-weight": 40, ...annotations }),
      ),
    ],
  });
const BY_SHARD = { "canary-by-header": "X-Shard", "canary-by-header-value": "c" };

/** On HAProxy 3.4, the ordinary request of each enters no Lua the second time. */
export const coveredSites = [
  ...[
    "deny list",
    "allow list",
    "body size",
    "basic authentication",
    "JWT with groups",
    "redirect",
    "header removal",
  ].map((name) => onIngress(featureNamed(name))),
  onIngress(withRequest("CORS", { headers: ORIGIN }), featureNamed("JWT with a JWKS URL and scopes")),
  onIngress(featureNamed("request header")),
  onIngress(featureNamed("prefix rewrite"), featureNamed("response header"), ownGuards[0]),
  onIngress(nginxPath("NGINX body size", "/items", { "proxy-body-size": "1k" })),
  onIngress(nginxPath("NGINX fixed rewrite", "/items", { "rewrite-target": "/new", "enable-cors": true })),
  onIngress(nginxPath("NGINX rewrite", "/items/?(.*)", { "rewrite-target": "/new/$1" })),
  onIngress(
    nginxPath(
      "NGINX rewrite, CORS, password and body size",
      "/items(/|$)(.*)",
      { "rewrite-target": "/$2", "auth-type": "basic", "auth-secret": "users", "proxy-body-size": "1k", ...CORS },
      { headers: { ...ORIGIN, authorization: ANN } },
    ),
  ),
  onRule(
    "CORS, headers and a new prefix",
    filter("CORS", {
      allowOrigins: ["https://app.test", "https://*.shop.test"],
      allowCredentials: true,
      exposeHeaders: ["X-Pod"],
    }),
    editsResponse({ add: [{ name: "X-Added", value: "a" }], set: [{ name: "Vary", value: "Cookie" }] }),
    filter("URLRewrite", { path: { type: "ReplacePrefixMatch", replacePrefixMatch: "/base" } }),
  ),
  onRule("a new path", filter("URLRewrite", { path: { type: "ReplaceFullPath", replaceFullPath: "/new" } })),
  onRoute("16 weights", { rule: weighted(2, ...Array(15).fill(1)) }),
  onRoute(
    "weights and an exact match",
    { rule: { matches: [SHARD], ...weighted(3, 1, 2) }, request: { headers: { "x-shard": "c" } } },
    featureNamed("allow list"),
  ),
  onRoute("an exact match that fails", { objects: besideShard("/") }),
  onRoute("an exact match on another path", { objects: besideShard("/items") }),
  onIngress(canary("a canary", BY_SHARD), featureNamed("prefix rewrite")),
];

/** Steps that change what another step reads or writes. */
export const entangledSites = [
  onIngress(canary("a canary without pods", {}, "absent")),
  onIngress(
    canary("a canary", BY_SHARD),
    row("an edit of its header", { annotations: { "request-set-header": "X-Shard c" } }),
  ),
  onRule(
    "an edit of a redirect's location",
    editsResponse({ set: [{ name: "Location", value: "https://edited.test/" }] }),
    filter("RequestRedirect", { scheme: "https" }),
  ),
  onRule(
    "an edit of the origin",
    filter("RequestHeaderModifier", { remove: ["Origin"] }),
    filter("CORS", { allowOrigins: ["*"] }),
  ),
  onIngress(
    row("edits of a redirect", {
      annotations: { "permanent-redirect": "https://new.test$request_uri", "response-remove-header": "Location" },
    }),
  ),
  onIngress(
    row("edits of the credentials", { annotations: { "request-set-header": "Authorization none" } }),
    featureNamed("basic authentication"),
  ),
  onIngress(
    row("a guarded path beside an open one", {
      objects: (host) => [
        ingress(`guarded.${host}`, { [`${host}/items/private`]: "web" }, {}, native({ "auth-secret": "users" })),
      ],
    }),
    nginxPath("NGINX rewrite", "/items(/|$)(.*)", { "rewrite-target": "/$2" }),
  ),
];

/** A host whose literal expressions and prefixes overlap, in two dialects and two namespaces. */
export function randomPathsSite(random) {
  const pick = pickerOf(random);
  const literal = () => pick("/items", "/items", "/Items", "/item", "/items/7", "/items/private", "/old", "/old/a");
  const tail = () => pick("(/|$)(.*)", "(/|$)(.*)", "/(.*)", "(.*)", "/?(.*)", "", "$", "/[0-9]+");
  const kinds = [
    () => [`~HOST${literal()}${tail()}`, native({ "path-type": "regex" })],
    () => [`~HOST${literal()}${tail()}`, nginx({ "use-regex": true, "rewrite-target": pick("/$1", "/new/$2") })],
    () => [`${pick("", "", "=")}HOST${literal()}`, {}],
  ];
  const paths = Array.from({ length: 2 + whole(random, 4) }, () => [
    pick("default", "default", "other"),
    ...pick(...kinds)(),
  ]);
  const objects = (host) =>
    paths.map(([namespace, path, annotations], index) =>
      ingress(`${namespace}/${index}.${host}`, { [path.replace("HOST", host)]: "web" }, {}, annotations),
    );
  return onIngress(row(`the paths ${JSON.stringify(paths)}`, { objects }));
}

const SHARDS = ["a", "a", "b", "A", "a,b", "a b", "x-team: a", "none"];

/** A host and its wildcard, whose header matches overlap with each other and with other kinds of match. */
export function randomMatchesSite(random) {
  const pick = pickerOf(random);
  const rarely = (value) => (random() < 0.08 ? value : undefined);
  const header = () => ({
    name: rarely("x-team") ?? "X-Shard",
    value: pick(...SHARDS),
    type: rarely("RegularExpression"),
  });
  const match = () => ({
    path: {
      value: pick("/", "/", "/items", "/items/7"),
      type: pick("PathPrefix", "PathPrefix", rarely("RegularExpression") ?? "Exact"),
    },
    headers: rarely([header(), { name: "x-debug", value: "a" }]) ?? pick([], [header()], [header()]),
    method: rarely("POST"),
  });
  const matches = Array.from({ length: 4 + whole(random, 10) }, () => [pick("", "", "a.", "*."), match()]);
  const objects = (host) =>
    matches.map(([prefix, each], index) =>
      route(`${index}.${host}`, [rule(each, "web")], { hostnames: [prefix + host] }),
    );
  return onRoute(`the matches ${JSON.stringify(matches)}`, { objects });
}

export function randomHeaders(random) {
  const pick = pickerOf(random);
  const value = () => pick(...SHARDS, undefined, "", ["a", "b"], ["a", "a"]);
  return {
    path: pick("/", "/items", "/items/", "/items/7", "/items/7/a", "/itemsx", "//items"),
    hostPrefix: pick("", "", "", "a.", "b.", "."),
    method: pick("GET", "GET", "GET", "POST", "OPTIONS"),
    http2: pick(true, false),
    headers: { [pick("x-team", "x-debug", "x-shard-2", "a-x-shard")]: pick(value(), "x-shard: a"), "x-shard": value() },
  };
}

const STARTS = ["", "", "/items", "/items", "/old", "/ITEMS", "/%69tems", "//items", "/./old", "/v1/c", "/a/../items"];
const ENDS = ["", "/", "/7", "/7/", "x", "//7", "/./7", "/../7", "/%2e%2e/7", "/a%2Fb", "/a%20b", "/a;b", "/a\\b"];
const MORE_ENDS = ["/private", "/%70rivate", "/.a", "/a..b", "/..", "/$1", "/a:b@c,d=e", "/%C3%A4", "/7".repeat(200)];
const QUERIES = ["", "", "", "?", "?a=1&b=%2F", "?a=?/../$1"];
const ORIGINS = [
  "https://app.test",
  "https://APP.test:443",
  "https://a.shop.test",
  "https://a.b.shop.test",
  "null",
  "",
];
const FOREIGN_ORIGINS = ["https://app.test.evil.test", "https://.shop.test", "*", "https://evil.test,https://app.test"];

export function randomPath(random) {
  const pick = pickerOf(random);
  return { path: (pick(...STARTS) + pick(...ENDS, ...MORE_ENDS)).replace(/^\/?/, "/") + pick(...QUERIES) };
}

/** Changes to a site's ordinary request. Most have few, so that a shortcut has to decide about them. */
export function randomChanges(random) {
  const pick = pickerOf(random);
  const header = (name, ...values) => ({ headers: { [name]: pick(...values) } });
  const choices = [
    [0.5, () => randomPath(random)],
    [0.3, () => ({ http2: true })],
    [0.1, () => ({ tls: true })],
    [0.4, () => header("origin", ...ORIGINS, ...FOREIGN_ORIGINS, ["https://evil.test", "https://app.test"])],
    [0.1, () => ({ method: "OPTIONS", ...header("access-control-request-method", "PUT", undefined) })],
    [0.05, () => ({ method: "HEAD" })],
    [
      0.2,
      () => ({
        method: pick("POST", "GET", "DELETE"),
        body: " ".repeat(pick(2, 1024, 1025)),
        isChunked: pick(true, false),
      }),
    ],
    [
      0.1,
      () =>
        header("authorization", undefined, "", "Basic", "Bearer a.b.c", basic("ann", "wrong").headers.authorization),
    ],
    [0.3, () => header("x-own", "early", "consumer", "filters", "path", "origin", "late", "step")],
    [0.2, () => header("x-action", "cors", "cors", "cookie", "location", "miss")],
    [0.1, () => header(pick("x-team", "x-debug", "x_forwarded_for", "x-ssl-client-cn", "x-shard"), "c", ["a", "b"])],
    [0.05, () => header("content-type", "application/grpc")],
    [
      0.03,
      () => ({
        http2: false,
        headers: { connection: "upgrade", upgrade: "websocket", "sec-websocket-key": btoa("sixteen bytes...") },
      }),
    ],
    [
      0.03,
      () => ({
        http2: false,
        ...header("authorization", [ANN, ANN], ANN.toLowerCase(), ANN.replace("Basic", "basic ")),
      }),
    ],
    [0.1, () => pick({ isDenied: true }, { isOutside: true })],
  ];
  return choices.filter(([chance]) => random() < Number(chance)).map(([, make]) => make());
}
