// runner: tier full
/** The `haptic telemetry` process exports spans, which are decoded with the official OTLP schema from PyPI. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { findPython, providePython } from "../../parts/python.ts";
import { needing } from "../../support/skip.ts";
import { native } from "../annotations/fixtures.ts";
import { ingress, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { withEdge } from "../routes/site.ts";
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

const PORT = 15_563;
const [TRACE, PARENT] = ["ab".repeat(16), "cd".repeat(8)];
const [web, collector] = [await startBackend("web"), await startCollector()];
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
  assert.deepEqual(valuesOf(resource), { "service.name": "haptic", "k8s.cluster.name": "eu" });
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
    test("spans link the client's span to the pod's, and are flushed at exit", async ({ proxy }) => {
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
