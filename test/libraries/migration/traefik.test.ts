// runner: tier full
/** migrate-check takes the verdicts for Traefik's objects from the library's render. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { formatReport } from "../../../src/toolkit/migration/check/format.ts";
import { settingsOf } from "../../../src/toolkit/migration/check/values.ts";
import { nginx } from "../annotations/fixtures.ts";
import { ingress, service } from "../harness/objects.ts";
import { ingressRoute, middleware, rule, traefikAnnotations, traefikClass, traefikObject } from "../traefik/objects.ts";
import { check, contextOf } from "./controller.ts";
import { installation, routes, traefikDeployment, USUAL_FLAGS } from "./traefik-installation.ts";

const site = [installation, routes, service("web")];
const verdictsOf = ({ objects }) =>
  Object.fromEntries(objects.map(({ kind, name, verdict }) => [`${kind} ${name}`, verdict]));
const routeTo = (name, more, spec) => ingressRoute(name, [rule(`Host(\`${name}.test\`)`, "web", more)], spec);
const using = (name, reference = { name }) => routeTo(name, { middlewares: [reference] });

test("supported objects stay the same under the suggested values, which also copy the Service", async () => {
  const report = await check(site);
  assert.equal(report.summary.same, 6, formatReport(report));
  assert.doesNotMatch(report.notes.join(), /not checked|not in the input|--class|is internal/);
  assert.deepEqual(report.helmValues.haproxy.service, { externalTrafficPolicy: "Local" });
  assert.deepEqual(verdictsOf(await check(site, { settings: settingsOf(report.helmValues) })), verdictsOf(report));
});

test("without the library, the guards of routes, entry points and the default TLSOption are lost", async () => {
  const option = traefikObject("TLSOption", "kube-system/default", { minVersion: "VersionTLS13" });
  const report = await check([...site, option, routeTo("open")], { settings: settingsOf({}) });
  assert.partialDeepStrictEqual(verdictsOf(report), {
    "Ingress wiki": "blocked",
    "IngressRoute shop": "exposed",
    "IngressRoute open": "blocked",
    "Deployment traefik": "exposed",
    "TLSOption default": "exposed",
    "Middleware office": "lost",
  });
});

test("a route is exposed if another namespace's guarded rule outranks it only in Traefik", async () => {
  const guard = rule("PathPrefix(`/admin`)", "web", { priority: 1000, middlewares: [{ name: "office" }] });
  const report = await check([
    ...site,
    service("kube-system/web"),
    ingressRoute("kube-system/guard", [guard]),
    routeTo("open"),
  ]);
  assert.equal(verdictsOf(report)["IngressRoute open"], "exposed", formatReport(report));
  assert.match(formatReport(report), /priority 1000/);
});

test("values that only enable the library lose the middlewares of an entry point", async () => {
  const settings = settingsOf({ controller: { templateLibraries: { traefik: { enabled: true } } } });
  assert.match(formatReport(await check(site, { settings })), /EXPOSED +entryPoints.websecure.http.middlewares/);
});

test("files without an Ingress or an installation are checked, and each fault has its verdict", async () => {
  const dashboard = rule("PathPrefix(`/api`)", { kind: "TraefikService", name: "api@internal" });
  const report = await check([
    service("web"),
    middleware("plugin", { plugin: { shield: { key: "s3cret" } } }),
    middleware("retry", { retry: { attempts: 2 } }),
    middleware("password", { basicAuth: { secret: "sealed" } }),
    ["plugin", "retry", "password", "absent"].map((name) => using(name)),
    using("file", { name: "auth@file" }),
    using("foreign", { namespace: "edge", name: "auth" }),
    routeTo("private", {}, { entryPoints: ["lan"] }),
    routeTo("partly", {}, { entryPoints: ["lan", "web"] }),
    routeTo("acme", {}, { tls: { certResolver: "acme" } }),
    routeTo("classy", {}, { ingressClassName: "internal" }),
    routeTo("malformed", { match: "Host(`malformed.test`) &&" }),
    ingressRoute("charted", [rule("Host(`charted.test`)", "absent")]),
    ingressRoute("dashboard", [dashboard], { entryPoints: ["traefik"] }),
    traefikObject("IngressRouteUDP", "dns", {}),
  ]);
  const names = (verdict) =>
    report.objects.filter((each) => each.kind !== "Middleware" && each.verdict === verdict).map(({ name }) => name);
  assert.deepEqual(names("blocked"), [
    "plugin",
    "file",
    "foreign",
    "private",
    "partly",
    "acme",
    "classy",
    "malformed",
    "dns",
  ]);
  assert.deepEqual(names("unverified"), ["password", "absent", "charted"]);
  assert.deepEqual(names("lost"), ["dashboard"]);
  assert.partialDeepStrictEqual(verdictsOf(report), { "Middleware plugin": "blocked", "Middleware retry": "lost" });
  assert.deepEqual(contextOf({ helmValues: report.optInValues }), { traefik: { allowCrossNamespace: true } });
  assert.match(report.notes.join(), /Traefik's installation is not in the input/);
  assert.doesNotMatch(JSON.stringify(report), /s3cret/);
});

test("Helm values supply the Service, the TLS defaults and Middlewares", async () => {
  const traefikValues = {
    service: { spec: { loadBalancerSourceRanges: ["10.0.0.0/8"] } },
    ports: { web: null, websecure: { exposedPort: 4443 } },
    tlsOptions: { default: { minVersion: "VersionTLS13" } },
    extraObjects: [middleware("frames", { headers: { frameDeny: true } })],
  };
  const report = await check([service("web"), using("frames")], { traefikValues });
  assert.equal(report.summary.same, report.objects.length, formatReport(report));
  assert.equal(contextOf(report).traefik.tlsNamespace, "traefik");
  assert.deepEqual(report.helmValues.haproxy.service, {
    loadBalancerSourceRanges: ["10.0.0.0/8"],
    http: { enabled: false },
    https: { port: 4443 },
  });
});

test("--class selects one of two installations, and the other's Ingresses count as exposed", async () => {
  const objects = ["public", "private"].flatMap((name) => {
    const filters = ["crd", "ingress"].map((provider) => `--providers.kubernetes${provider}.ingressClass=${name}`);
    return [
      traefikDeployment({ args: [...USUAL_FLAGS, ...filters] }, [], name),
      { ...traefikClass, metadata: { name } },
      ingress(name, { [`www.${name}.test/`]: "web" }, { ingressClassName: name }),
      routeTo(name, {}, { ingressClassName: name }),
    ];
  });
  assert.match(formatReport(await check(objects)), /EXPOSED +controller\n.*several installations/);
  const report = await check([objects, service("web")], { classes: ["public"] });
  assert.deepEqual(verdictsOf(report), {
    "Ingress public": "same",
    "IngressRoute public": "same",
    "Deployment public": "exposed",
  });
  assert.match(formatReport(report), /Ingresses of private would be served too/);
});

test("the check of another controller's class suggests nothing of Traefik's", async () => {
  const blog = ingress("blog", { "blog.test/": "web" }, { ingressClassName: "nginx" });
  const { helmValues } = await check([...site, blog], { classes: ["nginx", ""] });
  assert.doesNotMatch(JSON.stringify(helmValues), /traefik/);
});

test("annotations of other controllers, which Traefik ignores, stay without effect unless they are guards", async () => {
  const leftovers = nginx({ "rewrite-target": "/", "limit-rps": 1 });
  const guard = nginx({ "auth-url": "http://gone.default.svc" });
  const report = await check([
    ...site,
    ingress("admin", { "admin.test/": "web" }, { ingressClassName: "traefik" }, guard),
    ingress("blog", { "blog.test/a": "web" }, { ingressClassName: "traefik" }, leftovers),
  ]);
  assert.deepEqual(report.helmValues.controller.templateLibraries, { traefik: { enabled: true } });
  assert.partialDeepStrictEqual(verdictsOf(report), { "Ingress blog": "different", "Ingress admin": "blocked" });
  assert.match(formatReport(report), /Traefik ignores this too, so it protects nothing\. Here it needs the library/);
});

test("settings without effect are not lost, and a CA that the files lack is only unverified", async () => {
  const report = await check([
    service("web"),
    ingress("old", { "old.test/": "web" }, {}, traefikAnnotations({ "ssl-redirect": true })),
    middleware("limit", { rateLimit: { average: 5, sourceCriterion: { ipStrategy: {} } } }),
    traefikObject("TLSOption", "mutual", { clientAuth: { secretNames: ["sealed"] } }),
    routeTo("mutual", {}, { tls: { options: { name: "mutual" } } }),
  ]);
  assert.partialDeepStrictEqual(verdictsOf(report), {
    "Ingress old": "different",
    "Middleware limit": "different",
    "IngressRoute mutual": "unverified",
  });
});

test("a Middleware shares the fault that closes its routes, and a name without a namespace is blocked", async () => {
  const naming = (name) =>
    ingress(
      name,
      { [`${name}.test/`]: "web" },
      {},
      traefikAnnotations({ "router.middlewares": `${name}@kubernetescrd` }),
    );
  const report = await check([
    service("web"),
    { apiVersion: "v1", kind: "Secret", metadata: { namespace: "default", name: "empty" }, data: {} },
    middleware("cycle", { chain: { middlewares: [{ name: "cycle" }] } }),
    middleware("password", { basicAuth: { secret: "empty" } }),
    middleware("small-pages", { compress: {} }),
    ["cycle", "password"].map((name) => using(name)),
    ["auth", "small-pages", "edge-auth"].map(naming),
  ]);
  assert.partialDeepStrictEqual(verdictsOf(report), {
    "Middleware cycle": "blocked",
    "Middleware password": "blocked",
    "Middleware small-pages": "different",
    "Ingress auth": "blocked",
    "Ingress small-pages": "blocked",
    "Ingress edge-auth": "unverified",
  });
  assert.match(formatReport(report), /default-small-pages@kubernetescrd/);
});

test.run();
