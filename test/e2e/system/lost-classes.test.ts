// runner: shared process
/** Invalid parameters and deleted classes stop no route that was served. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { parameters, reference, vpnClass } from "../../libraries/gateway/parameter-objects.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { isFullTier } from "../../support/tier.ts";
import { awaitAnswers, whileAnswering } from "./answers.ts";
import { clusterObjects, endpoints, gateway, httpRoute, ingress, tenant, workload } from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
const system = new System({ extraContext: { statusAddresses: ["192.0.2.1"] } });
test.after(() => system.close());

const [ingressClass, ...others] = await clusterObjects();
const gatewayClass = { ...vpnClass(reference("vpn", { namespace: "default" })), metadata: { name: "vpn" } };
const withTimeout = (timeout) => ({
  ...parameters("vpn", { metadata: { annotations: { timeout } } }),
  metadata: { name: "vpn", namespace: "default" },
});
const onVpn = (name) => ({
  ...gateway(["ann"]),
  metadata: { name, namespace: "default" },
  spec: { ...gateway(["ann"]).spec, gatewayClassName: "vpn" },
});
const services = () =>
  system.api.objects
    .list("v1", "Service")
    .filter(({ metadata }) => metadata.ownerReferences)
    .map(({ metadata, spec }) => [metadata.uid, metadata.annotations.timeout, spec.ports]);
const addressOf = (name) =>
  system.api.objects.get({ apiVersion: "networking.k8s.io/v1", kind: "Ingress", namespace: "ann", name }).status
    ?.loadBalancer?.ingress?.[0].ip;
const faults = async () => (await system.leader()).handle.faults().map(({ object, reason }) => `${reason} ${object}`);
const awaitFault = (fault) => eventually(fault, async () => (await faults()).includes(fault));

const always = { "ann.test/": "blue", "ann.test/admin": 401, "new.test/": 404, "tls ann.test": "first" };
let original;
let color = "blue";

/** Also waits for a later change, so that the pods have a render that includes `change`. */
const disturbsNothing = (change) =>
  whileAnswering(system, always, async () => {
    await change();
    color = color === "blue" ? "green" : "blue";
    system.put(endpoints("bob", color));
    await awaitAnswers(system, { ...always, "bob.test/": color });
    assert.equal([services(), addressOf("site")], [original, "192.0.2.1"]);
  });

test("after a typo in its class's parameters a Gateway keeps serving, and a new one gets no Service", async () => {
  await system.start([
    ingressClass,
    ...others,
    ...(await tenant("ann")),
    ...workload("bob"),
    ingress("bob", "site", ["/"]),
    gatewayClass,
    withTimeout("60"),
    onVpn("edge"),
    httpRoute("ann", "app", [{ type: "PathPrefix", value: "/" }]),
  ]);
  always[`ann.gateway.test:${await system.gatewayPort()}/`] = "blue";
  await awaitAnswers(system, always);
  await eventually("the Ingress has its address", () => addressOf("site"));
  original = services();
  await disturbsNothing(async () => {
    system.put(withTimeout(120), onVpn("new"));
    await awaitFault("InvalidParameters Gateway default/edge");
    await awaitFault("InvalidParameters Gateway default/new");
  });
});

test("deleted classes keep their routes, guards, Services and addresses, and serve nothing new", () =>
  disturbsNothing(async () => {
    system.remove(ingressClass);
    system.remove(gatewayClass);
    await awaitFault("IngressClassDeleted Ingress ann/site");
    await awaitFault("GatewayClassDeleted Gateway default/edge");
    system.put(ingress("ann", "new", ["/"], {}, { host: "new.test" }));
    await awaitFault("IngressClassNotFound Ingress ann/new");
  }));

if (isFullTier) {
  test("they stay served after a failover", () =>
    disturbsNothing(async () => system.stopReplica((await system.leader()).name, "kill")));
}

test("they stay served after a restart of all controllers", () =>
  disturbsNothing(async () => {
    await eventually("the files are published", () =>
      system.api.objects.list("haproxy-haptic.org/v1alpha1", "HAProxyCfg").some(({ status }) => status?.auxiliaryFiles),
    );
    for (const name of system.replicas.keys()) await system.stopReplica(name);
    await system.startReplica("a");
    await awaitFault("IngressClassDeleted Ingress ann/site");
  }));

test("classes of another controller with the same names take the routes over", async () => {
  system.put({ ...ingressClass, spec: { controller: "example.org/other" } });
  system.put({ ...gatewayClass, spec: { controllerName: "example.org/other" } });
  await awaitAnswers(system, { "ann.test/": 404 });
  await eventually("the address and the Service go", () => !addressOf("site") && services().length === 0);
  assert.not.match((await faults()).join(), "ClassDeleted");
});

test.run();
