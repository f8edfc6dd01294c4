/**
 * Chooses the value of a map entry that names a backend, for a worker that waits for a reload. Such an entry is a
 * route. If its backend is not loaded yet, a loaded one may stand in. A guard is a rule that can reject a request, such
 * as authentication or an allow list.
 */
import type { BackendRecord, RenderPlan } from "../types.ts";
import type { InPlaceBackends } from "./backends.ts";
import { sectionNames } from "./sections.ts";
import type { EntryOverride, WorkerView } from "./worker-view.ts";

/**
 * The backend for routes that must wait for the reload. The base template library makes it answer 503. If no backend
 * has this name, HAProxy uses the frontend's default.
 */
const CLOSED = "haptic-reload-pending";

const WORD = /[\w.:-]+/g;

/**
 * Replaces each backend name in the text. A name may contain colons, and colons may also separate it from other fields.
 */
function replaceNames(text: string, isBackend: (name: string) => boolean, replace: (name: string) => string): string {
  return text.replaceAll(WORD, (word) => {
    const parts = word.split(":");
    const replaced: string[] = [];
    for (let start = 0; start < parts.length;) {
      let end = Math.min(parts.length, start + 8);
      while (end > start && !isBackend(parts.slice(start, end).join(":"))) end--;
      replaced.push(end > start ? replace(parts.slice(start, end).join(":")) : parts[start]!);
      start = Math.max(end, start + 1);
    }
    return replaced.join(":");
  });
}

function namesIn(text: string, isBackend: (name: string) => boolean): string[] {
  const names: string[] = [];
  replaceNames(text, isBackend, (name) => (names.push(name), name));
  return names;
}

const endpointsOf = (backend: BackendRecord | undefined): string =>
  (backend?.servers ?? [])
    .map(({ address, port }) => `${address} ${port}`)
    .toSorted()
    .join();

export class InPlaceRoutes {
  readonly #next: RenderPlan;
  readonly #view: WorkerView;
  readonly #backends: InPlaceBackends;
  readonly #hasPendingRules: boolean;
  /** For each loaded backend, the backends of `next` that it stands in for because it has the same endpoints. */
  readonly #successors = new Map<string, BackendRecord[]>();

  /**
   * `hasPendingRules` is true if the reload changes rules that may guard any new route, so that new routes must wait
   * for it.
   */
  constructor(next: RenderPlan, view: WorkerView, backends: InPlaceBackends, hasPendingRules: boolean) {
    this.#next = next;
    this.#view = view;
    this.#backends = backends;
    this.#hasPendingRules = hasPendingRules;
  }

  valueFor(key: string, { original, actual, planned, hasRelatedChange }: EntryOverride): string | undefined {
    // A removed backend may serve until the reload, so keep the entries whose key names it.
    if (planned === undefined) return namesIn(key, this.#isRemoved).length > 0 ? actual : undefined;
    const previous = namesIn(original ?? "", this.#isLoaded);
    const isMoveOnly =
      !hasRelatedChange &&
      replaceNames(original ?? "", this.#isLoaded, () => CLOSED) ===
        replaceNames(planned, this.#isPlanned, () => CLOSED);
    let position = -1;
    return replaceNames(planned, this.#isPlanned, (name) => {
      position += 1;
      if (this.#mayServe(name, previous)) return name;
      return this.#substituteBackend(name, previous, isMoveOnly ? previous[position] : undefined) ?? CLOSED;
    });
  }

  /**
   * Gives each removed backend the endpoints of the backends that it stands in for. Call after all `valueFor` calls.
   */
  followSuccessors(): void {
    for (const [name, [first, ...others]] of this.#successors) {
      if (this.#isRemoved(name) && others.every((other) => endpointsOf(other) === endpointsOf(first)))
        this.#backends.update(this.#backends.get(name)!, first!);
    }
  }

  #mayServe(name: string, previous: readonly string[]): boolean {
    if (!this.#isLoaded(name)) return false;
    if (!this.#hasPendingRules || previous.includes(name)) return true;
    // New routes must wait. A route counts as new if it was absent or led to an error page. Error pages are recognized
    // by not being among the backends that templates declared.
    const isDeclared = (each: string): boolean => this.#backends.get(each) !== undefined;
    return isDeclared(name) ? previous.some(isDeclared) : previous.length > 0;
  }

  /**
   * Picks a loaded backend to serve instead of `name`. One with the same endpoints qualifies if it has the same guards.
   * The route's previous backend (`replaced`) has other endpoints, and qualifies only if nothing else of the route
   * changed too. Otherwise a guard that protected those endpoints may have been removed.
   */
  #substituteBackend(name: string, previous: readonly string[], replaced: string | undefined): string | undefined {
    const planned = this.#next.backends.get(name)?.record;
    if (planned === undefined) return replaced;
    const covers = (candidate: string): boolean =>
      this.#backends.protections.covers(
        this.#backends.get(candidate) ?? { name: candidate, servers: [], shape: "structural" },
        planned,
      );
    // A stand-in that `followSuccessors` updated earlier still has the previous plan's endpoints.
    const endpoints = new Set([planned, this.#view.base.backends.get(name)?.record].map(endpointsOf).filter(Boolean));
    const equivalent = previous.find((each) => endpoints.has(endpointsOf(this.#backends.get(each))) && covers(each));
    if (equivalent === undefined) return replaced !== undefined && covers(replaced) ? replaced : undefined;
    this.#successors.set(equivalent, [...(this.#successors.get(equivalent) ?? []), planned]);
    return equivalent;
  }

  readonly #isPlanned = (name: string): boolean =>
    this.#next.backends.get(name) !== undefined || sectionNames(this.#next).has(`backend ${name}`);

  readonly #isLoaded = (name: string): boolean =>
    this.#backends.get(name) !== undefined || sectionNames(this.#view.running).has(`backend ${name}`);

  readonly #isRemoved = (name: string): boolean =>
    this.#backends.overrides.get(name) !== undefined && this.#next.backends.get(name) === undefined;
}
