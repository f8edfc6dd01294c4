/**
 * The installed chart on three dual-stack nodes, through a drain, power losses, partitions and an upgrade. Kubernetes
 * has its default timers. The tests build on one another, and print the times of docs/guides/high-availability.md.
 */
// runner: limit 3600 s
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { test as base } from "uvu";
import { provideNode } from "../../../parts/real-node.ts";
import { timeoutFlag } from "../../../parts/timeout-flag.ts";
import { needing } from "../../../support/skip.ts";
import { NAMESPACE } from "../release.ts";
import { outcomesOf, withProbes } from "./probes.ts";
import * as cluster from "./three-nodes.ts";
import * as traffic from "./traffic.ts";

const { CONTROLLER, HAPROXY, NODE_PORTS, NODES, release, settled } = cluster;
const { edits, get, REVOKED, UNKNOWN_HOST } = traffic;
const test = needing(base, (await provideNode())?.reason);
/** Long enough for a deployment to time out, and for TCP to leave long pauses between its retransmissions. */
const PARTITION_MS = 75_000;

const note = (text) => console.log(`\n  note: ${text}`);
const seconds = (from, to = from) => `${((to - from) / 1_000).toFixed(1)} s`;
/** The node without power and its pods, and what was recorded when it failed. */
let outage;

test.after(() => release.stop());

// uvu hides errors that hooks throw, so the first test does the setup.
test("a new release puts the pods of each pair on different nodes", async () => {
  await cluster.startCluster();
  await traffic.createRoutes();
  await cluster.upgrade();
  await cluster.untilConverged();
  await cluster.assertApart();
});

test("kubectl's wide output counts every HAProxy pod", async () => {
  assert.match(await release.kubectl("get", "haproxycfg", "--output=wide"), /2 of 2/);
});

test("each node serves Ingresses and Gateways in both IP families, and IPv6 clients are logged", async () => {
  await settled(async () => {
    const slices = await traffic.readGatewayObjects("endpointslices");
    const sizes = Object.fromEntries(slices.map(({ addressType, endpoints }) => [addressType, endpoints.length]));
    assert.deepEqual(sizes, { IPv4: 2, IPv6: 2 });
  });
  const [gateway] = await traffic.readGatewayObjects("services");
  for (const node of NODES) {
    for (const port of [NODE_PORTS.Cluster, gateway.spec.ports[0].nodePort]) {
      const probes = (await traffic.nodeUrls(node, port)).map((url) => get(url));
      await settled(async () => assert.deepEqual(await Promise.all(probes.map(traffic.statusOf)), [200, 200]));
    }
  }
  const [proxy] = await cluster.podsOf(HAPROXY);
  const [, ipv6Url] = await traffic.nodeUrls(proxy.node, NODE_PORTS.Local);
  assert.equal(await traffic.statusOf(get(ipv6Url)), 200);
  const readLog = () => release.kubectl("logs", proxy.name, "--container=haproxy");
  await settled(async () => assert.match(await readLog(), /"client_ip": ?"fd00:250::1"/));
});

test("a drain of the leader's node needs --delete-emptydir-data, and fails no request and no edit", async () => {
  const { node } = await cluster.prepareNodeOf("leader");
  const drain = (...flags) => release.kubectl("drain", node, "--ignore-daemonsets", timeoutFlag(300), ...flags);
  await assert.rejects(drain(), /local storage.*--delete-emptydir-data/);
  await traffic.withoutFailures(async () => {
    const startedAt = Date.now();
    await drain("--delete-emptydir-data");
    note(`the drain took ${seconds(startedAt, Date.now())}`);
    await release.kubectl("rollout", "status", "deployment", timeoutFlag(300));
  });
  await cluster.untilConverged();
  assert.notEqual((await cluster.findLeader()).node, node);
  await cluster.assertApart();
});

test("rollouts on the two remaining nodes keep the HAProxy pods apart", async () => {
  await traffic.withoutFailures(async () => {
    for (let rollout = 0; rollout < 3; rollout++) {
      await release.kubectl("rollout", "restart", "deployment/haptic-haproxy");
      await release.kubectl("rollout", "status", "deployment/haptic-haproxy", timeoutFlag(300));
      await cluster.assertApart();
    }
  });
});

test("both HAProxy pods fit on one node, and `haptic doctor` notes that if others are free", async () => {
  const { node } = await cluster.podAwayFrom((await cluster.findLeader()).node, HAPROXY);
  await cluster.moveProxyTo(node);
  const { notes } = await cluster.runDoctor();
  assert.partialDeepStrictEqual(notes, [{ object: `Node ${node}`, code: "ReplicasShareNode" }]);
});

