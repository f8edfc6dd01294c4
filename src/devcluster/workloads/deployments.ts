/**
 * Simulates a cluster's workload controllers and kubelet: runs each Deployment's replicas as echo backends with Pod
 * objects, writes an EndpointSlice for each Service with a selector, and updates Deployment status. `reconcile` is
 * level-triggered; machines/dev/devWorkloads.ts decides when to call it.
 */
import type { Subscription } from "rxjs";
import type { KubeClient, ResourceTarget } from "../../kube/index.ts";
import type { KubeObject } from "../../stores/types.ts";
import type { AddressBlock } from "../host/addresses.ts";
import { ObjectCache } from "./object-cache.ts";
import { type EchoBackend, startSample } from "./echo-backend.ts";

/** This type and the next two declare only the Kubernetes fields that the simulation reads. */
interface PodTemplate {
  readonly metadata?: { readonly labels?: Readonly<Record<string, string>> };
  readonly spec?: { readonly containers?: readonly Container[] };
}
interface Container {
  readonly name: string;
  readonly image?: string;
  readonly ports?: readonly { readonly name?: string; readonly containerPort: number }[];
}
interface ServicePort {
  readonly name?: string;
  readonly port: number;
  readonly protocol?: string;
  readonly targetPort?: number | string;
}

interface RunningPod {
  readonly name: string;
  readonly namespace: string;
  readonly uid: string;
  readonly owner: string;
  /** The serialized pod template. The pod is replaced when it changes. */
  readonly template: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly ports: readonly { readonly name?: string; readonly containerPort: number }[];
  readonly backend: EchoBackend;
  terminating: boolean;
}

export interface WorkloadsDeps {
  readonly client: KubeClient;
  readonly addresses: Pick<AddressBlock, "take" | "give">;
  readonly node: string;
  readonly now: () => Date;
}

const MANAGER = "haptic-dev";
const DEFAULT_PORT = 8080;
const target = (apiVersion: string, resource: string, namespace?: string): ResourceTarget =>
  namespace === undefined ? { apiVersion, resource } : { apiVersion, resource, namespace };
const idOf = (object: KubeObject): string => `${object.metadata.namespace}/${object.metadata.name}`;

function matches(selector: Readonly<Record<string, string>>, labels: Readonly<Record<string, string>>): boolean {
  return Object.entries(selector).every(([name, value]) => labels[name] === value);
}

export class Workloads {
  readonly #deps: WorkloadsDeps;
  readonly #deployments: ObjectCache;
  readonly #services: ObjectCache;
  readonly #podObjects: ObjectCache;
  #pods: RunningPod[] = [];
  /** Terminating pods whose endpoints are not yet marked as terminating. */
  readonly #terminating: RunningPod[] = [];
  #serial = 0;
  #closed = false;
  /** The last content written for each object, to skip identical writes. */
  readonly #written = new Map<string, string>();
  #changed: () => void = () => undefined;

  constructor(deps: WorkloadsDeps) {
    this.#deps = deps;
    this.#deployments = new ObjectCache(deps.client, target("apps/v1", "deployments"));
    this.#services = new ObjectCache(deps.client, target("v1", "services"));
    this.#podObjects = new ObjectCache(deps.client, target("v1", "pods"));
  }

