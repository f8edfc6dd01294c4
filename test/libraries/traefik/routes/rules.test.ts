import * as assert from "uvu/assert";
import { generator, sampleOf, whole } from "../../../support/random.ts";
import { isFullTier, testSeed } from "../../../support/tier.ts";
import { assertRoutes, ingress, luaActions, TRACE_LUA } from "../../harness/index.ts";
import { differentialSuite } from "../differential.ts";
import { ingressRoute, traefikClass } from "../objects.ts";
import { asTraefik, eventsOf, outcome, site, startPods, traefikIngress, when } from "./fixtures.ts";

const SERVICES = ["web", "api", "admin", "docs", "shop"];
const pods = await startPods(...SERVICES);

/** Each matcher, with requests that meet it and requests that do not. */
const MATCHERS = {
  "Path('/a')": [
    ["/a", "/a?x=1", "/%61"],
    ["/a/", "/ab", "/A"],
  ],
  "PathPrefix('/a')": [
    ["/a", "/ab", "/a/b", "//a"],
    ["/", "/A"],
  ],
  "PathPrefix('/a/')": [
    ["/a/", "/a/b"],
    ["/a", "/ab"],
  ],
  "PathPrefix('/.')": [["/.git"], ["/git"]],
  "PathPrefix('/ä b')": [["/%C3%A4%20b", "/%c3%a4%20b/c"], ["/b"]],
  'pathprefix("/a+(b)")': [["/a+(b)"], ["/aab"]],
  "PathRegexp('\\.(png|css)$')": [["/a/b.png"], ["/a.pngx"]],
  "PathRegexp('^/a/[0-9]+')": [["/a/12"], ["/b/a/12", "/A/1"]],
  "PathRegexp('(?i)^/a|/z$')": [["/A", "/b/z"], ["/b"]],
  "Method('post')": [[{ method: "POST" }], ["/"]],
  "Header('X-A', 'b')": [
    [{ headers: { "x-a": "b" } }, { headers: { "x-a": ["c", "b"] } }],
    ["/", { headers: { "x-a": "c,b" } }],
  ],
  "Header('X-A', '%[src] !,:#\"')": [[{ headers: { "x-a": '%[src] !,:#"' } }], ["/"]],
  "HeaderRegexp('X-A', 'b+c')": [[{ headers: { "x-a": "abbcd" } }], [{ headers: { "x-a": "ac" } }]],
  "Query('q', 'a b')": [
    ["/?q=a+b", "/?q=c&q=a%20b", "/?x=1;q=a+b"],
    ["/?q=a", "/"],
  ],
  "Query('q')": [
    ["/?q", "/?q="],
    ["/?q=1", "/"],
  ],
  "QueryRegexp('q', '^[0-9]+$')": [["/?q=12"], ["/?q=1a"]],
  "ClientIP('127.0.5.0/25')": [
    [{ from: "127.0.5.9" }],
    [{ from: "127.0.5.200" }, { headers: { "x-forwarded-for": "127.0.5.9" } }],
  ],
  "(ClientIP('127.0.5.9') || ClientIP('fd00::/8'))": [[{ from: "127.0.5.9" }], ["/"]],
  "!(PathPrefix('/a') || Method('POST'))": [["/b"], ["/a", { method: "POST" }]],
};
const matcherRoutes = Object.keys(MATCHERS).map((matcher, index) =>
  ingressRoute(`m${index}`, [when(`Host('m${index}.test')`), when(`Host('m${index}.test') && ${matcher}`, "api")]),
);

const random = generator(testSeed(7));
const pick = (items) => items[whole(random, items.length)];
const PATHS = ["/", "/a", "/a/", "/ab", "/a/b", "/a/b/c", "/b"];
const PLAIN = PATHS.flatMap((path) => [`PathPrefix('${path}')`, `Path('${path}')`]);
const OTHERS = ["Method('POST')", "Header('X-A', 'b')", "Query('q', '1')", "PathRegexp('b$')", "ClientIP('127.0.5.9')"];

function expression(depth, isPlain) {
  if (depth === 0 || random() < 0.3) return pick(isPlain || random() < 0.5 ? PLAIN : OTHERS);
  const operands = [expression(depth - 1, isPlain), expression(depth - 1, isPlain)];
  return isPlain ? `(${operands.join(" || ")})` : `${pick(["", "!"])}(${operands.join(pick([" && ", " || "]))})`;
}

