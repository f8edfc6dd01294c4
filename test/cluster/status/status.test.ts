// runner: tier ci
// runner: open realm
// runner: limit 300 s
/** What the bundled libraries write back: status, a Gateway's Service and EndpointSlices, and Events. */
import { hash } from "node:crypto";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { CONFIG } from "../../e2e/harness/configuration.ts";
import { gateway, listener, problems, route, rule } from "../../libraries/gateway/objects.ts";
import { ingress, service } from "../../libraries/harness/index.ts";
import { type Stage, startStage } from "./harness.ts";
import { faultsOf } from "../../support/api-faults.ts";

let stage: Stage;
test.after(() => stage?.close());

const http = listener("http", "HTTP", 80);
const serviceOf = (name) => stage.list("Service").find(({ metadata }) => metadata.name.startsWith(`gateway-${name}-`));
const sliceOf = (name) => stage.get("EndpointSlice", `${serviceOf(name)?.metadata.name}-ipv4`);
const readiness = () =>
  sliceOf("edge")
    .endpoints.map(({ targetRef, conditions }) => `${targetRef.name}=${conditions.ready}`)
    .join();
const setAddress = (name, ip) =>
  stage.patch("Service", name, { status: { loadBalancer: { ingress: ip ? [{ ip }] : null } } }, "status");
const addresses = () => [
  stage.get("Ingress", "site").status?.loadBalancer?.ingress?.[0]?.ip,
  stage.get("Gateway", "edge").status.addresses?.[0]?.value,
];
const condition = (status, type) => status?.conditions?.find((each) => each.type === type);
const programmed = () => condition(stage.get("Gateway", "edge").status, "Programmed");
const parentOf = (name) => stage.get("HTTPRoute", name).status?.parents?.[0];
const site = (id, routes) => ingress(id, routes, { ingressClassName: "haptic" });

// uvu hides errors that hooks throw, so the first test does the setup instead of a `before` hook.
test("an Ingress and a Gateway report the addresses of their Services", async () => {
  stage = await startStage("127.41.7.1");
  const ports = [{ name: "http", port: 80 }];
  const labels = { "app.kubernetes.io/component": "loadbalancer" };
  stage.put(service("web", { ports }), service("haproxy", { type: "LoadBalancer", ports }, { labels }));
  stage.put(site("site", { "site.test/": "web" }), route("old", [rule("/old", "web")]));
  await stage.until("the Gateway has a Service", () => serviceOf("edge"));
  setAddress("haproxy", "192.0.2.1");
  setAddress(serviceOf("edge").metadata.name, "192.0.2.2");
  await stage.until("both have an address", () => addresses().join() === "192.0.2.1,192.0.2.2" && parentOf("old"));
  assert.is(programmed().status, "True");
});

test("a changed HTTPRoute reports Programmed=False with the name of the ready HAProxy pod that has not loaded the change", async () => {
  const { a, b } = stage.pods;
  const before = (b.heldAt = b.applied);
  stage.put(route("new", [rule("/new", "web")]), route("old", [rule("/edited", "web")]));
  stage.put(site("late", { "late.test/": "web" }));
  await stage.until("both pods have accepted the plan", () => a.applied !== before && b.applied === a.applied, {
    limitMs: 3_000,
  });
  await stage.advance(3_000);
  assert.is(parentOf("new"), undefined);
  assert.is(condition(parentOf("old"), "Accepted").observedGeneration, 1);
  assert.not(stage.get("Ingress", "late").status?.loadBalancer?.ingress);
  assert.is(programmed().status, "True", "a reload within its interval is not a lag");

  const names = () => [
    condition(parentOf("new"), "Programmed"),
    condition(parentOf("old"), "Programmed"),
    programmed(),
    stage.events("late", "PodLagging")[0],
  ];
  await stage.until("the pod is named", () => names().every((each) => each?.message.endsWith(": default/b")), {
    stepMs: 100,
  });
  assert.is(problems(parentOf("new")), "Programmed=False/Pending");
  assert.is(condition(parentOf("old"), "Accepted").status, "True");
  assert.equal(addresses(), ["192.0.2.1", "192.0.2.2"]);
  assert.equal(stage.events("site", "PodLagging"), [], "an unchanged object is not disturbed");
  const event = await stage.until("the configuration has an Event", () => stage.events(CONFIG.name, "PodLagging")[0]);
  assert.match(event.message, "default/b on node worker-b (its reload is pending)");

  b.heldAt = undefined;
  await stage.until("the reload is noticed", () =>
    [parentOf("new"), parentOf("old")].every((each) => problems(each) === ""),
  );
  await stage.until(
    "the others follow",
    () => programmed().status === "True" && stage.events("late", "Resolved").length,
  );
  assert.is(condition(parentOf("old"), "Accepted").observedGeneration, 2);
  assert.not(stage.controller.faults().some(({ reason }) => reason === "PodLagging"));
});

