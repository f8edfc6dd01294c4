/** Controllers, an agent and a real HAProxy against an API server. On kube-apiserver the controllers are subject to RBAC. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pino } from "pino";
import { parse } from "yaml";
import { type ControllerHandle, startController } from "../../../src/controller/index.ts";
import { createKubeClient, directConnection, ignoreNotFound } from "../../../src/kube/index.ts";
import { makeIdentities, removeScratch, scratch, startPod, until } from "../../e2e/agent/harness.ts";
import { testHaproxy } from "../../support/parts.ts";
import type { Plane } from "../kube/plane.ts";
import { tcpRelay } from "../kube/tcp-relay.ts";

const HAPTIC = "haproxy-haptic.org/v1alpha1";
const RBAC = "rbac.authorization.k8s.io/v1";
const KINDS = {
  ClusterRole: { apiVersion: RBAC, resource: "clusterroles" },
  ClusterRoleBinding: { apiVersion: RBAC, resource: "clusterrolebindings" },
  CustomResourceDefinition: { apiVersion: "apiextensions.k8s.io/v1", resource: "customresourcedefinitions" },
  ConfigMap: { apiVersion: "v1", resource: "configmaps" },
  Deployment: { apiVersion: "apps/v1", resource: "deployments" },
  Gadget: { apiVersion: "example.com/v1", resource: "gadgets" },
  HAProxyTemplateConfig: { apiVersion: HAPTIC, resource: "haproxytemplateconfigs" },
  Ingress: { apiVersion: "networking.k8s.io/v1", resource: "ingresses" },
  Pod: { apiVersion: "v1", resource: "pods" },
  Route: { apiVersion: "example.com/v1", resource: "routes" },
  Secret: { apiVersion: "v1", resource: "secrets" },
  Service: { apiVersion: "v1", resource: "services" },
  ServiceAccount: { apiVersion: "v1", resource: "serviceaccounts" },
};
type Kind = keyof typeof KINDS;

// HAProxy runs in its pod's directory, where the bundled libraries also bind their internal sockets.
process.env["HAPTIC_WORKER_SOCKET"] = "/proc/self/cwd/haproxy-worker.sock";

export const targetOf = (kind: Kind, namespace = "default") => ({
  ...KINDS[kind],
  ...(!/^(Cluster|Custom)/.test(kind) && { namespace }),
});
export const watch = (kind: Kind, more = {}) => ({
  apiVersion: KINDS[kind].apiVersion,
  resources: KINDS[kind].resource,
  indexBy: ["metadata.namespace", "metadata.name"],
  ...more,
});

/** HAProxy answers every request with `body`. */
export const respondWith = (body: string, more = "") => ({
  template: `defaults
  mode http
  timeout client 5s
frontend http
  bind "\${HAPTIC_BIND_ADDRESS-*}:8080"
  http-request return status 200 content-type text/plain string "${body}"
${more}
`,
});

export type Cluster = Awaited<ReturnType<typeof startCluster>>;

export const startCluster: typeof setUp = (plane, podAddress) =>
  setUp(plane, podAddress).catch(async (error: unknown) => {
    await plane.close();
    throw error;
  });

