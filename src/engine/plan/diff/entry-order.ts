/** Orders a changed map entry against the server changes of the same update, so that no pod answers without its guard. */
import { formatOf, type MapFormat } from "../files/map-format.ts";
import { isSettingsMap } from "../settings.ts";
import type { RenderPlan } from "../types.ts";
import type { DiffBuilder, Stage } from "./diff-builder.ts";

/** The old and the new value of a map entry. Undefined stands for an absent entry. */
export interface EntryChange {
  readonly was: string | undefined;
  readonly is: string | undefined;
}

export class EntryOrder {
  readonly #path: string;
  readonly #plan: RenderPlan;
  readonly #builder: DiffBuilder;
  #format: MapFormat | undefined;

  /** `builder` must have a backend's server operations before an entry that names the backend is ordered. */
  constructor(path: string, plan: RenderPlan, builder: DiffBuilder) {
    this.#path = path;
    this.#plan = plan;
    this.#builder = builder;
  }

  /** A new entry comes before the servers and a deletion after them, because the entry may guard part of another route. */
  stageOf({ was: oldValue, is: newValue }: EntryChange): Stage {
    if (isSettingsMap(this.#path)) return newValue === undefined ? "settingsDel" : "settings";
    if (newValue === undefined) return "mapDel";
    const changingBackends = this.#builder.backendsWithServerChanges;
    if (oldValue === undefined || changingBackends.size === 0) return "mapAdd";
    const format = (this.#format ??= formatOf(this.#path, this.#plan));
    const changingBackendsIn = (value: string) =>
      format.backends(value, (name) => changingBackends.has(name)).map(({ text }) => text);
    const newBackends = changingBackendsIn(newValue);
    if (newBackends.length === 0) return "mapAdd";
    // A route loses a guard only after the servers that the guard protected have stopped.
    if (format.countGuards(newValue) < format.countGuards(oldValue)) return "mapOpen";
    const isBackend = (name: string): boolean => this.#plan.backends.get(name) !== undefined;
    const hasSameGuards = format.guards(oldValue, isBackend) === format.guards(newValue, isBackend);
    const gainsBackend = !new Set(newBackends).isSubsetOf(new Set(changingBackendsIn(oldValue)));
    // A route that only moves waits for its new backend's servers. Changed guards must be active before those start.
    return hasSameGuards && gainsBackend ? "mapMove" : "mapAdd";
  }

  /** A map that is replaced whole takes the earliest stage of its changes. */
  stageOfReplacement(listChanges: () => Iterable<EntryChange>): Stage {
    if (isSettingsMap(this.#path)) return "settings";
    if (this.#builder.backendsWithServerChanges.size === 0) return "mapAdd";
    const stages = new Set(Array.from(listChanges(), (change) => this.stageOf(change)));
    if (stages.size === 0 || stages.has("mapAdd")) return "mapAdd";
    return stages.has("mapMove") ? "mapMove" : "mapOpen";
  }
}
