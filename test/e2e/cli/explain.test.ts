// runner: tier ci
// runner: needs haproxy
// runner: limit 240 s
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { explain } from "../../../src/diagnosis/explain/explanation.ts";
import { isolateConfig } from "../../../src/diagnosis/explain/isolate.ts";
import { findListeners } from "../../../src/diagnosis/explain/listeners.ts";
import { findForeignScripts } from "../../../src/diagnosis/explain/lua.ts";
import { formatExplanation } from "../../../src/diagnosis/client/report.ts";
import { parseRequest } from "../../../src/diagnosis/explain/request.ts";
import { startSandbox } from "../../../src/diagnosis/explain/sandbox.ts";
import { renderSubject } from "../../../src/cli/input/subject.ts";
import { stepDescription } from "../../../src/diagnosis/route-table/maps/step-descriptions.ts";
import { load } from "../../../src/toolkit/input/loading.ts";
import { allWatches, loadStores } from "../../../src/toolkit/input/resources.ts";
import { loadFiles } from "../../../src/engine/config/index.ts";
import { startEmbeddedApi } from "../../../src/toolkit/devcluster/api/index.ts";
import { createKubeClient, findConnection } from "../../../src/adapters/kube/index.ts";
import { backendRef, certificates, filter, gateway, listener, route, rule } from "../../libraries/gateway/objects.ts";
import { ingress, issue, secret, service, startBackend, workload } from "../../libraries/harness/index.ts";
import { routeTarget } from "../../libraries/policies/fixtures.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { Folder, root } from "./harness.ts";

const test = needing(suite("haptic explain"), missingHaproxy("3.4"));
const folder = new Folder();
const EXPLAIN = ["explain", "--haproxy", testHaproxy("3.4")];
const haptic = (...args: string[]) => folder.call([...EXPLAIN, ...args]);
const list = (...objects: object[]) => JSON.stringify({ apiVersion: "v1", kind: "List", items: objects.flat() });
const NGINX = "nginx.ingress.kubernetes.io/";
const annotated = (name: string, annotations: object) =>
  ingress(name, { [`shop.test/${name}`]: "web" }, {}, annotations);
const HAPTIC_API = "haproxy-haptic.org/v1alpha1";
const POLICY = "HAProxyRoutePolicy";
const policy = (name: string, spec: object) => ({ ...service(name), apiVersion: HAPTIC_API, kind: POLICY, spec });
const uses = (name: string) => filter("ExtensionRef", { group: "haproxy-haptic.org", kind: POLICY, name });
const DEADLINE = { timeouts: { request: "5s" }, retry: { attempts: 2 } };
const sourcesOf = ({ steps }) => Object.fromEntries(steps.map(({ name, sources }) => [name, sources.join()]));

