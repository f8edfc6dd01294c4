/** Size limits for bodies of unknown length. test/libraries/core/http3.test.ts has HTTP/3. */
import { once } from "node:events";
import { connect } from "node:http2";
import * as assert from "uvu/assert";
import { WebSocket, WebSocketServer } from "ws";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { until } from "../../support/poll.ts";
import { scaled } from "../../support/time-factor.ts";
import { haproxyIngress, native, nginx, site as ingressSite } from "../annotations/fixtures.ts";
import { backendRef, caBundle, podPort, resource, route } from "../gateway/objects.ts";
import { service, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { policy, routeTarget, uses } from "../policies/fixtures.ts";
import { clientOf, httpRoute, onBothApis, site, withEdge } from "./site.ts";

const LIMIT = 65_536;
const limit = { "max-request-body-size": "64k" };
const GRPC = { "content-type": "application/grpc" };

const web = await startBackend("web");
const mirror = await startBackend("mirror");
const rpc = await startBackend("rpc", { h2c: true });
new WebSocketServer({ server: web.server, path: "/socket" }).on("connection", (socket) =>
  socket.on("message", (data) => socket.send(data)),
);

const dialog = await startBackend("dialog", { h2c: true });
dialog.server.removeAllListeners("request").on("request", (request, response) => {
  response.addTrailers({ "x-result": "done" });
  request.pipe(response);
});

/** Speaks both protocols, and has no appProtocol. */
const authority = await createAuthority("pods", new Date());
const { certificate: cert, key } = await authority.issue(["pod.test", "alias.test"], "server");
const secure = await startBackend("secure", { h2c: true, tls: { cert, key, allowHTTP1: true } });
const tlsPolicy = (name: string, more = {}) =>
  resource("BackendTLSPolicy", name, {
    targetRefs: [{ group: "", kind: "Service", name }],
    validation: { hostname: "pod.test", caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "pods" }], ...more },
  });

const ruleTo = (service: string, more = {}) => [{ backendRefs: [backendRef(service)], ...more }];
const pods = [workload(web), workload(mirror), workload(rpc, { appProtocol: "grpc" })];
const objects = [
  site("limited", limit),
  workload(await startBackend("reader")),
  site("reader", limit, "reader.test/", "reader"),
  site("in-lua", { ...limit, "allowed-methods": "GET, POST, DELETE" }),
  site("small", { "max-request-body-size": "1k", "mirror-target": "http://mirror.default.svc" }),
  site("pages", { ...limit, "custom-errors": "404", "default-backend": "mirror" }),
  site("rpc", limit, "rpc.test/", "rpc"),
  service("idle"),
  site("idle", limit, "idle.test/", "idle"),
  workload(dialog, { appProtocol: "grpc" }),
  site("dialog", { "max-request-body-size": "1k" }, "dialog.test/", "dialog"),
  policy("filter", { request: { maxBodySize: "64k" } }),
  httpRoute("filter", "filter.test", ruleTo("web", uses("filter"))),
  policy("target", { ...routeTarget("target"), request: { maxBodySize: "64k" } }),
  httpRoute("target", "target.test", ruleTo("web"), { "max-request-body-size": "1m" }),
  ingressSite("haproxy-ingress", haproxyIngress({ "proxy-body-size": "64k" })),
  ingressSite("nginx", nginx({ "proxy-body-size": "64k" })),
  ingressSite("nginx-grpc", nginx({ "proxy-body-size": "64k", "backend-protocol": "GRPC" }), "rpc"),
  ingressSite("nginx-undeclared", nginx({ "proxy-body-size": "64k" }), "rpc"),
  route("calls", ruleTo("rpc", uses("filter")), { hostnames: ["calls.test"] }, "GRPCRoute"),
  httpRoute("deadline", "deadline.test", ruleTo("rpc", { retry: { attempts: 2 }, timeouts: { request: "1m" } }), limit),
  caBundle("pods", authority.certificate),
  [workload(secure), tlsPolicy("secure"), httpRoute("secure", "secure.test", ruleTo("secure"), limit)].flat(),
  workload({ ...secure, name: "named" }),
  tlsPolicy("named", { subjectAltNames: [{ type: "Hostname", hostname: "alias.test" }] }),
  httpRoute("named", "named.test", ruleTo("named"), limit),
];

