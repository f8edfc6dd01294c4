/** HTTP/2 and TLS to pods: long streams, WebSockets, the scheme and health checks. */
import { hash } from "node:crypto";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { connect, createSecureServer, createServer as createH2cServer } from "node:http2";
import { connect as connectTcp, createServer as createTcpServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { scaled } from "../../support/time-factor.ts";
import { closedFormOf } from "../../../src/engine/stores/index.ts";
import { haproxyIngress, haproxytech, native, nginx, opaque, site } from "../annotations/fixtures.ts";
import {
  backendRef,
  caBundle,
  gateway,
  listener,
  podPort,
  resource,
  route,
  withGatewayClass,
} from "../gateway/objects.ts";
import { ingress, issue, secret, service, trafficSuite, workload } from "../harness/index.ts";
import { assertNoReload } from "./changes.ts";

const CLIENT_TIMEOUT_MS = 1_000;
const identity = await issue(["inner.test"]);
/** The SNI names of the health checks, by their path. */
const checks = new Map();

function respond(request, response) {
  if (request.url.startsWith("/up/")) checks.set(request.url, request.socket.servername || "");
  if (request.url === "/stream") return void response.writeHead(200).write("open;", () => request.pipe(response));
  const headers = request.headers;
  response.end(JSON.stringify({ service: "pod", url: request.url, headers, httpVersion: request.httpVersion }));
}
function upgrade({ url, headers }, socket) {
  const accept = hash("sha1", `${headers["sec-websocket-key"]}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`, "base64");
  const lines = ["Connection: upgrade", "Upgrade: websocket", `Sec-WebSocket-Accept: ${accept}`];
  socket.end(`HTTP/1.1 101 Switching Protocols\r\n${lines.join("\r\n")}\r\n\r\n${url}`);
}
async function listen(server) {
  server.on("connection", (socket) => socket.unref());
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return server.address();
}

const h1 = await listen(createHttpServer(respond).on("upgrade", upgrade));
const h2c = await listen(createH2cServer(respond));
/** HTTP/2 and HTTP/1.1 on one port, with WebSockets only over HTTP/1.1. */
const mixed = await listen(
  createTcpServer((socket) =>
    socket
      .unref()
      .on("error", () => {})
      .once("data", (data) => {
        const next = connectTcp(String(data).startsWith("PRI ") ? h2c.port : h1.port, "127.0.0.1")
          .unref()
          .on("error", () => {});
        next.write(data);
        socket.pipe(next).pipe(socket);
      }),
  ),
);
const tlsOptions = { cert: identity.certificate, key: identity.key };
const secure = await listen(createSecureServer({ ...tlsOptions, allowHTTP1: true }, respond).on("upgrade", upgrade));
const secureH2 = await listen(createSecureServer(tlsOptions, respond));
const extendedConnect = await listen(
  createH2cServer({ settings: { enableConnectProtocol: true } }).on("stream", (stream, headers) => {
    stream.on("error", () => {}).respond({ ":status": 200 });
    stream.end(headers[":path"]);
  }),
);

const pod = (name, at, appProtocol, annotations) => {
  const [{ spec }, slice] = workload({ name, ...at }, appProtocol && { appProtocol });
  return [service(name, spec, { annotations }), slice];
};
const gatewayRoute = (name, backend, rule = {}, kind = "HTTPRoute") =>
  route(name, [{ backendRefs: [backendRef(backend)], ...rule }], { hostnames: [`${name}.test`] }, kind);
const tlsPolicy = (name, more = {}) =>
  resource("BackendTLSPolicy", name, {
    targetRefs: [{ group: "", kind: "Service", name }],
    validation: { hostname: "inner.test", caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "ca" }], ...more },
  });

