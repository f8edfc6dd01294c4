/** A guard in a dialect whose library is off closes its route, and the dialect's other annotations close nothing. */
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { compare, versionOf } from "../comparison/versions.ts";
import { podPort, routeProblems, rule } from "../gateway/objects.ts";
import { explainedSuite, ingress, issue, reasons, startBackend, workload } from "../harness/index.ts";
import { policy, routeTarget } from "../policies/fixtures.ts";
import { annotated, edge, httpRoute, withEdge } from "../routes/site.ts";
import { ingressRoute, middleware, rule as traefikRule, traefikAnnotations, traefikCrds } from "../traefik/objects.ts";
import { haproxyIngress, haproxytech, native, nginx, opaque, site, withTls } from "./fixtures.ts";

const pod = await startBackend("web");
const authority = await issue(["client"]);
const WAF = { policies: { strict: {} } };
const OFFICE = "10.0.0.0/8";
const password = { "auth-secret": "users" };
const common = [
  workload(pod),
  opaque("users", { auth: "ann:{PLAIN}secret" }),
  opaque("keys", { keys: "key-1:ann" }),
  opaque("clients", { "ca.crt": authority.ca }),
];
const middlewares = traefikAnnotations({ "router.middlewares": "default-auth@kubernetescrd" });

const CLOSED = {
  "nginx-password": nginx({ ...password, "whitelist-source-range": OFFICE, "proxy-body-size": "1m" }),
  "nginx-auth-url": nginx({ "auth-url": "http://auth.test" }),
  "nginx-global-auth": nginx({ "enable-global-auth": true }),
  "nginx-client-ca": nginx({ "auth-tls-secret": "default/clients" }),
  "nginx-allow-list": nginx({ "allowlist-source-range": OFFICE }),
  "nginx-only-ipv6": nginx({ "allowlist-source-range": "::/0" }),
  "nginx-deny-list": nginx({ "denylist-source-range": OFFICE }),
  "nginx-waf": nginx({ "enable-modsecurity": true }),
  "haproxytech-password": haproxytech(password),
  "haproxytech-allow-list": haproxytech({ "allow-list": OFFICE }),
  "haproxytech-deny-list": { "haproxy.com/blacklist": OFFICE },
  "haproxy-ingress-oauth": haproxyIngress({ oauth: "oauth2_proxy" }),
  "haproxy-ingress-exception": haproxyIngress({ "allowlist-source-range": `0.0.0.0/0,!${OFFICE}` }),
  "haproxy-ingress-waf": haproxyIngress({ waf: "modsecurity" }),
  "shared-prefix": { "ingress.kubernetes.io/whitelist-source-range": OFFICE },
  "deny-list-for-allow-list": {
    ...nginx({ "whitelist-source-range": OFFICE }),
    ...native({ "denylist-source-range": OFFICE }),
  },
  "everyone-for-allow-list": {
    ...nginx({ "whitelist-source-range": OFFICE }),
    ...native({ "allowlist-source-range": "0.0.0.0/0,::/0" }),
  },
  "one-of-two-replaced": { ...nginx({ ...password, "whitelist-source-range": OFFICE }), ...native(password) },
};

const OPEN = {
  options: nginx({ "auth-realm": "Shop", "auth-type": "basic", "limit-whitelist": OFFICE, "limit-rps": 1 }),
  "no-global-auth": nginx({ "enable-global-auth": false }),
  everyone: nginx({ "whitelist-source-range": "::/0, 0.0.0.0/0" }),
  "everyone-haproxytech": haproxytech({ "allow-list": "0.0.0.0/0" }),
  empty: nginx({ "auth-url": "", "denylist-source-range": " " }),
  "optional-certificate": nginx({ "auth-tls-secret": "default/clients", "auth-tls-verify-client": "optional" }),
  "waf-off": nginx({ "enable-modsecurity": false, "enable-owasp-core-rules": true }),
  "waf-detects": haproxyIngress({ waf: "modsecurity", "waf-mode": "detect" }),
  "other-prefixes": { "auth-secret": "users", "example.com/auth-url": "http://auth.test" },
  ignored: haproxytech({ whitelist: OFFICE }),
  "other-traefik-keys": traefikAnnotations({ "router.entrypoints": "web", "router.middlewares": "" }),
};

/** With the status of HAPTIC's own guard. */
const REPLACED = {
  "key-for-password": [{ ...nginx(password), ...native({ "api-key-secret": "keys" }) }, 401],
  "password-for-service": [{ ...haproxyIngress({ "auth-url": "http://auth.test" }), ...native(password) }, 401],
  "allow-list": [{ ...haproxytech({ "allow-list": OFFICE }), ...native({ "allowlist-source-range": OFFICE }) }, 403],
  "deny-list": [
    { ...nginx({ "denylist-source-range": OFFICE }), ...native({ "denylist-source-range": OFFICE }) },
    "web",
  ],
};

