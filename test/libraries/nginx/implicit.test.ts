/** Compares what ingress-nginx's template implies with NGINX: the location /, decoded paths and the order of headers. */
import * as assert from "uvu/assert";
import { buildTable } from "../../../src/diagnosis/routes/table.ts";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { nginx, opaque, site } from "../annotations/fixtures.ts";
import { ingress, issue, reasons, secret, service, startBackend, workload } from "../harness/index.ts";
import { basic } from "../routes/site.ts";
import { oracleSuite } from "./oracle.ts";

const web = await startBackend("web", {
  handle: (_, response) => response.setHeader("x-accel-buffering", "no").setHeader("x-accel-expires", "0"),
});
const other = await startBackend("other");
const grpc = await startBackend("grpc", { h2c: true });
const ca = await createAuthority("ca", new Date());
async function identity(authority) {
  const { certificate, key } = await authority.issue(["billing"], "client");
  return { tls: { cert: certificate, key } };
}
const trusted = await identity(ca);
const stranger = await identity(await createAuthority("other", new Date()));

const PLAIN = { "proxy-body-size": "1m" };
const PASSWORD = { "auth-type": "basic", "auth-secret": "users", "auth-realm": "Private" };
const ECHO_ORIGIN = 'more_set_headers "Access-Control-Allow-Origin: $http_origin" "Access-Control-Max-Age: 5";';
const LINKERD = ["proxy", "grpc"]
  .map((protocol) => `${protocol}_set_header l5d-dst-override $service_name.$namespace:${protocol};`)
  .join("\n");
const tls = { tls: [{ secretName: "sites" }] };
const snippet = (text) => ({ "configuration-snippet": text });
const rule = (id, target, annotations = PLAIN, backend = "web", spec = {}) =>
  ingress(id, { [target]: backend }, spec, nginx(annotations));

const objects = [
  [web, other, grpc].map((backend) => workload(backend)),
  service("empty"),
  secret("sites", await issue(["tls.test", "sent.test", "strict.test", "anyone.test"])),
  opaque("ca", { "ca.crt": ca.certificate }),
  opaque("users", { auth: "ann:{PLAIN}correct horse battery\n" }),

  rule("dash", "~dash.test/dash/(.*)", { "rewrite-target": "/$1", ...snippet("rewrite ^(/dash)$ $1/ redirect;") }),
  rule("moved", "moved.test/old", { "permanent-redirect": "https://new.test/" }),
  rule("tls", "tls.test/app", PLAIN, "web", tls),
  rule("first", "first.test/a", PASSWORD),
  rule("second", "first.test/b", { "permanent-redirect": "https://new.test/" }),
  rule("guarded", "rooted.test/a", PASSWORD),
  rule("root", "rooted.test/", PLAIN, "other"),
  rule("start", "start.test/app", { "app-root": "/app", ...snippet('more_set_headers "X-Site: start";') }),
  rule("regex", "~regex.test/a/.+", {
    "use-regex": true,
    "server-snippet": 'location /prefix { return 200 "prefix"; } location = /exact { return 200 "exact"; }',
  }),
  rule("wildcard", "*.wild.test/", PLAIN, "other"),
  rule("named", "named.wild.test/a"),
  rule("solver", "~solved.wild.test/.well-known/acme-challenge/token"),

  rule("api", "~api.test/api(/|$)(.*)", { "rewrite-target": "/$2" }),
  rule("search", "~api.test/search/(.*)", { "rewrite-target": "/find?q=$1" }),
  ["alone", "beside"].flatMap((name) => [
    rule(`${name}-users`, `~${name}.test/users/[a-z]+@[a-z.]+`, { "use-regex": true }),
    rule(`${name}-private`, `${name}-private.test/@private`, PASSWORD),
  ]),
  rule("beside-root", "beside.test/", PLAIN, "other"),
  rule("beside-private-root", "beside-private.test/", PLAIN, "other"),
  rule("closed", "closed.test/", PASSWORD),
  rule("open", "closed.test/open"),

  site("any", nginx({ "enable-cors": true, ...snippet(ECHO_ORIGIN) })),
  site("listed", nginx({ "enable-cors": true, "cors-allow-origin": "https://app.test", ...snippet(ECHO_ORIGIN) })),
  site("variable", nginx({ "enable-cors": true, "cors-allow-origin": "$http_origin" })),
  site("mixed", nginx({ "enable-cors": true, "cors-allow-origin": "https://app.test, $http_origin" })),
  site(
    "network",
    nginx({ "enable-cors": true, ...snippet('more_set_headers "Access-Control-Allow-Private-Network: true";') }),
  ),
  site("sent", nginx(snippet('more_set_headers "X-More: $host"; add_header X-Added 1;')), "web", tls),

  site("mesh", nginx(snippet(LINKERD))),
  site("grpc", nginx({ "backend-protocol": "GRPC", ...snippet(LINKERD) }), "grpc"),
  site("tuned", nginx({ "server-snippet": "resolver 127.0.0.1 valid=5s; underscores_in_headers on;" })),
  site("hashed", nginx({ "upstream-hash-by": "$$request_uri$$host" })),
  site("kept", nginx(snippet("set $sent $http_x_forwarded_host; proxy_set_header X-Sent $sent;"))),
  site("files", nginx(snippet("internal;"))),
  rule("down", "down.test/app", { "default-backend": "other" }, "empty"),
  site("strict", nginx({ "auth-tls-secret": "ca", "auth-tls-verify-client": "true" }), "web", tls),
  site(
    "anyone",
    nginx({
      "auth-tls-secret": "ca",
      "auth-tls-verify-client": "optional_no_ca",
      "auth-tls-pass-certificate-to-upstream": true,
    }),
    "web",
    tls,
  ),
];

