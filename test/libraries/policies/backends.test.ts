// runner: tier full
/** `spec.backend` of an HAProxyRoutePolicy. */
import { once } from "node:events";
import { createServer as createHttp2Server } from "node:http2";
import { connect, createServer } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import * as assert from "uvu/assert";
import { until, untilEqual } from "../../support/poll.ts";
import { repeat } from "../annotations/fixtures.ts";
import { podPort } from "../gateway/objects.ts";
import { trafficSuite, workload } from "../harness/index.ts";
import { withEdge } from "../routes/site.ts";
import { guarded, manifests, onKinds, serviceOf, site, startPod, uses } from "./fixtures.ts";

async function listen(name, server) {
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return { name, ...server.address() };
}

const held = new EventTarget();
const health = { status: 200, checks: 0 };
const attempts = new Map();
function handle({ url }, response) {
  if (url === "/sick") response.statusCode = 500;
  if (url === "/slow") return setTimeout(500);
  if (url.startsWith("/toggle")) response.statusCode = health.status;
  if (url === "/toggle/counted") health.checks++;
  if (url.startsWith("/flaky")) attempts.set(url, (attempts.get(url) ?? 0) + 1);
  if (attempts.get(url) <= 2) response.statusCode = 503;
  if (url === "/cookie") response.setHeader("set-cookie", "pod=own");
  if (url.startsWith("/bytes/")) response.end("x".repeat(Number(url.slice(7))));
  if (url !== "/hold") return undefined;
  held.dispatchEvent(new Event("arrived"));
  return once(held, "release");
}
const web = await startPod("web", { handle });
const pair = [await startPod("one", { handle }), await startPod("two", { handle, address: "127.0.0.2" })];
const UPGRADED = "HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: chat\r\n\r\n";
web[0].server.on("upgrade", (_, socket) =>
  socket
    .on("error", () => {})
    .unref()
    .write(UPGRADED),
);
const heads = [];
for (const { server } of web) server.on("request", ({ url }) => heads.push(url));

const received = [];
const raw = await listen(
  "raw",
  createServer((socket) =>
    socket.on("error", () => {}).once("data", (data) => received.push(data.toString("latin1")) && socket.destroy()),
  ),
);
const agent = await listen(
  "agent",
  createServer((socket) =>
    socket.on("error", () => {}).once("data", (data) => socket.end(String(data) === "state?" ? "down\n" : "up\n")),
  ),
);
const h2Only = await listen(
  "h2-only",
  createHttp2Server((_, response) => response.end()).on("sessionError", () => {}),
);
const rfc8441 = await listen(
  "rfc8441",
  createHttp2Server({ settings: { enableConnectProtocol: true } })
    .on("sessionError", () => {})
    .on("stream", (stream) => stream.on("error", () => {}).respond({ ":status": 200 })),
);

const tuned = (name, backend, ...more) => guarded(name, { backend }, ...more);
const checked = (name, healthCheck, more) =>
  tuned(name, { healthCheck: { interval: "100ms", ...healthCheck }, ...more });
const single = { maxConnections: 1, timeouts: { queue: "100ms" } };

const objects = [
  manifests("tuned", "sticky"),
  serviceOf("web", web),
  serviceOf("pair", ...pair),
  serviceOf("raw", [raw]),
  workload(h2Only),
  workload(rfc8441, { appProtocol: "kubernetes.io/h2c" }),
  ["tuned", "sticky"].flatMap((name) => site(name, "pair")),
  tuned("hashed", { hashKey: "$cookie_user" }, "pair"),
  tuned("weightless", { initialWeight: 0 }),
  tuned("single", single),
  site("single-too", "web", uses("single")),
  tuned("total", { maxTotalConnections: 1, timeouts: single.timeouts }),
  tuned("alone", { ...single, standalone: true }),
  site("alone-too", "web", uses("alone")),
  tuned("overflow", { maxConnections: 1, maxQueue: 1, affinity: { dynamic: false } }, "pair"),
  tuned("abort", { maxConnections: 1, abortOnClose: true }),
  tuned("keep", { ...single, abortOnClose: false }),
  tuned("slow", { timeouts: { server: "50ms" } }),
  site("patient", "web", { ...uses("slow"), timeouts: { request: "30s" } })[0],
  tuned("tunnel", { timeouts: { tunnel: "100ms" } }),
  site("once", "web", { ...uses("sticky"), retry: { attempts: 1, codes: [503] } })[0],
  ["v1", "v2"].flatMap((proxyProtocol) => tuned(proxyProtocol, { proxyProtocol, retry: { attempts: 0 } }, "raw")),
  tuned("websocket", { websocketProtocol: "h2" }, "rfc8441"),
  tuned("protocol", { protocol: "h2" }, "h2-only"),
  tuned("close", { connectionHeader: "close" }),
  tuned("buffered", { requestBuffering: true }),
  tuned("throttled", { bandwidth: { download: "1k", downloadThreshold: "100k", upload: "1k" } }),
  tuned("prefix", { affinity: { cookieName: "pod", strategy: "prefix", dynamic: false } }),
  tuned("preserve", { affinity: { cookieName: "pod", preserve: true, keywords: ["indirect"] } }),
  checked("path", { path: "/sick" }),
  checked("port", { port: 1 }),
  checked("disabled", { path: "/sick", enabled: false }),
  // HAProxy 3.0 may notice the check timeout only after the connect timeout has passed.
  checked("timeout", { path: "/slow", interval: "2s" }, { timeouts: { check: "50ms", connect: "200ms" } }),
  checked("eager", { path: "/toggle", rise: 1, fall: 1 }),
  checked("tolerant", { path: "/toggle/counted", fall: 99_999 }).slice(0, 2),
  checked("wary", { path: "/toggle", rise: 99_999, fall: 1 }),
  tuned("agent", { agentCheck: { port: agent.port, interval: "100ms", send: "state?" } }),
];

