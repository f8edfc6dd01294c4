import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { connect as connectTls, createServer as createTlsServer } from "node:tls";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { caBundle, gateway, listener, podPort, resource, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { streamRoute, tlsListener } from "../gateway/stream-objects.ts";
import { issue, secret, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { policy, routeTarget, serviceOf, target } from "./fixtures.ts";

const identity = await issue(["*.db.test"]);
const V2_SIGNATURE = "\r\n\r\n\0\r\nQUIT\n";
const received: string[] = [];

/** Sends its name, and then echoes. */
async function startPod(name: string, isSecure = false) {
  const handle = (socket: Socket) => {
    socket.on("error", () => {}).write(`${name} `);
    socket.on("data", (chunk) => received.push(String(chunk))).pipe(socket);
  };
  const tls = { cert: identity.certificate, key: identity.key };
  const server = isSecure ? createTlsServer(tls, handle) : createServer(handle);
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return [{ name, ...server.address() }];
}

const a = await startPod("a");
const b = await startPod("b");
const web = workload(await startBackend("web"));
const portOf = (routes: object, name: string) => 9000 + Object.keys(routes).indexOf(name);

/** Each entry is a route's name and its backend.tcp. The name's start selects the listener and the Service. */
function build(routes: Record<string, object | undefined>, options: object) {
  const modeOf = (name: string) => ({ tls: "Terminate", pass: "Passthrough" })[name.split("-")[0]];
  const listeners = Object.keys(routes).map((name) =>
    modeOf(name) ? tlsListener(name, modeOf(name)) : listener(name, "TCP", portOf(routes, name)),
  );
  return withGatewayClass(options).put(
    serviceOf("echo", a, b),
    ["wild", "default-certificate"].map((name) => secret(name, identity)),
    gateway("edge", [listener("http", "HTTP", 80), ...listeners]),
    Object.entries(routes).flatMap(([name, tcp]) => {
      const kind = modeOf(name) ? "TLSRoute" : "TCPRoute";
      const own = tcp ? [policy(name, { ...target(name, undefined, kind), backend: { tcp } })] : [];
      return [streamRoute(name, name.startsWith("verified") ? "verified" : "echo", kind), ...own];
    }),
  );
}

function open({ proxy, rendered }, routes: object, name: string, localAddress = "127.0.0.7") {
  const usesTls = /^(tls|pass)-/.test(name);
  const options = { host: proxy.address, port: podPort(rendered, usesTls ? 5432 : portOf(routes, name)), localAddress };
  const tls = { servername: `${name}.db.test`, rejectUnauthorized: false };
  const socket = usesTls ? connectTls({ ...options, ...tls }) : connect(options);
  let text = "";
  socket.on("error", () => {}).on("data", (chunk) => (text += chunk));
  socket.unref();
  return {
    socket,
    /** Returns all that has arrived since the last call. */
    async ping(): Promise<string> {
      socket.write("ping");
      await until(`${name} answers or closes`, () => text.endsWith("ping") || socket.closed);
      const result = text || "closed";
      text = "";
      return result;
    },
  };
}

const eventsOf = ({ rendered }, name: string) =>
  rendered.events.filter((event) => event.includes(`Route default/${name}: `)).join("\n");

const settings = {
  inherits: undefined,
  "tls-inherits": undefined,
  "pass-inherits": undefined,
  binary: { proxyProtocol: "v2" },
  none: { proxyProtocol: "none" },
  sticky: { loadBalancing: "source" },
  "tls-sticky": { loadBalancing: "source" },
};

trafficSuite(
  "backend.tcp",
  (version) =>
    build(settings, { version }).put(
      web,
      route("web", [rule("/", "web")]),
      route("misplaced", [rule("/misplaced", "web")]),
      policy("misplaced", { ...routeTarget("misplaced"), backend: { tcp: { proxyProtocol: "v2" } } }),
      policy("edge", { ...target("edge"), backend: { tcp: { proxyProtocol: "v1" } } }),
    ),
  (test) => {
    const ping = (site, name, from?) => open(site, settings, name, from).ping();

    test("a Gateway's proxyProtocol sends the client's address on TCP, terminating and passthrough listeners", async (site) => {
      for (const name of ["inherits", "tls-inherits"]) {
        assert.match(await ping(site, name), /^[ab] PROXY TCP4 127\.0\.0\.7 \S+ \d+ \d+\r\nping$/);
      }
      await ping(site, "pass-inherits", "127.0.0.9");
      await until("the pod has the header", () => received.some((text) => text.startsWith("PROXY TCP4 127.0.0.9 ")));
    });

    test("a route's policy replaces only the fields that it sets", async (site) => {
      assert.ok((await ping(site, "binary")).startsWith(V2_SIGNATURE, 2));
      assert.match(await ping(site, "none"), /^[ab] ping$/);
      assert.match(await ping(site, "sticky"), "PROXY TCP4");
    });

    test("loadBalancing source keeps each address on one pod, while the default alternates", async (site) => {
      const countPods = async (name, from: (index: number) => string) => {
        const replies = await Promise.all(Array.from({ length: 30 }, (_, index) => ping(site, name, from(index))));
        return new Set(replies.map((reply) => reply[0])).size;
      };
      assert.is(await countPods("inherits", () => "127.0.0.7"), 2);
      for (const name of ["sticky", "tls-sticky"]) {
        assert.is(await countPods(name, () => "127.0.0.7"), 1);
        assert.is(await countPods(name, (index) => `127.0.1.${index + 1}`), 2);
      }
    });

    test("HTTPRoutes ignore backend.tcp, with an Event if the policy targets them", async (site) => {
      for (const path of ["/", "/misplaced"]) {
        assert.is((await site.proxy.request({ port: podPort(site.rendered), path })).outcome, "web");
      }
      assert.is(eventsOf(site, "web"), "");
      assert.match(eventsOf(site, "misplaced"), "spec.backend.tcp.proxyProtocol has no effect on a HTTPRoute");
    });
  },
);

const long = { timeouts: { tunnel: "1h" } };
const timeouts = {
  plain: undefined,
  "tls-plain": undefined,
  replaced: { proxyProtocol: "none" },
  long,
  "tls-long": long,
  "verified-long": long,
};
const verified = [
  serviceOf("verified", await startPod("verified", true)),
  caBundle("ca", identity.ca),
  resource("BackendTLSPolicy", "verified", {
    targetRefs: [{ group: "", kind: "Service", name: "verified" }],
    validation: {
      hostname: "pod.db.test",
      caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "ca" }],
      subjectAltNames: [{ type: "Hostname", hostname: "pod.db.test" }],
    },
  }),
];