const PROXY = "127.0.7.1";
const settings = { trustedProxies: [PROXY], nginxIngress: { useForwardedHeaders: true } };

oracleSuite(
  "implicit behaviour against NGINX",
  objects,
  (test) => {
    const expect = async (same, outcomes, options) => {
      for (const [target, outcome] of Object.entries(outcomes)) {
        assert.is((await same(target, options)).outcome, outcome, target);
      }
    };

    test("requests that match no path rule get the annotations of the host's first Ingress, as in NGINX", async ({
      same,
      rendered,
    }) => {
      await expect(same, { "dash.test/dash": 302, "dash.test/other": 404, "moved.test/": 301, "tls.test/": 308 });
      await expect(same, { "first.test/c": 401, "rooted.test/c": "other", "down.test/c": 404 });
      await expect(same, { "first.test/c": 404 }, basic("ann"));
      assert.is((await same("start.test/c")).headers["x-site"], "start");
      for (const name of ["first", "second", "guarded"]) assert.equal(reasons(rendered, `Ingress default/${name}`), []);
    });

    test("a request that matches no path of its exact Ingress host gets 404 instead of going to a wildcard host, as in NGINX", async ({
      same,
      proxy,
    }) => {
      await expect(same, { "named.wild.test/b": 404, "other.wild.test/b": "other" });
      assert.is((await proxy.request({ host: "solved.wild.test" })).outcome, "other");
    });

    test("on a host with use-regex, an NGINX snippet's exact location block matches but its prefix location block does not", async ({
      same,
    }) => {
      assert.equal([(await same("regex.test/prefix")).status, (await same("regex.test/exact")).status], [404, 200]);
    });

    test("HAPTIC's table of routes shows a catch-all row only for a host that redirects requests matching no Ingress path", async ({
      rendered,
    }) => {
      const { rows } = await buildTable(
        { plan: rendered.result.plan, faults: [], settings: {} },
        undefined,
        Date.now(),
      );
      const hosts = rows.filter(({ match }) => match === "default").map(({ host }) => host);
      assert.equal(hosts, ["moved.test"]);
    });

    test("app-root redirects a request for / even if the Ingress has no rule for that path", async ({ proxy }) => {
      assert.is((await proxy.request({ host: "start.test" })).headers.location, "/app");
    });

    test("with rewrite-target, the backend receives the path with %2F decoded and double slashes merged, as in NGINX", async ({
      same,
    }) => {
      const urls = { "//users": "/users", "/a%2Fb": "/a/b", "/a%20b%3F%25?c=%2F": "/a%20b%3F%25?c=%2F" };
      for (const [path, url] of Object.entries(urls)) assert.is((await same(`api.test/api${path}`)).echo.url, url);
      for (const path of ["/api/%40a+b", "/api/%C3%A4", "/api/a%252Fb", "/search/a+b", "/search/a%26b?c"]) {
        assert.is((await same(`api.test${path}`)).outcome, "web");
      }
    });

    test("path traversal with encoded slashes gets 400 on a route with a rewrite", async ({ proxy }) => {
      assert.is((await proxy.request({ host: "api.test", path: "/api/a%2F..%2F..%2Fb" })).status, 400);
    });

    test("a percent-encoded path matches the route for its decoded form, as in NGINX", async ({ same }) => {
      for (const name of ["alone", "beside"]) {
        await expect(same, { [`${name}.test/users/a%40b.test`]: "web", [`${name}-private.test/%40private/a`]: 401 });
        await expect(same, { [`${name}-private.test/%40private/a`]: "web" }, basic("ann"));
      }
    });

    test("on a host with basic auth, a request for /open%2Fa needs a password although /open/a is public", async ({
      proxy,
    }) => {
      const get = (options) => proxy.request({ host: "closed.test", path: "/open%2Fa", ...options });
      assert.equal([(await get()).status, (await get(basic("ann"))).status], [401, 200]);
    });

    test("CORS annotations override the CORS headers that a snippet sets, as in NGINX", async ({ same }) => {
      const granted = async (name, origin, method) =>
        (await same(`${name}.test/`, { method, headers: { origin }, ignore: ["vary"] })).headers;
      for (const method of ["GET", "OPTIONS"]) {
        assert.is((await granted("any", "https://other.test", method))["access-control-allow-origin"], "*");
        assert.is((await granted("listed", "https://app.test", method))["access-control-max-age"], "1728000");
        assert.not((await granted("listed", "https://other.test", method))["access-control-allow-credentials"]);
      }
    });

    test("a cors-allow-origin annotation that contains no valid origin allows every origin, as in NGINX", async ({
      same,
      proxy,
    }) => {
      const headers = { origin: "https://other.test" };
      assert.is((await same("variable.test/", { headers })).headers["access-control-allow-origin"], "*");
      assert.not((await proxy.request({ host: "mixed.test", headers })).headers["access-control-allow-origin"]);
    });

    test("headers added by an NGINX snippet also appear on CORS preflight responses and HTTPS redirects", async ({
      same,
    }) => {
      const preflight = await same("network.test/", { method: "OPTIONS" });
      assert.equal([preflight.status, preflight.headers["access-control-allow-private-network"]], [204, "true"]);
      const { status, headers } = await same("sent.test/");
      assert.equal([status, headers["x-more"], headers["x-added"]], [308, "sent.test", "1"]);
    });

    test("grpc_set_header applies only to a gRPC backend", async ({ same, proxy }) => {
      assert.is((await same("mesh.test/")).echo.headers["l5d-dst-override"], "web.default:proxy");
      assert.is((await proxy.request({ host: "grpc.test" })).echo.headers["l5d-dst-override"], "grpc.default:grpc");
    });

    test("underscores_in_headers in an NGINX snippet lets request headers with an underscore in their name reach the backend", async ({
      same,
      rendered,
    }) => {
      assert.is((await same("tuned.test/", { headers: { a_b: "c" } })).echo.headers.a_b, "c");
      assert.is((await same("hashed.test/", { headers: { a_b: "c" } })).echo.headers.a_b, undefined);
      for (const name of ["tuned", "hashed", "mesh"]) assert.equal(reasons(rendered, `Ingress default/${name}`), []);
    });

    test("a backend's X-Accel-Buffering response header does not reach the client, as in NGINX", async ({
      same,
      rendered,
    }) => {
      assert.is((await same("mesh.test/")).headers["x-accel-buffering"], undefined);
      assert.is((await same("files.test/a")).status, 404);
      assert.equal(reasons(rendered, "Ingress default/files"), ["UnsupportedDirective"]);
    });

    test("a request for a Service without endpoints goes to the default backend with X-Code and X-Service-Name headers", async ({
      same,
    }) => {
      const { headers } = (await same("down.test/app?a", { headers: { accept: "text/html", "x-code": "200" } })).echo;
      assert.equal([headers["x-code"], headers["x-service-name"]], ["503", "empty"]);
    });

    test("an invalid auth-tls-verify-client value makes a trusted client certificate mandatory", async ({
      same,
      proxy,
      nginx: oracle,
    }) => {
      const ignore = ["x-ssl-client-cn", "x-ssl-client-dn", "x-ssl-client-sha1"];
      assert.is((await same("strict.test/", { ...trusted, ignore })).outcome, "web");
      for (const options of [{ tls: true }, stranger]) {
        const request = { host: "strict.test", ...options };
        assert.equal([(await oracle.request(request)).status, (await proxy.request(request)).status], [400, 403]);
      }
    });

    test("optional_no_ca accepts a client certificate of any issuer and forwards it to the pod", async ({
      same,
      proxy,
    }) => {
      const { headers } = (await same("anyone.test/", stranger)).echo;
      assert.match(headers["ssl-client-verify"], /^FAILED:/);
      assert.is(decodeURIComponent(headers["ssl-client-cert"]).trim(), stranger.tls.cert.trim());
      assert.is((await same("anyone.test/", { tls: true })).echo.headers["ssl-client-verify"], "NONE");
      const { echo } = await proxy.request({ host: "anyone.test", ...trusted });
      assert.is(echo.headers["ssl-client-verify"], "SUCCESS");
    });

    test("an NGINX snippet's `set` directive can read the client's original X-Forwarded-Host", async ({ same }) => {
      const { echo } = await same("kept.test/", { headers: { "x-forwarded-host": "sent.test" } });
      assert.is(echo.headers["x-sent"], "sent.test");
    });

    // ingress-nginx does this in Lua, which the oracle lacks.
    test("X-Forwarded-Host replaces the Host header sent to the backend only if the request comes from a trusted proxy", async ({
      proxy,
    }) => {
      const received = async (from, headers) => {
        const { echo } = await proxy.request({ host: "hashed.test", from, headers });
        return ["host", "x-forwarded-host", "x-forwarded-port"].map((name) => echo.headers[name]);
      };
      const forwarded = { "x-forwarded-host": "edge.test, inner.test", "x-forwarded-port": "8443" };
      assert.equal(await received(PROXY, forwarded), ["edge.test", "edge.test", "8443"]);
      assert.equal(await received(PROXY, {}), ["hashed.test", "hashed.test", "80"]);
      assert.equal(await received("127.0.7.2", forwarded), ["hashed.test", "hashed.test", "80"]);
      assert.is((await received(PROXY, { "x-forwarded-host": "a/b" }))[0], "hashed.test");
    });

    test("HAProxy logs no Lua error while it serves Ingresses with ingress-nginx annotations and snippets", ({
      proxy,
    }) => assert.equal(proxy.stderr().match(/.*Lua.*/g), null));
  },
  settings,
);
