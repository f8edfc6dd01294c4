/** Where HAPTIC differs from Traefik on purpose: bad input closes routes, and namespaces do not trust each other. */
import { test as plainTest } from "uvu";
import * as assert from "uvu/assert";
import { closedFormOf } from "../../../../src/engine/stores/index.ts";
import { isFullTier } from "../../../support/tier.ts";
import { native } from "../../annotations/fixtures.ts";
import { assertRoutes, explainedSuite, ingress, issue, secret, trafficSuite } from "../../harness/index.ts";
import { observe, withTraefik } from "../differential.ts";
import { ingressRoute, middleware, traefikClass, traefikObject } from "../objects.ts";
import { asTraefik, eventsOf, outcome, site, startPods, streamRoute, traefikIngress, when } from "./fixtures.ts";

const pods = await startPods("web", "api", "b/web");
const TOP = { priority: 2 ** 62 };
const times = (count, make) => Array.from({ length: count }, (_, index) => make(index));

const BAD_RULES = {
  unclosed: ["PathPrefix('/admin'", /expected \) at the end/],
  operator: ["Path('/a') & Path('/b')", /expected && or \|\|/],
  matcher: ["Cookie('a')", /"cookie" does not exist/],
  arguments: ["PathPrefix('/a', '/b')", /2 arguments instead of 1.*syntax: v2/],
  renamed: ["Headers('a', 'b')", /does not exist.*syntax: v2/],
  expression: ["PathRegexp('(')", /missing/],
  address: ["ClientIP('office')", /address or a CIDR/],
  newline: ["Path('/a\nb')", /control character/],
  deep: [`${"(".repeat(3000)}Path('/')${")".repeat(3000)}`, /levels of parentheses/],
  wide: [times(30, () => "(Path('/a') || Path('/b'))").join(" && "), /more than 256 alternatives/],
  huge: [`Path('/${"a".repeat(200_000)}')`, /longer than 16384 bytes/],
};

/** The fields of a rule, those of the spec, and the Event. */
const WRONG_TYPES = {
  mapping: [{ middlewares: { name: "auth" } }, {}, "routes[0].middlewares must be a list of objects"],
  names: [{ middlewares: ["auth"] }, {}, "routes[0].middlewares must be a list of objects"],
  services: [{ services: ["web"] }, {}, "routes[0].services must be a list of objects"],
  priority: [{ priority: "high" }, {}, "routes[0].priority must be a number"],
  entry: [{}, { entryPoints: "web" }, "spec.entryPoints must be a list"],
  tls: [{}, { tls: false }, "spec.tls must be an object"],
  routes: [{}, { routes: when("Host('types.test') && Path('/routes')") }, "spec.routes must be a list of objects"],
};

const objects = [
  pods,
  site("types"),
  Object.entries(WRONG_TYPES).map(([name, [rule, spec]]) =>
    ingressRoute(`type-${name}`, [when(`Host('types.test') && Path('/${name}')`, "web", rule)], spec),
  ),
  site("private", "web", { entryPoints: "internal" }),
  site("flag", "web", { tls: true }),
  site("option", "web", { tls: { options: "strict" } }),
  streamRoute("mapping", when("HostSNI('db.test')", "web", { middlewares: { name: "office" } }), { passthrough: true }),
  traefikIngress("yes", { "yes.test/": "web" }, { "router.tls": "yes" }),
  traefikClass,
  Object.entries(BAD_RULES).flatMap(([name, [text]]) => [
    site(name),
    ingressRoute(`bad-${name}`, [when(`Host('${name}.test') && ${text}`)]),
  ]),
  ingress("beside", { "unclosed.test/ingress": "web" }),
  ingressRoute("alone", [when("Host('alone.test') &&"), when("Host('sibling.test')")]),
  ingressRoute("nameless", [when("Host('nameless.test')"), when("PathPrefix(/admin)")]),
  ingressRoute(
    "many",
    times(isFullTier ? 20_000 : 8000, (index) => when(`Host('many${index}.test') && PathPrefix('/admin')`)),
  ),
  ingressRoute(
    "long",
    times(480, (index) => when(`Host('long${index}.test') && Header('A', '${"a".repeat(2500)}')`)),
  ),
  site("many500"),
  ingress("many", { "many7000.test/": "web" }),
  ingressRoute("shop", [
    when("Host('shop.test')"),
    when("Host('shop.test') && PathPrefix('/lost')", "absent"),
    when("Host('shop.test') && PathPrefix('/file')", "web", { middlewares: [{ name: "auth@file" }] }),
    when("Host('shop.test') && PathPrefix('/new')", "web", { guard: "on" }),
  ]),
  site("child", "web", { parentRefs: [{ name: "shop" }] }),
  traefikIngress("typo", { "shop.test/typo": "web" }, { "router.middleware": "default-auth@kubernetescrd" }),
  closedFormOf(ingressRoute("rejected", [when("Host('shop.test') && PathPrefix('/rejected')")])),
  closedFormOf(traefikIngress("rejected", { "shop.test/ingress": "web" })),
  ingressRoute(
    "office",
    [when("Host('shop.test') && PathPrefix('/office')")],
    {},
    native({ "allowlist-source-range": "10.0.0.0/8" }),
  ),
  ingress("plain", { "plain.test/": "web" }),
  {
    ...ingressRoute("former", [when("Host('former.test', 'other.test')")]),
    apiVersion: "traefik.containo.us/v1alpha1",
  },
  ingressRoute("b/greedy", [
    when("HostRegexp('.+')", "web", TOP),
    when("Host('shop.test') || Host('plain.test')", "web", TOP),
    when("Host('sibling.test') && (PathPrefix('/b') || Path('/'))"),
  ]),
  site("victim"),
  middleware("my.lan", { ipAllowList: { sourceRange: ["192.0.2.0/24"] } }),
  traefikObject("TLSOption", "my-option", { minVersion: "VersionTLS12" }),
  ...["my.lan", "absent"].map((name) =>
    traefikIngress(
      `safe-${name}`,
      { [`safe.test/${name}`]: "web" },
      {
        "router.middlewares": `default_${name}@kubernetescrd`,
        "router.tls.options": "default_my-option@kubernetescrd",
      },
    ),
  ),
  ingressRoute("slow", [when("Host('slow.test')", "web", { respondingTimeouts: { readTimeout: "5s" } })]),
  traefikIngress("slow", { "slow.test/ingress": "api" }, { "router.respondingtimeouts.writetimeout": "5s" }),
  ingressRoute("b/broken", [when("Host('victim.test') && (")]),
  streamRoute("b/stream", when("HostSNI('victim.test') || HostSNI('plain.test')"), { passthrough: true }),
  ingress("b/stream", { "former.test/x": "web" }, {}, native({ "ssl-passthrough": true })),
];

