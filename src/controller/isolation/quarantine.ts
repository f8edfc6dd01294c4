/** The rejected inputs of one iteration: an overlay that turns the observed objects into the accepted ones. */
import type { KubeObject, StoreSnapshot } from "../../stores/types.ts";
import type { Rejection } from "./attribution.ts";
import { exclude, findObject } from "./inputs.ts";

interface Entry {
  readonly rejection: Rejection;
  /** The object and its related objects at the last attempt. */
  readonly seen: readonly (KubeObject | undefined)[];
}

const lookUp = ({ input, related }: Rejection, observed: StoreSnapshot): Entry["seen"] =>
  [...input.fallback, ...related].map(({ alias, id }) => observed.alias(alias)?.get(id));

export class Quarantine {
  readonly #entries = new Map<string, Entry>();
  /** Grows whenever the accepted inputs or the reported causes change. */
  revision = 0;

  get size(): number {
    return this.#entries.size;
  }

  list(): Rejection[] {
    return [...this.#entries.values()].map(({ rejection }) => rejection);
  }

  get(key: string): Rejection | undefined {
    return this.#entries.get(key)?.rejection;
  }

  /** Records an attempt that failed on `observed`. */
  set(rejection: Rejection, observed: StoreSnapshot): void {
    const before = this.get(rejection.input.key);
    if (before?.input !== rejection.input || before.message !== rejection.message) this.revision += 1;
    this.#entries.set(rejection.input.key, { rejection, seen: lookUp(rejection, observed) });
  }

  release(key: string): void {
    if (this.#entries.delete(key)) this.revision += 1;
  }

  /** Deleting a rejected object takes effect at once, unless the deletion is what was rejected. */
  dropDeleted(observed: StoreSnapshot): void {
    for (const { input } of this.list()) {
      const current = findObject(observed, input.fallback);
      const isGone = current === undefined ? !input.isDeletion : current.metadata.uid !== input.object.metadata.uid;
      if (isGone) this.release(input.key);
    }
  }

  /** Rejections whose object or related objects changed since their last attempt. */
  changed(observed: StoreSnapshot): Rejection[] {
    return [...this.#entries.values()]
      .filter(({ rejection, seen }) => lookUp(rejection, observed).some((object, index) => object !== seen[index]))
      .map(({ rejection }) => rejection);
  }

  /** The accepted inputs; `lifted` are tried in their observed revision. */
  apply(observed: StoreSnapshot, lifted: readonly Rejection[] = []): StoreSnapshot {
    const keys = new Set(lifted.map(({ input }) => input.key));
    return exclude(
      observed,
      this.list().flatMap(({ input }) => (keys.has(input.key) ? [] : input)),
    );
  }
}