  /** Watches Deployments, Services and Pods, and calls `changed` when a reconcile is needed. */
  watch(changed: () => void): Subscription {
    this.#changed = changed;
    const subscription = this.#deployments.follow(changed);
    subscription.add(this.#services.follow(changed));
    subscription.add(
      this.#podObjects.follow((type, object) => {
        if (type === undefined || object === undefined) return;
        if (type === "DELETED" || object.metadata["deletionTimestamp"] !== undefined) this.#terminateDeleted(object);
      }),
    );
    return subscription;
  }

  /** The names of the serving pods of a Deployment, given as `namespace/name`. */
  serving(deployment: string): readonly string[] {
    return this.#pods.filter((pod) => pod.owner === deployment && !pod.terminating).map((pod) => pod.name);
  }

  /** Stops every backend, without updating the Kubernetes objects. */
  async close(): Promise<void> {
    this.#closed = true;
    await Promise.all(this.#pods.map((pod) => pod.backend.stop()));
  }

  async reconcile(): Promise<void> {
    if (!this.#deployments.synced || !this.#services.synced) return;
    for (const deployment of this.#deployments.values()) await this.#scale(deployment);
    for (const pod of this.#pods) if (!this.#deployments.has(pod.owner)) this.#terminate(pod);
    await this.#publishEndpoints();
    this.#deleteTerminating();
    for (const deployment of this.#deployments.values()) await this.#publishStatus(deployment);
  }

  /** Terminates the backend of a deleted Pod. The next reconcile starts a replacement. */
  #terminateDeleted(object: KubeObject): void {
    const pod = this.#pods.find((one) => one.uid === object.metadata.uid);
    if (pod === undefined || pod.terminating) return;
    this.#terminate(pod);
    this.#changed();
  }

  async #scale(deployment: KubeObject): Promise<void> {
    const owner = idOf(deployment);
    const { replicas = 1, template = {} } = deployment["spec"] as { replicas?: number; template?: PodTemplate };
    const text = JSON.stringify(template);
    const alive = this.#pods.filter((pod) => pod.owner === owner && !pod.terminating);
    const current = alive.filter((pod) => pod.template === text);
    for (let missing = replicas - current.length; missing > 0; missing--) await this.#start(deployment, template, text);
    // New pods start before old ones terminate.
    for (const pod of alive.filter((one) => one.template !== text)) this.#terminate(pod);
    for (const pod of current.slice(replicas)) this.#terminate(pod);
  }

  async #start(deployment: KubeObject, template: PodTemplate, text: string): Promise<void> {
    if (this.#closed) return;
    const { namespace = "default", name: deploymentName, uid = "" } = deployment.metadata;
    const name = `${deploymentName}-${++this.#serial}`;
    const containers = template.spec?.containers ?? [];
    const declared = containers.flatMap((container) => container.ports ?? []);
    const ports = declared.length > 0 ? declared : [{ containerPort: DEFAULT_PORT }];
    const address = this.#deps.addresses.take();
    const backend = await startSample({ name, address, ports: [...new Set(ports.map((port) => port.containerPort))] });
    const labels = template.metadata?.labels ?? {};
    const startedAt = this.#deps
      .now()
      .toISOString()
      .replace(/\.\d+Z$/, "Z");
    const owner = { apiVersion: "apps/v1", kind: "Deployment", name: deploymentName, uid, controller: true };
    const pods = target("v1", "pods", namespace);
    const pod = {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, namespace, labels, ownerReferences: [owner] },
      spec: { ...template.spec, nodeName: this.#deps.node },
    };
    const created = await this.#deps.client.create(pods, pod).catch(async (error: unknown) => {
      // Stop the backend. Otherwise it would be untracked, hold its port and keep the process alive.
      await backend.stop();
      this.#deps.addresses.give(address);
      throw error;
    });
    if (this.#closed) return backend.stop();
    this.#pods.push({
      name,
      namespace,
      uid: created.metadata.uid ?? "",
      owner: idOf(deployment),
      template: text,
      labels,
      ports,
      backend,
      terminating: false,
    });
    const condition = (type: string): object => ({ type, status: "True", lastTransitionTime: startedAt });
    const status = {
      phase: "Running",
      hostIP: address,
      podIP: address,
      podIPs: [{ ip: address }],
      startTime: startedAt,
      conditions: ["PodScheduled", "Initialized", "ContainersReady", "Ready"].map(condition),
      containerStatuses: containers.map((container) => ({
        name: container.name,
        image: container.image ?? "",
        imageID: "",
        ready: true,
        started: true,
        restartCount: 0,
        state: { running: { startedAt } },
      })),
    };
    await this.#deps.client.mergePatch(pods, name, { status }, { subresource: "status", fieldManager: MANAGER });
  }

  /** Marks a pod as terminating. Its backend is stopped only after its endpoint is stored as terminating. */
  #terminate(pod: RunningPod): void {
    if (pod.terminating) return;
    pod.terminating = true;
    this.#terminating.push(pod);
  }

  #deleteTerminating(): void {
    for (const pod of this.#terminating.splice(0)) {
      // Deletion can fail only if the Pod is already gone or the API is closing.
      this.#end(pod).catch(() => undefined);
    }
  }

  async #end(pod: RunningPod): Promise<void> {
    await pod.backend.stop();
    this.#pods = this.#pods.filter((other) => other !== pod);
    this.#deps.addresses.give(pod.backend.address);
    this.#changed();
    await this.#deps.client.delete(target("v1", "pods", pod.namespace), pod.name, { uid: pod.uid });
  }

  async #publishEndpoints(): Promise<void> {
    const wanted = new Set<string>();
    for (const service of this.#services.values()) {
      const { selector, ports = [] } = service["spec"] as { selector?: Record<string, string>; ports?: ServicePort[] };
      if (selector === undefined || Object.keys(selector).length === 0) continue;
      const { namespace = "default", name } = service.metadata;
      const pods = this.#pods.filter((pod) => pod.namespace === namespace && matches(selector, pod.labels));
      wanted.add(`endpointslice ${namespace}/${name}-dev`);
      await this.#write(
        target("discovery.k8s.io/v1", "endpointslices", namespace),
        `endpointslice ${namespace}/${name}-dev`,
        {
          apiVersion: "discovery.k8s.io/v1",
          kind: "EndpointSlice",
          metadata: {
            name: `${name}-dev`,
            namespace,
            labels: { "kubernetes.io/service-name": name, "endpointslice.kubernetes.io/managed-by": MANAGER },
            ownerReferences: [
              { apiVersion: "v1", kind: "Service", name, uid: service.metadata.uid ?? "", controller: true },
            ],
          },
          addressType: "IPv4",
          endpoints: pods.map((pod) => ({
            addresses: [pod.backend.address],
            conditions: { ready: !pod.terminating, serving: true, terminating: pod.terminating },
            nodeName: this.#deps.node,
            targetRef: { kind: "Pod", name: pod.name, namespace, uid: pod.uid },
          })),
          ports: ports.map((port) => ({
            name: port.name ?? "",
            protocol: port.protocol ?? "TCP",
            port: targetPort(port, pods[0]),
          })),
        },
      );
    }
    for (const id of this.#written.keys()) {
      if (!id.startsWith("endpointslice ") || wanted.has(id)) continue;
      this.#written.delete(id);
      const [namespace, name] = id.slice("endpointslice ".length).split("/") as [string, string];
      await this.#deps.client
        .delete(target("discovery.k8s.io/v1", "endpointslices", namespace), name)
        .catch(() => undefined);
    }
  }

  async #publishStatus(deployment: KubeObject): Promise<void> {
    const { namespace = "default", name, generation = 1 } = deployment.metadata;
    const serving = this.serving(idOf(deployment)).length;
    const status = {
      observedGeneration: generation,
      replicas: serving,
      updatedReplicas: serving,
      readyReplicas: serving,
      availableReplicas: serving,
    };
    const id = `status ${idOf(deployment)}`;
    if (this.#written.get(id) === JSON.stringify(status)) return;
    const deployments = target("apps/v1", "deployments", namespace);
    await this.#deps.client.mergePatch(deployments, name, { status }, { subresource: "status", fieldManager: MANAGER });
    this.#written.set(id, JSON.stringify(status));
  }

  async #write(where: ResourceTarget, id: string, object: KubeObject): Promise<void> {
    const text = JSON.stringify(object);
    if (this.#written.get(id) === text) return;
    await this.#deps.client.apply(where, object, { fieldManager: MANAGER, force: true });
    this.#written.set(id, text);
  }
}

/** Resolves a Service port's targetPort, which may name a container port. */
function targetPort(port: ServicePort, pod: RunningPod | undefined): number {
  const wanted = port.targetPort ?? port.port;
  if (typeof wanted === "number") return wanted;
  return pod?.ports.find((one) => one.name === wanted)?.containerPort ?? port.port;
}
