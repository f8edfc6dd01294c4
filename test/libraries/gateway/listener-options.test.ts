import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { connect as connectTls, TLSSocket } from "node:tls";
import * as assert from "uvu/assert";
import { issue, refusingBackend, secret, trafficSuite, workload } from "../harness/index.ts";
import { policy, target } from "../policies/fixtures.ts";
import { certificates, gateway, listener, podPort, withGatewayClass } from "./objects.ts";
import { ALPN, STARTTLS, streamRoute, tlsListener } from "./stream-objects.ts";

const SSL_REQUEST = Buffer.from("0000000804d2162f", "hex");
const GSS_REQUEST = Buffer.from("0000000804d21630", "hex");
const identity = await issue(["*.db.test"]);

async function startPod(name: string, handle: (socket: Socket) => unknown) {
  const server = createServer((socket) => void handle(socket.on("error", () => {})));
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return workload({ name, ...server.address() });
}

/** Like PostgreSQL, it accepts no data between the request and its reply. */
const negotiate =
  (reply: string, header = /^$/) =>
  async (socket: Socket) => {
    let data = Buffer.alloc(0);
    socket.on("data", (chunk) => (data = Buffer.concat([data, chunk])));
    while (!data.includes(SSL_REQUEST)) await once(socket, "data");
    await delay(30);
    if (!header.test(String(data.subarray(0, -SSL_REQUEST.length)))) return socket.destroy();
    socket.write(reply);
    const secure = new TLSSocket(socket, { isServer: true, cert: identity.certificate, key: identity.key });
    return secure.on("error", () => {}).on("secure", () => secure.end("encrypted"));
  };

const FAILING = ["declining", "closing", "dead"];
const starttls = { [STARTTLS]: "postgresql" };
const objects = [
  await startPod("encrypted", negotiate("S")),
  await startPod("proxied", negotiate("S", /^PROXY TCP4 127\.0\.0\.7 .*\r\n$/)),
  await startPod("declining", negotiate("N")),
  await startPod("closing", (socket) => socket.end()),
  workload(refusingBackend("dead")),
  await startPod("plain", (socket) => socket.end("plain")),
  ["wild", "default-certificate"].map((name) => secret(name, identity)),
  gateway("edge", [
    ...["pass", "guarded", "proxied", ...FAILING].map((name) => tlsListener(name, "Passthrough", starttls)),
    tlsListener("terminate", "Terminate", { ...starttls, [ALPN]: "postgresql, h2" }),
    tlsListener("bare", "Terminate"),
    tlsListener("invalid", "Terminate", { [ALPN]: "a] b", [STARTTLS]: "smtp" }, 5433),
    tlsListener("opaque", "Passthrough", { [ALPN]: "mqtt" }, 5433),
    listener("any", "TLS", 8883, { tls: { ...certificates("wild"), options: { [ALPN]: "mqtt" } } }),
  ]),
  ["terminate", "bare", "invalid", "any"].map((name) => streamRoute(name, "plain")),
  ["pass", "guarded"].map((name) => streamRoute(name, "encrypted")),
  ["proxied", ...FAILING].map((name) => streamRoute(name, name)),
  policy("proxied", { ...target("edge", "proxied"), backend: { tcp: { proxyProtocol: "v1" } } }),
  policy("guarded", { ...target("edge", "guarded"), sourceAddress: { allow: ["127.0.0.7"] } }),
];

/** Returns the replies to `requests`, the negotiated protocol and the pod's text. */
async function talk({ proxy, rendered }, name: string, { requests = [], offer, port = 5432, from } = {}) {
  const socket = connect({ host: proxy.address, port: podPort(rendered, port), localAddress: from, noDelay: true });
  const timer = setTimeout(() => socket.destroy(new Error("stalled")), 20_000);
  const closed = once(socket, "close").then(() => Promise.reject(new Error("closed")));
  closed.catch(() => {});
  const seen = [];
  try {
    for (const request of requests) {
      socket.write(request.subarray(0, 5));
      await delay(10);
      socket.write(request.subarray(5));
      seen.push(String(await Promise.race([once(socket, "data"), closed])));
    }
    const servername = name && `${name}.db.test`;
    const secure = connectTls({ socket, servername, ALPNProtocols: offer, rejectUnauthorized: false });
    await once(secure, "secureConnect");
    seen.push(secure.alpnProtocol, await text(secure));
  } catch (error) {
    seen.push(error.message === "stalled" ? "stalled" : "closed");
  }
  clearTimeout(timer);
  socket.destroy();
  return seen.filter(Boolean).join(" ");
}

