/** The routability of a Gateway's addresses. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { gateway, listener, problems, statusOf, withGatewayClass } from "./objects.ts";

const AWS_TYPE = "service.beta.kubernetes.io/aws-load-balancer-type";
const inherited = {
  annotations: { [AWS_TYPE]: "external" },
  spec: { loadBalancerClass: "nlb", externalTrafficPolicy: "Local", externalIPs: ["192.0.2.99"] },
};
const installation = withGatewayClass({ extraContext: { gateway: { service: { inherited } } } });
const cluster = { routability: "Cluster" };

/** Returns a function that sets spec.addresses, and gives the Services addresses as Kubernetes would. */
function createEditor(libraries = installation) {
  let services = [];
  const numbers = new Map();
  function assign(service) {
    const { metadata, spec } = service;
    if (!numbers.has(metadata.name)) numbers.set(metadata.name, numbers.size + 1);
    const number = numbers.get(metadata.name);
    const existing = services.find((each) => each.metadata.name === metadata.name);
    const clusterIP = spec.clusterIP ?? existing?.spec.clusterIP ?? `10.96.0.${number}`;
    const status = { loadBalancer: { ingress: spec.type === "LoadBalancer" ? [{ ip: `192.0.2.${number}` }] : [] } };
    return { ...service, spec: { ...spec, clusterIP, clusterIPs: [clusterIP] }, status };
  }
  async function reconcile(edge) {
    const rendered = await libraries.put(edge, ...services).render();
    libraries.remove(edge, ...services);
    const objects = [...rendered.result.effects.resources.values()].map(({ object }) => object);
    services = objects.filter(({ kind }) => kind === "Service").map(assign);
    return statusOf(rendered, "Gateway", "edge");
  }
  return async (...addresses) => {
    const edge = gateway("edge", [listener("http", "HTTP", 80)], { addresses });
    await reconcile(edge);
    const status = await reconcile(edge);
    const reported = status.addresses.map(({ value, routability = "" }) => `${value} ${routability}`.trim());
    return { services, reported, problems: problems(status) };
  };
}

test("a Cluster address gets a ClusterIP Service without the settings that would expose it", async () => {
  const result = await createEditor()(cluster);
  assert.equal([result.reported, result.problems], [["10.96.0.1 Cluster"], ""]);
  const [{ spec, metadata }] = result.services;
  assert.equal(Object.keys(spec).sort(), ["clusterIP", "clusterIPs", "ports", "type"]);
  assert.is(metadata.annotations[AWS_TYPE], undefined);
});

test("each address stays while others are added, reordered and removed", async () => {
  const edit = createEditor();
  await edit(cluster);
  assert.equal((await edit({}, cluster)).reported, ["192.0.2.2", "10.96.0.1 Cluster"]);
  assert.equal((await edit(cluster, {})).reported, ["10.96.0.1 Cluster", "192.0.2.2"]);
  assert.equal((await edit({})).reported, ["192.0.2.2"]);
  assert.is((await edit(cluster, { value: "192.0.2.2" })).problems, "");
});

test("a Gateway keeps its load balancer and is rejected if that address becomes Cluster", async () => {
  const edit = createEditor();
  await edit();
  const result = await edit(cluster);
  assert.equal(result.reported, ["192.0.2.1"]);
  assert.match(result.problems, /Accepted=False\/UnsupportedAddress.*AddressesAssigned=False\/NotAssigned/);
});

test("an unsupported routability does not make a cluster IP public", async () => {
  const edit = createEditor();
  await edit(cluster);
  const result = await edit({ routability: "example.com/VPC" });
  assert.equal(result.reported, ["10.96.0.1 Cluster"]);
  assert.match(result.problems, "Accepted=False/UnsupportedAddress Programmed=False/AddressNotAssigned");
});

test("a value becomes the cluster IP of a new Service, but not of an existing one", async () => {
  const edit = createEditor();
  assert.equal((await edit({ ...cluster, value: "10.96.0.50" })).reported, ["10.96.0.50 Cluster"]);
  const result = await edit({ ...cluster, value: "10.96.0.51" }, {});
  assert.equal(result.reported, ["192.0.2.2"]);
  assert.is(result.problems, "Programmed=False/AddressNotAssigned AddressesAssigned=False/PartiallyAssigned");
});

test("the standard's test value is repeated in the status", async () => {
  const result = await createEditor()({ routability: "testing.x-k8s.io/sentinel" });
  assert.equal([result.reported, result.problems], [["192.0.2.1 testing.x-k8s.io/sentinel"], ""]);
});

test("routability has no effect if the user lists it in knownFields", async () => {
  const own = withGatewayClass({ extraContext: { gateway: { knownFields: { address: { routability: "any" } } } } });
  const result = await createEditor(own)(cluster);
  assert.equal([result.reported, result.problems], [["192.0.2.1"], ""]);
});

test.run();
