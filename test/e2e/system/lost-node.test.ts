// runner: shared process
/**
 * An HAProxy pod's node is cut off, and returns or stays dead. There is no kubelet: the test writes the pod's status as
 * Kubernetes would, and the controllers reach the pod's agent through a link that can be cut.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test as base } from "uvu";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { isFullTier } from "../../support/tier.ts";
import { AgentLink } from "./agent-link.ts";
import { awaitAnswers } from "./answers.ts";
import { clusterObjects, gateway, ingress, keySecret, tenant } from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
const fullTierTest = isFullTier ? test : () => {};
// The tests observe one leader, which must keep its Lease however busy the machine is.
const leaseTimes = { leaseDuration: "120s", renewDeadline: "90s", retryPeriod: "500ms" };
const system = new System({ controller: { metricsPort: 0, leaseTimes } });
const link = new AgentLink();
test.after(async () => {
  link.close();
  await system.close();
});

const NAME = "haproxy-0";
const PODS = { apiVersion: "v1", resource: "pods", namespace: "default" };
const oldRoute = ingress("shop", "old", ["/"]);
oldRoute.spec.rules[0].host = "old.test";
let pod;
let key = 0;

const setStatus = (status) => system.client.mergePatch(PODS, NAME, { status }, { subresource: "status" });
const published = () => system.api.objects.list("haproxy-haptic.org/v1alpha1", "HAProxyCfg")[0]?.status;
const leader = async () => (await system.leader()).handle;
const faultReasons = async () => (await leader()).faults().map(({ reason }) => reason);
const revokeKey = () => system.put(keySecret("shop", `key-${++key}`));
const awaitRevocation = () =>
  awaitAnswers(system, { [`shop.test/admin key-${key}`]: "blue", [`shop.test/admin key-${key - 1}`]: 401 });

/** Waits until every controller has seen the change, so that it is not merged with the next one. */
async function setReady(isReady) {
  const unaware = new Set(system.replicas.values());
  const stops = [...unaware].map((replica) =>
    replica.handle.bus.subscribe("test", ["PODS.LISTED"], ({ candidates }) => {
      if (candidates.find(({ name }) => name === NAME).isReady === isReady) unaware.delete(replica);
    }),
  );
  await setStatus({ conditions: [{ type: "Ready", status: isReady ? "True" : "False" }] });
  await eventually("the controllers have listed the pod", () => unaware.size === 0);
  for (const stop of stops) stop();
}

const awaitFleetOf = (size) =>
  eventually(`the status and the metrics count ${size} pods`, async () => {
    const { status, message } = published().conditions.find(({ type }) => type === "Ready");
    assert.deepEqual([status, message], ["True", `${size} of ${size} HAProxy pods run it`]);
    const metrics = await (await fetch(`http://127.0.0.1:${(await leader()).metricsPort}/metrics`)).text();
    const counts = [...metrics.matchAll(/^haptic_haproxy_fleet_(?:size|converged)\S* (\d+)/gm)];
    assert.deepEqual(
      counts.map(([, count]) => Number(count)),
      [size, size],
    );
    assert.deepEqual(
      (await faultReasons()).filter((reason) => /Apply|Agent|Pod/.test(reason)),
      [],
    );
    return true;
  });

async function replaceLeader() {
  await system.stopReplica((await system.leader()).name);
  await system.leader();
}

// uvu hides errors that hooks throw, so the first test does the setup.
test("the leader follows a pod to a new address", async () => {
  await system.start([...(await clusterObjects()), ...(await tenant("shop")), keySecret("shop", "key-0"), oldRoute]);
  [pod] = system.pods.toSorted((a, b) => a.address.localeCompare(b.address, "en", { numeric: true }));
  const podIP = await link.open(pod.address);
  await system.client.mergePatch(PODS, NAME, { spec: { nodeName: "worker-1" } });
  const containerStatuses = ["agent", "haproxy"].map((name) => ({ name, ready: true, state: { running: {} } }));
  await setStatus({ podIP, containerStatuses });
  await eventually("the leader uses the link", async () =>
    (await leader()).variables["pods"]().some(({ address, applied }) => address === `${podIP}:5555` && applied !== ""),
  );
  await system.settle();
});

test("a pod that returns from a partition gets a revocation and a deletion before any request times out", async () => {
  await awaitAnswers(system, { "old.test/": "blue" });
  const failures = [];
  const stop = (await leader()).bus.subscribe("test", ["POD.FAILED"], ({ message }) => failures.push(message));
  link.cut();
  await setReady(false);
  system.remove(oldRoute);
  revokeKey();
  const others = { pods: system.pods.filter((each) => each !== pod) };
  await awaitAnswers(others, { "old.test/": 404, "shop.test/admin key-0": 401 });
  await awaitAnswers({ pods: [pod] }, { "old.test/": "blue", "shop.test/admin key-0": "blue" });

  link.restore();
  await setReady(true);
  await awaitRevocation();
  await awaitAnswers(system, { "old.test/": 404 });
  stop();
  assert.doesNotMatch(failures.join("\n"), /no response within/);
});

fullTierTest("a slow reload finishes once, although the pod's readiness flaps meanwhile", async () => {
  await system.settle();
  const countReloads = () => readFileSync(pod.logFile, "utf8").match(/Loading success/g).length;
  const countListeners = () => readFileSync(join(pod.baseDir, "haproxy.cfg"), "utf8").match(/^\s*bind /gm).length;
  const reloads = countReloads();
  const listeners = countListeners();
  // A stopped master process does not answer the agent's reload command.
  pod.haproxy().kill("SIGSTOP");
  try {
    system.put(gateway(["shop"]));
    await eventually("the agent has written the Gateway's listener", () => countListeners() > listeners);
    for (const isReady of [false, true, false, true]) await setReady(isReady);
  } finally {
    pod.haproxy().kill("SIGCONT");
  }
  await system.settle();
  assert.equal(countReloads(), reloads + 1);
});

test("the Event about an unreachable pod names its node, and the pod counts while it is not terminating", async () => {
  link.refuse();
  await setReady(false);
  revokeKey();
  const { message } = await eventually("there is an Event", () =>
    system.api.objects.list("v1", "Event").find(({ reason }) => reason === "ApplyFailed"),
  );
  assert.match(message, /^Pod default\/haproxy-0 on node worker-1 does not run the latest configuration/);
  await eventually("the status lists its errors", () =>
    published()?.deployedToPods.some(({ podName, consecutiveErrors }) => podName === NAME && consecutiveErrors > 0),
  );
});

test("a pod that is terminating, not ready and unreachable leaves the status, the metrics and the faults", async () => {
  // A silent link takes three connect timeouts, so the shorter tier keeps the refusing one.
  if (isFullTier) link.cut();
  // The embedded API has no grace period.
  await system.client.mergePatch(PODS, NAME, { metadata: { finalizers: ["example.com/kubelet"] } });
  await system.client.delete(PODS, NAME);
  await awaitFleetOf(1);
});

test("a standby that takes over does not count it either", async () => {
  await replaceLeader();
  revokeKey();
  await awaitFleetOf(1);
});

test("it gets the changes and counts again once it responds", async () => {
  link.restore();
  await awaitRevocation();
  await awaitFleetOf(2);
});

test.run();