const verified = { "backend-protocol": "https", "backend-ca-secret": "ca", "backend-verify-host": "inner.test" };
const checked = {
  "no-sni": [native(verified), ""],
  "fixed-sni": [native({ ...verified, "backend-sni": "inner.test" }), "inner.test"],
  "client-sni": [native({ ...verified, "backend-sni": "host" }), "inner.test"],
  unverified: [native({ "backend-protocol": "https", "backend-sni": "any.test" }), "any.test"],
  "only-h2": [native({ ...verified, "backend-protocol": "grpcs" }), "", "secure-h2"],
  "other-port": [native({ ...verified, "backend-protocol": "grpcs", "health-check-port": h1.port }), "", "secure-h2"],
  "only-h2c": [native({ "backend-protocol": "grpc" }), "", "h2c"],
};
const H2C = "kubernetes.io/h2c";
const objects = [
  secret("default-certificate", identity),
  opaque("ca", { "ca.crt": identity.ca }),
  caBundle("ca", identity.ca),
  pod("h2c", h2c),
  pod("mixed", mixed, H2C),
  pod("patient", h2c, H2C, native({ "timeout-server": "1h" })),
  pod("secure", secure),
  pod("secure-h2", secureH2),
  ["policy", "names", "quarantined"].map((name) =>
    pod(name, name === "quarantined" ? h1 : secure, name !== "quarantined" && "h2"),
  ),
  pod("rfc8441", extendedConnect, H2C, native({ "websocket-protocol": "h2" })),
  site("native", native({ "backend-protocol": "grpc", "timeout-server": "1h" }), "mixed"),
  site("nginx", nginx({ "backend-protocol": "GRPC", "proxy-read-timeout": 3600, "proxy-send-timeout": 3600 }), "mixed"),
  site("haproxytech", haproxytech({ "server-proto": "h2", "timeout-server": "1h" }), "mixed"),
  site("haproxy-ingress", haproxyIngress({ "backend-protocol": "h2", "timeout-server": "1h" }), "mixed"),
  site("app-protocol", {}, "mixed"),
  site("rfc8441", {}, "rfc8441"),
  site("grpcs", native({ "backend-protocol": "grpcs" }), "secure"),
  ingress("any-host", { "/public": "mixed" }),
  Object.entries(checked).map(([name, [annotations, , backend = "secure"]]) =>
    site(
      name,
      {
        ...annotations,
        ...haproxytech({ check: true, "check-http": `/up/${name}` }),
        ...native({ "health-check-interval": "1s" }),
      },
      backend,
    ),
  ),
  site(
    "wrong-name",
    native({ ...verified, "backend-verify-host": "other.test", "health-check-uri": "/up/wrong" }),
    "secure",
  ),
  gateway("edge", [listener("http", "HTTP", 80)]),
  gatewayRoute("gw-http", "mixed", { timeouts: { request: "1h" } }),
  gatewayRoute("gw-retry", "mixed", { timeouts: { request: "1h" }, retry: { attempts: 1 } }),
  gatewayRoute("gw-grpc", "patient", {}, "GRPCRoute"),
  gatewayRoute("gw-rfc8441", "rfc8441"),
  ["policy", "names", "quarantined"].map((name) => gatewayRoute(`gw-${name}`, name)),
  tlsPolicy("policy"),
  tlsPolicy("names", { subjectAltNames: [{ type: "Hostname", hostname: "*.test" }] }),
  closedFormOf(tlsPolicy("quarantined")),
];
const DIALECTS = ["native", "nginx", "haproxytech", "haproxy-ingress"];
const libraries = ["nginx-ingress", "haproxytech", "haproxy-ingress"];
const extraContext = { timeouts: { client: `${CLIENT_TIMEOUT_MS}ms` } };

const portOf = (rendered, name) => (name.startsWith("gw-") ? podPort(rendered) : 8080);
const byName = async (names, run) =>
  Object.fromEntries(await Promise.all(names.map(async (name) => [name, await run(name)])));
const all = (names, value) => Object.fromEntries(names.map((name) => [name, value]));

/** Sends one HTTP/2 request, whose body `send` writes, and returns what arrives until the stream closes. */
async function callH2(origin, name, path, send = (stream) => stream.end()) {
  const session = connect(origin, { rejectUnauthorized: false, servername: `${name}.test` }).on("error", () => {});
  const stream = session.request({ ":authority": `${name}.test`, ":method": "POST", ":path": path });
  let body = "";
  stream.on("data", (chunk) => (body += chunk)).on("error", () => {});
  await Promise.all([new Promise((closed) => stream.on("close", closed)), send(stream)]);
  session.destroy();
  return body;
}

