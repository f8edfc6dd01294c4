/** How clients reach HAProxy: through proxies, with the PROXY protocol, over IPv6 and with TLS passthrough. */
import { networkInterfaces } from "node:os";
import * as assert from "uvu/assert";
import { ingress, issue, Libraries, secret, startBackend, trafficSuite, workload } from "../harness/index.ts";

const identity = await issue(["backend"]);
const objects = [
  workload(await startBackend("web")),
  workload(await startBackend("secure", { tls: { cert: identity.certificate, key: identity.key } })),
  secret("default-certificate", await issue(["default"])),
  ingress("site", { "site.test/": "web" }),
  ingress("redirecting", { "secure.test/": "web" }, {}, { "haproxy-haptic.org/https-redirect": "true" }),
];
const snippets = {
  "ingress-options-900-passthrough": `{% import "util-publish" for MapEntry %}{% import "util-service-backend" for UseService %}
    {% MapEntry("ssl-passthrough.map", "*.test", UseService("default", "secure", "80", map[string]any{"mode": "tcp"}).Name, rank) %}`,
};
const extraContext = {
  trustedProxies: ["127.0.1.0/24", "10.0.0.0/8"],
  proxyProtocol: { enabled: true, sources: ["127.0.2.1"] },
  http3: { enabled: true },
  ports: { offload: 8480 },
  hsts: { enabled: true },
};
const forwarded = async (proxy, options) => {
  const { headers } = (await proxy.request({ host: "site.test", ...options })).echo;
  return ["x-forwarded-for", "x-real-ip", "x-forwarded-proto", "x-forwarded-host"].map((name) => headers[name]);
};

trafficSuite(
  "proxies",
  (version) => new Libraries({ version, extraContext, snippets }).put(...objects),
  (test) => {
    const headers = {
      "x-forwarded-for": "192.0.2.1, 192.0.2.2, 10.0.0.1",
      "x-forwarded-proto": "https",
      "x-forwarded-host": "outer.test",
    };

    test("a trusted proxy's X-Forwarded-* headers are kept, and the client IP is the last untrusted hop", async ({
      proxy,
    }) => {
      assert.equal(await forwarded(proxy, { from: "127.0.1.5", headers }), [
        "192.0.2.1, 192.0.2.2, 10.0.0.1, 127.0.1.5",
        "192.0.2.2",
        "https",
        "outer.test",
      ]);
    });

    test("X-Forwarded-* headers from a client that is not a trusted proxy are replaced", async ({ proxy }) => {
      assert.equal(await forwarded(proxy, { from: "127.0.0.9", headers }), [
        "127.0.0.9",
        "127.0.0.9",
        "http",
        "site.test",
      ]);
    });

    test("HAProxy takes the client IP from a PROXY protocol header only if the sender's address is configured as trusted", async ({
      proxy,
    }) => {
      const preamble = "PROXY TCP4 192.0.2.9 192.0.2.10 1234 443\r\n";
      for (const tls of [false, true]) {
        assert.is((await forwarded(proxy, { from: "127.0.2.1", preamble, tls }))[0], "192.0.2.9");
      }
      assert.is((await proxy.request({ host: "site.test", preamble }).catch(() => ({}))).echo, undefined);
    });

    test("a request on the port for externally terminated TLS counts as HTTPS, regardless of X-Forwarded-Proto", async ({
      proxy,
    }) => {
      assert.is((await proxy.request({ host: "secure.test" })).status, 308);
      for (const options of [
        {},
        { from: "127.0.1.5", headers: { "x-forwarded-proto": "http", "x-forwarded-port": "443" } },
        { from: "127.0.2.1", preamble: "PROXY TCP4 192.0.2.9 192.0.2.10 1234 443\r\n" },
      ]) {
        const { echo, headers: received } = await proxy.request({ host: "secure.test", port: 8480, ...options });
        assert.equal([echo.headers["x-forwarded-proto"], echo.headers["x-forwarded-port"]], ["https", "443"]);
        assert.ok(received["strict-transport-security"]);
      }
    });

    test("one HTTPS port serves both a TLS passthrough host and a host whose TLS HAProxy terminates", async ({
      proxy,
    }) => {
      const passed = await proxy.request({ host: "pass.test", tls: true });
      const terminated = await proxy.request({ host: "site.test", tls: true });
      assert.equal([passed.certificate, passed.outcome, terminated.certificate], ["backend", "secure", "default"]);
      assert.is(terminated.headers["alt-svc"], 'h3=":443"; ma=3600');
    });
  },
);

if (
  Object.values(networkInterfaces())
    .flat()
    .some(({ address }) => address === "::1")
) {
  // A wildcard bind needs ports that no other test uses.
  const reserved = await Promise.all(["http", "https", "status"].map((name) => startBackend(name, { address: "::" })));
  const ports = Object.fromEntries(reserved.map(({ name, port }) => [name, port]));
  for (const { server } of reserved) server.close();

  trafficSuite(
    "dual stack",
    (version) => new Libraries({ version, extraContext: { ports, http3: { enabled: true } } }).put(...objects),
    (test) => {
      test("with a dual-stack bind, all ports serve IPv4 and IPv6, and IPv4 client addresses are not IPv6-mapped", async ({
        proxy,
      }) => {
        for (const address of ["127.0.0.1", "::1"]) {
          assert.is((await forwarded(proxy, { address, port: ports.http }))[0], address);
          assert.is((await forwarded(proxy, { address, port: ports.https, tls: true }))[0], address);
          assert.is((await proxy.request({ address, port: ports.status, path: "/ready" })).status, 200);
        }
      });
    },
    { HAPTIC_BIND_ADDRESS: "[::]" },
  );
}