const web = await startBackend("web");
let connections = 0;
web.server.on("connection", () => connections++);
const identity = await issue(["shop.test"]);
const tls = [{ hosts: ["shop.test"], secretName: "shop" }];
folder.write({
  "objects.json": list(
    {
      apiVersion: HAPTIC_API,
      kind: "HAProxyTemplateConfig",
      metadata: { name: "haptic", namespace: "default" },
      spec: {
        templatingSettings: {
          extraContext: {
            sharedRateLimit: { enabled: true, failClosed: true },
            sharedCache: { enabled: true, service: "pages" },
            telemetry: { enabled: true },
            tracing: { enabled: true, otlp: { endpoint: `http://127.0.0.1:${web.port}` } },
          },
        },
      },
    },
    workload(web),
    workload({ ...web, name: "pages" }),
    service("empty"),
    service("vacant"),
    secret("shop", identity),
    { ...service("users"), kind: "Secret", spec: undefined, data: { auth: btoa("ann:{PLAIN}hunter2") } },
    ingress("shop", { "shop.test/app": "web", "shop.test/empty": "empty", "shop.test/gone": "absent" }, { tls }),
    ingress("registry", { "npm.test/": "web" }),
    ingress("scope", { "npm.test/@acme": "web" }, {}, { [`${NGINX}whitelist-source-range`]: "10.0.0.0/8" }),
    ingress("newer", { "shop.test/app": "empty" }),
    ingress("foreign", { "foreign.test/": "web" }, { ingressClassName: "other" }),
    ingress("raw", { "raw.test/": "web" }, {}, { [`${NGINX}ssl-passthrough`]: "true" }),
    ingress(
      "v1",
      { "shop.test/app/v1": "web" },
      {},
      { [`${NGINX}rewrite-target`]: "/inner", [`${NGINX}limit-rps`]: "100" },
    ),
    annotated("office", { [`${NGINX}whitelist-source-range`]: "10.0.0.0/8,2001:db8::/32" }),
    annotated("sso", { [`${NGINX}auth-url`]: "http://web.default.svc.cluster.local/check?token=hunter2" }),
    annotated("grpc", {
      "haproxy-haptic.org/auth-url": "grpc://web.default.svc:80",
      "haproxy-haptic.org/auth-forward-body": "8k",
      "haproxy-haptic.org/rate-limit-rps": "100",
    }),
    annotated("body", {
      "haproxy-haptic.org/auth-url": "http://web.default.svc/check",
      "haproxy-haptic.org/auth-forward-body": "8k",
    }),
    annotated("basic", { [`${NGINX}auth-type`]: "basic", [`${NGINX}auth-secret`]: "users" }),
    annotated("snippet", {
      [`${NGINX}configuration-snippet`]: `if ($arg_old) { return 410 hunter2; } more_clear_headers "X-*";`,
    }),
    annotated("pages", {
      [`${NGINX}custom-http-errors`]: "403",
      [`${NGINX}default-backend`]: "pages",
      [`${NGINX}whitelist-source-range`]: "10.0.0.0/8",
    }),
    annotated("upload", { "haproxy-haptic.org/max-request-body-size": "1k" }),
    annotated("cached", { "haproxy-haptic.org/cache-enable": "true" }),
    workload({ ...web, name: "verified" }),
    {
      ...service("verified"),
      apiVersion: "gateway.networking.k8s.io/v1",
      kind: "BackendTLSPolicy",
      spec: {
        targetRefs: ["verified", "vacant"].map((name) => ({ group: "", kind: "Service", name })),
        validation: {
          hostname: "pod.test",
          wellKnownCACertificates: "System",
          subjectAltNames: [{ type: "Hostname", hostname: "pod.test" }],
        },
      },
    },
    policy("wide", {
      targetRefs: [{ group: "gateway.networking.k8s.io", kind: "Gateway", name: "edge" }],
      sourceAddress: { deny: ["10.9.9.9"] },
    }),
    policy("limited", { rateLimit: { requests: 1, period: "1d" }, request: { allowedMethods: ["GET"] } }),
    route("charted", [rule("/", "web"), rule("/admin", "web", { name: "admin" })], { hostnames: ["charted.test"] }),
    route("put", [rule({ method: "PUT" }, "web", { filters: [filter("CORS", { allowOrigins: ["*"] })] })], {
      hostnames: ["put.test"],
    }),
    route("renamed", [rule("/", "web")], { hostnames: ["renamed.test"] }),
    policy("of-route", { ...routeTarget("charted"), request: { allowedMethods: ["GET"] } }),
    policy("of-rule", { ...routeTarget("charted", "admin"), sourceAddress: { allow: ["10.1.1.1"] } }),
    policy("stale", { ...routeTarget("renamed", "admin"), sourceAddress: { allow: ["10.1.1.1"] } }),
    policy("hashed", { backend: { loadBalancing: "source" } }),
    route(
      "picky",
      [
        rule({ path: { value: "/a" }, headers: [{ name: "x-a", value: "1" }] }, "web"),
        rule({ path: { type: "RegularExpression", value: "/b[0-9]" } }, "web"),
      ],
      { hostnames: ["picky.test"] },
    ),
    policy("broken", { authentication: { apiKey: { secretRef: { name: "absent" } } } }),
    route(
      "guarded",
      [
        rule("/limited", "web", {
          filters: [uses("limited"), filter("RequestHeaderModifier", { set: [{ name: "a", value: "hunter2" }] })],
        }),
        rule("/broken", "web", { filters: [uses("broken")] }),
        rule("/auth", "web", {
          filters: [filter("ExternalAuth", { protocol: "HTTP", backendRef: backendRef("web") })],
        }),
        rule("/session", "web", { sessionPersistence: { sessionName: "cart" } }),
        rule("/verified", "verified"),
        rule("/deadline", "web", DEADLINE),
        rule("/both", "verified", DEADLINE),
        rule("/hashed", "web", { ...DEADLINE, filters: [uses("hashed")] }),
        rule("/deserted", "empty", DEADLINE),
        rule("/unverified", "vacant"),
        ...Object.entries({ "/grpc-auth": "web", "/no-grpc-auth": "absent" }).map(([path, name]) =>
          rule(path, "web", { filters: [filter("ExternalAuth", { protocol: "GRPC", backendRef: backendRef(name) })] }),
        ),
      ],
      { hostnames: ["shop.test"] },
    ),
    annotated("waf", { "haproxy-haptic.org/waf-policy": "default" }),
    {
      apiVersion: "gateway.networking.k8s.io/v1",
      kind: "GatewayClass",
      metadata: { name: "haptic" },
      spec: { controllerName: "haproxy-haptic.org/controller" },
    },
    gateway("edge", [listener("https", "HTTPS", 443, { tls: certificates("shop") }), listener("http", "HTTP", 8000)]),
    route(
      "api",
      [rule("/app", "web"), rule({ path: { value: "/app" }, headers: [{ name: "x-key", value: "hunter2" }] }, "empty")],
      {
        hostnames: ["shop.test"],
      },
    ),
  ),
});

