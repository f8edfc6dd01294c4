/** Compares the annotations for TLS, limits, timeouts and other backends with NGINX. */
import { once } from "node:events";
import { createServer } from "node:net";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { nginx, opaque, site } from "../annotations/fixtures.ts";
import { issue, secret, service, startBackend, workload } from "../harness/index.ts";
import { oracleSuite } from "./oracle.ts";

const ca = await createAuthority("ca", new Date());
const otherCa = await createAuthority("other", new Date());
const identity = async (authority, name, use = "client") => {
  const { certificate, key } = await authority.issue([name], use);
  return { cert: certificate, key };
};
const billing = await identity(ca, "billing");
const shop = await identity(ca, "shop");
const stranger = await identity(otherCa, "billing");

const held = [];
const web = await startBackend("web", {
  async handle({ url }, response) {
    if (url === "/failing") response.statusCode = 500;
    if (url === "/large") response.end("l".repeat(100_000));
    if (url === "/held") await new Promise((resolve) => web.server.emit("held", held.push(resolve)));
  },
});
const secure = await startBackend("secure", {
  tls: { ...(await identity(ca, "pod.test", "server")), ca: ca.certificate, requestCert: true, maxVersion: "TLSv1.2" },
  handle(_, response) {
    const { socket } = response;
    response.setHeader("x-tls", [socket.servername, socket.getPeerCertificate().subject.CN, socket.getCipher().name]);
  },
});
const copies = await startBackend("copies", { handle: (echo) => copies.server.emit("copy", echo) });
const pages = await startBackend("pages", {
  handle({ headers }, response) {
    if (!headers["x-code"]) return;
    response.statusCode = Number(headers["x-code"]);
    response.end(`${headers["x-original-uri"]} failed`.padEnd(100_000, "."));
  },
});
const silent = createServer((socket) => socket.on("error", () => {}).unref());
await once(silent.listen(0, "127.0.0.1").unref(), "listening");

const verified = {
  "backend-protocol": "HTTPS",
  "proxy-ssl-secret": "default/pod",
  "proxy-ssl-verify": "on",
  "proxy-ssl-name": "pod.test",
};
const tlsSites = {
  ciphers: { "ssl-ciphers": "ECDHE+CHACHA20,ECDHE+AESGCM,!AESGCM" },
  forwarded: { "auth-tls-secret": "default/pod", "auth-tls-pass-certificate-to-upstream": true },
  named: { "auth-tls-secret": "default/pod", "auth-tls-match-cn": "CN=(billing|audit)" },
  help: { "auth-tls-secret": "default/pod", "auth-tls-error-page": "https://docs.test/help" },
};
const withCertificate = { tls: [{ secretName: "sites" }] };
const objects = [
  [web, secure, copies, pages].map((backend) => workload(backend)),
  workload({ name: "silent", address: "127.0.0.1", port: silent.address().port }),
  service("empty"),
  service("mesh", { clusterIP: pages.address, ports: [{ port: pages.port, targetPort: 1 }] }),
  secret("sites", await issue(Object.keys(tlsSites).map((name) => `${name}.test`))),
  opaque("pod", { "ca.crt": ca.certificate, "tls.crt": billing.cert, "tls.key": billing.key }),
  Object.entries(tlsSites).map(([name, annotations]) => site(name, nginx(annotations), "web", withCertificate)),
  site("sni", nginx({ ...verified, "proxy-ssl-server-name": "on", "proxy-ssl-ciphers": "ECDHE+CHACHA20" }), "secure"),
  site("no-sni", nginx({ ...verified, "proxy-ssl-ciphers": "ECDHE+AESGCM,!AES128" }), "secure"),
  site("wrong-name", nginx({ ...verified, "proxy-ssl-name": "other.test", "proxy-next-upstream-tries": 1 }), "secure"),
  site("counted", nginx({ "limit-connections": 1, "limit-allowlist": "127.0.1.0/24" })),
  site("counted-old", nginx({ "limit-connections": 1, "limit-whitelist": "127.0.1.0/24" })),
  site("throttled", nginx({ "limit-rate": 1 })),
  site("listed", nginx({ "whitelist-source-range": "127.0.1.0/24" })),
  site("reading", nginx({ "proxy-read-timeout": 1, "proxy-send-timeout": 1 })),
  site(
    "connecting",
    nginx({ "backend-protocol": "HTTPS", "proxy-connect-timeout": 1, "proxy-next-upstream-tries": 1 }),
    "silent",
  ),
  site(
    "mirrored",
    nginx({ "mirror-target": "http://copies.default.svc.cluster.local$request_uri", "mirror-host": "copy.test" }),
  ),
  site("fallback", nginx({ "default-backend": "pages" }), "empty"),
  site("errors", nginx({ "default-backend": "pages", "custom-http-errors": "500" })),
  site("mesh", nginx({ "service-upstream": true }), `mesh:${pages.port}`),
];

