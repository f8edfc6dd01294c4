/** Gateways through the life of an internal release, on a real node. The tests build on one another. */
// runner: limit 1500 s
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { crdFiles } from "../../conformance/cluster.ts";
import { provideNode } from "../../parts/real-node.ts";
import { timeoutFlag } from "../../parts/timeout-flag.ts";
import { needing } from "../../support/skip.ts";
import { chart, NAMESPACE, Release, until } from "./release.ts";

const test = needing(base, (await provideNode())?.reason);
const release = new Release();
const INTERNAL = { "service.beta.kubernetes.io/aws-load-balancer-scheme": "internal" };
const MANAGED_BY = "haproxy-haptic.org/managed-by";
const VALUES = {
  "preRolloutValidation.enabled": false,
  "controller.replicas": 1,
  "controller.watchNamespaces": ["default"],
  "haproxy.service.annotations": INTERNAL,
  "haproxy.service.loadBalancerSourceRanges": ["10.0.0.0/8"],
  "haproxy.service.externalTrafficPolicy": "Local",
};
/** The namespace of each Gateway. */
const GATEWAYS = { near: NAMESPACE, far: "default" };

const list = async (kind, ...args) =>
  JSON.parse(await release.node.kubectl("get", kind, "--all-namespaces", "--output=json", ...args)).items;
const ownedBy = (kind, name) =>
  list(kind, `--selector=gateway.networking.k8s.io/gateway-name${name ? `=${name}` : ""}`);
const serviceOf = async (name) => (await ownedBy("services", name))[0];
const apply = (object, ...args) => release.node.exec(["kubectl", "apply", "-f-", ...args], JSON.stringify(object));
/** CRDs and the webhook take a moment to be served. */
async function applyWithRetries(object) {
  let failure;
  await until(
    () => `it is admitted: ${failure}`,
    () => apply(object).catch((error) => void (failure = error)),
  );
}
const programmed = async () =>
  (await list("gateways")).map(({ status }) => status.conditions.find(({ type }) => type === "Programmed")?.status);
const resource = (kind, namespace, name, spec) => ({
  apiVersion: "gateway.networking.k8s.io/v1",
  kind,
  metadata: { namespace, name },
  spec,
});
const gateway = (name, spec = {}) =>
  resource("Gateway", GATEWAYS[name], name, {
    gatewayClassName: "haptic",
    listeners: [{ name: "http", protocol: "HTTP", port: 80, allowedRoutes: { namespaces: { from: "All" } } }],
    ...spec,
  });
const serves = ({ spec }) =>
  release.node.exec(["curl", "-s", "-m3", `http://${spec.clusterIP}/`]).then(
    (body) => body === "hello\n",
    () => false,
  );
const untilServed = async () => {
  await until("the Gateways are programmed", async () => (await programmed()).join() === "True,True", 180);
  for (const name of Object.keys(GATEWAYS)) await until(`${name} serves`, async () => serves(await serviceOf(name)));
};
const untilSelected = () =>
  until("only Kubernetes lists the endpoints", async () => {
    const managers = (await ownedBy("endpointslices", "near")).map(
      ({ metadata }) => metadata.labels["endpointslice.kubernetes.io/managed-by"],
    );
    return managers.join() === "endpointslice-controller.k8s.io";
  });
const scaleControllers = async (replicas) => {
  await release.kubectl(
    "scale",
    "deployment",
    "--selector=app.kubernetes.io/component=controller",
    `--replicas=${replicas}`,
  );
  const pods = () => list("pods", "--selector=app.kubernetes.io/component=controller");
  await until(`${replicas} controllers exist`, async () => (await pods()).length === replicas);
};
const upgrade = (values = {}) => release.upgrade({ ...VALUES, ...values }, chart, "--force-conflicts");

async function install() {
  await release.start();
  await release.node.kubectl("create", ...crdFiles().map((file) => `--filename=${file}`));
  const parentRefs = Object.entries(GATEWAYS).map(([name, namespace]) => ({ name, namespace }));
  const rules = [{ backendRefs: [{ name: "web", port: 80 }] }];
  for (const name of Object.keys(GATEWAYS)) await applyWithRetries(gateway(name));
  await applyWithRetries(resource("HTTPRoute", "default", "web", { parentRefs, rules }));
  await upgrade();
}
test.after(() => release.stop());