let ask;
let findBinds;
let close = async () => {};

test("`haptic explain` starts its local HAProxy with the configuration of the bundled templates", async () => {
  const loaded = load([join(folder.path, "objects.json")], { bundled: ["nginx-ingress", "spoa-hub"] });
  const content = { loaded, watches: allWatches(loaded.spec), ...loadStores(loaded), schemas: loaded.schemas };
  const subject = await renderSubject(content, { version: "3.4", path: testHaproxy("3.4") }, {});
  const { result } = subject.outcome;
  const sandbox = await startSandbox(result.plan, testHaproxy("3.4"), false);
  close = () => sandbox.close();
  findBinds = (settings, wanted) =>
    findListeners(result, sandbox.config.binds, settings, wanted).map(({ bind }) => bind);
  ask = async (url: string, options = {}) => {
    const probe = parseRequest(url, { request: "GET", header: [], client: "192.0.2.1", ...options });
    const settings = loaded.spec.templatingSettings.extraContext;
    const listeners = findListeners(result, sandbox.config.binds, settings, { ...probe, ...options });
    const explanation = await explain(subject, sandbox, listeners, probe);
    assert.not.match(JSON.stringify(explanation), /hunter2|PRIVATE KEY/);
    return explanation;
  };
});

test("`haptic explain` shows the certificate, routing rule, backend and endpoints that serve a URL", async () => {
  const text = formatExplanation(await ask("https://shop.test/app/v1/x?q=1"));
  for (const line of [
    /^Result: +The request is forwarded to 127.0.0.1:\d+; the pod was not contacted \(conditional\)/m,
    /^Listener: +frontend https/m,
    /^Also on: +Gateway default\/edge/m,
    /^Certificate: .*shop\.test, valid from/m,
    /^Rule: +Ingress default\/v1/m,
    /Ingress default\/shop, shop.test, path prefix \/app: /,
    /request rate in each HAProxy pod\n +rate_limit .*\n +from \S+\/limit-rps of Ingress default\/v1\n/,
    /from \S+\/rewrite-target of Ingress default\/v1\n/,
    /^Pod gets: +\/inner\?q=1 with Host shop.test/m,
    /^Backend: .*from Service default\/web/m,
    new RegExp(`^Endpoints: +127.0.0.1:${web.port} ready`, "m"),
    /RouteConflict Ingress default\/newer/,
  ]) {
    assert.match(text, line);
  }
});