test("a new HTTPRoute gets its status without waiting for an unready HAProxy pod to load the route", async () => {
  const { b } = stage.pods;
  b.heldAt = b.applied;
  stage.setReady("b", false);
  stage.put(route("unready", [rule("/unready", "web")]));
  await stage.until("the route is accepted", () => parentOf("unready"));
  stage.setReady("b", true);
  await stage.until(
    "the pod is reported",
    () => stage.controller.faults().some(({ reason }) => reason === "PodLagging"),
    { stepMs: 200 },
  );
  assert.is(problems(parentOf("unready")), "");
  b.heldAt = undefined;
});

test("when a load balancer Service loses its address, Ingress and Gateway status keep the old address for five minutes", async () => {
  const services = ["haproxy", serviceOf("edge").metadata.name];
  for (const name of services) setAddress(name, undefined);
  await stage.until("the Gateway reports the loss", () => programmed().reason === "AddressNotAssigned");
  await stage.advance(240_000);
  assert.equal(addresses(), ["192.0.2.1", "192.0.2.2"]);
  setAddress("haproxy", "192.0.2.3");
  await stage.until("the new address is reported", () => addresses()[0] === "192.0.2.3", { limitMs: 10_000 });
  setAddress("haproxy", undefined);
  await stage.until("the Gateway's period ends", () => addresses()[1] === undefined, {
    stepMs: 2_000,
    limitMs: 70_000,
  });
  assert.is(addresses()[0], "192.0.2.3", "a second loss starts a new period");
  await stage.until("the Ingress's period ends", () => addresses()[0] === undefined, { stepMs: 5_000 });
});

test("a Gateway keeps its Service and address when its GatewayClass is deleted or misspelled, or its only listener becomes invalid", async () => {
  const gatewayClass = (controllerName) => ({
    apiVersion: "gateway.networking.k8s.io/v1",
    kind: "GatewayClass",
    metadata: { name: "custom" },
    spec: { controllerName },
  });
  const custom = (listeners) => gateway("custom", listeners, { gatewayClassName: "custom" });
  const identity = (name) => [serviceOf(name)?.metadata.uid, serviceOf(name)?.spec.ports];
  stage.put(gatewayClass("haproxy-haptic.org/controller"), custom([http]));
  await stage.until("the Service has endpoints", () => sliceOf("custom"));
  setAddress(serviceOf("custom").metadata.name, "192.0.2.4");
  const status = () => stage.get("Gateway", "custom").status;
  await stage.until("the Gateway has an address", () => status()?.addresses?.length);
  const before = [identity("custom"), identity("edge"), sliceOf("edge").metadata.uid];

  for (const [mistake, fix] of [
    [() => stage.put(custom([listener("http", "example.org/other", 80)])), () => stage.put(custom([http]))],
    [() => stage.put(gateway("custom", [http], { gatewayClassName: "typo" })), () => stage.put(custom([http]))],
  ]) {
    mistake();
    await stage.until("the released pod port gets no traffic", () => !sliceOf("custom"));
    await stage.until("the mistake is reported", () => condition(status(), "Accepted")?.status !== "True");
    assert.equal(
      status().addresses.map(({ type, value }) => `${type} ${value}`),
      ["IPAddress 192.0.2.4"],
    );
    fix();
    await stage.until("the Gateway is accepted again", () => condition(status(), "Accepted")?.status === "True");
    await stage.until("the endpoints are back", () => sliceOf("custom"));
  }
  stage.remove("GatewayClass", "haptic");
  await stage.until("the installation's own class is back", () => stage.get("GatewayClass", "haptic")?.status);
  await stage.advance(1_000);
  assert.equal([identity("custom"), identity("edge"), sliceOf("edge").metadata.uid], before);

  stage.remove("GatewayClass", "custom");
  await stage.until("the deletion is reported", () => condition(status(), "haproxy-haptic.org/ServiceUpToDate"));
  assert.equal([identity("custom"), status().addresses.length, Boolean(sliceOf("custom"))], [before[0], 1, true]);
  stage.put(gatewayClass("example.org/other"));
  await stage.until("the Service is released", () => !serviceOf("custom"));
});

