// runner: tier full
/** What had no effect under ingress-nginx has none under the values that migrate-check suggests. */
import assert from "node:assert/strict";
import { test as plainTest } from "uvu";
import { allDialects, client, haproxytech, nginx, site, withTls } from "../annotations/fixtures.ts";
import { ingress, service, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { check, contextOf, deployment, findingsOf, settings } from "./controller.ts";

const web = await startBackend("web");
const annotated = await startBackend("annotated");
const OFFICE = "192.0.2.0/24";
const legacy = (name, value) => ({ [`ingress.kubernetes.io/${name}`]: value });
const ofClass =
  (ingressClassName) =>
  (name, annotations, spec = {}, backend = "web") =>
    site(name, annotations, backend, { ingressClassName, ...spec });
const own = ofClass("nginx");
const ingressClass = (name, controller) => ({
  apiVersion: "networking.k8s.io/v1",
  kind: "IngressClass",
  metadata: { name },
  spec: { controller },
});

/** Annotations that ingress-nginx lacks, each on an Ingress of its own. */
const lacking = Object.entries({
  ...nginx({
    "rate-limit": "100",
    "rate-limit-window": "1m",
    "websocket-services": "web",
    "server-snippets": "",
    "configuration-snippets": "deny all;",
    "whitelist-source-ranges": OFFICE,
    "auth-jwt": "on",
    "lua-resty-waf": "active",
    "secure-backends": "true",
    "hsts-max-age": "5",
    "custom-response-headers": "X-Extra:1",
  }),
  ...legacy("whitelist-source-range", OFFICE),
  ...legacy("rewrite-target", "/moved"),
  ...haproxytech({ "allow-list": OFFICE }),
  "allow-list": OFFICE,
  "nginx.ingres.kubernetes.io/auth-url": "http://auth.test",
  "nginx.org/server-snippets": "deny all;",
  "traefik.ingress.kubernetes.io/router.middlewares": "default-auth@kubernetescrd",
  "kubernetes.io/ingress.allow-http": "false",
}).map(([key, value], i) => own(`lacking-${i}`, { [key]: value }));

const [annotatedService, ...annotatedPods] = workload(annotated);
annotatedService.metadata.annotations = haproxytech({ "allow-list": OFFICE });
const cluster = [
  ...workload(web),
  annotatedService,
  ...annotatedPods,
  ...lacking,
  own("legacy-redirect", legacy("ssl-redirect", "false"), withTls),
  own("service", {}, {}, "annotated"),
  own("passthrough", nginx({ "ssl-passthrough": true }), withTls),
  own("snippet", nginx({ "configuration-snippet": "return 418;", "server-snippet": "return 419;" })),
  own("office", nginx({ "whitelist-source-range": OFFICE })),
  own("native", { "haproxy-haptic.org/allowlist-source-range": OFFICE }),
  ingress("partial", { "partial.test/app": "web" }, { ingressClassName: "nginx" }),
];
const other = ofClass("haproxy")("other", {
  ...haproxytech({ "allow-list": OFFICE }),
  ...nginx({ "enable-cors": true }),
});
const unrelated = ofClass("haproxy")("unrelated", {});
const installation = [
  deployment("controller", "--configmap=nginx/main"),
  settings("main", {
    "allow-snippet-annotations": "false",
    "enable-real-ip": "true",
    "strict-validate-path-type": "false",
    "server-snippet": "location ~ /\\.git { deny all; }\nlocation = /robots.txt { return 200 closed; }",
    "location-snippet": 'more_set_headers "X-Global: $host";',
  }),
];
const report = await check([...cluster, ...installation]);
const gateway = [
  ["GatewayClass", { name: "haptic" }, { controllerName: "haproxy-haptic.org/controller" }],
  [
    "Gateway",
    { name: "edge", namespace: "default" },
    { gatewayClassName: "haptic", listeners: [{ name: "http", protocol: "HTTP", port: 20080 }] },
  ],
].map(([kind, metadata, spec]) => ({ apiVersion: "gateway.networking.k8s.io/v1", kind, metadata, spec }));
const classes = ["nginx", "haproxy"].map((name) => ingressClass(name, "haproxy-haptic.org/ingress"));

// All dialects are enabled, as in a release that also serves another class.
trafficSuite(
  "the values for an installation",
  (version) =>
    allDialects({ version, extraContext: { ...contextOf(report), gateway: { service: { enabled: false } } } }).put(
      cluster,
      other,
      unrelated,
      classes,
      gateway,
    ),
  (test) => {
    const outcome = async (proxy, target, options = {}) => (await client(proxy, false)(target, options)).outcome;

    test("annotations that ingress-nginx does not know still have no effect after the migration", async ({ proxy }) => {
      for (const { metadata } of lacking) {
        const { outcome, echo, headers } = await client(proxy, false)(`${metadata.name}/a`);
        assert.deepEqual([outcome, echo?.url, headers["x-extra"]], ["web", "/a", undefined], JSON.stringify(metadata));
      }
      assert.equal(await outcome(proxy, "legacy-redirect"), 308);
      assert.equal(await outcome(proxy, "service"), "annotated");
    });

    test("a misspelled allow list annotation gets a Warning Event, but a harmless unknown annotation gets none", ({
      rendered,
    }) => {
      const eventsFor = (name) => {
        const { metadata } = lacking.find((each) => `nginx.ingress.kubernetes.io/${name}` in each.metadata.annotations);
        return rendered.events.filter((event) => event.includes(` Ingress default/${metadata.name}: `));
      };
      const [event, ...others] = eventsFor("whitelist-source-ranges");
      assert.match(event, /^AnnotationUnused .*\/whitelist-source-ranges: it protects nothing/);
      assert.deepEqual([others, eventsFor("websocket-services")], [[], []]);
    });

    test("with the settings that migrate-check suggests, Ingresses with access restrictions return 403 to disallowed clients", async ({
      proxy,
    }) => {
      for (const name of ["office", "native", "other"]) assert.equal(await outcome(proxy, name), 403, name);
    });

    test("ssl-passthrough and snippet annotations have no effect if ingress-nginx had them disabled", async ({
      proxy,
    }) => {
      assert.equal((await client(proxy, true)("passthrough")).outcome, "web");
      assert.equal(await outcome(proxy, "snippet"), "web");
    });

    test("/healthz is answered only for hosts without an Ingress", async ({ proxy }) => {
      assert.equal((await proxy.request({ host: "10.1.2.3", path: "/healthz" })).status, 200);
      assert.equal((await proxy.request({ host: "10.1.2.3", path: "/" })).status, 404);
      assert.equal(await outcome(proxy, "office/healthz"), 403);
      assert.equal(await outcome(proxy, "partial/healthz"), 404);
      const onGateway = async (host) => (await proxy.request({ host, path: "/healthz", port: 20080 })).status;
      assert.deepEqual([await onGateway("10.1.2.3"), await onGateway("a.test")], [200, 404]);
    });

    test("enable-real-ip trusts X-Forwarded-For, but not X-Forwarded-Host, -Proto or -Port", async ({ proxy }) => {
      const headers = { "x-forwarded-for": "192.0.2.1", "x-forwarded-host": "forged.test" };
      Object.assign(headers, { "x-forwarded-proto": "https", "x-forwarded-port": "1" });
      const { echo } = await client(proxy, false)("office", { headers });
      assert.deepEqual(
        ["host", ...Object.keys(headers)].map((name) => echo.headers[name]),
        ["office.test", "192.0.2.1", "office.test", "http", "80"],
      );
      assert.equal(await outcome(proxy, "legacy-redirect", { headers }), 308);
    });

    test("snippets in the ingress-nginx ConfigMap apply to every host of its IngressClass, and to no other", async ({
      proxy,
    }) => {
      for (const target of ["snippet/.git/config", "partial/app/.git", "partial/.git/config"]) {
        assert.equal(await outcome(proxy, target), 403, target);
      }
      assert.equal((await client(proxy, false)("partial/robots.txt")).status, 200);
      assert.equal((await client(proxy, false)("partial/app")).headers["x-global"], "partial.test");
      assert.equal(await outcome(proxy, "unrelated/.git/config"), "web");
    });
  },
);

plainTest(
  "migrate-check reports an annotation that ingress-nginx does not know as ignored, not as a migration problem",
  () => {
    for (const { name } of lacking.map(({ metadata }) => metadata)) {
      const [finding, ...rest] = findingsOf(report, name);
      assert.deepEqual([finding?.ignored, finding?.impact, rest], [true, undefined, []], name);
      assert.match(`${finding.status} ${finding.message}`, /^(same|different) ingress-nginx ignores this too/);
    }
    assert.deepEqual([report.summary.lost, report.summary.blocked, report.summary.exposed], [0, 0, 0]);
    assert.deepEqual(Object.keys(report.helmValues.controller.templateLibraries), [
      "hapticAnnotations",
      "nginxIngress",
    ]);
  },
);

plainTest("migrate-check suggests a fix for a security setting that ingress-nginx ignores", () => {
  const message = (key) =>
    report.objects.flatMap(({ findings }) => findings).find((each) => each.key.endsWith(key)).message;
  assert.match(message("/rate-limit"), /protects nothing.*limit-rps/);
  assert.match(message("/whitelist-source-ranges"), /use nginx.ingress.kubernetes.io\/whitelist-source-range /);
  assert.match(message("/ssl-passthrough"), /without --enable-ssl-passthrough/);
  assert.match(message("strict-validate-path-type"), /Exact and Prefix paths/);
});

plainTest(
  "migrate-check reports a problem if HAPTIC's settings would activate an annotation that ingress-nginx ignored",
  async () => {
    const pick = (...names) => cluster.filter(({ metadata }) => names.includes(metadata.name));
    const judge = (objects, nginxIngress) =>
      check(objects, { settings: { libraries: ["nginx-ingress"], extraContext: { nginxIngress } } });
    const activated = await judge([...pick("web", "passthrough", "lacking-5"), ...installation], {});
    for (const name of ["passthrough", "lacking-5"]) {
      assert.equal(findingsOf(activated, name)[0].impact, "blocked", name);
    }
    const dropped = await judge(pick("web", "snippet"), { snippetAnnotations: false });
    assert.equal(findingsOf(dropped, "snippet")[0].impact, "exposed");
  },
);

plainTest(
  "migrate-check warns that an Ingress of F5's NGINX controller would lose the deny rule in its nginx.org/server-snippets",
  async () => {
    const guard = { "nginx.org/server-snippets": "deny all;", ...nginx({ "enable-cors": true }) };
    const { objects, ...rest } = await check([
      service("web"),
      ingressClass("nginx", "nginx.org/ingress-controller"),
      ingressClass("edge", "k8s.io/ingress-nginx"),
      own("f5", guard),
      ofClass("edge")("edge", guard),
      ofClass("unknown")("unknown", guard),
    ]);
    const verdicts = Object.fromEntries(objects.map(({ name, verdict }) => [name, verdict]));
    assert.deepEqual(verdicts, { f5: "exposed", edge: "different", unknown: "exposed" });
    assert.deepEqual(contextOf(rest).nginxIngress.strictClasses, ["edge"]);
  },
);

plainTest(
  "migrate-check warns that an Ingress would stop serving if the global server-snippet is untranslatable",
  async () => {
    const checked = await check([service("web"), own("a", {}), settings("main", { "server-snippet": "auth_jwt on;" })]);
    assert.match(findingsOf(checked, "a").find(({ impact }) => impact === "blocked").message, /serverSnippet: line 1/);
  },
);

plainTest("migrate-check assumes that snippet annotations are on in ingress-nginx 1.8 and off in 1.11", async () => {
  const allowed = async (version) => {
    const controller = deployment("controller");
    controller.spec.template.spec.containers[0].image = `registry.k8s.io/ingress-nginx/controller:${version}`;
    return contextOf(await check([own("a", {}), controller])).nginxIngress.snippetAnnotations ?? true;
  };
  assert.deepEqual([await allowed("v1.8.4"), await allowed("v1.11.2")], [true, false]);
});

const prefixed = [
  ...workload(web),
  own("custom", legacy("whitelist-source-range", OFFICE)),
  own("custom-snippet", legacy("server-snippet", "return 418;")),
  own("standard", nginx({ "whitelist-source-range": OFFICE, "server-snippet": "return 418;" })),
];
const prefixReport = await check([...prefixed, deployment("controller", "--annotations-prefix=ingress.kubernetes.io")]);

trafficSuite(
  "the values for --annotations-prefix",
  (version) => allDialects({ version, extraContext: contextOf(prefixReport) }).put(prefixed, classes),
  (test) => {
    test("after migrating a controller with --annotations-prefix, only annotations with that prefix take effect", async ({
      proxy,
    }) => {
      const outcomes = [];
      for (const name of ["custom", "custom-snippet", "standard"]) {
        outcomes.push((await client(proxy, false)(name)).outcome);
      }
      assert.deepEqual(outcomes, [403, 418, "web"]);
      const [custom] = findingsOf(prefixReport, "custom");
      assert.deepEqual([custom.status, custom.library, custom.security], ["same", "nginx-ingress", true]);
      assert.ok(findingsOf(prefixReport, "standard").every(({ ignored }) => ignored));
    });
  },
);

plainTest.run();