explainedSuite(
  "IngressRoutes of several tenants",
  (version) => withTraefik({ version, extraContext: asTraefik }).put(objects),
  (test) => {
    for (const [name, [, message]] of Object.entries(BAD_RULES)) {
      test(`a rule that cannot be read closes its host, and says why (${name})`, async ({ proxy, rendered }) => {
        await assertRoutes(proxy, { [`${name}.test/admin`]: 503 });
        assert.match(eventsOf(rendered, `IngressRoute default/bad-${name}`), /^InvalidRule .*spec.routes\[0\].match/);
        assert.match(eventsOf(rendered, `IngressRoute default/bad-${name}`), message);
      });
    }

    test("a field of the wrong type closes its rules, and the Event names it", async ({ proxy, rendered }) => {
      for (const [name, [, , message]] of Object.entries(WRONG_TYPES)) {
        await assertRoutes(proxy, { [`types.test/${name}`]: 503 });
        assert.match(eventsOf(rendered, `IngressRoute default/type-${name}`), message);
      }
      await assertRoutes(proxy, { "types.test/": "web", "private.test/": "b/web" });
      assert.match(eventsOf(rendered, "IngressRoute default/flag"), "spec.tls must be an object");
      assert.match(eventsOf(rendered, "IngressRoute default/option"), "spec.tls.options must be an object");
      assert.match(eventsOf(rendered, "IngressRouteTCP default/mapping"), "middlewares must be a list");
      assert.match(eventsOf(rendered, "Ingress default/yes"), "router.tls must be true or false");
      assert.match(eventsOf(rendered, "Ingress default/typo"), "router.middleware is unknown.");
    });

    test("it closes its namespace's routes for that host, or else its object's hosts", ({ proxy }) =>
      assertRoutes(proxy, {
        "unclosed.test/ingress": 503,
        "alone.test/": 503,
        "sibling.test/x": "web",
        "nameless.test/": 503,
        "victim.test/": "web",
      }));

    test("an object with too many rules closes all of their hosts", async ({ proxy, rendered }) => {
      await assertRoutes(proxy, { "long479.test/": 503 });
      for (const index of [0, 500, 7000, 7999]) await assertRoutes(proxy, { [`many${index}.test/admin`]: 503 });
      assert.match(
        eventsOf(rendered, "IngressRoute default/many"),
        /^InvalidRule .*1000 matchers. Split the object.*$/,
      );
    });

    test("a rule that cannot be enforced answers 503 for its own matches only", ({ proxy }) =>
      assertRoutes(proxy, {
        "shop.test/": "web",
        "shop.test/lost": 503,
        "shop.test/file": 503,
        "shop.test/new": 503,
        "shop.test/typo": 503,
        "child.test/": 503,
      }));

    test("references may have the form of Traefik's safeNaming", async ({ proxy, rendered }) => {
      await assertRoutes(proxy, { "safe.test/my.lan": 403, "safe.test/absent": 503 }, true);
      assert.match(eventsOf(rendered, "Ingress default/safe-absent"), 'Middleware "default/absent" does not exist');
    });

    test("respondingTimeouts is ignored, with an Event", async ({ proxy, rendered }) => {
      await assertRoutes(proxy, { "slow.test/": "web", "slow.test/ingress": "api" });
      for (const kind of ["IngressRoute", "Ingress"]) {
        assert.match(eventsOf(rendered, `${kind} default/slow`), /^FieldIgnored .*respondingTimeouts/i);
      }
    });

    test("a quarantined object keeps its matches, and answers 503", ({ proxy }) =>
      assertRoutes(proxy, { "shop.test/rejected": 503, "shop.test/ingress2": 503 }));

    test("no spelling of a path avoids its rule's guard", ({ proxy }) =>
      assertRoutes(proxy, {
        "shop.test/office": 403,
        "shop.test//%6fffice": 403,
        "shop.test/;a/office": 403,
        "shop.test/x/../office": 400,
      }));

    test("no priority and no passthrough beats another namespace's older rule, but a longer or exact path does", async ({
      proxy,
      rendered,
    }) => {
      const kept = { "shop.test/": "web", "plain.test/": "web", "victim.test/": "web", "former.test/": "web" };
      await assertRoutes(
        proxy,
        { ...kept, "sibling.test/b": "b/web", "sibling.test/": "b/web", "free.test/": "b/web" },
        true,
      );
      assert.match(eventsOf(rendered, "IngressRoute b/greedy"), /RouteConflict .*"shop.test\/"/);
      assert.match(eventsOf(rendered, "IngressRoute default/alone"), /RouteTakenOver/);
    });
  },
);

