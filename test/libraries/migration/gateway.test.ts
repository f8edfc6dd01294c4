// runner: tier ci
/** migrate-check names what Gateways and routes of other implementations would lose. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { settingsOf } from "../../../src/toolkit/migration/check/values.ts";
import { formatReport } from "../../../src/toolkit/migration/check/format.ts";
import { backendRef, certificates, filter, gateway, listener, resource, route, rule } from "../gateway/objects.ts";
import { ingress, service } from "../harness/objects.ts";
import { check } from "./controller.ts";

const GROUP = "gateway.networking.k8s.io";
const http = [listener("http", "HTTP", 80)];
const foreign = (type: string, id: string, spec: object) => {
  const [group, kind] = type.split("/");
  return { ...resource(kind!, id, spec), apiVersion: `${group}/v1alpha1` };
};
const envoy = (kind: string, id: string, spec: object) => foreign(`gateway.envoyproxy.io/${kind}`, id, spec);
const target = (kind: string, name: string, more = {}) => ({ targetRefs: [{ group: GROUP, kind, name, ...more }] });
const plain = (name: string, spec = {}, first = {}) =>
  route(name, [rule("/", "web", first)], { hostnames: [`${name.replace("/", "-")}.test`], ...spec });
const on = (name: string, sectionName?: string) => ({ parentRefs: [{ name, sectionName }] });
const extension = (group: string, kind: string, name: string) => ({
  filters: [filter("ExtensionRef", { group, kind, name })],
});
const withMetadata = (object, metadata: object) => ({ ...object, metadata: { ...object.metadata, ...metadata } });
const parameters = (name: string) => ({
  gatewayClassName: "eg",
  infrastructure: { parametersRef: { group: "gateway.envoyproxy.io", kind: "EnvoyProxy", name } },
});
const basicAuth = { basicAuth: { users: { name: "s3cret" } } };

const input = [
  service("web"),
  service("mtls"),
  gateway("edge", http, { gatewayClassName: "eg" }),
  { ...plain("open"), apiVersion: `${GROUP}/v1beta1` },
  plain("staff"),
  envoy("SecurityPolicy", "staff", { ...target("HTTPRoute", "staff"), ...basicAuth, cors: {} }),
  envoy("SecurityPolicy", "other/elsewhere", { ...target("HTTPRoute", "open"), ...basicAuth }),
  withMetadata(plain("labeled"), { labels: { tier: "admin" } }),
  envoy("SecurityPolicy", "by-label", {
    targetSelectors: [{ kind: "HTTPRoute", matchLabels: { tier: "admin" } }],
    oidc: {},
  }),
  plain("tuned"),
  envoy("BackendTrafficPolicy", "tuned", { ...target("HTTPRoute", "tuned"), retry: {}, tcpKeepalive: {} }),
  plain("unknown"),
  foreign("example.com/MagicPolicy", "magic", { targetRef: { group: GROUP, kind: "HTTPRoute", name: "unknown" } }),
  plain("replaced"),
  foreign("gateway.kgateway.dev/TrafficPolicy", "old", {
    ...target("HTTPRoute", "replaced"),
    rateLimit: {},
    newField: {},
  }),
  foreign("haproxy-haptic.org/HAProxyRoutePolicy", "new", {
    ...target("HTTPRoute", "replaced"),
    rateLimit: { requests: 5 },
  }),
  plain("filtered", {}, extension("traefik.io", "Middleware", "office")),
  foreign("traefik.io/Middleware", "office", { ipAllowList: { sourceRange: ["10.0.0.0/8"] } }),
  route("outside", [{ backendRefs: [backendRef("api", { group: "gateway.envoyproxy.io", kind: "Backend" })] }]),
  route("lookahead", [rule({ path: { type: "RegularExpression", value: "/(?!admin).*" } }, "web")]),
  route("secured", [rule("/secured", "mtls")]),
  foreign("networking.istio.io/DestinationRule", "mtls", { host: "mtls", trafficPolicy: { tls: {} } }),
  withMetadata(plain("kong"), { annotations: { "konghq.com/plugins": "key-auth" } }),
  plain("parentless", on("absent")),
  plain("in-mesh", { parentRefs: [{ group: "", kind: "Service", name: "web" }] }),

  gateway("moved", [...http, listener("inner", "HTTP", 81)]),
  envoy("SecurityPolicy", "inner", { ...target("Gateway", "moved", { sectionName: "inner" }), jwt: {} }),
  plain("inner", on("moved", "inner")),
  plain("outer", on("moved", "http")),

  gateway(
    "mesh",
    [
      listener("https", "HTTPS", 443, {
        tls: { ...certificates("absent"), options: { "gateway.istio.io/tls-terminate-mode": "MUTUAL" } },
      }),
    ],
    { gatewayClassName: "istio" },
  ),
  foreign("security.istio.io/AuthorizationPolicy", "deny", {
    selector: { matchLabels: { [`${GROUP}/gateway-name`]: "mesh" } },
  }),
  foreign("security.istio.io/RequestAuthentication", "app", { selector: { matchLabels: { app: "web" } } }),
  foreign("networking.istio.io/Gateway", "classic", { servers: [] }),

  gateway("traefik", [listener("web", "HTTP", 8000)], { gatewayClassName: "traefik" }),
  service(
    "proxy",
    { type: "LoadBalancer", loadBalancerSourceRanges: ["10.0.0.0/8"] },
    { labels: { "app.kubernetes.io/name": "traefik" } },
  ),
  gateway("private", http, parameters("private")),
  envoy("EnvoyProxy", "private", { provider: { kubernetes: { envoyService: { type: "ClusterIP" } } } }),
  gateway("scaled", http, parameters("scaled")),
  envoy("EnvoyProxy", "scaled", { provider: { kubernetes: { envoyDeployment: { replicas: 3 } } } }),
  gateway("classed", http, { gatewayClassName: "custom" }),
  resource("GatewayClass", "custom", {
    controllerName: "gateway.envoyproxy.io/gatewayclass-controller",
    parametersRef: { group: "gateway.envoyproxy.io", kind: "EnvoyProxy", name: "absent", namespace: "default" },
  }),
];
const report = await check(input);

const expected = {
  "Gateway default/edge": {},
  "HTTPRoute default/open": {},
  "HTTPRoute default/staff": { "SecurityPolicy.basicAuth": "exposed", "SecurityPolicy.cors": "lost" },
  "HTTPRoute other/open": { "SecurityPolicy.basicAuth": "exposed" },
  "HTTPRoute default/labeled": { "SecurityPolicy.oidc": "exposed" },
  "HTTPRoute default/tuned": { "BackendTrafficPolicy.retry": "lost", "BackendTrafficPolicy.tcpKeepalive": "lost" },
  "HTTPRoute default/unknown": { MagicPolicy: "exposed" },
  "HTTPRoute default/replaced": { "TrafficPolicy.rateLimit": "unverified", "TrafficPolicy.newField": "exposed" },
  "HTTPRoute default/filtered": {},
  "Middleware default/office": { spec: "same" },
  "HTTPRoute default/outside": { Backend: "blocked" },
  "HTTPRoute default/lookahead": { UnsupportedValue: "blocked" },
  "HTTPRoute default/secured": { "DestinationRule.tls": "exposed" },
  "HTTPRoute default/kong": { "konghq.com/plugins": "exposed" },
  "HTTPRoute default/parentless": { parentRefs: "unverified" },
  "Gateway default/moved": { "SecurityPolicy.jwt": "exposed" },
  "HTTPRoute default/inner": { "SecurityPolicy.jwt": "exposed" },
  "HTTPRoute default/outer": {},
  "Gateway default/mesh": { AuthorizationPolicy: "exposed", "gateway.istio.io/tls-terminate-mode": "blocked" },
  "Gateway default/traefik": { "Service.loadBalancerSourceRanges": "exposed" },
  "Gateway default/private": { EnvoyProxy: "exposed" },
  "Gateway default/scaled": { EnvoyProxy: "blocked" },
  "RequestAuthentication default/app": { RequestAuthentication: "unverified" },
  "Gateway default/classed": { EnvoyProxy: "exposed" },
};
const idOf = ({ kind, namespace, name }): string => `${kind} ${namespace}/${name}`;

for (const [id, findings] of Object.entries(expected)) {
  test(`the findings of ${id} are ${JSON.stringify(findings)}`, () => {
    const found = report.objects.find((each) => idOf(each) === id)!.findings;
    // The certificate of one Gateway is not in the input.
    const relevant = found.filter(({ key }) => !/Certificate/.test(key));
    assert.deepEqual(Object.fromEntries(relevant.map(({ key, impact, status }) => [key, impact ?? status])), findings);
  });
}

test("objects of a mesh are not checked, and the report names the policy and its replacement but no values", () => {
  assert.deepEqual(report.objects.map(idOf).sort(), Object.keys(expected).sort());
  const text = formatReport(report);
  assert.match(text, /EXPOSED +SecurityPolicy.basicAuth on SecurityPolicy default\/staff\n.*authentication\.basic/);
  assert.doesNotMatch(text, /s3cret/);
});

test("a Service or a policy's target that the files lack is reported as not in the input", async () => {
  const orphan = envoy("SecurityPolicy", "old", { ...target("HTTPRoute", "gone"), ...basicAuth });
  const text = formatReport(await check([gateway("edge", http, { gatewayClassName: "eg" }), plain("a"), orphan]));
  assert.match(text, /Service "web" is not in the input/);
  assert.match(text, /EXPOSED .*default\/old\n.*Its target is not in the input/);
});

test("a listener's foreign filter, an address's scope and Envoy's variables are reported", async () => {
  const filters = { requests: [filter("ExtensionRef", { group: "example.com", kind: "Login", name: "staff" })] };
  const standard = { requests: [filter("ExternalAuth", { protocol: "HTTP", backendRef: backendRef("web") })] };
  const set = [{ name: "X-Real-IP", value: "%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%" }];
  const report = await check([
    service("web"),
    gateway("edge", [...http, listener("guarded", "HTTP", 81, { filters })], { gatewayClassName: "eg" }),
    gateway("standard", [listener("http", "HTTP", 80, { filters: standard })], { gatewayClassName: "eg" }),
    gateway("inner", http, { gatewayClassName: "eg", addresses: [{ routability: "example.com/VPC" }] }),
    plain("behind", on("edge", "guarded")),
    plain("beside", on("edge", "http")),
    plain("variable", on("edge", "http"), { filters: [filter("RequestHeaderModifier", { set })] }),
  ]);
  assert.deepEqual(Object.fromEntries(report.objects.map(({ name, verdict }) => [name, verdict])), {
    edge: "blocked",
    standard: "same",
    inner: "blocked",
    behind: "blocked",
    beside: "same",
    variable: "lost",
  });
  assert.match(formatReport(report), /spec\.listeners\[1\]\.filters\.requests/);
});

test("--class selects Gateways with their routes, and --accept waives a finding", async () => {
  const { objects } = await check(input, { classes: ["haptic"], accept: ["SecurityPolicy.jwt"] });
  assert.deepEqual(Object.fromEntries(objects.map(({ name, verdict }) => [name, verdict])), {
    moved: "different",
    inner: "different",
    outer: "same",
    // The class of these is unknown.
    parentless: "unverified",
    open: "exposed",
    app: "unverified",
  });
  await assert.rejects(check(input, { classes: ["absent"] }), { hint: /"eg","haptic","istio"/ });
});

test("the advice for a TCPRoute's policy names the field under backend.tcp", async () => {
  const { objects } = await check([
    gateway("edge", [listener("smtp", "TCP", 25)]),
    route("mail", [], {}, "TCPRoute"),
    envoy("BackendTrafficPolicy", "mail", { ...target("TCPRoute", "mail"), proxyProtocol: {} }),
  ]);
  assert.match(JSON.stringify(objects), /Use backend\.tcp\.proxyProtocol of/);
});

test("the advice for Envoy's credentialInjection is a filter that HAPTIC has", async () => {
  const report = await check([
    plain("api", {}, extension("gateway.envoyproxy.io", "HTTPRouteFilter", "token")),
    envoy("HTTPRouteFilter", "token", { credentialInjection: {} }),
  ]);
  assert.match(formatReport(report), /credentialInjection.*\n.*the filter ExternalAuth/);
});

const verdictsOf = ({ objects }) => Object.fromEntries(objects.map(({ name, verdict }) => [name, verdict]));

test("--class leaves out only what is known to have another class, and the rest is checked or listed", async () => {
  const report = await check(
    [
      service("web"),
      gateway("edge", http, { gatewayClassName: "eg" }),
      gateway("other", http, { gatewayClassName: "other" }),
      plain("theirs", on("other")),
      plain("parentless", on("absent")),
      ["theirs", "parentless", "charted"].map((name) =>
        envoy("SecurityPolicy", `for-${name}`, { ...target("HTTPRoute", name), ...basicAuth }),
      ),
      envoy("SecurityPolicy", "labels", { targetSelectors: [{ kind: "HTTPRoute", matchLabels: { a: "b" } }], jwt: {} }),
      foreign("traefik.io/Middleware", "unused", basicAuth),
      foreign("example.com/Shield", "mystery", {}),
    ],
    { classes: ["eg"] },
  );
  assert.deepEqual(verdictsOf(report), {
    edge: "same",
    parentless: "exposed",
    charted: "exposed",
    labels: "exposed",
    unused: "unverified",
  });
  assert.match(report.notes.join(), /example.com\/Shield.*not checked: default\/mystery/);
});

test("a policy or a route without a namespace may share that of the other, unless --namespace says otherwise", async () => {
  const unplaced = (object) => withMetadata(object, { namespace: undefined });
  const guard = (id, name) => envoy("SecurityPolicy", id, { ...target("HTTPRoute", name), ...basicAuth });
  const objects = [
    ["shop/named", "shop/open"].map((id) => plain(id)),
    withMetadata(plain("shop/labeled"), { labels: { a: "b" } }),
    unplaced(plain("loose")),
    unplaced(guard("by-name", "named")),
    unplaced(
      envoy("SecurityPolicy", "labels", { targetSelectors: [{ kind: "HTTPRoute", matchLabels: { a: "b" } }], jwt: {} }),
    ),
    guard("shop/placed", "loose"),
  ];
  const exposedOf = ({ objects }, ...ids) =>
    ids.map((id) => objects.find((each) => idOf(each) === `HTTPRoute ${id}`).verdict === "exposed");
  const routes = ["shop/named", "shop/labeled", "default/loose", "shop/open"];
  assert.deepEqual(exposedOf(await check(objects), ...routes), [true, true, true, false]);
  assert.deepEqual(exposedOf(await check(objects, { namespace: "default" }), ...routes), [false, false, false, false]);
});

const clientAuth = foreign("traefik.io/TLSOption", "traefik/default", { clientAuth: {} });

test("protections without a target expose the Gateways and routes that they may cover", async () => {
  const pods = (type, name, matchLabels) => [
    gateway(name, http, { gatewayClassName: "istio" }),
    foreign(type, `for-${name}`, { selector: { matchLabels } }),
  ];
  const listenerPolicy = (name, spec) => [
    gateway(name, http, { gatewayClassName: "kgateway" }),
    foreign("gateway.kgateway.dev/ListenerPolicy", name, { ...target("Gateway", name), ...spec }),
  ];
  const authorization = "security.istio.io/AuthorizationPolicy";
  const report = await check([
    service("web"),
    pods(authorization, "canonical", { "service.istio.io/canonical-name": "canonical-istio" }),
    pods(authorization, "beside", { "service.istio.io/canonical-name": "charted-istio" }),
    pods("extensions.istio.io/TrafficExtension", "extended", { [`${GROUP}/gateway-name`]: "extended" }),
    pods("security.istio.io/Future", "future", { "istio.io/gateway-name": "future", "istio.io/rev": "a" }),
    listenerPolicy("edge", { default: { httpSettings: { accessLog: [] } } }),
    listenerPolicy("proxied", { perPort: [{ port: 80, listener: { proxyProtocol: {} } }] }),
    withMetadata(plain("global"), { labels: { auth: "on" } }),
    foreign("gateway.kgateway.dev/TrafficPolicy", "kgateway-system/all", {
      targetSelectors: [{ group: GROUP, kind: "HTTPRoute", matchLabels: { auth: "on" } }],
      ...basicAuth,
    }),
    gateway("traefik", http, { gatewayClassName: "traefik" }),
    clientAuth,
  ]);
  const exposed = ["canonical", "for-beside", "extended", "future", "proxied", "global", "traefik"];
  assert.deepEqual(verdictsOf(report), {
    ...Object.fromEntries(exposed.map((name) => [name, "exposed"])),
    // The library applies the TLSOption to other routes than those of Gateways.
    default: "same",
    beside: "same",
    edge: "lost",
  });
});

test("a Middleware blocks its rule without the library, or if the library cannot run it", async () => {
  const objects = [
    service("web"),
    gateway("edge", http, { gatewayClassName: "traefik" }),
    plain("api", {}, extension("traefik.io", "Middleware", "guard")),
    foreign("traefik.io/Middleware", "guard", { digestAuth: {} }),
  ];
  assert.match(formatReport(await check(objects)), /api \(class traefik\): blocked\n.*MiddlewareUnavailable/);
  const withoutLibrary = formatReport(await check(objects, { settings: settingsOf({}) }));
  assert.match(withoutLibrary, /BLOCKED +Middleware.digestAuth.*\n.*do not enable the library traefik/);
});

test("Traefik's default TLSOption is lost for its Ingresses without the library", async () => {
  const shop = ingress("shop", { "shop.test/": "web" }, { ingressClassName: "traefik" });
  assert.equal(
    verdictsOf(await check([service("web"), shop, clientAuth], { settings: settingsOf({}) })).default,
    "exposed",
  );
});

test("the report says why an HAProxyRoutePolicy closes a route", async () => {
  const policy = foreign("haproxy-haptic.org/HAProxyRoutePolicy", "office", {
    ...target("HTTPRoute", "admin", { sectionName: "typo" }),
    sourceAddress: { allow: ["10.0.0.0/8"] },
  });
  const report = await check([service("web"), gateway("edge", http), plain("admin"), policy]);
  assert.match(formatReport(report), /BLOCKED +InvalidRoutePolicy\n.*protects the rule "typo", which is missing/);
});

test.run();
