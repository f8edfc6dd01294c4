/** What the manual promises about its values for the webhook's peers and for meshes, and its list of images. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test as base } from "uvu";
import { parse } from "yaml";
import { mergeAll } from "../../../src/engine/config/index.ts";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { documented } from "./gitops-guide.ts";
import { admits, podsOf } from "./network-policy.ts";
import { chart, everything, helm, renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const read = (page) => readFileSync(`${chart}/../../docs/${page}.md`, "utf8");
const guides = read("guides/admission") + read("guides/service-mesh");
const valuesOf = (name) => parse(new RegExp(`^# ${name}-values.yaml\n([^]*?)^\`\`\``, "m").exec(guides)[1]);
const tenant = { namespace: "shop", labels: { app: "konnectivity-agent" }, ip: "10.244.1.9" };

async function renderWebhook(name) {
  const release = await renderSlimChart(valuesOf(name), "--no-hooks");
  const controller = release.get("Deployment", "haptic-controller").spec.template;
  const port = controller.spec.containers[0].ports.find((each) => each.name === "webhook").containerPort;
  return { release, controller, port, isAdmitted: (peer) => admits(release, controller, peer, port) };
}

test("the webhook's values for GKE and AKS admit konnectivity's agents, and no pod that copies their label", async () => {
  const { isAdmitted } = await renderWebhook("webhook-pods");
  const system = (labels) => ({ namespace: "kube-system", labels });
  const agents = ["app", "k8s-app"].map((key) => system({ [key]: "konnectivity-agent" }));
  assert.deepEqual([...agents, system({ "k8s-app": "kube-dns" }), tenant].map(isAdmitted), [true, true, false, false]);
});

test("the webhook's values with addresses admit only those", async () => {
  const { isAdmitted } = await renderWebhook("webhook-addresses");
  assert.deepEqual([{ ip: "10.0.0.5" }, tenant].map(isAdmitted), [true, false]);
});

test("the webhook's values for Cilium admit no pod, and open only the controllers' webhook port to nodes", async () => {
  const { release, controller, port, isAdmitted } = await renderWebhook("webhook-cilium");
  assert.equal(isAdmitted(tenant), false);
  const { endpointSelector, ingress } = release.get("CiliumNetworkPolicy").spec;
  assert.partialDeepStrictEqual(controller.metadata.labels, endpointSelector.matchLabels);
  assert.equal(endpointSelector.matchLabels["app.kubernetes.io/component"], "controller");
  const toPorts = [{ ports: [{ port: String(port), protocol: "TCP" }] }];
  assert.deepEqual(ingress, [{ fromEntities: ["kube-apiserver", "host", "remote-node"], toPorts }]);
});

async function renderMesh(...names) {
  const monitoringFrom = [{ namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "monitoring" } } }];
  const release = await renderSlimChart(
    mergeAll([everything, { networkPolicy: { monitoringFrom } }, ...names.map(valuesOf)]),
  );
  const pods = podsOf(release);
  const labelled = (key) =>
    Object.fromEntries(Object.entries(pods).map(([name, pod]) => [name, pod.metadata.labels[key]]));
  const haproxy = pods.loadbalancer;
  return { pods, haproxy, labelled, isAdmitted: (peer, port) => admits(release, haproxy, peer, port) };
}

const onlyHaproxy = (inside, outside) => ({
  loadbalancer: inside,
  ...Object.fromEntries(
    ["controller", "cache", "rate-limit-store", "preflight", "crds"].map((name) => [name, outside]),
  ),
});

const probePorts = ({ spec }) =>
  [...spec.initContainers, ...spec.containers].flatMap(({ ports, startupProbe, livenessProbe, readinessProbe }) =>
    [startupProbe, livenessProbe, readinessProbe]
      .filter(Boolean)
      .map(({ httpGet }) => ports.find(({ name }) => name === httpGet.port).containerPort),
  );

function assertProbesPass({ haproxy, isAdmitted }) {
  assert.equal(new Set(probePorts(haproxy)).size, 2);
  for (const ip of ["169.254.7.127", "fd16:9254:7127:1337:ffff:ffff:ffff:ffff"]) {
    for (const port of probePorts(haproxy)) assert.ok(isAdmitted({ ip }, port), `${ip} to ${port}`);
  }
}

test("the ambient values enroll only HAProxy, admit its probes and the controllers, and keep the tunnel closed", async () => {
  const mesh = await renderMesh("istio-ambient");
  const { pods, haproxy, labelled, isAdmitted } = mesh;
  assert.deepEqual(labelled("istio.io/dataplane-mode"), onlyHaproxy("ambient", "none"));
  assert.equal(haproxy.metadata.annotations["ambient.istio.io/bypass-inbound-capture"], "true");
  assertProbesPass(mesh);
  assert.ok(isAdmitted({ namespace: "edge", labels: pods.controller.metadata.labels }, probePorts(haproxy)[0]));
  for (const port of [...probePorts(haproxy), 15_008]) assert.ok(!isAdmitted(tenant, port), `port ${port}`);
});

test("the values for clients in the mesh open the tunnel only to them, and still admit the probes", async () => {
  const mesh = await renderMesh("istio-ambient", "istio-clients");
  assertProbesPass(mesh);
  const verdicts = [{ namespace: "monitoring", labels: {} }, tenant].map((peer) => mesh.isAdmitted(peer, 15_008));
  assert.deepEqual(verdicts, [true, false]);
});

test("the sidecar values give only HAProxy a native sidecar, which probes, clients, Varnish and Valkey bypass", async () => {
  const { pods, haproxy, labelled } = await renderMesh("istio-sidecar");
  assert.deepEqual(labelled("sidecar.istio.io/inject"), onlyHaproxy("true", "false"));
  assert.equal(haproxy.metadata.labels["security.istio.io/tlsMode"], "disabled");
  const storePorts = [pods.cache, pods["rate-limit-store"]]
    .flatMap(({ spec }) => spec.containers.flatMap(({ ports }) => ports.map(({ containerPort }) => containerPort)))
    .sort((a, b) => a - b);
  assert.partialDeepStrictEqual(haproxy.metadata.annotations, {
    "sidecar.istio.io/nativeSidecar": "true",
    "sidecar.istio.io/rewriteAppHTTPProbers": "false",
    "traffic.sidecar.istio.io/includeInboundPorts": "",
    "traffic.sidecar.istio.io/excludeOutboundPorts": storePorts.join(","),
  });
});

test("the reference lists each image's default, and its values move every image to a mirror", async () => {
  const section = /^## Images to mirror\n([^]*?)^## /m.exec(read("reference/helm-chart"))[1];
  const rows = Array.from(section.matchAll(/^\| (.+?) \| `(.+?)` \|/gm), ([, image, path]) => ({ image, path }));
  const defaults = parse(readFileSync(`${chart}/values.yaml`, "utf8"));
  for (const { image, path } of rows) {
    assert.equal(/^`(.*)`$/.exec(image)?.[1] ?? "", path.split(".").reduce((map, key) => map[key], defaults) ?? "");
  }

  const features = {
    signIn: { enabled: true, allowedIssuers: ["https://id.example.com"] },
    controller: {
      templateLibraries: { spoaHub: { enabled: true } },
      config: { templatingSettings: { extraContext: { spoaHub: { files: { "config.yaml": "{}" } } } } },
    },
  };
  const mirrored = rows.map(({ path }) => `--set=${path}=mirror.test/${path}`);
  const output = await helm(
    ["template", "haptic", chart, "--kube-version=1.34.0", ...mirrored],
    mergeAll([everything, features]),
  );
  const imagesIn = (pattern) => new Set(Array.from(output.matchAll(pattern), ([, image]) => image));
  const expected = new Set(rows.map(({ path }) => `mirror.test/${path}`));
  // This also finds the fields of manifests that a string holds.
  assert.deepEqual(imagesIn(/(?:\s|[{,]\\*")image\\*"?:\s*[\\"']*([\w./-]+)/g), expected);
  const missed = expected.difference(imagesIn(/^[ -]+image: "?([\w./-]+)/gm));
  assert.deepEqual([...missed], ["mirror.test/rateLimit.shared.managedStore.image"]);
});

test("the documented HelmRelease retries a failed install and upgrade", () => {
  const { install, upgrade } = documented("HelmRelease").spec;
  assert.deepEqual([install.strategy.name, upgrade.strategy.name], ["RetryOnFailure", "RetryOnFailure"]);
});

test.run();