oracleSuite("connections against NGINX", objects, (test) => {
  /** Runs the function for NGINX and for HAProxy, and expects this result from each. */
  const both = (name, expected, run) =>
    test(name, async ({ nginx: oracle, proxy }) =>
      assert.equal({ nginx: await run(oracle), haproxy: await run(proxy) }, { nginx: expected, haproxy: expected }),
    );
  const release = () => held.splice(0).forEach((resolve) => resolve());

  both(
    "a TLS handshake succeeds only with a cipher listed in ssl-ciphers, as in NGINX",
    ["web", "refused"],
    async (server) => {
      const offering = (ciphers) =>
        server.request({ host: "ciphers.test", tls: { maxVersion: "TLSv1.2", ciphers } }).then(
          ({ outcome }) => outcome,
          () => "refused",
        );
      return [await offering("ECDHE+CHACHA20"), await offering("ECDHE+AESGCM")];
    },
  );

  test("client certificates are verified and forwarded as in NGINX", async ({ same }) => {
    const ignore = ["dn", "cn", "sha1", "cert"].map((name) => `x-ssl-client-${name}`);
    const { echo } = await same("forwarded.test/", { tls: billing, ignore });
    assert.is(decodeURIComponent(echo.headers["ssl-client-cert"]).trim(), billing.cert.trim());
    assert.is((await same("named.test/", { tls: billing, ignore })).outcome, "web");
    assert.is((await same("named.test/", { tls: shop })).status, 403);
    for (const tls of [true, stranger]) {
      assert.is((await same("help.test/a", { tls })).headers.location, "https://docs.test/help");
    }
  });

  test("TLS connections to pods use the same SNI, client certificate and ciphers as with NGINX", async ({
    same,
    nginx: oracle,
    proxy,
  }) => {
    assert.match((await same("sni.test/")).headers["x-tls"], /^pod.test, billing, .*CHACHA20/);
    assert.match((await same("no-sni.test/")).headers["x-tls"], /^false, billing, .*AES256/);
    const request = { host: "wrong-name.test" };
    assert.equal([(await oracle.request(request)).status, (await proxy.request(request)).status], [502, 503]);
  });

  for (const host of ["counted.test", "counted-old.test"]) {
    both(`concurrent requests to ${host} are limited per client`, [503, 200, 200], async (server) => {
      const waiting: Promise<unknown>[] = [];
      for (const from of ["127.0.2.1", "127.0.1.1"]) {
        waiting.push(server.request({ host, path: "/held", from }));
        await once(web.server, "held");
      }
      const statuses = [];
      for (const from of ["127.0.2.1", "127.0.2.2", "127.0.1.1"]) {
        statuses.push((await server.request({ host, from })).status);
      }
      release();
      await Promise.all(waiting);
      return statuses;
    });
  }

  both(
    "the limit-rate annotation makes one download take longer than twenty unthrottled downloads in a row, as in NGINX",
    "overtaken",
    (server) => {
      const others = async () => {
        for (let i = 0; i < 20; i++) await server.request({ host: "mirrored.test", path: "/large" });
        return "overtaken";
      };
      return Promise.race([server.request({ host: "throttled.test", path: "/large" }).catch(() => "failed"), others()]);
    },
  );

  test("a backend read timeout gives 504 as in NGINX, while a connect timeout gives 503 unlike NGINX", async ({
    nginx: oracle,
    proxy,
  }) => {
    const statuses = ["reading.test", "connecting.test"].flatMap((host) =>
      [oracle, proxy].map(async (server) => (await server.request({ host, path: "/held" })).status),
    );
    assert.equal(await Promise.all(statuses), [504, 504, 504, 503]);
    release();
  });

  both(
    "a mirror target receives the request's method, URL and body, as in NGINX",
    ["POST", "/a?b", "copy.test", "body"],
    async (server) => {
      const copied = new Promise((resolve) =>
        copies.server.on("copy", (echo) => echo.method === "POST" && resolve(echo)),
      );
      await server.request({ host: "mirrored.test", path: "/a?b", method: "POST", body: "body" });
      const { method, url, headers, body } = await copied;
      return [method, url, headers.host, body];
    },
  );

  both(
    "a 100 kB custom error page replaces the body of a pod's 500 response, as in NGINX",
    [500, "/failing failed".padEnd(100_000, ".")],
    async (server) => {
      const { status, body } = await server.request({ host: "errors.test", path: "/failing" });
      return [status, body];
    },
  );

  test("default-backend, service-upstream and whitelist-source-range give the same responses as NGINX", async ({
    same,
  }) => {
    assert.match((await same("fallback.test/a?b")).body, "/a?b failed");
    assert.is((await same("mesh.test/a?b")).outcome, "pages");
    assert.is((await same("listed.test/")).status, 403);
    assert.is((await same("listed.test/", { from: "127.0.1.1" })).outcome, "web");
  });
});
