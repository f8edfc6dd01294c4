/**
 * Orders the changed entries of a map within an update. HAProxy serves requests between the operations, so no pod may
 * answer without its guard, and no request may fall to a wider rule while its own is replaced.
 */
import { compileFinder, formatOf, type MapFormat } from "../files/map-format.ts";
import type { Op } from "../ops.ts";
import { isSettingsMap } from "../settings.ts";
import type { FieldPattern, MapFields, RenderPlan } from "../types.ts";
import type { DiffBuilder, Stage } from "./diff-builder.ts";
import { planListSteps } from "./list-steps.ts";
import type { Rank } from "./precedence.ts";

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

/** The length of a list's member that declares none, in a list whose key has none either. */
const LONGEST = Number.MAX_SAFE_INTEGER;

type FindTexts = (text: string | undefined) => string[];

function compileTexts(patterns: readonly FieldPattern[] = []): FindTexts {
  const find = compileFinder(patterns);
  return (text) => (text === undefined ? [] : find(text).map((field) => field.text));
}

export class EntryOrder {
  readonly #path: string;
  readonly #plan: RenderPlan;
  readonly #builder: DiffBuilder;
  readonly #fields: Partial<MapFields>;
  readonly #isOrdered: boolean;
  readonly #findScopes: FindTexts;
  readonly #findFamily: FindTexts;
  readonly #findLength: FindTexts;
  readonly #precedence: readonly FindTexts[];
  #format: MapFormat | undefined;

  /** `builder` must have a backend's server operations before an entry that names the backend is ordered. */
  constructor(path: string, plan: RenderPlan, builder: DiffBuilder) {
    this.#path = path;
    this.#plan = plan;
    this.#builder = builder;
    this.#fields = plan.maps.get(path)?.fields ?? {};
    this.#isOrdered = plan.maps.get(path)?.ordered ?? true;
    this.#findScopes = compileTexts(this.#fields.scopes);
    this.#findFamily = compileTexts(this.#fields.family);
    this.#findLength = compileTexts(this.#fields.lengths);
    this.#precedence = (this.#fields.precedence ?? []).map((pattern) => compileTexts([pattern]));
  }