const route = (name, annotations) => annotated(httpRoute(name, `${name}.test`, [rule("/", "web")]), annotations);
const onBoth = (name, annotations) => [site(name, annotations), route(name, annotations)];
const CHALLENGE = "/.well-known/acme-challenge/token";
const solver = ingress("solver", { [`~solver.test${CHALLENGE}`]: "web" });
solver.metadata.labels = { "acme.cert-manager.io/http01-solver": "true" };
const [guardedService, guardedSlice] = workload({ ...pod, name: "guarded" });

const withDefaults = (version?) =>
  withEdge({ version, extraContext: { annotations: { ignore: ["haproxy.org/whitelist"] } } }).put(common);

const objects = [
  ...Object.entries({ ...CLOSED, ...OPEN }).map(([name, annotations]) => onBoth(name, annotations)),
  ...Object.entries(REPLACED).map(([name, [annotations]]) => onBoth(name, annotations)),
  onBoth("middlewares", middlewares),
  site("middlewares-and-password", { ...middlewares, ...native(password) }),
  annotated(solver, nginx({ "whitelist-source-range": "0.0.0.0/0,::/0" })),
  ingress("renewing", { "renewing.test/": "web", [`renewing.test${CHALLENGE}`]: "web" }, {}, nginx(password)),
  ingress("admin", { "shop.test/admin": "web" }, {}, nginx(password)),
  site("shop", {}),
  site("certificate", { ...nginx(password), ...native({ "auth-tls-secret": "clients" }) }, "web", withTls),
  ingress("holder", { "host.test/holder": "web" }, {}, { ...native({ "host-defaults": true }), ...nginx(password) }),
  site("host", {}),
  site("passthrough", { ...native({ "ssl-passthrough": true }), ...nginx({ "whitelist-source-range": OFFICE }) }),
  annotated(guardedService, haproxyIngress({ "allowlist-source-range": OFFICE })),
  guardedSlice,
  ingress("services", { "services.test/guarded": "guarded", "services.test/": "web" }),
  route("with-policy", nginx({ "whitelist-source-range": OFFICE })),
  policy("office", { ...routeTarget("with-policy"), sourceAddress: { allow: [OFFICE] } }),
];

const clientOf =
  ({ proxy, rendered }, api = "Ingress") =>
  async (name, path = "/") =>
    (await proxy.request({ host: `${name}.test`, path, ...(api !== "Ingress" && { port: podPort(rendered) }) }))
      .outcome;

async function assertOutcomes(get, expected): Promise<void> {
  const actual = {};
  for (const name of Object.keys(expected)) actual[name] = await get(name);
  assert.equal(actual, expected);
}

const each = (table, outcome) => Object.fromEntries(Object.keys(table).map((name) => [name, outcome(name)]));

explainedSuite(
  "guards of dialects that are off",
  (version) => withDefaults(version).put(...objects),
  (test) => {
    for (const api of ["Ingress", "HTTPRoute"]) {
      test(`each closes its ${api}, with one Event`, async (context) => {
        await assertOutcomes(
          clientOf(context, api),
          each(CLOSED, () => 503),
        );
        for (const name of Object.keys(CLOSED)) {
          assert.equal(reasons(context.rendered, `${api} default/${name}`), ["AnnotationLibraryDisabled"], name);
        }
      });

      test(`an annotation that keeps no client out closes no ${api}`, (context) =>
        assertOutcomes(
          clientOf(context, api),
          each(OPEN, () => "web"),
        ));

      test(`a guard of the same kind on the ${api} replaces one`, (context) =>
        assertOutcomes(
          clientOf(context, api),
          each(REPLACED, (name) => REPLACED[name][1]),
        ));
    }

    test("Traefik's Middlewares close an Ingress, whatever else guards it, but no HTTPRoute", async (context) => {
      await assertOutcomes(clientOf(context), { middlewares: 503, "middlewares-and-password": 503 });
      assert.is(await clientOf(context, "HTTPRoute")("middlewares"), "web");
      assert.equal(reasons(context.rendered, "Ingress default/middlewares"), ["AnnotationLibraryDisabled"]);
      assert.equal(reasons(context.rendered, "Ingress default/other-traefik-keys"), []);
    });

    test("only the Ingress's own paths close, and ACME challenges are still answered", async (context) => {
      const get = clientOf(context);
      assert.equal([await get("shop", "/admin"), await get("shop")], [503, "web"]);
      assert.equal([await get("renewing"), await get("renewing", CHALLENGE)], [503, "web"]);
      assert.is(await get("solver", CHALLENGE), "web");
      assert.equal(reasons(context.rendered, "Ingress default/solver"), []);
    });

    test("a required client certificate and a policy replace a guard too", async (context) => {
      assert.is((await context.proxy.request({ host: "certificate.test", tls: true })).status, 403);
      assert.is(await clientOf(context, "HTTPRoute")("with-policy"), 403);
    });

    test("a guard in a host's defaults or on a Service closes the paths that it is for", async (context) => {
      const get = clientOf(context);
      assert.equal([await get("host"), await get("services", "/guarded"), await get("services")], [503, 503, "web"]);
    });

    test("a passthrough host is closed too", async ({ proxy }) => {
      assert.is((await proxy.request({ host: "passthrough.test", tls: true })).status, 503);
    });

    test("a closed HTTPRoute stays accepted", ({ rendered }) => {
      assert.is(routeProblems(rendered, "nginx-password"), "ResolvedRefs=False/AnnotationLibraryDisabled");
    });
  },
);

