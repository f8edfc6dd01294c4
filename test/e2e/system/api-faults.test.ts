// runner: needs kubernetes, haproxy
// runner: limit 1500 s
// runner: shares 4
/**
 * Fails each watched kind on a real kube-apiserver, under traffic. CI runs a sample. `HAPTIC_CASES=REGEX` selects tests
 * by title.
 *
 * A proxy fails each watched kind in turn: missing from discovery, 403, 404, 500 and no answer. A policy and its route
 * are created meanwhile. No guarded request may be served, no served request may fail, no Service or address may go,
 * and promtool must fire the alert on the leader's metrics. Policies also get a failover and a restart during every
 * fault, and each other kind during one. Further cases edit routes while reads of policies are throttled, late or
 * unanswered.
 */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { QuarantineStore } from "../../../src/controller/index.ts";
import { missingRealPlane } from "../../cluster/kube/real-plane.ts";
import { needing } from "../../support/skip.ts";
import { isFullTier, isOwnShare } from "../../support/tier.ts";
import { scaled } from "../../support/time-factor.ts";
import { CONFIG } from "../harness/configuration.ts";
import { awaitAnswers, type Expected, whileAnswering } from "./answers.ts";
import { promtool } from "./api-faults/alerts.ts";
import { config, gatewayCrds, Installation, watched } from "./api-faults/installation.ts";
import { type Fault, routable } from "./api-faults/proxy.ts";
import * as objects from "./objects.ts";
import { eventually } from "./system.ts";

const STALE = "HAProxyControllerWatchStale";
const MISSING = "HAProxyControllerKindMissing";
const PAUSED = "HAProxyControllerDeploymentsPaused";
const POLICIES = "haproxyroutepolicies";
const FAULTS: readonly Fault[] = ["undiscovered", 403, 404, 500, "silent"];
const SAMPLE =
  /^haproxyroutepolicies (undiscovered|frozen):|^endpointslices 403:|^haproxyroutepolicies gone, |ReferenceGrant CRD|reads are throttled/;
const selection = new RegExp(process.env["HAPTIC_CASES"] ?? (isFullTier ? "" : SAMPLE));
const SERVICES = { apiVersion: "v1", resource: "services", namespace: "default" };

const test = needing(base, promtool ? missingRealPlane() : "needs promtool on PATH, or apt-get");
const cluster = new Installation();
test.after(() => cluster.close());

const route = (name: string, more = {}) =>
  objects.httpRoute("ann", name, [{ type: "PathPrefix", value: `/${name}` }], more);
const guard = (name: string) =>
  objects.routePolicy("ann", name, { targetRefs: [objects.routeRef(name)], sourceAddress: { allow: ["192.0.2.1"] } });
const slice = (color: objects.Color, service: string) => ({
  ...objects.endpoints("ann", color, service),
  endpoints: [{ addresses: [routable(objects.backends[color].address)] }],
});

let host: string;
let isInstalled = false;
let serial = 0;
let color: objects.Color = "blue";
/** The deletions of Services, and the objects that were seen without their address. */
const losses: string[] = [];

const steady = (): Expected => ({
  [`${host}/open`]: "blue",
  [`${host}/guarded`]: 403,
  "ann.test/": "blue",
  "ann.test/admin": 401,
  "ann.test/admin key-0": "blue",
  "tls ann.test": "first",
});

async function findGatewayService() {
  return (await cluster.admin.list(SERVICES)).items.find(({ metadata }) => metadata.name.startsWith("gateway-"));
}

/** Waits until the object has its address, and from then on notes every version without it. */
async function guardAddress({ apiVersion, kind, metadata: { name, namespace } }): Promise<() => void> {
  const target = await cluster.targetOf(apiVersion, kind, namespace);
  const hasAddress = ({ status = {} }): boolean => JSON.stringify(status).includes("192.0.2.7");
  await eventually(`${kind} has its address`, async () => hasAddress(await cluster.admin.get(target, name)));
  const subscription = cluster.admin.listWatch(target, { fieldSelector: `metadata.name=${name}` }).subscribe({
    next: ({ type, object }) =>
      (type === "DELETED" || (object && !hasAddress(object))) && losses.push(`${kind} ${type}`),
    error: (error) => losses.push(String(error)),
  });
  return () => subscription.unsubscribe();
}

