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
  #cachedFormat: MapFormat | undefined;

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
    if (this.#plan.maps.get(this.#path)?.ordered === false) {
      for (const edit of this.#matches.sort(written, "winners")) this.#builder.add(this.#stageOf(edit), [edit.op]);
    } else {
      // The runtime API appends new entries, so they must keep the order of the file.
      const stageOfNew = this.stageOfGroup(() => written.filter(({ was }) => was === undefined));
      for (const edit of written) {
        this.#builder.add(edit.was === undefined ? stageOfNew : this.#stageOf(edit), [edit.op]);
      }
    }
    for (const edit of this.#matches.sort(deleted, "losers")) this.#builder.add(this.#stageOf(edit), [edit.op]);
  }

  /** Changes that cannot be separated, as in a map that is replaced whole, take the earliest stage that one needs. */
  stageOfGroup(listChanges: () => Iterable<EntryChange>): Stage {
    if (isSettingsMap(this.#path)) return "settings";
    const hasServerChanges = this.#builder.backendsWithServerChanges.size > 0;
    if (!hasServerChanges && !this.#matches.declaresScopes) return "mapAdd";
    const changes = [...listChanges()];
    const stages = new Set(changes.map((change) => this.#stageAmongServers(change)));
    if (hasServerChanges && stages.size > 0 && !stages.has("mapAdd")) {
      return stages.has("mapMove") ? "mapMove" : "mapOpen";
    }
    return this.#matches.declaresScopes && this.#handOverTogether(changes) ? "mapHandOver" : "mapAdd";
  }

  get #format(): MapFormat {
    return (this.#cachedFormat ??= formatOf(this.#path, this.#plan));
  }

  #hasGuards(value: string | undefined): boolean {
    return value !== undefined && this.#format.countGuards(value) > 0;
  }

  #stageOf(change: EntryChange): Stage {
    const stage = this.#stageAmongServers(change);
    if (stage === "mapAdd" && this.#handsOver(change)) return "mapHandOver";
    if (stage === "mapDel" && this.#handsOver(change)) return "mapScopeDel";
    return stage;
  }

  /** Whether the change sends requests to other entries than before. A guard still comes first and goes last. */
  #handsOver({ was: oldValue, is: newValue }: EntryChange): boolean {
    if (oldValue !== undefined && newValue !== undefined) {
      return this.#matches.onlyLosesMembers(oldValue, newValue) || this.#matches.hasOwnScope(newValue, oldValue);
    }
    const value = oldValue ?? newValue;
    return this.#matches.hasOwnScope(value, undefined) && !this.#hasGuards(value);
  }

  /** Whether some of the changes give up requests, and the others can wait because they only add unguarded entries. */
  #handOverTogether(changes: readonly EntryChange[]): boolean {
    const others = changes.filter((change) => change.is !== undefined && !this.#handsOver(change));
    return others.length < changes.length && others.every(({ was, is }) => was === undefined && !this.#hasGuards(is));
  }

  /** A new entry comes before the servers and a deletion after them, because the entry may guard part of another route. */
  #stageAmongServers({ was: oldValue, is: newValue }: EntryChange): Stage {
    if (isSettingsMap(this.#path)) return newValue === undefined ? "settingsDel" : "settings";
    if (newValue === undefined) return "mapDel";
    const changingBackends = this.#builder.backendsWithServerChanges;
    if (oldValue === undefined || changingBackends.size === 0) return "mapAdd";
    const format = this.#format;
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
}
