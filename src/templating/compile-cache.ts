/**
 * Lets a compilation reuse the units (templates compiled to JavaScript) that an edit did not affect. Editing tools use
 * it; the controller does not.
 */
import type { Symbol_ } from "./check/scope.ts";
import type { UnitHost } from "./check/unit.ts";
import type { Unit, Variant } from "./runtime/runtime.ts";
import type { ParsedTemplate } from "./syntax/parser.ts";
import type { SourceLocation } from "./syntax/problems.ts";
import type { TemplateSource } from "./types.ts";

/** A unit's source map: the template location of each offset in its emitted JavaScript. */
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
  /** The unit's JavaScript in two variants: "resumable" can yield to the event loop, "direct" cannot. */
  readonly text: Readonly<Record<Variant, string>>;
  /** The index of the unit's source map in `Compilation.maps`. */
  readonly number: number;
  readonly compiled: Partial<Record<Variant, Unit>>;
}

/** Records the sources that checking a unit read, and the compiler calls to replay when the unit is reused. */
export class UnitRecord {
  readonly sources = new Map<string, TemplateSource | undefined>();
  readonly trees: string[] = [];
  readonly renders: Parameters<UnitHost["requireUnit"]>[] = [];
  readonly imports: Parameters<UnitHost["requireImport"]>[] = [];
  readonly warnings: Parameters<UnitHost["warn"]>[] = [];
  /**
   * False if the unit renders a snippet whose name is computed at run time, because it then depends on every snippet.
   */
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

/** A successful compilation. Emitted code refers to `maps` and `pieces` by index, so entries are only appended. */
export interface Compilation {
  readonly records: ReadonlyMap<string, UnitRecord>;
  /** Syntax trees by template text. */
  readonly parsed: ReadonlyMap<string, ParsedTemplate>;
  readonly maps: readonly UnitMap[];
  readonly pieces: readonly SourceLocation[];
}

const MAX_COMPILATIONS = 8;

/** Use a new cache when the schemas of the resources change. */
export class CompileCache {
  readonly #compilations = new Map<string, Compilation>();

  /** `signature` covers the compiler options that every unit depends on. */
  get(signature: string): Compilation | undefined {
    const found = this.#compilations.get(signature);
    // Source maps of replaced units accumulate. Force a full compilation when there are too many.
    return found !== undefined && found.maps.length < 4 * found.records.size + 100 ? found : undefined;
  }

  set(signature: string, compilation: Compilation): void {
    this.#compilations.delete(signature);
    this.#compilations.set(signature, compilation);
    if (this.#compilations.size > MAX_COMPILATIONS) this.#compilations.delete(this.#compilations.keys().next().value!);
  }
}

/** Returns a unit's previous record if its sources, and those of its imports, have the same text and origin. */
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
