// runner: tier ci
/** The chart's telemetry sidecar. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const on = { enabled: true };
const monitored = { monitoring: { podMonitor: on, grafanaDashboard: on }, networkPolicy: on };
const sidecarOf = ({ pod }) => pod("haproxy").initContainers.find(({ name }) => name === "telemetry");

test("by default the chart renders no telemetry sidecar and no per-route metrics", async () => {
  const chart = await renderSlimChart({ ...monitored, config: { create: false } });
  assert.equal(sidecarOf(chart), undefined);
  assert.doesNotMatch(JSON.stringify([chart.all("ConfigMap"), chart.all("PodMonitor")]), /haptic_route|route-metrics/);
});

test("haproxy.telemetry.enabled adds the sidecar, its PodMonitor endpoint and the dashboard panels", async () => {
  const chart = await renderSlimChart({ ...monitored, haproxy: { telemetry: { enabled: true, port: 6000 } } });
  const { get } = chart;
  assert.partialDeepStrictEqual(sidecarOf(chart), {
    restartPolicy: "Always",
    args: ["telemetry", "--port=6000", "--metrics-port=5559", "--max-routes=2000"],
  });
  const { extraContext } = get("HAProxyTemplateConfig").spec.templatingSettings;
  assert.deepEqual(extraContext.telemetry, { enabled: true, port: 6000 });
  assert.partialDeepStrictEqual(get("PodMonitor", "haptic-haproxy").spec.podMetricsEndpoints, [
    { port: "route-metrics" },
  ]);
  assert.partialDeepStrictEqual(get("NetworkPolicy", "haptic-haproxy").spec.ingress[1].ports, [{ port: 5559 }]);
  assert.match(get("ConfigMap", "haptic-dashboard").data["edge-haptic.json"], /haptic_route_requests_total\{namespace/);
});

test("the telemetry sidecar gets the OTLP endpoint and cluster name as arguments", async () => {
  const tracing = { enabled: true, otlp: { endpoint: "http://collector:4318", clusterName: "eu: 1" } };
  const controller = { config: { templatingSettings: { extraContext: { tracing } } } };
  const { args, env } = sidecarOf(await renderSlimChart({ haproxy: { telemetry: on }, controller }));
  assert.partialDeepStrictEqual(env, [{ name: "HAPTIC_POD_NAME" }, { name: "HAPTIC_POD_NAMESPACE" }]);
  assert.deepEqual(args.slice(4), [
    "--cluster-name=eu: 1",
    "--otlp-endpoint=http://collector:4318",
    "--service-name=haptic",
  ]);
});

test("the chart rejects the recording rules for ingress-nginx without the sidecar", () =>
  assert.rejects(renderSlimChart({ monitoring: { ingressNginxRules: on } }), /Set haproxy.telemetry.enabled/));

test("the chart rejects a telemetry metricsPort that the HAProxy pod already uses", () =>
  assert.rejects(renderSlimChart({ haproxy: { telemetry: { enabled: true, metricsPort: 8404 } } }), /are both 8404/));

test.run();
