/**
 * Keeps the `endpoints` of EndpointSlices with the label `ENDPOINTS_LABEL` equal to the HAProxy pods. It works from its
 * own watches and needs no render, so traffic follows the pods while the configuration is invalid or a check is slow.
 */
import { ignoreNotFound } from "../../../adapters/kube/index.ts";
import type { KubeClient } from "../../../adapters/kube/types.ts";
import { objectId, sameJson } from "../../../engine/stores/index.ts";
import type { KubeObject } from "../../../engine/stores/types.ts";
import { LiveCache } from "./live-cache.ts";
import { ENDPOINTS_LABEL, endpointsOf, HAPROXY_PODS } from "./pod-endpoints.ts";
import type { Scope } from "./types.ts";
import type { WorkQueue } from "./work-queue.ts";
import { asList } from "../../../common/json.ts";

const SLICES = { apiVersion: "discovery.k8s.io/v1", resource: "endpointslices" };
const FIELD_MANAGER = "haptic-endpoints";
const KEY_PREFIX = "EndpointSlice.discovery.k8s.io ";

export interface EndpointUpdaterDeps {
  readonly kube: KubeClient;
  /** Watches the slices. Default: `kube`. */
  readonly watcher?: Pick<KubeClient, "listWatch">;
  readonly queue: WorkQueue;
  /** Namespace of the HAProxy pods. */
  readonly namespace: string;
  /** Selects the objects that this configuration manages. */
  readonly managedBy: string;
  /** The kinds and namespaces of the objects created from the configuration's `spec.k8sResources` templates. */
  readonly scopes: () => readonly Scope[];
  /** `isAccepted` is false while the only known selector is that of a configuration that does not load. */
  readonly podSelector: () => { readonly labels: Readonly<Record<string, string>>; readonly isAccepted: boolean };
  readonly onWrite: (key: string) => void;
}

export class EndpointUpdater {
  readonly #deps: EndpointUpdaterDeps;
  /** By namespace; "" = all namespaces. */
  readonly #slices = new Map<string, LiveCache>();
  #pods: { readonly selector: string; readonly cache: LiveCache } | undefined;
  #isRunning = false;

  constructor(deps: EndpointUpdaterDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#slices.values().reduce((sum, { objects }) => sum + (objects?.size ?? 0), 0);
  }

  start(): void {
    this.#isRunning = true;
    this.refresh();
  }

  stop(): void {
    this.#isRunning = false;
    for (const cache of this.#slices.values()) cache.stop();
    this.#slices.clear();
    this.#pods?.cache.stop();
    this.#pods = undefined;
  }

  /** Opens the watches. A configuration that writes no EndpointSlice needs no permission for them. */
  refresh(): void {
    if (!this.#isRunning) return;
    for (const { apiVersion, kind, namespace = "" } of this.#deps.scopes()) {
      if (apiVersion === SLICES.apiVersion && kind === "EndpointSlice") this.#watchSlices(namespace);
    }
    if (this.#slices.size > 0) this.#watchPods();
  }

  sliceOf(key: string): KubeObject | undefined {
    const id = key.slice(KEY_PREFIX.length);
    return [...this.#slices.values()].map(({ objects }) => objects?.get(id)).find((slice) => slice !== undefined);
  }

  #watchSlices(namespace: string): void {
    if (this.#slices.has(namespace)) return;
    const cache = new LiveCache({
      labelSelector: `${this.#deps.managedBy},${ENDPOINTS_LABEL}=${HAPROXY_PODS}`,
      project: (slice) => ({ ...slice, metadata: { ...slice.metadata, managedFields: undefined } }),
      onChange: (slice) => this.#queueSlice(objectId(slice)),
      onSynced: () => this.#queueAll(),
      // Ignore watch failures here. The component that applies `k8sResources` watches the same objects and reports
      // them.
      onHealth: () => {},
    });
    this.#slices.set(namespace, cache);
    cache.start(this.#deps.watcher ?? this.#deps.kube, { ...SLICES, ...(namespace !== "" && { namespace }) });
  }

  #watchPods(): void {
    const { kube, namespace, podSelector } = this.#deps;
    const selector = Object.entries(podSelector().labels)
      .map(([key, value]) => `${key}=${value}`)
      .join(",");
    if (selector === "" || selector === this.#pods?.selector) return;
    this.#pods?.cache.stop();
    const cache = new LiveCache({
      labelSelector: selector,
      project: (pod) => pod,
      onChange: () => this.#queueAll(),
      onSynced: () => this.#queueAll(),
      onHealth: () => {},
    });
    this.#pods = { selector, cache };
    cache.start(kube, { apiVersion: "v1", resource: "pods", namespace });
  }

  #queueAll(): void {
    for (const { objects } of this.#slices.values()) for (const id of objects?.keys() ?? []) this.#queueSlice(id);
  }

  #queueSlice(id: string): void {
    const key = KEY_PREFIX + id;
    this.#deps.queue.add(key, (signal) => this.#update(key, signal));
  }

  async #update(key: string, signal: AbortSignal): Promise<void> {
    const { kube, podSelector, onWrite } = this.#deps;
    const slice = this.sliceOf(key);
    const pods = this.#pods?.cache.objects;
    if (slice === undefined || pods === undefined) return;
    // A mistyped selector in a rejected configuration must not take the Services down.
    if (pods.size === 0 && !podSelector().isAccepted) return;
    const endpoints = endpointsOf(pods.values(), slice["addressType"]);
    if (sameJson(endpoints, asList(slice["endpoints"]))) return;
    const { name, namespace = "", resourceVersion } = slice.metadata;
    const patch = { metadata: { resourceVersion }, endpoints };
    await ignoreNotFound(
      kube.mergePatch({ ...SLICES, namespace }, name, patch, { fieldManager: FIELD_MANAGER, signal }),
    );
    onWrite(key);
  }
}
