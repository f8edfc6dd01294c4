/** Compares the annotations that plain NGINX can express with NGINX. */
import * as assert from "uvu/assert";
import { configMap, nginx, opaque, site } from "../annotations/fixtures.ts";
import { ingress, startBackend, workload } from "../harness/index.ts";
import { basic } from "../routes/site.ts";
import { oracleSuite } from "./oracle.ts";

const web = await startBackend("web", {
  handle(_, response) {
    response.setHeader("location", "http://internal/next").setHeader("x-team", "pod");
    response.setHeader("set-cookie", "a=1; Domain=internal; Path=/app/x");
    response.setHeader("access-control-allow-origin", "https://pod.test");
  },
});
const auth = await startBackend("auth", {
  handle({ headers }, response) {
    response.statusCode = Number(headers["x-verdict"] ?? 200);
    response.setHeader("x-user", "ann").setHeader("x-private", "1");
  },
});

const AUTH_URL = "http://auth.default.svc.cluster.local/check";
const sites = {
  permanent: { "permanent-redirect": "https://new.test$request_uri", "permanent-redirect-code": 308 },
  temporal: { "temporal-redirect": "https://new.test/", "temporal-redirect-code": 307 },
  forced: { "force-ssl-redirect": true },
  apex: { "from-to-www-redirect": true },
  headers: {
    "upstream-vhost": "inner.test",
    "x-forwarded-prefix": "/prefix",
    "custom-headers": "default/headers",
    "proxy-redirect-from": "http://internal/",
    "proxy-redirect-to": "https://$host/",
    "proxy-cookie-domain": "internal headers.test",
    "proxy-cookie-path": "/app /",
  },
  any: { "enable-cors": true },
  listed: {
    "enable-cors": true,
    "cors-allow-origin": "https://app.test, https://*.shop.test:8443",
    "cors-allow-methods": "GET,PUT",
    "cors-allow-headers": "X-A, X-B",
    "cors-expose-headers": "X-C, *",
    "cors-allow-credentials": false,
    "cors-max-age": 60,
  },
  lists: { "allowlist-source-range": "127.0.1.0/24", "denylist-source-range": "127.0.1.9" },
  basic: { "auth-type": "basic", "auth-secret": "users", "auth-secret-type": "auth-file", "auth-realm": "The shop" },
  external: {
    "auth-url": AUTH_URL,
    "auth-method": "POST",
    "auth-response-headers": "X-User, X-Groups",
    "auth-request-redirect": "/back",
    "auth-proxy-set-headers": "default/headers",
  },
  signin: { "auth-url": AUTH_URL, "auth-signin": "https://login.test/?to=$host", "auth-signin-redirect-param": "to" },
  limited: { "proxy-body-size": "1k" },
};

const objects = [
  [web, auth].map((backend) => workload(backend)),
  configMap("headers", { "X-Team": "blue" }),
  opaque("users", { auth: "ann:{PLAIN}correct horse battery\n" }),
  Object.entries(sites).map(([name, annotations]) => site(name, nginx(annotations))),
  ingress("string", { "~string.test/admin": "web" }, {}, nginx({ "proxy-body-size": "1m" })),
  ingress("named", { "~regex.test/api/(?<rest>.*)": "web" }, {}, nginx({ "rewrite-target": "/$rest" })),
  ingress("literal", { "regex.test/old": "web" }, {}, nginx({ "rewrite-target": "/new" })),
];

oracleSuite("annotations against NGINX", objects, (test) => {
  test("redirect annotations give the same responses as NGINX", async ({ same }) => {
    for (const [name, status] of Object.entries({ permanent: 308, temporal: 307, forced: 308, "www.apex": 308 })) {
      assert.is((await same(`${name}.test/a%20b?c=d`)).status, status);
    }
  });

  test("an Ingress with ingress-nginx header annotations yields the same request and response headers in HAProxy and NGINX", async ({
    same,
  }) => {
    const headers = {
      "x-scheme": "https",
      "x-request-id": "own",
      "x-forwarded-for": "192.0.2.1",
      proxy: "p",
      a_b: "c",
    };
    const include = ["x-scheme", "x-forwarded-scheme", "x-request-id", "x-forwarded-for", "x-forwarded-host"];
    assert.is((await same("headers.test/", { headers, include })).headers["x-team"], "blue");
  });

  test("CORS responses are the same as with NGINX, except for Vary", async ({ same }) => {
    const origins = ["https://app.test", "https://APP.test", "https://app.test:443", "https://a.shop.test:8443"];
    for (const name of ["any", "listed"]) {
      for (const method of ["GET", "OPTIONS"]) {
        for (const origin of [undefined, ...origins, "https://a.b.shop.test:8443", "https://a.shop.test"])
        // NGINX sends no Vary, so a cache could give one origin the answer for another.
        {
          await same(`${name}.test/`, { method, headers: origin && { origin }, ignore: ["vary"] });
        }
      }
    }
  });

  test("address lists and basic auth give the same responses as NGINX", async ({ same }) => {
    for (const [from, status] of Object.entries({ "127.0.1.1": 200, "127.0.1.9": 403, "127.0.2.1": 403 })) {
      assert.is((await same("lists.test/", { from })).status, status);
    }
    assert.is((await same("basic.test/", basic("ann"))).status, 200);
    for (const options of [{}, basic("ann", "wrong")]) assert.is((await same("basic.test/", options)).status, 401);
  });

  test("external auth sends the same requests and gives the same responses as NGINX", async ({ same }) => {
    for (const verdict of [200, 401, 403, 404]) {
      for (const name of ["external", "signin"]) {
        await same(`${name}.test/a?b`, { headers: { "x-verdict": verdict, "x-user": "forged", "x-groups": "forged" } });
      }
    }
    await same("external.test/a?b");
    const names = ["x-team", "x-auth-request-redirect", "x-original-url", "x-original-method", "x-real-ip"];
    const [expected, actual] = auth.requests
      .slice(-2)
      .map(({ method, url, headers }) => [method, url, ...names.map((name) => headers[name])]);
    assert.equal(actual, expected);
  });

  test("the body size limit applies as in NGINX, also to chunked requests", async ({ same }) => {
    for (const headers of [{}, { "transfer-encoding": "chunked" }]) {
      for (const size of [1024, 1025]) await same("limited.test/", { method: "POST", headers, body: "b".repeat(size) });
    }
  });

  test("HAProxy matches ImplementationSpecific Ingress paths and applies rewrite-target as NGINX does", async ({
    same,
  }) => {
    for (const path of ["/admin.php", "/Admin", "/./admin/./a"]) await same(`string.test${path}`);
    for (const path of ["/API/a?b", "/api/./a", "/Older", "/other"]) await same(`regex.test${path}`);
  });
});