/** The ways to send a body of unknown length. */
const FRAMINGS = {
  "HTTP/1.1": { method: "POST", headers: { "transfer-encoding": "chunked" } },
  "HTTP/2": { method: "POST", http2: true },
  "HTTP/2, DELETE": { method: "DELETE", http2: true },
};

/** Requires that a body of the limit's size arrives whole, and that a larger one gets 413. */
async function assertLimited(get, name: string, headers = {}): Promise<void> {
  for (const [framing, request] of Object.entries(FRAMINGS)) {
    const send = (size: number) =>
      get(name, { ...request, headers: { ...request.headers, ...headers }, body: "b".repeat(size) });
    const fitting = await send(LIMIT);
    const exceeding = await send(LIMIT + 1);
    assert.equal([fitting.echo?.body.length, exceeding.status], [LIMIT, 413], `${name}, ${framing}`);
    assert.equal(
      Object.keys(fitting.echo.headers).filter((header) => header.includes("haptic")),
      [],
    );
  }
}

let logged = 0;

/** The response, and whether the request took the hop. */
async function observe(get, proxy, name: string, request) {
  const path = `/logged-${logged++}-`;
  const response = await get(name + path, request);
  return { ...response, tookHop: JSON.parse(await proxy.logLine(path)).backend === "body_limit" };
}

async function assertUncountedCall(get, proxy, name: string): Promise<void> {
  const call = { ...FRAMINGS["HTTP/2"], headers: GRPC, body: "b".repeat(3 * LIMIT) };
  const { echo, tookHop } = await observe(get, proxy, name, call);
  assert.equal([echo?.body.length, echo?.httpVersion, tookHop], [3 * LIMIT, "2.0", false], name);
}

const ownRules = {
  "frontend-filters-900-body-limit": "http-request deny if { path /denied }",
  "frontend-switching-950-own": "use_backend %[var(txn.backend_name)] if { req.hdr(x-switch) -m found }",
};
const installation = { libraries: ["nginx-ingress", "haproxy-ingress"], snippets: ownRules };

