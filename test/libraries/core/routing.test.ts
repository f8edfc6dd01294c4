// runner: tier fast
import * as assert from "uvu/assert";
import {
  assertRoutes,
  endpointSlice,
  ingress,
  issue,
  Libraries,
  reasons,
  secret,
  service,
  serviceBackend,
  startBackend,
  explainedSuite,
  workload,
} from "../harness/index.ts";

const workloads = await Promise.all(
  ["front", "docs", "staff", "shop/web", "alpha/web"].map(async (name) => workload(await startBackend(name))),
);
const longHost = `${Array(4).fill("a".repeat(61)).join(".")}.test`;
const specialTexts = ["\n", "\r", "\t", " ", '"', "'", "#", "\\", "%[src]", "${HOME}", ";", "}", "\0"].map(
  (text) => `a${text}MARKER`,
);
const objects = [
  workloads,
  secret("default-certificate", await issue(["default.test"])),
  ingress("site", {
    "site.test/": "front",
    "site.test/docs": "docs",
    "~site.test/staff": "staff",
    "site.test/café au lait": "docs",
    "site.test/%7eann": "docs",
  }),
  ingress("exact", { "=site.test/docs": "staff", "=/open": "staff" }),
  ingress("hostless", { "/open": "docs", "~empty.test": "docs" }),
  ingress("wild", { "*.wild.test/a": "front", "own.wild.test/a/b": "docs" }),
  ingress("shop/store", { "store.test/": "web" }),
  ingress("alpha/store", { "store.test/extra": "web", "~store.test/": "web" }),
  ingress("shop/default", { "fall.test/a": "web", "ruled.test/a": "web" }, { defaultBackend: serviceBackend("web") }),
  ingress("alpha/default", { "fall.test/b": "web", "ruled.test/": "web" }, { defaultBackend: serviceBackend("web") }),
  ingress("broken", {
    "site.test/missing": "absent",
    "site.test/port": "front:81",
    "site.test/rest(/|$)(.*)": "docs",
    "site.test/a?b": "docs",
    "UPPER.test/": "docs",
  }),
  ingress(
    "bucket",
    {},
    { rules: [{ host: "bucket.test" }], defaultBackend: { resource: { kind: "Bucket", name: "assets" } } },
  ),
  ingress("n".repeat(253), { [`${longHost}/`]: "docs" }),
  { ...ingress("no-spec", {}), spec: undefined },
  ingress(
    "nulls",
    {},
    { rules: [null, { http: null }, { host: "nulls.test", http: { paths: [null, {}] } }], tls: [null, {}] },
  ),
  specialTexts.map((text, index) => [
    ingress(
      `special-${index}`,
      {
        [`${text}/`]: "docs",
        [`special.test/${text}`]: "docs",
        [`s${index}.test/name`]: text,
        [`s${index}.test/port`]: `docs:${text}`,
        [`s${index}.test/pods`]: `pods-${index}`,
        [`s${index}.test/dns`]: `dns-${index}`,
      },
      { tls: [{ hosts: [text], secretName: "default-certificate" }, { secretName: text }] },
    ),
    service(
      `pods-${index}`,
      { ports: [{ name: "http", port: 80, appProtocol: text }] },
      { annotations: { "haproxy-haptic.org/timeout-server": text } },
    ),
    service(`dns-${index}`, { type: "ExternalName", externalName: text }),
    endpointSlice(`pods-${index}`, {
      endpoints: [{ addresses: [text] }, { addresses: ["127.0.0.1"], targetRef: { name: text } }],
    }),
  ]),
];