trafficSuite(
  "options of TLS listeners",
  (version) => withGatewayClass({ version, extraContext: { http3: { enabled: true } } }).put(...objects),
  (test) => {
    const requests = [SSL_REQUEST];

    test("starttls answers PostgreSQL's request for TLS, and routes by the SNI name", async (site) => {
      assert.is(await talk(site, "pass", { requests }), "S encrypted");
      assert.is(await talk(site, "terminate", { requests }), "S plain");
    });

    test("starttls declines GSSAPI encryption, so that the client goes on with TLS", async (site) => {
      assert.is(await talk(site, "pass", { requests: [GSS_REQUEST, SSL_REQUEST] }), "N S encrypted");
    });

    test("a repeated request closes the connection", async (site) => {
      assert.is(await talk(site, "pass", { requests: [SSL_REQUEST, SSL_REQUEST] }), "S closed");
      assert.is(await talk(site, "pass", { requests: [GSS_REQUEST, GSS_REQUEST] }), "N closed");
    });

    test("concurrent clients with a ClientHello of 10 kB each get their own handshake", async (site) => {
      const offer = Array.from({ length: 40 }, (_, index) => String(index).padEnd(250, "x"));
      const results = await Promise.all(offer.map(() => talk(site, "pass", { requests, offer })));
      assert.equal([...new Set(results)], ["S encrypted"]);
    });

    test("the connection is closed if its port or listener lacks starttls, or its pod fails", async (site) => {
      assert.is(await talk(site, "invalid", { requests, port: 5433 }), "closed");
      for (const name of ["bare", "unknown", ...FAILING]) {
        assert.is(await talk(site, name, { requests }), "S closed", name);
      }
      assert.not.match(site.proxy.stderr(), "Lua");
    });

    test("a PROXY header precedes the request to the pod", async (site) => {
      assert.is(await talk(site, "proxied", { requests, from: "127.0.0.7" }), "S encrypted");
    });

    test("an allow list applies after starttls", async (site) => {
      assert.is(await talk(site, "guarded", { requests, from: "127.0.0.7" }), "S encrypted");
      assert.is(await talk(site, "guarded", { requests, from: "127.0.0.8" }), "S closed");
    });

    test("alpn offers its protocols in order, and only on its own listener", async (site) => {
      const offer = ["h2", "postgresql"];
      assert.is(await talk(site, "terminate", { offer }), "postgresql plain");
      assert.is(await talk(site, "terminate", { offer: ["h2"] }), "h2 plain");
      assert.is(await talk(site, "terminate", { offer: ["h3"] }), "plain");
      assert.is(await talk(site, "bare", { offer }), "plain");
    });

    test("alpn applies to a listener without a hostname, also without SNI", async (site) => {
      for (const name of ["x", "x.y", ""]) {
        assert.is(await talk(site, name, { offer: ["mqtt"], port: 8883 }), "mqtt plain");
      }
    });

    test("an invalid or misplaced option gets an Event, and its listener still serves", async (site) => {
      const events = site.rendered.events.filter((event) => event.includes("tls.options")).toSorted();
      assert.is(events.length, 3);
      assert.match(events[0], /alpn\) of the listener invalid has no effect. Use up to 8 protocol names/);
      assert.match(events[1], /alpn\) of the listener opaque has no effect. It needs .* Terminate/);
      assert.match(events[2], /starttls\) of the listener invalid has no effect. Use the value postgresql/);
      assert.is(await talk(site, "invalid", { port: 5433 }), "plain");
    });
  },
);
