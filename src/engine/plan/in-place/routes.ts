/**
 * Chooses the value of a map entry that names a backend, for a worker that waits for a reload. Such an entry is a
 * route. If one of its backends is not loaded, the route gets the first of these that is safe: a stand-in for that
 * backend, its previous value, or a backend that answers 503.
 */
import type { RenderPlan } from "../types.ts";
import type { InPlaceBackends } from "./backends.ts";
import { type MapFormat, replaceFields } from "../files/map-format.ts";
import { sectionNames } from "./sections.ts";
import { StandIns } from "./stand-ins.ts";
import type { EntryOverride, WorkerView } from "./worker-view.ts";

/**
 * The backend for routes that must wait for the reload. The base template library makes it answer 503. If no backend
 * has this name, HAProxy uses the frontend's default.
 */
export const CLOSED = "haptic-reload-pending";

/** The guards that only the reload brings. A route that is new or has lost a guard waits for those that may be its own. */
export interface PendingGuards {
  /** One of them may be meant for any route. */
  readonly mayGuardAll: boolean;
  /** The names of the files that wait, without their directories. */
  readonly files: ReadonlySet<string>;
  /** The client CA files that a crt-list does not use yet. An entry with such a name as its value waits too. */
  readonly clientCas: ReadonlySet<string>;
}

export class InPlaceRoutes {
  readonly #next: RenderPlan;
  readonly #view: WorkerView;
  readonly #backends: InPlaceBackends;
  readonly #standIns: StandIns;
  readonly #pending: PendingGuards;

  constructor(next: RenderPlan, view: WorkerView, backends: InPlaceBackends, pending: PendingGuards) {
    this.#pending = pending;
    this.#next = next;
    this.#view = view;
    this.#backends = backends;
    this.#standIns = new StandIns(next, view, backends);
  }

  /** The value that the worker gets until the reload. Undefined means that it must not have the entry. */
  valueFor(format: MapFormat, key: string, entry: EntryOverride): string | undefined {
    const { original, actual, planned } = entry;
    // A removed backend may serve until the reload, so keep its entries.
    if (planned === undefined) {
      return format.owners(key, (name) => this.#backends.isRemoved(name)).length > 0 ? actual : undefined;
    }
    if (this.#pending.clientCas.has(planned)) return actual;
    const fields = format.backends(planned, this.#isPlanned);
    const hasPendingGuards = fields.length > 0 && this.#hasPendingGuards(format, planned);
    if (!hasPendingGuards && fields.every(({ text }) => this.#isLoaded(text))) return planned;

    const originalBackends = this.#backendsIn(format, original);
    const currentBackends = this.#backendsIn(format, actual);
    const previousBackends = [...originalBackends, ...currentBackends].filter((name) => name !== CLOSED);
    // A guard that left the entry may have moved to a file that only the reload brings.
    const mayAwaitReplacement = hasPendingGuards && format.countGuards(planned) < format.countGuards(original ?? "");
    const unserved: string[] = [];
    const value = replaceFields(planned, fields, (name) => {
      const mustWait = mayAwaitReplacement || (hasPendingGuards && this.#isNewRoute(name, previousBackends));
      if (!mustWait && this.#isLoaded(name)) return name;
      const standIn = mustWait ? undefined : this.#standIns.find(name, originalBackends, currentBackends);
      if (standIn === undefined) unserved.push(name);
      return standIn ?? CLOSED;
    });
    return unserved.length === 0 ? value : (this.#previousValue(format, entry, unserved) ?? value);
  }

  #hasPendingGuards(format: MapFormat, value: string): boolean {
    const { mayGuardAll, files } = this.#pending;
    if (mayGuardAll) return true;
    if (files.size === 0) return false;
    // Without a declared format, the files that the value refers to are unknown.
    return !format.isDeclared || format.files(value).some((name) => files.has(name));
  }

  /**
   * A route counts as new if it was absent or led to an error page. Error pages are recognized by not being among the
   * backends that templates declared.
   */
  #isNewRoute(name: string, previousBackends: readonly string[]): boolean {
    const isDeclared = (each: string): boolean =>
      (this.#backends.get(each) ?? this.#next.backends.get(each)) !== undefined;
    if (previousBackends.includes(name)) return false;
    return isDeclared(name) ? !previousBackends.some(isDeclared) : previousBackends.length === 0;
  }

  /**
   * An earlier value of the route that may serve instead. It leads to another application than the planned one, so its
   * guards must be the same: a new one would be missing, and a removed one may have protected that application.
   */
  #previousValue(format: MapFormat, entry: EntryOverride, unserved: readonly string[]): string | undefined {
    if (entry.hasRelatedChange) return undefined;
    const guards = format.guards(entry.planned!, this.#isPlanned);
    const value = [entry.actual, entry.original].find((each) => {
      const names = this.#backendsIn(format, each);
      return (
        names.length > 0 &&
        !names.includes(CLOSED) &&
        format.guards(each!, this.#isLoaded) === guards &&
        names.every((name) => unserved.every((planned) => this.#standIns.covers(name, planned)))
      );
    });
    for (const name of this.#backendsIn(format, value)) this.#standIns.refresh(name);
    return value;
  }

  #backendsIn(format: MapFormat, value = ""): string[] {
    return format.backends(value, (name) => name === CLOSED || this.#isLoaded(name)).map(({ text }) => text);
  }

  readonly #isPlanned = (name: string): boolean =>
    this.#next.backends.get(name) !== undefined || sectionNames(this.#next).has(`backend ${name}`);

  readonly #isLoaded = (name: string): boolean =>
    this.#backends.get(name) !== undefined || sectionNames(this.#view.running).has(`backend ${name}`);
}
