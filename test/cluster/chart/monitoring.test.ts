// runner: tier ci
/** The chart's alerts and dashboard, evaluated by promtool. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import { native } from "../../libraries/annotations/fixtures.ts";
import { certificates, gateway, listener, podPort } from "../../libraries/gateway/objects.ts";
import { ingress } from "../../libraries/harness/index.ts";
import { serve } from "../../libraries/harness/proxy.ts";
import { Crowd, held, sites } from "../../libraries/overload/crowd.ts";
import { site, withEdge } from "../../libraries/routes/site.ts";
import { missingPrograms } from "../../parts/index.ts";
import { providePromtool } from "../../parts/promtool.ts";
import { untilEqual } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions } from "../../support/tier.ts";
import { chart, renderSlimChart } from "./render.ts";

const program = await providePromtool();
const test = needing(base, program ? missingPrograms("helm") : "needs promtool on PATH, or apt-get");

/** Values of a healthy release, by `pod metric`. controller-b is the follower. */
const HEALTHY = {
  "controller-a haptic_leader_election_is_leader": 1,
  "controller-b haptic_leader_election_is_leader": 0,
  "controller-a haptic_haproxy_fleet_size": 2,
  "controller-b haptic_haproxy_fleet_size": 0,
  "controller-a haptic_haproxy_fleet_converged": 2,
  "controller-b haptic_haproxy_fleet_converged": 0,
  "controller-a haptic_reconciliation_errors_total": 3,
  "controller-a haptic_webhook_cert_expiry_timestamp_seconds": 30 * 86_400,
  'controller-a haptic_faults ,reason="IngressClassNotFound"': 2,
  'controller-a haptic_client_list_stale_seconds ,list="bans"': 0,
  "haproxy-a haptic_agent_ready": 1,
  "haproxy-a haptic_agent_rollbacks_total": 1,
  "haproxy-a haptic_agent_reload_pending": 0,
  "haproxy-a haptic_agent_reload_interval_seconds": 600,
  "haproxy-a haptic_transport_certificate_expiry_timestamp_seconds": 30 * 86_400,
  "haproxy-a haproxy_frontend_current_sessions": 10,
  "haproxy-a haproxy_frontend_limit_sessions": 100,
  "haproxy-a haproxy_process_dropped_logs_total": 7,
};
const RISING = "0+1x30";
const degraded = (feature, mode, values = RISING) => ({
  [`haproxy-a haptic_degraded_requests_total ,feature="${feature}",mode="${mode}"`]: values,
});
const FAULTS = {
  HAProxyControllerNoLeader: { "controller-a haptic_leader_election_is_leader": 0 },
  HAProxyControllerMultipleLeaders: { "controller-b haptic_leader_election_is_leader": 1 },
  HAProxyControllerNoHAProxyPods: { "controller-a haptic_haproxy_fleet_size": 0 },
  HAProxyFleetDiverged: { "controller-a haptic_haproxy_fleet_converged": 1 },
  HAProxyControllerDeploymentFailures: { "controller-a haptic_deployment_consecutive_failures": 4 },
  HAProxyControllerReconciliationErrors: { "controller-a haptic_reconciliation_errors_total": RISING },
  HAProxyControllerWatchStale: { 'controller-a haptic_watch_stale ,type="services"': 1 },
  HAProxyControllerKindMissing: { 'controller-a haptic_watch_kind_missing ,type="referenceGrants"': 1 },
  HAProxyControllerDeploymentsPaused: { "controller-a haptic_deployments_paused": 1 },
  HAProxyControllerConfigNotLoaded: { "controller-a haptic_config_load_failed": 1 },
  HAProxyControllerConfigPinned: { "controller-a haptic_config_pinned": 1 },
  HAProxyRetainedConfigurationActive: { "controller-a haptic_retained_config_active": 1 },
  HAProxyControllerPublishingLag: { "controller-a haptic_publish_lag_seconds": 90 },
  HAProxyAgentNotReady: { "haproxy-a haptic_agent_ready": 0 },
  HAProxyAgentApplyRejected: { "haproxy-a haptic_agent_rollbacks_total": RISING },
  HAProxyAgentInvariantViolated: { "haproxy-a haptic_agent_invariant_violations_total": 1 },
  HAProxyAgentReloadsDelayed: { "haproxy-a haptic_agent_reload_pending": 1 },
  HAProxyAgentCertificateExpiring: { "haproxy-a haptic_transport_certificate_expiry_timestamp_seconds": 86_400 },
  HAProxyWebhookCertificateExpiring: { "controller-b haptic_webhook_cert_expiry_timestamp_seconds": 86_400 },
  HAProxyControllerObjectUnreadable: { 'controller-a haptic_faults ,reason="ObjectUnreadable"': 1 },
  HAProxyControllerMemoryLow: { 'controller-b haptic_faults ,reason="MemoryLow"': 1 },
  HAProxyClassDeleted: { 'controller-a haptic_faults ,reason="IngressClassDeleted"': 3 },
  HAProxyGatewayParametersInvalid: { 'controller-a haptic_faults ,reason="InvalidParameters"': 1 },
  HAProxyGatewayNotProgrammed: {
    'controller-a haptic_false_conditions ,kind="Gateway",type="Programmed",reason="Invalid"': 1,
  },
  HAProxyPolicyNotInEffect: {
    'controller-a haptic_false_conditions ,kind="HAProxyRoutePolicy",type="Accepted",reason="TargetNotFound"': 1,
  },
  HAProxyRouteFailing: { 'controller-a haptic_failing_routes ,resource_name="web",reason="PodErrors"': 1 },
  HAProxyClientListStale: { 'controller-a haptic_client_list_stale_seconds ,list="bans"': "60+60x30" },
  HAProxyClientListUnavailable: { 'controller-a haptic_faults ,reason="ClientListUnavailable"': 1 },
  HAProxyCertificateExpiring: { 'controller-a haptic_expiring_certificates ,reason="CertificateExpiring"': 1 },
  HAProxyCertificateExpired: { 'controller-a haptic_expiring_tls_inputs ,reason="RevocationListMissing"': 1 },
  HAProxyConnectionsNearLimit: { "haproxy-a haproxy_frontend_current_sessions": 90 },
  HAProxyRequestsNearLimit: {
    "haproxy-a haproxy_backend_current_sessions": 90,
    'haproxy-a haproxy_backend_limit_sessions ,proxy="haptic-requests"': 100,
  },
  HAProxyLogLinesLost: { "haproxy-a haproxy_process_dropped_logs_total": "0x20 304x10" },
  HAProxyRateLimitsPerPod: degraded("rate-limit", "open"),
  HAProxyCacheBypassed: degraded("cache", "open"),
  HAProxyWAFFailingOpen: degraded("waf", "open", "0x22 1x8"),
  HAProxyFailingClosed: degraded("waf", "closed"),
};

