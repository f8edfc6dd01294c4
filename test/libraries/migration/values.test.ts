// runner: tier ci
import assert from "node:assert/strict";
import { test as plainTest } from "uvu";
import { formatHelmValues } from "../../../src/toolkit/migration/check/format.ts";
import { client, nginx, site, withTls } from "../annotations/fixtures.ts";
import { issue, Libraries, secret, service, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { check, deployment, settings } from "./controller.ts";

const web = await startBackend("web", {
  handle({ url }, response) {
    response.setHeader("x-powered-by", "php").setHeader("server", "apache");
    if (url === "/teapot") response.statusCode = 418;
    if (url === "/large") response.setHeader("x-large", "c".repeat(60_000));
  },
});
const auth = await startBackend("auth", {
  handle({ headers }, response) {
    response.statusCode = headers.cookie === "anonymous" ? 401 : 200;
    response.setHeader("x-user", "ann");
  },
});
const fallback = await startBackend("nginx/fallback");
const database = await startBackend("data/postgres");
const AUTH_URL = "http://auth.default.svc.cluster.local/check";

const cluster = [
  [web, auth, fallback, database].flatMap((backend) => workload(backend)),
  secret("nginx/wildcard", await issue(["wildcard"])),
  site("plain", {}),
  site("secure", {}, "web", withTls),
  site("uploads", nginx({ "proxy-body-size": "0", "proxy-buffer-size": "128k" })),
  site("public", nginx({ "enable-global-auth": false, "whitelist-source-range": "0.0.0.0/0" })),
  site("pages", nginx({ "custom-http-errors": "418" })),
  site("own-auth", nginx({ "auth-url": AUTH_URL })),
];
const controller = [
  deployment(
    "controller",
    "--configmap=$(POD_NAMESPACE)/main",
    "--tcp-services-configmap",
    "nginx/ports",
    "--default-ssl-certificate=nginx/wildcard",
    "--default-backend-service=nginx/fallback",
    "--watch-ingress-without-class",
    "--election-id=leader",
  ),
  settings("main", {
    "proxy-body-size": "8k",
    "whitelist-source-range": "127.0.0.0/24, 192.0.2.0/24",
    "block-cidrs": "192.0.2.66",
    "block-user-agents": "~*gptbot,Exact Agent",
    "block-referers": "~spam\\.test",
    "hide-headers": "X-Powered-By",
    "add-headers": "nginx/response",
    "proxy-set-headers": "nginx/request",
    "hsts-max-age": "600",
    "hsts-preload": "true",
    "ssl-protocols": "TLSv1.3",
    "use-forwarded-headers": "true",
    "proxy-real-ip-cidr": "127.0.0.2/32",
    "forwarded-for-header": "CF-Connecting-IP",
    "enable-brotli": "true",
    "proxy-read-timeout": "120",
    "log-format-upstream": "$remote_addr",
    "global-auth-url": AUTH_URL,
    "global-auth-signin": "https://login.test/start",
    "global-auth-response-headers": "X-User",
  }),
  settings("response", { "X-Frame-Options": "100% 'DENY'" }),
  settings("request", { "X-Cluster": "blue" }),
  settings("ports", { "22": "data/postgres:http", "5432": "data/postgres:80" }),
];
const report = await check([...cluster, ...controller]);
const { helmValues } = report;
const { extraContext } = helmValues.controller.config.templatingSettings;
const classes = [
  ["networking.k8s.io/v1", "IngressClass", "nginx", { controller: "k8s.io/ingress-nginx" }],
  [
    "gateway.networking.k8s.io/v1",
    "GatewayClass",
    "haptic",
    { controllerName: helmValues.gatewayClass.controllerName },
  ],
].map(([apiVersion, kind, name, spec]) => ({ apiVersion, kind, metadata: { name }, spec }));

trafficSuite(
  "the suggested values",
  (version) =>
    new Libraries({
      version,
      libraries: ["nginx-ingress"],
      extraContext: {
        ...extraContext,
        ingressController: helmValues.ingressClass.controller,
        classlessIngresses: helmValues.ingressClass.classless,
      },
    }).put(cluster, classes, helmValues.extraObjects),
  (test) => {
    const outcome = async (proxy, target, options = {}) => (await client(proxy, false)(target, options)).outcome;

    test("the migrated ConfigMap's proxy-body-size limits request bodies unless an Ingress sets its own", async ({
      proxy,
    }) => {
      const post = (name, size) => outcome(proxy, name, { method: "POST", body: "x".repeat(size) });
      assert.deepEqual([await post("plain", 8000), await post("plain", 9000)], ["web", 413]);
      assert.equal(await post("uploads", 9000), "web");
    });

    test("the ingress-nginx ConfigMap's IP allow list checks the client IP that a trusted proxy forwards", async ({
      proxy,
    }) => {
      const from = (address, headers = {}, name = "plain") => outcome(proxy, name, { from: address, headers });
      assert.equal(await from("127.0.1.1"), 403);
      assert.equal(await from("127.0.1.1", {}, "public"), "web");
      assert.equal(await from("127.0.1.1", { "cf-connecting-ip": "192.0.2.1" }), 403);
      assert.equal(await from("127.0.0.2", { "cf-connecting-ip": "192.0.2.1" }), "web");
      assert.equal(
        await from("127.0.0.2", { "cf-connecting-ip": "198.51.100.1", "x-forwarded-for": "192.0.2.1" }),
        403,
      );
      assert.equal(await from("127.0.0.2", { "cf-connecting-ip": "192.0.2.66" }, "public"), 403);
    });

    test("a trusted proxy's X-Forwarded-Host reaches the pod as the Host header", async ({ proxy }) => {
      const options = { from: "127.0.0.2", headers: { "x-forwarded-host": "edge.test" } };
      assert.equal((await client(proxy, false)("public", options)).echo.headers.host, "edge.test");
    });

    test("blocked user agents and referers get 403", async ({ proxy }) => {
      const sent = (name, value) => outcome(proxy, "public", { headers: { [name]: value } });
      assert.equal(await sent("user-agent", "Mozilla/5.0 (a, b) GPTBot/1"), 403);
      assert.equal(await sent("user-agent", "exact agent"), 403);
      assert.equal(await sent("user-agent", "Exact Agent 2"), "web");
      assert.equal(await sent("referer", "https://spam.test/"), 403);
    });

    test("the migrated ConfigMap's settings remove and add headers, and compress responses with gzip", async ({
      proxy,
    }) => {
      const { headers, echo } = await client(proxy, false)("plain", { headers: { "x-cluster": "forged" } });
      assert.deepEqual([headers["x-powered-by"], headers.server], [undefined, undefined]);
      assert.deepEqual([headers["x-frame-options"], echo.headers["x-cluster"]], ["100% 'DENY'", "blue"]);
      const compressed = await client(proxy, false)("plain", { headers: { "accept-encoding": "br, gzip" } });
      assert.equal(compressed.headers["content-encoding"], "gzip");
    });

    test("the migrated global-auth-url applies unless an Ingress opts out or has its own authentication", async ({
      proxy,
    }) => {
      const anonymous = { headers: { cookie: "anonymous" } };
      const { headers } = await client(proxy, false)("plain", anonymous);
      assert.match(headers.location, /^https:\/\/login\.test\/start\?rd=http/);
      assert.equal((await client(proxy, false)("plain")).echo.headers["x-user"], "ann");
      assert.equal(await outcome(proxy, "public", anonymous), "web");
      assert.equal(await outcome(proxy, "own-auth", anonymous), 401);
    });

    test("HTTPS uses the default certificate, TLS versions and HSTS header migrated from ingress-nginx", async ({
      proxy,
    }) => {
      const { certificate, headers } = await client(proxy, true)("secure");
      assert.equal(certificate, "wildcard");
      assert.equal(headers["strict-transport-security"], "max-age=600; includeSubDomains; preload");
      await assert.rejects(client(proxy, { maxVersion: "TLSv1.2" })("secure"), /protocol version/);
    });

    test("large request and response headers that fit NGINX's buffers still pass after the migration", async ({
      proxy,
    }) => {
      const headers = Object.fromEntries(["a", "b", "c", "d"].map((name) => [name, "x".repeat(7500)]));
      assert.equal(await outcome(proxy, "public", { headers }), "web");
      assert.equal((await client(proxy, false)("uploads/large")).headers["x-large"]?.length, 60_000);
    });

    test("the migrated default backend serves unknown hosts, and tcp-services ports reach their Service", async ({
      proxy,
    }) => {
      assert.equal(await outcome(proxy, "unknown"), "nginx/fallback");
      assert.equal(await outcome(proxy, "pages/teapot"), "nginx/fallback");
      const { extraPorts } = helmValues.haproxy.service;
      assert.deepEqual(
        extraPorts.map(({ port }) => port),
        [22, 5432],
      );
      for (const { targetPort } of extraPorts) {
        assert.equal(await outcome(proxy, "any", { port: targetPort }), "data/postgres");
      }
    });
  },
);

const verdicts = ({ objects }) =>
  Object.fromEntries(
    objects
      .filter(({ kind }) => kind !== "Ingress")
      .flatMap(({ findings }) => findings.map(({ key, impact, status }) => [key, impact ?? status])),
  );

plainTest("migrate-check translates every setting of a sample ingress-nginx installation into Helm values", () => {
  assert.deepEqual(new Set(Object.values(verdicts(report))), new Set(["same", "different"]));
  assert.equal(extraContext.timeouts.server, "120s");
});

plainTest(
  "migrate-check reports a security risk if HAPTIC's settings omit the ingress-nginx ConfigMap's whitelist-source-range",
  async () => {
    const { routeDefaults: _, ...rest } = extraContext;
    const found = verdicts(
      await check([...cluster, ...controller], { settings: { libraries: ["nginx-ingress"], extraContext: rest } }),
    );
    const keys = ["whitelist-source-range", "proxy-body-size", "block-cidrs"];
    assert.deepEqual(
      keys.map((key) => found[key]),
      ["exposed", "lost", "same"],
    );
  },
);

plainTest(
  "with two ingress-nginx installations, migrate-check --class reads only the settings of the one that serves that class",
  async () => {
    const objects = [
      site("plain", {}, "web", { ingressClassName: "internal" }),
      ...controller,
      deployment(
        "internal",
        "--ingress-class=internal",
        "--configmap=nginx/internal",
        "--udp-services-configmap=nginx/udp",
        "--annotations-prefix=example.com",
      ),
      settings("internal", {
        "whitelist-source-range": "office",
        "http-snippet": "deny all;",
        "hsts-max-age": "soon",
        "use-proxy-protocol": "true",
        "use-forwarded-headers": "true",
      }),
      settings("udp", { "53": "dns/dns:53" }),
    ];
    const internal = await check(objects, { classes: ["internal"] });
    assert.deepEqual(verdicts(internal), {
      "--annotations-prefix": "same",
      "whitelist-source-range": "exposed",
      "http-snippet": "exposed",
      "hsts-max-age": "lost",
      "use-proxy-protocol": "same",
      "use-forwarded-headers": "different",
      "53": "lost",
    });
    const context = internal.helmValues.controller.config.templatingSettings.extraContext;
    assert.deepEqual(context.routeDefaults, { "max-request-body-size": "1m" });
    assert.deepEqual([context.proxyProtocol.enabled, context.trustedProxies], [true, undefined]);
    assert.match(formatHelmValues(internal), /^# EXPOSED ConfigMap nginx\/internal, http-snippet: /m);
    assert.deepEqual(verdicts(await check(objects)), { controller: "exposed" });
  },
);

plainTest(
  "migrate-check reports a security risk if it cannot translate an X-User header in ingress-nginx's proxy-set-headers",
  async () => {
    const { objects } = await check([
      site("plain", {}),
      settings("main", { "proxy-set-headers": "nginx/request-headers" }),
      settings("request-headers", { "X-Request-Start": "t=${msec}", "X-User": "$ssl_client_s_dn" }),
    ]);
    const { findings } = objects.find(({ name }) => name === "main");
    assert.deepEqual(
      findings.map(({ impact, status }) => impact ?? status),
      ["lost", "exposed"],
    );
  },
);

plainTest("the suggested value for service-upstream makes every route use its Service's cluster IP", async () => {
  const objects = [service("web", { clusterIP: "192.0.2.80", ports: [{ port: 80 }] }), site("plain", {})];
  const suggested = await check([...objects, settings("main", { "service-upstream": "true" })]);
  const { routeDefaults } = suggested.helmValues.controller.config.templatingSettings.extraContext;
  const { result } = await new Libraries({ extraContext: { routeDefaults } }).put(objects).render();
  const servers = [...result.plan.backends.entries()].flatMap(([, backend]) => backend.record.servers ?? []);
  assert.deepEqual(
    servers.map(({ address }) => address),
    ["192.0.2.80"],
  );
});

plainTest.run();
