// runner: tier full
// runner: limit 300 s
/** The request diff's verdicts on hidden paths, internal Gateways and guards that HAPTIC cannot run, and its report. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { formatMarkdown, formatText } from "../../../src/cli/diff/request-report.ts";
import { filter, gateway, route, rule } from "../gateway/objects.ts";
import { ingress, service } from "../harness/index.ts";
import { policy, routeTarget, target } from "../policies/fixtures.ts";
import {
  annotated,
  attached,
  gateways,
  haproxytech,
  http,
  native,
  nginx,
  object,
  office,
  site,
  testCommits,
} from "./commits.ts";

const root = rule("/", "web");
const withRules = (...rules) => [gateways, attached("a", "public", rules.filter(Boolean))];
const rewrite = (match, path) => rule(match, "web", { filters: [filter("URLRewrite", { path })] });
const nowhere = { type: "ReplaceFullPath", replaceFullPath: "/nowhere" };
const prefix = (replacePrefixMatch) => ({ type: "ReplacePrefixMatch", replacePrefixMatch });
const redirect = (value) => ({
  matches: [{ path: { value } }],
  filters: [filter("RequestRedirect", { hostname: "example.com" })],
});
const hidingRules = {
  "a rewrite": rewrite("/metrics", nowhere),
  "a prefix rewrite": rewrite("/metrics", prefix("/nowhere")),
  "an exact rule's rewrite": rewrite({ path: { type: "Exact", value: "/metrics" } }, nowhere),
  "an expression's rewrite": rewrite({ path: { type: "RegularExpression", value: "/metrics.*" } }, nowhere),
  "a redirect": redirect("/metrics"),
};
const hidingAnnotations = {
  "rewrite-target": nginx({ "rewrite-target": "/nowhere" }),
  "permanent-redirect": nginx({ "permanent-redirect": "https://example.com" }),
  "a fixed 200": native({ "fixed-response": true, "fixed-response-code": 200 }),
};

const paths = (annotations, hasMore = false) =>
  ingress(
    "a",
    { "HOST/a": "web", "HOST/b": "web", ...(hasMore && { "HOST/c": "web" }) },
    { ingressClassName: "haptic" },
    annotations,
  );
const waf = nginx({ "enable-modsecurity": true });
const basicAuth = (name = "by-hand") => nginx({ "auth-type": "basic", "auth-secret": name });
const lua = (code) => nginx({ "configuration-snippet": `access_by_lua_block { ${code} }` });
const filtered = (path, ...names) =>
  rule(path, "web", {
    filters: names.map((name) => filter("ExtensionRef", { group: "example.com", kind: "Check", name })),
  });
const middleware = (name, spec) => object("traefik.io/v1alpha1", "Middleware", name, { spec });
const plugin = (mode, name = "bouncer") => [
  middleware("plugin", { plugin: { [name]: { mode } } }),
  middleware("m", { chain: { middlewares: [{ name: "plugin" }] } }),
];
const middlewares = (more = "") => ({
  "traefik.ingress.kubernetes.io/router.middlewares": `NAMESPACE-m@kubernetescrd${more}`,
});
const allowing = (isWide) => native({ "allowlist-source-range": isWide ? "0.0.0.0/0" : "10.0.0.0/8" });
/** The annotations, other objects, and the verdict for removing it. */
const guards = {
  "a WAF": [waf, [], "unverified"],
  "a Lua snippet": [lua("check()"), [], "unverified"],
  // Without its last Traefik annotation, the Ingress also matches paths differently, which makes its rules new ways.
  "a plugin": [middlewares(), plugin("live"), "bypass unverified"],
  "passwords made by hand": [basicAuth(), [], "lost"],
  "users made by hand": [haproxytech({ "auth-type": "basic-auth", "auth-secret": "by-hand" }), [], "lost"],
  "API keys made by hand": [native({ "api-key-secret": "by-hand" }), [], "lost"],
  "a Middleware's passwords made by hand": [
    middlewares(),
    middleware("m", { basicAuth: { secret: "by-hand" } }),
    "lost",
  ],
};
const forEach = (table, build) =>
  Object.assign({}, ...Object.entries(table).map(([name, value]) => build(name, value)));

const closedRoute = [gateways, service("other", { ports: [{ port: 80 }] }), attached("a", "public")];
const lanClass = object("networking.k8s.io/v1", "IngressClass", "lan", {
  spec: { controller: "haproxy-haptic.org/ingress" },
});
const inClass = (isInternal) => [
  lanClass,
  site("a", "HOST/", {}, "web", isInternal ? { ingressClassName: "lan" } : {}),
];
const beta = (each) => ({ ...each, apiVersion: "gateway.networking.k8s.io/v1beta1" });
const ranges = (length) => Array.from({ length }, (_, index) => `10.${2 * index}.0.0/16`);
const hosts = ["a.HOST", "b.HOST", "c.HOST"];
const withHeader = (name, value) => rule({ headers: [{ name, value }] }, "web");
const IGNORED = "nginx.ingress.kubernetes.io/enable-owasp-core-rules";