test("`haptic explain` reports why a request fails, such as an unknown host or a Service without endpoints", async () => {
  for (const [url, status, reason, mentions] of [
    ["http://none.test/", 404, "no_host", "Add a rule for the host"],
    ["http://foreign.test/", 404, "no_host", "IngressClassNotFound Ingress default/foreign"],
    ["https://shop.test/none", 404, "no_path", "the path does not match"],
    ["https://shop.test/empty", 503, "no_endpoints", "Service default/empty"],
    ["https://shop.test/gone", 503, "invalid_backend", 'Service "absent" does not exist'],
    ["https://shop.test/office", 403, "address_denied", "whitelist-source-range of Ingress default/office"],
    ["https://shop.test/basic", 401, "basic_auth", "answers 401"],
    ["https://shop.test/app/../office", 400, "ambiguous_path", "dot segments"],
    ["https://none.test/", undefined, "tls_handshake", "Add a certificate for none.test"],
  ]) {
    const explanation = await ask(url);
    assert.equal([url, explanation.status, explanation.cause?.reason], [url, status, reason]);
    assert.match(formatExplanation(explanation), mentions);
  }
});

test("`haptic explain` reports 403 for a URL containing %2f if an IP allow list protects the decoded path", async () => {
  const { status, rule: chosen, steps } = await ask("http://npm.test/@acme%2flib");
  const answering = steps.find(({ answered }) => answered === 403);
  assert.equal([status, chosen.object, answering.name], [403, "Ingress default/registry", "allow"]);
});

test("`haptic explain` evaluates allow lists and basic auth with the given client IP and headers", async () => {
  for (const client of ["10.1.2.3", "2001:db8::1"]) {
    assert.is((await ask("https://shop.test/office", { client })).outcome, "forwarded");
  }
  const header = [["authorization", `Basic ${btoa("ann:hunter2")}`]];
  assert.is((await ask("https://shop.test/basic", { header })).outcome, "forwarded");
});

test("a URL without a port does not reach a Gateway that listens on another one", () => {
  const settings = { ports: { http: 8080 }, publicPorts: { http: 8080 } };
  const [gatewayBind] = findBinds(settings, { port: 8000, tls: false });
  const ports = new Set(findBinds(settings, { port: 80, tls: false }).map(({ port }) => port));
  assert.equal([ports.has(8080), ports.has(gatewayBind.port)], [true, false]);
});

test("`haptic explain` on files does not report that a Gateway waits for its address", async () => {
  const { listener: used, events } = await ask("http://shop.test:8000/app");
  assert.is(used.owner, "Gateway default/edge");
  assert.not.match(JSON.stringify(events), "AddressNotAssigned");
});

test("`haptic explain` rejects an unknown --gateway name and lists the Gateways with their ports", async () => {
  const { hint } = await ask("https://shop.test/app", { gateway: "egde" }).catch((error) => error);
  assert.match(hint, /^Correct --gateway .*443 \(Gateway default\/edge\)/);
  assert.not.match(hint, "(status)");
});

test("`haptic explain` lists an HTTPRoute rule that did not match, with the failed header match", async () => {
  const { rule: chosen, lostRules } = await ask("https://shop.test/app", { gateway: "edge" });
  assert.equal(
    [chosen.object, lostRules[0].reason],
    ["HTTPRoute default/api", "the request does not match its header x-key"],
  );
});

test("`haptic explain` has a description for every request-processing step, such as basic auth", () => {
  const source = readFileSync(join(root, "charts/haptic/charts/libraries/base/route/step-catalog.yaml"), "utf8");
  const steps = Object.keys(parse(source).templatingSettings.extraContext.routeSteps);
  assert.ok(steps.includes("basic_auth"));
  assert.equal(
    steps.filter((name) => !stepDescription(name)),
    [],
    "Give the step a doc in step-catalog.yaml",
  );
});

