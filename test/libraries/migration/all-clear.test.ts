/** migrate-check says what it has not read, and fails only what would stop traffic or drop a guard. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { mergeAll, parseObjects } from "../../../src/engine/config/index.ts";
import { checkMigration } from "../../../src/toolkit/migration/check/check.ts";
import { formatComparison, formatReport } from "../../../src/toolkit/migration/check/format.ts";
import { fromFiles, loadRules } from "../../../src/toolkit/migration/check/input.ts";
import { settingsOf } from "../../../src/toolkit/migration/check/values.ts";
import { nginx } from "../annotations/fixtures.ts";
import { gateway, listener, route } from "../gateway/objects.ts";
import { ingress, service } from "../harness/objects.ts";
import { ingressRoute, middleware, rule } from "../traefik/objects.ts";
import { check, contextOf } from "./controller.ts";
import { inSystem, installation, traefikDeployment, USUAL_FLAGS } from "./traefik-installation.ts";

const verdictsOf = ({ objects }) => Object.fromEntries(objects.map(({ name, verdict }) => [name, verdict]));
const uncheckedOf = ({ notChecked }) => notChecked.map(({ object, key }) => `${object} ${key}`).sort();
const site = (name, annotations, backend = "web") =>
  ingress(name, { [`${name}.test/`]: backend }, { ingressClassName: "nginx" }, annotations);
const routeTo = (name, spec, more) => ingressRoute(name, [rule(`Host(\`${name}.test\`)`, "web", more)], spec);
const annotated = (object, annotations) => ({ ...object, metadata: { ...object.metadata, annotations } });

test("an annotation that nothing reads is not checked, or exposed if its name suggests a guard", async () => {
  const guard = { "haproxy.router.openshift.io/ip_whitelist": "192.0.2.1" };
  const report = await check([
    service("web"),
    annotated(service("api"), { "example.com/requireAuth": "true", "metallb.io/address-pool": "lan" }),
    site("listed", guard),
    site("behind", {}, "api"),
    site("tuned", {
      "haproxy.router.openshift.io/timeout": "2s",
      "example.com/author": "ann",
      "example.com/auth": "false",
    }),
    site("deployed", {
      "meta.helm.sh/release-name": "a",
      "cert-manager.io/issuer": "b",
      "helm.sh/resource-policy": "keep",
    }),
    gateway("edge", [listener("http", "HTTP", 80)]),
    annotated(route("shop", [{ backendRefs: [{ name: "web", port: 80 }] }]), guard),
  ]);
  assert.deepEqual(verdictsOf(report), {
    listed: "exposed",
    behind: "exposed",
    tuned: "same",
    deployed: "same",
    edge: "same",
    shop: "exposed",
  });
  assert.deepEqual(uncheckedOf(report), [
    "Ingress default/tuned example.com/auth",
    "Ingress default/tuned example.com/author",
    "Ingress default/tuned haproxy.router.openshift.io/timeout",
  ]);
  assert.match(formatReport(report), /Not checked.*\n.*timeout: Ingress default\/tuned/);
});

test("Traefik's values and options that are not translated fail the check", async () => {
  const traefikValues = {
    ports: { web: { appProtocol: "h2c", http: { sanitizePath: false } } },
    resources: { limits: { memory: "1Gi" } },
    ocsp: { enabled: true },
    firewall: { enabled: true },
  };
  const report = await check([service("web"), routeTo("open")], { traefikValues });
  const exposed = report.objects.flatMap(({ findings }) => findings.filter(({ impact }) => impact === "exposed"));
  const keys = exposed.map(({ key }) => key).sort();
  assert.deepEqual(keys, ["entryPoints.web.http.sanitizePath", "firewall", "ocsp", "ports.web.appProtocol"]);
  assert.match(formatReport(report), /EXPOSED +firewall/);
});

test("a NetworkPolicy that admits only the old controller is blocked, with the peer to add", async () => {
  const inNamespace = (name) => ({ namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": name } } });
  const old = { ...inNamespace("kube-system"), podSelector: { matchLabels: { "app.kubernetes.io/name": "traefik" } } };
  const policy = (id, from, app = id, ports?) => ({
    ...service(id, { podSelector: { matchLabels: { app } }, ingress: [{ from, ports }] }),
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
  });
  const report = await check([
    installation,
    service("web"),
    routeTo("open"),
    middleware("kube-system/frames", { headers: { frameDeny: true } }),
    policy("pods", [old]),
    policy("namespace", [inNamespace("kube-system")]),
    policy("sso/auth-service", [old]),
    policy("database/unrelated", [inNamespace("kube-system")]),
    policy("extended", [old, inNamespace("haptic")]),
    policy("completed", [old]),
    policy("second", [{ namespaceSelector: {} }], "completed"),
    policy("scraped", [old]),
    policy("metrics", [], "scraped", [{ port: 9090 }]),
    policy("half-edited", [old, { ...inNamespace("haptic-system"), podSelector: old.podSelector }]),
    policy("own-namespace", [old, { podSelector: { matchLabels: { "app.kubernetes.io/name": "haptic" } } }]),
    policy("other-namespace", [
      old,
      { ...inNamespace("edge"), podSelector: { matchLabels: { "app.kubernetes.io/name": "haptic" } } },
    ]),
    policy("other-port", [old], "ported", [{ port: 8080 }]),
    policy("haptic-port", [inNamespace("haptic-system")], "ported", [{ port: 9090 }]),
    policy("addresses", [{ ipBlock: { cidr: "10.42.0.0/16" } }]),
  ]);
  const blocked = report.objects.filter(({ verdict }) => verdict === "blocked").map(({ name }) => name);
  assert.deepEqual(blocked.sort(), [
    "auth-service",
    "half-edited",
    "namespace",
    "other-port",
    "own-namespace",
    "pods",
    "scraped",
  ]);
  assert.deepEqual(uncheckedOf(report), ["NetworkPolicy default/addresses spec.ingress[0].from"]);
  assert.match(formatReport(report), /NetworkPolicy default\/pods: blocked\n.*\n.*name: haptic-system.*name: haptic/);

  const withoutController = await check([service("web"), site("web"), policy("web", [inNamespace("ingress-nginx")])]);
  assert.equal(withoutController.summary.blocked, 1);
});

test("what Traefik ignores too is no loss, and its answer to any origin is a difference", async () => {
  const cors = { accessControlAllowOriginList: ["*"], accessControlAllowCredentials: true };
  const objects = [
    service("web"),
    routeTo("resolved", { tls: { certResolver: "default" } }),
    middleware("removed", { headers: { sslRedirect: true, sslHost: "a.test" } }),
    middleware("cors", { headers: cors }),
  ];
  const flags = [...USUAL_FLAGS, "--entryPoints.websecure.http.tls.certResolver=default"];
  const report = await check([objects, traefikDeployment({ args: flags })]);
  assert.deepEqual(new Set(Object.values(verdictsOf(report))), new Set(["different"]), formatReport(report));
  assert.match(formatReport(report), /accessControlAllowOriginListRegex/);

  const args = [...flags, "--certificatesResolvers.default.acme.tlsChallenge"];
  const older = await check([objects, traefikDeployment({ args, image: "traefik:v2.11" })]);
  assert.partialDeepStrictEqual(verdictsOf(older), { resolved: "blocked", removed: "lost", traefik: "blocked" });
});

test("a Gateway of Traefik keeps its class and ports, and a private Service stays private", async () => {
  const objects = [
    service("web"),
    routeTo("both"),
    gateway("edge", [listener("web", "HTTP", 8000)], { gatewayClassName: "traefik" }),
    ...["shop", "both"].map((name) =>
      route(`to-${name}`, [{ backendRefs: [{ name: "web", port: 80 }] }], { hostnames: [`${name}.test`] }),
    ),
    traefikDeployment({ args: [...USUAL_FLAGS, "--providers.kubernetesgateway"] }),
    {
      ...installation[2],
      metadata: { ...installation[2].metadata, labels: installation[2].spec.selector },
      spec: { ...installation[2].spec, type: "ClusterIP" },
    },
  ];
  const report = await check(objects);
  assert.partialDeepStrictEqual(
    verdictsOf(report),
    { edge: "same", "to-shop": "same", "to-both": "blocked" },
    formatReport(report),
  );
  assert.deepEqual(report.helmValues.sharedAddress, { className: "traefik", namespaces: ["default"] });
  assert.deepEqual(contextOf(report).gateway.publicPorts, { 8000: "http" });
  const settings = settingsOf({ controller: report.helmValues.controller });
  assert.equal(verdictsOf(await check(objects, { settings })).edge, "exposed");
});

test("what only a second Service publishes is served there, and is exposed anywhere else", async () => {
  const internal = { expose: { default: false, internal: true } };
  const second = { additionalServices: { internal: { type: "ClusterIP" } } };
  const usual = await check([service("web"), routeTo("open")], {
    traefikValues: { service: second, ports: { web: internal } },
  });
  assert.partialDeepStrictEqual(usual.helmValues.haproxy.service, {
    http: { enabled: false },
    internal: { enabled: true },
  });

  const traefikValues = { service: second, ports: { lan: { ...internal, port: 9080, exposedPort: 9080 } } };
  const objects = [service("web"), routeTo("private", { entryPoints: ["lan"] })];
  const { helmValues, summary } = await check(objects, { traefikValues });
  assert.equal(summary.exposed, 0);
  const onPublicPort = {
    templatingSettings: { extraContext: { traefik: { entryPoints: { lan: { port: "http", protocol: null } } } } },
  };
  for (const own of [
    { haproxy: { service: { extraPorts: [{ name: "lan", port: 9080 }] } } },
    { controller: { config: onPublicPort } },
  ]) {
    const settings = settingsOf(mergeAll([helmValues, own]));
    assert.match(formatReport(await check(objects, { traefikValues, settings })), /EXPOSED +entryPoints.lan\b/);
  }
  const edge = gateway("edge", [listener("lan", "HTTP", 9080)], { gatewayClassName: "traefik" });
  assert.match(formatReport(await check([objects, edge], { traefikValues })), /EXPOSED +listeners.lan\b/);
});

test("an entry point behind a load balancer that ends TLS gets plain HTTP, or is blocked", async () => {
  const traefikValues = {
    service: { annotations: { "service.beta.kubernetes.io/aws-load-balancer-ssl-cert": "arn" } },
    ports: { websecure: { tls: { enabled: false } } },
  };
  const plain = await check([service("web"), routeTo("plain")], { traefikValues });
  assert.equal(plain.helmValues.haproxy.service.https.targetPort, "offload");
  const mixed = await check([service("web"), routeTo("secure", { tls: {} })], { traefikValues });
  assert.match(formatReport(mixed), /BLOCKED +entryPoints.websecure.http.tls/);
});

test("a mounted file's middlewares become objects, without their passwords", async () => {
  const middlewares = { Login: { basicAuth: { users: ["ann:s3cret"] } }, frames: { headers: { frameDeny: true } } };
  const volumeMounts = [{ name: "dynamic", mountPath: "/dynamic" }];
  const report = await check([
    service("web"),
    routeTo("framed", {}, { middlewares: [{ name: "frames@file" }] }),
    routeTo("unknown", {}, { middlewares: [{ name: "other@file" }] }),
    inSystem("v1", "ConfigMap", { data: { "a.yaml": JSON.stringify({ http: { middlewares } }, null, 1) } }),
    traefikDeployment({ args: [...USUAL_FLAGS, "--providers.file.directory=/dynamic"], volumeMounts }, [
      { name: "dynamic", configMap: { name: "traefik" } },
    ]),
  ]);
  assert.partialDeepStrictEqual(verdictsOf(report), { framed: "same", unknown: "blocked" }, formatReport(report));
  assert.deepEqual(contextOf(report).traefik.fileMiddlewares, {
    Login: "kube-system/file-login",
    frames: "kube-system/file-frames",
  });
  assert.doesNotMatch(JSON.stringify(report), /s3cret/);
});

test("whatever trusts a tenant is only an opt-in", async () => {
  const snippet = (name) => `location /${name} { proxy_pass http://${name}.sso.svc:9000; }`;
  const report = await check([
    service("web"),
    site("outposts", nginx({ "server-snippet": snippet("a") + snippet("b") })),
    site("aliased", nginx({ "server-alias": "~^.+\\.example\\.test$" })),
  ]);
  assert.deepEqual(contextOf({ helmValues: report.optInValues }), {
    nginxIngress: { allowedServices: ["sso/a", "sso/b"], allowAliasExpressions: true },
  });
  assert.doesNotMatch(JSON.stringify(report.helmValues), /allowed|allowAlias/);
});

test("an invalid annotation has its file and line", async () => {
  const text = `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: shop
  annotations:
    nginx.ingress.kubernetes.io/proxy-body-size: 1m
    nginx.ingress.kubernetes.io/whitelist-source-range: office
spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}`;
  const rules = loadRules();
  const report = await checkMigration(fromFiles(parseObjects(text, "shop.yaml"), rules), rules);
  assert.match(formatReport(report), /whitelist-source-range \(shop.yaml:7\)/);
});

test("--compare reports the two proxies' own 404 pages in one line", () => {
  const difference = (path, status) => ({
    verdict: "different",
    object: "Ingress default/shop",
    method: "GET",
    url: `http://shop.test${path}`,
    old: { status, "x-content-type-options": "nosniff" },
    new: { status },
    fields: ["x-content-type-options"],
  });
  const differences = [difference("/a", "404"), difference("/b", "404"), difference("/", "200")];
  const lines = formatComparison({ differences, summary: { different: 3 } }).split("\n");
  assert.deepEqual(lines.filter((line) => line.includes("404")).length, 1);
  assert.ok(lines.some((line) => line.includes("http://shop.test/: 200 -> 200")));
});

test.run();
