/**
 * Simulates a cluster's workload controllers and kubelet: runs each workload's replicas as echo backends with Pod
 * objects, and writes the EndpointSlices of Services. `reconcile` is level-triggered; machines/dev/devWorkloads.ts
 * decides when to call it.
 */
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { DevClusterError, messageOf } from "../../../common/errors.ts";
import { labelsOfReplica, podsOf, resolveTargetPort, selects, type WorkloadPods } from "../../../common/workloads.ts";
import type { ApiObject, EmbeddedApi } from "../api/index.ts";
import { displayName } from "../console/object-names.ts";
import type { AddressBlock } from "../host/addresses.ts";
import { type EchoBackend, startSample } from "./echo-backend.ts";
import { type LocalMapping, LocalPrograms } from "./local-programs.ts";
import { buildPod, buildPodStatus, buildSlices, type Endpoint, nameOf, serviceSpec } from "./simulated-objects.ts";

interface RunningPod {
  readonly object: ApiObject;
  /** A Pod from the manifests is its own owner. */
  readonly owner: ApiObject;
  readonly template: WorkloadPods;
  /** The pod is replaced when this changes. */
  readonly revision: string;
  readonly replica: number;
  readonly backend: EchoBackend;
  /** The port that the backend listens on, by container port. */
  readonly ports: Map<number, number>;
  state: "serving" | "terminating" | "stopping";
}

export interface WorkloadsDeps {
  readonly api: Pick<EmbeddedApi, "objects" | "onChange">;
  readonly addresses: Pick<AddressBlock, "api" | "take" | "give" | "countFree">;
  readonly local: readonly LocalMapping[];
  readonly node: string;
  readonly now: () => Date;
  readonly warn: (object: string, message: string) => void;
}

const DEFAULT_PORT = 8080;
/** A terminating pod stops after this time without a request. */
const DRAIN_IDLE_MS = 1_000;
/** Ends the wait for a pod that keeps getting requests, such as a Service's last one. */
const MAX_DRAIN_PERIODS = 5;
const uidOf = ({ metadata }: ApiObject): string => metadata.uid ?? "";

const isSelected = (service: ApiObject, owner: ApiObject, { labels }: WorkloadPods): boolean =>
  service.metadata.namespace === owner.metadata.namespace && selects(serviceSpec(service).selector, labels);

export class Workloads {
  readonly #deps: WorkloadsDeps;
  readonly #local: LocalPrograms;
  /** The objects of any kind that have a pod template, by UID. */
  readonly #workloads = new Map<string, { readonly owner: ApiObject; readonly template: WorkloadPods }>();
  readonly #pods = new Set<RunningPod>();
  /** The port that last stood in for each container port. Reusing it keeps a Service's pods in one EndpointSlice. */
  readonly #substitutes = new Map<number, number>();
  /** The EndpointSlices that were last written, by the Service's UID. They are garbage-collected with the Service. */
  #slices = new Map<string, readonly ApiObject[]>();
  #problems = new Map<string, string>();
  #serial = 0;
  #closed = false;
  #reconciling: Promise<void> | undefined;
  #changed: (() => void) | undefined;