explainedSuite(
  "guards of dialects that are off, beside the traefik library",
  (version) =>
    withEdge({ version, libraries: ["traefik"], crds: traefikCrds }).put(
      common,
      annotated(edge(), nginx(password)),
      route("inherits", {}),
      middleware("office", { ipAllowList: { sourceRange: [OFFICE] } }),
      site("middleware", {
        ...traefikAnnotations({ "router.middlewares": "default-office@kubernetescrd" }),
        ...nginx({ "whitelist-source-range": OFFICE }),
      }),
      site("router", traefikAnnotations({ "router.priority": 5 })),
      ingressRoute("rule", [traefikRule("Host(`rule.test`)")], {}, nginx(password)),
    ),
  (test) => {
    test("the library's own Ingresses are served, and a Middleware replaces a guard of its kind", (context) =>
      assertOutcomes(clientOf(context), { middleware: 403, router: "web" }));

    test("a guard closes an IngressRoute, and the routes of a Gateway", async (context) => {
      assert.equal([await clientOf(context)("rule"), await clientOf(context, "HTTPRoute")("inherits")], [503, 503]);
    });
  },
);

const ofClass = { "kubernetes.io/ingress.class": "haptic" };

explainedSuite(
  "guards of dialects that are off, with routeDefaults and a strict class",
  (version) =>
    withEdge({
      version,
      libraries: ["nginx-ingress"],
      extraContext: {
        routeDefaults: { "allowlist-source-range": "127.0.0.0/8" },
        nginxIngress: { strictClasses: [""] },
      },
    }).put(
      common,
      site("strict", { ...haproxytech(password), ...middlewares }),
      site("defaults", { ...haproxytech({ "allow-list": `127.0.0.0/8,${OFFICE}` }), ...ofClass }),
      site("narrow", { ...haproxytech({ "allow-list": OFFICE }), ...ofClass }),
      {
        apiVersion: "networking.k8s.io/v1",
        kind: "IngressClass",
        metadata: { name: "haptic" },
        spec: { controller: "haproxy-haptic.org/ingress" },
      },
    ),
  (test) => {
    test("a default replaces an allow list that admits as much, and a strict class ignores other controllers", (context) =>
      assertOutcomes(clientOf(context), { defaults: "web", narrow: 503, strict: "web" }));
  },
);

plain(
  "the webhook admits such an Ingress, and advises the library or the removal before annotations.ignore",
  async () => {
    const libraries = withDefaults();
    await libraries.render();
    const [decision] = await libraries.review(site("shop", CLOSED["nginx-password"]));
    assert.is(decision.result, "allowed");
    assert.match(
      decision.warnings.join(" "),
      /auth-secret.*whitelist-source-range.*nginx-ingress.*503.*enable.*remove.*annotations\.ignore.*every Ingress, also with the library on/,
    );
  },
);

plain("a WAF replaces another controller's, unless it only detects", async () => {
  const leftover = nginx({ "enable-modsecurity": true });
  const { events } = await withEdge({ libraries: ["spoa-hub"], extraContext: { spoaHub: WAF } })
    .put(common, site("denies", { ...leftover, ...native({ "waf-policy": "strict" }) }))
    .put(site("detects", { ...leftover, ...native({ "waf-policy": "strict", "waf-mode": "detect" }) }))
    .render();
  const closed = events.filter((event) => event.includes("503")).map((event) => event.split(":")[0]);
  assert.equal(closed, ["AnnotationLibraryDisabled Ingress default/detects"]);
});

plain("the request diff shows that such a guard closes a route, and calls its removal unverified", async () => {
  const open = await versionOf([common, site("shop", {})]);
  const closed = await versionOf([common, site("shop", nginx(password))]);
  const added = await compare(open, closed);
  const removed = await compare(closed, open);
  const { isBroken, requests } = added.changes[0];
  assert.equal([isBroken, requests[0].before, requests[0].after], [true, "200", "503"]);
  assert.equal([removed.protection, removed.unverified[0].annotations], ["unverified", Object.keys(nginx(password))]);
});

plain.run();
