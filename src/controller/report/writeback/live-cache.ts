/**
 * Caches the live objects of one watch, to compare them with the desired ones. The stores that templates read cannot
 * serve here, because they drop ignored fields and keep old resourceVersions.
 */
import type { Subscription } from "rxjs";
import type { KubeClient, ResourceTarget, WatchSignal } from "../../../adapters/kube/types.ts";
import { objectId } from "../../../engine/stores/index.ts";
import type { KubeObject } from "../../../engine/stores/types.ts";

export interface LiveCacheOptions {
  readonly labelSelector: string | undefined;
  readonly project: (object: KubeObject) => KubeObject;
  readonly onChange: (object: KubeObject) => void;
  /** A list has completed. */
  readonly onSynced: () => void;
  /** `error` has changed. */
  readonly onHealth: () => void;
}

export class LiveCache {
  /** By `namespace/name`; undefined until the first list is complete. */
  objects: Map<string, KubeObject> | undefined;
  /** Set while the watch is failing. */
  error: Error | undefined;
  readonly #options: LiveCacheOptions;
  #listing = new Map<string, KubeObject>();
  #subscription: Subscription | undefined;

  constructor(options: LiveCacheOptions) {
    this.#options = options;
  }

  start(kube: Pick<KubeClient, "listWatch">, target: ResourceTarget): void {
    const { labelSelector } = this.#options;
    this.#subscription = kube.listWatch(target, labelSelector === undefined ? {} : { labelSelector }).subscribe({
      next: (signal) => this.#receive(signal),
      error: (error: Error) => this.#setError(error),
    });
  }

  stop(): void {
    this.#subscription?.unsubscribe();
  }

  #receive(signal: WatchSignal): void {
    const { project, onChange, onSynced } = this.#options;
    switch (signal.type) {
      case "FAULT":
        return this.#setError(signal.error);
      case "BOOKMARK":
        return this.#setError(undefined);
      case "RELIST":
        this.#listing = new Map();
        return;
      case "PAGE":
        for (const object of signal.objects) this.#listing.set(objectId(object), project(object));
        return;
      case "SYNCED":
        this.objects = this.#listing;
        this.#setError(undefined);
        return onSynced();
      case "DELETED":
        this.objects?.delete(objectId(signal.object));
        return onChange(signal.object);
      case "ADDED":
      case "MODIFIED":
        this.objects?.set(objectId(signal.object), project(signal.object));
        return onChange(signal.object);
    }
  }

  #setError(error: Error | undefined): void {
    const hasChanged = error?.message !== this.error?.message;
    this.error = error;
    if (hasChanged) this.#options.onHealth();
  }
}
