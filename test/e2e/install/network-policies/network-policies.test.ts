/** The chart's NetworkPolicies on a real node, where an engine enforces them from before the installation. */
// runner: needs valkey, policy-engine
// runner: limit 1800 s
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import { parseAllDocuments } from "yaml";
import { crdFiles } from "../../../conformance/cluster.ts";
import { servicesImage } from "../../../parts/images.ts";
import { enforcePolicies, missingPolicyEngine, policyEngineImage } from "../../../parts/policy-engine/index.ts";
import { provideNode } from "../../../parts/real-node.ts";
import { timeoutFlag } from "../../../parts/timeout-flag.ts";
import { needing } from "../../../support/skip.ts";
import { Features, settles } from "../lifecycle/features.ts";
import { chart, HOST, NAMESPACE, Release } from "../release.ts";
import { containerPeer, controlPlanePeer, createPeer } from "./peers.ts";

const WEBHOOK_PORT = 9443;
/** The ports of each component, by their purpose. */
const PORTS = {
  controller: { webhook: [WEBHOOK_PORT], health: [8080], metrics: [9090] },
  loadbalancer: { traffic: [8080, 8443], agent: [5555], metrics: [8404, 5557, 5559, 5561], cacheOrigin: [8090] },
  cache: { cache: [6081] },
  "rate-limit-store": { store: [6379, 26379] },
};

const test = needing(base, (await provideNode())?.reason ?? missingPolicyEngine());
const folder = mkdtempSync(join(tmpdir(), "haptic-policies-"));
const release = new Release();
const features = new Features(release);
const peers = {};
let node;
/** Each port of each pod of the release. */
let targets;

const targetsFor = (purpose) => targets.filter((target) => target.purpose === purpose);
const allWithOutcome = (some, outcome) => Object.fromEntries(some.map(({ name }) => [name, outcome]));