trafficSuite(
  "backend protocols",
  (version) => withGatewayClass({ version, libraries, extraContext }).put(...objects),
  (test) => {
    test("an idle bidirectional HTTP/2 stream outlasts the client timeout if its route has a longer timeout", async ({
      proxy,
      rendered,
    }) => {
      const patient = [...DIALECTS, "gw-http", "gw-retry", "gw-grpc"];
      const received = await byName([...patient, "app-protocol"], (name) =>
        callH2(`http://${proxy.address}:${portOf(rendered, name)}`, name, "/stream", async (stream) => {
          stream.write("early;");
          await sleep(2.5 * CLIENT_TIMEOUT_MS);
          stream.end("late");
        }),
      );
      assert.equal(received, { ...all(patient, "open;early;late"), "app-protocol": "open;early;" });
    });

    const assertWebSockets = async ({ proxy, rendered }) => {
      const names = [...DIALECTS, "app-protocol", "grpcs", "rfc8441", "gw-http", "gw-retry", "gw-policy", "gw-rfc8441"];
      const responses = await byName(names, async (name) => {
        const socket = connectTcp(portOf(rendered, name), proxy.address);
        const headers = "Connection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==";
        socket.write(`GET /chat HTTP/1.1\r\nHost: ${name}.test\r\n${headers}\r\n\r\n`);
        let text = "";
        for await (const chunk of socket) if (/\/chat$|^HTTP\/1.1 [^1]/.test((text += chunk))) break;
        return `${text.split(" ")[1]} ${text.split("\r\n\r\n")[1]}`;
      });
      assert.equal(responses, all(names, "101 /chat"));
    };
    test("a WebSocket reaches an HTTP/2 backend", assertWebSockets);

    test("the :scheme header sent to an HTTP/2 backend is https only if HAProxy connects to that backend over TLS", async ({
      proxy,
      rendered,
    }) => {
      const describe = ({ headers, url }) => [
        headers[":scheme"],
        headers["x-forwarded-proto"],
        headers[":authority"],
        url,
      ];
      const path = "/a//%2fb?c=%20";
      const cleartext = [...DIALECTS, "app-protocol", "gw-http", "gw-retry", "gw-grpc"];
      for (const name of [...cleartext, "grpcs", "gw-policy", "gw-names"]) {
        for (const client of name.startsWith("gw-") ? ["http"] : ["http", "https"]) {
          const host = `${name}.test`;
          const tls = client === "https";
          const port = tls ? 8443 : portOf(rendered, name);
          const expected = [cleartext.includes(name) ? "http" : "https", client, host, path];
          assert.equal(
            describe(JSON.parse(await callH2(`${client}://${proxy.address}:${port}`, name, path))),
            expected,
          );
          const { headers, url } = (await proxy.request({ host, port, tls, path })).echo;
          assert.equal(describe({ headers: { ":authority": headers.host, ...headers }, url }), expected);
        }
      }
    });

    test("a WebSocket reaches a backend that has already served ordinary HTTP/2 requests", assertWebSockets);

    test("a malformed Host cannot change the path that an HTTP/2 pod gets", async ({ proxy }) => {
      for (const host of ["x/admin?", "x?", "x#", "[::1]:8080"]) {
        const { echo, status } = await proxy.request({ host, path: "/public" });
        assert.ok(status >= 400 || echo.url === "/public", `${host}: ${echo?.url}`);
      }
    });

    test("health checks connect to a TLS backend with the same TLS settings as proxied requests", async ({ proxy }) => {
      const names = Object.keys(checked);
      const isDone = () => names.every((name) => checks.has(`/up/${name}`)) && proxy.stderr().includes(" is DOWN");
      checks.clear();
      for (let i = 0; i < scaled(400) && !isDone(); i++) await sleep(25);
      assert.equal(
        await byName(names, (name) => checks.get(`/up/${name}`)),
        await byName(names, (name) => checked[name][1]),
      );
      const served = names.filter((name) => name !== "client-sni");
      assert.equal(
        await byName([...served, "wrong-name"], async (name) => (await proxy.request({ host: `${name}.test` })).status),
        { ...all(served, 200), "wrong-name": 503 },
      );
      assert.not(checks.has("/up/wrong"));
    });

    test("a route with a rejected BackendTLSPolicy returns 500 instead of reaching the pod without TLS", async ({
      proxy,
      rendered,
    }) => {
      assert.is((await proxy.request({ host: "gw-quarantined.test", port: podPort(rendered) })).status, 500);
    });
  },
);

plain("adding HTTP/2 backends and changing their timeouts needs no reload", () =>
  assertNoReload(
    withGatewayClass().put(
      objects[0],
      pod("web", h1),
      site("web", {}),
      gateway("edge", [listener("http", "HTTP", 80)]),
    ),
    [
      [pod("mixed", mixed, H2C), site("a", {}, "mixed")],
      site("b", native({ "backend-protocol": "grpcs", "timeout-server": "1h" })),
      site("b", native({ "backend-protocol": "grpcs", "timeout-server": "2h" })),
      gatewayRoute("c", "web", {}, "GRPCRoute"),
    ],
  ),
);
plain.run();