// uvu hides errors that hooks throw, so the first test does the setup.
test("a Gateway's Service inherits the load balancer annotations and source ranges from the Helm values", async () => {
  await install();
  await untilServed();
  for (const { metadata, spec } of await ownedBy("services")) {
    assert.partialDeepStrictEqual(metadata.annotations, INTERNAL);
    assert.deepEqual([spec.loadBalancerSourceRanges, spec.externalTrafficPolicy], [["10.0.0.0/8"], "Local"]);
  }
});

test("a Gateway in HAProxy's namespace keeps serving if one HAProxy pod is deleted while the controller is scaled to zero", async () => {
  await untilSelected();
  const service = await serviceOf("near");
  await scaleControllers(0);
  try {
    const [pod] = await release.podsOf("loadbalancer");
    await release.kubectl("delete", "pod", pod);
    for (let request = 0; request < 20; request++) assert.ok(await serves(service), `request ${request}`);

    // An earlier release applies the Service without a selector.
    const { apiVersion, kind, metadata, spec } = service;
    const { name, namespace, labels, annotations, ownerReferences } = metadata;
    const { type, ports } = spec;
    const earlier = { apiVersion, kind, metadata: { name, namespace, labels, annotations, ownerReferences } };
    await apply({ ...earlier, spec: { type, ports } }, "--server-side", "--field-manager=haptic");
    assert.deepEqual((await serviceOf("near")).spec.selector, spec.selector);
  } finally {
    await scaleControllers(1);
  }
  await release.kubectl("wait", "--for=condition=Available", "deployment", "--all", timeoutFlag(240));
});

test("removing one of a Gateway's two spec.addresses keeps the existing Service of the remaining address", async () => {
  const [first, second] = ["10.251.0.201", "10.251.0.202"].map((value) => ({ value }));
  const identities = async () =>
    (await ownedBy("services", "far")).map(({ metadata, spec }) => `${spec.loadBalancerIP} ${metadata.uid}`).sort();
  const update = (addresses) => applyWithRetries(gateway("far", { addresses }));
  await update([first, second]);
  await until(
    "both have a Service",
    async () => (await identities()).filter((id) => id.startsWith("10.")).length === 2,
  );
  const [, kept] = await identities();
  await update([second]);
  await until("one Service is left", async () => (await identities()).length === 1);
  assert.deepEqual(await identities(), [kept]);
  await untilServed();
});

test("a reinstall under another release name adopts the Gateways' Services without recreating them", async () => {
  const uids = async () => (await ownedBy("services")).map(({ metadata }) => metadata.uid);
  const before = await uids();
  await release.helm("uninstall");
  release.name = "haptic-next";
  await upgrade({ "haproxy.service.annotations": {}, "haproxy.service.loadBalancerClass": "example.com/other" });
  await untilServed();
  await untilSelected();
  assert.deepEqual(await uids(), before);
  for (const { metadata, spec } of await ownedBy("services")) {
    assert.equal(metadata.labels[MANAGED_BY], `${NAMESPACE}.haptic-next`);
    assert.partialDeepStrictEqual(metadata.annotations, INTERNAL);
    assert.equal(spec.loadBalancerClass, undefined);
  }
  const isReported = ({ status }) => status.conditions.some(({ reason }) => reason === "RecreationRequired");
  await until("the difference is reported", async () => (await list("gateways")).every(isReported));
});

test("disabling Gateway API support removes the generated Services, the GatewayClass and route status", async () => {
  await scaleControllers(0);
  await upgrade({
    "haproxy.service.loadBalancerClass": "example.com/other",
    "controller.templateLibraries": { gateway: { enabled: false }, hapticAnnotations: { enabled: false } },
  });
  await until("the objects are gone", async () => (await ownedBy("services,endpointslices")).length === 0);
  await until("the class is gone", async () => (await list("gatewayclasses")).length === 0);
  await until("the route has no parents", async () => (await list("httproutes"))[0].status.parents.length === 0);
  await until("no Gateway is programmed", async () => !(await programmed()).includes("True"));
  assert.deepEqual(
    (await release.warnings()).filter((line) => /403|lacks the permission/.test(line)),
    [],
  );
});

test.run();
