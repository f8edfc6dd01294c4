/** Lets a compilation reuse units that this process, an earlier one or the package's build has compiled. */
import { LRUCache } from "lru-cache";
import type { Dependencies } from "../check/lookup.ts";
import type { Symbol_ } from "../check/scope.ts";
import type { CompiledUnit } from "../compiled-unit.ts";
import type { ParsedTemplate } from "../syntax/parser.ts";
import type { UnitFile } from "./unit-file.ts";

export type Exports = ReadonlyMap<string, Symbol_>;

/** Several times the templates of the bundled libraries. */
const MAX_ENTRIES = 5000;
/** Variants of one template differ in their dependencies, such as the schema of a resource. */
const MAX_VARIANTS = 8;

/** Keep an instance only to compile the same templates repeatedly, because it holds their syntax trees. */
export class CompileCache {
  /** Syntax trees by template text. */
  readonly trees = new LRUCache<string, ParsedTemplate>({ max: MAX_ENTRIES });
  readonly exports = new WeakMap<CompiledUnit, Exports>();
  /** How many units were compiled, because no cached one fitted. */
  misses = 0;
  readonly #units = new LRUCache<string, CompiledUnit[]>({ max: MAX_ENTRIES });
  readonly #files: readonly UnitFile[];
  readonly #target: UnitFile | undefined;
  #unsaved: (readonly [string, CompiledUnit])[] = [];

  /** Searches `files` in order. `save` writes to `target`. */
  constructor(files: readonly UnitFile[] = [], target?: UnitFile) {
    this.#files = files;
    this.#target = target;
  }

  *find(id: string, isCurrent: (dependencies: Dependencies) => boolean): Generator<CompiledUnit> {
    const known = this.#units.get(id) ?? [];
    yield* known.filter(({ dependencies }) => isCurrent(dependencies));
    for (const file of this.#files) {
      for (const unit of file.find(id, isCurrent)) {
        if (known.some(({ fingerprint }) => fingerprint === unit.fingerprint)) continue;
        this.#keep(id, unit);
        yield unit;
      }
    }
  }

  add(id: string, unit: CompiledUnit): void {
    this.misses++;
    if (unit.fingerprint === undefined) return;
    this.#keep(id, unit);
    if (this.#target !== undefined) this.#unsaved.push([id, unit]);
  }

  /** Writes the units that were added since the last call. */
  save(): void {
    if (this.#unsaved.length > 0) this.#target?.append(this.#unsaved);
    this.#unsaved = [];
  }

  #keep(id: string, unit: CompiledUnit): void {
    this.#units.set(id, [unit, ...(this.#units.get(id) ?? [])].slice(0, MAX_VARIANTS));
  }
}
