/**
 * Orders the changed entries of a map within an update. HAProxy serves requests between the operations, so no pod may
 * answer without its guard, and no request may fall to a wider rule while its own is replaced.
 */
import { formatOf, type MapFormat } from "../files/map-format.ts";
import type { Op } from "../ops.ts";
import { isSettingsMap } from "../settings.ts";
import type { RenderPlan } from "../types.ts";
import type { DiffBuilder, Stage } from "./diff-builder.ts";
import { MatchOrder } from "./match-order.ts";

/** The old and the new value of a map entry. Undefined stands for an absent entry. */
export interface EntryChange {
  readonly was: string | undefined;
  readonly is: string | undefined;
}

/** A change, and the operation that makes it. */
export interface EntryEdit extends EntryChange {
  readonly key: string;
  readonly op: Op;
}

export class EntryOrder {
  readonly #path: string;
  readonly #plan: RenderPlan;
  readonly #builder: DiffBuilder;
  readonly #matches: MatchOrder;
  #format: MapFormat | undefined;

  /** `builder` must have a backend's server operations before an entry that names the backend is ordered. */
  constructor(path: string, plan: RenderPlan, builder: DiffBuilder) {
    this.#path = path;
    this.#plan = plan;
    this.#builder = builder;
    this.#matches = new MatchOrder(plan.maps.get(path)?.fields);
  }

  /** Adds the operations. An entry is written before those that it wins over, and deleted after them. */
  addEdits(edits: readonly EntryEdit[]): void {
    const { deleted = [], written = [] } = Object.groupBy(edits, ({ is }) =>
      is === undefined ? "deleted" : "written",
    );
    // The runtime API appends new entries, so those of an ordered map must keep the order of the file.
    const isOrdered = this.#plan.maps.get(this.#path)?.ordered ?? true;
    const writes = isOrdered ? written : this.#matches.sort(written, "winners");
    for (const edit of [...writes, ...this.#matches.sort(deleted, "losers")]) {
      const stage = this.#stageOf(edit);
      this.#builder.add(stage === "mapAdd" && this.#handsOver(edit) ? "mapHandOver" : stage, [edit.op]);
      const comesOrGoes = edit.was === undefined || edit.is === undefined;
      const scopes = this.#matches.findScopes(edit.was ?? edit.is);
      if (comesOrGoes && scopes.size > 0) this.#builder.scopes.noteSelector(edit.op, scopes);
      else if (!isOrdered || edit.is === undefined) this.#builder.scopes.noteMovable(edit.op, edit.key);
    }
  }

  /** Whether an entry that stays sends requests to other entries than before. */
  #handsOver({ was: oldValue, is: newValue }: EntryChange): boolean {
    if (oldValue === undefined || newValue === undefined) return false;
    return this.#matches.onlyLosesMembers(oldValue, newValue) || this.#matches.changesScope(oldValue, newValue);
  }

  /** A new entry comes before the servers and a deletion after them, because the entry may guard part of another route. */
  #stageOf({ was: oldValue, is: newValue }: EntryChange): Stage {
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
    const stages = new Set(Array.from(listChanges(), (change) => this.#stageOf(change)));
    if (stages.size === 0 || stages.has("mapAdd")) return "mapAdd";
    return stages.has("mapMove") ? "mapMove" : "mapOpen";
  }
}