const certificate = secret("own", await issue(["shop.test"]));
const strict = {
  reserveHosts: true,
  routeDefaults: { "allowlist-source-range": "127.0.5.0/24", "response-set-header": "X-A b" },
};
trafficSuite(
  "IngressRoutes with the operator's settings",
  (version) =>
    withTraefik({
      version,
      extraContext: strict,
      libraries: ["shared-address", "nginx-ingress"],
      settings: { entryPoints: { websecure: { asDefault: true } } },
    }).put(
      pods,
      certificate,
      site("shop", "web", { tls: { secretName: "own" } }),
      site("default"),
      ingress("plain", { "plain.test/": "web" }),
      ingress("b/late", { "shop.test/b": "web" }),
      ingressRoute("b/late", [when("Host('plain.test') && PathPrefix('/b')")]),
      streamRoute("stream", when("HostSNI('stream.test')"), {}),
    ),
  (test) => {
    const inside = { tls: true, from: "127.0.5.9" };

    test("routeDefaults apply to HTTP and TCP rules, also on the shared address", async ({ proxy }) => {
      const response = await proxy.request({ host: "shop.test", ...inside });
      assert.equal([response.outcome, response.headers["x-a"], response.certificate], ["web", "b", "shop.test"]);
      await assertRoutes(proxy, { "shop.test/": 403 }, true);
      assert.is(await observe(proxy, { host: "stream.test", ...inside }, outcome), "web");
      assert.is(await observe(proxy, { host: "stream.test", tls: true }), "refused");
    });

    test("IngressRoutes and Ingresses reserve hosts against each other", async ({ proxy, rendered }) => {
      for (const host of ["shop.test", "plain.test"]) {
        assert.is((await proxy.request({ host, path: "/b", ...inside })).outcome, "web");
      }
      for (const kind of ["Ingress", "IngressRoute"]) {
        assert.match(eventsOf(rendered, `${kind} b/late`), /HostReserved/);
      }
    });

    test("a route without entry points is only on those with asDefault", ({ proxy }) =>
      assertRoutes(proxy, { "default.test/": 404 }));
  },
);

plainTest("the webhook denies a malformed rule and, with denyTakeovers, a takeover without consent", async () => {
  const consent = { "hosts.haproxy-haptic.org/allow-takeover": "b" };
  const libraries = withTraefik({ extraContext: { denyTakeovers: true } }).put(
    pods,
    site("shop", "web", { entryPoints: ["websecure"] }),
    site("open", "web", {}, consent),
    ingress("plain", { "plain.test/": "web" }),
    ingressRoute("deep", [when("Host('deep.test') && PathPrefix('/api')")]),
  );
  await libraries.render();
  const below = (host, more = "PathPrefix('/b')") => ingressRoute("b/new", [when(`Host('${host}') && ${more}`)]);
  const cases = [
    [below("new.test", "("), false, /match cannot be read/],
    [below("shop.test"), false, /takes \/b on .*shop.test/],
    [below("plain.test", "PathPrefix('/b') && Method('GET')"), false, /takes \/b on .*plain.test/],
    [below("deep.test", "PathPrefix('/apiv2')"), false, /takes \/apiv2 on/],
    [ingress("b/new", { "shop.test/b": "web" }), false, /takes \/b on .*shop.test/],
    [streamRoute("b/new", when("HostSNI('deep.test')"), { passthrough: true }), false, /takes the TLS connections/],
    [below("open.test"), true, /Takeover: /],
    [site("b/new", "absent"), true, /does not exist/],
  ];
  for (const [object, isAllowed, message] of cases) {
    const [decision] = await libraries.review(object);
    assert.match(JSON.stringify(decision), message);
    assert.is(decision.result === "allowed", isAllowed, JSON.stringify(decision));
  }
});

plainTest.run();