test("`haptic explain` names the HAProxyRoutePolicy field or HTTPRoute filter that denies or modifies a request", async () => {
  const { cause, steps } = await ask("https://shop.test/limited", { client: "10.9.9.9" });
  assert.is(cause.reason, "address_denied");
  assert.equal(sourcesOf({ steps }), {
    deny: "spec.sourceAddress of HAProxyRoutePolicy default/wide",
    allowed_methods: "spec.request of HAProxyRoutePolicy default/limited",
    shared_rate_limit: "spec.rateLimit of HAProxyRoutePolicy default/limited",
    set_request_header: "spec.rules[0].filters[1] (RequestHeaderModifier) of HTTPRoute default/guarded",
  });
  const broken = await ask("https://shop.test/broken");
  assert.is(broken.status, 503);
  assert.match(formatExplanation(broken), /InvalidRoutePolicy HAProxyRoutePolicy default\/broken: .*"absent"/);
});

test("`haptic explain` names the policies that target a route or its rule", async () => {
  const denied = await ask("https://charted.test/admin");
  assert.is(denied.status, 403);
  assert.is(sourcesOf(denied).allow, "spec.sourceAddress of HAProxyRoutePolicy default/of-rule");
  assert.is(sourcesOf(denied).allowed_methods, "spec.request of HAProxyRoutePolicy default/of-route");
  assert.not.match(formatExplanation(await ask("https://charted.test/")), "of-rule");
  const closed = await ask("https://renamed.test/");
  assert.is(closed.status, 503);
  assert.match(formatExplanation(closed), /HAProxyRoutePolicy default\/stale: .*no rule named admin/);
});

test("`haptic explain` names the rule that answers a CORS preflight for its method", async () => {
  const header = [
    ["origin", "https://app.test"],
    ["access-control-request-method", "PUT"],
  ];
  const { status, rule: chosen } = await ask("https://put.test/", { request: "OPTIONS", header });
  assert.equal([status, chosen.match], [204, "put.test, path prefix /, method PUT"]);
});

test("`haptic explain` attributes external auth to the auth-url and auth-forward-body annotations", async () => {
  for (const [name, step] of Object.entries({ grpc: "grpc_auth", body: "body_auth" })) {
    assert.is(
      sourcesOf(await ask(`https://shop.test/${name}`))[step],
      ["auth-url", "auth-forward-body"].map((key) => `haproxy-haptic.org/${key} of Ingress default/${name}`).join(),
    );
  }
});

test("`haptic explain` skips a rate limit that needs the shared Valkey store, and says so", async () => {
  for (let i = 0; i < 2; i++) {
    const { outcome, conditions } = await ask("https://shop.test/limited");
    assert.is(outcome, "forwarded");
    assert.match(conditions.join(), "store of the shared limit was not asked");
  }
});

test("`haptic explain` reports the HTTP status that an ingress-nginx configuration-snippet annotation returns", async () => {
  const gone = await ask("https://shop.test/snippet?old=1");
  assert.equal([gone.status, gone.cause.reason], [410, "nginx_return"]);
  assert.match(sourcesOf(gone).nginx_location, "configuration-snippet of Ingress default/snippet");
  assert.is((await ask("https://shop.test/snippet")).forwarded?.target, "/snippet");
  const denied = await ask("https://shop.test/pages");
  assert.equal([denied.status, denied.cause.reason], [403, "address_denied"]);
  assert.match(sourcesOf(denied).error_pages, "custom-http-errors of Ingress default/pages");
  const { outcome, backend } = await ask("https://shop.test/pages", { client: "10.1.2.3" });
  assert.equal([outcome, backend.source], ["forwarded", "Service default/web"]);
});

test("haptic explain traces an upload of unknown length on a limited route to its Service", async () => {
  const upload = { request: "POST", header: [["transfer-encoding", "chunked"]] };
  const explanation = await ask("https://shop.test/upload", upload);
  const { outcome, backend, listener } = explanation;
  assert.equal([outcome, backend.source, listener.frontend], ["forwarded", "Service default/web", "https"]);
  assert.match(sourcesOf(explanation).body_size, "max-request-body-size of Ingress default/upload");
});

