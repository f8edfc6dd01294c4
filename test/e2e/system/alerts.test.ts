// runner: tier full
// runner: limit 300 s
/** Failing routes and expiring certificates reach metrics, alerts and Events, without the telemetry sidecar. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { Release } from "../../../src/toolkit/doctor/release.ts";
import { checkBackends, checkObjects } from "../../../src/toolkit/doctor/checks/reported.ts";
import { findProblems } from "../../../src/diagnosis/routes/index.ts";
import { issue, send, startBackend } from "../../libraries/harness/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { checkAlerts, promtool } from "./api-faults/alerts.ts";
import { site } from "./incidents/incident.ts";
import { podsOn } from "./incidents/responses.ts";
import { clusterObjects, endpoints, ingress, secret, service, WITH_TLS, workload } from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, promtool ? missingHaproxy("3.4") : "needs promtool on PATH, or apt-get");
const system = new System({ controller: { findProblems, metricsPort: 0, metricsHost: "127.0.0.1" } });
test.after(() => system.close());

const broken = await startBackend("broken", { handle: (_, response) => (response.statusCode = 500) });
const NAMESPACES = ["works", "errors", "empty", "fixed", "expired", "expiring", "resting", "gone"];
const ALERTS = "HAProxy(RouteFailing|CertificateExpir.*)";

/** The certificate is valid for 30 days. */
async function certificate(namespace: string, ageDays: number) {
  const { certificate: crt, key } = await issue([`${namespace}.test`], new Date(Date.now() - ageDays * 86_400_000));
  return secret(namespace, "tls", { "tls.crt": crt, "tls.key": key }, "kubernetes.io/tls");
}

const scrape = async ({ handle }): Promise<string> =>
  (await fetch(`http://127.0.0.1:${handle.metricsPort}/metrics`)).text();
const seriesOf = (metrics: string): string[] =>
  Array.from(
    metrics.matchAll(/^haptic_(?:failing_routes|expiring_certificates)\{(.*)\} (\d+)$/gm),
    ([, labels, value]) => `${labels.replaceAll(/\w+=|"/g, "")} ${value}`,
  ).sort();
const events = () => system.api.objects.list("v1", "Event").filter(({ reason }) => reason === "RouteFailing");
const request = (namespace: string, path = "/") =>
  Promise.all(
    [...system.pods, ...system.pods].map(({ address }) =>
      send(address, { host: `${namespace}.test`, port: 8080, path }),
    ),
  );

async function awaitSeries(expected: string[]): Promise<string> {
  return eventually("the leader's metrics", async () => {
    const metrics = await scrape(await system.leader());
    assert.equal(seriesOf(metrics), expected, seriesOf(metrics).join("\n"));
    return metrics;
  });
}

test("each failing route and each due certificate has a series on the leader, and raises its alert", async () => {
  await system.start([
    ...(await clusterObjects()),
    ...NAMESPACES.flatMap((namespace) => workload(namespace)),
    await certificate("works", 20),
    await certificate("expired", 32),
    await certificate("expiring", 28),
    ...["works", "expired", "expiring"].map((namespace) => site(namespace, {}, WITH_TLS)),
    site("errors"),
    podsOn("errors", broken),
    ingress("empty", "site", ["/a", "/b"]),
    endpoints("empty", undefined),
    site("fixed", { "fixed-response": "true", "fixed-response-code": "503" }),
    site("gone", {}, { service: "absent" }),
    site("resting"),
    service("resting", "canary"),
    endpoints("resting", undefined, "canary"),
    ingress("resting", "canary", ["/"], { canary: "true", "canary-weight": "0" }, { service: "canary" }),
  ]);
  await Promise.all([request("errors"), request("resting"), request("empty", "/a")]);
  const metrics = await awaitSeries([
    "Ingress,empty,site,NoEndpoints 2",
    "Ingress,errors,site,PodErrors 1",
    "Ingress,expired,site,CertificateExpired 1",
    "Ingress,fixed,site,ErrorResponse 1",
    "Ingress,gone,site,ServiceNotFound 1",
    "Secret,expired,tls,CertificateExpired 1",
    "Secret,expiring,tls,CertificateExpiring 1",
  ]);
  await checkAlerts(system.root, metrics, ALERTS, ["HAProxyCertificateExpired"], 4);
  const all = ["HAProxyCertificateExpired", "HAProxyCertificateExpiring", "HAProxyRouteFailing"];
  await checkAlerts(system.root, metrics, ALERTS, all, 5);
  const leader = await system.leader();
  assert.equal(seriesOf(await scrape([...system.replicas.values()].find((each) => each !== leader))), []);
});