const seriesOf = (release, values) =>
  Object.entries(values).map(([key, value]) => {
    const [pod, metric, labels = ""] = key.split(" ");
    return {
      series: `${metric}{namespace="edge",pod="${release}-${pod}"${labels}}`,
      values: typeof value === "string" ? value : `${value}+0x30`,
    };
  });

const scenario = (fault, alerts) => ({
  interval: "1m",
  input_series: [...seriesOf("haptic", { ...HEALTHY, ...fault }), ...seriesOf("other", HEALTHY)],
  promql_expr_test: [
    {
      expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
      eval_time: "25m",
      exp_samples: alerts.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
    },
  ],
});

function promtool(groups, tests) {
  const folder = mkdtempSync(join(tmpdir(), "haptic-promtool-"));
  writeFileSync(join(folder, "rules.json"), JSON.stringify({ groups }));
  writeFileSync(join(folder, "tests.json"), JSON.stringify({ rule_files: ["rules.json"], tests }));
  const { status, output } = spawnSync(program, ["test", "rules", "tests.json"], { cwd: folder });
  rmSync(folder, { recursive: true });
  assert.equal(status, 0, output.join(""));
}

let get;
test.before(async () => {
  const on = { enabled: true };
  ({ get } = await renderSlimChart({
    config: { create: false },
    monitoring: { prometheusRule: on, grafanaDashboard: on, serviceMonitor: on },
  }));
});

test("no Prometheus alert fires on healthy metrics, and each simulated fault fires only its own alert", () => {
  const { groups } = get("PrometheusRule").spec;
  assert.deepEqual(
    groups[0].rules.map(({ alert }) => alert),
    Object.keys(FAULTS),
  );
  promtool(groups, [scenario({}, []), ...Object.entries(FAULTS).map(([name, fault]) => scenario(fault, [name]))]);
});

