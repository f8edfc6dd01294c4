// runner: tier full
// runner: needs kubernetes
// runner: limit 180 s
/** The rendered Services of Gateways against the defaults and immutable fields of a dual-stack kube-apiserver. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { InProcessCluster } from "../../e2e/harness/in-process.ts";
import { withGatewayClass } from "../../libraries/gateway/objects.ts";
import { edgeWith, parameters, renderWith, servicesOf, vpnClass } from "../../libraries/gateway/parameter-objects.ts";
import { needing } from "../../support/skip.ts";
import { missingRealPlane, startRealPlane } from "../kube/real-plane.ts";

const test = needing(base, missingRealPlane());
const SERVICES = { apiVersion: "v1", resource: "services", namespace: "default" };
const libraries = withGatewayClass().put(vpnClass());
let cluster;
let client;

const list = async () =>
  (await client.list(SERVICES, { labelSelector: "gateway.networking.k8s.io/gateway-name" })).items;

test.before(async () => {
  const plane = await startRealPlane("127.41.9.61", { KUBE_SERVICE_CIDR: "10.255.0.0/16,fd00:10::/112" });
  cluster = await new InProcessCluster().open(plane);
  client = cluster.connect();
});
test.after.each(async () => {
  for (const { metadata } of await list()) await client.delete(SERVICES, metadata.name);
});
test.after(async () => {
  await client.close();
  await cluster.close();
});

/** Renders and applies twice, so that the second render sees the server's defaults. */
async function settle(spec, ...addresses) {
  const edge = edgeWith({ gatewayClassName: "vpn", addresses: addresses.map((value) => ({ value })) });
  let rendered;
  for (let round = 0; round < 2; round++) {
    rendered = await renderWith(libraries, edge, parameters("platform/vpn", { spec }), ...(await list()));
    for (const service of servicesOf(rendered)) await client.apply(SERVICES, service, { force: true });
  }
  return { specs: (await list()).map((service) => service.spec), events: rendered.events.join() };
}
const families = ({ specs }) => specs.map((spec) => `${spec.loadBalancerIP} ${spec.ipFamilies}`).toSorted();

test("each Service gets the family of its address, also as the first of two", async () => {
  const addresses = ["192.0.2.7", "2001:db8::7"];
  const single = await settle({ ipFamilies: ["IPv4"] }, ...addresses);
  assert.equal([families(single), single.events], [["192.0.2.7 IPv4", "2001:db8::7 IPv6"], ""]);
  const dual = await settle({ ipFamilyPolicy: "PreferDualStack" }, ...addresses);
  assert.equal([families(dual), dual.events], [["192.0.2.7 IPv4,IPv6", "2001:db8::7 IPv6,IPv4"], ""]);
  assert.equal(await settle({ ipFamilyPolicy: "SingleStack" }, ...addresses), single);
});

test("a dual-stack Service keeps both families when its parameters name no policy", async () => {
  await settle({ ipFamilyPolicy: "PreferDualStack" }, "192.0.2.7");
  assert.equal(families(await settle({}, "192.0.2.7")), ["192.0.2.7 IPv4,IPv6"]);
});

test("an existing load balancer keeps its class and family, and the Gateway reports both", async () => {
  const [before] = (await settle({ loadBalancerClass: "a" })).specs;
  const { specs, events } = await settle({ loadBalancerClass: "b" }, "2001:db8::7");
  assert.equal(specs, [{ ...before, loadBalancerIP: "2001:db8::7" }]);
  assert.match(events, /RecreationRequired.*differs in loadBalancerClass, ipFamilies\./);
});

test("invalid parameters change nothing, and corrected ones can change the type in place", async () => {
  const spec = { loadBalancerClass: "a", externalTrafficPolicy: "Local", loadBalancerSourceRanges: ["10.0.0.0/8"] };
  const { specs } = await settle(spec);
  assert.equal((await settle({ type: "typo" })).specs, specs);
  assert.equal((await settle(spec)).specs, specs);
  await settle({ type: "typo" });
  const [changed] = (await settle({ type: "ClusterIP" })).specs;
  assert.equal([changed.type, changed.clusterIP], ["ClusterIP", specs[0].clusterIP]);
  assert.is((await settle({ loadBalancerClass: "b" })).specs[0].loadBalancerClass, "b");
});

test.run();
