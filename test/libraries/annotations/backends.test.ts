import { once } from "node:events";
import { createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "node:tls";
import * as assert from "uvu/assert";
import { scaled } from "../../support/time-factor.ts";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { endpointSlice, ingress, secret, service, startBackend, trafficSuite, workload } from "../harness/index.ts";
import {
  allDialects,
  client,
  haproxyIngress,
  haproxytech,
  native,
  nginx,
  onBothSchemes,
  opaque,
  repeat,
  site,
  withTls,
} from "./fixtures.ts";
import { createRevokedClient } from "./revocation.ts";

const revocation = await createRevokedClient();
const ca = await createAuthority("ca", new Date());
const otherCa = await createAuthority("other-ca", new Date());
const identity = async (authority, name, usage = "client") => {
  const { certificate, key } = await authority.issue([name], usage);
  return { cert: certificate, key };
};
const billing = await identity(ca, "billing");
const reports = await identity(ca, "reports");
const stranger = await identity(otherCa, "billing");

const web = await startBackend("web", { handle: ({ url }) => url === "/hang" && new Promise(() => {}) });
const sick = await startBackend("sick", { handle: (_, response) => (response.statusCode = 503) });
const secure = await startBackend("secure", {
  tls: {
    ...(await identity(ca, "pod.internal", "server")),
    ca: ca.certificate,
    requestCert: true,
    rejectUnauthorized: false,
  },
  handle: (echo, { socket }) =>
    Object.assign(echo, { tls: [socket.authorized, socket.servername, socket.getProtocol()] }),
});
const firstLine = createServer((socket) =>
  socket
    .on("error", () => {})
    .once("data", (data) => socket.end(`HTTP/1.0 200 OK\r\n\r\n${String(data).split("\r")[0]}`)),
);
await once(firstLine.listen(0, "127.0.0.1").unref(), "listening");

const verified = { "backend-protocol": "HTTPS", "proxy-ssl-secret": "upstream", "proxy-ssl-verify": "on" };
const objects = [
  [web, secure, await startBackend("grpc", { h2c: true }), { name: "raw", ...firstLine.address() }].map((backend) =>
    workload(backend),
  ),
  service("pair"),
  [web, sick].map(({ name, address, port }) =>
    endpointSlice(
      "pair",
      { ports: [{ name: "http", port }], endpoints: [{ addresses: [address], targetRef: { name } }] },
      name,
    ),
  ),
  workload({ ...secure, name: "annotated" }),
  service("annotated", undefined, { annotations: haproxytech({ "server-ssl": true }) }),
  workload({ ...web, name: "guarded" }),
  service("guarded", undefined, { annotations: haproxyIngress({ "allowlist-source-range": "10.0.0.0/8" }) }),
  opaque("ca", { "ca.crt": ca.certificate }),
  opaque("other-ca", { "ca.crt": otherCa.certificate }),
  opaque("upstream", { "ca.crt": ca.certificate, "tls.crt": billing.cert, "tls.key": billing.key }),
  secret("both-names", await ca.issue(["named.test", "www.named.test"], "server")),
  site("timeout", native({ "timeout-server": "50ms" })),
  site("retry", nginx({ "proxy-next-upstream": "error http_503", "proxy-next-upstream-tries": 2 }), "pair"),
  site("hash", nginx({ "upstream-hash-by": "$arg_user" }), "pair"),
  site("source", haproxytech({ "load-balance": "source", "pod-maxconn": 10 }), "pair"),
  site(
    "checked",
    haproxyIngress({ "health-check-uri": "/health", "health-check-interval": "500ms", "health-check-fall-count": 1 }),
    "pair",
  ),
  site(
    "sticky",
    nginx({
      affinity: "cookie",
      "session-cookie-name": "pod",
      "session-cookie-expires": 60,
      "session-cookie-samesite": "none",
    }),
    "pair",
  ),
  site("by-name", haproxytech({ "cookie-persistence-no-dynamic": "pod" }), "pair"),
  site(
    "gzip",
    native({
      "compress-enable": true,
      "download-bandwidth-limit": "1m",
      "upload-bandwidth-limit": "1m",
      "request-buffering": true,
    }),
  ),
  site("snippet", haproxyIngress({ "config-backend": "acl a path /a\nhttp-request deny if a" })),
  site("proxy-protocol", haproxytech({ "send-proxy-protocol": "proxy" }), "raw"),
  site("grpc", nginx({ "backend-protocol": "GRPC" }), "grpc"),
  site("annotated", {}, "annotated"),
  site("guarded", {}, "guarded"),
  site(
    "verified",
    nginx({
      ...verified,
      "proxy-ssl-name": "pod.internal",
      "proxy-ssl-server-name": "on",
      "proxy-ssl-protocols": "TLSv1.2",
    }),
    "secure",
  ),
  site("any-name", haproxytech({ "server-ca": "ca" }), "secure"),
  site("wrong-name", nginx({ ...verified, "proxy-ssl-name": "x.internal", "proxy-next-upstream": "off" }), "secure"),
  site("wrong-ca", native({ "backend-ca-secret": "other-ca", retries: 0 }), "secure"),
  site("tls-auth", nginx({ "auth-url": "https://secure.default.svc:80/" })),
  site(
    "through",
    nginx({ "ssl-passthrough": true, "backend-protocol": "HTTPS", "denylist-source-range": "127.0.1.9" }),
    "secure",
  ),
  site("through-auth", nginx({ "ssl-passthrough": true, "auth-url": "http://web/" }), "secure"),
  workload({ ...secure, name: "tenant/secure" }),
  ingress("tenant/takeover", { "gzip.test/": "secure" }, {}, nginx({ "ssl-passthrough": true })),
  opaque("with-crl", revocation.secretData),
  opaque("with-crls", { ...revocation.secretData, "ca.crl": `${revocation.secretData["ca.crl"]}\n`.repeat(2) }),
  site("crls", nginx({ "auth-tls-secret": "with-crls" }), "web", withTls),
  site("crl", nginx({ "auth-tls-secret": "with-crl" }), "web", withTls),
  ingress("older", { "mtls.test/public": "web" }, withTls),
  site(
    "mtls",
    nginx({
      "auth-tls-secret": "default/ca",
      "auth-tls-match-cn": "CN=billing",
      "auth-tls-pass-certificate-to-upstream": true,
    }),
    "web",
    withTls,
  ),
  site("optional", native({ "auth-tls-secret": "other-ca", "auth-tls-verify-client": "optional" }), "web", withTls),
  site(
    "error-page",
    haproxyIngress({ "auth-tls-secret": "ca", "auth-tls-error-page": "https://help.test" }),
    "web",
    withTls,
  ),
  site("commas", haproxyIngress({ "ssl-ciphers": "ECDHE, !CHACHA20" }), "web", withTls),
  site("suites", native({ "ssl-ciphersuites": "TLS_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384" }), "web", withTls),
  site("named", nginx({ "from-to-www-redirect": true, "ssl-ciphers": "ECDHE+AESGCM" }), "web", {
    tls: [{ secretName: "both-names" }],
  }),
];
const refused = (response) =>
  response.then(
    ({ outcome }) => outcome,
    () => "refused",
  );

trafficSuite(
  "backend annotations",
  (version) => allDialects({ version, extraContext: { annotations: { allowSnippets: true } } }).put(...objects),
  (test) => {
    const both = onBothSchemes(test);
    const distinct = async (count, send) => [...new Set(await repeat(count, send))].sort();

    both(
      "with retries enabled on an Ingress, a GET that fails on one backend pod is retried on a second, but a POST is not",
      async (get) => {
        assert.is((await get("timeout/hang")).status, 504);
        assert.equal(await distinct(4, () => get("retry")), ["web"]);
        assert.equal(await distinct(4, () => get("retry", { method: "POST" })), ["sick", "web"]);
      },
    );

    both("hash-based load balancing sends requests with the same key or client IP to the same pod", async (get) => {
      assert.is((await distinct(4, (i) => get(`hash/${i}?user=a`))).length, 1);
      assert.is((await distinct(16, (i) => get(`hash/?user=${i}`))).length, 2);
      assert.is((await distinct(4, () => get("source"))).length, 1);
    });

    both("a pod that fails its health check gets no requests", async (get, { proxy }) => {
      for (let i = 0; i < scaled(1000) && !proxy.stderr().includes("/sick is DOWN"); i++) await sleep(20);
      assert.equal(await distinct(4, () => get("checked")), ["web"]);
    });

    both("with cookie affinity, all requests that carry the cookie reach the same pod", async (get) => {
      const { outcome, headers } = await get("sticky");
      const [cookie] = headers["set-cookie"];
      assert.match(cookie, /^pod=\w+; Path=\/; HttpOnly; Secure; Max-Age=60; SameSite=None$/);
      assert.equal(await distinct(4, () => get("sticky", { headers: { cookie: cookie.split(";")[0] } })), [outcome]);
      assert.equal(await distinct(4, () => get("by-name", { headers: { cookie: "pod=sick" } })), ["sick"]);
    });

    both("a compression annotation enables gzip only for the Ingress that has the annotation", async (get) => {
      const request = { method: "POST", body: "x".repeat(2000), headers: { "accept-encoding": "gzip" } };
      assert.is((await get("gzip/a", request)).headers["content-encoding"], "gzip");
      assert.is((await get("snippet", request)).echo.body, request.body);
      assert.is((await get("snippet/a")).status, 403);
    });

    both(
      "Ingress annotations make HAProxy connect to backend pods with gRPC, the PROXY protocol or verified TLS",
      async (get) => {
        assert.is((await get("grpc")).echo.httpVersion, "2.0");
        assert.match((await get("proxy-protocol", { from: "127.0.1.1" })).body, /^PROXY TCP4 127\.0\.1\.1 /);
        assert.equal((await get("verified")).echo.tls, [true, "pod.internal", "TLSv1.2"]);
        const names = ["annotated", "guarded", "any-name", "wrong-name", "wrong-ca", "tls-auth"];
        assert.equal(await repeat(6, (i) => get(names[i])), ["secure", 403, "secure", 503, 503, "web"]);
      },
    );

    test("a TLS passthrough host presents the pod's certificate and still refuses denied client IPs", async ({
      proxy,
    }) => {
      const get = client(proxy, true);
      assert.is((await get("through")).certificate, "pod.internal");
      assert.is(await refused(get("through", { from: "127.0.1.9" })), "refused");
      assert.is((await get("through", { tls: false })).status, 308);
      assert.is((await get("through", { tls: { servername: "x.test" } })).status, 421);
      assert.is((await get("gzip")).outcome, "web");
      assert.is((await get("through-auth")).status, 503);
    });

    test("client certificates are verified against the route's CA", async ({ proxy }) => {
      const get = client(proxy, true);
      const { headers } = (await get("mtls", { tls: billing })).echo;
      assert.equal([headers["ssl-client-verify"], headers["ssl-client-subject-dn"]], ["SUCCESS", "CN=billing"]);
      assert.is(decodeURIComponent(headers["ssl-client-cert"]).trim(), billing.cert.trim());
      const clients = [false, true, reports, stranger, { ...stranger, servername: "optional.test" }];
      assert.equal(await Promise.all(clients.map((tls) => refused(get("mtls", { tls })))), [403, 403, 403, 403, 421]);
      assert.is(await refused(get("crls", { tls: revocation.valid })), "web");
      assert.is(await refused(get("crls", { tls: revocation.revoked })), 403);
      assert.is(await refused(get("crl", { tls: revocation.valid })), "web");
      assert.is(await refused(get("crl", { tls: revocation.revoked })), 403);
      assert.is((await get("mtls/public")).outcome, "web");
      assert.is((await get("error-page")).headers.location, "https://help.test");
      const { echo } = await get("optional", {
        headers: { "ssl-client-verify": "SUCCESS", "x-ssl-client-cn": "forged" },
      });
      assert.equal([echo.headers["ssl-client-verify"], echo.headers["x-ssl-client-cn"]], ["NONE", undefined]);
    });

    test("resuming a TLS session from a host with another client CA does not bypass client certificate checks", async ({
      proxy,
    }) => {
      for (const maxVersion of ["TLSv1.2", "TLSv1.3"]) {
        let session;
        const socket = connect({
          host: proxy.address,
          port: 8443,
          servername: "optional.test",
          rejectUnauthorized: false,
          maxVersion,
          ...stranger,
        });
        socket
          .on("session", (each) => (session = each))
          .resume()
          .write("GET / HTTP/1.0\r\nhost: optional.test\r\n\r\n");
        await once(socket, "close");
        assert.is(await refused(client(proxy, { session, maxVersion })("mtls")), 403);
      }
    });

    test("a TLS cipher list annotation restricts clients only on the annotated Ingress's host", async ({ proxy }) => {
      assert.is((await client(proxy, true)("www.named")).certificate, "named.test");
      const get = client(proxy, { maxVersion: "TLSv1.2", ciphers: "ECDHE+CHACHA20" });
      assert.equal([await refused(get("named")), await refused(get("gzip"))], ["refused", "web"]);
    });

    test("commas separate the items of a cipher list", async ({ proxy }) => {
      const offering = (name, ciphers, maxVersion) => refused(client(proxy, { maxVersion, ciphers })(name));
      assert.is(await offering("commas", "ECDHE+AESGCM", "TLSv1.2"), "web");
      assert.is(await offering("commas", "ECDHE+CHACHA20", "TLSv1.2"), "refused");
      assert.is(await offering("suites", "TLS_AES_256_GCM_SHA384", "TLSv1.3"), "web");
      assert.is(await offering("suites", "TLS_CHACHA20_POLY1305_SHA256", "TLSv1.3"), "refused");
    });
  },
);
