/** HAProxy continues or starts a W3C trace, without a sidecar. */
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { ingress, startBackend, explainedSuite, workload } from "../harness/index.ts";
import { withEdge } from "../routes/site.ts";

const objects = [workload(await startBackend("web")), ingress("shop", { "shop.test/": "web" })];
const TRACE = "ab".repeat(16);
const PARENT = "cd".repeat(8);
const VALID = `00-${TRACE}-${PARENT}-01`;

explainedSuite(
  "traceparent",
  (version) => withEdge({ version, extraContext: { tracing: { enabled: true, sampleRate: 0 } } }).put(...objects),
  (test) => {
    const received = async (proxy, traceparent, path = "/") =>
      (await proxy.request({ host: "shop.test", path, headers: { traceparent, tracestate: "a=b" } })).echo.headers;

    test("a valid traceparent is forwarded and logged", async ({ proxy }) => {
      for (const value of [VALID, `00-${TRACE}-${PARENT}-00`, `01-${TRACE}-${PARENT}-01-future`]) {
        const { traceparent, tracestate } = await received(proxy, value, "/valid");
        assert.equal([traceparent, tracestate], [value, "a=b"]);
      }
      assert.is(JSON.parse(await proxy.logLine("/valid")).trace_id, TRACE);
    });

    test("a request with an invalid or missing traceparent header is forwarded with a new trace ID", async ({
      proxy,
    }) => {
      const invalid = [
        [],
        "text",
        VALID.toUpperCase(),
        `${VALID}-more`,
        `ff-${TRACE}-${PARENT}-01`,
        `00-${"0".repeat(32)}-${PARENT}-01`,
        `00-${TRACE}-${"0".repeat(16)}-01`,
        [VALID, VALID],
      ];
      const traces = new Set([TRACE]);
      for (const value of invalid) {
        const { traceparent, tracestate } = await received(proxy, value);
        assert.match(traceparent, /^00-[\da-f]{32}-[\da-f]{16}-00$/);
        assert.is(tracestate, undefined);
        traces.add(traceparent.split("-")[1]);
      }
      assert.is(traces.size, invalid.length + 1);
    });
  },
);

plain("rendering fails if an OTLP tracing endpoint is set without haproxy.telemetry.enabled", async () => {
  const tracing = { enabled: true, sampleRate: 0.25, otlp: { endpoint: "http://collector:4318" } };
  const outcome = await withEdge({ extraContext: { tracing } }).render().catch(String);
  assert.match(outcome, /haproxy\.telemetry\.enabled/);
});

plain.run();
