// runner: tier full
// runner: alone
// runner: needs haproxy, helm3, kubernetes, valkey, argocd
// runner: limit 900 s
/** The real Argo CD with the Application and the health checks of the GitOps guide. */
import assert from "node:assert/strict";
import { cpSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test as base } from "uvu";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { documented, targetingPolicies } from "../../cluster/chart/gitops-guide.ts";
import { CONTROL_PLANE, missingPrograms } from "../../parts/programs.ts";
import { releaseSource } from "../../parts/release-source.ts";
import { timeoutFlag } from "../../parts/timeout-flag.ts";
import { eventually } from "../../support/poll.ts";
import { LAST_RELEASE } from "../../support/releases.ts";
import { needing } from "../../support/skip.ts";
import { isolated } from "../harness/isolation.ts";
import { ArgoCD } from "./argo-cd.ts";
import { POD_ADDRESS, ProcessCluster } from "./process-cluster.ts";

const network = await isolated(import.meta.filename);
const test = needing(base, network.missing ?? missingPrograms(...CONTROL_PLANE, "argocd", "helm3", "valkey-server"));
const cluster = new ProcessCluster();
const argo = new ArgoCD();
const sources = { released: join(cluster.folder, "released"), current: join(import.meta.dirname, "../../..") };

const group = "gateway.networking.k8s.io";
const resource = (kind, name, spec) => ({ apiVersion: `${group}/v1`, kind, metadata: { name }, spec });
const gateway = resource("Gateway", "edge", {
  gatewayClassName: "haptic",
  listeners: [{ name: "http", protocol: "HTTP", port: 80 }],
});
const redirect = { type: "RequestRedirect", requestRedirect: { hostname: "open.test", statusCode: 302 } };
const route = (name, parent = "edge") =>
  resource("HTTPRoute", name, {
    parentRefs: [{ name: parent }],
    rules: [{ matches: [{ path: { type: "PathPrefix", value: `/${name}` } }], filters: [redirect] }],
  });
const guard = (name, target, annotations) => ({
  apiVersion: "haproxy-haptic.org/v1alpha1",
  kind: "HAProxyRoutePolicy",
  metadata: { name, annotations },
  spec: { targetRefs: [{ group, kind: "HTTPRoute", name: target }], sourceAddress: { allow: ["192.0.2.0/24"] } },
});
const EARLY = targetingPolicies[0].metadata.annotations;

async function syncRelease(tag) {
  const application = structuredClone(documented("Application"));
  const { path, helm } = application.spec.source;
  helm.valuesObject.image.tag = tag;
  rmSync(join(argo.repository, path), { recursive: true, force: true });
  cpSync(join(sources[tag], path), join(argo.repository, path), { recursive: true, dereference: true });
  await argo.sync(application);
  await argo.expectHealth("haptic", "Healthy");
  assert.deepEqual(cluster.started.slice(-3).sort(), [`apply-crds ${tag}`, `preflight ${tag}`, `run ${tag}`]);
}

async function syncSite(...objects) {
  mkdirSync(join(argo.repository, "site"), { recursive: true });
  const documents = [gateway, ...objects].map((each) => `---\n${JSON.stringify(each)}\n`);
  writeFileSync(join(argo.repository, "site/site.yaml"), documents.join(""));
  const application = structuredClone(documented("Application"));
  application.metadata.name = application.spec.destination.namespace = "site";
  application.spec.source = { path: "site" };
  await argo.sync(application);
}

const readMetrics = async () => (await fetch("http://127.0.0.1:9090/metrics")).text();

let port;
async function statusOf(name) {
  const selector = `--selector=${group}/gateway-name=edge`;
  port ??= cluster.kubectl(["get", "services", "-A", selector, "-o", "jsonpath={.items[0].spec.ports[0].targetPort}"]);
  const response = await fetch(`http://${POD_ADDRESS}:${port}/${name}`, { redirect: "manual" });
  await response.text();
  return response.status;
}

test.before(async () => {
  cpSync(await releaseSource(LAST_RELEASE), sources.released, { recursive: true });
  symlinkSync(join(sources.current, "node_modules"), join(sources.released, "node_modules"));
  await cluster.start(sources);
  await argo.start(cluster);
});
test.after(() => cluster.close());

test("the Application installs the last release, which serves a route", async () => {
  await syncRelease("released");
  await syncSite(route("kibana"));
  await argo.expectHealth("site", "Healthy");
  assert.equal(await statusOf("kibana"), 302);
});

test("a commit upgrades the release, which then reports Deployed", async () => {
  const readUid = () =>
    cluster.kubectl(["get", "-n", "haptic-system", "htplcfg/haptic", "-o", "jsonpath={.metadata.uid}"]);
  const uid = readUid();
  await syncRelease("current");
  assert.equal(readUid(), uid, "the configuration owns other objects, so it must not be recreated");
  cluster.kubectl(["wait", "-n", "haptic-system", "htplcfg/haptic", "--for=condition=Deployed", timeoutFlag(30)]);
  assert.equal(await statusOf("kibana"), 302);
});

test("a guard with a misspelled target is Degraded until it is corrected", async () => {
  await syncSite(route("kibana"), guard("office", "kibanna"));
  assert.deepEqual(await argo.expectHealth("site", "Degraded"), [
    "HAProxyRoutePolicy office: The HTTPRoute kibanna does not exist",
  ]);
  assert.equal(await statusOf("kibana"), 302);
  assert.match(
    await readMetrics(),
    /^haptic_false_conditions\{kind="HAProxyRoutePolicy",type="Accepted",reason="TargetNotFound"\} 1$/m,
  );
  await syncSite(route("kibana"), guard("office", "kibana"));
  await argo.expectHealth("site", "Healthy");
  assert.equal(await statusOf("kibana"), 403);
  await eventually("the alert's metric is gone", async () => !(await readMetrics()).includes("TargetNotFound"));
});

test("with its guard in an earlier sync wave, a route is never open while both are created and deleted", async () => {
  const seen = new Set();
  const requestUntil = (status) =>
    eventually(
      `the route answers ${status}`,
      async () => {
        const answer = await statusOf("admin");
        seen.add(answer);
        return answer === status;
      },
      120_000,
      10,
    );
  await Promise.all([syncSite(route("admin"), guard("admin-office", "admin", EARLY)), requestUntil(403)]);
  await Promise.all([syncSite(), requestUntil(404)]);
  assert.deepEqual(seen, new Set([404, 403]));
});

test("the release is Degraded while no pod takes changes, and Healthy after the repair", async () => {
  await cluster.reissueAgentCertificate(await createAuthority("another", new Date()));
  await syncSite(route("shop"));
  assert.match(
    (await argo.expectHealth("haptic", "Degraded")).join(),
    /^HAProxyTemplateConfig haptic: Changes do not reach haptic-system\/haproxy-1/,
  );
  assert.equal(await statusOf("shop"), 404);
  await cluster.reissueAgentCertificate(cluster.authority);
  for (const name of ["haptic", "site"]) await argo.expectHealth(name, "Healthy");
  assert.equal(await statusOf("shop"), 302);
});

test("an early guard does not block the sync that attaches its route to a Gateway", async () => {
  await syncSite(route("moved", "elsewhere"));
  await syncSite(route("moved"), guard("moved-office", "moved", EARLY));
  await argo.expectHealth("site", "Healthy");
  assert.equal(await statusOf("moved"), 403);
});

test.run();