test("the installation serves and guards its routes, and publishes its addresses", async () => {
  const tenant = (await objects.tenant("ann")).filter(({ kind }) => kind !== "EndpointSlice");
  const gateway = objects.gateway(["ann"]);
  const balancer = objects.service("default", "haptic");
  balancer.metadata.labels = { "app.kubernetes.io/component": "loadbalancer" };
  balancer.spec.type = "LoadBalancer";
  const moving = [objects.service("ann", "moving"), slice(color, "moving"), route("moving", { service: "moving" })];
  const routes = [slice("blue", "web"), route("open"), route("guarded"), guard("guarded")];
  await cluster.start([...(await objects.clusterObjects()), ...tenant, balancer, gateway, ...moving, ...routes]);
  const service = await eventually("the Gateway has its Service", findGatewayService);
  host = `ann.gateway.test:${service.spec.ports[0].targetPort}`;
  const status = { loadBalancer: { ingress: [{ ip: "192.0.2.7" }] } };
  for (const { metadata } of [service, balancer]) {
    await cluster.admin.mergePatch(SERVICES, metadata.name, { status }, { subresource: "status" });
  }
  for (const object of [service, gateway, objects.adminIngress("ann")]) test.after(await guardAddress(object));
  await awaitAnswers(cluster, steady());
  isInstalled = true;
});

let cases = 0;
const isSelected = (title: string): boolean => isOwnShare(cases++) && selection.test(title);

/** Runs `work` under traffic, and then requires a full recovery. */
function scenario(title: string, work: (name: string) => Promise<void>): void {
  if (!isSelected(title)) return;
  test(title, async () => {
    assert.ok(isInstalled, "the installation has not started");
    await whileAnswering(cluster, steady(), async () => {
      await work(`new-${serial++}`).finally(() => cluster.recover());
      await awaitFlow();
      await cluster.awaitAlerts([], [STALE, MISSING, PAUSED].join("|"));
    });
    assert.equal(losses.splice(0), []);
  });
}

/** Moves an endpoint, and waits until every pod follows. */
async function awaitFlow(): Promise<void> {
  color = color === "blue" ? "green" : "blue";
  await cluster.apply(slice(color, "moving"));
  await awaitAnswers(cluster, { [`${host}/moving`]: color });
}

/** Waits until a successor could take over: the stale kind is recorded, and the accepted plan is published. */
async function awaitHandover(isRecorded: boolean): Promise<void> {
  const store = new QuarantineStore({ kube: cluster.admin, namespace: "default", configName: CONFIG.name });
  await eventually("the leader has stored its state", async () => {
    const { variables } = (await cluster.leader()).replica!;
    const { watches } = await store.read(AbortSignal.timeout(scaled(10_000)));
    const isPublished = variables["published"]().planId === variables["rendered"]().id;
    return isPublished && (!isRecorded || Object.keys(watches.stale).length > 0);
  });
}

const isOptional = (resource: string): boolean => watched.some((each) => each.resources === resource && each.optional);
const isConfig = (resource: string): boolean => resource.startsWith("haproxytemplate");

/** `stale` is the resource whose watch fails, or "". */
async function failOverAndRestart(stale: string): Promise<void> {
  // The leader's record and the published certificates are Secrets.
  const isRestorable = !["secrets", "pods"].includes(stale) && !isConfig(stale);
  if (isRestorable) await awaitHandover(stale !== "");
  await cluster.failOver();
  if (!["endpointslices", "secrets"].includes(stale)) await awaitFlow();
  await cluster.restart();
  if (stale === "") return awaitFlow();
  if (isConfig(stale)) {
    // Without its configuration, no controller knows the Lease.
    await eventually("the new controllers fail", () =>
      cluster.controllers.every(({ replica }) => replica!.faults().length > 0),
    );
    return;
  }
  await cluster.awaitAlerts([PAUSED]);
  if (isRestorable) await cluster.replacePod();
}

