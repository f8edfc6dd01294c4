/** An ExternalName or a mirror leads into another namespace only with consent, for every kind of route. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { haproxyIngress, haproxytech, native, nginx } from "../annotations/fixtures.ts";
import { backendRef, filter, gateway, listener, podPort, resource, route, routeProblems } from "../gateway/objects.ts";
import { ingress, issue, reasons, service, startBackend, startDns, trafficSuite, workload } from "../harness/index.ts";
import { policy, uses } from "../policies/fixtures.ts";
import { withEdge } from "../routes/site.ts";
import { ingressRoute, middleware, rule, traefikClass, traefikCrds, traefikObject } from "../traefik/objects.ts";
import { alias, untilResolved } from "./local-names.ts";

const GATEWAY_API = "gateway.networking.k8s.io";
const payroll = await startBackend("hr/payroll");
const secure = await issue(["secure.test"]).then(({ certificate: cert, key }) =>
  startBackend("hr/payroll", { tls: { cert, key } }),
);
const web = await startBackend("web", {
  handle: ({ url }, response) => (response.statusCode = url === "/missing" ? 404 : 200),
});

const libraries = ["nginx-ingress", "haproxytech", "haproxy-ingress", "traefik"];
const settings = {
  nameservers: [await startDns()],
  externalName: { allowLoopback: true },
  haproxyIngress: { classes: ["community"] },
  haproxytech: { classes: ["haproxy"] },
  traefik: { entryPoints: { raw: { port: 7000, protocol: "tcp" } } },
};
const ingressClass = (name) => ({
  ...traefikClass,
  metadata: { name },
  spec: { controller: "haproxy-haptic.org/ingress" },
});
const build = (extraContext = {}, version = "3.4") =>
  withEdge({ version, libraries, crds: traefikCrds, extraContext: { ...settings, ...extraContext } }).put(
    ["haptic", "nginx", "community", "haproxy", "traefik"].map(ingressClass),
    workload(web),
    workload(payroll),
    alias("foreign", "payroll.hr.svc.cluster.local", payroll.port),
    alias("foreign-tls", "payroll.hr.svc.cluster.local", secure.port),
  );

const site = (name, backend, annotations = {}, ingressClassName = "haptic") =>
  ingress(name, { [`${name}.test/`]: backend }, { ingressClassName }, annotations);
const httpRoute = (name, backend, more = {}) =>
  route(name, [{ backendRefs: [backendRef(backend)], ...more }], { hostnames: [`${name}.test`] });
const onEdge = (rendered) => ({ port: podPort(rendered) });
const onPort =
  (port, more = {}) =>
  (rendered) => ({ port: podPort(rendered, port, "streams"), ...more });
const streamRoute = (name, kind, backend) =>
  route(name, [{ backendRefs: [backendRef(backend)] }], { parentRefs: [{ name: "streams", sectionName: name }] }, kind);
const streams = gateway("streams", [
  listener("tcp", "TCP", 9000),
  listener("tls", "TLS", 9001, { tls: { mode: "Passthrough" } }),
]);
const mirrorTo = (host) => ({ "mirror-target": `http://${host}$request_uri` });
const traefikRoute = (name, backend, more) => ingressRoute(name, [rule(`Host(\`${name}.test\`)`, backend, more)]);
const tcpRoute = (name, match, backend, spec) =>
  traefikObject("IngressRouteTCP", name, { routes: [{ match, services: [{ name: backend, port: 80 }] }], ...spec });
const missing = () => ({ path: "/missing" });

/** Each way to send a request for NAME.test to hr's pod: the objects, and the rest of the request. */
const WAYS = {
  ingress: [site("ingress", "foreign")],
  "traefik-class": [site("traefik-class", "foreign", {}, "traefik")],
  "nginx-annotation": [site("nginx-annotation", "foreign", nginx({ "proxy-read-timeout": 5 }))],
  "community-annotation": [site("community-annotation", "foreign", haproxyIngress({ "timeout-server": "5s" }))],
  "haproxy-annotation": [site("haproxy-annotation", "foreign", haproxytech({ "timeout-server": "5s" }))],
  canary: [
    [
      site("canary", "web"),
      ingress("young", { "canary.test/": "foreign" }, {}, native({ canary: true, "canary-weight": 100 })),
    ],
  ],
  passthrough: [site("passthrough", "foreign-tls", native({ "ssl-passthrough": true })), () => ({ tls: true })],
  fallback: [[service("empty"), site("fallback", "empty", native({ "default-backend": "foreign" }))]],
  pages: [site("pages", "web", nginx({ "default-backend": "foreign", "custom-http-errors": 404 })), missing],
  mirror: [site("mirror", "web", native(mirrorTo("payroll.hr.svc")))],
  "short-mirror": [site("short-mirror", "web", nginx(mirrorTo("payroll.hr")))],
  "resolved-mirror": [site("resolved-mirror", "web", native(mirrorTo(`payroll.hr.svc.corp.test:${payroll.port}`)))],
  "aliased-mirror": [site("aliased-mirror", "web", native(mirrorTo("foreign")))],
  http: [httpRoute("http", "foreign"), onEdge],
  "mirror-filter": [
    httpRoute("mirror-filter", "web", { filters: [filter("RequestMirror", { backendRef: backendRef("foreign") })] }),
    onEdge,
  ],
  "auth-filter": [
    httpRoute("auth-filter", "web", {
      filters: [filter("ExternalAuth", { protocol: "HTTP", backendRef: backendRef("foreign") })],
    }),
    onEdge,
  ],
  "policy-pages": [
    [
      policy("pages", { errorPages: { service: { name: "foreign", port: 80 }, statusCodes: [404] } }),
      httpRoute("policy-pages", "web", uses("pages")),
    ],
    (rendered) => ({ ...onEdge(rendered), ...missing() }),
  ],
  tcp: [[streams, streamRoute("tcp", "TCPRoute", "foreign")], onPort(9000)],
  tls: [streamRoute("tls", "TLSRoute", "foreign-tls"), onPort(9001, { tls: true })],
  traefik: [traefikRoute("traefik", "foreign")],
  weighted: [
    [
      traefikObject("TraefikService", "split", { weighted: { services: [{ name: "foreign", port: 80 }] } }),
      traefikRoute("weighted", { name: "split", kind: "TraefikService" }),
    ],
  ],
  "traefik-pages": [
    [
      middleware("pages", { errors: { status: ["404"], service: { name: "foreign", port: 80 } } }),
      traefikRoute("traefik-pages", "web", { middlewares: [{ name: "pages" }] }),
    ],
    missing,
  ],
  "traefik-tcp": [tcpRoute("traefik-tcp", "HostSNI(`*`)", "foreign", { entryPoints: ["raw"] }), () => ({ port: 7000 })],
  "traefik-tls": [
    tcpRoute("traefik-tls", "HostSNI(`traefik-tls.test`)", "foreign-tls", { tls: { passthrough: true } }),
    () => ({ tls: true }),
  ],
};
const everyWay = Object.values(WAYS).flatMap(([objects]) => objects);

