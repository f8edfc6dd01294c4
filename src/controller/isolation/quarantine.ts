/**
 * The watched objects (inputs) that one configuration has rejected. Applying the quarantine to the objects observed in
 * the cluster yields the accepted inputs, in which each rejected one is replaced or left out. The closed form of an
 * object is a placeholder that keeps its hosts and paths reserved but serves no traffic.
 */
import type { KubeObject, StoreSnapshot } from "../../engine/stores/types.ts";
import type { Rejection } from "./attribution.ts";
import { exclude, findObject, type InputCatalog, isRetained } from "./inputs.ts";

export interface Attempt {
  readonly rejection: Rejection;
  /** The object and its related objects at the last attempt. Empty if those revisions are unknown. */
  readonly seen: readonly (KubeObject | undefined)[];
}

const lookUp = ({ input, related }: Rejection, observed: StoreSnapshot): Attempt["seen"] =>
  [...input.fallback, ...related].map(({ alias, id }) => observed.alias(alias)?.get(id));

const generationOf = (object?: KubeObject): string =>
  object ? `${object.metadata.uid} ${object.metadata.generation}` : "";
/** The generations of the rejected object itself. In `seen`, its entries come before the related objects. */
const generationsOf = ({ rejection, seen }: Attempt): string[] =>
  seen.slice(0, rejection.input.fallback.length).map(generationOf);

export class Quarantine {
  readonly #entries = new Map<string, Attempt>();
  /** An index for `holds`, built on demand. */
  #generations: Set<string> | undefined;
  /** Increases whenever the accepted inputs or the reported causes change. */
  revision = 0;
  /** Increases whenever a rejection is confirmed after its object or a related one changed. */
  attemptCount = 0;

  get size(): number {
    return this.#entries.size;
  }

  list(): Rejection[] {
    return [...this.#entries.values()].map(({ rejection }) => rejection);
  }

  get(key: string): Rejection | undefined {
    return this.#entries.get(key)?.rejection;
  }

  /** Whether this generation of the object failed its last attempt. */
  holds(object: KubeObject): boolean {
    this.#generations ??= new Set(this.#entries.values().flatMap(generationsOf));
    return this.#generations.has(generationOf(object));
  }

  /** Records an attempt that failed on `observed`. */
  set(rejection: Rejection, observed: StoreSnapshot): void {
    const { input, message } = rejection;
    const before = this.#entries.get(input.key);
    const seen = lookUp(rejection, observed);
    if (before?.rejection.input !== input || before.rejection.message !== message) this.revision += 1;
    else if (seen.some((object, index) => object !== before.seen[index])) this.attemptCount += 1;
    this.#entries.set(input.key, { rejection, seen });
    this.#generations = undefined;
  }

  /** Adds a rejection that counts as changed, so that the next retry includes it. */
  keepUntilRetry(rejection: Rejection): void {
    this.#entries.set(rejection.input.key, { rejection, seen: [] });
    this.revision += 1;
    this.#generations = undefined;
  }

  release(key: string): void {
    if (this.#entries.delete(key)) {
      this.revision += 1;
      this.#generations = undefined;
    }
  }

  /**
   * Releases objects that were deleted or replaced, unless the deletion is what was rejected. Updates each closed form
   * to its object's newest revision, and closes an object whose earlier revision lacks one of its targets.
   */
  follow(observed: StoreSnapshot, catalog: InputCatalog): void {
    for (const { rejection, seen } of this.#entries.values()) {
      const { input } = rejection;
      const current = findObject(observed, input.fallback);
      const isGone = current === undefined ? !input.isDeletion : current.metadata.uid !== input.object.metadata.uid;
      const isOutdated = isRetained(input) ? catalog.lacksTargets(input.fallback, current) : current !== input.object;
      if (isGone) {
        this.release(input.key);
      } else if (!input.isDeletion && isOutdated) {
        const closed = catalog.input(input.fallback[0]!, observed)!;
        this.#entries.set(input.key, { rejection: { ...rejection, input: closed }, seen });
        this.revision += 1;
      }
    }
  }

  attempts(): Attempt[] {
    return [...this.#entries.values()];
  }

  /** Rejections whose object or related objects changed since their last attempt. */
  changed(observed: StoreSnapshot): Rejection[] {
    return [...this.#entries.values()]
      .filter(({ rejection, seen }) => lookUp(rejection, observed).some((object, index) => object !== seen[index]))
      .map(({ rejection }) => rejection);
  }

  /** Returns the accepted inputs. The objects in `lifted` keep their observed revision, so that they can be retried. */
  apply(observed: StoreSnapshot, lifted: readonly Rejection[] = []): StoreSnapshot {
    const keys = new Set(lifted.map(({ input }) => input.key));
    return exclude(
      observed,
      this.list().flatMap(({ input }) => (keys.has(input.key) ? [] : input)),
    );
  }
}