function faultCase(resource: string, fault: Fault, restarts: boolean): void {
  const stale = fault === "undiscovered" ? "" : resource;
  const title = `${resource} ${fault}${restarts ? ", with a failover and a restart" : ""}: nothing opens, fails or goes`;
  scenario(title, (name) =>
    whileAnswering(cluster, { [`${host}/${name}`]: [404, 503, 403] }, async () => {
      await cluster.fail(resource, fault);
      await cluster.apply(guard(name), route(name));
      const status = { [POLICIES]: 503, backendtlspolicies: 503, httproutes: 404 }[stale] ?? 403;
      await awaitAnswers(cluster, { [`${host}/${name}`]: status });
      if (stale !== "") await cluster.awaitAlerts([STALE]);
      else if (isOptional(resource)) await cluster.awaitAlerts([MISSING]);
      if (stale === "endpointslices") await cluster.awaitFinding("WatchFailed", /endpointSlices/);
      else await awaitFlow();
      if (restarts) await failOverAndRestart(stale);
      for (const { replica } of cluster.controllers) {
        assert.is((await fetch(`http://127.0.0.1:${replica!.debugPort}/healthz`)).status, 200);
      }
      await cluster.recover();
      await awaitAnswers(cluster, { [`${host}/${name}`]: 403 });
    }),
  );
}

// Policies get every fault with and without a restart. Each other kind gets its restart during one of the faults.
for (const fault of [...FAULTS, "gone", "frozen"] as const) {
  for (const restarts of [false, true]) faultCase(POLICIES, fault, restarts);
}
const others = new Set(["endpointslices", "pods", ...watched.map(({ resources }) => resources)]);
others.add("haproxytemplateconfigs").add("haproxytemplatelibraries").delete(POLICIES);
for (const [index, resource] of [...others].entries()) {
  for (const fault of FAULTS) faultCase(resource, fault, fault === FAULTS[1 + ((index + 1) % 4)]);
}

scenario("guards stay while discovery answers 404 for HAPTIC's whole group", async () => {
  await cluster.fail("/apis/haproxy-haptic.org/v1alpha1", 404);
  await cluster.awaitAlerts([MISSING]);
  await failOverAndRestart("");
});

scenario("a standby that missed a policy deploys nothing when it takes over", async (name) => {
  await cluster.apply(route(name));
  await awaitAnswers(cluster, { [`${host}/${name}`]: "blue" });
  const leader = await cluster.leader();
  cluster.controllers.find((each) => each !== leader)!.proxy.fail(POLICIES, 403);
  await cluster.apply(guard(name));
  await awaitAnswers(cluster, { [`${host}/${name}`]: 403 });
  await whileAnswering(cluster, { [`${host}/${name}`]: 403 }, async () => {
    leader.proxy.fail(POLICIES, 403);
    await awaitHandover(true);
    await cluster.failOver();
    await cluster.awaitAlerts([PAUSED]);
    await cluster.awaitFinding("DeploymentsPaused", /HAProxyTemplateConfig/);
    await cluster.replacePod();
  });
});

scenario("new pods are configured although the last leader stopped within a publication", async () => {
  await cluster.fail(POLICIES, 500);
  await awaitHandover(true);
  await cluster.restart();
  const target = { ...CONFIG.target, resource: "haproxycfgs" };
  const [{ metadata }] = (await cluster.admin.list(target)).items;
  const status = { auxiliaryFiles: { setID: "earlier" } };
  await cluster.admin.mergePatch(target, metadata.name, { status }, { subresource: "status" });
  await cluster.replacePod();
});

scenario("a controller that may not list CRDs does not drop a kind that the pods' plan used", async () => {
  await cluster.fail("customresourcedefinitions", 403);
  await cluster.fail(POLICIES, "gone");
  await cluster.restart();
  await cluster.awaitAlerts([PAUSED, MISSING]);
});