explainedSuite(
  "routing",
  (version) => new Libraries({ version }).put(...objects),
  (test) => {
    test("Exact wins over Prefix and the longest prefix wins, over HTTP and HTTPS", async ({ proxy }) => {
      for (const tls of [false, true]) {
        await assertRoutes(
          proxy,
          {
            "site.test/docs": "staff",
            "site.test/docs/x?y": "docs",
            "site.test/docsx": "front",
            "site.test/staff/x": "staff",
            "any.test/open": "staff",
            "any.test/open/x": "docs",
            "empty.test/x": "docs",
          },
          tls,
        );
      }
    });

    test("rules for an exact host take precedence over wildcard hosts and rules without a host", ({ proxy }) =>
      assertRoutes(proxy, {
        "site.test/open": "front",
        "own.wild.test/a/b": "docs",
        "own.wild.test/a/c": "front",
        "own.wild.test/open/x": "docs",
        "own.wild.test/z": 404,
      }));

    test("hosts match regardless of case, port, trailing dot and length", ({ proxy }) =>
      assertRoutes(proxy, { "SITE.test:8082/": "front", "site.test./": "front", [`${longHost}/`]: "docs" }));

    test("a request whose Host header contains a path reaches no pod", async ({ proxy }) => {
      assert.is((await proxy.request({ host: "site.test/staff" })).echo, undefined);
    });

    test("path tricks cannot bypass routing: /st%61ff and //staff match the /staff route, and /docs/../staff gets 400", ({
      proxy,
    }) =>
      assertRoutes(proxy, {
        "site.test/docs/../staff": 400,
        "site.test/docs/%2e%2E/staff": 400,
        "site.test/docs/..%2fstaff": 400,
        "site.test/docs/..;/staff": 400,
        "site.test/docs/a/../b": "docs",
        "site.test/./staff": "staff",
        "site.test/%2e/staff": 400,
        "site.test/st%61ff": "staff",
        "site.test//staff": "staff",
        "site.test/st%61ff/100%": "staff",
        "site.test/st%2561ff": "front",
        "site.test/staff%2Fx": "front",
        "site.test/docs/.hidden/a..b": "docs",
        "site.test/caf%c3%a9%20au%20lait": "docs",
        "site.test/caf%C3%A9%20au%20lait/x": "docs",
        "site.test/~ann": "docs",
      }));

    test("the backend receives the path as the client sent it", async ({ proxy }) => {
      const path = "/docs/a%2Fb//%7e+?q=%2e%2e/../";
      const { echo } = await proxy.request({ host: "site.test", path });
      assert.equal([echo.service, echo.url], ["docs", path]);
    });

    test("if two Ingresses have the same host and path, the older serves it and the newer gets an Event", async ({
      proxy,
      rendered,
    }) => {
      await assertRoutes(proxy, { "store.test/": "shop/web", "store.test/extra": "alpha/web" });
      assert.equal(reasons(rendered, "Ingress shop/store"), ["RouteTakenOver"], "only /extra goes elsewhere");
      assert.match(
        rendered.events.join("\n"),
        /RouteConflict Ingress alpha\/store: The ingress shop\/store already serves "store.test\/"/,
      );
    });

    test("the oldest Ingress's default backend is used, and only for requests that match no rule", async ({
      proxy,
      rendered,
    }) => {
      await assertRoutes(proxy, { "fall.test/x": "shop/web", "ruled.test/x": "alpha/web", "other.test/x": 404 });
      assert.equal(
        [reasons(rendered, "Ingress shop/default"), reasons(rendered, "Ingress alpha/default")],
        [[], ["RouteConflict", "RouteTakenOver"]],
      );
    });

    test("an invalid host, path or backend in an Ingress gets an Event and affects only its own path", async ({
      proxy,
      rendered,
    }) => {
      await assertRoutes(proxy, {
        "site.test/missing": 503,
        "site.test/port": 503,
        "site.test/rest/x": "front",
        "bucket.test/": 503,
      });
      assert.equal(reasons(rendered, "Ingress default/broken"), [
        "InvalidHost",
        "InvalidPath",
        "LiteralPath",
        "ServiceNotFound",
        "ServicePortNotFound",
      ]);
      assert.equal(reasons(rendered, "Ingress default/bucket"), ["InvalidBackend"]);
    });

    test("special characters in an Ingress's fields cannot inject HAProxy configuration", async ({
      proxy,
      rendered,
    }) => {
      const lines = [...rendered.files.values()].flatMap((text) => text.match(/.*MARKER.*/g) ?? []);
      assert.is(lines.length, 8);
      for (const line of lines) {
        const [, target] = /^(special\.test\/a\S+MARKER)\/ BACKEND:default_docs_80:\S+$/.exec(line);
        await assertRoutes(proxy, { [target]: "docs" });
      }
    });

    test("client-sent X-Forwarded-* and X-Real-IP headers are overwritten, and Forwarded is removed", async ({
      proxy,
    }) => {
      const names = [
        "x-forwarded-for",
        "x-real-ip",
        "x-forwarded-host",
        "x-forwarded-port",
        "x-forwarded-proto",
        "forwarded",
      ];
      const headers = Object.fromEntries(names.map((name) => [name, "192.0.2.7"]));
      const { echo } = await proxy.request({ host: "site.test", tls: true, from: "127.0.0.9", headers });
      assert.equal(
        names.map((name) => echo.headers[name]),
        ["127.0.0.9", "127.0.0.9", "site.test", "443", "https", undefined],
      );
    });

    test("the access log is JSON, names the route and omits the query", async ({ proxy }) => {
      await proxy.request({ host: "site.test", path: '/docs/logged"\\?token=hidden', from: "127.0.0.9" });
      const entry = JSON.parse(await proxy.logLine("logged"));
      assert.equal(
        [entry.client_ip, entry.host, entry.path, entry.status, entry.backend],
        ["127.0.0.9", "site.test", "/docs/logged#22\\", 200, "default_docs_80"],
      );
      assert.match(entry.route, /^ingress\/default\/site\/\w{8}$/);
    });

    test("templates render identical files and Events whether or not the schemas of the watched resources are available", async ({
      rendered,
    }) => {
      const untyped = await new Libraries({ version: rendered.version, typed: false }).put(...objects).render();
      assert.equal([untyped.files, untyped.events], [rendered.files, rendered.events]);
    });

    test("an unmatched request gets the no-route error page, and the status port serves /ready and /metrics", async ({
      proxy,
    }) => {
      assert.match((await proxy.request({})).body, /No route matches[^<]*<\/p>\s*$/);
      assert.is((await proxy.request({ port: 8404, path: "/ready" })).status, 200);
      assert.match(
        (await proxy.request({ port: 8404, path: "/metrics" })).body,
        /^haproxy_frontend_limit_sessions\{proxy="http"\} 8000$/m,
      );
    });
  },
);