test("haptic explain traces routes with caching or session persistence to their Service", async () => {
  const cached = await ask("https://shop.test/cached");
  const session = await ask("https://shop.test/session");
  for (const { outcome, backend } of [cached, session]) {
    assert.equal([outcome, backend.source], ["forwarded", "Service default/web"]);
  }
  assert.match(cached.conditions.join(), "shared cache was not asked");
  assert.match(sourcesOf(cached).cache, "cache-enable of Ingress default/cached");
  assert.is(sourcesOf(session).session, "spec.rules[3].sessionPersistence of HTTPRoute default/guarded");
});

test("`haptic explain` names the backend Service of an HTTPRoute rule that uses a timeout or a BackendTLSPolicy", async () => {
  for (const [path, name, reason] of [
    ["verified", "verified"],
    ["deadline", "web"],
    ["both", "verified"],
    ["hashed", "web"],
    ["deserted", "empty", "no_endpoints"],
    ["unverified", "vacant", "no_endpoints"],
  ]) {
    const { rule: chosen, backend, cause } = await ask(`https://shop.test/${path}`);
    assert.equal(
      [path, chosen?.object, backend.source, backend.endpoints.length, cause?.reason],
      [path, "HTTPRoute default/guarded", `Service default/${name}`, reason ? 0 : 1, reason],
    );
  }
});

test("`haptic explain` describes a routing rule by its host, its path prefix or regex, and its header match", async () => {
  const { cause, lostRules } = await ask("http://picky.test:8000/none");
  assert.is(cause.reason, "no_path");
  assert.is(lostRules[0].match, "picky.test, path /b[0-9]");
  assert.equal(
    lostRules.slice(1).map(({ match, reason }) => [match, reason]),
    [["picky.test, path prefix /a, header x-a", "the path does not match"]],
  );
  const { rule: chosen } = await ask("http://picky.test:8000/a", { header: [["x-a", "1"]] });
  assert.is(chosen.match, "picky.test, path prefix /a, header x-a");
});

test("haptic explain reports 503 and notes the reason if the input files have no EndpointSlices", async () => {
  folder.write({ "bare.json": list(service("web"), ingress("web", { "web.test/": "web" })) });
  const { out, err } = await haptic("http://web.test/", "--library=default", "-f", "bare.json");
  assert.match(out, "HAProxy answers 503");
  assert.match(err, "only from the EndpointSlices in the files");
});

test("`haptic explain` contacts no auth service, WAF or backend, and lists the checks it skipped", async () => {
  for (const [path, condition] of Object.entries({
    sso: /auth service was not asked/,
    auth: /auth service/,
    "grpc-auth": /auth service/,
    waf: /WAF/,
  })) {
    const { outcome, conditions, cause, events } = await ask(`https://shop.test/${path}`);
    assert.is(outcome, "forwarded", JSON.stringify([path, cause, events]));
    assert.match(conditions.join(), condition);
  }
  assert.is((await ask("https://shop.test/no-grpc-auth")).cause.reason, "auth_service_unavailable");
  const { outcome, backend } = await ask("https://raw.test/");
  assert.equal([outcome, backend.source, connections], ["passthrough", "Service default/web", 0]);
});

test("`haptic explain` removes real network addresses from haproxy.cfg before running it in a local HAProxy", () => {
  const { text } = isolateConfig(`global
  log 192.0.2.1:514 local0
  stats socket 192.0.2.1:1
  setenv HAPTIC_WORKER_SOCKET /192.0.2.1
resolvers dns
  nameserver a 192.0.2.1:53
peers mesh
  peer other 192.0.2.1:1024
ring logs
  server syslog 192.0.2.1:514
listen web
  bind 192.0.2.1:80,192.0.2.1:81
  "server" a 192.0.2.1:80 check addr 192.0.2.1 socks4 192.0.2.1:1080
  server-template b 3 192.0.2.1:80 resolvers dns
  default-server source 192.0.2.1
  dispatch 192.0.2.1:80
  external-check command /192.0.2.1`);
  assert.not.match(text, "192.0.2.1");
});

