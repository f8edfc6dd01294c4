/** Snippets, canaries and Traefik's routers while their library is off, and guards that replace one without a step. */
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/index.ts";
import { generator, whole } from "../../support/random.ts";
import { testSeed } from "../../support/tier.ts";
import { caBundle, certificates, gateway, listener, podPort, rule } from "../gateway/objects.ts";
import { validating } from "../gateway/port-objects.ts";
import { assertRoutes, ingress, reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { annotated, httpRoute, withEdge } from "../routes/site.ts";
import { ingressRoute, middleware, rule as traefikRule, traefikAnnotations, traefikCrds } from "../traefik/objects.ts";
import { haproxyIngress, haproxytech, native, nginx, opaque, site } from "./fixtures.ts";

const pod = await startBackend("web");
const oauth = await startBackend("oauth", {
  handle: ({ url, headers }, response) => {
    if (url === "/oauth2/auth" && !headers.cookie) response.statusCode = 401;
  },
});
const authority = await createAuthority("clients", new Date());
const client = await authority.issue(["client"], "client");
const password = { "auth-secret": "users" };
const common = [
  [pod, oauth, await startBackend("next")].map((backend) => workload(backend)),
  opaque("users", { auth: "ann:{PLAIN}secret" }),
];

/** Statements by whether they can refuse a request. */
const STATEMENTS = {
  nginx: {
    refusing: [
      "deny all;",
      "location /admin{deny\tall;}",
      "allow 10.0.0.0/8;",
      'if ($http_x_key != "a#b") { return 403; }',
      'location ~ "^/a{2}" { return "404" gone; }',
      "return\n  444;",
      "auth_request /check;",
      "auth_basic 'Staff only';",
      "location /private { internal; }",
      "limit_except GET { }",
      "access_by_lua_block { ngx.exit(403) }",
      "include /etc/nginx/rules.conf;",
    ],
    harmless: [
      'more_set_headers "X-Frame-Options: DENY";',
      "add_header X-Frame-Options deny always;",
      "add_header X-Note 'a; deny all; \\' return 403;';",
      'add_header Allow "GET";proxy_set_header X-A ${host}deny;',
      "# deny all; don't return 403;\n",
      "proxy_set_header X-Mode internal;",
      "if ($host = www.test) { return 301 https://test$request_uri; }",
      "location = /robots.txt { allow all; return 200 'Disallow: /'; }",
      "auth_request off; auth_request_set $user $upstream_http_user;",
      "rewrite ^/old /new permanent;",
    ],
  },
  haproxy: {
    refusing: [
      "http-request deny\n",
      "  http-request deny deny_status 404 if { path /admin }\n",
      "http-request auth realm staff unless { http_auth(staff) }\n",
      "tcp-request content reject if { src 192.0.2.1 }\n",
      "http-request silent-drop\r\n",
      "http-request return content-type text/plain status 403\n",
      "http-request lua.auth-request auth /check\n",
    ],
    harmless: [
      "http-response set-header X-Frame-Options DENY\n",
      "http-response set-header X-Frame-Options deny # not http-request deny\n",
      "# http-request deny\n",
      "http-request return status 200 # status 403\n",
      "http-request redirect scheme https unless { ssl_fc }\n",
      "timeout server 5m\n",
    ],
  },
};
const SNIPPET_KEYS = {
  nginx: nginx({ "server-snippet": "", "configuration-snippet": "" }),
  haproxy: { ...haproxytech({ "backend-config-snippet": "" }), ...haproxyIngress({ "config-backend": "" }) },
};

const random = generator(testSeed(1));
const pick = (items) => items[whole(random, items.length)];

/** Each statement, among harmless ones. */
const snippets = Object.entries(STATEMENTS).flatMap(([syntax, { refusing, harmless }]) =>
  [...refusing, ...harmless].map((statement) => {
    const [before, after] = [0, 1].map(() => Array.from({ length: whole(random, 3) }, () => pick(harmless)));
    const text = [...before, statement, ...after].join(pick(["", " ", "\n"]));
    return { annotations: { [pick(Object.keys(SNIPPET_KEYS[syntax]))]: text }, closes: refusing.includes(statement) };
  }),
);

const ROUTERS = {
  internal: [{ "router.entrypoints": "internal" }, 503],
  "camel-case": [{ "router.entryPoints": "web-internal, vpn" }, 503],
  options: [{ "router.tls": "true", "router.tls.options": "default-mtls@kubernetescrd" }, 503],
  "also-public": [{ "router.entrypoints": "internal, websecure" }, "web"],
  "default-options": [{ "router.tls": "true", "router.tls.options": "default" }, "web"],
  ...Object.fromEntries(
    ["web", "websecure", "http", "https"].map((name) => [name, [{ "router.entrypoints": name }, "web"]]),
  ),
};

const older = (object) => ({ ...object, metadata: { ...object.metadata, creationTimestamp: "2001-01-01T00:00:00Z" } });
const canaryOf = (name, annotations, paths = { [`${name}.test/`]: "next" }) =>
  older(ingress(`${name}-canary`, paths, {}, annotations));
const canary = { canary: true, "canary-weight": 100 };
const below = (name, defaults, annotations) => [
  ingress(`${name}-host`, { [`${name}.test/host`]: "web" }, {}, { ...native({ "host-defaults": true }), ...defaults }),
  site(name, annotations),
];
const skipsLogin = native({ "skip-host-login": true });
const office = { "allowlist-source-range": "10.0.0.0/8" };
const secure = (name, port) => listener(name, "HTTPS", port, { tls: certificates("default-certificate") });
const optional = { port: 444, tls: { validation: { ...validating("ca", 0).tls.frontend.perPort[0].tls.validation } } };
optional.tls.validation.mode = "AllowInsecureFallback";
const mutual = validating("ca", 443);
mutual.tls.frontend.perPort.push(optional);
const [guardedService, guardedSlice] = workload({ ...pod, name: "guarded" });

const objects = [
  snippets.map(({ annotations }, index) => site(`snippet-${index}`, annotations)),
  annotated(guardedService, haproxytech({ "backend-config-snippet": "http-request deny" })),
  guardedSlice,
  ingress("services", { "services.test/guarded": "guarded", "services.test/": "web" }),
  Object.entries(ROUTERS).map(([name, [annotations]]) => site(name, traefikAnnotations(annotations))),

  site("main", native(password)),
  canaryOf("main", nginx({ ...canary, ...password }), { "main.test/": "next", "main.test/new": "next" }),
  site("open", {}),
  canaryOf("open", { ...nginx(canary), ...native({ "canary-weight": 100, "ssl-passthrough": true }) }),
  site("moved", {}),
  canaryOf("moved", { ...nginx(canary), ...native(canary) }),
  site("two", {}),
  canaryOf("two", nginx(canary), { "two.test/": "oauth" }),
  site("two-own", native(canary), "next", { rules: site("two", {}, "next").spec.rules }),
  canaryOf("former", nginx({ canary: false })),

  ingress(
    "oauth",
    { "oauth.test/": "web", "oauth.test/oauth2": "oauth" },
    {},
    { ...native({ oauth: "oauth2_proxy" }), ...haproxyIngress({ oauth: "oauth2_proxy" }) },
  ),
  below("skips", { ...native(password), ...nginx(password) }, skipsLogin),
  below("skips-unread", nginx(password), skipsLogin),
  below("skips-but-asks", native(password), { ...skipsLogin, ...nginx(password) }),
  below("lifts", { ...native(office), ...nginx(office) }, native({ "allowlist-source-range": "0.0.0.0/0" })),
  site("no-secret", { ...native({ "auth-secret": "missing" }), ...nginx(office) }),

  caBundle("ca", authority.certificate),
  gateway("mutual", [secure("required", 443), secure("optional", 444), listener("http", "HTTP", 80)], mutual),
  annotated(
    {
      ...httpRoute("mutual", "mutual.test", []),
      spec: { parentRefs: [{ name: "mutual" }], rules: [rule("/", "web")] },
    },
    nginx({ "auth-tls-secret": "default/clients" }),
  ),
];

trafficSuite(
  "kinds of unread guards",
  (version) => withEdge({ version }).put(...common, ...objects),
  (test) => {
    test("a snippet closes its route exactly if it can refuse a request", async ({ proxy }) => {
      for (const [index, { annotations, closes }] of snippets.entries()) {
        const { outcome } = await proxy.request({ host: `snippet-${index}.test` });
        assert.is(outcome, closes ? 503 : "web", JSON.stringify(annotations));
      }
      await assertRoutes(proxy, { "services.test/guarded": 503, "services.test/": "web" });
    });

    test("Traefik's private entry points and TLS options close an Ingress", ({ proxy }) =>
      assertRoutes(
        proxy,
        Object.fromEntries(Object.entries(ROUTERS).map(([name, [, outcome]]) => [`${name}.test/`, outcome])),
      ));

    test("an older canary serves nothing and closes nothing, and its Event says so", async ({ proxy, rendered }) => {
      await assertRoutes(proxy, { "main.test/": 401, "main.test/new": 401, "open.test/": "web" });
      await assertRoutes(proxy, { "open.test/": "web" }, true);
      assert.match(rendered.events.join("\n"), /Ingress default\/main-canary: .*canary: .*gets no requests/);
      assert.equal(reasons(rendered, "Ingress default/main"), []);
    });

    test("HAPTIC's own canary works beside it, and so does an Ingress that is no longer one", ({ proxy }) =>
      assertRoutes(proxy, { "moved.test/": "next", "two.test/": "next", "former.test/": "next" }));

    test("HAPTIC's oauth replaces a guard also on the path of oauth2-proxy", async ({ proxy }) => {
      await assertRoutes(proxy, { "oauth.test/": 302, "oauth.test/oauth2/start": "oauth" });
      assert.is((await proxy.request({ host: "oauth.test", headers: { cookie: "a=1" } })).outcome, "web");
    });

    test("a route may skip or override a host's guard that has replaced an unread one", ({ proxy }) =>
      assertRoutes(proxy, {
        "skips.test/": "web",
        "skips.test/host": 401,
        "lifts.test/": "web",
        "lifts.test/host": 403,
        "skips-unread.test/": 503,
        "skips-but-asks.test/": 503,
      }));

    test("only a listener that requires client certificates replaces a guard", async ({ proxy, rendered }) => {
      const tls = { cert: client.certificate, key: client.key };
      const get = async (port) =>
        (await proxy.request({ host: "mutual.test", port: podPort(rendered, port, "mutual"), tls: port > 80 && tls }))
          .outcome;
      assert.equal([await get(443), await get(444), await get(80)], ["web", 503, 503]);
    });

    test("nobody is advised to remove the guard of a route that is closed for another reason", ({ rendered }) => {
      const messages = rendered.events.filter((each) => each.includes("default/no-secret: nginx"));
      assert.match(messages.join(), "enable the library");
    });
  },
);

const entryPoints = { web: { port: "http", middlewares: ["default-office@kubernetescrd"] }, websecure: null };
const allowing = (networks) => nginx({ "whitelist-source-range": networks });

trafficSuite(
  "unread allow lists behind an entry point's",
  (version) =>
    withEdge({ version, libraries: ["traefik"], crds: traefikCrds, extraContext: { traefik: { entryPoints } } }).put(
      ...common,
      middleware("office", { ipAllowList: { sourceRange: ["127.0.0.0/8"] } }),
      middleware("team", { ipAllowList: { sourceRange: ["127.0.0.0/16"] } }),
      Object.entries({ wide: "127.0.0.0/7", narrow: "127.0.0.1" }).flatMap(([name, networks]) => [
        site(name, { ...allowing(networks), ...traefikAnnotations({ "router.entrypoints": "web" }) }),
        ingressRoute(`${name}-rule`, [traefikRule(`Host(\`${name}-rule.test\`)`)], {}, allowing(networks)),
      ]),
      site("own", {
        ...allowing("127.0.0.1"),
        ...traefikAnnotations({ "router.middlewares": "default-team@kubernetescrd" }),
      }),
    ),
  (test) => {
    test("it replaces only those that admit as much, but the route's own Middleware replaces any", ({ proxy }) =>
      assertRoutes(proxy, {
        "wide.test/": "web",
        "wide-rule.test/": "web",
        "narrow.test/": 503,
        "narrow-rule.test/": 503,
        "own.test/": "web",
      }));
  },
);
