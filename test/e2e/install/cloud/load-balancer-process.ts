/**
 * A stand-in for a cloud's load balancer and its controller. It runs in the node's network namespace, and gives each
 * LoadBalancer Service of one namespace a loopback address. It prints its state as lines of JSON until standard input ends.
 *
 *     load-balancer-process.ts eks|aks NAMESPACE KUBECONFIG
 */
import { once } from "node:events";
import { createServer } from "node:https";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { createAuthority } from "../../../../src/adapters/pki/authority.ts";
import { createKubeClient, findConnection } from "../../../../src/adapters/kube/index.ts";
import { type Endpoint, PLATFORMS, TargetGroup } from "./target-group.ts";

const [platformName, namespace, kubeconfig] = process.argv.slice(2);
const platform = PLATFORMS[platformName];
const kube = createKubeClient(await findConnection({ kubeconfig }));

const PODS = { apiVersion: "v1", resource: "pods", namespace };
const SERVICES = { apiVersion: "v1", resource: "services", namespace };
const SLICES = { apiVersion: "discovery.k8s.io/v1", resource: "endpointslices", namespace };
const WEBHOOKS = { apiVersion: "admissionregistration.k8s.io/v1", resource: "mutatingwebhookconfigurations" };
const WEBHOOK_NAME = "load-balancer";

/** By `SERVICE-PORT`. */
const groups = new Map<string, TargetGroup>();
const addresses: Record<string, string> = {};

const gateOf = (group: string) => `target-health.elbv2.k8s.aws/${group}`;
const isTrue = (pod, type: string) =>
  pod?.status.conditions?.some((each) => each.type === type && each.status === "True");

async function listPorts() {
  const { items } = await kube.list(SERVICES);
  return items
    .filter(({ spec }) => spec.type === "LoadBalancer")
    .flatMap((service) =>
      service.spec.ports
        .filter(({ protocol }) => protocol === "TCP")
        .map((port) => ({ service, port, name: `${service.metadata.name}-${port.port}` })),
    );
}

/** As AWS does, gives a new pod a gate for every port of every Service that selects it. */
async function addGates(request, response): Promise<void> {
  const { apiVersion, kind, request: review } = await json(request);
  const { labels = {} } = review.object.metadata;
  const selects = ({ selector }) => selector && Object.keys(selector).every((key) => labels[key] === selector[key]);
  const ports = (await listPorts()).filter(({ service }) => selects(service.spec));
  const value = ports.map(({ name }) => ({ conditionType: gateOf(name) }));
  const patch = btoa(JSON.stringify([{ op: "add", path: "/spec/readinessGates", value }]));
  const verdict = { uid: review.uid, allowed: true, patchType: "JSONPatch", patch };
  response.setHeader("content-type", "application/json").end(JSON.stringify({ apiVersion, kind, response: verdict }));
}

async function registerWebhook(): Promise<void> {
  const authority = await createAuthority("load balancer", new Date());
  const { certificate, key } = await authority.issue(["127.0.0.1"], "server");
  const server = createServer({ cert: certificate, key }, (request, response) => void addGates(request, response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const webhook = {
    name: "gates.example.com",
    admissionReviewVersions: ["v1"],
    sideEffects: "None",
    namespaceSelector: { matchLabels: { "elbv2.k8s.aws/pod-readiness-gate-inject": "enabled" } },
    rules: [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods"] }],
    clientConfig: { url: `https://127.0.0.1:${server.address().port}/`, caBundle: btoa(authority.certificate) },
  };
  const head = { apiVersion: WEBHOOKS.apiVersion, kind: "MutatingWebhookConfiguration" };
  await kube.apply(WEBHOOKS, { ...head, metadata: { name: WEBHOOK_NAME }, webhooks: [webhook] });
}

function endpointsOf({ service, port }, slices, pods): Endpoint[] {
  return slices
    .filter(({ metadata }) => metadata.labels["kubernetes.io/service-name"] === service.metadata.name)
    .flatMap((slice) =>
      (slice.endpoints ?? []).map(({ addresses: [host], conditions, targetRef }) => ({
        pod: targetRef.name,
        host,
        port: slice.ports.find(({ name }) => name === port.name).port,
        conditions,
        areContainersReady: isTrue(pods.get(targetRef.name), "ContainersReady"),
      })),
    );
}

function groupOf({ service: { metadata }, port, name }): TargetGroup {
  if (!groups.has(name)) {
    const host = (addresses[metadata.name] ??= `127.0.1.${Object.keys(addresses).length + 1}`);
    const sendsProxyHeader =
      metadata.annotations?.["service.beta.kubernetes.io/aws-load-balancer-proxy-protocol"] === "*";
    groups.set(name, new TargetGroup(platform, { host, port: port.port }, sendsProxyHeader));
  }
  return groups.get(name);
}

async function openGate(pod, group: string): Promise<void> {
  const type = gateOf(group);
  if (!pod?.spec.readinessGates?.some(({ conditionType }) => conditionType === type) || isTrue(pod, type)) return;
  const status = { conditions: [{ type, status: "True" }] };
  const object = { apiVersion: "v1", kind: "Pod", metadata: { name: pod.metadata.name }, status };
  await kube.apply(PODS, object, { subresource: "status", fieldManager: group, force: true });
}

async function reconcile(): Promise<void> {
  const [ports, slices, podList] = await Promise.all([listPorts(), kube.list(SLICES), kube.list(PODS)]);
  const pods = new Map(podList.items.map((pod) => [pod.metadata.name, pod]));
  for (const each of ports) {
    const group = groupOf(each);
    group.update(endpointsOf(each, slices.items, pods), performance.now());
    for (const pod of group.podsInRotation) await openGate(pods.get(pod), each.name);
  }
}

function report(): void {
  const sum = (key) => groups.values().reduce((total, { counts }) => total + counts[key], 0);
  const rotations = Object.fromEntries([...groups].map(([name, group]) => [name, group.podsInRotation]));
  console.log(JSON.stringify({ addresses, rotations, late: sum("late"), lost: sum("lost") }));
}

if (platform.targetsPods) await registerWebhook();
process.stdin.resume();
while (!process.stdin.readableEnded) {
  await reconcile();
  report();
  await sleep(500);
}
if (platform.targetsPods) await kube.delete(WEBHOOKS, WEBHOOK_NAME);
process.exit();