test("a Gateway gets a ResourceApplyFailed Event when a quota prevents the creation of its Service", async () => {
  const fault = { type: "status", code: 403, reason: "Forbidden", message: "exceeded quota: balancers" };
  const quota = faultsOf(stage.api).add({ fault, verbs: ["patch", "create"], resources: ["services"] });
  stage.put(gateway("denied", [http]));
  const failure = () => stage.events("denied", "ResourceApplyFailed")[0];
  const { message, metadata, involvedObject } = await stage.until("the Gateway has an Event", failure);
  assert.match(message, /^Service default\/gateway-denied-.*exceeded quota: balancers/);
  assert.is(involvedObject.uid, stage.get("Gateway", "denied").metadata.uid);
  await stage.until("the condition points to it", () =>
    condition(stage.get("Gateway", "denied").status, "Programmed")?.message.includes("See the Gateway's Events"),
  );

  stage.remove("Event", metadata.name);
  await stage.until("the Event is back", failure, { stepMs: 5_000 });
  faultsOf(stage.api).remove(quota);
  await stage.until("the failure is resolved", () => serviceOf("denied") && stage.events("denied", "Resolved")[0], {
    stepMs: 500,
  });
});

test("a Gateway is not programmed while its EndpointSlice or its Service cannot be written", async () => {
  setAddress(serviceOf("edge").metadata.name, "192.0.2.2");
  const fault = { type: "status", code: 403, reason: "Forbidden", message: "denied by a policy" };
  for (const [resource, kind, change] of [
    ["endpointslices.discovery.k8s.io", "EndpointSlice", () => stage.setReady("a", false)],
    ["services", "Service", () => stage.put(gateway("edge", [http], { infrastructure: { labels: { a: "b" } } }))],
  ]) {
    await stage.until("it is programmed", () => programmed().status === "True", { stepMs: 500 });
    const denial = faultsOf(stage.api).add({ fault, verbs: ["patch"], resources: [resource] });
    change();
    await stage.until("the failure is reported", () => programmed().reason === "ResourceApplyFailed");
    assert.is(programmed().status, "False");
    assert.match(programmed().message, new RegExp(`^${kind}\\S* default/gateway-edge-.*denied by a policy`));
    faultsOf(stage.api).remove(denial);
  }
  stage.setReady("a", true);
  await stage.until("it is programmed again", () => programmed().status === "True", { stepMs: 500 });
});

test("the controller adopts a Service from a second HAPTIC installation only after that installation's HAProxyTemplateConfig is gone", async () => {
  const MANAGED_BY = "haproxy-haptic.org/managed-by";
  const { name, uid, labels } = serviceOf("edge").metadata;
  const ours = labels[MANAGED_BY];
  const { apiVersion, kind, spec } = stage.get("HAProxyTemplateConfig", CONFIG.name);
  const long = "x".repeat(70);
  for (const [other, label] of [
    ["other", "default.other"],
    [long, `default.${"x".repeat(42)}-${hash("sha256", `default.${long}`).slice(0, 12)}`],
  ]) {
    stage.put({ apiVersion, kind, metadata: { name: other, namespace: "default" }, spec });
    stage.patch("Service", name, { metadata: { labels: { [MANAGED_BY]: label } } });
    await stage.until("the other release is named", () => programmed().message.includes(`but by ${label}.`));
    assert.is(serviceOf("edge").metadata.labels[MANAGED_BY], label);
    stage.remove(kind, other);
    await stage.until("it is adopted", () => programmed().status === "True", { stepMs: 500 });
    assert.equal([serviceOf("edge").metadata.labels[MANAGED_BY], serviceOf("edge").metadata.uid], [ours, uid]);
  }
});

test("after loadBalancerClass changes, a Gateway reports RecreationRequired until the user deletes the Gateway's old Service", async () => {
  const service = { inherited: { spec: { loadBalancerClass: "example.com/internal" } } };
  const spec = { templatingSettings: { extraContext: { gateway: { service } } } };
  stage.patch("HAProxyTemplateConfig", CONFIG.name, { spec });
  const outdated = () => condition(stage.get("Gateway", "edge").status, "haproxy-haptic.org/ServiceUpToDate");
  await stage.until("it is reported", () => outdated() && stage.events("edge", "RecreationRequired")[0]);
  assert.equal([serviceOf("edge").spec.loadBalancerClass, programmed().status], [undefined, "True"]);
  stage.remove("Service", serviceOf("edge").metadata.name);
  await stage.until("the Service is back", () => serviceOf("edge"));
  assert.is(serviceOf("edge").spec.loadBalancerClass, "example.com/internal");
  await stage.until("the report ends", () => !outdated());
});