test("when the leader's node loses power, the standby takes over and deploys a revocation", async () => {
  outage = await cluster.prepareNodeOf("leader");
  const { node, otherProxy } = outage;
  await traffic.grantAccess();
  const [gateway] = await traffic.readGatewayObjects("services");
  const through = async (port, host) => (await traffic.nodeUrls(otherProxy.node, port)).map((url) => get(url, host));
  const probes = {
    ingress: await through(NODE_PORTS.Cluster, UNKNOWN_HOST),
    gateway: await through(gateway.spec.ports[0].nodePort, UNKNOWN_HOST),
    local: await through(NODE_PORTS.Local, UNKNOWN_HOST),
    application: await through(NODE_PORTS.Local),
    keepAlive: (await through(NODE_PORTS.Local)).map((probe) => ({ ...probe, keepAlive: true })),
    edits,
  };
  outage.recording = await withProbes(release.node, probes, async (recording) => {
    outage.startedAt = Date.now();
    await release.node.powerOff(node);
    outage.offAt = Date.now();
    await traffic.revokeAccess();
    const noticedAt = await cluster.whenReadyIs("Unknown", `node/${node}`);
    note(`power loss: the node was NotReady after ${seconds(outage.startedAt, noticedAt)}`);
    await recording.untilSteady({ ingress: 404, gateway: 404, application: 200, keepAlive: 200, edits: 200 });
  });
  await traffic.untilAccessIs(REVOKED, otherProxy);
  const leader = await cluster.findLeader();
  assert.notEqual(leader.node, node);
  note(`power loss: the standby led after ${seconds(outage.startedAt, leader.since)}`);
});

/** Returns a probe's failures during the power loss, and prints their share and how long they lasted. */
function reportFailures(name, expected) {
  const { recording, startedAt } = outage;
  const failures = recording.otherThan(name, expected);
  const lastAt = failures.at(-1)?.sentAt ?? Infinity;
  const sent = recording.of(name).filter(({ sentAt, endedAt }) => endedAt > startedAt && sentAt <= lastAt);
  const period = seconds(startedAt, sent.at(-1)?.sentAt);
  note(
    `power loss, ${name}: ${failures.length} of ${sent.length} failed in ${period} [${outcomesOf(failures).join()}]`,
  );
  return failures;
}

test("connections through another node hang for a while, unless externalTrafficPolicy is Local", () => {
  assert.ok(outcomesOf(reportFailures("ingress", 404)).includes("no connection"));
  assert.ok(outcomesOf(reportFailures("gateway", 404)).includes("no connection"));
  assert.deepEqual(reportFailures("local", 404), []);
});

test("HAProxy retries connections to a dead application pod on the other pods", () => {
  const { recording, startedAt, offAt } = outage;
  const slow = recording.of("application").filter(({ sentAt, endedAt }) => endedAt - sentAt > 2_500);
  note(`power loss: requests waited for HAProxy's connect timeout for ${seconds(startedAt, slow.at(-1)?.sentAt)}`);
  assert.deepEqual(recording.otherThan("application", 200, offAt), []);
  // Only a client's later requests reuse a connection to a pod, and the agent ends them before they get 504.
  for (const { outcome } of reportFailures("keepAlive", 200)) assert.equal(outcome, "ECONNRESET");
});

test("an edit fails only if the API server calls the dead controller's webhook", () => {
  for (const { body } of reportFailures("edits", 200)) assert.match(body, /failed calling webhook/);
});

test("one finding of `haptic doctor` names the dead node and its pods, and an Event names the node", async () => {
  const { node, proxy, controller } = outage;
  const { findings } = await cluster.runDoctor();
  const aboutNode = findings.filter(({ code }) => code === "NodeNotReady");
  assert.equal(aboutNode.length, 1, JSON.stringify(findings));
  const [{ object, message }] = aboutNode;
  for (const name of [node, proxy.name, controller.name]) assert.match(`${object} ${message}`, new RegExp(name));
  assert.doesNotMatch(JSON.stringify(findings), /not ready \(Running\)/);
  await settled(async () => {
    const messages = (await cluster.read("events", "--field-selector=reason=ApplyFailed")).items.map(
      (event) => event.message,
    );
    assert.ok(
      messages.some((text) => text.includes(proxy.name) && text.includes(node)),
      messages.join("\n"),
    );
  });
});

test("a rebooted node never accepts the replaced password or serves the deleted route", async () => {
  const { node, proxy } = outage;
  const [url] = await traffic.nodeUrls(node, NODE_PORTS.Local);
  let startedAt;
  const recording = await withProbes(release.node, traffic.accessProbes(url), async (running) => {
    startedAt = Date.now();
    await release.node.powerOn(node);
    await running.untilSteady(REVOKED);
  });
  assert.equal((await cluster.podOn(node, HAPROXY)).name, proxy.name);
  const responsesTo = (name) => recording.of(name).filter(({ outcome }) => typeof outcome === "number");
  for (const [name, status] of Object.entries(REVOKED)) assert.deepEqual(outcomesOf(responsesTo(name)), [status], name);
  note(`reboot: the node served after ${seconds(startedAt, responsesTo("newPassword")[0].endedAt)}`);
});

