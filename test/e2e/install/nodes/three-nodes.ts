/** The release on three dual-stack nodes: its installation, the places of its pods, and what it reports. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { crdFiles } from "../../../conformance/cluster.ts";
import { timeoutFlag } from "../../../parts/timeout-flag.ts";
import { eventually } from "../../../support/poll.ts";
import { scaled } from "../../../support/time-factor.ts";
import { chart, NAMESPACE, Release } from "../release.ts";

export const NODES = ["node1", "node2", "node3"];
export const HAPROXY = "loadbalancer";
export const CONTROLLER = "controller";
/** The node ports of the chart's two Services, by their externalTrafficPolicy. */
export const NODE_PORTS = { Cluster: 30_080, Local: 30_081 };
const VALUES = {
  // All nodes share the CPUs. With the default request, starting pods starve the webhook on a busy machine.
  "controller.resources.requests.cpu": "500m",
  "haproxy.service.ipFamilyPolicy": "PreferDualStack",
  "haproxy.service.http.nodePort": NODE_PORTS.Cluster,
  "haproxy.service.internal": {
    enabled: true,
    type: "NodePort",
    http: { nodePort: NODE_PORTS.Local },
    spec: { externalTrafficPolicy: "Local", ipFamilyPolicy: "PreferDualStack" },
  },
};
/** `Release` shortens this period, but the measured times are for the chart's default. */
const DEFAULT_DRAIN = "--set=haproxy.drain.quietPeriod=5s";

export const release = new Release();
export const upgrade = (values = {}, ...flags) =>
  release.upgrade({ ...VALUES, ...values }, chart, DEFAULT_DRAIN, ...flags);

/** Repeats `check` until it does not throw. */
export const settled = (check) => eventually("the check passes", async () => (await check(), true), 300_000, 2_000);
export const read = async (...args) => JSON.parse(await release.kubectl("get", ...args, "--output=json"));
export const conditionOf = (object, type) => object.status?.conditions?.find((each) => each.type === type);

/** Resolves with the time at which the object's Ready condition has this status. */
export async function whenReadyIs(status, object) {
  await release.kubectl("wait", object, `--for=condition=Ready=${status}`, timeoutFlag(300));
  return Date.now();
}

/** Gives each node one pod of the application, so that every fault hits one. */
async function spreadApplication() {
  const apart = { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: { app: "web" } } };
  const spec = {
    replicas: NODES.length,
    strategy: { type: "Recreate", rollingUpdate: null },
    template: { spec: { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } } } },
  };
  await release.node.kubectl("patch", "deployment/web", "--type=merge", `--patch=${JSON.stringify({ spec })}`);
}

export async function startCluster() {
  await release.start([], { nodes: NODES.length, dualStack: true });
  await spreadApplication();
  await release.node.kubectl("create", ...crdFiles().map((file) => `--filename=${file}`));
  // The new kinds are not served at once.
  await settled(() => release.node.kubectl("apply", "-f", join(import.meta.dirname, "gateway.yaml")));
}

/** A node's IPv4 and IPv6 address. */
export async function addressesOf(node) {
  const { status } = await read(`node/${node}`);
  return status.addresses.filter(({ type }) => type === "InternalIP").map(({ address }) => address);
}

/** A component's pods that are not terminating, sorted by name. */
export async function podsOf(component) {
  const { items } = await read("pods", `--selector=app.kubernetes.io/component=${component}`);
  return items
    .filter(({ metadata }) => !metadata.deletionTimestamp)
    .map((pod) => ({
      name: pod.metadata.name,
      node: pod.spec.nodeName,
      address: pod.status.podIP,
      isReady: conditionOf(pod, "Ready")?.status === "True",
    }));
}

export const podOn = async (node, component) => (await podsOf(component)).find((pod) => pod.node === node);
export const podAwayFrom = async (node, component) => (await podsOf(component)).find((pod) => pod.node !== node);
export const readPublished = async () => (await read("haproxycfg")).items[0];

export async function findLeader() {
  const [{ spec }] = (await read("leases")).items;
  const pod = (await podsOf(CONTROLLER)).find(({ name }) => spec.holderIdentity?.startsWith(name));
  assert.ok(pod, `the Lease's holder ${spec.holderIdentity} is a controller pod`);
  return { ...pod, since: Date.parse(spec.acquireTime) };
}

export async function readMetric({ address }, name) {
  const page = await release.node.exec(["curl", "-sf", `-m${scaled(20)}`, `http://${address}:9090/metrics`]);
  return Number(new RegExp(`^${name}(?:{.*})? (\\S+)`, "m").exec(page)[1]);
}

export async function runDoctor() {
  const doctor = [process.execPath, join(chart, "../../bin/haptic.mjs"), "doctor", "-n", NAMESPACE, "-o", "json"];
  return JSON.parse(await release.node.exec(["sh", "-c", '"$@" || true', "sh", ...doctor]));
}

export async function assertApart() {
  for (const component of [HAPROXY, CONTROLLER]) {
    const nodes = (await podsOf(component)).map(({ node }) => node);
    assert.equal(new Set(nodes).size, 2, `the ${component} pods run on ${nodes.join(" and ")}`);
  }
}

/** Waits until two pods of each component are ready, and the status lists just those HAProxy pods, as up to date. */
export const untilConverged = () =>
  settled(async () => {
    const proxies = await podsOf(HAPROXY);
    const pods = [...proxies, ...(await podsOf(CONTROLLER))];
    assert.ok(pods.length === 4 && pods.every(({ isReady }) => isReady), JSON.stringify(pods));
    const published = await readPublished();
    assert.partialDeepStrictEqual(conditionOf(published, "Ready"), { status: "True" });
    assert.deepEqual(
      new Set(published.status.deployedToPods.map(({ podName }) => podName)),
      new Set(proxies.map(({ name }) => name)),
    );
    await findLeader();
  });

/** Replaces an HAProxy pod of another node with one on this node. */
export async function moveProxyTo(node) {
  const others = NODES.filter((each) => each !== node);
  await release.kubectl("cordon", ...others);
  await release.kubectl("delete", "pod", (await podAwayFrom(node, HAPROXY)).name);
  await untilConverged();
  await release.kubectl("uncordon", ...others);
}

/**
 * Chooses the node of the "leader" or of the "standby" for a fault. It then has that controller, one of the HAProxy
 * pods and a pod of the application.
 */
export async function prepareNodeOf(role) {
  await settled(async () => {
    assert.equal((await read("deployment/web", "--namespace=default")).status.readyReplicas, NODES.length);
  });
  await untilConverged();
  const leader = await findLeader();
  const controller = role === "leader" ? leader : await podAwayFrom(leader.node, CONTROLLER);
  const { node } = controller;
  if ((await podOn(node, HAPROXY)) === undefined) await moveProxyTo(node);
  await assertApart();
  return { node, controller, proxy: await podOn(node, HAPROXY), otherProxy: await podAwayFrom(node, HAPROXY) };
}
