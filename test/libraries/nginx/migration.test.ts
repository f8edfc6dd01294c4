/** Behaviour of ingress-nginx that an Ingress relies on without naming it in an annotation of its own. */
import { once } from "node:events";
import { connect } from "node:http2";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { allDialects, client, nginx, opaque, site, withTls } from "../annotations/fixtures.ts";
import { ingress, reasons, service, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { basic, outcomes } from "../routes/site.ts";

const ca = await createAuthority("clients", new Date());
const otherCa = await createAuthority("others", new Date());
async function identity(authority) {
  const { certificate, key } = await authority.issue(["billing"], "client");
  return { tls: { cert: certificate, key } };
}
const trusted = await identity(ca);
const untrusted = await identity(otherCa);

const web = await startBackend("web", {
  handle({ headers }, response) {
    response.statusCode = Number(headers["x-status"] ?? 200);
    if (headers["x-cookies"]) response.setHeader("set-cookie", Array(5).fill(`a=${"c".repeat(4000)}`));
  },
});
const other = await startBackend("other");
const tenant = await startBackend("tenant/web");
const sso = await startBackend("sso", {
  handle: ({ url, headers }, response) => (response.statusCode = url === "/verify" && !headers.cookie ? 401 : 200),
});
const pageOf = (size) => "<p>Sorry</p>".padEnd(size, "0123456789");
const pages = await startBackend("pages", {
  handle: ({ headers }, response) => response.end(pageOf(Number(headers["x-original-uri"].slice(1)))),
});

const CLOSED = { "whitelist-source-range": "10.0.0.0/8" };
const ours = { ingressClassName: "nginx" };
const rule = (id, target, annotations = {}, backend = "web", spec = {}) =>
  ingress(id, { [target]: backend }, { ...ours, ...spec }, nginx(annotations));

const objects = [
  {
    apiVersion: "networking.k8s.io/v1",
    kind: "IngressClass",
    metadata: { name: "nginx" },
    spec: { controller: "haproxy-haptic.org/ingress" },
  },
  [web, other, tenant, sso, pages].map((backend) => workload(backend)),
  opaque("ca", { "ca.crt": ca.certificate }),
  opaque("users", { auth: "ann:{PLAIN}correct horse battery" }),

  rule("app", "app.test/", { "auth-url": "http://$host/sso/verify" }),
  rule("sso", "~app.test/sso/(.*)", { "rewrite-target": "/$1", "denylist-source-range": "127.0.1.9" }, "sso"),

  ["prefix", "string", "rewrite"].map((name) => rule(`${name}-open`, `${name}.test/`)),
  rule("prefix", "prefix.test/admin", CLOSED),
  rule("string", "~string.test/admin", CLOSED),
  rule("tenant/string", "string.test/admin"),
  rule("rewrite", "rewrite.test/admin", { ...CLOSED, "rewrite-target": "/" }),

  rule("rewriter", "~regex.test/api/(?<rest>.*)", { "rewrite-target": "/$rest" }),
  rule("catch-all", "~regex.test/(.+)", {}, "other"),
  rule("exact", "=regex.test/exact"),
  rule("segments", "regex.test/documents"),
  rule("tenant/literal", "~regex.test/tenant/(.+)"),

  rule("tls", "tls.test/a", { "server-alias": "alias.test", "app-root": "/a" }, "web", withTls),
  rule("tls-sibling", "tls.test/"),
  rule("tls-opt-out", "tls.test/plain", { "ssl-redirect": false }),
  rule("tenant/tls", "tls.test/tenant"),
  ingress("tls-native", { "tls.test/native": "web" }),
  rule("ciphers-certificate", "ciphers.test/", {}, "web", withTls),
  rule("ciphers", "ciphers.test/a", { "ssl-ciphers": "ECDHE+AESGCM+AES256, ECDHE+AESGCM+AES128" }),

  rule("mtls", "mtls.test/a", { "auth-tls-secret": "ca" }, "web", { tls: [{ hosts: ["mtls.test"] }] }),
  rule("mtls-sibling", "mtls.test/"),
  rule("mtls-weaker", "mtls.test/weaker", { "auth-tls-secret": "ca", "auth-tls-verify-client": "optional" }),
  rule("solver", "~mtls.test/.well-known/acme-challenge/token"),
  rule("tenant/mtls", "mtls.test/tenant"),
  site("help", nginx({ "auth-tls-secret": "ca", "auth-tls-error-page": "https://docs.test/" }), "web", withTls),
  site("optional", nginx({ "auth-tls-secret": "ca", "auth-tls-verify-client": "optional" }), "web", withTls),

  rule("plain", "plain.test/"),
  site("native", {}),
  site("small", nginx({ "proxy-body-size": "8k" })),
  site("large", nginx({ "proxy-body-size": "100k" })),
  site("basic", nginx({ "auth-type": "basic", "auth-secret": "users" })),
  site("buffers", nginx({ "proxy-buffer-size": "32k" })),
  site("large-buffers", nginx({ "proxy-buffer-size": "128k" })),
  site("any", nginx({ "enable-cors": true })),
  site("listed", nginx({ "enable-cors": true, "cors-allow-origin": "https://*.shop.test, app2.test" })),
  site("none", nginx({ "enable-cors": true, "cors-allow-origin": "app2.test" })),
  site(
    "pages",
    nginx({ "custom-http-errors": "403,500", "default-backend": "pages", "denylist-source-range": "127.0.1.9" }),
  ),
  site("no-pages", nginx({ "custom-http-errors": "500" })),
  ingress("moved", {}, { rules: [{ host: "moved.test" }] }, nginx({ "permanent-redirect": "https://new.test/" })),
  ingress("empty", {}, { rules: [{ host: "empty.test" }] }, nginx({ "proxy-body-size": "1m" })),
  service("mesh", { clusterIP: other.address, ports: [{ port: other.port, targetPort: 1 }] }),
  site("mesh", nginx({ "service-upstream": true }), `mesh:${other.port}`),
  site("headless", nginx({ "service-upstream": true })),
];

const extraContext = { sslRedirect: { enabled: true }, buffers: { size: 65_536 } };

trafficSuite(
  "ingress-nginx behaviour",
  (version) => allDialects({ version, extraContext }).put(...objects),
  (suite) => {
    const test = (name, run) =>
      suite(name, ({ proxy, rendered }) => run(client(proxy), { rendered, proxy, secure: client(proxy, true) }));
    const expect = async (get, expected, options, read) =>
      assert.equal(await outcomes(get, expected, options, read), expected);

    test("if auth-url points to a path on the Ingress's own host, the auth request passes through that path's rewrite rule", async (get) => {
      const headers = { cookie: "session=1" };
      assert.is((await get("app")).status, 401);
      assert.is((await get("app", { headers })).outcome, "web");
      assert.equal([sso.requests.at(-1).url, sso.requests.at(-1).headers["x-haptic-client"]], ["/verify", undefined]);
      assert.is((await get("app", { headers, from: "127.0.1.9" })).status, 403);
    });

    test("an IP restriction on the Ingress path /admin also gives 403 for variants such as /./admin and /admin%2Fusers", (get) =>
      expect(get, {
        "prefix/admin%2Fusers": 403,
        "prefix/%2Fadmin/users": 403,
        "prefix/./admin": 403,
        "prefix/admin.php": "web",
        "string/admin.php": 403,
        "string/admin;a=1/users": 403,
        "string/admin/users": 403,
        "string/Admin": "web",
        "rewrite/admin.php": 403,
        "rewrite/Admin": 403,
        "rewrite/other": "web",
      }));

    test("rewrite-target on one Ingress turns on regex path matching for all Ingresses that share its host and namespace", (get) =>
      expect(get, {
        "regex/home": "other",
        "regex/exact": "web",
        "regex/exact/a": "other",
        "regex/Documents/a": "web",
        "regex/documentsx": "other",
        "regex/tenant/a": "other",
      }));

    test("/./ segments are removed from a request path only if the Ingress has a rewrite-target annotation", (get) =>
      expect(
        get,
        { "regex/api/a": "/a", "regex/./api/./a/.": "/a/", "plain/debian/./InRelease": "/debian/./InRelease" },
        {},
        ({ echo }) => echo?.url,
      ));

    test("TLS settings on one Ingress apply to all Ingresses with ingress-nginx annotations that share its host and namespace", async (get, {
      secure,
    }) => {
      await expect(get, { "tls/b": 308, "tls/plain": "web", "tls/tenant": "tenant/web", "tls/native": "web" });
      await expect(secure, { "alias/b": "web", "tls/": 302 });
      const offering = (ciphers) => secure("ciphers", { tls: { maxVersion: "TLSv1.2", ciphers } });
      assert.is((await offering("ECDHE+AESGCM")).outcome, "web");
      assert.is(await offering("ECDHE+CHACHA20").catch(() => "refused"), "refused");
    });

    test("auth-tls-secret on one Ingress makes all Ingresses that share its host and namespace require a client certificate", async (get, {
      secure,
    }) => {
      await expect(secure, { "mtls/a": 403, "mtls/b": 403, "mtls/weaker": 403, "mtls/tenant": "tenant/web" });
      await expect(secure, { "mtls/a": "web", "mtls/b": "web" }, trusted);
      await expect(get, { "mtls/b": 308, "mtls/.well-known/acme-challenge/token": "web" });
    });

    test("a client with an untrusted certificate is rejected with 403, a redirect or a closed connection", async (_, {
      secure,
    }) => {
      await expect(secure, { "mtls/a": 403, "mtls/b": 403, help: 302, optional: 403 }, untrusted);
      await expect(secure, { optional: "web" });
      assert.is(await secure("mtls/tenant", untrusted).catch(() => "refused"), "refused");
    });

    test("for an Ingress with ingress-nginx annotations, HAProxy overwrites or removes forged headers such as X-Scheme and Proxy", async (get) => {
      const forged = { "x-scheme": "https", "x-forwarded-scheme": "https", proxy: "p", x_user: "u" };
      const received = async (name, headers) => (await get(name, { headers })).echo.headers;
      const headers = await received("plain", { ...forged, "x-forwarded-for": "192.0.2.1" });
      assert.equal(
        [...Object.keys(forged), "x-original-forwarded-for"].map((name) => headers[name]),
        ["http", "http", undefined, undefined, "192.0.2.1"],
      );
      assert.match(headers["x-request-id"], /^[\da-f]{32}$/);
      assert.is((await received("plain", { "x-request-id": "own" }))["x-request-id"], "own");
      assert.is((await received("native", forged)).x_user, "u");
      assert.is((await received("basic", basic("ann").headers)).authorization, undefined);
    });

    test("an Ingress gets an UnsupportedAnnotation Event if its proxy-buffer-size exceeds HAProxy's buffer size", async (get, {
      rendered,
    }) => {
      const large = "h".repeat(7000);
      const { headers } = await get("buffers", { headers: { "x-cookies": "1", a: large, b: large, c: large } });
      assert.is(headers["set-cookie"].length, 5);
      assert.equal(reasons(rendered, "Ingress default/buffers"), []);
      assert.equal(reasons(rendered, "Ingress default/large-buffers"), ["UnsupportedAnnotation"]);
    });

    test("cors-allow-origin defaults to *, matches one DNS label per wildcard and skips invalid origins", async (get, {
      rendered,
    }) => {
      const granted = async (name, origin) =>
        (await get(name, { headers: origin && { origin } })).headers["access-control-allow-origin"];
      assert.is(await granted("any"), "*");
      assert.is(await granted("listed", "https://a.shop.test"), "https://a.shop.test");
      assert.is(await granted("listed", "https://a.pages.shop.test"), undefined);
      assert.is(await granted("none", "https://app2.test"), undefined);
      await expect(get, { any: 204, listed: "web", none: "web" }, { method: "OPTIONS" });
      assert.equal(reasons(rendered, "Ingress default/listed"), ["AnnotationValueSkipped"]);
    });

    test("with custom-http-errors, the body of an error response is replaced by a page from the default backend", async (get) => {
      const failing = { headers: { "x-status": 500 } };
      assert.is((await get("pages/40000", failing)).body, pageOf(40_000));
      assert.is((await get("pages/300000", { from: "127.0.1.9" })).body, pageOf(300_000));
      const { status, body } = await get("no-pages", failing);
      assert.equal([status, body.includes("Error 500")], [500, true]);
    });

    test("a chunked request body passes at proxy-body-size and gets 413 one byte above it", async (get) => {
      const send = (name, size) =>
        get(name, { method: "POST", headers: { "transfer-encoding": "chunked" }, body: "b".repeat(size) });
      for (const [name, limit] of Object.entries({ small: 8192, large: 102_400 })) {
        const { echo } = await send(name, limit);
        assert.equal(
          [echo.body.length, Object.keys(echo.headers).filter((key) => key.includes("haptic"))],
          [limit, []],
        );
        assert.is((await send(name, limit + 1)).status, 413);
      }
    });

    test("an HTTP/2 request body without Content-Length gets 413 once it exceeds proxy-body-size", async (_, {
      proxy,
    }) => {
      const session = connect(`https://${proxy.address}:8443`, { rejectUnauthorized: false });
      const send = async (method, size) => {
        const stream = session.request({ ":authority": "large.test", ":method": method }, { endStream: false });
        const [headers] = await once(stream.on("error", () => {}).end("b".repeat(size)), "response");
        stream.resume();
        return headers[":status"];
      };
      try {
        for (const method of ["POST", "DELETE"]) {
          assert.equal(
            [await send(method, 0), await send(method, 102_400), await send(method, 102_401)],
            [200, 200, 413],
          );
        }
      } finally {
        session.destroy();
      }
    });

    test("an Ingress rule with a host but no paths answers 301 with a redirect annotation and 404 without one", (get) =>
      expect(get, { "moved/a": 301, empty: 404 }));

    test("service-upstream sends requests to the Service's cluster IP, or to the pods if it is headless", (get) =>
      expect(get, { mesh: "other", headless: "web" }));

    test("HAProxy logs no Lua error while it serves the migrated Ingresses", (_, { proxy }) =>
      assert.equal(proxy.stderr().match(/.*Lua.*/g), null));
  },
);