test("each failing route gets one warning with its cause and fix, unless it has one already", async () => {
  await eventually("the Events are written", () => events().length >= 4);
  const lines = events().map(({ type, involvedObject: { kind, namespace } }) => `${type} ${kind} ${namespace}`);
  assert.equal(
    lines.sort(),
    ["empty", "errors", "expired", "fixed"].map((namespace) => `Warning Ingress ${namespace}`),
  );
  assert.match(
    events().find(({ metadata }) => metadata.namespace === "errors").message,
    /^The route errors.test\/ is failing. Service errors\/web: \d of \d recent requests got 500 .* Read the pods' logs/,
  );
});

test("doctor reports a Service without endpoints, but not that of a canary at rest", async () => {
  await eventually("both Services are published", () => {
    const { status } = system.api.objects.list("haproxy-haptic.org/v1alpha1", "HAProxyCfg")[0];
    assert.is(
      status.backendFindings?.filter(({ reason }) => reason === "NoEndpoints").length,
      2,
      JSON.stringify(status),
    );
    return true;
  });
  const release = new Release({ kube: system.client, namespace: "default" }, {}, AbortSignal.timeout(scaled(60_000)));
  const findings = await Array.fromAsync(checkBackends(release));
  assert.equal(
    findings.filter(({ code }) => code === "NoEndpoints").map(({ object }) => object),
    ["Service empty/web"],
  );
});

test("the series and alerts end after the repair, without a further Event", async () => {
  const written = events();
  system.put(await certificate("expired", 1), await certificate("expiring", 1), site("fixed"), site("gone"));
  system.put(endpoints("empty", "blue"), endpoints("errors", "blue"));
  await eventually("the route works", async () => (await request("errors")).every(({ status }) => status === 200));
  await eventually("the finding ends", async () => {
    await request("errors");
    return seriesOf(await scrape(await system.leader())).length === 0;
  });
  await checkAlerts(system.root, await awaitSeries([]), ALERTS, []);
  assert.equal(events(), written);
});

test("an application that is scaled to zero is reported once a request fails, or a pod is not ready", async () => {
  const withPod = (namespace: string, conditions: object) => ({
    ...endpoints(namespace, "blue"),
    endpoints: [{ addresses: ["127.0.0.1"], conditions }],
  });
  system.put(endpoints("works", undefined), withPod("gone", { ready: false, serving: false, terminating: true }));
  system.put(withPod("expiring", { ready: false }));
  await awaitSeries(["Ingress,expiring,site,NoEndpoints 1"]);
  const hasEvent = (namespace: string) => events().some(({ metadata }) => metadata.namespace === namespace);
  await eventually("the Event for the unready pod", () => hasEvent("expiring"));
  assert.equal(["works", "gone"].filter(hasEvent), []);

  assert.is((await send(system.pods[0].address, { host: "works.test", port: 8080 })).status, 503);
  await awaitSeries(["Ingress,expiring,site,NoEndpoints 1", "Ingress,works,site,NoEndpoints 1"]);
  await eventually("the Event for the failed request", () => hasEvent("works"));
});

test("an expired client CA raises the alert, and doctor names it", async () => {
  const { ca } = await issue(["old.test"], new Date(Date.now() - 4_000 * 86_400_000));
  system.put(secret("fixed", "clients", { "ca.crt": ca }), await certificate("fixed", 1));
  system.put(site("fixed", { "auth-tls-secret": "clients" }, WITH_TLS));
  const metrics = await eventually("the series", async () => {
    const text = await scrape(await system.leader());
    return /^haptic_expiring_tls_inputs\{.*"clients".*"CAExpired"\} 1$/m.test(text) && text;
  });
  await checkAlerts(system.root, metrics, "HAProxyCertificateExpir.*", ["HAProxyCertificateExpired"]);
  await eventually("doctor names the Secret", async () => {
    const release = new Release({ kube: system.client, namespace: "default" }, {}, AbortSignal.timeout(scaled(60_000)));
    const findings = await Array.fromAsync(checkObjects(release));
    return findings.some(({ cause }) => cause.includes("Secret fixed/clients: CAExpired"));
  });
});

test.run();