  /** Create it before the first workload is stored. */
  constructor(deps: WorkloadsDeps) {
    this.#deps = deps;
    this.#local = new LocalPrograms(deps.local, deps.addresses.api, deps.warn);
    deps.api.onChange((resource, object, deleted) => {
      if (this.#track(object, deleted) || resource === "services") this.#changed?.();
    });
  }

  /** Calls `changed` now and whenever a reconcile is needed. Returns a function that ends the calls. */
  watch(changed: () => void): () => void {
    this.#changed = changed;
    changed();
    return () => (this.#changed = undefined);
  }

  /** The names of the serving pods of a workload, given as `namespace/name`. */
  serving(workload: string): readonly string[] {
    return [...this.#pods]
      .filter(
        ({ owner: { metadata }, state }) =>
          `${metadata.namespace}/${metadata.name}` === workload && state === "serving",
      )
      .map(({ object }) => object.metadata.name);
  }

  /** Stops every backend, without updating the Kubernetes objects. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#reconciling?.catch(() => undefined);
    this.#local.close();
    await Promise.all([...this.#pods].map((pod) => pod.backend.stop()));
  }

  /** An object that fails is reported once and tried again at the next change. It does not affect the others. */
  reconcile(): Promise<void> {
    // A change is announced from inside the API's write, which must finish first.
    return (this.#reconciling = setImmediate().then(() => (this.#closed ? undefined : this.#reconcileAll())));
  }

  async #reconcileAll(): Promise<void> {
    const services = this.#deps.api.objects.list("v1", "Service");
    const problems = new Map(this.#local.findUnmatched(services));
    for (const { owner, template } of this.#workloads.values()) {
      if (owner.kind === "Pod" && !services.some((service) => isSelected(service, owner, template))) continue;
      await this.#scale(owner, template).catch((error: unknown) =>
        problems.set(displayName(owner), `cannot start its pods: ${messageOf(error)}`),
      );
    }
    for (const pod of this.#pods) if (!this.#workloads.has(uidOf(pod.owner))) this.#terminate(pod);
    // A backend is stopped only after its endpoint is stored as terminating.
    const terminating = [...this.#pods].filter(({ state }) => state === "terminating");
    this.#slices = new Map(services.map(uidOf).map((uid) => [uid, this.#slices.get(uid) ?? []]));
    for (const service of services) {
      const report = (message: string): void => void problems.set(displayName(service), message);
      await this.#publishEndpoints(service, report).catch((error: unknown) =>
        report(`cannot update its endpoints: ${messageOf(error)}`),
      );
    }
    for (const pod of terminating) void this.#end(pod);
    for (const [object, message] of problems) {
      if (this.#problems.get(object) !== message) this.#deps.warn(object, message);
    }
    this.#problems = problems;
    for (const { owner } of this.#workloads.values()) this.#publishStatus(owner);
  }

  /** Records a stored change, and returns whether it concerns a workload. */
  #track(object: ApiObject, deleted: boolean): boolean {
    const template = podsOf(object);
    const isGone = deleted || object.metadata.deletionTimestamp !== undefined;
    if (object.kind === "Pod" && template?.spec["nodeName"] === this.#deps.node) {
      const pod = isGone ? this.#pods.values().find((each) => uidOf(each.object) === uidOf(object)) : undefined;
      if (pod !== undefined) this.#terminate(pod);
      return pod !== undefined;
    }
    // `helm template` prints hooks, such as tests, whose pods do not stay in a cluster.
    const isHook = object.metadata.annotations?.["helm.sh/hook"] !== undefined;
    if (isGone || isHook || template === undefined) return this.#workloads.delete(uidOf(object));
    this.#workloads.set(uidOf(object), { owner: object, template });
    return true;
  }

  #listServing(owner: ApiObject): RunningPod[] {
    return [...this.#pods].filter((pod) => uidOf(pod.owner) === uidOf(owner) && pod.state === "serving");
  }

  async #scale(owner: ApiObject, template: WorkloadPods): Promise<void> {
    const revision = JSON.stringify(owner.kind === "Pod" ? template.labels : template.template);
    const serving = this.#listServing(owner);
    const kept = serving.filter((pod) => pod.revision === revision && pod.replica < template.replicas);
    const missing = template.replicas - kept.length;
    if (missing > this.#deps.addresses.countFree()) {
      throw new DevClusterError(`too few addresses are free for ${template.replicas} replicas; reduce the replicas`);
    }
    // New pods start before old ones terminate.
    for (let replica = 0; replica < template.replicas; replica++) {
      if (kept.some((pod) => pod.replica === replica)) continue;
      await this.#start(owner, { ...template, labels: labelsOfReplica(template, replica) }, revision, replica);
    }
    for (const pod of serving) if (!kept.includes(pod)) this.#terminate(pod);
  }

  async #start(owner: ApiObject, template: WorkloadPods, revision: string, replica: number): Promise<void> {
    const { api, addresses, node, now } = this.#deps;
    const object = owner.kind === "Pod" ? owner : api.objects.create(buildPod(owner, template, ++this.#serial, node));
    const backend = await startSample({ name: object.metadata.name, address: addresses.take(), ports: [] });
    const pod: RunningPod = { object, owner, template, revision, replica, backend, ports: new Map(), state: "serving" };
    this.#pods.add(pod);
    const declared = template.ports.map(({ containerPort }) => containerPort);
    for (const port of declared.length > 0 ? declared : [DEFAULT_PORT]) await this.#listen(pod, port);
    api.objects.patch(nameOf(object), { status: buildPodStatus(template, backend.address, now()) }, "status");
  }

  /**
   * Returns the port that serves a container port. It is another one if this one needs root, is in use, or must stay
   * free for a local program.
   */
  async #listen({ backend, ports }: RunningPod, containerPort: number): Promise<number> {
    const known = ports.get(containerPort);
    if (known !== undefined) return known;
    const isReserved = this.#deps.local.some(({ port }) => port === containerPort);
    const preferred = this.#substitutes.get(containerPort) ?? (isReserved ? 0 : containerPort);
    const port = await backend.listen(preferred).catch(() => backend.listen(0));
    this.#substitutes.set(containerPort, port);
    ports.set(containerPort, port);
    return port;
  }

  #terminate(pod: RunningPod): void {
    if (pod.state === "serving") pod.state = "terminating";
  }

  /** Waits until HAProxy no longer uses a backend. A fixed sleep would be too short on a busy machine. */
  async #drain(backend: EchoBackend): Promise<void> {
    for (let period = 0; period < MAX_DRAIN_PERIODS; period++) {
      const answered = backend.answered();
      await sleep(DRAIN_IDLE_MS);
      // After a stall, timers fire before the requests that arrived meanwhile are read.
      await setImmediate();
      if (backend.answered() === answered) return;
    }
  }

  async #end(pod: RunningPod): Promise<void> {
    pod.state = "stopping";
    await this.#drain(pod.backend);
    if (this.#closed) return;
    await pod.backend.stop();
    this.#pods.delete(pod);
    this.#deps.addresses.give(pod.backend.address);
    if (pod.object !== pod.owner) this.#deps.api.objects.delete(nameOf(pod.object));
    this.#changed?.();
  }

  async #listEndpoints(service: ApiObject, report: (message: string) => void): Promise<Endpoint[]> {
    const local: Endpoint = { address: this.#deps.addresses.api, ports: [], terminating: false };
    const selected = [...this.#pods].filter(({ owner, template }) => isSelected(service, owner, template));
    const endpoints = new Map<RunningPod, Endpoint>();
    for (const pod of selected) {
      endpoints.set(pod, {
        address: pod.backend.address,
        ports: [],
        terminating: pod.state !== "serving",
        pod: pod.object,
      });
    }
    for (const servicePort of serviceSpec(service).ports ?? []) {
      const { name = "", protocol = "TCP", targetPort } = servicePort;
      const relay = await this.#local.openRelay(service, servicePort);
      if (relay !== undefined) {
        local.ports.push({ name, protocol, port: relay });
        continue;
      }
      if (selected.length > 0 && !selected.some(({ template }) => resolveTargetPort(servicePort, template))) {
        report(`no pod has a port named ${targetPort}; correct targetPort, or name the container's port`);
      }
      for (const [pod, endpoint] of endpoints) {
        const target = resolveTargetPort(servicePort, pod.template);
        const port = target && (pod.state === "stopping" ? pod.ports.get(target) : await this.#listen(pod, target));
        if (port) endpoint.ports.push({ name, protocol, port });
      }
    }
    const hasPorts = (serviceSpec(service).ports ?? []).length > 0;
    return hasPorts ? [local, ...endpoints.values()].filter(({ ports }) => ports.length > 0) : [...endpoints.values()];
  }

  async #publishEndpoints(service: ApiObject, report: (message: string) => void): Promise<void> {
    const { api, node } = this.#deps;
    const slices = buildSlices(service, await this.#listEndpoints(service, report), node);
    const written = this.#slices.get(uidOf(service)) ?? [];
    if (JSON.stringify(slices) === JSON.stringify(written)) return;
    // Later slices have the newer pods, which must be ready before the old ones terminate.
    for (const slice of slices.toReversed()) api.objects.apply(slice);
    for (const slice of written.slice(slices.length)) api.objects.delete(nameOf(slice));
    this.#slices.set(uidOf(service), slices);
  }

  #publishStatus(owner: ApiObject): void {
    if (owner.apiVersion !== "apps/v1" || !["Deployment", "StatefulSet"].includes(owner.kind)) return;
    const replicas = this.#listServing(owner).length;
    const status = {
      observedGeneration: owner.metadata.generation ?? 1,
      replicas,
      updatedReplicas: replicas,
      readyReplicas: replicas,
      availableReplicas: replicas,
    };
    const stored = owner["status"] as Readonly<Record<string, unknown>> | undefined;
    if (Object.entries(status).some(([name, value]) => (stored?.[name] ?? 0) !== value)) {
      this.#deps.api.objects.patch(nameOf(owner), { status }, "status");
    }
  }
}
