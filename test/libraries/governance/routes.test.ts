/** Rules on hosts and TLS, edits of the objects that routes use, and the guide's example for many teams. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { haproxyIngress, native, nginx } from "../annotations/fixtures.ts";
import { filter, gateway, listener, route, rule } from "../gateway/objects.ts";
import { hasFullSize, ingress, service, serviceBackend } from "../harness/index.ts";
import { apiKey, policy, routeTarget, target, uses } from "../policies/fixtures.ts";
import { ingressRoute, middleware, traefikObject, rule as traefikRule } from "../traefik/objects.ts";
import {
  anHTTPRoute,
  anIngress,
  anIngressRoute,
  annotated,
  cluster,
  example,
  hostOf,
  onEdge,
  verdict,
  verdicts,
} from "./fixtures.ts";

const TOKEN = "/.well-known/acme-challenge/token";
const FOREIGN = "payroll.corp.test";
const teams = example("hosts");
const enabled = (rules) => Object.fromEntries(Object.entries(rules).map(([k, v]) => [k, { enabled: true, ...v }]));
const onFields = {
  governance: {
    rules: enabled({
      hosts: {
        resource: "ingresses",
        path: "spec.rules[*].host",
        required: true,
        pattern: String.raw`^([a-z0-9-]+\.)*shop\.example\.com$`,
      },
      tls: { resource: "ingresses", satisfiedBy: "tls" },
      limit: { resource: "ingresses", path: "metadata.annotations['haproxy-haptic.org/rate-limit-rps']", default: 9 },
    }),
  },
};

async function assertVerdicts(live, cases) {
  const actual = [];
  for (const [object] of cases) actual.push(await verdict(live, object));
  assert.deepEqual(
    actual.map((text, index) => `${index} ${text}`),
    cases.map(([, text], index) => `${index} ${text}`),
  );
}

const shop = (annotations, spec) => anIngress("shop/a", annotations, spec);
const tlsFor = (...hosts) => ({ tls: [{ hosts, secretName: "tls" }] });
const solver = (id, host = hostOf(id)) => ingress(id, { [`~${host}${TOKEN}`]: "solver" });
const solverRoute = (id, host = hostOf(id)) =>
  route(id, [rule({ path: { type: "Exact", value: TOKEN } }, "solver")], { ...onEdge("http"), hostnames: [host] });

for (const [kind, settings] of Object.entries({ fields: onFields, effects: teams })) {
  test(`rules on ${kind} cover every name that an Ingress claims, and need TLS for each`, () =>
    assertVerdicts(cluster(settings), [
      [shop(), "admitted"],
      [shop(native({ "host-alias": "b.shop.example.com", "apex-www-redirect": true })), "admitted"],
      [shop(native({ "host-alias": FOREIGN })), "hosts"],
      [shop(native({ "host-alias-regex": ".*" })), "hosts"],
      [shop(native({ "redirect-from": FOREIGN })), "hosts"],
      [shop(nginx({ "server-alias": FOREIGN })), "hosts"],
      [shop(nginx({ "server-alias": "~^.*$" })), "hosts"],
      [shop(haproxyIngress({ "server-alias": FOREIGN })), "hosts"],
      [shop(haproxyIngress({ "server-alias-regex": ".*" })), "hosts"],
      [shop({ "traefik.ingress.kubernetes.io/router.priority": "1", ...native({ "host-alias": FOREIGN }) }), "hosts"],
      [shop({}, tlsFor("a.shop.example.com", FOREIGN)), "hosts"],
      [shop({}, { rules: [{ host: FOREIGN }] }), "hosts"],
      [shop({}, { rules: undefined, defaultBackend: serviceBackend("web") }), "hosts"],
      [ingress("shop/a", { "/": "web" }, { tls: [{ secretName: "tls" }] }), "hosts"],
      [shop({}, tlsFor("a.shop.example.com")), "admitted"],
      [shop({}, tlsFor("*.shop.example.com")), "admitted"],
      [shop({}, tlsFor("b.shop.example.com")), "tls"],
      [shop(native({ "host-alias": "b.shop.example.com" }), tlsFor("a.shop.example.com")), "tls"],
      [shop({}, { tls: undefined }), "tls"],
      [solver("shop/a"), "admitted"],
      [solver("shop/a", FOREIGN), "hosts"],
    ]));

  test(`an Ingress that breaks a rule on ${kind} stays served, and only its challenges can be edited`, async () => {
    const stored = shop(native({ "host-alias": FOREIGN }), tlsFor("b.shop.example.com"));
    const live = cluster(settings).put(stored, service("shop/web"));
    const rendered = await live.render();
    assert.match(rendered.map("path-prefix.map").join("\n"), /^payroll\.corp\.test\/ \S*shop_/m);
    assert.match(rendered.events.join("\n"), /GovernanceViolation Ingress shop\/a: Rule hosts: The host "payroll/);
    const withRule = ({ spec }) => ({
      ...stored,
      spec: { ...stored.spec, rules: [...spec.rules, ...stored.spec.rules] },
    });
    await assertVerdicts(live, [
      [withRule(solver("shop/a")), "admitted"],
      [withRule(solver("shop/b")), "admitted"],
      [withRule(solver("shop/a", "bank.test")), "hosts"],
      [withRule(ingress("a", { "a.shop.example.com/more": "web" })), "hosts"],
      [anIngress("shop/other"), "admitted"],
    ]);
  });
}

test("the guide's rules hold Gateway API and Traefik objects to their hosts and TLS", () => {
  const redirect = { filters: [filter("RequestRedirect", { scheme: "https" })], backendRefs: [] };
  const stream = (host) =>
    traefikObject("IngressRouteTCP", "shop/a", {
      routes: [{ match: `HostSNI(\`${host}\`)`, services: [{ name: "web", port: 80 }] }],
      tls: { passthrough: true },
    });
  const live = cluster(teams).put(middleware("shop/https", { redirectScheme: { scheme: "https" } }));
  return assertVerdicts(live, [
    [anHTTPRoute("shop/a", {}, { hostnames: ["*.shop.example.com", "shop.example.com"] }), "admitted"],
    [anHTTPRoute("shop/a", {}, { hostnames: ["*.example.com"] }), "hosts"],
    [anHTTPRoute("shop/a", {}, { hostnames: ["myshop.example.com"] }), "hosts"],
    [anHTTPRoute("shop/a", {}, { hostnames: undefined }), "hosts"],
    [anHTTPRoute("shop/a", {}, onEdge()), "admitted"],
    [anHTTPRoute("shop/a", {}, onEdge("http")), "tls"],
    [anHTTPRoute("shop/a", redirect, onEdge("http")), "admitted"],
    [solverRoute("shop/a"), "admitted"],
    [solverRoute("shop/a", FOREIGN), "hosts"],
    [gateway("shop/own", [listener("http", "HTTP", 80, { hostname: FOREIGN })]), "hosts"],
    [gateway("shop/own", [listener("http", "HTTP", 80, { hostname: "shop.example.com" })]), "admitted"],
    [ingressRoute("shop/a", [traefikRule(`Host(\`${FOREIGN}\`)`)], { tls: {} }), "hosts"],
    [ingressRoute("shop/a", [traefikRule("HostRegexp(`.+`)")], { tls: {} }), "hosts"],
    [anIngressRoute("shop/a", {}, {}), "tls"],
    [anIngressRoute("shop/a", { middlewares: [{ name: "https" }] }, { entryPoints: ["web"] }), "admitted"],
    [stream(FOREIGN), "hosts"],
    [shop(nginx({ "configuration-snippet": "expires 1h;" })), "rate rate-exemptions rate-key"],
    [shop(native({ "config-frontend": "http-request allow" })), "hosts rate rate-exemptions rate-key"],
  ]);
});

test("an edit of a policy or a Middleware that makes a route break a rule is denied, and a deletion gets an Event", async () => {
  const rate = (id, requests, more) => policy(id, { rateLimit: { requests }, ...more });
  const average = (id, value) => middleware(id, { rateLimit: { average: value, burst: 10 } });
  const attached = rate("shop/attached", 50, routeTarget("b"));
  const live = cluster({ governance: { rules: enabled({ rate: { setting: "rate-limit-rps", max: 100 } }) } }).put(
    [anHTTPRoute("shop/a", uses("named")), rate("shop/named", 50), anHTTPRoute("shop/b"), attached],
    [anIngressRoute("shop/c", { middlewares: [{ name: "limit" }] }), average("shop/limit", 50)],
    [anHTTPRoute("shop/waits", uses("late")), anIngressRoute("shop/waits", { middlewares: [{ name: "late" }] })],
    [anHTTPRoute("shop/old", uses("old")), rate("shop/old", 500), service("shop/web")],
    anHTTPRoute("shop/detached", {}, { parentRefs: [{ name: "own" }] }),
  );
  await assertVerdicts(live, [
    [rate("shop/named", 100), "admitted"],
    [rate("shop/named", 101), "rate"],
    [rate("shop/attached", 50, routeTarget("a")), "rate"],
    [rate("shop/second", 900, routeTarget("b")), "admitted"],
    [average("shop/limit", 200), "rate"],
    [rate("shop/late", 200), "rate"],
    [average("shop/late", 200), "rate"],
    [average("shop/late", 20), "admitted"],
    [rate("shop/old", 400), "admitted"],
    [gateway("shop/own", [listener("http", "HTTP", 80)]), "rate"],
    [anIngress("shop/canary", native({ canary: true })), "admitted"],
  ]);
  for (const waiting of [
    anHTTPRoute("shop/d", uses("late")),
    anIngressRoute("shop/d", { middlewares: [{ name: "late" }] }),
  ]) {
    const [{ result, warnings }] = await live.review(waiting);
    assert.equal(result, "allowed");
    assert.match(warnings.join("\n"), /late.* does not exist.* 503/);
  }
  assert.match(
    (await live.remove(attached).render()).events.join("\n"),
    /GovernanceViolation HTTPRoute shop\/b: Rule rate/,
  );

  live.put(rate("platform/all", 50, target("edge")));
  const [{ message }] = await live.review(rate("platform/all", 500, target("edge")));
  assert.equal(message, "This change makes a route of another namespace break the rule rate.");
});

test("a policy is judged while it waits for a Secret or a ConfigMap, whose arrival admission does not see", () => {
  const rules = enabled({
    hsts: { setting: "hsts-max-age", min: 600 },
    keys: { setting: "api-key-secret", required: true },
    networks: { setting: "allowlist-source-range", allowed: ["10.0.0.0/8"] },
    rate: { setting: "rate-limit-rps", max: 100 },
  });
  const good = { ...apiKey("absent"), rateLimit: { requests: 10 } };
  const specs = [
    [good, "admitted"],
    [{ ...good, rateLimit: { requests: 500 } }, "rate"],
    [{ ...good, hsts: { maxAgeSeconds: 5 } }, "hsts"],
    [{ ...good, sourceAddress: { configMapRef: { name: "absent" } } }, "networks"],
  ];
  const live = cluster({ hsts: { enabled: true }, governance: { rules } }).put(
    anHTTPRoute("shop/first", uses("late")),
    specs.map(([spec], index) => policy(`shop/stored${index}`, spec)),
  );
  return assertVerdicts(
    live,
    specs.flatMap(([spec, expected], index) => [
      [policy("shop/late", spec), expected],
      [anHTTPRoute("shop/second", uses(`stored${index}`)), expected],
    ]),
  );
});

test("a denial names the annotation, the policy or the Middleware to change", async () => {
  const live = cluster(teams).put(
    policy("shop/tenants", { rateLimit: { requests: 5, key: "$http_x_tenant" } }),
    middleware("shop/hosts", { rateLimit: { average: 5, sourceCriterion: { requestHost: true } } }),
  );
  for (const [object, origin] of [
    [shop(nginx({ "limit-whitelist": "10.0.0.0/8" })), "nginx.ingress.kubernetes.io/limit-whitelist"],
    [shop(native({ "src-ip-header": "X-Real-IP" })), "haproxy-haptic.org/src-ip-header"],
    [anHTTPRoute("shop/a", uses("tenants")), "HAProxyRoutePolicy shop/tenants"],
    [anIngressRoute("shop/a", { middlewares: [{ name: "hosts" }] }), "Middleware shop/hosts"],
  ]) {
    const [{ message }] = await live.review(object);
    assert.match(message, new RegExp(`Check .*${origin}`));
  }
});

test("five rules hold forty namespaces, and a new application passes a dry run", async () => {
  assert.ok(Object.keys(teams.governance.rules).length <= 5);
  const live = cluster(teams);
  const count = hasFullSize ? 1000 : 40;
  for (let i = 0; i < count; i++) {
    const id = `team${i % 40}/app${i}`;
    live.put([anIngress, anHTTPRoute, anIngressRoute][i % 3](id), service(`team${i % 40}/web`));
  }
  assert.doesNotMatch((await live.render()).events.join("\n"), /Governance/);
  const cases = Array.from({ length: 40 }).flatMap((_, i) => {
    const build = [anIngress, anHTTPRoute, anIngressRoute][i % 3];
    const own = (name) => build(`team${i}/${name}`);
    return [
      [{ ...build(`team${(i + 1) % 40}/foreign`), metadata: own("foreign").metadata }, "hosts"],
      [anIngress(`team${i}/plain`, {}, { tls: undefined }), "tls"],
      [annotated(own("fast"), native({ "rate-limit-rps": 101 })), "rate"],
      [annotated(own("exempt"), native({ "rate-limit-allowlist": "10.0.0.0/8" })), "rate-exemptions"],
      [[solver, solverRoute][i % 2](`team${i}/solver`), "admitted"],
    ];
  });
  assert.deepEqual(
    await verdicts(
      live,
      cases.map(([object]) => object),
    ),
    cases.map(([, expected]) => expected),
  );
  const application = [
    anIngress("new/a", { "traefik.ingress.kubernetes.io/router.middlewares": "new-limit@kubernetescrd" }),
    anHTTPRoute("new/b", uses("limit")),
    anIngressRoute("new/c", { middlewares: [{ name: "limit" }] }),
    policy("new/limit", { rateLimit: { requests: 10 } }),
    policy("new/keys", apiKey("keys")),
    middleware("new/limit", { rateLimit: { average: 10 } }),
  ];
  await assertVerdicts(
    live,
    application.map((object) => [object, "admitted"]),
  );

  for (const edited of [anIngress("team0/app0"), anHTTPRoute("team1/app1"), anIngressRoute("team2/app2")]) {
    live.put(edited);
    await live.render();
    const { stats } = (await live.put(annotated(edited, native({ "rate-limit-rps": 7 }))).render()).result;
    assert.ok(stats.executed <= 20, `${edited.kind}: ${stats.executed} of ${stats.components} instances ran`);
  }
});

test.run();
