/**
 * Keeps a deleted policy until the watches of its targets have caught up. One that lags may still have a route that
 * was deleted first, which would be served without its guard. See docs/adr/0060-stale-is-not-absent.md.
 */
import type { KubeObject, OverlayEntry, StoreSnapshot } from "../../engine/stores/types.ts";

export interface DeletedPoliciesDeps {
  readonly attachesTo: (alias: string) => readonly string[];
  /** Resolves when the watch of the alias has missed no change in the namespace. "" stands for all. */
  readonly confirm: (alias: string, namespace: string) => Promise<unknown>;
  readonly requestRender: (alias: string) => void;
}

export class DeletedPolicies {
  readonly #deps: DeletedPoliciesDeps;
  /** By alias and ID. */
  readonly #kept = new Map<string, OverlayEntry>();
  #newReads: Promise<unknown>[] = [];
  #watched: StoreSnapshot | undefined;
  #result: StoreSnapshot | undefined;

  constructor(deps: DeletedPoliciesDeps) {
    this.#deps = deps;
  }

  /** Adds the kept policies. The result stays the same object while they and `watched` do not change. */
  addTo(watched: StoreSnapshot): StoreSnapshot {
    const previous = this.#watched ?? watched;
    this.#watched = watched;
    if (previous !== watched) {
      this.#result = undefined;
      const policyKinds = watched.aliases().filter((alias) => this.#deps.attachesTo(alias).length > 0);
      for (const alias of policyKinds) this.#noteChanges(alias, previous, watched);
    }
    return (this.#result ??= this.#kept.size === 0 ? watched : watched.overlay(this.#kept.values()));
  }

  /** Takes over from another configuration. The policies that it keeps will count as newly deleted. */
  continueFrom(previous: StoreSnapshot): void {
    this.#watched = previous;
  }

  /** The reads that have started since the last call. */
  takeNewReads(): Promise<unknown>[] {
    return this.#newReads.splice(0);
  }

  #noteChanges(alias: string, previous: StoreSnapshot, watched: StoreSnapshot): void {
    const changes = watched.alias(alias)!.changesSince(previous.alias(alias));
    for (const { id } of changes) this.#kept.delete(`${alias} ${id}`);
    const deleted = changes
      .filter(({ after }) => after === undefined)
      .map(({ id }) => ({ alias, id, object: previous.alias(alias)!.get(id)!, stored: true }));
    for (const [namespace, entries] of Map.groupBy(deleted, ({ object }) => scopeOf(object))) {
      const targets = this.#deps.attachesTo(alias).filter((target) => hasObjectsIn(watched, target, namespace));
      if (targets.length === 0) continue;
      for (const entry of entries) this.#kept.set(`${alias} ${entry.id}`, entry);
      const read = Promise.all(targets.map((target) => this.#deps.confirm(target, namespace)));
      this.#newReads.push(read.then(() => this.#release(alias, new Set(entries))));
    }
  }

  #release(alias: string, entries: ReadonlySet<OverlayEntry>): void {
    for (const [key, entry] of this.#kept) if (entries.has(entry)) this.#kept.delete(key);
    this.#result = undefined;
    this.#deps.requestRender(alias);
  }
}

/** The namespace of the routes that a policy can guard. For a Gateway or ListenerSet it is "", which stands for all. */
function scopeOf({ metadata, spec }: KubeObject): string {
  const { targetRefs = [] } = (spec ?? {}) as { targetRefs?: { kind?: string }[] };
  return targetRefs.some(({ kind }) => kind === "Gateway" || kind === "ListenerSet") ? "" : (metadata.namespace ?? "");
}

function hasObjectsIn(snapshot: StoreSnapshot, alias: string, namespace: string): boolean {
  const objects = snapshot.alias(alias)?.list() ?? [];
  return objects.some(({ metadata }) => namespace === "" || metadata.namespace === namespace);
}
