// runner: tier full
// runner: needs helm, kubernetes, oldest-kubernetes
// runner: limit 400 s
/** Where a real scheduler puts the chart's pods during a rollout. The Nodes have no kubelet. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { createKubeClient, directConnection } from "../../../src/adapters/kube/index.ts";
import { kubernetesFolder, provideOldestKubernetes, providePrograms } from "../../parts/index.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { startRealPlane } from "../kube/real-plane.ts";
import { chart, renderChart, storeOf } from "./render.ts";

const oldest = await provideOldestKubernetes();
// The part `kubernetes` has no scheduler.
const missing = await providePrograms(["helm", "kube-apiserver", "etcd", "kube-scheduler"]);
const test = needing(base, oldest.reason ?? missing?.reason);
const NODES = { apiVersion: "v1", resource: "nodes" };
const constraintsOf = ({ spec }) => spec.template.spec.topologySpreadConstraints;
const deployments = [];

test("users' constraints pass unchanged, and StatefulSets spread all their pods together", async () => {
  const own = [{ maxSkew: 2, topologyKey: "rack", whenUnsatisfiable: "DoNotSchedule" }];
  const { get } = await renderChart({
    controller: { topologySpreadConstraints: own },
    haproxy: { kind: "DaemonSet" },
    cache: { varnish: { enabled: true } },
    rateLimit: { shared: { enabled: true } },
  });
  assert.deepEqual(constraintsOf(get("Deployment", "haptic-controller")), own);
  for (const workload of [get("DaemonSet"), get("StatefulSet"), storeOf(get("HAProxyTemplateConfig"))]) {
    const [{ matchLabelKeys, labelSelector }] = constraintsOf(workload);
    assert.deepEqual([matchLabelKeys, labelSelector], [undefined, workload.spec.selector]);
  }
});

test("no Deployment of the default or the production values can become unschedulable by its spread", async () => {
  const defaults = await renderChart({ cache: { varnish: { enabled: true, workload: "deployment" } } });
  const production = await renderChart(
    {},
    `--values=${chart}/values-production.yaml`,
    "--api-versions=monitoring.coreos.com/v1",
  );
  deployments.push(...defaults.all("Deployment"), production.get("Deployment", "haptic-haproxy"));
  assert.equal(deployments.length, 4);
  for (const each of deployments.flatMap(constraintsOf)) assert.equal(each.whenUnsatisfiable, "ScheduleAnyway");
});

async function addNode(kube, name) {
  const labels = { "kubernetes.io/hostname": name, "topology.kubernetes.io/zone": name };
  const status = { capacity: { cpu: "100", memory: "1Ti", pods: "100" } };
  await kube.create(NODES, { apiVersion: "v1", kind: "Node", metadata: { name, labels }, status });
  await kube.mergePatch(NODES, name, { spec: { taints: null } });
}

/** Starts two new pods while three old ones run on node a, and returns the new pods' nodes. */
async function rollOut(kube, deployment, namespace) {
  const target = (resource) => ({ apiVersion: "v1", resource, namespace });
  await kube.create(
    { apiVersion: "v1", resource: "namespaces" },
    { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } },
  );
  await kube.create(target("serviceaccounts"), {
    apiVersion: "v1",
    kind: "ServiceAccount",
    metadata: { name: "default" },
  });
  const place = async (revision, nodeName) => {
    const labels = { ...deployment.spec.template.metadata.labels, "pod-template-hash": revision };
    const { metadata } = await kube.create(target("pods"), {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { generateName: `${revision}-`, labels },
      spec: {
        nodeName,
        containers: [{ name: "main", image: "none" }],
        topologySpreadConstraints: constraintsOf(deployment),
      },
    });
    return eventually(
      "it is placed",
      async () => (await kube.get(target("pods"), metadata.name)).spec.nodeName,
      60_000,
    );
  };
  for (const node of ["a", "a", "a"]) await place("old", node);
  return new Set([await place("new"), await place("new")]);
}

for (const [version, folder] of Object.entries({ oldest: () => oldest.folder, current: kubernetesFolder })) {
  test(`new pods go to different nodes wherever the old ones run, on the ${version} Kubernetes`, async () => {
    const plane = await startRealPlane("127.77.119.1", {
      KUBE_BIN: folder(),
      KUBE_PARTS: "scheduler",
      PATH: `${kubernetesFolder()}:${process.env["PATH"]}`,
    });
    const kube = createKubeClient(
      directConnection({ server: `https://${plane.host}:${plane.port}`, ca: plane.ca, token: plane.adminToken }),
    );
    try {
      for (const name of ["a", "b"]) await addNode(kube, name);
      for (const [index, deployment] of deployments.entries()) {
        assert.deepEqual(
          await rollOut(kube, deployment, `case-${index}`),
          new Set(["a", "b"]),
          deployment.metadata.name,
        );
      }
    } finally {
      await kube.close();
      await plane.close();
    }
  });
}

test.run();
