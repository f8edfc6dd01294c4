/**
 * A cluster whose controllers and agents run in the test's process, so that a test can read their state. HAProxy is
 * real. The API server is the embedded one, or a given one such as kube-apiserver.
 */
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { pino } from "pino";
import { startController } from "../../../src/controller/index.ts";
import { type EmbeddedApi, startEmbeddedApi } from "../../../src/toolkit/devcluster/api/index.ts";
import { writeIdentity } from "../../../src/adapters/pki/authority.ts";
import { createKubeClient, directConnection, type KubeClient } from "../../../src/adapters/kube/index.ts";
import { parseYaml } from "../../../src/engine/manifest/index.ts";
import type { Plane } from "../../cluster/kube/plane.ts";
import { testHaproxy } from "../../support/parts.ts";
import { clusterVersion } from "../../support/tier.ts";
import { eventually } from "../../support/poll.ts";
import {
  type Identities,
  makeIdentities,
  type Pod,
  type PodOptions,
  removeScratch,
  scratch,
  SERVER_NAME,
  startPod,
} from "../agent/harness.ts";
import { CONFIG, NAMESPACE, ROOT } from "./configuration.ts";

// Each HAProxy runs in its pod's directory, where the bundled libraries also bind their internal sockets.
process.env["HAPTIC_WORKER_SOCKET"] = "/proc/self/cwd/haproxy-worker.sock";

export const POD_LABELS = { "app.kubernetes.io/component": "loadbalancer" };
const PODS = { apiVersion: "v1", resource: "pods", namespace: NAMESPACE };

export type Replica = Awaited<ReturnType<InProcessCluster["startReplica"]>>;

/** The documents of the YAML files that match a pattern, relative to the repository. */
export const readObjects = (pattern: string): object[] =>
  globSync(resolve(ROOT, pattern)).flatMap((file) => parseYaml(readFileSync(file, "utf8")));

export class InProcessCluster {
  /** Set for the embedded API. `api.objects` bypasses webhooks. */
  api!: EmbeddedApi;
  /** Set for a given API server. */
  plane: Plane | undefined;
  url!: string;
  admin!: KubeClient;
  identities!: Identities;
  readonly root = scratch("cluster");
  /** Holds a server certificate for the API server's address, for `webhook.certDir`. */
  readonly webhookCertDir = join(this.root, "webhook-tls");
  /** The controllers that are running. */
  readonly running = new Set<Replica>();
  /** A test may run the controller of a release instead. */
  product = { startController, createKubeClient, directConnection };
  readonly #pods: Pod[] = [];

  /** Installs HAPTIC's CRDs on `server`: a running API server, or a loopback address for an embedded one. */
  async open(server: string | Plane, embeddedOptions = {}): Promise<this> {
    if (typeof server === "string") this.api = await startEmbeddedApi({ host: server, ...embeddedOptions });
    else this.plane = server;
    this.url = this.api?.url ?? `${server.scheme}://${server.host}:${server.port}`;
    this.admin = this.connect();
    try {
      this.identities = await makeIdentities(this.root);
      const { authority } = this.identities;
      writeIdentity(this.webhookCertDir, await authority.issue([new URL(this.url).hostname], "server"), authority);
      await this.define(...readObjects("crds/*.yaml"));
      await this.apply({ apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default" } });
    } catch (error) {
      await this.close();
      throw error;
    }
    return this;
  }

  connect(server = this.url, token = this.plane?.adminToken, options = {}): KubeClient {
    const { product } = this;
    return product.createKubeClient(product.directConnection({ server, ca: this.plane?.ca, token }), options);
  }

  /** Where the objects of a kind are. Waits until the API server serves it. */
  async targetOf(apiVersion: string, kind: string, namespace = NAMESPACE) {
    const { resource, namespaced } = await eventually(`${kind} is served`, async () =>
      (await this.admin.resources(apiVersion)).find((served) => served.kind === kind),
    );
    return { apiVersion, resource, ...(namespaced && { namespace }) };
  }

  /** Applies objects as the administrator, through any webhook. */
  async apply(...objects: readonly object[]): Promise<void> {
    for (const object of objects) {
      const target = await this.targetOf(object.apiVersion, object.kind, object.metadata.namespace);
      await this.admin.apply(target, object, { fieldManager: "test", force: true });
    }
  }

  /** Applies CRDs and waits until their kinds are served. */
  async define(...crds: readonly object[]): Promise<void> {
    await this.apply(...crds);
    for (const { spec } of crds) await this.targetOf(`${spec.group}/${spec.versions[0].name}`, spec.names.kind);
  }

  /** Starts HAProxy and its agent, and creates a running Pod for them. */
  async startPod(name: string, address: string, options: Partial<PodOptions> = {}): Promise<Pod> {
    const pod = await startPod({
      binary: testHaproxy(clusterVersion)!,
      address,
      identities: this.identities,
      name,
      ...options,
    });
    this.#pods.push(pod);
    await this.admin.create(PODS, {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, labels: POD_LABELS },
      spec: { containers: [{ name: "agent", image: "haptic", ports: [{ name: "agent", containerPort: 5555 }] }] },
    });
    await this.setPodStatus(name, { phase: "Running", podIP: address });
    return pod;
  }

  async setPodStatus(name: string, status: object): Promise<void> {
    await this.admin.mergePatch(PODS, name, { status }, { subresource: "status" });
  }

  /** Starts a controller without waiting until it is ready. `options` override those of `startController`. */
  async startReplica({ kube = this.connect(), ...options } = {}) {
    const handle = await this.product.startController({
      kube,
      namespace: NAMESPACE,
      configName: CONFIG.name,
      agents: { tls: { dir: this.identities.controllerDir, serverName: SERVER_NAME } },
      haproxyBinary: testHaproxy(clusterVersion)!,
      log: pino({ level: process.env["TEST_LOG"] ?? "silent", base: { replica: options.identity } }),
      ...options,
    });
    const replica = {
      ...handle,
      kube,
      leads: () => "coordinator" in handle.states(),
      close: async (): Promise<void> => {
        if (!this.running.delete(replica)) return;
        await handle.close();
        await kube.close();
      },
    };
    this.running.add(replica);
    return replica;
  }

  async close(): Promise<void> {
    await Promise.all([...this.running].map((replica) => replica.close()));
    await Promise.allSettled(this.#pods.map((pod) => pod.close()));
    await this.admin?.close();
    await (this.api ?? this.plane)?.close();
    removeScratch(this.root);
  }
}