trafficSuite(
  "body size limits",
  (version) => withEdge({ version, ...installation }).put(...pods, ...objects),
  (test) => {
    test("ingress-nginx's limit also counts a body that a late use_backend rule would take", (context) =>
      assertLimited(clientOf(context, "Ingress"), "nginx", { "x-switch": "1" }));

    onBothApis(test)("an annotation limits a body of unknown length", async (get) => {
      for (const name of ["limited", "in-lua", "pages", "rpc"]) await assertLimited(get, name);
    });

    test("a policy limits it too, and the lowest of several limits applies", async (context) => {
      for (const name of ["filter", "target"]) await assertLimited(clientOf(context, "HTTPRoute"), name);
    });

    test("the annotations of other controllers limit it too", async (context) => {
      for (const name of ["haproxy-ingress", "nginx", "nginx-grpc"]) {
        await assertLimited(clientOf(context, "Ingress"), name);
      }
    });

    onBothApis(test)("a request with a Content-Length or without a body takes no hop", async (get, { proxy }) => {
      const withLength = { method: "POST", headers: { "content-length": "5" }, body: "order" };
      for (const request of [
        {},
        { http2: true },
        { http2: true, method: "POST" },
        withLength,
        { ...withLength, http2: true },
      ]) {
        for (const name of ["limited", "in-lua"]) {
          const { outcome, tookHop } = await observe(get, proxy, name, request);
          assert.equal([outcome, tookHop], ["web", false], `${name}, ${JSON.stringify(request)}`);
        }
      }
      assert.ok((await observe(get, proxy, "limited", { ...FRAMINGS["HTTP/1.1"], body: "order" })).tookHop);
    });

    onBothApis(test)("a gRPC call to an HTTP/2 pod is not counted", (get, { proxy }) =>
      assertUncountedCall(get, proxy, "rpc"),
    );

    test("nor is one on a GRPCRoute, to a TLS backend or behind a relay", async (context) => {
      const get = clientOf(context, "HTTPRoute");
      for (const name of ["calls", "secure", "named", "deadline"]) await assertUncountedCall(get, context.proxy, name);
      for (const name of ["secure", "named", "deadline"]) await assertLimited(get, name);
    });

    test("ingress-nginx's limit counts a gRPC call unless the Ingress declares the protocol", async (context) => {
      const get = clientOf(context, "Ingress");
      await assertUncountedCall(get, context.proxy, "nginx-grpc");
      const { headers } = await get("nginx-undeclared", {
        ...FRAMINGS["HTTP/2"],
        headers: GRPC,
        body: "b".repeat(LIMIT + 1),
      });
      assert.match(headers["grpc-message"], "413");
    });

    onBothApis(test)("a counted gRPC-Web call to a Service without pods gets UNAVAILABLE", async (get, { proxy }) => {
      const call = { ...FRAMINGS["HTTP/2"], headers: { "content-type": "application/grpc-web" }, body: "call" };
      const { status, headers, body, tookHop } = await observe(get, proxy, "idle", call);
      assert.equal([status, headers["grpc-status"], body, tookHop], [200, "14", "", true]);
    });

    test("only HTTP/2 with one gRPC type is exempt, on every kind of route to HTTP/2 pods", async (context) => {
      const calls = ["application/grpc", "application/grpc+proto", "application/grpc; charset=utf-8"];
      const others = ["application/grpcx", "application/grpc-web", "application/grpc, text/plain"];
      const repeated = [calls.slice(0, 2), ["text/plain", calls[0]], [calls[0], "text/plain"]];
      for (const [api, name] of [
        ["Ingress", "rpc"],
        ["Ingress", "nginx-grpc"],
        ["HTTPRoute", "rpc"],
        ["HTTPRoute", "calls"],
      ]) {
        for (const framing of ["HTTP/1.1", "HTTP/2"]) {
          for (const type of [...calls, ...others, ...repeated]) {
            const request = FRAMINGS[framing];
            const headers = { ...request.headers, "content-type": type };
            const response = await clientOf(context, api)(name, { ...request, headers, body: "b".repeat(LIMIT + 1) });
            const result = response.echo?.body.length ?? response.headers["grpc-status"] ?? response.status;
            const refusal = type === "application/grpc-web" ? "8" : 413;
            const isExempt = framing === "HTTP/2" && calls.includes(type);
            assert.is(result, isExempt ? LIMIT + 1 : refusal, `${api} ${name}, ${framing}, ${type}`);
          }
        }
      }
    });

    onBothApis(test)("a header alone exempts no body", async (get) => {
      const body = "b".repeat(LIMIT + 1);
      const chunked = (headers) => ({ method: "POST", headers: { "transfer-encoding": "chunked", ...headers }, body });
      const attempts = [
        ["limited", chunked(GRPC)],
        ["limited", { method: "POST", http2: true, headers: GRPC, body }],
        ["rpc", chunked({ "content-type": "application/grpc-web" })],
        // The WebSocket server of `web` would refuse this upgrade, sometimes before the body has arrived.
        ["reader", chunked({ connection: "upgrade", upgrade: "other" })],
        ["limited", chunked({ "x-haptic-limit": String(2 * LIMIT) })],
      ];
      for (const [name, request] of attempts) {
        const { status, headers } = await get(name, request);
        assert.match(headers["grpc-message"] ?? String(status), "413", JSON.stringify(request.headers));
      }
    });

    onBothApis(test)("a WebSocket carries more than the limit", async (_, { proxy, rendered, api }) => {
      const port = api === "Ingress" ? 8080 : podPort(rendered);
      const socket = new WebSocket(`ws://${proxy.address}:${port}/socket`, { headers: { host: "limited.test" } });
      await once(socket, "open");
      socket.send("b".repeat(3 * LIMIT));
      const [echoed] = await once(socket, "message");
      socket.terminate();
      assert.is(echoed.length, 3 * LIMIT);
    });

    test("a WebSocket over HTTP/2 takes no hop", async ({ proxy }) => {
      const session = connect(`http://${proxy.address}:8080`);
      await once(session, "remoteSettings");
      const stream = session.request({
        ":method": "CONNECT",
        ":protocol": "websocket",
        ":authority": "limited.test",
        ":scheme": "http",
        ":path": "/socket",
        "sec-websocket-version": "13",
        "user-agent": "over-http2",
      });
      const [headers] = await once(stream, "response");
      session.destroy();
      const { backend } = JSON.parse(await proxy.logLine("over-http2"));
      assert.equal([headers[":status"], backend], [200, "default_web_80"]);
    });

    test("a two-way stream gets each answer before it sends more, and then the trailers", async ({ proxy }) => {
      const session = connect(`http://${proxy.address}:8080`);
      const stream = session.request({ ":method": "POST", ":authority": "dialog.test", te: "trailers" });
      const signal = AbortSignal.timeout(scaled(5_000));
      try {
        for (const part of ["one", "two", "three"]) {
          stream.write(part);
          assert.is(String(await once(stream, "data", { signal })), part);
        }
        const [trailers] = await once(stream.end(), "trailers", { signal });
        assert.is(trailers["x-result"], "done");
      } finally {
        session.destroy();
      }
    });

    test("a mirror gets no body that exceeds the limit", async (context) => {
      const send = (path: string, size: number) =>
        clientOf(context, "Ingress")(`small/${path}`, { ...FRAMINGS["HTTP/1.1"], body: "b".repeat(size) });
      assert.equal([(await send("large", 1025)).status, (await send("fits", 1024)).status], [413, 200]);
      await until("the mirror has a copy", () => mirror.requests.some(({ url }) => url === "/fits"));
      assert.not(mirror.requests.some(({ url }) => url === "/large"));
    });
  },
);

