// runner: tier full
/** migrate-check translates the installations of the two HAProxy controllers. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { settingsOf } from "../../../src/toolkit/migration/check/values.ts";
import { client, haproxyIngress, haproxytech, nginx, opaque, site, withTls } from "../annotations/fixtures.ts";
import { ingress, issue, Libraries, secret, service, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { BCRYPT } from "../routes/site.ts";
import { check, contextOf, findingsOf } from "./controller.ts";

const TECH = "haproxy.org/ingress-controller/haproxy";
const COMMUNITY = "haproxy-ingress.github.io/controller";
const INTERNAL = { "service.beta.kubernetes.io/azure-load-balancer-internal": "true" };
const inClass = { ingressClassName: "haproxy" };
const labels = { run: "edge" };

const object = (apiVersion: string, kind: string, name: string, rest: object) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: "edge" },
  ...rest,
});
const ingressClass = (controller: string, spec = {}) => ({
  ...object("networking.k8s.io/v1", "IngressClass", "haproxy", { spec: { controller, ...spec } }),
  metadata: { name: "haproxy" },
});
const controller = (image: string, ...args: string[]) =>
  object("apps/v1", "Deployment", "controller", {
    spec: { template: { metadata: { labels }, spec: { containers: [{ name: "main", image, args }] } } },
  });
const tech = (...args: string[]) => [
  ingressClass(TECH),
  controller("haproxytech/kubernetes-ingress:3.1.0", "--configmap=edge/main", "--ingress.class=haproxy", ...args),
];
const community = (...args: string[]) =>
  controller("jcmoraisjr/haproxy-ingress:v0.15.0", "--configmap=$(POD_NAMESPACE)/main", ...args);
const configMap = (name: string, data: object) => object("v1", "ConfigMap", name, { data });
const published = {
  ...object("v1", "Service", "published", {
    spec: { type: "LoadBalancer", selector: labels, loadBalancerSourceRanges: ["10.0.0.0/8"] },
  }),
  metadata: { name: "published", namespace: "edge", annotations: INTERNAL },
};
const verdicts = (report, name: string) =>
  Object.fromEntries(findingsOf(report, name).map(({ key, impact, status }) => [key, impact ?? status]));

const web = workload(await startBackend("web"));
const cluster = [web, secret("default-certificate", await issue(["secure.test"]))];
const secure = site("secure", {}, "web", { ...inClass, ...withTls });

const BODY = "<style>a{#x#}</style>{{{ user }}} {% end %}\n{{\n100% %[src] Zoë";
const page = (status: string, body = BODY) =>
  `HTTP/1.0 ${status}\r\nConnection: close\r\nContent-Length: 1\r\nContent-Type: text/x-page\r\n\r\n${body}`;
const LARGE = "x".repeat(16_000);

const techSites = [
  site("login", haproxytech({ "auth-type": "basic-auth", "auth-secret": "users" }), "web", inClass),
  site("down", {}, "absent", inClass),
  opaque("users", { ann: BCRYPT }),
  secure,
  site("plain", {}, "web", inClass),
  site("office", { "ingress.kubernetes.io/allow-list": "patterns/office" }, "web", inClass),
];
const techInput = [
  ...cluster,
  techSites,
  tech(
    "--configmap-errorfiles=edge/pages",
    "--configmap-patternfiles=edge/patterns",
    "--namespace-whitelist=default",
    "--namespace-whitelist",
    "shop",
  ),
  published,
  configMap("pages", {
    401: page("401 Unauthorized"),
    403: page("403 Forbidden"),
    404: page("404 Not Found", LARGE),
    503: page("503 Service Unavailable"),
    410: page("410 Gone"),
    500: page("500 Error", LARGE + LARGE),
    502: page("200 OK"),
    504: "<h1>No head</h1>",
  }),
  configMap("patterns", { office: "127.0.0.2\n", banned: "# abuse\n127.0.0.3\n192.0.2.0/24\n" }),
  configMap("main", {
    "cors-enable": "enabled",
    "cors-allow-origin": "^https://(a|b)\\.test$",
    "cors-max-age": "1m",
    "deny-list": "patterns/banned",
    "response-set-header": "X-Cluster blue",
    "forwarded-for": "true",
    "timeout-server": "2m",
    "syslog-server": "address:stdout",
    "client-ca": "edge/ca",
    "frontend-config-snippet": "http-request deny",
    "ssl-passthrough": "false",
    colour: "red",
  }),
];
const techReport = await check(techInput);

const communitySites = [
  secure,
  site("shop", {}, "web", inClass),
  ingress("admin", { "~shop.test/admin": "web" }, inClass, {
    "ingress.kubernetes.io/allowlist-source-range": "127.0.0.2",
  }),
];
const communityInput = [
  ...cluster,
  communitySites,
  ingressClass(COMMUNITY, { parameters: { kind: "ConfigMap", name: "class" } }),
  community("--annotations-prefix=ingress.kubernetes.io,example.com"),
  published,
  configMap("main", {
    "ssl-redirect-code": "301",
    "proxy-body-size": "1m",
    "auth-tls-secret": "edge/ca",
    hsts: "true",
    "request-add-headers": "X-Via: edge",
    "http-response-403": "\nError: denied\n",
    "http-response-404": "302 Found\nlocation: https://help.test/",
    "http-response-413": "content-type: text/x-page\n",
  }),
  configMap("class", { "proxy-body-size": "1k", "denylist-source-range": "127.0.0.3" }),
];
const communityReport = await check(communityInput);

test("the IngressClass alone selects the library and its defaults", async () => {
  for (const [name, library, hsts] of [
    [TECH, "haproxytech", undefined],
    [COMMUNITY, "haproxyIngress", true],
  ] as const) {
    const report = await check([...cluster, secure, ingressClass(name)]);
    const context = contextOf(report);
    assert.deepEqual(Object.keys(report.helmValues.controller.templateLibraries), [library]);
    assert.deepEqual([context.sslRedirect, context.hsts?.enabled], [{ enabled: true, code: 302 }, hsts]);
    assert.deepEqual([context[library].classes, report.helmValues.ingressClass.controller], [["haproxy"], name]);
    assert.match(report.notes.join("\n"), /gets a public load balancer/);
  }
});

test("the only workload of a controller is translated even if its flags do not name the class", async () => {
  const unnamed = controller("haproxytech/kubernetes-ingress:3.1.0", "--configmap=edge/main");
  for (const classes of [[], [ingressClass(TECH)]]) {
    const report = await check([...cluster, secure, classes, unnamed, configMap("main", { "client-ca": "edge/ca" })]);
    assert.deepEqual(verdicts(report, "main"), { "client-ca": "exposed" });
  }
});

test("an internal Service stays internal, and a shared annotation prefix enables no second library", () => {
  for (const { helmValues } of [techReport, communityReport]) {
    assert.deepEqual(helmValues.haproxy.service, { annotations: INTERNAL, loadBalancerSourceRanges: ["10.0.0.0/8"] });
    assert.equal(Object.keys(helmValues.controller.templateLibraries).length, 1);
  }
  assert.deepEqual(techReport.helmValues.controller.watchNamespaces, ["default", "shop"]);
});

test("a protection in the ConfigMap or the flags is carried over or reported as exposed", () => {
  const failing = (report, name: string) =>
    Object.entries(verdicts(report, name)).filter(([, verdict]) => verdict !== "same" && verdict !== "different");
  assert.deepEqual(Object.fromEntries(failing(techReport, "main")), {
    "client-ca": "exposed",
    "frontend-config-snippet": "exposed",
    colour: "exposed",
  });
  assert.deepEqual(failing(communityReport, "main"), [["auth-tls-secret", "exposed"]]);
  assert.deepEqual(failing(communityReport, "controller"), [["--annotations-prefix", "exposed"]]);
  assert.deepEqual([failing(techReport, "office"), failing(communityReport, "admin")], [[], []]);
  assert.equal(contextOf(techReport).timeouts.server, "120s");
});

test("values that drop the class, a default or the Service's restriction are reported as exposed", async () => {
  const values = { controller: { templateLibraries: { haproxyIngress: { enabled: true } } } };
  const report = await check(communityInput, { settings: settingsOf(values) });
  assert.equal(verdicts(report, "admin").pathType, "exposed");
  assert.equal(verdicts(report, "class")["denylist-source-range"], "exposed");
  assert.equal(verdicts(report, "published")["spec.loadBalancerSourceRanges"], "exposed");
});

test("a setting of a host or a backend is reported on the other Ingresses that it covered", async () => {
  const report = await check([
    ...cluster,
    ingressClass(COMMUNITY, { parameters: { kind: "ConfigMap", name: "absent" } }),
    site(
      "a",
      { "ingress.kubernetes.io/auth-tls-secret": "ca", ...haproxyIngress({ "timeout-server": "1m" }) },
      "web",
      inClass,
    ),
    ingress("b", { "a.test/b": "web" }, inClass),
  ]);
  assert.deepEqual(verdicts(report, "b"), {
    "haproxy-ingress.github.io/auth-tls-secret": "exposed",
    "haproxy-ingress.github.io/timeout-server": "different",
  });
  assert.deepEqual(verdicts(report, "haproxy"), { "spec.parameters": "exposed" });
});

test("of two controllers only one is translated, and --class selects it", async () => {
  const canary = site("old", nginx({ canary: true, "canary-by-header": "X-Beta" }), "web", {
    ingressClassName: "nginx",
  });
  const input = [...cluster, canary, site("new", haproxytech({ check: true }), "web", inClass), tech(), published];
  const both = await check(input);
  assert.deepEqual(verdicts(both, "controller"), { controller: "exposed" });
  assert.equal(contextOf(both).nginxIngress.stickyCanaries, true);
  const one = await check(input, { classes: ["haproxy"] });
  assert.deepEqual(one.helmValues.haproxy.service.annotations, INTERNAL);
  assert.equal(contextOf(one).nginxIngress, undefined);
});

test("another controller's leftover annotations turn on no library", async () => {
  const leftovers = { ...nginx({ "rewrite-target": "/", "auth-url": "?" }), ...haproxyIngress({ hsts: true }) };
  const report = await check([...cluster, site("old", leftovers, "web", inClass), tech()]);
  assert.deepEqual(Object.keys(report.helmValues.controller.templateLibraries), ["haproxytech"]);
  assert.deepEqual(verdicts(report, "old"), {
    ...nginx({ "rewrite-target": "same", "auth-url": "blocked" }),
    ...haproxyIngress({ hsts: "same" }),
  });
});

test("only a move from NGINX gets the notes about framing, header names, URLs, timeouts and metrics", async () => {
  const notes =
    /without Content-Length.*headerCase.*non-ASCII.*read timeout.*nginx_ingress_controller_.*ingressNginxRules/;
  const report = await check([...cluster, site("old", nginx({ "auth-response-headers": "X-User" }))]);
  assert.match(report.notes.join(" "), notes);
  assert.equal(JSON.stringify(report).match(/after a read timeout/g)?.length, 1);
  assert.deepEqual(verdicts(report, "old"), nginx({ "auth-response-headers": "different" }));
  assert.doesNotMatch(techReport.notes.join(" "), notes);
});

test("an error page that is not copied, or that the values drop, is reported as lost", async () => {
  const lost = (report) =>
    Object.keys(verdicts(report, "pages")).filter((key) => verdicts(report, "pages")[key] === "lost");
  assert.deepEqual(lost(techReport), ["410", "500", "502", "504"]);
  assert.deepEqual(lost(await check(techInput, { settings: settingsOf(techReport.helmValues) })), lost(techReport));
  assert.equal(lost(await check(techInput, { settings: settingsOf({}) })).length, 8);
});

test("pages and a Service's passthrough are never reported as the same", async () => {
  const pages = { 200: "lost", 404: "lost", 410: "different", 495: "lost", 496: "lost" };
  const expected = haproxyIngress(
    Object.fromEntries(Object.entries(pages).map(([code, verdict]) => [`http-response-${code}`, verdict])),
  );
  const tunnel = (name: string) => service(name, undefined, { annotations: haproxytech({ "ssl-passthrough": true }) });
  const report = await check([
    ...cluster,
    site("pages", expected),
    [tunnel("whole"), site("whole", {}, "whole")],
    [tunnel("part"), ingress("part", { "part.test/a": "part" })],
  ]);
  assert.deepEqual(verdicts(report, "pages"), expected);
  assert.deepEqual(verdicts(report, "whole"), haproxytech({ "ssl-passthrough": "different" }));
  assert.deepEqual(verdicts(report, "part"), haproxytech({ "ssl-passthrough": "blocked" }));
});

const serve = (report, library: string, objects: object[]) => (version: string) =>
  new Libraries({
    version,
    libraries: [library],
    files: report.helmValues.controller.config.files,
    extraContext: { ...contextOf(report), ingressController: report.helmValues.ingressClass.controller },
  }).put(cluster, objects, ingressClass(report.helmValues.ingressClass.controller));

const outcome = async (proxy, target: string, options = {}) => (await client(proxy, false)(target, options)).outcome;

trafficSuite("the values for haproxytech", serve(techReport, "haproxytech", techSites), (test) => {
  test("spec.tls alone redirects, and the ConfigMap's keys are defaults", async ({ proxy }) => {
    assert.equal(await outcome(proxy, "secure"), 302);
    const { headers } = await client(proxy, false)("plain", { headers: { origin: "https://b.test" } });
    assert.deepEqual([headers["access-control-allow-origin"], headers["x-cluster"]], ["https://b.test", "blue"]);
  });

  test("the error files replace HAProxy's pages, and stay text", async ({ proxy }) => {
    const get = client(proxy, false);
    for (const [name, code] of Object.entries({ login: 401, office: 403, unknown: 404, down: 503 })) {
      const { status, headers, body } = await get(name);
      assert.deepEqual(
        [status, headers["content-type"], body],
        [code, "text/x-page", `${code === 404 ? LARGE : BODY}\n`],
      );
    }
    assert.match((await get("login")).headers["www-authenticate"], /^Basic/);
  });

  test("pattern files apply in the ConfigMap and in annotations", async ({ proxy }) => {
    assert.equal(await outcome(proxy, "plain", { from: "127.0.0.3" }), 403);
    assert.deepEqual(
      [await outcome(proxy, "office"), await outcome(proxy, "office", { from: "127.0.0.2" })],
      [403, "web"],
    );
  });
});

trafficSuite("the values for HAProxy Ingress", serve(communityReport, "haproxy-ingress", communitySites), (test) => {
  test("a path without a type is a string prefix in any letter case", async ({ proxy }) => {
    for (const path of ["/admin", "/admin.php", "/Admin"]) assert.equal(await outcome(proxy, `shop${path}`), 403, path);
    assert.equal(await outcome(proxy, "shop/other"), "web");
  });

  test("the ConfigMap adds request headers", async ({ proxy }) => {
    const { echo } = await client(proxy, false)("shop", { headers: { "x-via": "cdn" } });
    assert.equal(echo.headers["x-via"], "cdn, edge");
  });

  test("a page in the ConfigMap may have only a status, headers or a body", async ({ proxy }) => {
    const get = client(proxy, false);
    const moved = await get("unknown");
    assert.deepEqual([moved.status, moved.headers.location], [302, "https://help.test/"]);
    const large = await get("shop", { method: "POST", body: "x".repeat(2000) });
    assert.deepEqual([large.status, large.headers["content-type"], large.body], [413, "text/x-page", ""]);
    assert.equal((await get("shop/admin")).body.trim(), "Error: denied");
  });

  test("the class's ConfigMap overrides the global one", async ({ proxy }) => {
    assert.equal(await outcome(proxy, "secure"), 301);
    assert.equal(await outcome(proxy, "shop", { method: "POST", body: "x".repeat(2000) }), 413);
    assert.equal(await outcome(proxy, "shop", { from: "127.0.0.3" }), 403);
  });
});

test.run();
