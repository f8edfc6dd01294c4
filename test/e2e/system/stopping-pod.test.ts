// runner: shared process
/**
 * A terminating HAProxy pod gets changes for as long as it serves, and holds nothing up afterwards. The test writes the
 * pod's status as a kubelet would. The tests follow one pod to its end.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { join } from "node:path";
import { test as base } from "uvu";
import { requestAgent } from "../../../src/agent/index.ts";
import { send } from "../../libraries/harness/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { CONFIG } from "../harness/configuration.ts";
import { awaitAnswers, whileAnswering } from "./answers.ts";
import { clusterObjects, endpoints, gateway, httpRoute, keySecret, tenant } from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
const system = new System({ size: 1 });
test.after(() => system.close());

const NAME = "haproxy-0";
const PODS = { apiVersion: "v1", resource: "pods", namespace: "default" };
const HAPTIC_API = "haproxy-haptic.org/v1alpha1";
const RUNNING = { running: {} };
let pod;
let edits = 0;

const setStatus = (status) => system.client.mergePatch(PODS, NAME, { status }, { subresource: "status" });
const setContainers = ({ isAgentReady = true, sidecar = RUNNING }) =>
  setStatus({
    containerStatuses: [
      { name: "agent", ready: isAgentReady, state: RUNNING },
      { name: "haproxy", ready: true, state: RUNNING },
      { name: "log-shipper", ready: sidecar === RUNNING, state: sidecar },
    ],
  });
const first = (apiVersion, kind) => system.api.objects.list(apiVersion, kind)[0];
const deploymentToPod = () =>
  first(HAPTIC_API, "HAProxyCfg")?.status?.deployedToPods?.find(({ podName }) => podName === NAME);

/** Moves the endpoints and revokes the API key, and waits until each pod of `system.pods` has followed. */
async function moveAndRevoke(): Promise<void> {
  const color = ++edits % 2 === 0 ? "blue" : "green";
  system.put(endpoints("shop", color), keySecret("shop", `key-${edits}`));
  await awaitAnswers(system, { [`shop.test/admin key-${edits}`]: color, [`shop.test/admin key-${edits - 1}`]: 401 });
}

/** Also edits a route, whose status must follow. */
async function assertOthersProceed(): Promise<void> {
  await moveAndRevoke();
  system.put(httpRoute("shop", "site", [{ type: "PathPrefix", value: `/${edits}` }]));
  await eventually("the route's status is current", () => {
    const { metadata, status } = first("gateway.networking.k8s.io/v1", "HTTPRoute");
    const accepted = status?.parents[0]?.conditions.find(({ type }) => type === "Accepted");
    return accepted?.status === "True" && accepted.observedGeneration === metadata.generation;
  });
  const config = system.api.objects.get({
    ...CONFIG,
    apiVersion: HAPTIC_API,
    kind: "HAProxyTemplateConfig",
    namespace: "default",
  });
  assert.equal(config.status.conditions.find(({ type }) => type === "Deployed").status, "True");
}

test("a pod follows endpoints and revocations during its preStop sleep", async () => {
  await system.start([...(await clusterObjects()), ...(await tenant("shop")), gateway(["shop"])]);
  await system.addPod();
  [pod] = system.pods;
  await setContainers({});
  // The embedded API has no grace period.
  await system.client.mergePatch(PODS, NAME, { metadata: { finalizers: ["example.com/kubelet"] } });
  await system.client.delete(PODS, NAME);
  await moveAndRevoke();
});

test("it still does after one of its sidecars has exited", async () => {
  await setContainers({ sidecar: { terminated: { exitCode: 0 } } });
  await moveAndRevoke();
  await moveAndRevoke();
});

test("a controller that starts meanwhile finds the pod", async () => {
  await system.stopReplica("a");
  await system.startReplica("b");
  await moveAndRevoke();
});

test("it still follows while it drains and is not ready", async () => {
  const drained = requestAgent(join(pod.baseDir, "haptic-drain.sock"), "GET", "/drain");
  await whileAnswering(system, { "shop.test/admin": 401 }, async () => {
    await eventually(
      "it is not ready",
      async () => (await send(pod.address, { port: 8404, path: "/ready" })).status === 503,
    );
    await setStatus({ conditions: [{ type: "Ready", status: "False" }] });
    await moveAndRevoke();
  });
  await drained;
});

test("once its HAProxy has stopped, the changes that it refuses are no fault", async () => {
  system.pods.shift();
  pod.haproxy().kill("SIGUSR1");
  await eventually("the agent has let go of HAProxy", () => !pod.agent().isReady());
  await assertOthersProceed();
  await eventually("it has refused three times", () => deploymentToPod()?.consecutiveErrors >= 3);
  const reasons = [...(await system.leader()).handle.faults(), ...system.api.objects.list("v1", "Event")].map(
    ({ reason }) => reason,
  );
  assert.ok(!reasons.includes("ApplyFailed") && !reasons.includes("PodLagging"), reasons.join());
});

test("a terminating pod that never responds holds up neither changes nor status, even if it was last seen ready", async () => {
  await setStatus({ conditions: [{ type: "Ready", status: "True" }] });
  await pod.agent().close();
  const sockets = new Set();
  const silent = createServer((socket) => sockets.add(socket.on("error", () => undefined)));
  await once(silent.listen(5555, pod.address), "listening");
  try {
    await assertOthersProceed();
    await eventually("the controller waits for it", () => sockets.size > 0);
    await assertOthersProceed();
  } finally {
    silent.close();
    for (const socket of sockets) socket.destroy();
  }
});

test("the controller forgets the pod when its agent is reported unready", async () => {
  await setContainers({ isAgentReady: false });
  await eventually("it is not listed", () => deploymentToPod() === undefined);
  await system.settle();
});

test.run();