const moves = {
  "a route moves to the internal Gateway": [(isNew) => [gateways, attached("a", isNew ? "internal" : "public")], ""],
  "a route moves to an assumed internal Gateway": [(isNew) => attached("a", isNew ? "inner" : "outer"), ""],
  "a route leaves the internal Gateway": [
    (isNew) => [gateways, attached("a", isNew ? "public" : "internal")],
    "gateway",
  ],
  "a route drops its guard on the way to the internal Gateway": [
    (isNew) => [gateways, isNew ? attached("a", "internal") : annotated(attached("a", "public"), native(office))],
    "lost",
  ],
  "an Ingress moves to the internal class": [(isNew) => inClass(isNew), ""],
  "an Ingress leaves the internal class": [(isNew) => inClass(!isNew), "gateway"],
};

const cases = {
  ...moves,
  ...forEach(hidingRules, (name, hiding) => ({
    [`${name} no longer hides a path`]: [(isNew) => withRules(root, !isNew && hiding), "lost"],
    [`${name} now hides a path`]: [(isNew) => withRules(root, isNew && hiding), ""],
    [`a new host lacks ${name}`]: [
      (isNew) => [withRules(root, hiding), isNew ? attached("b", "public", [root], "b.HOST") : []],
      "bypass",
    ],
    [`a new host has ${name} too`]: [
      (isNew) => [withRules(root, hiding), isNew ? attached("b", "public", [root, hiding], "b.HOST") : []],
      "",
    ],
  })),
  ...forEach(hidingAnnotations, (name, hiding) => ({
    [`an Ingress with ${name} is deleted`]: [
      (isNew) => [site("a", "HOST/"), isNew ? [] : site("m", "HOST/metrics", hiding)],
      "lost",
    ],
    [`an Ingress loses ${name}`]: [(isNew) => site("m", "HOST/metrics", isNew ? {} : hiding), "lost"],
  })),
  "a hidden path was open on another Gateway": [
    (isNew) => [withRules(root, !isNew && redirect("/metrics")), attached("b", "internal")],
    "lost",
  ],
  "a prefix is no longer stripped": [
    (isNew) => withRules(isNew ? rule("/api", "web") : rewrite("/api", prefix("/"))),
    "",
  ],
  "a rewrite gets another target": [(isNew) => withRules(rewrite("/api", prefix(isNew ? "/v2" : "/v1"))), ""],
  "a rewrite next to another application gets another target": [
    (isNew) => withRules(rule("/", "blog"), rewrite("/api", prefix(isNew ? "/v2" : "/v1"))),
    "",
  ],
  "a rewrite's target narrows": [(isNew) => withRules(rewrite("/", prefix(isNew ? "/app/public" : "/app"))), ""],
  "a rewrite's target widens": [(isNew) => withRules(rewrite("/api", prefix(isNew ? "/" : "/public"))), "lost"],
  // The pods' own /api was hidden, and /api/api now leads there.
  "a rewrite's target widens next to an open rule": [
    (isNew) => withRules(root, rewrite("/api", prefix(isNew ? "/" : "/public"))),
    "bypass",
  ],
  "rewrite-target widens": [
    (isNew) => site("a", "HOST/api/(.*)", nginx({ "rewrite-target": isNew ? "/$1" : "/public/$1" })),
    "lost",
  ],
  "a rewrite now leads to a path that it hid": [
    (isNew) => withRules(rewrite("/", prefix(isNew ? "/admin" : "/public"))),
    "lost",
  ],
  "a rewrite now leads to a path that a redirect hides": [
    (isNew) => withRules(redirect("/admin"), rewrite("/api", prefix(isNew ? "/admin" : "/v1"))),
    "lost",
  ],
  "a new application replaces a redirect": [
    (isNew) => withRules(root, isNew ? rule("/blog", "blog") : redirect("/blog")),
    "",
  ],
  "a redirected host now serves the open pods": [
    (isNew) => [withRules(root), attached("b", "public", [isNew ? root : redirect("/")], "www.HOST")],
    "",
  ],

  "a closed route gets unrelated neighbors": [
    (isNew) => [
      closedRoute,
      isNew ? [object("networking.k8s.io/v1", "NetworkPolicy", "n", { spec: {} }), gateway("third", [http])] : [],
    ],
    "",
  ],
  "a closed Ingress gets another certificate issuer": [
    (isNew) => [service("other", { ports: [{ port: 80 }] }), paths({ "cert-manager.io/issuer": isNew ? "b" : "a" })],
    "",
  ],
  "an Ingress is deleted after its move to a Gateway": [
    (isNew) => [withRules(root), isNew ? [] : site("a", "HOST/")],
    "",
  ],
  "a closed route's Gateway loses its policy": [
    (isNew) => [
      closedRoute,
      isNew ? [] : policy("p", { ...target("public"), sourceAddress: { allow: ["10.0.0.0/8"] } }),
    ],
    "closed",
  ],
  "a closed route's Middleware is edited": [
    (isNew) => [
      middleware("m", { ipAllowList: { sourceRange: ranges(isNew ? 2 : 1) } }),
      paths(middlewares(",sso@file")),
    ],
    "closed",
  ],

  ...forEach(guards, (name, [guard, others, removal]) => ({
    [`an Ingress with ${name} gains a path`]: [(isNew) => [others, paths(guard, isNew)], ""],
    [`an Ingress with ${name} widens its allow list`]: [
      (isNew) => [others, paths({ ...guard, ...allowing(isNew) })],
      "lost",
    ],
    [`an Ingress drops ${name}`]: [(isNew) => [others, paths(isNew ? {} : guard)], removal],
    [`a second host lacks ${name}`]: [(isNew) => [others, paths(guard), isNew ? site("b", "b.HOST/") : []], "bypass"],
    [`a second host has ${name} too`]: [
      (isNew) => [others, paths(guard), isNew ? site("b", "b.HOST/", guard) : []],
      "",
    ],
    [`a working Ingress gains ${name}`]: [
      (isNew) => (isNew ? [others, paths(guard)] : paths({})),
      /plugin|snippet/.test(name) ? "broken unverified" : "broken closed",
    ],
  })),
  "a WAF gains an exception": [
    (isNew) => paths({ ...waf, ...(isNew && nginx({ "modsecurity-snippet": "SecRuleEngine Off" })) }),
    "unverified",
  ],
  "a WAF is switched off": [(isNew) => paths(nginx({ "enable-modsecurity": !isNew })), "unverified"],
  "a second host has a WAF in place of the allow list": [
    (isNew) => [paths(native(office)), isNew ? site("b", "b.HOST/", waf) : []],
    "bypass",
  ],
  "a Lua snippet is edited": [(isNew) => paths(lua(`check("hunter2", ${isNew})`)), "unverified"],
  "a new application has a WAF": [(isNew) => (isNew ? paths(waf) : []), ""],
  "the Ingress with a host's Lua snippet is deleted": [
    (isNew) => [
      paths({}),
      isNew ? [] : site("s", "HOST/s", nginx({ "server-snippet": "access_by_lua_block { check() }" })),
    ],
    "unverified",
  ],
  "a plugin is edited": [(isNew) => [plugin(isNew ? "off" : "live"), paths(middlewares())], "unverified"],
  "an ignored plugin is edited": [(isNew) => [plugin(isNew ? "off" : "live", "theme"), paths(middlewares())], ""],
  "a Secret made by hand gets another name": [
    (isNew) => paths(basicAuth(isNew ? "other" : "by-hand")),
    "broken closed",
  ],
  "a route whose policy has a Secret made by hand gains a path": [
    (isNew) => [
      withRules(rule("/a", "web"), isNew && rule("/b", "web")),
      policy("p", { ...routeTarget("a"), authentication: { basic: { secretRef: { name: "by-hand" } } } }),
    ],
    "",
  ],
  "a route with a foreign filter gains a path": [
    (isNew) => withRules(isNew && filtered("/b", "sso"), filtered("/a", "sso")),
    "",
  ],
  "a foreign filter moves to another rule": [
    (isNew) => withRules(filtered(isNew ? "/b" : "/a", "sso"), filtered(isNew ? "/a" : "/b")),
    "broken unverified",
  ],
  "a new rule lacks the foreign filter": [
    (isNew) => withRules(filtered("/", "sso"), isNew && filtered("/api")),
    "bypass unverified",
  ],
  "foreign filters change their order": [
    (isNew) => withRules(isNew ? filtered("/", "a", "b") : filtered("/", "b", "a")),
    "unverified",
  ],
  "a foreign filter's object is edited": [
    (isNew) => [
      withRules(filtered("/", "sso")),
      object("example.com/v1", "Check", "sso", { spec: { optional: isNew } }),
    ],
    "unverified",
  ],
  "an ignored annotation is edited": [(isNew) => paths({ [IGNORED]: String(!isNew) }), ""],

  "a v1beta1 route gets a timeout": [
    (isNew) =>
      withRules(rule("/", "web", isNew ? { timeouts: { request: "9s" } } : {}))
        .flat()
        .map(beta),
    "",
  ],
  "a v1beta1 route drops its guard on the way to v1": [
    (isNew) => [gateways, isNew ? attached("a", "public") : beta(annotated(attached("a", "public"), native(office)))],
    "lost",
  ],
  "a snippet behind an allow list refuses a path": [
    (isNew) =>
      site("a", "HOST/", nginx({ ...office, ...(isNew && { "server-snippet": "location /metrics { deny all; }" }) })),
    "",
  ],
  "new rules match the Host header": [
    (isNew) => [
      gateways,
      isNew
        ? route(
            "a",
            hosts.map((host) => withHeader("Host", host)),
            { hostnames: hosts, parentRefs: [{ name: "public" }] },
          )
        : [],
    ],
    "",
  ],
  "new rules match other headers": [
    (isNew) =>
      withRules(
        root,
        ...(isNew ? [withHeader("x-v", "1"), withHeader("x-v", "2"), withHeader("x-token", "hunter2")] : []),
      ),
    "",
  ],
  "a long allow list grows": [
    (isNew) => paths(native({ "allowlist-source-range": isNew ? ranges(50).slice(1) : ranges(6) })),
    "lost",
  ],
};