/** IngressRoutes and Ingresses for one host. Their priorities differ, because Traefik does not define ties. */
function ruleSet(host, index) {
  const used = new Set();
  return SERVICES.flatMap((backend) => {
    const id = `s${index}-${backend}`;
    const path = pick(PATHS);
    const isIngress = random() < 0.25;
    const onHost = !isIngress && random() < 0.15 ? `HostRegexp('^${host}$')` : `Host('${host}')`;
    const match = `${onHost} && ${isIngress ? `PathPrefix('${path}')` : expression(2, index % 2 === 0)}`;
    const priority = pick([0, 1 + whole(random, 90)]);
    if (used.has(priority || match.length)) return [];
    used.add(priority || match.length);
    const entryPoints = sampleOf(random, ["web", "websecure"], pick([1, 2, 2]));
    return isIngress
      ? traefikIngress(
          id,
          { [host + path]: backend },
          { "router.priority": priority, "router.entrypoints": entryPoints },
        )
      : ingressRoute(id, [when(match, backend, { priority })], { entryPoints });
  });
}
const seededHosts = Array.from({ length: isFullTier ? 100 : 10 }, (_, index) => `s${index}.test`);

const objects = [
  pods,
  traefikClass,
  matcherRoutes,
  seededHosts.map(ruleSet),
  ingressRoute("priority", [
    when("Host('priority.test')", "web", { priority: 100 }),
    when("Host('priority.test') && PathPrefix('/deep')", "api", { priority: 1 }),
    when("Host('length.test') || Host('a-very-long-other-name.test')"),
    when("Host('length.test') && PathPrefix('/a')", "api"),
    when("Host('negative.test') && PathPrefix('/a')", "api", { priority: -5 }),
    when("Host('negative.test')"),
    when("PathPrefix('/everywhere')", "admin", { priority: 1000 }),
  ]),
  ingressRoute("hosts", [
    when("Host('UPPER.test')"),
    when("Host('*.wild.test')", "api"),
    when("Host('own.wild.test')", "docs", { priority: 1 }),
    when("HostRegexp('^r[0-9]\\.test$') && !Host('r2.test')", "shop"),
  ]),
  ingressRoute("old", [
    when("Host('v1.test', 'v2.test') && PathPrefix('/a', '/{id:[0-9]{2}}/x') && Query('q=1')", "web", { syntax: "v2" }),
    when("HostRegexp('{name}.v2.test') && Headers('X-A', 'b')", "api", { syntax: "v2" }),
  ]),
  site("pair", "web", { entryPoints: ["web"] }),
  ingressRoute("pair-secure", [when("Host('pair.test')", "api")], { entryPoints: ["websecure"] }),
  site("secure", "web", { tls: {} }),
  site("private", "web", { entryPoints: ["private"] }),
  site("classed", "web", {}, { "kubernetes.io/ingress.class": "other" }),
  site("ours", "web", { ingressClassName: "traefik" }),
  traefikIngress("prefix", {
    "prefix.test/api": "api",
    "prefix.test/docs/": "docs",
    "=prefix.test/a": "admin",
    "prefix.test/": "web",
  }),
  traefikIngress("wildcard", { "*.any.test/long": "api", "a.any.test/": "web", "longer-name.any.test/": "docs" }),
  traefikIngress("tls", { "tls.test/": "web" }, { "router.tls": true }),
  traefikIngress("inner", { "inner.test/": "web" }, { "router.entrypoints": "private" }),
  traefikIngress("regex", { "~regex.test/a[0-9]$": "web" }, { "router.pathmatcher": "PathRegexp" }),
  ingress("plain", { "mixed.test/api": "api" }),
  ingressRoute("mixed", [when("Host('mixed.test')"), when("Host('mixed.test') && PathPrefix('/api/admin')", "admin")]),
];