scenario("a bad route that was closed while policies were stale is quarantined afterwards", async (name) => {
  const bad = route(name, { policy: name });
  await cluster.apply(
    objects.routePolicy("ann", name, { backend: { protocol: "h1-ssl", tls: { ciphers: "NOSUCH" } } }),
  );
  await awaitFlow();
  await cluster.fail(POLICIES, 500);
  await cluster.awaitAlerts([STALE]);
  assert.match(await cluster.apply(bad).then(() => "admitted", String), /denied/);
  await cluster.remove({
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "ValidatingWebhookConfiguration",
    metadata: { name: "haptic" },
  });
  await eventually("the webhook is off", () => cluster.apply(bad).then(() => true));
  await awaitAnswers(cluster, { [`${host}/${name}`]: 503 });
  await awaitHandover(true);
  await cluster.recover();
  await eventually("it is quarantined", async () =>
    (await cluster.leader()).replica!.variables["inputRejections"]().some(({ object }) => object.name === name),
  );
  await cluster.remove(bad);
});

for (const kind of ["ReferenceGrant", "GatewayClass"]) {
  scenario(`Services and routes stay while the ${kind} CRD is reinstalled`, async () => {
    const crd = gatewayCrds.find(({ spec }) => spec.names.kind === kind)!;
    await cluster.remove(crd);
    try {
      await cluster.awaitAlerts([MISSING], `${MISSING}|${STALE}`);
      await cluster.awaitFinding("KindMissing", new RegExp(kind, "i"));
      if (isFullTier) await cluster.restart();
      await awaitFlow();
    } finally {
      await cluster.define(crd);
    }
  });
}

scenario("a new route waits for the policy that a dead connection has missed", async (name) => {
  for (const { proxy } of cluster.controllers) proxy.freezeConnections(POLICIES);
  await whileAnswering(cluster, { [`${host}/${name}`]: [404, 503, 403] }, async () => {
    await cluster.apply(guard(name), route(name));
    await awaitAnswers(cluster, { [`${host}/${name}`]: 403 });
  });
});

const requestsOf = (verb: string): number[] =>
  cluster.controllers.map(({ replica }) => replica!.kube.counters.requests[verb]);

/** A watch is also reopened after 90 silent seconds, so this restarts all. Returns the watch requests made so far. */
async function renewWatches(): Promise<number[]> {
  const before = requestsOf("watch");
  const open = cluster.controllers.map(({ proxy }) => proxy.openWatches);
  for (const { proxy } of cluster.controllers) proxy.resetConnections();
  const isRenewed = ({ proxy }, i: number) =>
    requestsOf("watch")[i] >= before[i] + open[i] && proxy.openWatches >= open[i];
  await eventually("all watches are open again", () => cluster.controllers.every(isRenewed));
  await awaitFlow();
  return requestsOf("watch");
}

/** Serves `name` from the Service `web`, and returns the edit that moves it to green pods. */
async function prepareMove(name: string): Promise<object> {
  await cluster.apply(route(name), objects.service("ann", name), slice("green", name));
  await awaitAnswers(cluster, { [`${host}/${name}`]: "blue" });
  return route(name, { service: name });
}

scenario("while reads are throttled, no watch is closed, a backend moves, and a new route waits", async (name) => {
  const moved = await prepareMove(name);
  const watches = await renewWatches();
  cluster.congest({ throttled: /policies/ });
  await whileAnswering(cluster, { [`${host}/${name}`]: ["blue", "green"] }, async () => {
    await cluster.apply(moved, route(`${name}-more`));
    await awaitAnswers(cluster, { [`${host}/${name}`]: "green", [`${host}/${name}-more`]: 503 });
    assert.equal(requestsOf("watch"), watches);
    await cluster.recover();
    await awaitAnswers(cluster, { [`${host}/${name}-more`]: "blue" });
  });
});

scenario("a policy that its watch delivers late guards the first request of its route", async (name) => {
  cluster.congest({ lagMs: { [POLICIES]: 1_000 } });
  await whileAnswering(cluster, { [`${host}/${name}`]: [404, 503, 403] }, async () => {
    await cluster.apply(guard(name), route(name));
    await awaitAnswers(cluster, { [`${host}/${name}`]: 403 });
  });
});