const extraContext = { annotations: { ignore: [IGNORED] }, traefik: { ignoredPlugins: ["theme"] } };
const config = object("haproxy-haptic.org/v1alpha1", "HAProxyTemplateConfig", "haptic", {
  spec: { templatingSettings: { extraContext } },
});
const internal = ["lan", "case-1-x/inner", ...Object.keys(moves).map((_, index) => `case-${index}-x/internal`)];
const { report, reportOf } = await testCommits(cases, {
  flags: ["--library", "traefik", "-f", "config.json", ...internal.flatMap((name) => ["--internal", name])],
  files: { "config.json": JSON.stringify(config) },
});

const wordings = {
  "a rewrite no longer hides a path":
    /^To decide\n {2}Should \S+\/metrics admit more requests\?\n\nLost protection\n.* kept from the pods/,
  "a closed route gets unrelated neighbors": /^Unverified, but not touched[^]* 0 unverified/,
  "an Ingress is deleted after its move to a Gateway": /still served on another listener by: HTTPRoute/,
  "an Ingress drops a WAF": /\/a: the annotation \S+\/enable-modsecurity is gone[^]*also: \S+\/b\n/,
  "an Ingress with a WAF widens its allow list": /edited annotations: \S+\/allowlist-source-range\n/,
  "an Ingress drops passwords made by hand": /401 becomes 200[^]*edited annotations: .*auth-secret/,
  "a Secret made by hand gets another name":
    /with an error.*\n.*\n.*\n +edited annotations: \S+auth-secret\n +also: \S+\/b\n/,
  "a second host has a WAF too": /New warnings\n.*enable-modsecurity/,
  "a foreign filter's object is edited": /the filter Check \S+\/sso changes/,
  "a plugin is edited": /the Middleware \S+\/plugin changes/,
  "an ignored plugin is edited": /^Changed\n.*the ignored Middleware \S+\/plugin changes/,
  "an ignored annotation is edited": /^Changed\n.*the ignored annotation \S+\/enable-owasp-core-rules changes/,
  "a v1beta1 route gets a timeout": /^Changed\n/,
  "a snippet behind an allow list refuses a path": /\/metrics \(from 10\.0\.0\.0\): status 200 becomes 403/,
  "a long allow list grows": new RegExp(`adds ${ranges(50).slice(6).join(", ")} and drops 10.0.0.0/16\n`),
};
for (const [title, pattern] of Object.entries(wordings)) {
  test(`the report says that ${title}`, () => assert.match(formatText(reportOf(title)), pattern));
}

test("each rule with a header match appears once, with its value", () => {
  const routesOf = (title) => reportOf(title).changes.map((each) => each.route.replaceAll(/case-\d+-x\.test/g, "HOST"));
  assert.deepEqual(
    routesOf("new rules match the Host header"),
    hosts.map((host) => `${host}/ (header host = ${host})`),
  );
  assert.deepEqual(
    routesOf("new rules match other headers"),
    ["x-token = ***", "x-v = 1", "x-v = 2"].map((each) => `HOST/ (header ${each})`),
  );
});

test("the report has neither credentials nor stand-ins, and lists its assumptions", () => {
  assert.doesNotMatch(JSON.stringify(report), /hunter2|x-text-guard/);
  const text = formatMarkdown(reportOf("an Ingress with a WAF gains a path"), report.notes);
  for (const words of ["Nothing to decide", "which the files do not declare", "another controller enforces"]) {
    assert.ok(text.includes(words), words);
  }
});

test.run();
