/** The Services of a Gateway: their settings, their names and their endpoints. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { endpointSlice, reasons } from "../harness/index.ts";
import { gateway, listener, problems, serviceOf, statusOf, withGatewayClass } from "./objects.ts";

const AWS = "service.beta.kubernetes.io/aws-load-balancer-";
const RECORD = "haproxy-haptic.org/load-balancer-settings";
const podSelector = { app: "haproxy" };
const inherited = {
  labels: { pool: "office" },
  annotations: { [`${AWS}scheme`]: "internal", [`${AWS}attributes`]: "a=b" },
  spec: { loadBalancerClass: "nlb", loadBalancerSourceRanges: ["10.0.0.0/8"], externalTrafficPolicy: "Local" },
};
const withService = (service) => withGatewayClass({ extraContext: { gateway: { service } } });
const internal = withService({ inherited, podSelector });
const plain = withGatewayClass();

const http = listener("http", "HTTP", 80);
const edge = gateway("edge", [http]);
const withAnnotations = (annotations) => gateway("edge", [http], { infrastructure: { annotations } });
const withAddresses = (...values) => gateway("edge", [http], { addresses: values.map((value) => ({ value })) });
const assigned = (service, ip = "192.0.2.1") => ({ ...service, status: { loadBalancer: { ingress: [{ ip }] } } });
const objectsOf = ({ result }, kind) =>
  result.effects.resources
    .values()
    .map(({ object }) => object)
    .filter((object) => object.kind === kind);
const outdated = (rendered) =>
  statusOf(rendered, "Gateway", "edge").conditions.find(({ reason }) => reason === "RecreationRequired")?.message;

async function render(libraries, ...objects) {
  const rendered = await libraries.put(...objects).render();
  libraries.remove(...objects);
  return rendered;
}
const created = async (libraries, object = edge) => assigned(serviceOf(await render(libraries, object), "edge"));

test("the Service created for a Gateway gets the labels, annotations and spec from the gateway.service.inherited setting", async () => {
  const service = await created(internal);
  const { ports: _ports, selector: _selector, ...spec } = service.spec;
  assert.equal(spec, { type: "LoadBalancer", ...inherited.spec });
  assert.is(service.metadata.annotations[`${AWS}scheme`], "internal");
  assert.is(service.metadata.labels.pool, "office");
  const rendered = await render(internal, edge, service);
  assert.equal(assigned(serviceOf(rendered, "edge")), service);
  assert.is(problems(statusOf(rendered, "Gateway", "edge")), "");
});

test("a Gateway gets a RecreationRequired Event if the configured loadBalancerClass differs from its existing Service's", async () => {
  const rendered = await render(internal, edge, await created(plain));
  const { metadata, spec } = serviceOf(rendered, "edge");
  assert.equal([spec.loadBalancerSourceRanges, spec.externalTrafficPolicy], [["10.0.0.0/8"], "Local"]);
  assert.is(metadata.annotations[`${AWS}attributes`], "a=b");
  assert.equal([spec.loadBalancerClass, metadata.annotations[`${AWS}scheme`]], [undefined, undefined]);
  assert.is(
    problems(statusOf(rendered, "Gateway", "edge")),
    "haproxy-haptic.org/ServiceUpToDate=False/RecreationRequired",
  );
  assert.match(outdated(rendered), `loadBalancerClass, ${AWS}scheme`);
  assert.equal(reasons(rendered, "Gateway default/edge"), ["RecreationRequired"]);
});

test("a Gateway's existing Service keeps its internal load balancer annotation after HAPTIC's settings stop specifying it", async () => {
  let service = await created(internal);
  for (let round = 0; round < 2; round++) {
    const rendered = await render(plain, edge, service);
    service = assigned(serviceOf(rendered, "edge"));
    assert.equal([service.spec.loadBalancerClass, service.metadata.annotations[`${AWS}scheme`]], ["nlb", "internal"]);
    assert.ok(outdated(rendered));
  }
});

test("a configured load balancer annotation is restored after someone deletes it from a Gateway's Service", async () => {
  const edited = structuredClone(await created(internal));
  delete edited.metadata.annotations[`${AWS}scheme`];
  assert.is(serviceOf(await render(internal, edge, edited), "edge").metadata.annotations[`${AWS}scheme`], "internal");
  const mutated = structuredClone(await created(plain));
  mutated.metadata.annotations["metallb.io/ip-allocated-from-pool"] = "first";
  mutated.spec.loadBalancerClass = "from-a-webhook";
  assert.not(outdated(await render(plain, edge, mutated)));
});

test("a Gateway's spec.infrastructure.annotations can switch its existing Service from internal to internet-facing", async () => {
  const own = withAnnotations({ [`${AWS}scheme`]: "internet-facing", [RECORD]: "x" });
  const rendered = await render(internal, own, await created(internal));
  const { annotations } = serviceOf(rendered, "edge").metadata;
  assert.equal([annotations[`${AWS}scheme`], annotations[RECORD]], ["internet-facing", "loadBalancerClass"]);
  assert.not(outdated(rendered));
});

test("setting type ClusterIP in gateway.service.inherited does not change the type of a Gateway's existing LoadBalancer Service", async () => {
  const libraries = withService({
    inherited: {
      annotations: { [`${AWS}scheme`]: "internet-facing" },
      spec: { type: "ClusterIP", loadBalancerSourceRanges: ["0.0.0.0/0"], externalTrafficPolicy: "Local" },
    },
  });
  const { ports: _ports, ...spec } = (await created(libraries)).spec;
  assert.equal(spec, { type: "ClusterIP" });
  const own = withAnnotations({
    [`${AWS}internal`]: "true",
    "service.beta.kubernetes.io/load-balancer-source-ranges": "10.0.0.0/8",
  });
  assert.not((await created(libraries, own)).metadata.annotations[`${AWS}scheme`]);
  const rendered = await render(libraries, own, await created(plain, own));
  const kept = serviceOf(rendered, "edge").spec;
  assert.equal([kept.type, kept.loadBalancerSourceRanges], ["LoadBalancer", undefined]);
  assert.match(outdated(rendered), "differs in type.");
});

test("each IP in a Gateway's spec.addresses keeps its own Service when the list is reordered, extended or shortened", async () => {
  const a = "192.0.2.1";
  const b = "192.0.2.2";
  const c = "192.0.2.3";
  const servicesFor = async (existing, ...values) => {
    const rendered = await render(plain, withAddresses(...values), ...existing);
    return objectsOf(rendered, "Service").map((service) => assigned(service, service.spec.loadBalancerIP ?? a));
  };
  const names = (services) =>
    Object.fromEntries(services.map((each) => [each.spec.loadBalancerIP, each.metadata.name]));
  const both = await servicesFor([], a, b);
  // The names that released versions gave to the first and the second address.
  const released = { [a]: "gateway-edge-d36d8465", [b]: "gateway-edge-72ed5200" };
  assert.equal(names(both), released);
  assert.equal(names(await servicesFor(both, b, a)), released);
  const second = await servicesFor(both, b);
  assert.equal(names(second), { [b]: released[b] });
  assert.equal(await servicesFor(second, b), second);
  assert.equal(second[0].spec.ports, both[0].spec.ports);
  assert.equal(names(await servicesFor(second, c, b)), { [c]: released[a], [b]: released[b] });
  assert.equal(names(await servicesFor(second)), { undefined: released[b] });
  assert.equal(names(await servicesFor(await servicesFor([]), b, a)), released, "pinning the assigned address");
  const status = statusOf(await render(plain, withAddresses(b), ...second), "Gateway", "edge");
  assert.equal([problems(status), status.addresses[0].value], ["", b]);
});

test("HAPTIC stops writing EndpointSlices for a Gateway's Service once Kubernetes fills them by selector", async () => {
  const service = await created(internal);
  assert.equal(service.spec.selector, podSelector);
  assert.not((await created(internal, gateway("other/edge", [http]))).spec.selector);
  const selected = endpointSlice(service.metadata.name, { endpoints: [{ addresses: ["10.0.0.1"] }] });
  selected.metadata.labels["endpointslice.kubernetes.io/managed-by"] = "endpointslice-controller.k8s.io";
  assert.ok(objectsOf(await render(internal, edge, service), "EndpointSlice").length);
  assert.equal(objectsOf(await render(internal, edge, service, selected), "EndpointSlice"), []);
  const broken = await render(internal, gateway("edge", [listener("udp", "UDP", 53)]), service);
  assert.equal(serviceOf(broken, "edge").spec.selector, { ...podSelector, "haproxy-haptic.org/no-listeners": "true" });
});

test.run();
