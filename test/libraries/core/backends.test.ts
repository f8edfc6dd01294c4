import { once } from "node:events";
import { connect } from "node:http2";
import { connect as connectTcp } from "node:net";
import * as assert from "uvu/assert";
import {
  assertRoutes,
  endpointSlice,
  ingress,
  issue,
  Libraries,
  reasons,
  secret,
  service,
  startBackend,
  startDns,
  trafficSuite,
  workload,
} from "../harness/index.ts";

const identity = await issue(["default.test"]);
const right = await startBackend("right");
const wrong = await startBackend("wrong");
right.server.on("upgrade", (_, socket) =>
  socket.end("HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\ntunnel"),
);
const slow = await startBackend("slow", { handle: () => new Promise(() => {}) });
const slice = (name, { port }, endpoint = {}, suffix = "1", addressType = "IPv4") =>
  endpointSlice(
    name,
    { addressType, ports: [{ name: "http", port }], endpoints: [{ addresses: ["127.0.0.1"], ...endpoint }] },
    suffix,
  );
const withPorts = (name, ports) => endpointSlice(name, { ports, endpoints: [{ addresses: ["127.0.0.1"] }] });
const pod = { targetRef: { name: "web-0" } };
const terminating = { conditions: { ready: false, serving: true, terminating: true } };
const ports = [{ name: "http", port: 80 }];

/** Each of these Services must send all its requests to the backend `right`. */
const shapes = {
  "named-target": (name) => [
    service(name, { clusterIP: "None", ports: [{ ...ports[0], targetPort: "web" }] }),
    slice(name, right),
  ],
  "unnamed-port": (name) => [service(name, { ports: [{ port: 80 }] }), withPorts(name, [{ port: right.port }])],
  "all-ports": (name) => [service(name, { ports: [{ port: 80, targetPort: right.port }] }), withPorts(name, [{}])],
  "udp-and-tcp": (name) => [
    service(name, {
      ports: [{ name: "voice", port: 80, protocol: "UDP" }, ...ports, { name: "signal", port: 80, protocol: "SCTP" }],
    }),
    withPorts(name, [
      { name: "voice", port: wrong.port, protocol: "UDP" },
      { name: "http", port: right.port },
    ]),
  ],
  "dual-stack": (name) => [
    service(name, { ports, ipFamilies: ["IPv4", "IPv6"] }),
    slice(name, right, pod, "m"),
    ...["c", "x"].map((suffix) => slice(name, wrong, { ...pod, addresses: ["::1"] }, suffix, "IPv6")),
  ],
  "duplicate-pod": (name) => [
    service(name),
    slice(name, wrong, { ...pod, ...terminating }),
    slice(name, right, pod, "2"),
  ],
  "not-ready": (name) => [
    service(name),
    slice(name, wrong, { conditions: { ready: false } }),
    slice(name, right, {}, "2"),
  ],
  "rolling-update": (name) => [service(name), slice(name, wrong, terminating), slice(name, right, {}, "2")],
  "only-terminating": (name) => [service(name), slice(name, right, terminating)],
  "external-name": (name) => [
    service(name, {
      type: "ExternalName",
      externalName: "app.example.test.",
      ports: [{ port: 80, targetPort: right.port }],
    }),
    slice(name, wrong),
  ],
  "fqdn-endpoint": (name) => [service(name), slice(name, right, { addresses: ["app.example.test"] }, "1", "FQDN")],
};
const others = ["grpc", "secure", "slow", "empty", "bare", "local", "six"];
const objects = [
  Object.entries(shapes).map(([name, make]) => make(name)),
  ingress("all", Object.fromEntries([...Object.keys(shapes), ...others].map((name) => [`${name}.test/`, name]))),
  ingress("portless", { "portless.test/": `portless:${right.port}` }),
  service("portless", { type: "ExternalName", externalName: "app.example.test" }),
  secret("default-certificate", identity),
  workload(
    await startBackend("grpc", { h2c: true, handle: (_, response) => response.addTrailers({ "grpc-status": "0" }) }),
    { appProtocol: "kubernetes.io/h2c" },
  ),
  workload(await startBackend("secure", { tls: { cert: identity.certificate, key: identity.key } }), {
    appProtocol: "https",
  }),
  service("slow", undefined, { annotations: { "haproxy-haptic.org/timeout-server": "50ms" } }),
  slice("slow", slow),
  service("empty"),
  endpointSlice("empty", { ports: null, endpoints: null }),
  service("bare", null),
  service("local", { type: "ExternalName", externalName: "localhost" }),
  service("six", { ports, ipFamilies: ["IPv6", "IPv4"] }),
  slice("six", wrong, pod),
  slice("six", right, { ...pod, addresses: ["::1"] }, "2", "IPv6"),
];
const extraContext = { nameservers: [await startDns()], externalName: { allowLoopback: true } };

trafficSuite(
  "backends",
  (version) => new Libraries({ version, extraContext }).put(...objects),
  (test) => {
    test("an ExternalName Service without ports is reachable on the first request after HAProxy starts", ({ proxy }) =>
      assertRoutes(proxy, { "portless.test/": "right" }));

    for (const name of Object.keys(shapes)) {
      test(`requests through an Ingress reach the endpoint that its Service port refers to (${name})`, ({ proxy }) =>
        assertRoutes(proxy, { [`${name}.test/1`]: "right", [`${name}.test/2`]: "right" }));
    }

    test("a dual-stack Service gets servers only for its first IP family", ({ rendered }) => {
      assert.equal(rendered.servers("default_dual-stack_80"), [`web-0 127.0.0.1:${right.port}`]);
      assert.equal(rendered.servers("default_six_80"), [`web-0 [::1]:${right.port}`]);
    });

    test("a Service without endpoints returns the 503 page", async ({ proxy }) => {
      await assertRoutes(proxy, { "empty.test/": 503, "bare.test/": 503 });
      assert.match((await proxy.request({ host: "empty.test" })).body, "The service is unavailable");
    });

    test("an ExternalName Service that points to localhost gets an Event and no backend", ({ rendered }) => {
      assert.equal(reasons(rendered, "Ingress default/all"), ["UnsupportedService"]);
      assert.not.match(rendered.cfg, "localhost");
    });

    test("HAProxy connects with TLS to the pods of a Service whose port has appProtocol https", ({ proxy }) =>
      assertRoutes(proxy, { "secure.test/": "secure", "slow.test/": 504 }));

    test("gRPC trailers arrive over TLS and cleartext HTTP/2", async ({ proxy }) => {
      for (const origin of [`https://${proxy.address}:8443`, `http://${proxy.address}:8080`]) {
        const session = connect(origin, { rejectUnauthorized: false, servername: "grpc.test" });
        const stream = session.request({
          ":authority": "grpc.test",
          ":method": "POST",
          "content-type": "application/grpc",
          te: "trailers",
        });
        const [[headers], [trailers]] = await Promise.all([
          once(stream, "response"),
          once(stream.end().resume(), "trailers"),
        ]);
        session.close();
        assert.equal([headers[":status"], trailers["grpc-status"]], [200, "0"]);
      }
    });

    test("after a 101 response to an Upgrade request, the backend's raw data reaches the client", async ({ proxy }) => {
      const socket = connectTcp(8080, proxy.address);
      socket.write("GET / HTTP/1.1\r\nHost: unnamed-port.test\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n");
      assert.match((await socket.toArray()).join(""), /^HTTP\/1.1 101 .*tunnel$/s);
    });
  },
);
