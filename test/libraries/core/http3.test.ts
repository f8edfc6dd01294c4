// runner: tier full
// runner: needs haproxy, aioquic
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { aioquicPython, missingAioquic } from "../../parts/aioquic.ts";
import { needing } from "../../support/skip.ts";
import { isAwsLc } from "../../support/tls-library.ts";
import { native, opaque } from "../annotations/fixtures.ts";
import {
  caBundle,
  certificates,
  gateway,
  listener,
  podPort,
  route,
  rule,
  withGatewayClass,
} from "../gateway/objects.ts";
import { annotate, DEFAULT_CERTIFICATE, validating } from "../gateway/port-objects.ts";
import { ingress, secret, startBackend, trafficSuite, workload } from "../harness/index.ts";

const authority = await createAuthority("ca", new Date());
const otherCa = (await createAuthority("other", new Date())).certificate;
const client = await authority.issue(["client"], "client");
const folder = mkdtempSync(join(tmpdir(), "haptic-http3-"));
process.on("exit", () => rmSync(folder, { recursive: true }));
const identity = join(folder, "client.pem");
writeFileSync(identity, `${client.certificate.trim()}\n${client.key}`);

const tls = { tls: [{ secretName: "tls" }] };
const https = (name, port, hostname?) => listener(name, "HTTPS", port, { hostname, tls: certificates("tls") });
const validation = { caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "ca" }] };
const wildcard = { tls: [{ hosts: ["*.shop.test"], secretName: "wildcard" }] };
const shop = (name: string, settings = {}) =>
  ingress(name, { [`${name}.shop.test/`]: "web" }, wildcard, native(settings));
const limit = native({ "max-request-body-size": "64k" });
const web = await startBackend("web");
web.server.on("request", ({ url }, response) => {
  if (url === "/limited/early") response.writeHead(202, { "content-length": 0 }).flushHeaders();
});
const objects = [
  secret("wildcard", await authority.issue(["*.shop.test"], "server")),
  opaque("own-ca", { "ca.crt": authority.certificate }),
  opaque("other-ca", { "ca.crt": otherCa }),
  caBundle("other-ca", otherCa),
  shop("a", { "auth-tls-secret": "other-ca" }),
  shop("b", { "auth-tls-secret": "own-ca" }),
  shop("strict", { "ssl-ciphersuites": "TLS_AES_128_GCM_SHA256" }),
  shop("www"),
  workload(web),
  workload(await startBackend("other")),
  secret("tls", await authority.issue(["site.test"], "server")),
  caBundle("ca", authority.certificate),
  ingress("site", { "site.test/": "web" }, tls),
  ingress("limited", { "limited.test/": "web" }, tls, limit),
  annotate(route("limited", [rule("/limited", "web")]), limit),
  ingress("alpn", { "alpn.test/": "web" }, tls, native({ "tls-alpn": "h2,http/1.1" })),
  gateway(
    "edge",
    [
      listener("http", "HTTP", 80),
      https("site", 443, "site.test"),
      https("second", 443, "second.test"),
      https("shared", 8443),
      listener("pass", "TLS", 8443, { hostname: "pass.test", tls: { mode: "Passthrough" } }),
      https("mutual", 9443),
    ],
    { tls: { frontend: { default: {}, perPort: [{ port: 9443, tls: { validation } }] } } },
  ),
  route("web", [rule("/", "web")]),
  route("pass", [rule("/", "other")], { hostnames: ["pass.test"] }, "TLSRoute"),
  gateway("other", [https("site", 443)]),
  gateway("foreign", [https("mutual", 9443)], validating("other-ca", 9443)),
  route("other", [rule("/", "other")], { parentRefs: [{ name: "other" }, { name: "default" }, { name: "foreign" }] }),
  annotate(
    gateway("default", [https("open", 443, "site.test"), https("mutual", 9443, "site.test")], validating("ca", 9443)),
    {
      [DEFAULT_CERTIFICATE]: "open,mutual",
    },
  ),
];
const extraContext = { http3: { enabled: true }, proxyProtocol: { enabled: true } };
const preamble = "PROXY TCP4 192.0.2.7 192.0.2.1 1234 443\r\n";

/** `outcome` is the Service that responded, or else the status, or "closed". */
async function sendH3({ address }, port, more = {}) {
  const request = JSON.stringify({ address, port, host: "site.test", ...more });
  const { stdout } = await promisify(execFile)(aioquicPython(), [join(import.meta.dirname, "h3_request.py"), request]);
  const { headers, body, isResumed } = JSON.parse(stdout);
  const echo = body.startsWith('{"service"') ? JSON.parse(body) : undefined;
  return { echo, isResumed, outcome: echo?.service ?? headers[":status"] ?? "closed" };
}