test("haptic explain treats a custom Lua file as safe only if it is plain data without function calls", () => {
  const scripts = { data: 'A = { b = "f(x)", c = [[ g() ]] } -- h()', call: "f(1)", sugar: 'f "x"', table: "f{}" };
  const files = new Map(Object.entries(scripts).map(([name, text]) => [name, Buffer.from(text)]));
  assert.equal(findForeignScripts([...files.keys(), "absent"], files), ["call", "sugar", "table", "absent"]);
});

test("`haptic explain` refuses a configuration that loads a custom Lua script unless --run-lua is given", async () => {
  folder.write({
    "config.yaml": `apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata: {name: own}
spec:
  podSelector: {matchLabels: {app: haproxy}}
  watchedResources: {services: {apiVersion: v1, resources: services, indexBy: [metadata.name]}}
  files:
    own.lua: {template: 'io.open("${folder.path}/ran", "w"):close()'}
  haproxyConfig:
    template: |
      global
        lua-load {{ pathResolver.GetPath("own.lua", "file") }}
      defaults
        mode http
      frontend web
        bind :8080
        use_backend api if { path_beg /api } { method PUT } { req.hdr(x-a) 1 }
      backend api
        server one 127.0.0.1:${web.port}
`,
  });
  const args = ["shop.test/api", "-X", "PUT", "-H", "X-A: 1", "-f", "config.yaml", "-o", "json"];
  const refused = await haptic(...args);
  assert.equal([refused.code, existsSync(join(folder.path, "ran"))], [1, false]);
  assert.match(refused.err, /own\.lua[^]*--run-lua/);
  const { out, err } = await haptic(...args, "--run-lua");
  assert.is(err, "");
  const { backend } = JSON.parse(out);
  assert.equal([backend.name, backend.source, connections], ["api", "config.yaml:18", 0]);
});

test("without input files, explain reads the configuration and the objects from the cluster", async () => {
  const api = await startEmbeddedApi({ host: "127.0.0.1", port: 0 });
  folder.write({ kubeconfig: api.kubeconfig });
  const kube = createKubeClient(await findConnection({ kubeconfig: join(folder.path, "kubeconfig") }), {});
  try {
    const stored = loadFiles([join(root, "crds"), join(root, "examples/ingress/config.yaml")]).objects;
    const objects = [...stored.map(({ object }) => object), ...workload(web), ingress("web", { "web.test/": "web" })];
    for (const object of objects) {
      const { apiVersion, kind } = object;
      const resource = `${kind.toLowerCase().replace(/s$/, "se")}s`;
      const scope = kind === "CustomResourceDefinition" ? {} : { namespace: "default" };
      await kube.create({ apiVersion, resource, ...scope }, object);
    }
    const { code, out, err } = await folder.haptic([
      ...EXPLAIN,
      "http://web.test/",
      "--kubeconfig",
      "kubeconfig",
      "-n",
      "default",
    ]);
    assert.is(code, 0, err);
    assert.match(out, new RegExp(`forwarded to 127.0.0.1:${web.port}; the pod was not contacted`));
    assert.match(out, /Based on: +a render of the cluster.*\nNot checked: The deployed files: .* published none/);
  } finally {
    await kube.close();
    await api.close();
  }
});

test("`haptic explain` rejects a URL that contains a password, without printing the password", async () => {
  const options = { request: "GET", header: [], client: "192.0.2.1" };
  assert.throws(() => parseRequest("ftp://shop.test/", options), /URL is invalid/);
  assert.throws(() => parseRequest("http://ann:hunter2@shop.test/", options), /^(?!.*hunter2).*credentials/);
  assert.match((await ask("http://shop.test:99/").catch((error) => error)).message, "nothing listens on port 99");
});

test.after(async () => {
  await close();
  folder.remove();
});
test.run();