const defaulted = [
  site("plain"),
  site("rpc", {}, "rpc.test/", "rpc"),
  site("unlimited", { "max-request-body-size": "0" }),
  route("calls", ruleTo("rpc"), { hostnames: ["calls.test"] }, "GRPCRoute"),
  ingressSite("own-backend", native({})),
];
const snippets = {
  "ingress-route-900-own": `{% if route.host == "own-backend.test" %}{% route["backend"] = "own" %}{% end %}`,
  "backends-900-own": `{% import "util-backend" for Backend %}
    {% server := map[string]any{"name": "a", "address": "${rpc.address}", "port": ${rpc.port}, "extra": "proto h2"} %}
    {{ Backend("own", []any{server}, map[string]any{}) }}`,
};

trafficSuite(
  "a default body size limit",
  (version) => withEdge({ version, snippets, extraContext: { routeDefaults: limit } }).put(...pods, ...defaulted),
  (test) => {
    onBothApis(test)("routeDefaults limits a body of unknown length", (get) => assertLimited(get, "plain"));

    onBothApis(test)("a route can lift the default", async (get, { proxy }) => {
      const upload = { ...FRAMINGS["HTTP/1.1"], body: "b".repeat(3 * LIMIT) };
      const { echo, tookHop } = await observe(get, proxy, "unlimited", upload);
      assert.equal([echo.body.length, tookHop], [3 * LIMIT, false]);
    });

    test("the default counts no gRPC call to an HTTP/2 pod, also in an operator's backend", async (context) => {
      const { proxy } = context;
      for (const name of ["rpc", "own-backend"]) await assertUncountedCall(clientOf(context, "Ingress"), proxy, name);
      for (const name of ["rpc", "calls"]) await assertUncountedCall(clientOf(context, "HTTPRoute"), proxy, name);
    });

    test("on a GRPCRoute, it counts a request that is no gRPC call", (context) =>
      assertLimited(clientOf(context, "HTTPRoute"), "calls"));
  },
);