  addEdits(edits: readonly EntryEdit[]): void {
    for (const edit of edits) {
      if (this.#fields.lists) this.#addList(edit);
      else if (this.#fields.shortcuts) this.#addShortcut(edit);
      else this.#addEntry(edit);
    }
  }

  #addEntry(edit: EntryEdit): void {
    const { key, was: oldValue, is: newValue, op } = edit;
    if (oldValue !== undefined && newValue !== undefined) {
      const isEdit = this.#fields.family !== undefined;
      return this.#add(this.#stageOfNewValue(oldValue, newValue), op, this.#rankOf(key, isEdit));
    }
    const value = (oldValue ?? newValue)!;
    if (this.#leadsToRules(value)) {
      if (newValue === undefined) return this.#builder.add("mapShortcut", [op]);
      if (!this.#isOrdered) return this.#builder.add("mapFallback", [op]);
    }
    if (this.#fields.lengths !== undefined) this.#noteMember(key, value, newValue === undefined);
    const scopes = this.#findScopes(value);
    this.#add(this.#stageOf(edit), op, this.#rankOf(key));
    if (scopes.length > 0) this.#builder.scopes.noteSelector(op, new Set(scopes));
  }

  #noteMember(key: string, value: string, isRemoved: boolean): void {
    const { precedence, backendsWithServerChanges } = this.#builder;
    const [length] = this.#findLength(value);
    if (length !== undefined) precedence.memberLengths.set(key, Number(length) || 0);
    if (isRemoved && this.#readFormat().backends(value, (name) => backendsWithServerChanges.has(name)).length > 0) {
      precedence.leavingBeforeServers.add(key);
    }
  }

  /** A list gains its members among the additions of other maps, and loses them among the deletions. */
  #addList(edit: EntryEdit): void {
    const { key, was: oldValue = "", is: newValue = "" } = edit;
    const rank = this.#rankOf(key);
    const rankWith = (length: number) => rank && { ...rank, lengths: [...rank.lengths.slice(0, -1), length] };
    const keyLength = rank?.lengths.at(-1) || LONGEST;
    const lengthOf = (id: string): number => this.#builder.precedence.memberLengths.get(id) ?? keyLength;
    const steps = planListSteps(key, oldValue, newValue, lengthOf);
    if (steps === undefined) return this.#add(this.#stageOf(edit), edit.op, rankWith(keyLength));
    if (steps.additions.length + steps.removals.length === 0) return this.#addEntry(edit);
    for (const [index, { length, value }] of steps.additions.entries()) {
      const kind = index === 0 && edit.was === undefined ? "map_add" : "map_set";
      this.#add("mapAdd", { kind, path: this.#path, key, value: value! }, rankWith(length));
    }
    const mustLeaveEarly = steps.removedIds.some((id) => this.#builder.precedence.leavingBeforeServers.has(id));
    if (mustLeaveEarly && edit.is !== undefined) return this.#builder.add("mapHandOver", [edit.op]);
    for (const { length, value } of steps.removals) {
      const op: Op = value === undefined ? edit.op : { kind: "map_set", path: this.#path, key, value };
      this.#add("mapDel", op, rankWith(length));
    }
  }

  /** A shortcut is true only for all old or all new rules. So while they change, it has the fallback value. */
  #addShortcut(edit: EntryEdit): void {
    const { fallback, family } = this.#fields;
    if (edit.was === undefined) {
      return family === undefined ? this.#builder.add("mapShortcut", [edit.op]) : this.#addEntry(edit);
    }
    if (edit.was !== fallback) {
      this.#builder.add("mapFallback", [{ kind: "map_set", path: this.#path, key: edit.key, value: fallback! }]);
    }
    if (edit.is !== fallback) this.#builder.add("mapShortcut", [edit.op]);
  }

  #add(stage: Stage, op: Op, rank: Rank | undefined): void {
    this.#builder.add(stage, [op]);
    // The runtime API appends new entries, so those of an ordered map must keep the order of the file.
    if (this.#isOrdered && stage !== "mapDel") return;
    this.#builder.scopes.noteMovable(op);
    if (rank !== undefined) this.#builder.precedence.noteRank(op, rank);
  }

  #readFormat(): MapFormat {
    return (this.#format ??= formatOf(this.#path, this.#plan));
  }

  #rankOf(key: string, isEdit = false): Rank | undefined {
    if (this.#precedence.length === 0) return undefined;
    const texts = this.#precedence.map((find) => find(key)[0] ?? "");
    const family = this.#fields.family === undefined ? this.#path : `family ${this.#findFamily(key).join()}`;
    return { family, subject: texts[0]!, lengths: texts.map(({ length }) => length), isEdit };
  }

  #stageOfNewValue(oldValue: string, newValue: string): Stage {
    if (newValue === this.#fields.fallback) return "mapFallback";
    if (oldValue === this.#fields.fallback) return "mapShortcut";
    const stage = this.#stageOf({ was: oldValue, is: newValue });
    const oldScopes = this.#findScopes(oldValue);
    const changesScope = this.#findScopes(newValue).some((scope) => !oldScopes.includes(scope));
    // A member's rank is known only to its list, so its new value waits for all new rules.
    const isMember = this.#fields.lengths !== undefined;
    return stage === "mapAdd" && (changesScope || isMember) ? "mapHandOver" : stage;
  }

  /** A new entry comes before the servers and a deletion after them, because the entry may guard part of another route. */
  #stageOf({ was: oldValue, is: newValue }: EntryChange): Stage {
    if (isSettingsMap(this.#path)) return newValue === undefined ? "settingsDel" : "settings";
    if (newValue === undefined) return "mapDel";
    const changingBackends = this.#builder.backendsWithServerChanges;
    if (oldValue === undefined || changingBackends.size === 0) return "mapAdd";
    const format = this.#readFormat();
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
    if (this.#fields.fallback !== undefined && this.#onlyWidensSearch([...listChanges()])) return "mapFallback";
    if (this.#builder.backendsWithServerChanges.size === 0) return "mapAdd";
    const stages = new Set(Array.from(listChanges(), (change) => this.#stageOf(change)));
    if (stages.size === 0 || stages.has("mapAdd")) return "mapAdd";
    return stages.has("mapMove") ? "mapMove" : "mapOpen";
  }

  /** Whether the changes only let requests reach more rules. Those may be narrower than another new rule. */
  #onlyWidensSearch(changes: readonly EntryChange[]): boolean {
    const widens = ({ was: oldValue, is: newValue }: EntryChange): boolean =>
      oldValue === undefined ? this.#leadsToRules(newValue!) : newValue === this.#fields.fallback;
    return !this.#fields.shortcuts && changes.length > 0 && changes.every(widens);
  }

  /** Whether an entry only says where to search, as that of a hostname does. It is harmless without its rules. */
  #leadsToRules(value: string): boolean {
    if (this.#fields.fallback === undefined || this.#fields.shortcuts) return false;
    if (this.#findScopes(value).length > 0) return false;
    return this.#readFormat().backends(value, () => true).length === 0;
  }
}