async function createRoutes() {
  const names = new Set(["cached", "scarce", "intranet", "provider", "local"]);
  const items = parseAllDocuments(readFileSync(join(import.meta.dirname, "../lifecycle/routes.yaml"), "utf8"))
    .map((document) => document.toJS())
    .filter(({ metadata }) => names.has(metadata.name));
  await node.kubectl("create", ...crdFiles().map((file) => `--filename=${file}`));
  await node.kubectl("wait", "--for=condition=Established", "crd", "--all", timeoutFlag(30));
  await node.exec(["kubectl", "create", "--filename=-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
}

async function createPeers() {
  for (const namespace of ["clients", "monitoring"]) {
    await node.kubectl("create", "namespace", namespace);
    peers[namespace] = await createPeer(node, { namespace, name: "peer" });
  }
  peers.stranger = await createPeer(node, { namespace: NAMESPACE, name: "stranger" });
  for (const [name, container] of Object.entries({ controller: "controller", loadbalancer: "agent" })) {
    const [pod] = await release.podsOf(name);
    const labels = JSON.parse(await release.get(`pod/${pod}`, "{.metadata.labels}"));
    peers[name] = { ...containerPeer(node, NAMESPACE, pod, container), pod };
    peers[`${name}Copy`] = await createPeer(node, { namespace: "default", name, labels });
  }
}

async function listTargets() {
  const { items } = JSON.parse(await release.kubectl("get", "pods", "--output=json"));
  const gatewayPort = await release.kubectl(
    "get",
    "services",
    "--selector=gateway.networking.k8s.io/gateway-name=local",
    "--output=jsonpath={.items[0].spec.ports[0].targetPort}",
  );
  const portsByComponent = { ...PORTS, loadbalancer: { ...PORTS.loadbalancer, gateway: [Number(gatewayPort)] } };
  return Object.entries(portsByComponent).flatMap(([component, portsByPurpose]) => {
    const pods = items.filter(({ metadata }) => metadata.labels?.["app.kubernetes.io/component"] === component);
    assert.ok(pods.length > 0, `${component} has no pods`);
    return pods.flatMap(({ metadata: { name: pod }, status }) =>
      Object.entries(portsByPurpose).flatMap(([purpose, ports]) =>
        ports.map((port) => ({ name: `${pod}:${port}`, pod, host: status.podIP, port, purpose })),
      ),
    );
  });
}

async function assertReachesOnly(peer, purposes) {
  // No policy separates a pod from itself.
  const others = targets.filter(({ pod }) => pod !== peer.pod);
  const expected = others.map(({ name, purpose }) => [name, purposes.includes(purpose) ? "connected" : "dropped"]);
  assert.deepEqual(await peer.connect(others), Object.fromEntries(expected));
}

test.before(async () => {
  const archives = [await servicesImage(), await policyEngineImage(folder)].map(({ archive }) => archive);
  await release.start(archives, { dns: true });
  ({ node } = release);
  await enforcePolicies(node, WEBHOOK_PORT);
  await createRoutes();
  await release.upgrade({}, chart, `--values=${join(import.meta.dirname, "values.yaml")}`);
  await createPeers();
  // The controller applies Valkey's StatefulSet, so Helm does not wait for it.
  await settles("Valkey's pods exist", async () => (await release.podsOf("rate-limit-store")).length === 3, 300);
  await node.kubectl("wait", "--for=condition=Ready", "pods", "--all", "--all-namespaces", timeoutFlag(300));
  targets = await settles("the Gateway has its Service", listTargets);
});
test.after(async () => {
  await release.stop();
  rmSync(folder, { recursive: true, force: true });
});

test("the cache, shared rate limits with Sentinel, sign-in and route metrics work under the policies", () =>
  features.assertWorking(["cache", "rateLimit", "signIn", "telemetry"]));

test("the webhook denies an invalid Ingress, and a valid one reaches both agents", async () => {
  const create = (...flags) =>
    node.kubectl("create", "ingress", "added", "--class=haptic", "--rule=added.test/*=web:80", ...flags);
  await settles("the webhook answers", () =>
    assert.rejects(create("--annotation=haproxy-haptic.org/timeout-connect=soon"), /denied the request/),
  );
  await settles("the Ingress is admitted", create);
  assert.equal(targetsFor("agent").length, 2);
  for (const { host } of targetsFor("agent")) {
    await settles(`${host} serves it`, async () => (await features.status("added.test", `${host}:8080`)) === 200);
  }
});

test("a pod of trafficFrom gets responses from an Ingress and a Gateway, and reaches no other port", async () => {
  assert.equal(await peers.clients.get(`http://${await release.address()}`, { host: HOST }), "hello\n");
  for (const { host, port } of targetsFor("gateway")) {
    assert.equal(await peers.clients.get(`http://${host}:${port}`, { host: "local.test" }), "hello\n");
  }
  await assertReachesOnly(peers.clients, ["traffic", "gateway"]);
});

test("a pod of monitoringFrom reads all metrics, and reaches only those and the health ports", async () => {
  for (const { name, host, port } of targetsFor("metrics")) {
    assert.match(await peers.monitoring.get(`http://${host}:${port}/metrics`), /^# TYPE hap(tic|roxy)_/m, name);
  }
  await assertReachesOnly(peers.monitoring, ["metrics", "health"]);
});

test("a controller reaches only the agents", () => assertReachesOnly(peers.controller, ["agent"]));

test("an HAProxy pod reaches only Varnish and Valkey", () => assertReachesOnly(peers.loadbalancer, ["cache", "store"]));

test("a stranger's pod in the release's namespace reaches nothing", () => assertReachesOnly(peers.stranger, []));

test("a pod in another namespace reaches nothing with the labels of a controller or an HAProxy pod", () =>
  Promise.all([peers.controllerCopy, peers.loadbalancerCopy].map((peer) => assertReachesOnly(peer, []))));

test("the API server's address reaches the webhook only while the policy lists it", async () => {
  const webhooks = targetsFor("webhook");
  const assertOutcome = async (outcome) =>
    assert.deepEqual(await controlPlanePeer(node).connect(webhooks), allWithOutcome(webhooks, outcome));
  await assertOutcome("connected");
  const patch = [{ op: "replace", path: "/spec/ingress/1/from/0/ipBlock/cidr", value: "192.0.2.0/32" }];
  await release.kubectl("patch", "networkpolicy/haptic-controller", "--type=json", `--patch=${JSON.stringify(patch)}`);
  await settles("the engine has the new policy", () => assertOutcome("dropped"));
});

test("without the policies, each of these pods reaches every port through the same engine", async () => {
  await release.kubectl("delete", "networkpolicies", "--all");
  for (const [name, peer] of Object.entries(peers)) {
    await settles(`${name} connects`, async () =>
      assert.deepEqual(await peer.connect(targets), allWithOutcome(targets, "connected")),
    );
  }
});

test.run();
