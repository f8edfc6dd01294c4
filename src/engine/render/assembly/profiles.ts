/** Tracks the declared profiles (shared `defaults` sections), and the undeclared ones that backends refer to. */
import { isDeepStrictEqual } from "node:util";
import { ChunkedTree, cutBlocks, profileDigest } from "../../plan/index.ts";
import type { Block, PlanProfile } from "../../plan/types.ts";
import { OrderedTree } from "../../stores/index.ts";
import type { Declared } from "../registry/plan-registry.ts";
import { inheritBase } from "../registry/base-profile.ts";
import { type GroupLayout, printGroup } from "./profile-text.ts";

interface Entry {
  readonly profile: PlanProfile;
  readonly declared: number;
  /**
   * The number of times that templates declare this profile with `planRegistry.Section`. Those templates print it
   * themselves, so `planRegistry.ProfileGroup()` leaves it out.
   */
  readonly placed: number;
}

export class Profiles {
  tree: ChunkedTree<PlanProfile> = ChunkedTree.empty(profileDigest);
  readonly undeclared: Set<string>;
  readonly #entries: OrderedTree<Entry>;
  readonly #users: OrderedTree<number>;
  #touched = new Set<string>();
  #blocks: readonly Block[] = [];
  #grouped = 0;
  #stale = false;
  #inheritance = "";
  #layout: GroupLayout = {};
  #purposes: Declared["purposes"] = new Map();

  constructor(from?: Profiles) {
    this.undeclared = new Set(from?.undeclared);
    this.#entries = new OrderedTree(from && from.#entries);
    this.#users = new OrderedTree(from && from.#users);
    if (from === undefined) return;
    this.tree = from.tree;
    this.#blocks = from.groupBlocks();
    this.#grouped = from.grouped;
    this.#inheritance = from.#inheritance;
    this.#layout = from.#layout;
    this.#purposes = from.#purposes;
  }

  setLayout(layout: GroupLayout, purposes: Declared["purposes"]): void {
    if (isDeepStrictEqual([layout, ...purposes], [this.#layout, ...this.#purposes])) return;
    this.#layout = layout;
    this.#purposes = purposes;
    this.#stale = true;
  }

  inherit(inheritance: string): void {
    if (inheritance === this.#inheritance) return;
    this.#inheritance = inheritance;
    this.#stale = true;
    for (const { profile } of this.#entries.values()) this.#touched.add(profile.name);
  }

  declare(before: Declared, after: Declared): void {
    for (const name of before.profiles.keys()) {
      const entry = this.#entries.get(name);
      if (entry === undefined) continue;
      const placed = entry.placed - Number(before.placedProfiles.has(name));
      this.#entries.set(name, { profile: entry.profile, declared: entry.declared - 1, placed });
      this.#touched.add(name);
    }
    for (const [name, profile] of after.profiles) {
      const { declared = 0, placed = 0 } = this.#entries.get(name) ?? {};
      this.#entries.set(name, {
        profile,
        declared: declared + 1,
        placed: placed + Number(after.placedProfiles.has(name)),
      });
      this.#touched.add(name);
    }
  }

  use(before: string | undefined, after: string | undefined): void {
    if (before === after) return;
    if (before !== undefined) this.#users.set(before, (this.#users.get(before) ?? 0) - 1);
    if (after !== undefined) this.#users.set(after, (this.#users.get(after) ?? 0) + 1);
    for (const name of [before, after]) if (name !== undefined) this.#touched.add(name);
  }

  settle(): void {
    const changes = new Map<string, PlanProfile | undefined>();
    for (const name of this.#touched) {
      const entry = this.#entries.get(name);
      const declared = entry !== undefined && entry.declared > 0;
      if (!declared) this.#entries.delete(name);
      changes.set(name, declared ? inheritBase(entry.profile, entry.placed > 0 ? "" : this.#inheritance) : undefined);
      if ((this.#users.get(name) ?? 0) <= 0) this.#users.delete(name);
      if (this.#users.get(name) !== undefined && !declared) this.undeclared.add(name);
      else this.undeclared.delete(name);
    }
    this.#touched = new Set();
    const next = this.tree.update(changes);
    if (next !== this.tree) this.#stale = true;
    this.tree = next;
  }

  /** The number of profiles that `planRegistry.ProfileGroup()` prints. */
  get grouped(): number {
    this.#refresh();
    return this.#grouped;
  }

  /** The text of `planRegistry.ProfileGroup()`: all profiles that are not printed elsewhere. */
  groupBlocks(): readonly Block[] {
    this.#refresh();
    return this.#blocks;
  }

  #refresh(): void {
    if (!this.#stale) return;
    const grouped = [...this.tree.values()].filter(({ name }) => (this.#entries.get(name)?.placed ?? 0) <= 0);
    this.#grouped = grouped.length;
    this.#blocks = cutBlocks(printGroup(grouped, this.#purposes, this.#layout, this.#inheritance));
    this.#stale = false;
  }
}