/** These need no consent. */
const OPEN_WAYS = {
  "nginx-class": [site("nginx-class", "foreign", {}, "nginx")],
  "nginx-mirror": [site("nginx-mirror", "web", nginx(mirrorTo("payroll.hr.svc")), "nginx")],
  "community-class": [site("community-class", "foreign", {}, "community")],
  "haproxy-class": [site("haproxy-class", "foreign", {}, "haproxy")],
  "auth-url": [site("auth-url", "web", native({ "auth-url": "http://payroll.hr.svc/" }))],
  "aliased-auth-url": [site("aliased-auth-url", "web", native({ "auth-url": "http://foreign/" }))],
  outside: [[alias("outside", "crm.example.test", payroll.port), site("outside", "outside")]],
  own: [[alias("hr/own", "payroll.hr.svc.cluster.local", payroll.port), ingress("hr/own", { "own.test/": "own" })]],
};

const countRequests = () => payroll.requests.length + secure.requests.length;
const send = ({ proxy, rendered }, name, options) =>
  proxy.request({ host: `${name}.test`, ...options?.(rendered) }).catch(() => ({ outcome: "closed" }));

/** A mirror's copy arrives after the response. */
async function assertReached(site, ways) {
  await untilResolved(site.proxy);
  for (const [name, [, options]] of Object.entries(ways)) {
    const before = countRequests();
    await send(site, name, options);
    await until(`${name} reaches the pod`, () => countRequests() > before);
  }
}

trafficSuite(
  "another namespace without consent",
  (version) =>
    build({}, version).put(
      everyWay,
      Object.values(OPEN_WAYS).flatMap(([objects]) => objects),
    ),
  (test) => {
    test("auth URLs, outside hosts, the own namespace and imitating classes need no consent", (site) =>
      assertReached(site, OPEN_WAYS));

    for (const [name, [, options]] of Object.entries(WAYS)) {
      test(`${name} sends nothing to the other namespace`, async (site) => {
        const before = countRequests();
        await send(site, name, options);
        // A copy of that request would arrive before the end of this one.
        await send(site, "outside");
        assert.is(countRequests(), before + 1);
      });
    }

    test("a route answers as for a refused direct reference, and a refused mirror leaves it served", async (site) => {
      const expected = { ingress: 503, traefik: 503, http: 500, mirror: "web", "mirror-filter": "web", canary: "web" };
      for (const [name, outcome] of Object.entries(expected)) {
        assert.is((await send(site, name, WAYS[name][1])).outcome, outcome, name);
      }
      assert.is(routeProblems(site.rendered, "http"), "ResolvedRefs=False/RefNotPermitted");
      for (const object of ["Ingress default/ingress", "Ingress default/mirror", "IngressRoute default/traefik"]) {
        assert.equal(reasons(site.rendered, object), ["RefNotPermitted"], object);
      }
      const event = site.rendered.events.find((each) => each.includes("Ingress default/ingress:"));
      assert.match(event, /kind Ingress of the group networking.k8s.io, or hr\/payroll in \S*sharedServices/);
    });
  },
);