test("a brief failover of the rate limit store fires no Prometheus alert", () => {
  const failovers = [17, 18, 19, 20, 21].map((minute) => degraded("rate-limit", "open", `0x${minute} 500x10`));
  promtool(
    get("PrometheusRule").spec.groups,
    failovers.map((fault) => scenario(fault, [])),
  );
});

test("every HAPTIC metric that the Grafana dashboard or a Prometheus alert queries is listed in the metrics reference", () => {
  const { panels } = JSON.parse(get("ConfigMap", "haptic-dashboard").data["edge-haptic.json"]);
  const rules = panels
    .flatMap(({ targets }) => targets)
    .map(({ expr }, i) => ({ record: `query${i}`, expr: expr.replaceAll("$__rate_interval", "5m") }));
  promtool([{ name: "dashboard", rules }], [scenario({}, [])]);
  const page = readFileSync(join(chart, "../../docs/reference/metrics.md"), "utf8");
  for (const name of JSON.stringify([rules, get("PrometheusRule")]).match(/haptic_\w+/g)) {
    assert.ok(page.includes(`\`${name.replace(/_bucket$/, "")}\``), name);
  }
});

/** The metrics of a real HAProxy with 100 counted uploads, on both APIs and through hops and TLS relays. */
async function scrapeDuringUploads() {
  const limit = { "max-request-body-size": "1m" };
  const rendered = await withEdge({ version: haproxyVersions[0], extraContext: { maxconn: 1000 } })
    .put(
      ...sites(1),
      site("counted", limit, undefined, "hanging0"),
      site("pages", { ...limit, "custom-errors": "404", "default-backend": "web" }, undefined, "hanging0"),
      ingress("through", { "through.test/": "web" }, {}, native({ "ssl-passthrough": true })),
      gateway("edge", [
        listener("http", "HTTP", 80),
        listener("https", "HTTPS", 443, { hostname: "*.test", tls: certificates("default-certificate") }),
        listener("tls", "TLS", 443, { hostname: "through.example", tls: { mode: "Passthrough" } }),
      ]),
    )
    .render();
  const proxy = await serve(rendered);
  const crowd = new Crowd(proxy);
  try {
    const ports = [{ port: 8080 }, { port: podPort(rendered) }, {}, { tlsPort: podPort(rendered, 443) }];
    for (const host of ["counted.test", "pages.test"]) {
      const count = host === "pages.test" ? 20 : 80;
      await crowd.add(count, (i) => ({ host, ...ports[i % 4], uploads: true, isChunked: true }), 20);
    }
    await untilEqual(() => held.size, 100);
    return (await proxy.request({ port: 8404, path: "/metrics" })).body;
  } finally {
    await crowd.leave().finally(() => proxy.close());
  }
}

test("the alerts and the panel count each client once, and a counted upload as three requests", async () => {
  const metrics = (await scrapeDuringUploads()).matchAll(
    /^(haproxy_\w+end_(?:current|limit)_sessions)\{(.*)\} (\d+)$/gm,
  );
  const values = Object.fromEntries(
    [...metrics].map(([, name, labels, value]) => [`haproxy-a ${name} ,${labels}`, value]),
  );
  const { panels } = JSON.parse(get("ConfigMap", "haptic-dashboard").data["edge-haptic.json"]);
  const { rules } = get("PrometheusRule").spec.groups[0];
  const queryOf = (name) => rules.find(({ alert }) => alert === name).expr.replace(/ > 0.8$/, "");
  const connections = [
    queryOf("HAProxyConnectionsNearLimit"),
    ...panels.find(({ title }) => title.startsWith("Connections")).targets.map(({ expr }) => expr),
  ];
  const input = seriesOf("haptic", { ...values, "haproxy-a haptic_agent_old_workers_connections": "100" });
  const labels = '{pod="haptic-haproxy-a"}';
  const check = (expr, count) => ({ expr, eval_time: "0m", exp_samples: [{ labels, value: count / 1000 }] });
  const checks = [...connections.map((expr) => check(expr, 100)), check(queryOf("HAProxyRequestsNearLimit"), 300)];
  promtool([], [{ interval: "1m", input_series: input, promql_expr_test: checks }]);
});

test("the agents' metrics Service has a numeric targetPort, not a named one", () => {
  assert.partialDeepStrictEqual(get("Service", "haptic-haproxy-metrics").spec.ports, [
    { name: "agent-metrics", targetPort: 5557 },
  ]);
});

test.run();
