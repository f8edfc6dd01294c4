/** HTTP as load balancers, S3 clients, gRPC clients and old clients speak it. */
import { once } from "node:events";
import { createServer } from "node:http";
import { connect as connectH2, createServer as createH2cServer } from "node:http2";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { podPort } from "../gateway/objects.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { onBothApis, site, withEdge } from "./site.ts";

async function listen(name, server) {
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return { name, address: "127.0.0.1", port: server.address().port };
}

const s3 = createServer((request, response) => request.resume().on("end", () => response.end("stored")));
s3.on("checkContinue", (request, response) => {
  if (request.url === "/denied") return void response.writeHead(403, { connection: "close" }).end();
  response.writeContinue();
  s3.emit("request", request, response);
});

const TIMEOUT_MS = 2000;
const watcher = createH2cServer().on("stream", (stream, headers) => {
  stream.on("error", () => {}).resume();
  if (headers[":path"] === "/silent") return;
  const respond = () => stream.headersSent || stream.respond({ "content-type": headers["content-type"] });
  if (headers[":path"] !== "/late") {
    respond();
    stream.write("created ");
  }
  void sleep(TIMEOUT_MS * 1.5).then(() => {
    if (stream.destroyed) return;
    respond();
    stream.end("changed");
  });
});

const SESSION = [0, 1, 2].map((i) => `session_${i}=${"s".repeat(3900)}`);
const PAGE = "p".repeat(200_000);

const objects = [
  workload(await startBackend("web")),
  workload(await startBackend("large", { handle: (_, response) => response.end(PAGE) })),
  workload(await startBackend("auth", { handle: (_, response) => response.setHeader("set-cookie", SESSION) })),
  workload(await listen("s3", s3)),
  workload(await listen("watcher", watcher), { appProtocol: "kubernetes.io/h2c" }),
  site("shop"),
  site("internal", { "allowlist-source-range": "127.0.1.0/24" }),
  site("header", { "allowlist-source-range": "2001:db8:1::/48", "src-ip-header": "X-Client" }),
  site("s3", {}, undefined, "s3"),
  site("small", { "max-request-body-size": 1 }, undefined, "s3"),
  site("watch", {}, undefined, "watcher"),
  site("brief", { "timeout-server": `${TIMEOUT_MS}ms` }, undefined, "watcher")[0],
  site("refresh", { "auth-url": "http://auth.default.svc/" }, undefined, "large"),
];
const extraContext = {
  trustedProxies: ["127.0.1.0/24"],
  timeouts: { client: `${TIMEOUT_MS}ms`, server: `${TIMEOUT_MS}ms` },
  buffers: { size: 40_960, reserve: 16_384 },
};

const portOf = ({ rendered, api }) => (api === "Ingress" ? 8080 : podPort(rendered));
const open = (context) => connect(portOf(context), context.proxy.address).setEncoding("utf8");

/** Sends text, and returns what arrives until it ends with `end`. */
async function exchange(socket, sent, end = /\r\n\r\n/) {
  socket.write(sent);
  let received = "";
  while (!end.test(received)) received += (await once(socket, "data"))[0];
  return received;
}

/** Returns the status that a call ended with, or else its messages. The client's side of a two-way stream stays open. */
async function watch(context, host, path = "/watch", type = "application/grpc") {
  const session = connectH2(`http://${context.proxy.address}:${portOf(context)}`).on("error", () => {});
  const call = session.request({ ":method": "POST", ":authority": host, ":path": path, "content-type": type });
  if (["/silent", "/one-way"].includes(path)) call.end();
  let messages = "";
  call.on("data", (chunk) => (messages += chunk)).on("error", () => {});
  const ended = new Promise((done) => call.on("end", done).on("close", done));
  const [headers] = await once(call, "response");
  await ended;
  session.destroy();
  return headers["grpc-status"] ?? messages;
}