const grant = (from, name = "payroll", namespace = "default") =>
  resource("ReferenceGrant", "hr/grant", {
    from: from.map(([group, kind]) => ({ group, kind, namespace })),
    to: [{ group: "", kind: "Service", ...(name && { name }) }],
  });
const INGRESS = ["networking.k8s.io", "Ingress"];
const everyKind = [
  INGRESS,
  ...["HTTPRoute", "TCPRoute", "TLSRoute"].map((kind) => [GATEWAY_API, kind]),
  ...["IngressRoute", "IngressRouteTCP", "Middleware"].map((kind) => ["traefik.io", kind]),
];

for (const [title, extraContext, objects] of [
  ["a ReferenceGrant", {}, [grant(everyKind)]],
  ["the operator's list", { sharedServices: ["hr/payroll"] }, []],
]) {
  trafficSuite(
    `another namespace with ${title}`,
    (version) => build(extraContext, version).put(everyWay, objects),
    (test) => test("every kind of route reaches the Service", (site) => assertReached(site, WAYS)),
  );
}

async function isRefused(cluster, object = "Ingress default/probe") {
  return reasons(await cluster.render(), object).includes("RefNotPermitted");
}
const probing = (host, extraContext) => build(extraContext).put(alias("probe", host, 80), site("probe", "probe"));

test("each form of a Service's or pod's name counts, and no outside name does", async () => {
  const expected = {
    "payroll.hr.svc.cluster.local.": true,
    "absent.hr.svc.cluster.local": true,
    "pod-0.payroll.hr.svc.cluster.local": true,
    "web.default.svc.payroll.hr.svc.cluster.local": true,
    "payroll.hr.svc.clusterset.local": true,
    "payroll.hr.svc.corp.test": true,
    "10-0-0-1.hr.pod.cluster.local": true,
    "fd00--1.hr.pod.corp.test": true,
    // Through the ExternalName "foreign", and through itself.
    "foreign.default.svc.cluster.local": true,
    "probe.default.svc.cluster.local": true,
    "web.default.svc.cluster.local": false,
    "login.eu.svc.outside.test": false,
    "payroll.hr.example.test": false,
  };
  const cluster = probing("crm.example.test");
  const actual = {};
  for (const host of Object.keys(expected)) actual[host] = await isRefused(cluster.put(alias("probe", host, 80)));
  assert.equal(actual, expected);
});

test("a grant counts only for its kind, namespace and Service, and only while it exists", async () => {
  // The second route makes both read the Service's summary.
  const cluster = probing("payroll.hr.svc.cluster.local").put(site("second", "probe"));
  for (const other of [grant([[GATEWAY_API, "HTTPRoute"]]), grant([INGRESS], "wiki"), grant([INGRESS], "", "shop")]) {
    assert.ok(await isRefused(cluster.put(other)));
  }
  assert.not(await isRefused(cluster.put(grant([INGRESS], ""))));
  assert.ok(await isRefused(cluster.remove(grant([INGRESS]))));
});

test("a GRPCRoute needs consent too", async () => {
  const cluster = build().put(route("calls", [{ backendRefs: [backendRef("foreign")] }], {}, "GRPCRoute"));
  assert.is(routeProblems(await cluster.render(), "calls", "GRPCRoute"), "ResolvedRefs=False/RefNotPermitted");
  cluster.put(grant([[GATEWAY_API, "GRPCRoute"]]));
  assert.is(routeProblems(await cluster.render(), "calls", "GRPCRoute"), "");
});

test("a shared Service's own ExternalName needs consent only to leave its namespace", async () => {
  const cluster = probing("front.hr.svc.cluster.local").put(grant([INGRESS], "front"));
  assert.not(await isRefused(cluster.put(alias("hr/front", "payroll.hr.svc.cluster.local", 80))));
  assert.ok(await isRefused(cluster.put(alias("hr/front", "ledger.finance.svc.cluster.local", 80))));
});

test("the operator can share a namespace, mirror to any, and let Traefik's kinds cross namespaces", async () => {
  const cluster = probing("10-0-0-1.hr.pod.cluster.local", {
    sharedServices: ["hr/*"],
    routeDefaults: mirrorTo("copies.audit.svc"),
    traefik: { allowCrossNamespace: true },
  });
  cluster.put(service("audit/copies"), alias("audit", "copies.audit.svc.cluster.local", 80));
  cluster.put(traefikRoute("audit", "audit"), site("audit", "audit"));
  assert.not(await isRefused(cluster));
  assert.not(await isRefused(cluster, "IngressRoute default/audit"));
  assert.ok(await isRefused(cluster, "Ingress default/audit"));
});

test("a malformed list of shared Services is an error", async () => {
  const message = await build({ sharedServices: ["payroll"] })
    .render()
    .catch((error) => error.message);
  assert.match(message, "Use a list of NAMESPACE/NAME or NAMESPACE/*");
});

test.run();