for (const role of ["standby", "leader"]) {
  test(`after a long partition of the ${role}'s node, its HAProxy pod catches up and the other controller leads`, async () => {
    const { node, proxy, otherProxy, controller } = await cluster.prepareNodeOf(role);
    await traffic.grantAccess();
    await release.node.partition(node);
    await traffic.revokeAccess();
    await Promise.all([sleep(PARTITION_MS), cluster.whenReadyIs("False", `pod/${proxy.name}`)]);
    await traffic.untilAccessIs(REVOKED, otherProxy);
    const leader = await cluster.findLeader();
    assert.notEqual(leader.name, controller.name);

    const serviceUrls = await traffic.nodeUrls(otherProxy.node, NODE_PORTS.Cluster);
    const probes = {
      ...traffic.accessProbes(traffic.podUrl(proxy)),
      service: serviceUrls.map((url) => traffic.accessProbes(url).oldPassword),
      otherPod: traffic.accessProbes(traffic.podUrl(otherProxy)).oldPassword,
    };
    let returnedAt;
    let readyAt;
    // No edits run here, because a new deployment could hide a leader that fails to retry.
    const recording = await withProbes(release.node, probes, async (running) => {
      returnedAt = Date.now();
      [readyAt] = await Promise.all([cluster.whenReadyIs("True", `pod/${proxy.name}`), release.node.reconnect(node)]);
      await Promise.all([running.untilSteady({ ...REVOKED, service: 401 }), cluster.untilConverged()]);
    });

    const currentAt = Math.min(
      ...recording
        .of("oldPassword")
        .filter(({ outcome }) => outcome === 401)
        .map(({ endedAt }) => endedAt),
    );
    const stale = recording.of("service").filter(({ outcome }) => outcome === 200);
    note(
      `partition of the ${role}: the pod was Ready ${seconds(returnedAt, readyAt)} and current ` +
        `${seconds(returnedAt, currentAt)} after the return; the Service accepted the old password ${stale.length} times`,
    );
    // The returning controller has an outdated view, which must reach neither pod.
    assert.deepEqual(recording.otherThan("oldPassword", 401, currentAt), []);
    assert.deepEqual(recording.otherThan("otherPod", 401), []);
    assert.deepEqual(await cluster.findLeader(), leader);
    assert.equal(await cluster.readMetric(controller, "haptic_leader_election_is_leader"), 0);
  });
}

test("the evicted HAProxy pod of a dead node leaves the status and the fleet's metrics", async () => {
  outage = await cluster.prepareNodeOf("standby");
  const { node, proxy, controller } = outage;
  await release.node.powerOff(node);
  await withProbes(release.node, { edits }, async (recording) => {
    await cluster.whenReadyIs("False", `pod/${proxy.name}`);
    // Kubernetes would do this five minutes later.
    await release.kubectl("delete", "pod", proxy.name, controller.name, "--wait=false");
    await recording.untilSteady({ edits: 200 });
  });
  await cluster.untilConverged();
  assert.ok((await cluster.read(`pod/${proxy.name}`)).metadata.deletionTimestamp, "the pod is still terminating");
  const leader = await cluster.findLeader();
  for (const metric of ["haptic_haproxy_fleet_size", "haptic_haproxy_fleet_converged"]) {
    await settled(async () => assert.equal(await cluster.readMetric(leader, metric), 2, metric));
  }
});

test("an upgrade with a dead node replaces all pods, keeps them apart, and fails no request and no edit", async () => {
  const podNames = async () => [...(await release.podsOf(HAPROXY)), ...(await release.podsOf(CONTROLLER))];
  const before = new Set(await podNames());
  const annotations = { "example.com/revision": "2" };
  await traffic.withoutFailures(async () => {
    const startedAt = Date.now();
    await cluster.upgrade({ "haproxy.podAnnotations": annotations, "controller.podAnnotations": annotations });
    note(`the upgrade took ${seconds(startedAt, Date.now())}`);
    const leaving = [...before].map((name) => `pod/${name}`);
    await release.kubectl("wait", "--for=delete", ...leaving, timeoutFlag(300));
  });
  await cluster.untilConverged();
  await cluster.assertApart();
});

test("a DaemonSet serves on every node, and Ingress status drops the addresses of a dead one", async () => {
  await release.node.powerOn(outage.node);
  await release.kubectl(
    "label",
    "namespace",
    NAMESPACE,
    "pod-security.kubernetes.io/enforce=privileged",
    "--overwrite",
  );
  const values = {
    "haproxy.kind": "DaemonSet",
    "haproxy.hostPorts": { http: 80, https: 443 },
    "haproxy.service.type": "NodePort",
    "controller.templateLibraries.nodeAddresses.enabled": true,
  };
  await cluster.upgrade(values, "--no-hooks");
  const untilServedBy = async (nodes) => {
    const addresses = (await Promise.all(nodes.map(cluster.addressesOf))).flat();
    await settled(async () => {
      const { status } = await cluster.read("ingress/web", "--namespace=default");
      assert.deepEqual(new Set(status.loadBalancer.ingress.map(({ ip }) => ip)), new Set(addresses));
      for (const address of addresses) assert.equal(await traffic.statusOf(get(traffic.urlOf(address, 80))), 200);
    });
  };
  await untilServedBy(NODES);
  const startedAt = Date.now();
  await release.node.powerOff(outage.node);
  await untilServedBy(NODES.filter((node) => node !== outage.node));
  note(`DaemonSet: the dead node's addresses left the status after ${seconds(startedAt, Date.now())}`);
});

test.run();
