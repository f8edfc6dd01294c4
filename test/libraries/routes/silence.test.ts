// runner: tier ci
// runner: limit 120 s
/** A route's timeouts cover a silent client or pod on every path through the proxy. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import { Worker } from "node:worker_threads";
import * as assert from "uvu/assert";
import { WebSocket, WebSocketServer } from "ws";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { until } from "../../support/poll.ts";
import { scaled } from "../../support/time-factor.ts";
import { native, nginx, site } from "../annotations/fixtures.ts";
import { caBundle, certificates, gateway, listener, podPort, resource, rule } from "../gateway/objects.ts";
import { ingress, reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { policy, uses } from "../policies/fixtures.ts";
import { httpRoute, withEdge } from "./site.ts";

const timeouts = { client: "2s", clientHs: "60s", tunnel: "2s" };
const PAUSE_MS = 3_500;
/** More than the kernel's socket buffers hold, and more than an HTTP/2 client's window. */
const DOWNLOADS = { "/large": Buffer.alloc(12 << 20), "/medium": Buffer.alloc(1 << 20) };
const UPLOAD = "a".repeat(200_000);

async function handle({ url }, response) {
  if (url in DOWNLOADS) response.end(DOWNLOADS[url]);
  if (url === "/late") await sleep(PAUSE_MS);
  if (url === "/never") await once(response, "close");
}
const authority = await createAuthority("pods", new Date());
const { certificate: cert, key } = await authority.issue(["pod.test", "alias.test"], "server");
const pods = [await startBackend("web", { handle }), await startBackend("named", { handle, tls: { cert, key } })];
for (const { server } of pods) {
  new WebSocketServer({ server }).on("connection", (socket) => socket.on("message", (data) => socket.send(data)));
}

/** For a route with a short deadline. On a busy machine, the clients can keep this thread's pods silent for longer. */
const worker = new Worker(
  `const { parentPort, workerData } = process.getBuiltinModule("node:worker_threads");
  const server = process.getBuiltinModule("node:http").createServer(({ url }, response) => response.end(workerData[url]));
  server.listen(0, "127.0.0.1", () => parentPort.postMessage(server.address().port));`,
  { eval: true, workerData: DOWNLOADS },
);
const prompt = { name: "prompt", address: "127.0.0.1", port: (await once(worker, "message"))[0] };
worker.unref();

const long = { "proxy-read-timeout": 3600 };
const pages = { "custom-http-errors": 404, "default-backend": "web" };
const sendTimeout = { "configuration-snippet": "send_timeout 100m;" };
const deadline = { retry: { attempts: 2 }, timeouts: { request: "1h" } };
const errorPages = { service: { name: "web", port: 80 }, statusCodes: [404] };
const ingresses = {
  direct: long,
  pages: { ...long, ...pages },
  counted: { ...long, "proxy-body-size": "5m" },
  both: { ...long, ...pages, "proxy-body-size": "5m" },
  send: sendTimeout,
  "send-pages": { ...sendTimeout, ...pages },
  "send-server": { "server-snippet": "send_timeout 6000;" },
  "send-inherited": { "ssl-redirect": false },
  "send-shorter": { ...long, ...pages, "configuration-snippet": "send_timeout 1s;" },
};
const rules = {
  "unset-rule": rule("/", "web"),
  policy: rule("/", "web", uses("pages")),
  deadline: rule("/", "web", { ...deadline, ...uses("long") }),
  "deadline-pages": rule("/", "web", { ...deadline, ...uses("pages") }),
  names: rule("/", "named", { timeouts: { request: "1h" }, ...uses("tunnel") }),
  "client-names-rule": rule("/", "named", { timeouts: { request: "1h" } }),
  "client-deadline": rule("/", "prompt", { ...deadline, timeouts: { request: "2500ms" }, ...uses("client") }),
  "client-names": rule("/", "named", uses("client")),
};
const backend = { timeouts: { server: "1h", tunnel: "1h" } };
const objects = [
  [...pods, prompt].map((pod) => workload(pod)),
  Object.entries(ingresses).map(([name, annotations]) => site(name, nginx(annotations))),
  Object.entries(rules).map(([name, each]) => httpRoute(name, `${name}.test`, [each])),
  ingress("sibling", { "send-inherited.test/other": "web" }, {}, nginx(ingresses["send-server"])),
  site("unset", nginx(pages)),
  site("hanging", nginx({ ...sendTimeout, "proxy-read-timeout": 1 })),
  policy("long", { backend }),
  policy("pages", { backend, errorPages }),
  policy("tunnel", { backend: { timeouts: { tunnel: "1h" } } }),
  policy("client", { backend: { timeouts: { client: "1h" } } }),
  caBundle("pods", authority.certificate),
  resource("BackendTLSPolicy", "named", {
    targetRefs: [{ group: "", kind: "Service", name: "named" }],
    validation: {
      hostname: "pod.test",
      subjectAltNames: [{ type: "Hostname", hostname: "alias.test" }],
      caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "pods" }],
    },
  }),
  // Passthrough puts a TCP relay in front of both HTTPS ports.
  site("through", native({ "ssl-passthrough": true, "timeout-client": "1h" }), "named"),
  gateway("edge", [
    listener("http", "HTTP", 80),
    listener("https", "HTTPS", 443, { hostname: "*.test", tls: certificates("default-certificate") }),
    listener("tls", "TLS", 443, { hostname: "through.example", tls: { mode: "Passthrough" } }),
  ]),
];