scenario(
  "endpoints flow, and a route keeps its backend and says so, while the read for its edit hangs",
  async (name) => {
    const moved = await prepareMove(name);
    const routes = { apiVersion: moved.apiVersion, resource: "httproutes", namespace: "ann" };
    const saysWaiting = async () =>
      JSON.stringify(await cluster.admin.get(routes, name)).includes("waits for policies");
    await whileAnswering(cluster, { [`${host}/${name}`]: "blue" }, async () => {
      await cluster.fail("backendtlspolicies", "silent");
      await cluster.apply(moved);
      await awaitFlow();
      await eventually("the status shows the wait", saysWaiting);
      await cluster.awaitAlerts([STALE]);
    });
    await cluster.recover();
    await awaitAnswers(cluster, { [`${host}/${name}`]: "green" });
    await eventually("the status is cleared", async () => !(await saysWaiting()));
  },
);

scenario("an unused policy kind that is uninstalled holds no edit, although CRDs cannot be read", async (name) => {
  const moved = await prepareMove(name);
  await cluster.fail("customresourcedefinitions", 403);
  await cluster.fail("backendtlspolicies", "gone");
  await whileAnswering(cluster, { [`${host}/${name}`]: ["blue", "green"] }, async () => {
    await cluster.apply(moved, route(`${name}-more`));
    await awaitAnswers(cluster, { [`${host}/${name}`]: "green", [`${host}/${name}-more`]: "blue" });
  });
});

const tlsPolicyCrd = gatewayCrds.find((each) => each.spec.names.kind === "BackendTLSPolicy")!;
/** The pods have no TLS, so a route with this policy answers 503. */
const tlsPolicy = (name: string) => ({
  apiVersion: "gateway.networking.k8s.io/v1",
  kind: "BackendTLSPolicy",
  metadata: { namespace: "ann", name },
  spec: {
    targetRefs: [{ group: "", kind: "Service", name }],
    validation: { hostname: "pod.test", wellKnownCACertificates: "System" },
  },
});

scenario("a policy that comes with its CRD guards the first request of its route", async (name) => {
  const plain = `${name}-plain`;
  await cluster.remove(tlsPolicyCrd);
  await cluster.apply(objects.service("ann", name), slice("blue", name));
  await cluster.restart();
  await cluster.recover();
  await cluster.apply(route(plain));
  await awaitAnswers(cluster, { [`${host}/${plain}`]: "blue" });
  await whileAnswering(cluster, { [`${host}/${name}`]: [404, 503] }, async () => {
    await cluster.define(tlsPolicyCrd);
    await cluster.apply(tlsPolicy(name), route(name, { service: name }), route(`${name}-more`));
    await awaitAnswers(cluster, { [`${host}/${name}`]: 503, [`${host}/${name}-more`]: "blue" });
  });
});

const { spec } = config;
for (const [fault, edit] of Object.entries({
  ConfigInvalid: { templateSnippets: { "global-settings-900-typo": { template: "{{ typo }}" } } },
  ConfigHeld: { libraryRefs: [...spec.libraryRefs, { name: "missing", revision: "1" }] },
})) {
  scenario(`a newly installed policy kind applies during ${fault}`, async (name) => {
    const hasFault = () =>
      cluster.controllers.every(({ replica }) => replica!.faults().some(({ reason }) => reason === fault));
    await cluster.remove(tlsPolicyCrd);
    await cluster.apply(objects.service("ann", name), slice("blue", name), route(name, { service: name }));
    await cluster.restart();
    await cluster.recover();
    await awaitAnswers(cluster, { [`${host}/${name}`]: "blue" });
    await cluster.apply({ ...config, spec: { ...spec, ...edit } });
    try {
      await eventually("the edit is refused", hasFault);
      await cluster.define(tlsPolicyCrd);
      await cluster.apply(tlsPolicy(name));
      await awaitAnswers(cluster, { [`${host}/${name}`]: 503 });
      assert.ok(hasFault());
    } finally {
      await cluster.apply(config);
    }
  });
}

const UNINSTALL = "uninstalling Gateway API removes the Gateway's Service, even while its watch fails";
if (isSelected(UNINSTALL)) {
  test(UNINSTALL, () =>
    whileAnswering(cluster, { "ann.test/": "blue" }, async () => {
      await cluster.fail("gateways", 500);
      for (const crd of gatewayCrds) await cluster.remove(crd);
      await eventually("the Service is gone", async () => (await findGatewayService()) === undefined);
      await cluster.awaitAlerts([], [STALE, MISSING, PAUSED].join("|"));
    }),
  );
}

test.run();
