// runner: tier full
// runner: limit 240 s
/** What the metrics and the Ingresses' status say while reloads wait or an object is quarantined. */
import { setTimeout as sleep } from "node:timers/promises";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { service } from "../../libraries/harness/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { POD_LABELS } from "../harness/in-process.ts";
import { BAD_CIPHERS, clusterObjects, gateway, ingress, workload } from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
const system = new System({
  size: 1,
  reloadIntervalMs: 5_000,
  controller: { metricsPort: 0, metricsHost: "127.0.0.1" },
});
test.before(async () => {
  const balancer = service("haptic", { externalIPs: ["192.0.2.1"], ports: [{ port: 80 }] }, { labels: POD_LABELS });
  await system.start([...(await clusterObjects()), balancer, ...workload("ann"), ...workload("bob")]);
});
test.after(() => system.close());

test("reloads that wait for their interval count as no deployment error", async () => {
  const { handle } = await system.leader();
  const readErrors = async () => {
    const text = await (await fetch(`http://127.0.0.1:${handle.metricsPort}/metrics`)).text();
    return Number(/^haptic_deployment_errors_total (\d+)/m.exec(text)![1]);
  };
  const before = await readErrors();
  const edge = gateway(["ann"]);
  for (const port of [81, 82, 83, 84]) {
    edge.spec.listeners[0].port = port;
    system.put(edge);
    await sleep(1_500);
  }
  await system.settle();
  assert.ok(handle.variables["counters"]().appliesByMode.scheduled > 0);
  assert.is(await readErrors(), before);
});

test("an Ingress that leaves the class without a leader loses its address, although another is quarantined", async () => {
  const id = { apiVersion: "networking.k8s.io/v1", kind: "Ingress", namespace: "bob", name: "site" };
  const address = () => system.api.objects.get(id).status?.loadBalancer?.ingress?.[0]?.ip;
  const quarantined = async () => (await system.leader()).handle.variables["inputRejections"]().length;
  system.put(ingress("ann", "bad", ["/"], BAD_CIPHERS), ingress("bob", "site", ["/"]));
  await eventually("one has its address and one is quarantined", async () => address() && (await quarantined()) === 1);
  await system.stopReplica("a");
  system.put(ingress("bob", "site", ["/"], {}, { ingressClassName: "other" }));
  await system.startReplica("a");
  await eventually("the address is gone", () => address() === undefined);
  assert.is(await quarantined(), 1);
});

test.run();
