/** Orders a changed map entry against the server changes of the same update, so that no pod answers without its guard. */
import { formatOf, type MapFormat } from "../files/map-format.ts";
import { isSettingsMap } from "../settings.ts";
import type { RenderPlan } from "../types.ts";
import type { DiffBuilder, Stage } from "./diff-builder.ts";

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
  stageOf({ was, is }: EntryChange): Stage {
    if (isSettingsMap(this.#path)) return is === undefined ? "settingsDel" : "settings";
    if (is === undefined) return "mapDel";
    const changing = this.#builder.backendsWithServerChanges;
    if (was === undefined || changing.size === 0) return "mapAdd";
    const format = (this.#format ??= formatOf(this.#path, this.#plan));
    const changingIn = (value: string) => format.backends(value, (name) => changing.has(name)).map(({ text }) => text);
    const backends = changingIn(is);
    if (backends.length === 0) return "mapAdd";
    if (format.countGuards(is) < format.countGuards(was)) return "mapOpen";
    const isBackend = (name: string): boolean => this.#plan.backends.get(name) !== undefined;
    const hasSameGuards = format.guards(was, isBackend) === format.guards(is, isBackend);
    return hasSameGuards && !new Set(backends).isSubsetOf(new Set(changingIn(was))) ? "mapMove" : "mapAdd";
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