async function setUp(plane: Pick<Plane, "host" | "port" | "scheme" | "close"> & Partial<Plane>, podAddress: string) {
  const connect = (host: string, token?: string) =>
    createKubeClient(directConnection({ server: `${plane.scheme}://${host}`, ca: plane.ca, token }), {
      backoff: { baseMs: 100, capMs: 1_000, livedMs: 10_000 },
    });
  const admin = connect(`${plane.host}:${plane.port}`, plane.adminToken);
  const relay = await tcpRelay(plane.host, plane.port);
  const root = scratch("cluster");
  const identities = await makeIdentities(root);
  const binary = testHaproxy("3.4")!;
  const pod = await startPod({ binary, address: podAddress, identities, name: "haproxy", withoutAgent: true });
  await until("HAProxy has started", () => pod.runtime("show version").then(Boolean, () => false));
  await pod.startAgent();
  const replicas = new Set<ControllerHandle>();

  const cluster = {
    admin,
    relay,
    pod,
    get: (kind: Kind, name: string, namespace?: string) => ignoreNotFound(admin.get(targetOf(kind, namespace), name)),
    remove: (kind: Kind, name: string) => admin.delete(targetOf(kind), name),
    put: (kind: Kind, name: string, body = {}) =>
      admin.apply(
        targetOf(kind),
        { apiVersion: KINDS[kind].apiVersion, kind, ...body, metadata: { name, ...body.metadata } },
        { fieldManager: "test", force: true },
      ),
    patch: (kind: Kind, name: string, patch: object, subresource?: string) =>
      admin.mergePatch(targetOf(kind), name, patch, { fieldManager: "other", subresource }),
    /** Grants the controllers everything in these API groups, besides the ones they always need. */
    grant: (...groups: string[]) =>
      cluster.put("ClusterRole", "haptic", {
        rules: [
          {
            apiGroups: [
              "",
              "apps",
              "events.k8s.io",
              "example.com",
              "networking.k8s.io",
              "apiextensions.k8s.io",
              "haproxy-haptic.org",
              ...groups,
            ],
            resources: ["*"],
            verbs: ["*"],
          },
        ],
      }),
    async define(kind: Kind, versions: string[], properties: object) {
      const plural = KINDS[kind].resource;
      const schema = { openAPIV3Schema: { type: "object", properties } };
      await cluster.put("CustomResourceDefinition", `${plural}.example.com`, {
        spec: {
          group: "example.com",
          scope: "Namespaced",
          names: { kind, plural },
          versions: versions.map((name, index) => ({
            name,
            served: true,
            storage: index === 0,
            schema,
            subresources: { status: {} },
          })),
        },
      });
      await cluster.until(`${plural} are served`, async () =>
        (await admin.resources(`example.com/${versions[0]}`)).some((each) => each.kind === kind),
      );
    },
    configure: (spec: object) =>
      cluster.put("HAProxyTemplateConfig", "main", {
        spec: { podSelector: { matchLabels: { app: "haproxy" } }, ...spec },
      }),
    async startReplica(identity: string) {
      const kube = connect(`127.0.0.1:${relay.port}`, plane.powerlessToken);
      let level = "info";
      const handle = await startController({
        kube,
        identity,
        namespace: "default",
        configName: "main",
        agents: { tls: { dir: identities.controllerDir, serverName: "haptic-agent.haptic.svc" } },
        haproxyBinary: binary,
        leaseTimes: { leaseDuration: "5s", renewDeadline: "4s", retryPeriod: "500ms" },
        logLevel: { get: () => level, set: (next) => void (level = next) },
        log: pino({ level: process.env["TEST_LOG"] ?? "silent" }),
      });
      const replica = {
        ...handle,
        kube,
        level: () => level,
        leads: () => "coordinator" in handle.states(),
        async close() {
          replicas.delete(replica);
          await handle.close();
          await kube.close();
        },
      };
      replicas.add(replica);
      return replica;
    },
    response: () =>
      fetch(`http://${podAddress}:8080/`, { headers: { connection: "close" } }).then(
        (response) => response.text(),
        () => "",
      ),
    serves: (body: string) =>
      cluster.until(`HAProxy responds with ${body}`, async () => (await cluster.response()) === body),
    until: (what: string, condition: () => boolean | Promise<boolean>) =>
      until(what, condition, 20_000).catch((error: Error) => {
        throw new Error(`${error.message}; faults: ${JSON.stringify([...replicas].flatMap((each) => each.faults()))}`);
      }),
    async close() {
      for (const replica of replicas) await replica.close();
      await Promise.all([pod.close(), admin.close(), relay.close()]);
      await plane.close();
      removeScratch(root);
    },
  };

  const crds = join(import.meta.dirname, "../../../crds");
  for (const file of readdirSync(crds))
    await admin.create(KINDS.CustomResourceDefinition, parse(readFileSync(join(crds, file), "utf8")));
  await until("the CRDs are served", async () => (await admin.resources(HAPTIC)).length === readdirSync(crds).length);
  await cluster.grant("coordination.k8s.io");
  await cluster.put("ClusterRoleBinding", "haptic", {
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "haptic" },
    subjects: [{ kind: "User", name: "dev" }],
  });
  await cluster.put("ServiceAccount", "default");
  await cluster.put("Pod", "haproxy", {
    metadata: { labels: { app: "haproxy" } },
    spec: { containers: [{ name: "agent", image: "haptic" }] },
  });
  await cluster.patch("Pod", "haproxy", { status: { phase: "Running", podIP: podAddress } }, "status");
  return cluster;
}
