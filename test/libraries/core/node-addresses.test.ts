/** The library node-addresses: Ingresses and Gateways report the nodes that run HAProxy. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { gateway, listener, serviceOf, statusOf, withGatewayClass } from "../gateway/objects.ts";
import { ingress, service } from "../harness/index.ts";

const labels = { "app.kubernetes.io/component": "loadbalancer", "app.kubernetes.io/instance": "haptic" };
const node = (name, addresses) => ({
  apiVersion: "v1",
  kind: "Node",
  metadata: { name, uid: name },
  status: { addresses: Object.entries(addresses).map(([type, address]) => ({ type, address })) },
});
const pod = (name, nodeName, status = "True", metadata = {}) => ({
  ...service(name, { nodeName }, { labels, ...metadata }),
  kind: "Pod",
  status: { podIP: "10.244.0.9", conditions: [{ type: "Ready", status }] },
});

const cluster = (extraContext = {}) =>
  withGatewayClass({ libraries: ["node-addresses"], extraContext }).put(
    node("a", { InternalIP: "10.0.0.1", ExternalIP: "192.0.2.1" }),
    node("b", { InternalIP: "10.0.0.2", Hostname: "b.test" }),
    node("c", { InternalIP: "10.0.0.3" }),
    [pod("a1", "a"), pod("a2", "a"), pod("b", "b")],
    service("haptic", { type: "ClusterIP", clusterIP: "10.96.0.1" }, { labels }),
    ingress("site", { "site.test/": "absent" }),
    gateway("edge", [listener("http", "HTTP", 20080)]),
  );
const ofIngress = async (live) =>
  statusOf(await live.render(), "Ingress", "site").loadBalancer?.ingress.map(({ ip, hostname }) => ip ?? hostname);
const ofGateway = async (live) => statusOf(await live.render(), "Gateway", "edge").addresses.map(({ value }) => value);

test("an Ingress's status lists the node IPs of ready HAProxy pods, and never the cluster IP", async () => {
  const live = cluster().put(
    pod("starting", "c", "False"),
    pod("leaving", "c", "True", { deletionTimestamp: "2026-01-01T00:00:00Z" }),
    pod("foreign", "c", "True", { labels: { ...labels, "app.kubernetes.io/instance": "other" } }),
  );
  assert.equal(await ofIngress(live), ["10.0.0.2", "192.0.2.1"]);
  assert.equal(await ofIngress(live.put(pod("starting", "c")).remove(pod("b"), pod("a1"))), ["10.0.0.3", "192.0.2.1"]);
  assert.equal(await ofIngress(live.put(node("a", { ExternalIP: "2001:db8::1" }))), ["10.0.0.3", "2001:db8::1"]);
  assert.is(await ofIngress(live.remove(pod("starting"), pod("a2"))), undefined);
});

test("nodeAddresses.types selects the node addresses in an Ingress's status, and statusAddresses overrides them", async () => {
  const types = ["Hostname", "InternalIP"];
  assert.equal(await ofIngress(cluster({ nodeAddresses: { types } })), ["10.0.0.1", "b.test"]);
  assert.equal(await ofIngress(cluster({ statusAddresses: ["192.0.2.9"] })), ["192.0.2.9"]);
  const error = await ofIngress(cluster({ nodeAddresses: { types: ["External"] } })).catch(String);
  assert.match(error, /nodeAddresses.types .* ExternalIP/);
});

test("a Gateway's status lists node IPs unless its Service has the type LoadBalancer or ClusterIP", async () => {
  const nodes = ["10.0.0.2", "192.0.2.1"];
  assert.equal(await ofGateway(cluster({ gateway: { service: { enabled: false } } })), nodes);
  const live = cluster();
  const own = serviceOf(await live.render(), "edge");
  const status = { loadBalancer: { ingress: [{ ip: "192.0.2.80" }] } };
  for (const [type, expected] of Object.entries({
    NodePort: nodes,
    LoadBalancer: ["192.0.2.80"],
    ClusterIP: ["10.96.0.2"],
  })) {
    live.put({ ...own, spec: { ...own.spec, type, clusterIPs: ["10.96.0.2"] }, status });
    assert.equal(await ofGateway(live), expected, type);
  }
});

test.run();