/** Runs while a request occupies the pod. */
async function whileHeld(first, run) {
  await Promise.race([once(held, "arrived"), first]);
  try {
    await run();
  } finally {
    held.dispatchEvent(new Event("release"));
  }
  await first;
}

trafficSuite(
  "backend settings of route policies",
  (version) => withEdge({ version }).put(...objects),
  (suite) => {
    const both = onKinds(suite);
    const http = onKinds(suite, ["HTTPRoute"]);
    suite.before.each(() => {
      attempts.clear();
      heads.length = 0;
    });
    const distinct = async (count, send) => [...new Set(await repeat(count, send))].sort();
    const open = ({ proxy, rendered }, host, start, headers = "") => {
      const socket = connect({ host: proxy.address, port: podPort(rendered), allowHalfOpen: true });
      socket.on("error", () => {}).write(`${start} HTTP/1.1\r\nhost: ${host}.test\r\n${headers}\r\n`);
      return socket;
    };

    both(
      "with hashKey in a route policy, requests with the same header or cookie value go to the same pod",
      async ({ get, outcome }) => {
        for (const [name, header, prefix] of [
          ["tuned", "x-user", ""],
          ["hashed", "cookie", "user="],
        ]) {
          const as = (user) => get(name, { headers: { [header]: prefix + user } });
          assert.is((await distinct(6, () => as("ann"))).length, 1);
          assert.equal(await distinct(24, as), ["one", "two"]);
        }
        assert.is(await outcome("weightless"), 503);
      },
    );

    both(
      "two routes that use one route policy share its backend connection limit, unless the policy sets standalone: true",
      async ({ outcome }) => {
        for (const [name, other, expected] of [
          ["single", "single-too", 503],
          ["total", "total", 503],
          ["alone", "alone", 503],
          ["alone", "alone-too", "web"],
        ]) {
          await whileHeld(outcome(`${name}/hold`), async () => assert.is(await outcome(other), expected, other));
        }
      },
    );

    both(
      "a request with an affinity cookie goes to another pod once its own pod's queue reaches maxQueue",
      async ({ outcome }) => {
        const send = (path = "") => outcome(`overflow${path}`, { headers: { cookie: "INGRESSCOOKIE=one" } });
        let waiting;
        await whileHeld(send("/hold"), async () => {
          waiting = [send(), send()];
          assert.is(await Promise.race(waiting), "two");
        });
        assert.equal((await Promise.all(waiting)).sort(), ["one", "two"]);
      },
    );

    http("abortOnClose drops a queued request when its client disconnects", async (context) => {
      const { proxy, outcome } = context;
      const terminationOf = async (path) => JSON.parse(await proxy.logLine(path)).termination;
      await whileHeld(outcome("abort/hold"), async () => {
        const client = open(context, "abort", "GET /aborted").resume();
        // HAProxy 3.0 can miss a FIN that arrives together with the request.
        await until("the request is queued", async () => /,BACKEND,1,/.test(await proxy.runtime("show stat -1 2 -1")));
        client.end();
        assert.match(await terminationOf("/aborted"), /^CQ/);
      });
      await whileHeld(outcome("keep/hold"), async () => {
        open(context, "keep", "GET /kept").end().resume();
        assert.match(await terminationOf("/kept"), /^sQ/);
      });
    });

    both("timeouts.server gives 504 for a slow pod", async ({ outcome }) => assert.is(await outcome("slow/slow"), 504));

    http("an HTTPRoute rule's timeouts and retry override those of its route policy", async ({ get, outcome }) => {
      assert.is(await outcome("patient/slow"), "web");
      assert.is((await get("once/flaky-once")).status, 503);
      assert.is(attempts.get("/flaky-once"), 2);
    });

    both("a route policy's retry setting turns two failed attempts into a 200 on the third", async ({ get, kind }) => {
      assert.is((await get(`sticky/flaky-${kind}`, { method: "GET" })).status, 200);
      assert.is(attempts.get(`/flaky-${kind}`), 3);
    });

    http("a route policy's timeouts.tunnel closes an idle upgraded connection", async (context) => {
      const socket = open(context, "tunnel", "GET /", "connection: upgrade\r\nupgrade: chat\r\n");
      assert.match(await text(socket), /^HTTP\/1.1 101/);
    });

    both("proxyProtocol sends a v1 or v2 header to the pod", async ({ get }) => {
      await get("v1", { from: "127.0.1.1" });
      assert.match(received.at(-1), /^PROXY TCP4 127\.0\.1\.1 /);
      await get("v2");
      assert.ok(received.at(-1).startsWith("\r\n\r\n\0\r\nQUIT\n"));
    });

    http(
      "with websocketProtocol: h2 in a route policy, a WebSocket upgrade to an HTTP/2 backend succeeds",
      async (context) => {
        const headers = "connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\n";
        const socket = open(context, "websocket", "GET /", headers);
        assert.match(String(await once(socket, "data")), /^HTTP\/1.1 101/);
        socket.destroy();
        assert.is((await context.get("close")).echo.headers.connection, "close");
      },
    );

    http("backend.protocol lets HAProxy reach an HTTP/2-only pod whose Service has no appProtocol", async ({ get }) => {
      assert.is((await get("protocol")).status, 200);
    });

    both("with requestBuffering, the pod gets a request only after its body has arrived", async (context) => {
      const suffix = context.kind === "GRPCRoute" ? ".rpc" : "";
      const path = `/partial-${context.kind}`;
      const start = (name) => open(context, name + suffix, `POST ${path}/${name}`, "content-length: 2\r\n");
      const sockets = [start("buffered"), start("total")];
      await untilEqual(() => heads.includes(`${path}/total`), true);
      assert.not.ok(heads.includes(`${path}/buffered`));
      for (const socket of sockets) {
        socket.write("ab");
        assert.match(String(await once(socket, "data")), /^HTTP\/1.1 200/);
        socket.destroy();
      }
    });

    both("a route policy with compression deflates the response for a client that accepts deflate", async ({ get }) => {
      const { headers } = await get("tuned", { headers: { "accept-encoding": "deflate", "x-pad": "a".repeat(2000) } });
      assert.is(headers["content-encoding"], "deflate");
    });

    both("a route policy's bandwidth limit slows down both downloads and uploads", async ({ get, kind }) => {
      // These requests would take minutes. They end when HAProxy stops.
      const slow = [get("throttled/bytes/200000"), get("throttled", { method: "POST", body: "x".repeat(200_000) })];
      const first = Promise.race([...slow.map((each) => each.catch(() => "failed")), setTimeout(500, "pending")]);
      assert.is(await first, "pending");
      // The HTTP/2 pod sends no Content-Length.
      if (kind === "HTTPRoute") assert.is((await get("throttled/bytes/100000")).body.length, 100_000);
    });

    both("a policy's affinity cookie has the configured attributes and pins the client to one pod", async ({ get }) => {
      const { outcome, headers } = await get("sticky");
      const [cookie, ...attributes] = headers["set-cookie"][0].split("; ");
      assert.match(cookie, /^pod=\w{16}$/);
      for (const each of ["Domain=sticky.test", "Path=/", "Max-Age=60", "SameSite=Lax", "Secure", "HttpOnly"]) {
        assert.ok(attributes.includes(each), each);
      }
      assert.equal(await distinct(6, () => get("sticky", { headers: { cookie } })), [outcome]);
      assert.equal((await get("prefix/cookie")).headers["set-cookie"], ["pod=web~own"]);
      assert.equal((await get("preserve/cookie")).headers["set-cookie"], ["pod=own"]);
      assert.not.match((await get("preserve")).headers["set-cookie"][0], "HttpOnly");
    });

    both("a pod that fails its health or agent check gets no requests", async ({ outcome }) => {
      for (const name of ["path", "port", "timeout", "agent"]) {
        await untilEqual(async () => `${name} ${await outcome(name)}`, `${name} 503`);
      }
      assert.is(await outcome("disabled"), "web");
    });

    http(
      "a server goes down only after `fall` failed health checks, and up only after `rise` passed ones",
      async ({ outcome }) => {
        const checks = async () => {
          const wanted = health.checks + 5;
          await untilEqual(() => health.checks >= wanted, true);
        };
        await checks();
        health.status = 500;
        for (const name of ["eager", "wary", "eager.rpc", "wary.rpc"]) await untilEqual(() => outcome(name), 503);
        await checks();
        assert.is(await outcome("tolerant"), "web");
        health.status = 200;
        for (const name of ["eager", "eager.rpc"]) await untilEqual(() => outcome(name), "web");
        await checks();
        assert.equal([await outcome("wary"), await outcome("wary.rpc")], [503, 503]);
      },
    );
  },
);
