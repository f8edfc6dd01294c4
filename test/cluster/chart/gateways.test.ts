// runner: tier ci
/** What the chart gives the Services of Gateways, and the permissions to clean up after a feature. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const AWS = "service.beta.kubernetes.io/aws-load-balancer-";
const annotate = (keys) => Object.fromEntries(keys.map((key) => [key, "x"]));
const grants = (role, resource) =>
  [...new Set(role.rules.filter(({ resources }) => resources.includes(resource)).flatMap(({ verbs }) => verbs))].join();

async function inheritedFrom(service, extraContext = {}, values = {}) {
  const release = await renderSlimChart({
    ...values,
    haproxy: { service },
    controller: { config: { templatingSettings: { extraContext } } },
  });
  return release.get("HAProxyTemplateConfig").spec.templatingSettings.extraContext.gateway.service.inherited;
}

const RESTRICTIONS = [
  ...["scheme", "internal", "type", "subnets", "security-groups", "nlb-target-type"].map((name) => AWS + name),
  "service.beta.kubernetes.io/azure-load-balancer-internal",
  "service.beta.kubernetes.io/azure-allowed-ip-ranges",
  "service.beta.kubernetes.io/load-balancer-source-ranges",
  "service.beta.kubernetes.io/alibaba-cloud-loadbalancer-address-type",
  "networking.gke.io/load-balancer-type",
  "load-balancer.hetzner.cloud/disable-public-network",
  "load-balancer.hetzner.cloud/use-private-ip",
  "loadbalancer.openstack.org/subnet-id",
  "metallb.io/address-pool",
  "example.com/unknown",
];
const SINGLE = [
  ...["name", "eip-allocations", "private-ipv4-addresses", "ssl-cert", "ssl-ports"].map((name) => AWS + name),
  ...["backend-protocol", "healthcheck-port", "proxy-protocol"].map((name) => AWS + name),
  "service.beta.kubernetes.io/azure-load-balancer-ipv4",
  "service.beta.kubernetes.io/azure-pip-name",
  "service.beta.kubernetes.io/azure-load-balancer-health-probe-request-path",
  "service.beta.kubernetes.io/port_80_no_lb_rule",
  "service.beta.kubernetes.io/do-loadbalancer-certificate-id",
  "kubernetes.digitalocean.com/load-balancer-id",
  "networking.gke.io/load-balancer-ip-addresses",
  "external-dns.alpha.kubernetes.io/hostname",
  "metallb.io/loadBalancerIPs",
  "metallb.io/allow-shared-ip",
  "lbipam.cilium.io/ips",
  "io.cilium/lb-ipam-ips",
  "service.beta.kubernetes.io/scw-loadbalancer-ip-ids",
  "load-balancer.hetzner.cloud/private-ipv4",
  "kubernetes.civo.com/ipv4-address",
];

test("Gateway Services inherit the access restrictions of haproxy.service, but not its addresses or ports", async () => {
  const spec = {
    type: "LoadBalancer",
    loadBalancerClass: "example.com/internal",
    loadBalancerSourceRanges: ["10.0.0.0/8"],
    externalTrafficPolicy: "Local",
  };
  const inherited = await inheritedFrom({
    ...spec,
    loadBalancerIP: "10.0.0.9",
    externalIPs: ["10.0.0.8"],
    annotations: annotate([...RESTRICTIONS, ...SINGLE]),
    labels: { pool: "office", "app.kubernetes.io/part-of": "edge" },
  });
  assert.deepEqual(inherited, { spec, annotations: annotate(RESTRICTIONS), labels: { pool: "office" } });
});

test("the Service created for a Gateway inherits the AWS load balancer scheme from the commonAnnotations Helm value", async () => {
  const commonAnnotations = { [`${AWS}scheme`]: "internal", [`${AWS}subnets`]: "all", [`${AWS}name`]: "edge" };
  const service = { annotations: { [`${AWS}subnets`]: "own" } };
  const inherited = await inheritedFrom(service, {}, { commonAnnotations, commonLabels: { pool: "office" } });
  assert.deepEqual(inherited.annotations, { [`${AWS}scheme`]: "internal", [`${AWS}subnets`]: "own" });
  assert.deepEqual(inherited.labels, { pool: "office" });
});

test("the Service created for a Gateway inherits loadBalancerSourceRanges, but not clusterIP, from haproxy.service.spec", async () => {
  const annotations = annotate([`${AWS}proxy-protocol`]);
  const spec = { loadBalancerSourceRanges: ["10.1.0.0/16"], allocateLoadBalancerNodePorts: false };
  const service = { annotations, loadBalancerSourceRanges: ["10.0.0.0/8"], spec: { ...spec, clusterIP: "10.96.0.9" } };
  assert.deepEqual(await inheritedFrom(service, { proxyProtocol: { enabled: true } }), {
    annotations,
    spec: { type: "LoadBalancer", ...spec },
  });
});

test("a Gateway's Service inherits the annotations of haproxy.service.internal only if haproxy.service.enabled is false", async () => {
  const internal = { enabled: true, annotations: annotate([`${AWS}scheme`]) };
  assert.equal((await inheritedFrom({ internal })).annotations, undefined);
  assert.deepEqual((await inheritedFrom({ enabled: false, internal })).annotations, internal.annotations);
});

test("with Gateway API disabled, RBAC lets the controller delete leftover Services and EndpointSlices but not create them", async () => {
  const templateLibraries = { gateway: { enabled: false } };
  const { all, get } = await renderSlimChart({ controller: { templateLibraries, watchNamespaces: ["shop"] } });
  const cluster = get("ClusterRole", "edge-haptic");
  const shop = all("Role").find((r) => r.metadata.namespace === "shop");
  const resources = ["services", "endpointslices", "gateways", "gateways/status", "gatewayclasses"];
  const remove = "get,list,watch,delete";
  const sorted = (role) => resources.map((resource) => grants(role, resource).split(",").sort().join());
  const canRemove = "delete,get,list,watch";
  const canRead = "get,list,watch";
  assert.deepEqual(sorted(shop), [canRemove, canRemove, canRead, "patch", ""]);
  assert.deepEqual(sorted(cluster), ["", "", "", "", canRemove]);
  assert.equal(grants(get("Role", "haptic"), "statefulsets"), remove);

  const strict = await renderSlimChart({ controller: { templateLibraries }, rbac: { cleanup: false } });
  assert.deepEqual(sorted(strict.get("ClusterRole", "edge-haptic")), [canRead, canRead, "", "", ""]);
  assert.equal(grants(strict.get("Role", "haptic"), "statefulsets"), "");
});

test("listing a namespace in sharedAddress adds its library and names its class after the release's", async () => {
  const specOf = async (values) => (await renderSlimChart(values)).get("HAProxyTemplateConfig").spec;
  const spec = await specOf({ sharedAddress: { namespaces: ["infra"] }, gatewayClass: { name: "public" } });
  assert.deepEqual(spec.templatingSettings.extraContext.sharedAddress, {
    className: "public-shared",
    namespaces: ["infra"],
  });
  assert.match(JSON.stringify(spec.libraryRefs), /shared-address/);
  assert.doesNotMatch(JSON.stringify(await specOf({})), /shared-?address/i);
});

test.run();