trafficSuite(
  "HTTP/3",
  (version) => withGatewayClass({ version, extraContext }).put(...objects),
  (suite) => {
    const test = needing(suite, missingAioquic());

    test("HTTP/3 requests are served even when TCP connections must use the PROXY protocol", async ({ proxy }) => {
      assert.is((await sendH3(proxy, 8443)).outcome, "web");
    });

    test("a size limit counts an HTTP/3 body, whatever its method and headers", async ({ proxy, rendered }) => {
      const routes = [
        [8443, "limited.test"],
        [podPort(rendered, 443), "site.test"],
      ];
      for (const [port, host] of routes) {
        for (const more of [{}, { ":method": "DELETE" }, { upgrade: "websocket" }]) {
          const headers = { ":method": "POST", ":path": "/limited", ...more };
          const send = (size: number) => sendH3(proxy, port, { host, headers, body: "b".repeat(size), idleSeconds: 5 });
          const { outcome } = await send(65_537);
          // HAProxy rejects that header over HTTP/3.
          assert.ok(outcome === "413" || (more.upgrade && outcome === "closed"), `${JSON.stringify(more)}: ${outcome}`);
          if (!more.upgrade) assert.is((await send(65_536)).echo.body.length, 65_536);
        }
        assert.is((await sendH3(proxy, port, { host, headers: { ":path": "/limited" } })).outcome, "web");
      }
    });

    test("it also counts a late body, and passes on a GET whose side stays open", async ({ proxy, rendered }) => {
      for (const [port, host] of [
        [8443, "limited.test"],
        [podPort(rendered, 443), "site.test"],
      ]) {
        const send = (path: string, size: number, pauseSeconds: number) =>
          sendH3(proxy, port, { host, headers: { ":path": path }, body: "b".repeat(size), pauseSeconds });
        for (const size of [0, 65_536]) assert.is((await send("/limited", size, 0.1)).echo.body.length, size);
        assert.is((await send("/limited", 65_537, 0.1)).outcome, "413");
        assert.is((await send("/limited/early", 0, 3600)).outcome, "202");
      }
    });

    test("a host with its own ALPN list serves QUIC and TCP clients", async ({ proxy }) => {
      assert.is((await sendH3(proxy, 8443, { host: "alpn.test" })).outcome, "web");
      const { outcome } = await proxy.request({
        host: "alpn.test",
        preamble,
        tls: { ALPNProtocols: ["h3", "http/1.1"] },
      });
      assert.is(outcome, "web");
    });

    test("hosts below one wildcard keep their own TLS settings over QUIC", async ({ proxy }) => {
      const ask = async (name: string, more = {}) =>
        (await sendH3(proxy, 8443, { host: `${name}.shop.test`, ...more })).outcome;
      for (const name of ["b", "www"]) assert.is(await ask(name, { identity }), "web", name);
      assert.is(await ask("strict", { identity }), isAwsLc ? "503" : "web");
      assert.equal([await ask("b"), await ask("a", { identity, idleSeconds: 2 })], ["403", "closed"]);
      for (const name of ["a", "strict"]) {
        assert.is(await ask(name, { identity, servername: "b.shop.test" }), "421", name);
      }
    });

    const resume = (proxy, from: object, to: object) => {
      const sessionFrom = { address: proxy.address, host: "site.test", identity, ...from };
      return sendH3(proxy, sessionFrom.port, { sessionFrom, idleSeconds: 2, ...to });
    };

    test("a QUIC session with a client certificate resumes on its own host", async ({ proxy }) => {
      const own = { port: 8443, host: "b.shop.test" };
      const { isResumed, outcome } = await resume(proxy, own, own);
      assert.equal([isResumed, outcome], [true, "web"]);
    });

    test("a QUIC session does not pass for a certificate of another host's CA", async ({ proxy }) => {
      const { isResumed, outcome } = await resume(proxy, { port: 8443, host: "b.shop.test" }, { host: "a.shop.test" });
      // HAProxy 3.0.11 resumes the session.
      assert.is(outcome, isResumed ? "421" : "403");
    });

    test("a QUIC session does not pass for a certificate of another Gateway's CA", async ({ proxy, rendered }) => {
      const from = { port: podPort(rendered, 9443) };
      assert.is((await resume(proxy, from, {})).outcome, "web");
      assert.is((await resume(proxy, from, { port: podPort(rendered, 9443, "foreign") })).outcome, "closed");
    });

    test("HTTPS listeners advertise HTTP/3 on their public port", async ({ proxy, rendered }) => {
      const advertised = async (port) =>
        (await proxy.request({ host: "site.test", port: podPort(rendered, port), tls: port !== 80, preamble })).headers[
          "alt-svc"
        ];
      assert.equal(
        [await advertised(80), await advertised(443), await advertised(8443)],
        [undefined, 'h3=":443"; ma=3600', 'h3=":8443"; ma=3600'],
      );
    });

    test("each Gateway serves its own routes and listeners over QUIC", async ({ proxy, rendered }) => {
      const { echo } = await sendH3(proxy, podPort(rendered, 443));
      assert.equal(
        [echo.service, echo.headers["x-forwarded-proto"], echo.headers["x-forwarded-port"]],
        ["web", "https", "443"],
      );
      assert.is((await sendH3(proxy, podPort(rendered, 443, "other"))).outcome, "other");
      assert.is((await sendH3(proxy, podPort(rendered, 443), { servername: "second.test" })).outcome, "421");
    });

    test("on a port with both an HTTPS and a TLS passthrough listener, an HTTP/3 request for the passthrough host gets 404", async ({
      proxy,
      rendered,
    }) => {
      assert.is((await sendH3(proxy, podPort(rendered, 8443))).outcome, "web");
      assert.is((await sendH3(proxy, podPort(rendered, 8443), { host: "pass.test" })).outcome, "404");
    });

    test("a Gateway's default certificate serves QUIC clients without SNI, and still validates them", async ({
      proxy,
      rendered,
    }) => {
      const ask = async (port, more = {}) =>
        (await sendH3(proxy, podPort(rendered, port, "default"), { servername: proxy.address, ...more })).outcome;
      assert.equal(
        [await ask(443), await ask(9443, { identity }), await ask(9443, { idleSeconds: 2 })],
        ["other", "other", "closed"],
      );
    });

    test("a listener that requires client certificates closes QUIC connections without one", async ({
      proxy,
      rendered,
    }) => {
      // HAProxy 3.0 drops the connection without telling the client.
      assert.is((await sendH3(proxy, podPort(rendered, 9443), { idleSeconds: 2 })).outcome, "closed");
      assert.is((await sendH3(proxy, podPort(rendered, 9443), { identity })).outcome, "web");
    });
  },
);