trafficSuite(
  "HTTP details",
  (version) => withEdge({ version, extraContext }).put(...objects),
  (test) => {
    const both = onBothApis(test);
    const via = (forwardedFor) => ({ from: "127.0.1.5", headers: { "x-forwarded-for": forwardedFor } });

    both(
      "the client IP is read from a trusted proxy's X-Forwarded-For even if the entry includes a port",
      async (get) => {
        const clients = {
          "[2001:db8:1::7]:4711": "2001:db8:1::7",
          "[2001:db8:1::7]": "2001:db8:1::7",
          "2001:db8:1::7": "2001:db8:1::7",
          "198.51.100.7:4711": "198.51.100.7",
          "127.0.1.9, [2001:db8:1::7]:4711, 127.0.1.6:80": "2001:db8:1::7",
        };
        for (const [sent, client] of Object.entries(clients)) {
          assert.is((await get("shop", via(sent))).echo.headers["x-real-ip"], client, sent);
          assert.is((await get("internal", via(sent))).status, 403, sent);
        }
        assert.is((await get("internal", via("127.0.1.9:4711"))).outcome, "web");
        assert.is((await get("shop", via("192.0.2.1, [unknown]:1"))).echo.headers["x-real-ip"], "127.0.1.5");
      },
    );

    both("an IP allow list accepts an address with a port in the route's custom client IP header", async (get) => {
      const status = async (sent) => (await get("header", { headers: { "x-client": sent } })).status;
      assert.equal([await status("[2001:db8:1::7]:4711"), await status("[2001:db8:2::7]:4711")], [200, 403]);
    });

    const upload = (host, path) =>
      `PUT ${path} HTTP/1.1\r\nhost: ${host}\r\ncontent-length: 5\r\nexpect: 100-continue\r\n\r\n`;

    both("a rejected upload with Expect: 100-continue is answered with Connection: close", async (_, context) => {
      for (const [host, status] of Object.entries({ "s3.test": 403, "small.test": 413, "unknown.test": 404 })) {
        const socket = open(context);
        const head = await exchange(socket, upload(host, "/denied"));
        socket.destroy();
        assert.match(head, new RegExp(`^HTTP/1.1 ${status} .*\r\nconnection: close\r\n`, "s"));
      }
    });

    both(
      "an accepted upload with Expect: 100-continue leaves the connection open for the next request",
      async (_, context) => {
        const socket = open(context);
        for (let i = 0; i < 2; i++) {
          assert.match(await exchange(socket, upload("s3.test", "/key")), /^HTTP\/1.1 100 /);
          assert.not.match(await exchange(socket, "12345", /stored/), "connection: close");
        }
        socket.destroy();
      },
    );

    test("an idle gRPC stream outlasts the default timeouts, but ends at a timeout set on its route", async (context) => {
      const [ingress, gateway] = ["Ingress", "HTTPRoute"].map((api) => ({ ...context, api }));
      const expected = {
        "/watch": "created changed",
        "/one-way": "created changed",
        "/late": "changed",
        "/silent": "14",
      };
      const calls = [ingress, gateway].map((each) =>
        Promise.all(Object.keys(expected).map((path) => watch(each, "watch.test", path))),
      );
      const others = [watch(ingress, "watch.test", "/watch", "text/plain"), watch(ingress, "brief.test")];
      for (const results of await Promise.all(calls)) assert.equal(results, Object.values(expected));
      assert.equal(await Promise.all(others), ["created ", "created "]);
    });

    both("X-Forwarded-Port is the port in the Host header, or 80 if the header has no valid port", async (get) => {
      for (const [host, port] of Object.entries({
        "shop.test:30443": "30443",
        "shop.test": "80",
        "shop.test:0": "80",
      })) {
        const { headers } = (await get("shop", { host })).echo;
        assert.equal([headers["x-forwarded-host"], headers["x-forwarded-port"]], [host, port]);
      }
    });

    both("without a Host header, the host of the URI selects the route", async (_, context) => {
      const send = (target) => {
        const socket = open(context);
        socket.write(`GET ${target} HTTP/1.0\r\n\r\n`);
        return text(socket);
      };
      const { service, headers } = JSON.parse((await send("http://shop.test:8080/a?b")).split("\r\n\r\n")[1]);
      assert.equal([service, headers.host, headers["x-forwarded-host"]], ["web", "shop.test:8080", "shop.test:8080"]);
      assert.match(await send("http://internal.test/a"), /^HTTP\/1.. 403/);
      assert.match(await send("/a"), /^HTTP\/1.. 404/);
    });

    both(
      "raising the buffers.reserve setting lets HAProxy add three large cookies from an auth service to a large response",
      async (get) => {
        for (let i = 0; i < 5; i++) {
          const { headers, body } = await get("refresh");
          assert.equal([headers["set-cookie"], body.length], [SESSION, PAGE.length]);
        }
      },
    );
  },
);
