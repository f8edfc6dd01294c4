// runner: tier full
// runner: needs helm, kubernetes, haproxy
// runner: limit 300 s
// The bundled libraries with the Roles that the chart creates for controller.watchNamespaces, on a real kube-apiserver.
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { catalog, renderChart } from "../chart/render.ts";
import { missingRealPlane, startRealPlane } from "../kube/real-plane.ts";
import { startCluster } from "./harness.ts";

const test = needing(base, missingRealPlane() ?? missingPrograms("helm"));
const POD = "127.41.9.11";
let cluster;
test.after(() => cluster?.close());

function apply(object) {
  const { apiVersion, kind, metadata } = object;
  const resource = `${kind.toLowerCase().replace(/y$/, "ie").replace(/s$/, "se")}s`;
  const target = { apiVersion, resource, ...(metadata.namespace && { namespace: metadata.namespace }) };
  return cluster.admin.apply(target, object, { fieldManager: "test", force: true });
}

const ingress = (namespace) => ({
  apiVersion: "networking.k8s.io/v1",
  kind: "Ingress",
  metadata: {
    namespace,
    name: "web",
    annotations: { "haproxy-haptic.org/permanent-redirect": `https://${namespace}.test/` },
  },
  spec: {
    rules: [
      {
        http: {
          paths: [
            { path: `/${namespace}`, pathType: "Prefix", backend: { service: { name: "web", port: { number: 80 } } } },
          ],
        },
      },
    ],
  },
});

const statusOf = (namespace) =>
  fetch(`http://${POD}:8080/${namespace}`, { redirect: "manual", headers: { connection: "close" } }).then(
    ({ status }) => status,
    () => 0,
  );

test("with watchNamespaces, namespaced Roles suffice to serve Ingresses, and other namespaces get 404", async () => {
  cluster = await startCluster(await startRealPlane("127.41.9.1"), POD);
  await cluster.patch("Pod", "haproxy", { status: { conditions: [{ type: "Ready", status: "True" }] } }, "status");
  const templateLibraries = Object.fromEntries(catalog.map(({ valuesKey }) => [valuesKey, { tests: false }]));
  const config = { templatingSettings: { extraContext: { statusAddresses: ["192.0.2.1"] } } };
  const { all, get } = await renderChart(
    { controller: { watchNamespaces: ["shop", "leaving"], templateLibraries, config } },
    "--namespace=default",
  );
  const clusterRole = get("ClusterRole", "default-haptic");
  const everywhere = clusterRole.rules.flatMap(({ resources }) => resources);
  assert.deepEqual(
    everywhere.filter((name) => /^(secrets|services|configmaps|ingresses|endpointslices|gateways)/.test(name)),
    [],
  );

  for (const name of ["shop", "other", "leaving"]) {
    await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
    await apply({
      apiVersion: "v1",
      kind: "Service",
      metadata: { namespace: name, name: "web" },
      spec: { ports: [{ port: 80 }] },
    });
    await apply(ingress(name));
  }
  await cluster.put("ClusterRole", "haptic", { rules: clusterRole.rules });
  for (const role of all("Role")) await apply(role);
  for (const binding of all("RoleBinding").filter(({ subjects }) => subjects[0].name === "haptic")) {
    await apply({ ...binding, subjects: [{ kind: "User", name: "dev" }] });
  }
  for (const library of all("HAProxyTemplateLibrary")) await apply(library);
  const { podSelector: _, ...spec } = get("HAProxyTemplateConfig").spec;
  // Override the snippet that binds HAProxy's stats socket under /etc/haproxy, which does not exist in this test.
  await cluster.configure({
    ...spec,
    templateSnippets: { "global-settings-100-process": { template: "default-path config\n" } },
  });
  const replica = await cluster.startReplica("one");

  await cluster.until("the watched Ingress redirects", async () => (await statusOf("shop")) === 301);
  assert.equal(await statusOf("other"), 404);
  await cluster.until("its status is written", async () =>
    JSON.stringify((await cluster.get("Ingress", "web", "shop")).status).includes("192.0.2.1"),
  );
  await cluster.admin.delete({ apiVersion: "networking.k8s.io/v1", resource: "ingresses", namespace: "shop" }, "web");
  await cluster.until("the deleted Ingress is gone", async () => (await statusOf("shop")) === 404);
  assert.doesNotMatch(JSON.stringify(replica.faults()), /forbidden/i);

  // The test's control plane has no namespace controller, so the namespace stays terminating.
  await cluster.admin.delete({ apiVersion: "v1", resource: "namespaces" }, "leaving");
  const roles = { apiVersion: "rbac.authorization.k8s.io/v1", resource: "roles", namespace: "leaving" };
  await cluster.admin.delete(roles, "default-haptic-watch");
  await replica.close();
  await apply(ingress("shop"));
  await cluster.startReplica("two");
  await cluster.until("a new controller goes on without the namespace", async () => (await statusOf("shop")) === 301);
  assert.equal(await statusOf("leaving"), 404);
});

base.run();
