/**
 * A queue that takes turns between namespaces, and within a namespace between objects. One object's items keep their
 * order.
 */

export interface QueuePosition {
  readonly namespace: string;
  readonly objectKey: string;
  /** Unique within the object. */
  readonly key: string;
}

interface Namespace<T> {
  readonly objects: Map<string, Map<string, T>>;
  size: number;
}

const first = <T>(map: ReadonlyMap<string, T> | undefined): T | undefined => map?.values().next().value;

export class FairQueue<T extends QueuePosition> {
  readonly #namespaces = new Map<string, Namespace<T>>();

  get isEmpty(): boolean {
    return this.#namespaces.size === 0;
  }

  sizeOf(namespace: string): number {
    return this.#namespaces.get(namespace)?.size ?? 0;
  }

  /** Replaces an item with the same key, and moves it behind the object's other items. */
  add(item: T): void {
    const namespace = this.#namespaces.get(item.namespace) ?? { objects: new Map<string, Map<string, T>>(), size: 0 };
    const items = namespace.objects.get(item.objectKey) ?? new Map<string, T>();
    if (!items.delete(item.key)) namespace.size += 1;
    namespace.objects.set(item.objectKey, items.set(item.key, item));
    this.#namespaces.set(item.namespace, namespace);
  }

  peek(): T | undefined {
    return first(first(first(this.#namespaces)?.objects));
  }

  /** Removes the item and ends the turn of its object and namespace. */
  delete(position: QueuePosition): void {
    const namespace = this.#namespaces.get(position.namespace);
    const items = namespace?.objects.get(position.objectKey);
    if (namespace === undefined || items?.delete(position.key) !== true) return;
    namespace.size -= 1;
    namespace.objects.delete(position.objectKey);
    if (items.size > 0) namespace.objects.set(position.objectKey, items);
    this.#namespaces.delete(position.namespace);
    if (namespace.size > 0) this.#namespaces.set(position.namespace, namespace);
  }

  /** Empties the queue and returns its items. */
  clear(): T[] {
    const objects = this.#namespaces.values().flatMap((namespace) => namespace.objects.values());
    const items = objects.flatMap((each) => each.values()).toArray();
    this.#namespaces.clear();
    return items;
  }
}
