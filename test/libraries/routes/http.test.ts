/** HTTP as load balancers, S3 clients, gRPC clients and old clients speak it. */
import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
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

const SESSION = [0, 1, 2].map((i) => `session_${i}=${"s".repeat(3900)}`);
const PAGE = "p".repeat(200_000);

const objects = [
  workload(await startBackend("web")),
  workload(await startBackend("large", { handle: (_, response) => response.end(PAGE) })),
  workload(await startBackend("auth", { handle: (_, response) => response.setHeader("set-cookie", SESSION) })),
  workload(await listen("s3", s3)),
  site("shop"),
  site("internal", { "allowlist-source-range": "127.0.1.0/24" }),
  site("s3", {}, undefined, "s3"),
  site("small", { "max-request-body-size": 1 }, undefined, "s3"),
  site("refresh", { "auth-url": "http://auth.default.svc/" }, undefined, "large"),
];
const extraContext = {
  trustedProxies: ["127.0.1.0/24"],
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

trafficSuite(
  "HTTP details",
  (version) => withEdge({ version, extraContext }).put(...objects),
  (test) => {
    const both = onBothApis(test);
    const via = (forwardedFor) => ({ from: "127.0.1.5", headers: { "x-forwarded-for": forwardedFor } });

    both("a load balancer may append the client's port", async (get) => {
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
    });

    const upload = (host, path) =>
      `PUT ${path} HTTP/1.1\r\nhost: ${host}\r\ncontent-length: 5\r\nexpect: 100-continue\r\n\r\n`;

    both("a refused upload closes the connection, because its body never comes", async (_, context) => {
      for (const [host, status] of Object.entries({ "s3.test": 403, "small.test": 413, "unknown.test": 404 })) {
        const socket = open(context);
        socket.write(upload(host, "/denied"));
        assert.match(await text(socket), new RegExp(`^HTTP/1.1 ${status} .*\r\nconnection: close\r\n`, "s"));
      }
    });

    both("an accepted upload keeps the connection", async (_, context) => {
      const socket = open(context);
      for (let i = 0; i < 2; i++) {
        assert.match(await exchange(socket, upload("s3.test", "/key")), /^HTTP\/1.1 100 /);
        assert.not.match(await exchange(socket, "12345", /stored/), "connection: close");
      }
      socket.destroy();
    });

    both("X-Forwarded-Port agrees with X-Forwarded-Host", async (get) => {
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

    both("with a larger reserve, an auth service's three large cookies fit a large page", async (get) => {
      for (let i = 0; i < 5; i++) {
        const { headers, body } = await get("refresh");
        assert.equal([headers["set-cookie"], body.length], [SESSION, PAGE.length]);
      }
    });
  },
);