const portOf = (rendered, name, tls) => {
  if (name in rules) return podPort(rendered, tls ? 443 : 80);
  return tls ? 8443 : 8080;
};
const send = ({ proxy, rendered }, name, options) =>
  proxy.request({ host: `${name}.test`, port: portOf(rendered, name, options.tls), ...options });

const ofClients = {
  download: async (context, name, tls) => {
    const path = tls ? "/medium" : "/large";
    const { bytes } = await send(context, name, { path, tls, http2: tls, pace: { download: PAUSE_MS } });
    return bytes.length === DOWNLOADS[path].length;
  },
  upload: async (context, name, tls) => {
    const request = { method: "POST", body: UPLOAD, tls, http2: tls, pace: { upload: [PAUSE_MS] } };
    return (await send(context, name, request)).echo?.body === UPLOAD;
  },
};
const ofPods = {
  response: async (context, name, tls) => (await send(context, name, { path: "/late", tls })).status === 200,
  async WebSocket({ proxy, rendered }, name, tls) {
    const url = `${tls ? "wss" : "ws"}://${proxy.address}:${portOf(rendered, name, tls)}`;
    const socket = new WebSocket(url, {
      headers: { host: `${name}.test` },
      servername: `${name}.test`,
      rejectUnauthorized: false,
    });
    await once(socket, "open");
    const echoed = Promise.race([once(socket, "message").then(() => true), once(socket, "close").then(() => false)]);
    await sleep(PAUSE_MS);
    socket.send("still here");
    return echoed.finally(() => socket.terminate());
  },
};

/** Runs the exchanges on all sites at once, with and without TLS, and names those that were cut. */
async function cut(context, names, exchanges) {
  const results = names.flatMap((name) =>
    Object.entries(exchanges).flatMap(([kind, run]) =>
      [false, true].map(async (tls) =>
        (await Promise.race([run(context, name, tls).catch(() => false), sleep(scaled(30_000), false, { ref: false })]))
          ? []
          : `${name}: ${kind}${tls ? " with TLS" : ""}`,
      ),
    ),
  );
  return (await Promise.all(results)).flat();
}

const names = Object.keys({ ...ingresses, ...rules }).filter((name) => name !== "unset-rule");
const withClientTimeout = names.filter((name) => /^(send|client)/.test(name));
const withServerTimeout = names.filter((name) => !withClientTimeout.includes(name));

trafficSuite(
  "silent clients and pods",
  (version) => withEdge({ version, libraries: ["nginx-ingress"], extraContext: { timeouts } }).put(...objects),
  (test) => {
    test("a route's timeouts hold through error pages, body limits, deadlines and TLS relays", async (context) => {
      assert.equal(await cut(context, withServerTimeout, { ...ofClients, ...ofPods }), []);
    });

    test("send_timeout and a policy's client timeout let a download pause, but not a pod", async (context) => {
      const hanging = send(context, "hanging", { path: "/never" });
      assert.equal(await cut(context, withClientTimeout, { download: ofClients.download }), []);
      assert.equal([(await hanging).status, reasons(context.rendered, "Ingress default/send")], [504, []]);
    });

    test("a hop still drops the silent client of a route without a timeout", async (context) => {
      const socket = connect(8080, context.proxy.address).on("error", () => {});
      socket.write("GET /large HTTP/1.1\r\nHost: unset.test\r\n\r\n");
      const line = await context.proxy.logLine("unset.test").finally(() => socket.destroy());
      assert.is(JSON.parse(line).termination, "cD");
    });

    test("a TLS relay drops a client that never reads", async ({ proxy, rendered }) => {
      const stall = async (name) => {
        const port = portOf(rendered, name, true);
        const servername = `${name}.test`;
        const socket = connectTls({ host: proxy.address, port, servername, rejectUnauthorized: false });
        await once(socket, "secureConnect");
        socket.on("error", () => {}).write(`GET /large HTTP/1.1\r\nHost: ${servername}\r\n\r\n`);
        // The client would not notice the end without reading or writing, so look for HAProxy's socket.
        const hex = (number) => number.toString(16).toUpperCase().padStart(4, "0");
        const established = new RegExp(`:${hex(port)} \\w+:${hex(socket.localPort)} 01 `);
        const isOpen = () => established.test(readFileSync("/proc/net/tcp", "utf8"));
        assert.ok(isOpen());
        await until(`the connection to ${name} ends`, () => !isOpen(), { deadlineMs: 20_000 }).finally(() =>
          socket.destroy(),
        );
      };
      await Promise.all(["unset", "unset-rule"].map(stall));
    });
  },
);
