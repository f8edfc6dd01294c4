/** Lets a compilation reuse the units of the previous one that an edit did not affect. For editors; the controller has none. */
import type { Symbol_ } from "./check/scope.ts";
import type { UnitHost } from "./check/unit.ts";
import type { Unit } from "./runtime/runtime.ts";
import type { ParsedTemplate } from "./syntax/parser.ts";
import type { SourceLocation } from "./syntax/problems.ts";
import type { TemplateSource } from "./types.ts";

/** Where the parts of a unit's emitted text came from. */
export interface UnitMap {
  readonly key: string;
  readonly text: string;
  readonly offsets: readonly number[];
  readonly locations: readonly (SourceLocation | undefined)[];
}

export interface CheckedUnit {
  readonly includes: ReadonlySet<string>;
  readonly mounts: ReadonlySet<string>;
  readonly exports: ReadonlyMap<string, Symbol_>;
  readonly imports: readonly string[];
}

export interface PrintedUnit {
  readonly text: string;
  /** The index of its map. */
  readonly number: number;
  compiled?: Unit;
}

/** What checking a unit read from the compiler, and the calls to repeat when it is reused. */
export class UnitRecord {
  readonly sources = new Map<string, TemplateSource | undefined>();
  readonly trees: string[] = [];
  readonly renders: Parameters<UnitHost["requireUnit"]>[] = [];
  readonly imports: Parameters<UnitHost["requireImport"]>[] = [];
  readonly warnings: Parameters<UnitHost["warn"]>[] = [];
  /** A computed snippet name makes the unit depend on every snippet. */
  isReusable = true;
  result: { readonly checked: CheckedUnit; readonly printed: PrintedUnit } | undefined;

  constructor(source: TemplateSource) {
    this.sources.set(source.name, source);
  }

  observe(host: UnitHost): UnitHost {
    return {
      ...host,
      source: (name) => this.sources.set(name, host.source(name)).get(name),
      tree: (source) => (this.trees.push(source.name), this.sources.set(source.name, source), host.tree(source)),
      requireUnit: (...call) => (this.renders.push(call), host.requireUnit(...call)),
      requireImport: (...call) => (this.imports.push(call), host.requireImport(...call)),
      requireAny: (from) => ((this.isReusable = false), host.requireAny(from)),
      warn: (...call) => (this.warnings.push(call), host.warn(...call)),
    };
  }
}

/** One compilation without problems. Emitted code refers to `maps` and `pieces` by index, so they only grow. */
export interface Compilation {
  readonly records: ReadonlyMap<string, UnitRecord>;
  /** By template text. */
  readonly parsed: ReadonlyMap<string, ParsedTemplate>;
  readonly maps: readonly UnitMap[];
  readonly pieces: readonly SourceLocation[];
}

const MAX_COMPILATIONS = 8;

/** Use a new cache when the schemas of the resources change. */
export class CompileCache {
  readonly #compilations = new Map<string, Compilation>();

  /** `signature` holds everything that all units depend on. */
  get(signature: string): Compilation | undefined {
    const found = this.#compilations.get(signature);
    // Starting afresh drops the maps of replaced units.
    return found !== undefined && found.maps.length < 4 * found.records.size + 100 ? found : undefined;
  }

  set(signature: string, compilation: Compilation): void {
    this.#compilations.delete(signature);
    this.#compilations.set(signature, compilation);
    if (this.#compilations.size > MAX_COMPILATIONS) this.#compilations.delete(this.#compilations.keys().next().value!);
  }
}

/** The record of a unit whose sources, and those of its imports, have the same text at the same position. */
export function findUnchanged(
  previous: Compilation | undefined,
  key: string,
  sources: ReadonlyMap<string, TemplateSource>,
): UnitRecord | undefined {
  const kind = key.slice(0, key.search(/[:+]/));
  const keys = new Set([key]);
  for (const each of keys) {
    const record = previous?.records.get(each);
    if (record?.result === undefined || !record.isReusable) return undefined;
    for (const [name, before] of record.sources) {
      const now = sources.get(name);
      if (before?.text !== now?.text || JSON.stringify(before?.origin) !== JSON.stringify(now?.origin))
        return undefined;
    }
    for (const [name] of record.imports) keys.add(`${kind}+${name}`);
  }
  return previous!.records.get(key);
}