trafficSuite(
  "backend.tcp with short default timeouts",
  (version) =>
    build(timeouts, { version, extraContext: { timeouts: { client: "2s", server: "2s", tunnel: "2s" } } }).put(
      ...verified,
      policy("edge", { ...target("edge"), backend: { proxyProtocol: "v1" } }),
    ),
  (test) => {
    test("a Gateway's backend.proxyProtocol has no effect on a TCPRoute, whose Event names the right field", async (site) => {
      assert.match(await open(site, timeouts, "plain").ping(), /^[ab] ping$/);
      assert.match(
        eventsOf(site, "plain"),
        /^UnsupportedField .* no effect on a TCPRoute. Set spec.backend.tcp.proxyProtocol/,
      );
      assert.is(eventsOf(site, "replaced"), "");
    });

    test("timeouts.tunnel keeps an idle connection through every relay, and only on its own route", async (site) => {
      const kept = ["long", "tls-long", "verified-long"].map((name) => open(site, timeouts, name));
      const others = ["plain", "tls-plain"].map((name) => open(site, timeouts, name));
      for (const each of [...kept, ...others]) assert.match(await each.ping(), /ping$/);
      await until("the other routes time out", () => others.every(({ socket }) => socket.closed));
      await delay(300);
      assert.equal(await Promise.all(kept.map((each) => each.ping())), ["ping", "ping", "ping"]);
    });
  },
);
