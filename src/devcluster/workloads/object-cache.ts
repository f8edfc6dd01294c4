/** Caches the current objects of one resource with a list and watch. */
import type { Subscription } from "rxjs";
import type { KubeClient, ResourceTarget } from "../../kube/index.ts";
import type { KubeObject } from "../../stores/types.ts";

const idOf = ({ metadata }: KubeObject): string =>
  metadata.namespace === undefined ? metadata.name : `${metadata.namespace}/${metadata.name}`;

export class ObjectCache {
  readonly #client: KubeClient;
  readonly #target: ResourceTarget;
  #objects = new Map<string, KubeObject>();
  /** The objects of a relist that is in progress. */
  #listing: Map<string, KubeObject> | undefined;
  #synced = false;

  constructor(client: KubeClient, target: ResourceTarget) {
    this.#client = client;
    this.#target = target;
  }

  /** True once the first list is complete. */
  get synced(): boolean {
    return this.#synced;
  }

  values(): KubeObject[] {
    return [...this.#objects.values()];
  }

  /** `id` is `namespace/name`, or `name` for a cluster-scoped object. */
  get(id: string): KubeObject | undefined {
    return this.#objects.get(id);
  }

  has(id: string): boolean {
    return this.#objects.has(id);
  }

  /** Starts the watch. `changed` is called for each event, and without arguments after each complete list. */
  follow(changed: (type?: "ADDED" | "MODIFIED" | "DELETED", object?: KubeObject) => void): Subscription {
    return this.#client.listWatch(this.#target).subscribe({
      next: (signal) => {
        switch (signal.type) {
          case "RELIST":
            this.#listing = new Map();
            break;
          case "PAGE":
            for (const object of signal.objects) this.#listing?.set(idOf(object), object);
            break;
          case "SYNCED":
            this.#objects = this.#listing ?? this.#objects;
            this.#listing = undefined;
            this.#synced = true;
            changed();
            break;
          case "ADDED":
          case "MODIFIED":
            this.#objects.set(idOf(signal.object), signal.object);
            changed(signal.type, signal.object);
            break;
          case "DELETED":
            this.#objects.delete(idOf(signal.object));
            changed(signal.type, signal.object);
            break;
          case "BOOKMARK":
          case "FAULT":
            break;
        }
      },
      // listWatch never errors: it emits FAULT and retries.
      error: () => undefined,
    });
  }
}
