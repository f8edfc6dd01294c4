/** The Middlewares that change requests and responses, compared with the real Traefik. */
import * as assert from "uvu/assert";
import { service, startBackend, workload } from "../../harness/index.ts";
import { differentialSuite, routing } from "../differential.ts";
import { middleware } from "../objects.ts";
import { headersLike, requestsFor, sites, using } from "./sites.ts";

const web = await startBackend("web", {
  handle({ headers }, response) {
    response.statusCode = Number(headers["x-status"] ?? 200);
    response.setHeader("x-frame-options", "pod").setHeader("x-pod", "1");
    if (headers["x-type"]) response.setHeader("content-type", headers["x-type"]).end("text ".repeat(1000));
  },
});
const pages = await startBackend("pages", {
  handle: ({ url, headers }, response) =>
    response
      .setHeader("content-type", "text/html")
      .setHeader("x-page", "1")
      .end(`${url} ${headers.host} ${headers["x-a"]}`.repeat(url === "/large" ? 10_000 : 1)),
});

const strip = (...prefixes) => ({ stripPrefix: { prefixes } });
const replacing = (regex, replacement) => ({ replacePathRegex: { regex, replacement } });
const REWRITES = {
  strip: strip("/other", "/api", "/api/orders"),
  pattern: { stripPrefixRegex: { regex: ["orders", "/none|/a[a-z ]+", "^/api/orders"] } },
  slash: [{ stripPrefix: { prefixes: ["/api/", "/a b"], forceSlash: true } }, { addPrefix: { prefix: "/v1" } }],
  twice: [strip("/api"), strip("/orders"), { addPrefix: { prefix: "/v1" } }],
  add: { addPrefix: { prefix: "v1/$host" } },
  fixed: { replacePath: { path: "/a%2Fb/$1" } },
  groups: replacing("^/api(/|$)(.*)", "/$2"),
  named: replacing("/(?P<first>a)(x)?(pi)", "/${3}-$first-$1x-$$-$0$"),
  every: replacing(String.raw`r|^/a|\bs`, "/_"),
  empty: replacing("/|p+|$", "/x"),
  relative: replacing("^/", ""),
  whole: replacing("(.*)", "/x$1"),
  chained: { chain: { middlewares: [{ name: "inner" }, { name: "add-0" }] } },
};
const PATHS = ["/", "/api", "/api/", "/apiv2", "/api/orders?a=1", "/api/a%2Fb", "/a%20b/c", "/%61pi//orders"];

const REDIRECTS = {
  https: { redirectScheme: { scheme: "https" } },
  port: { redirectScheme: { scheme: "https", port: "8443", permanent: true } },
  declared: [
    { headers: { customRequestHeaders: { "X-Forwarded-Proto": "https" } } },
    { redirectScheme: { scheme: "https", port: "443" } },
  ],
  moved: { redirectRegex: { regex: "^https?://moved.test/(.*)", replacement: "https://b.test/${1}", permanent: true } },
  part: [strip("/api"), { redirectRegex: { regex: "orders", replacement: "carts" } }],
  braces: { redirectRegex: { regex: "^.+$", replacement: "https://b.test/{a}|^<b>?c={d}" } },
  itself: { redirectRegex: { regex: "^https?://(.*)", replacement: "https://$1" } },
};

const TEXT = `%[src] $host "a" 'b' \\ #,!;`;
const HEADERS = {
  custom: {
    headers: {
      customRequestHeaders: { "X-A": TEXT, "X-B": "", Host: "other.test" },
      customResponseHeaders: { "X-A": TEXT, "X-Pod": "" },
    },
  },
  secure: {
    headers: {
      frameDeny: true,
      contentTypeNosniff: true,
      browserXssFilter: true,
      contentSecurityPolicy: "default-src 'self';\nimg-src *\n",
      contentSecurityPolicyReportOnly: "img-src 'none'",
      referrerPolicy: "same-origin",
      permissionsPolicy: "camera=()",
      publicKey: "max-age=1",
      stsSeconds: 60,
      stsIncludeSubdomains: true,
      stsPreload: true,
    },
  },
  forced: {
    headers: {
      stsSeconds: 5,
      forceSTSHeader: true,
      frameDeny: true,
      customFrameOptionsValue: "SAMEORIGIN",
      customBrowserXSSValue: "0",
      sslRedirect: true,
    },
  },
  both: { headers: { frameDeny: true, customResponseHeaders: { "X-Frame-Options": "custom" } } },
  proxied: { headers: { stsSeconds: 5, sslProxyHeaders: { "X-B": "client" } } },
  development: { headers: { stsSeconds: 5, frameDeny: true, allowedHosts: ["a.test"], isDevelopment: true } },
  nested: [
    { headers: { stsSeconds: 1, customRequestHeaders: { "X-A": "outer" }, customResponseHeaders: { "X-A": "outer" } } },
    { headers: { stsSeconds: 2, forceSTSHeader: true, customRequestHeaders: { "X-A": "inner" } } },
    { headers: { customResponseHeaders: { "x-a": "inner" } } },
  ],
  cors: {
    headers: {
      accessControlAllowOriginList: ["https://a.test"],
      accessControlAllowOriginListRegex: [String.raw`b\.test$`],
      accessControlAllowMethods: ["GET", "PUT"],
      accessControlAllowHeaders: ["X-A", "X-B"],
      accessControlExposeHeaders: ["X-C", "X-D"],
      accessControlAllowCredentials: true,
      accessControlMaxAge: 100,
      addVaryHeader: true,
      frameDeny: true,
    },
  },
  anyone: { headers: { accessControlAllowOriginList: ["*"], accessControlAllowHeaders: ["*"] } },
};

