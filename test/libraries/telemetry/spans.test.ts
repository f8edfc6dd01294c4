// runner: tier full
/** The `haptic telemetry` process exports spans, which are decoded with the official OTLP schema from PyPI. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { findPython, providePython } from "../../parts/python.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { cacheSuite, web as origin, hooks } from "../cache/fleet.ts";
import { native } from "../annotations/fixtures.ts";
import { rule } from "../gateway/objects.ts";
import { ingress, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { httpRoute, site, withEdge } from "../routes/site.ts";
import { startCollector } from "./collector.ts";
import { connectMetrics, spawnSidecar } from "./sidecar.ts";

const SCHEMA = { name: "opentelemetry-proto", version: "1.46.2" };
await providePython(SCHEMA, console.log);
const python = findPython(SCHEMA);
const DECODE = `
import sys
from google.protobuf.json_format import MessageToJson
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
print(MessageToJson(ExportTraceServiceRequest.FromString(sys.stdin.buffer.read())))`;

process.env.OTEL_RESOURCE_ATTRIBUTES = "team=a%20b";
process.env.HAPTIC_POD_NAME = "edge-1";

const PORT = 15_563;
const TRACE = "ab".repeat(16);
const PARENT = "cd".repeat(8);
const web = await startBackend("web");
const collector = await startCollector();
const extraContext = {
  accessLog: { enabled: false },
  telemetry: { enabled: true, port: PORT },
  tracing: { enabled: true, otlp: { endpoint: collector.endpoint } },
};
const objects = [
  workload(web),
  ingress("shop", { "shop.test/": "web" }),
  ingress("closed", { "closed.test/": "web" }, {}, native({ "allowlist-source-range": "10.0.0.0/8" })),
];

const hex = (base64 = "") => Buffer.from(base64, "base64").toString("hex");
const valuesOf = ({ attributes }) =>
  Object.fromEntries(attributes.map(({ key, value }) => [key, Object.values(value)[0]]));

function decode({ url, type, body }) {
  assert.deepEqual([url, type], ["/v1/traces", "application/x-protobuf"]);
  const [{ resource, scopeSpans }] = JSON.parse(execFileSync(python, ["-c", DECODE], { input: body })).resourceSpans;
  assert.deepEqual(valuesOf(resource), {
    "service.name": "haptic",
    "k8s.cluster.name": "eu",
    "k8s.pod.name": "edge-1",
    team: "a b",
  });
  return scopeSpans[0].spans.map((span) => ({
    ...span,
    trace: hex(span.traceId),
    id: hex(span.spanId),
    parent: hex(span.parentSpanId),
    attributes: valuesOf(span),
  }));
}

trafficSuite(
  "spans",
  (version) => withEdge({ version, extraContext }).put(...objects),
  (base) => {
    const test = needing(base, python ? undefined : "needs opentelemetry-proto from PyPI");
    test("the OpenTelemetry spans exported for a request belong to the trace in the client's traceparent header", async ({
      proxy,
    }) => {
      const child = spawnSidecar(PORT, `--otlp-endpoint=${collector.endpoint}`, "--cluster-name=eu");
      const metrics = await connectMetrics(PORT);
      const forwarded = async (headers) => {
        const { echo } = await proxy.request({ host: "shop.test", path: "/?secret", from: "127.0.0.9", headers });
        return echo.headers.traceparent.split("-");
      };
      const began = Date.now();
      const continued = await forwarded({ traceparent: `00-${TRACE}-${PARENT}-01` });
      const started = await forwarded({});
      assert.equal((await forwarded({ traceparent: `00-${TRACE}-${PARENT}-00` }))[3], "00");
      await proxy.request({ host: "closed.test" });
      await proxy.request({ host: "unknown.test", method: "PURGE" });
      await metrics.reaches(5, "haptic_route_requests_total");
      child.kill();
      assert.deepEqual(await once(child, "exit"), [0, null]);

      const spans = collector.requests.splice(0).flatMap(decode);
      assert.equal(continued[1], TRACE);
      for (const [[, trace, id, flags], parent] of [
        [continued, PARENT],
        [started, ""],
      ]) {
        const client = spans.find((span) => span.id === id);
        const server = spans.find((span) => span.id === client.parent);
        assert.equal(flags, "01");
        assert.partialDeepStrictEqual(client, {
          trace,
          kind: "SPAN_KIND_CLIENT",
          attributes: { "server.port": String(web.port), "haptic.service": "web" },
        });
        assert.partialDeepStrictEqual(server, {
          trace,
          parent,
          kind: "SPAN_KIND_SERVER",
          name: "GET shop.test ingress/default/shop",
          attributes: { "http.response.status_code": "200" },
        });
        assert.ok(Math.abs(server.startTimeUnixNano / 1e6 - began) < 600_000, "times are in the right unit");
      }
      assert.equal(spans.length, 6);
      assert.ok(spans.some(({ name }) => name === "HTTP"));
      assert.ok(spans.some(({ attributes }) => attributes["haptic.reason"] === "address_denied"));
      assert.doesNotMatch(JSON.stringify(spans), /127\.0\.0\.9|secret/);
    });
  },
);

const paged = { "custom-errors": "403,500,504", "default-backend": "pages", "timeout-server": "500ms" };
const cache = { "cache-enable": "true", "cache-ttl": "600" };
const relayed = { retry: { attempts: 1 }, timeouts: { request: "500ms" } };
const hops = [
  workload(await startBackend("pages")),
  site("plain", { "timeout-server": "500ms" }),
  site("abandoned", { "abort-on-close": "true" }),
  site("paged", paged),
  site("denied", { ...paged, "allowlist-source-range": "10.0.0.0/8" }),
  site("cached", cache),
  site("both", { ...paged, ...cache }),
  ingress("limited", { "limited.test/": "web" }, {}, { "nginx.ingress.kubernetes.io/proxy-body-size": "1m" }),
  httpRoute("relayed", "relayed.test", [rule("/", "web", relayed)]),
];
hooks.set("/hang", () => new Promise(() => {}));

cacheSuite("span outcomes", hops, { shards: 1, extraContext }, (base) => {
  const test = needing(base, python ? undefined : "needs opentelemetry-proto from PyPI");
  test("the OpenTelemetry span for HAProxy's request to a backend pod records that pod's address and HTTP status code", async ({
    get,
    proxies,
  }) => {
    const pod = `${origin.address}:${origin.port}`;
    const chunked = { method: "POST", body: "b", headers: { "transfer-encoding": "chunked" } };
    // The server span's status and error, then the client span's address, status and error.
    const cases = [
      ["plain/", `200 -, ${pod} 200 -`],
      ["plain/?status=404", `404 -, ${pod} 404 404`],
      ["plain/?x-haptic-pod=10.9.9.9|1|500|--", `200 -, ${pod} 200 -`],
      ["plain/hang", `504 504, ${pod} - timeout`],
      ["paged/", `200 -, ${pod} 200 -`],
      ["paged/?status=500", `500 500, ${pod} 500 500`],
      ["paged/hang", `504 504, ${pod} - timeout`],
      ["denied/", "403 -"],
      ["cached/", `200 -, ${pod} 200 -`],
      ["cached/", "200 -"],
      ["cached/?cache-control=private", `200 -, ${pod} 200 -`],
      ["cached/?cache-control=private", `200 -, ${pod} 200 -`],
      ["both/", `200 -, ${pod} 200 -`],
      ["both/", "200 -"],
      ["limited/", `200 -, ${pod} 200 -`, chunked],
      ["relayed/", `200 -, ${pod} 200 -`, { api: "HTTPRoute" }],
      ["plain/", `200 - PROPFIND, ${pod} 200 - PROPFIND`, { method: "PROPFIND" }],
    ];
    const child = spawnSidecar(PORT, `--otlp-endpoint=${collector.endpoint}`, "--cluster-name=eu");
    const metrics = await connectMetrics(PORT);
    const traceOf = (index) => String(index + 1).padStart(32, "0");
    for (const [index, [target, , options]] of cases.entries()) {
      const headers = { ...options?.headers, traceparent: `00-${traceOf(index)}-${PARENT}-ff` };
      const response = await get(target, { ...options, headers });
      assert.doesNotMatch(Object.keys(response.headers).join(), /x-haptic/, target);
    }
    assert.match(origin.requests.at(-1).headers.traceparent, /-03$/);

    // HAProxy 3.2 and 3.0 notice that a waiting client has left only with abort-on-close.
    const socket = connect(8080, proxies[0].address);
    socket.write(
      `GET /hang HTTP/1.1\r\nhost: abandoned.test\r\ntraceparent: 00-${traceOf(cases.length)}-${PARENT}-01\r\n\r\n`,
    );
    await until("the pod has the request", () => origin.requests.at(-1).url === "/hang");
    socket.resetAndDestroy();
    cases.push(["a client that gives up", `- client_closed, ${pod} - client_closed`]);
    await metrics.reaches(cases.length, "haptic_route_requests_total");
    child.kill();
    await once(child, "exit");

    const spans = collector.requests.splice(0).flatMap(decode);
    const summarize = ({ kind, attributes: values }) =>
      [
        kind === "SPAN_KIND_CLIENT" && `${values["server.address"]}:${values["server.port"]}`,
        values["http.response.status_code"] ?? "-",
        values["error.type"] ?? "-",
        values["http.request.method_original"],
      ]
        .filter(Boolean)
        .join(" ");
    const outcomeOf = (index) =>
      spans
        .filter(({ trace }) => trace === traceOf(index))
        .map(summarize)
        .join(", ");
    assert.deepEqual(
      cases.map(([target], index) => [target, outcomeOf(index)]),
      cases.map(([target, expected]) => [target, expected]),
    );
  });
});
