// runner: tier full
// runner: limit 400 s
/** Tests resource status with two real HAProxy pods that have a minimum interval between reloads. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { Cluster } from "../harness/cluster.ts";
import { ask } from "../harness/hosts.ts";
import { isolated } from "../harness/isolation.ts";
import { apiServers } from "../harness/planes.ts";

const network = await isolated(import.meta.filename);
const test = needing(base, network.missing ?? missingHaproxy("3.4"));
const GATEWAYS = { apiVersion: "gateway.networking.k8s.io/v1", resource: "gateways", namespace: "default" };
let cluster: Cluster;
test.after(() => cluster?.close());

/** A new Gateway needs a reload. */
const createGateway = (name) =>
  cluster.client.create(GATEWAYS, {
    apiVersion: GATEWAYS.apiVersion,
    kind: "Gateway",
    metadata: { name },
    spec: { gatewayClassName: "haptic", listeners: [{ name: "http", protocol: "HTTP", port: 80 }] },
  });
const statusOf = async (name) => (await cluster.client.get(GATEWAYS, name)).status;

/** Once the listener is reported, both pods must respond on its port at the first attempt. */
async function assertServedWhenReported(name) {
  const readPort = async () => {
    const { items } = await cluster.client.list({ apiVersion: "v1", resource: "services", namespace: "default" });
    return items.find(({ metadata }) => metadata.name.startsWith(`gateway-${name}-`))?.spec.ports[0].targetPort;
  };
  const http = await eventually("the Gateway has a Service", readPort, 60_000);
  await eventually("the listener is reported", async () => (await statusOf(name))?.listeners, 60_000);
  for (const pod of [0, 1]) assert.is((await ask(cluster, pod, "any.test", false, { http, https: 0 })).status, 404);
}

test("a Gateway's status reports a new listener only after both HAProxy pods serve it", async () => {
  const options = { version: "3.4", pods: 2, prefix: network.prefix, standby: true } as const;
  cluster = new Cluster({ ...options, api: apiServers.embedded, agentFlags: ["--reload-interval-min=5s"] });
  await cluster.start();
  for (const name of ["one", "two", "three"]) {
    await createGateway(name);
    await assertServedWhenReported(name);
  }
  assert.ok((await cluster.counters()).appliesByMode["scheduled"] > 0, "a reload had to wait");
});

test("a new Gateway's Programmed condition names the HAProxy pod that cannot be updated because its agent sidecar hangs", async () => {
  const pid = cluster.pods[1].pod.pid("agent");
  process.kill(pid, "SIGSTOP");
  // Keep the pod ready, as a real kubelet would until several probes have failed.
  const { pod } = cluster.pods[1];
  pod.probe = () => Promise.resolve(true);
  try {
    await createGateway("four");
    const status = await eventually("the Gateway has a status", () => statusOf("four"), 60_000);
    assert.match(status.conditions.find(({ type }) => type === "Programmed").message, /: default\/haproxy-2$/);
    assert.not(status.listeners);
  } finally {
    process.kill(pid, "SIGCONT");
  }
  await assertServedWhenReported("four");
});

test.run();