const errors = (more) => ({ errors: { status: ["403", "500-599"], service: { name: "pages", port: 80 }, ...more } });
const nobody = { ipAllowList: { sourceRange: ["192.0.2.1"] } };
const ERRORS = {
  pages: errors({ query: "/{status}.html?from={url}" }),
  rewritten: errors({ query: "/{status}/{originalStatus}", statusRewrites: { "500-502": 404 } }),
  listed: errors({ errorRequestHeaders: ["X-A"] }),
  large: errors({ query: "/large" }),
  two: [errors({ query: "/outer" }), errors({ query: "/inner", status: ["404", "500"] })],
  guarded: [errors({ query: "/{status}" }), nobody],
  late: [nobody, errors({})],
};

const COMPRESSION = {
  compress: { compress: {} },
  excluded: { compress: { excludedContentTypes: ["text/css"], encodings: ["gzip"] } },
  included: { compress: { includedContentTypes: ["text/css"] } },
};

const objects = [
  [web, pages].map((backend) => workload(backend)),
  service("down"),
  sites({ unlisted: errors({ errorRequestHeaders: ["X-B"] }) }),
  sites({ ...REWRITES, ...REDIRECTS, ...HEADERS, ...ERRORS, ...COMPRESSION }),
  middleware("inner", { chain: { middlewares: [{ name: "strip-0" }] } }),
  using("down", "default-pages-0@kubernetescrd", "down.test/", "down"),
];

differentialSuite("Middlewares that change traffic", { objects }, (test) => {
  test("rewrites give the pod the same path and headers", async ({ same }) => {
    const variants = PATHS.map((path) => ({ path, headers: { "x-forwarded-prefix": "/client" } }));
    const read = (response) => [routing(response), headersLike(/prefix|replaced/, response.echo?.headers)];
    await same(requestsFor(REWRITES, variants), read);
    assert.equal(await same(["strip.test/apiv2"], ({ echo }) => echo.url), ["/v2", "/v2"]);
  });

  test("a rewrite never produces a dot segment", async ({ proxy }) => {
    for (const path of ["/api../admin", "/api%2e%2e/admin", "/api/../admin"]) {
      assert.is((await proxy.request({ host: "strip.test", path })).outcome, 400, path);
    }
  });

  test("redirects have the same status and location", async ({ same }) => {
    const variants = ["GET", "POST", "HEAD"].map((method) => ({ method, path: "/api/orders/a%2Fb?orders=1" }));
    const withPorts = ["https.test:8443/", "https.test:443/", "port.test:8443/"];
    await same([...requestsFor(REDIRECTS, variants), ...withPorts]);
  });

  test("headers reach the pod and the client alike", async ({ same }) => {
    const variants = ["https://a.test", "https://b.test", "https://c.test"].flatMap((origin) => [
      { headers: { origin, "x-b": "client" } },
      { method: "OPTIONS", headers: { origin, "access-control-request-method": "PUT" } },
    ]);
    await same(requestsFor(HEADERS, [{}, ...variants]), ({ outcome, headers, echo }) => [
      outcome,
      headersLike(/^(x-.|host)$/, echo?.headers),
      headersLike(/^(x-|access-|strict-|public-|vary)|policy/, headers),
    ]);
  });

  test("error pages replace the responses of the pod, the proxy and later Middlewares", async ({ same }) => {
    const variants = [200, 404, 500].map((status) => ({ path: "/a?b=1", headers: { "x-status": status, "x-a": 1 } }));
    await same([...requestsFor(ERRORS, variants), "down.test"], ({ status, headers, body }) => [
      status,
      headers["x-page"] && [body.slice(0, 100), body.length, headers["content-type"], headers["x-pod"]],
    ]);
  });

  test("errorRequestHeaders withholds other headers, which Traefik still sends", async ({ proxy, traefik }) => {
    const request = { host: "unlisted.test", headers: { "x-status": 500, "x-a": 1 } };
    assert.is((await traefik.request(request)).body, "/ unlisted.test 1");
    assert.is((await proxy.request(request)).body, "/ unlisted.test undefined");
  });

  test("the same text responses are compressed", async ({ same }) => {
    const variants = ["text/html", "text/css"].flatMap((type) =>
      ["gzip", "identity"].map((encoding) => ({ headers: { "x-type": type, "accept-encoding": encoding } })),
    );
    assert.is(
      (await same(requestsFor(COMPRESSION, variants), ({ headers }) => headers["content-encoding"]))[0],
      "gzip",
    );
  });

  test("unlike with Traefik, a client that accepts no compression gets Vary too", async ({ proxy }) => {
    const { headers } = await proxy.request({ host: "compress.test", headers: { "x-type": "text/html" } });
    assert.is(headers.vary, "Accept-Encoding");
  });
});