differentialSuite("Traefik's rules", { objects, extraContext: asTraefik, snippets: TRACE_LUA }, (test) => {
  for (const [index, [matcher, groups]] of Object.entries(MATCHERS).entries()) {
    test(`${matcher} selects the same requests`, async ({ same }) => {
      for (const [position, backend] of ["api", "web"].entries()) {
        const options = groups[position].map((each) => (typeof each === "string" ? { path: each } : each));
        const requests = options.map((each) => ({ host: `m${index}.test`, ...each }));
        assert.equal([...new Set(await same(requests, outcome))], [backend]);
      }
    });
  }

  test("the highest priority wins, and by default the longest rule", async ({ same }) => {
    const answers = await same(["priority.test/deep", "length.test/a", "negative.test/a"], outcome);
    assert.equal([...new Set(answers)], ["web"]);
    assert.equal(await same(["priority.test/everywhere"], outcome), ["admin", "admin"]);
  });

  test("hosts match in any case, by wildcard and by expression", ({ same }) =>
    same(["upper.test", "Upper.Test:8080", "a.wild.test", "a.b.wild.test", "own.wild.test", "r1.test", "r2.test"]));

  test("the syntax of version 2 has lists and placeholders", ({ same }) =>
    same([
      "v1.test/a?q=1",
      "v2.test/12/x?q=1",
      "v2.test/1/x?q=1",
      "v2.test/a",
      { host: "a.v2.test", headers: { "x-a": "b" } },
    ]));

  test("entry points, tls and the class are part of the match", async ({ same, rendered }) => {
    assert.equal(await same(["pair.test", "secure.test"], outcome), ["web", "api", 404, "web"]);
    await same(["private.test", "classed.test", "ours.test", "tls.test", "inner.test"]);
    assert.match(
      eventsOf(rendered, "IngressRoute default/private"),
      /^UnknownEntryPoint .*spec.entryPoints.*"private"/,
    );
  });

  test("the paths of Traefik's Ingresses are rules, whose prefixes compare characters", async ({ same }) => {
    assert.equal(await same(["prefix.test/apiv2"], outcome), ["api", "api"]);
    await same(["/docs", "/docs/", "/a", "/api/x"].map((path) => `prefix.test${path}`));
    await same(["a.any.test/long", "longer-name.any.test/long", "regex.test/x/a1", "regex.test/a12"]);
  });

  test("another Ingress shares the host, and keeps matching by segments", async ({ same, proxy }) => {
    await same(["mixed.test/", "mixed.test/api/x", "mixed.test/api/admin"]);
    await assertRoutes(proxy, { "mixed.test/apiv2": "web" });
  });

  test("seeded rule sets route alike", async ({ same }) => {
    const requests = seededHosts.flatMap((host) =>
      [...PATHS, "/abc", "/a/bb", "/c"].map((path) => ({
        host,
        path: path + pick(["", "?q=1"]),
        method: pick(["GET", "POST"]),
        headers: pick([{}, { "x-a": "b" }]),
        from: pick(["127.0.0.1", "127.0.5.9"]),
      })),
    );
    assert.is(new Set(await same(requests, outcome)).size, SERVICES.length + 1);
  });

  test("hosts, paths, priorities and entry points need no Lua", async ({ proxy }) => {
    const actionsOf = async (host) => {
      await proxy.request({ host, path: `/deep/${host}` });
      return luaActions(await proxy.logLine(`/deep/${host}`));
    };
    for (const host of ["pair.test", "priority.test", "prefix.test"]) assert.equal(await actionsOf(host), []);
    assert.equal(await actionsOf("r1.test"), ["route_match"]);
  });
});

differentialSuite(
  "Traefik's static settings",
  {
    objects: [
      pods,
      traefikClass,
      traefikIngress("strict", { "strict.test/api/": "api", "strict.test/": "web" }),
      site("ours", "web", {}, { "kubernetes.io/ingress.class": "edge" }),
      site("classless"),
    ],
    extraContext: asTraefik,
    settings: { strictPrefixMatching: true, ingressClass: "edge", entryPoints: { web: { redirectTo: "websecure" } } },
    flags: [
      "--providers.kubernetesIngress.strictPrefixMatching=true",
      "--entryPoints.web.http.redirections.entryPoint.to=:443",
    ],
  },
  (test) => {
    test("strictPrefixMatching compares segments", ({ same }) =>
      same(["strict.test/api", "strict.test/api/x", "strict.test/apiv2"]));

    test("ingressClass selects IngressRoutes, and redirectTo redirects every request", async ({ same }) => {
      assert.equal(await same(["ours.test", "classless.test"], outcome), [301, "web", 301, 404]);
      await same([{ host: "ours.test", method: "POST", path: "/a?b" }]);
    });
  },
);