test("a Gateway's EndpointSlice tracks pod readiness even while HAProxy's configuration check hangs", async () => {
  const check = Promise.withResolvers();
  stage.checkDone = check.promise;
  stage.put(route("unchecked", [rule("/unchecked", "web")]));
  for (const isReady of [false, true]) {
    stage.setReady("a", isReady);
    await stage.until("the slice follows", () => readiness() === `a=${isReady},b=true`, { stepMs: 1, limitMs: 100 });
  }
  check.resolve();
});

test("a status that another release keeps overwriting gets a warning, until that ends", async () => {
  const RIVALS = [
    ["networking.k8s.io/v1", "Ingress", "site", { loadBalancer: { ingress: [{ ip: "192.0.2.99" }] } }],
    ["gateway.networking.k8s.io/v1", "Gateway", "edge", { addresses: [{ type: "IPAddress", value: "192.0.2.99" }] }],
  ];
  setAddress("haproxy", "192.0.2.1");
  setAddress(serviceOf("edge").metadata.name, "192.0.2.2");
  const isRepaired = () => addresses().join() === "192.0.2.1,192.0.2.2";
  await stage.until("both have their address", isRepaired);
  const overwrite = async () => {
    for (const [apiVersion, kind, name, status] of RIVALS) {
      const target = { apiVersion, resource: kind === "Ingress" ? "ingresses" : "gateways", namespace: "default" };
      const body = { apiVersion, kind, metadata: { name, namespace: "default" }, status };
      await stage.kube.apply(target, body, { subresource: "status", fieldManager: "haptic/other.haptic", force: true });
    }
    await stage.until("the addresses are repaired", isRepaired, { stepMs: 500 });
  };
  const conflicts = () => stage.list("Event").filter(({ reason }) => reason === "StatusConflict");
  await overwrite();
  await stage.advance(2_000);
  assert.equal(conflicts(), [], "neither the earlier rollouts nor a single write are a conflict");
  for (let round = 0; round < 3; round++) await overwrite();
  await stage.until("both have the Event", () => conflicts().length === 2);
  for (const { message } of conflicts()) assert.match(message, /other\.haptic keeps .* ingressClass\.controller/);
  const isResolved = (name) => stage.events(name, "Resolved").some(({ message }) => message.includes("StatusConflict"));
  await stage.until("both are resolved", () => isResolved("site") && isResolved("edge"), { stepMs: 5_000 });
});

test("a backlog of 1,200 Events in one namespace is written without delaying other namespaces' Events", async () => {
  const paths = (name, length) =>
    Object.fromEntries(Array.from({ length }, (_, i) => [`${name}.test/${i}`, `absent-${i}`]));
  await stage.controller.close();
  stage.put(...["noisy", "quiet"].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } })));
  for (let i = 0; i < 30; i++) stage.put(site(`noisy/site-${i}`, paths(`site-${i}`, 40)));
  stage.put(site("quiet/site", paths("quiet", 1)));
  await stage.restart();
  const written = (namespace) => stage.list("Event").filter(({ metadata }) => metadata.namespace === namespace);
  await stage.until("the quiet namespace has its Event", () => written("quiet").length > 0);
  assert.ok(written("noisy").length < 100);
  await stage.until("all are written", () => written("noisy").length >= 1_200, { stepMs: 500 });
  assert.is(new Set(written("noisy").map(({ involvedObject }) => involvedObject.name)).size, 30);
});

test("a Gateway's EndpointSlice tracks the pods even after a controller restart with an invalid config", async () => {
  stage.patch("HAProxyTemplateConfig", CONFIG.name, { spec: { haproxyConfig: { template: "{{ typo }}" } } });
  await stage.restart();
  await stage.until(
    "it is rejected",
    () => stage.get("HAProxyTemplateConfig", CONFIG.name).status.validationStatus === "Invalid",
  );
  stage.addPod("c");
  stage.remove("Pod", "a");
  await stage.until("the slice follows", () => readiness().replace("a=false,", "") === "b=true,c=true");
  assert.not(stage.controller.ready());
});

test.run();
