// runner: tier full
// runner: needs haproxy, helm, kubernetes
/** The agent's metrics and `haptic doctor` for a release whose store, cache and WAF do not run. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { Release } from "../../../src/toolkit/doctor/release.ts";
import { diagnose } from "../../../src/toolkit/doctor/report.ts";
import { AGENT_METRICS_PORT } from "../../../src/toolkit/devcluster/workloads/haproxy-pods.ts";
import { createKubeClient, findConnection } from "../../../src/adapters/kube/index.ts";
import { send } from "../../libraries/harness/proxy.ts";
import { missingPrograms } from "../../parts/index.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { isolated } from "../harness/isolation.ts";
import { InstalledRelease } from "../harness/release.ts";

// The API server does not proxy to loopback addresses.
const network = await isolated(import.meta.filename);
const test = needing(base, network.missing ?? missingPrograms("helm", "kubectl", "kube-apiserver", "etcd"));
const installed = new InstalledRelease();
const address = `${network.prefix}.7.2`;
const target = (apiVersion, resource) => ({ apiVersion, resource, namespace: "edge" });
const PODS = target("v1", "pods");

/** The findings of these checks, as `SEVERITY CODE OBJECT`. */
async function findingsOf(checks, kube = installed.client) {
  const report = await diagnose(new Release({ kube, namespace: "edge" }, {}, AbortSignal.timeout(scaled(60_000))));
  const isSelected = ({ check }) => checks.includes(check);
  assert.deepEqual(report.incomplete.filter(isSelected), []);
  return report.findings
    .filter(isSelected)
    .map(({ severity, code, object }) => `${severity} ${code} ${object}`)
    .sort();
}

async function counts() {
  const text = await (await fetch(`http://${address}:${AGENT_METRICS_PORT}/metrics`)).text();
  const samples = text.matchAll(/^haptic_degraded_requests_total\{feature="(.*)",mode="(.*)"\} (\d+)$/gm);
  return Object.fromEntries([...samples].map(([, feature, mode, count]) => [`${feature} ${mode}`, Number(count)]));
}

function addIngress(name, annotations) {
  const backend = { service: { name: "web", port: { number: 80 } } };
  const prefixed = Object.entries(annotations).map(([key, value]) => [`haproxy-haptic.org/${key}`, value]);
  return installed.client.create(target("networking.k8s.io/v1", "ingresses"), {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name, annotations: Object.fromEntries(prefixed), labels: { "app.kubernetes.io/instance": "haptic" } },
    spec: {
      ingressClassName: "haptic",
      rules: [{ host: name, http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }],
    },
  });
}

const setReady = (name, status) =>
  installed.client.mergePatch(
    PODS,
    name,
    { status: { phase: "Running", conditions: [{ type: "Ready", status }] } },
    { subresource: "status" },
  );

async function addPod(workload, ordinal) {
  const json = await eventually(`${workload} exists`, () => installed.kubectl(`get statefulset ${workload} -o json`));
  const { metadata, spec } = JSON.parse(json).spec.template;
  const name = `${workload}-${ordinal}`;
  await installed.client.create(PODS, { apiVersion: "v1", kind: "Pod", metadata: { ...metadata, name }, spec });
  await setReady(name, "True");
}

test.before(async () => {
  const spoaHub = { policies: { open: { failOpen: true } } };
  await installed.start(`${network.prefix}.7`, {
    rateLimit: { shared: { enabled: true } },
    cache: { varnish: { enabled: true } },
    haproxy: { agent: { metricsPort: AGENT_METRICS_PORT } },
    controller: {
      templateLibraries: { spoaHub: { enabled: true } },
      config: { templatingSettings: { extraContext: { spoaHub } } },
    },
  });
  await installed.client.create(target("v1", "services"), {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "web" },
    spec: { ports: [{ port: 80 }] },
  });
  await addIngress("limited", { "rate-limit-requests": "100", "rate-limit-algorithm": "gcra" });
  await addIngress("cached", { "cache-enable": "true" });
  await addIngress("open", { "waf-policy": "open" });
  await addIngress("closed", { "waf-policy": "default" });
  await eventually(
    () => `the pod is ready:\n${installed.log.slice(-10).join("\n")}`,
    () => installed.kubectl("wait --for=condition=Ready pod/haproxy-1 --timeout=5s"),
    200_000,
  );
});
test.after(() => installed.close());

test("haptic doctor reports errors if Valkey and Varnish have no pods, even without traffic", async () => {
  assert.deepEqual(await findingsOf(["store", "cache", "degraded"]), [
    "error CacheUnavailable Service edge/haptic-cache",
    "error StoreUnavailable StatefulSet edge/haptic-valkey",
  ]);
  assert.deepEqual(Object.values(await counts()), [0, 0, 0, 0, 0]);
});

test("`haptic doctor` reports requests that arrived while Valkey, Varnish or the WAF was down", async () => {
  const hosts = { limited: 1, cached: 2, open: 3, closed: 4 };
  for (const [host, requests] of Object.entries(hosts)) {
    await eventually(`${host} is served`, async () => (await send(address, { host })).status !== 404);
    for (let i = 1; i < requests; i++) await send(address, { host });
  }
  assert.deepEqual(await counts(), {
    "rate-limit open": 1,
    "rate-limit closed": 0,
    "cache open": 2,
    "waf open": 3,
    "waf closed": 4,
  });
  assert.deepEqual(await findingsOf(["degraded"]), [
    "error WafFailingClosed Pod edge/haproxy-1",
    "warning CacheBypassed Pod edge/haproxy-1",
    "warning RateLimitsPerPod Pod edge/haproxy-1",
    "warning WafFailingOpen Pod edge/haproxy-1",
  ]);
});

test("haptic doctor warns about unready Valkey and Varnish pods by name, and not about ready ones", async () => {
  for (const ordinal of [0, 1, 2]) await addPod("haptic-valkey", ordinal);
  for (const ordinal of [0, 1]) await addPod("haptic-cache", ordinal);
  assert.deepEqual(await findingsOf(["store", "cache"]), []);
  for (const name of ["haptic-valkey-0", "haptic-cache-1"]) await setReady(name, "False");
  assert.deepEqual(await findingsOf(["store", "cache"]), [
    "warning CacheNotReady Pod edge/haptic-cache-1",
    "warning StoreCannotFailOver StatefulSet edge/haptic-valkey",
    "warning StoreNotReady Pod edge/haptic-valkey-0",
  ]);
});

test("`haptic doctor` warns that it needs pods/proxy access to detect Valkey, Varnish or WAF outages", async () => {
  const token = (await installed.kubectl("create token haptic")).trim();
  const kube = createKubeClient(await findConnection({ kubeconfig: installed.kubeconfigWith(token, "limited") }));
  const findings = await findingsOf(["degraded"], kube).finally(() => kube.close());
  assert.deepEqual(findings, ["warning DegradationUnknown Pod edge/haproxy-1"]);
});

test.run();
