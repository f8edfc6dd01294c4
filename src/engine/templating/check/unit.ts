/**
 * The checker's base class: the state of checking one unit, which is a rendered or imported template.
 *
 * A native function is a built-in template function written in TypeScript. A host object, such as `resources`, is one
 * that the program using this engine passes to templates.
 */
import type { Code, FunctionNode } from "../emit/code.ts";
import { literal, site } from "../emit/code.ts";
import { nearestName } from "../../../common/spelling.ts";
import { SourceFault, type SourceLocation } from "../syntax/problems.ts";
import type { TemplateSource } from "../types.ts";
import type { Expression, Statement } from "../syntax/tree.ts";
import type { TemplateFunction } from "../functions/define.ts";
import type { Lookup } from "./lookup.ts";
import { suggestImport } from "./missing-imports.ts";
import { collectRecords, eraseRecords } from "./records.ts";
import { Scope, type Symbol_ } from "./scope.ts";
import { resolveType, typeName, type FunctionType, type Type } from "./types.ts";
import type { TypeNode } from "../syntax/tree.ts";
import { WILDCARD } from "../syntax/wildcards.ts";

export type Kind = "root" | "component";

interface ImportedUnit {
  readonly key: string;
  readonly exports: ReadonlyMap<string, Symbol_>;
  readonly eagerImports: readonly string[];
}

/** The compiler's services for checking one unit. */
export interface UnitHost {
  readonly lookup: Lookup;
  readonly natives: ReadonlyMap<string, { readonly fn: TemplateFunction; readonly type: FunctionType }>;
  tree(source: TemplateSource): Steps<readonly Statement[]>;
  /** Schedules the snippet for compilation as its own unit and returns its key. */
  requireUnit(name: string, from: SourceLocation): string;
  /**
   * Compiles all snippets and returns their keys, for a `render` whose snippet name is computed at run time. Invalid
   * ones fail only when rendered.
   */
  requireAny(from: SourceLocation): readonly string[];
  /** Checks an imported file and returns its key and exports. Undefined on an import cycle. */
  requireImport(name: string, from: SourceLocation): Steps<ImportedUnit | undefined>;
  report(location: SourceLocation, message: string, hint?: string): void;
  warn(location: SourceLocation, message: string, hint: string): void;
  /**
   * Registers the location of a piece of output and returns the code for its index. Set only when output is traced to
   * template lines.
   */
  readonly piece?: (location: SourceLocation) => string;
  readonly coverage: boolean;
}

/** A compile error. It aborts the current statement, which catches and reports it. */
export class CheckFault extends SourceFault {}

/** An imported file keeps its exported variables in the object that it returns, so that importers can assign them. */
export const EXPORTS_PREFIX = "$exports.";
export const isExported = (name: string): boolean => /^\p{Lu}/u.test(name);

/** A computation that yields regularly, so that the caller can let the event loop run. */
export type Steps<T> = Generator<void, T, void>;

/** Runs the steps to completion without pausing. */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** The function being compiled. Its kind decides where output goes and what `return` does. */
export interface FunctionFrame {
  readonly kind: "main" | "macro" | "literal" | "import" | "capture";
  readonly results: readonly Type[];
  /** The variables of named results. */
  readonly names?: readonly Symbol_[];
  /** Set when `kind` is "macro". */
  readonly macro?: FunctionNode;
}

export abstract class UnitContext {
  readonly host: UnitHost;
  readonly kind: Kind;
  /** The template being checked. It changes while a snippet or macro is inlined. */
  protected source: TemplateSource;
  protected from: SourceLocation | undefined;
  /** The JavaScript label that `return` breaks out of while an `inherit_context` snippet is inlined. */
  protected inlineEnd: string | undefined;
  protected scope = new Scope(undefined);
  /** The top-level scope of an imported file. */
  protected moduleScope: Scope | undefined;
  protected frame: FunctionFrame;
  private counter = 0;
  /** The ids of the records that a template has declared or imported, by its name. */
  private readonly knownRecords = new Map<string, Set<string>>();
  /** The globals that the unit uses, with their names in emitted code. */
  readonly globals = new Map<string, string>();
  /** The native functions that the unit calls. Each gets its own variable, so that V8 can inline it. */
  readonly natives = new Set<string>();
  /** The variables that cache methods of constant host objects, by access path. */
  readonly bound = new Map<string, string>();
  /** The variables of imported units, by unit key, in order of first use. */
  readonly imports = new Map<string, string>();
  /** See `CompiledUnit.eagerImports`. */
  readonly eagerImports = new Set<string>();
  /** The incremental snippets whose output this unit inserts, in order. */
  readonly mounts = new Set<string>();
  /** The keys of the units that this one renders. */
  readonly includes = new Set<string>();

  constructor(
    host: UnitHost,
    kind: Kind,
    source: TemplateSource,
    frame: FunctionFrame,
    from: SourceLocation | undefined,
  ) {
    this.host = host;
    this.kind = kind;
    this.source = source;
    this.frame = frame;
    this.from = from;
  }

  get isImported(): boolean {
    return this.moduleScope !== undefined;
  }

  protected location(offset: number): SourceLocation {
    return { source: this.source, offset, from: this.from };
  }

  protected site(offset: number): Code {
    return site(this.location(offset));
  }

  protected report(fault: CheckFault): void {
    this.host.report(this.location(fault.offset), fault.message, fault.detail);
  }

  protected fail(offset: number, message: string, hint?: string): never {
    throw new CheckFault(offset, message, hint);
  }

  protected fresh(prefix: string): string {
    return `${prefix}_${++this.counter}`;
  }

  // --- scopes ------------------------------------------------------------------------------------------------------

  /** Opens a scope and returns the outer one, which the caller must restore. */
  protected enterScope(): Scope {
    const outer = this.scope;
    this.scope = new Scope(outer);
    return outer;
  }

  protected inScope<T>(work: () => T): T {
    const outer = this.enterScope();
    try {
      return work();
    } finally {
      this.scope = outer;
    }
  }

  protected addName(
    name: string,
    type: Type,
    at: number,
    options: Partial<Pick<Symbol_, "kind" | "constant" | "macro" | "optional" | "keepsNil" | "lazy">> = {},
  ): Symbol_ {
    const variable = this.fresh(`v_${name.replace(/\W/gu, "$")}`);
    const js = this.scope === this.moduleScope && isExported(name) ? EXPORTS_PREFIX + variable : variable;
    const symbol: Symbol_ = { name, kind: "var", js, type, appended: false, ...options };
    if (name === "_") return symbol;
    if (this.scope.names.has(name)) {
      const hint = symbol.kind === "type" ? "choose another name" : "assign with = or choose another name";
      this.host.report(this.location(at), `${name} redeclared in this block`, hint);
    }
    this.scope.names.set(name, symbol);
    return symbol;
  }

  /** Makes the current template check the fields of the record that this type is or holds. */
  protected learnRecords(type: Type): void {
    const ids = this.knownRecords.get(this.source.name) ?? new Set();
    collectRecords(type, ids);
    this.knownRecords.set(this.source.name, ids);
  }

  /** The type as the current template sees it. Unknown records are `any`, so typing a value breaks no reader. */
  protected visible(type: Type): Type {
    return eraseRecords(type, this.knownRecords.get(this.source.name));
  }

  protected global(name: string): string {
    let js = this.globals.get(name);
    if (js === undefined) {
      js = this.fresh(`g_${name.replace(/\W/gu, "$")}`);
      this.globals.set(name, js);
    }
    return js;
  }

  /** The name of the variable that caches a host method after its first call. */
  protected boundMethod(path: string): string {
    let js = this.bound.get(path);
    if (js === undefined) {
      js = this.fresh("m");
      this.bound.set(path, js);
    }
    return js;
  }

  private suggestImport(name: string): string | undefined {
    return suggestImport(name, this.source.name, this.host.lookup.unrecorded);
  }

  protected undefinedName(name: string, at: number): never {
    if (name === WILDCARD) this.fail(at, "[*] is allowed only in a range expression", "use flat_map() elsewhere");
    const missingImport = this.suggestImport(name);
    if (missingImport !== undefined) this.fail(at, `undefined: ${name}`, missingImport);
    const { declarations } = this.host.lookup.unrecorded;
    const known = new Set<string>([
      ...this.scope.all(),
      ...declarations.globals[this.kind].keys(),
      ...declarations.resources.keys(),
      ...this.host.natives.keys(),
      "len",
      "append",
    ]);
    const other = this.kind === "root" ? "component" : "root";
    let hint: string | undefined;
    const near = nearestName(name, known);
    if (near !== undefined) {
      hint = `did you mean "${near}"?`;
    } else if (declarations.globals[other].has(name)) {
      hint =
        this.kind === "component"
          ? `${name} is not available in an incremental snippet`
          : `${name} is available in incremental snippets only`;
    }
    // In a rendered snippet, `ingress` more likely means the caller's variable than the global `ingresses`.
    const isRendered = this.from !== undefined && this.frame.kind === "main" && this.inlineEnd === undefined;
    if (
      isRendered &&
      (hint === undefined || (near?.startsWith(name) === true && this.scope.lookup(near) === undefined))
    ) {
      hint = `${hint ?? "declare it with var."} To use the caller's variables, render this snippet with inherit_context`;
    }
    this.fail(at, `undefined: ${name}`, hint);
  }

  /** Code that records that the current template ran. Empty unless coverage is on. */
  protected get covered(): string {
    return this.host.coverage ? `$.cover(${literal(this.source.name)});\n` : "";
  }

  protected abstract arrayLength(x: Expression): number;

  protected type(node: TypeNode): Type {
    return resolveType(node, {
      host: (name) => this.host.lookup.ask("hostType", name) !== undefined,
      declared: (name) => this.declaredType(name),
      resource: (alias, nested) => this.host.lookup.ask("resource", alias, nested),
      unknown: (name, at) =>
        this.host.report(this.location(at), `undefined: ${name}`, this.suggestImport(name) ?? "this is not a type"),
      invalidKey: (key, at) =>
        this.host.report(
          this.location(at),
          `invalid map key type ${typeName(key)}`,
          "use strings, numbers, bools, or structs and arrays of them",
        ),
      length: (x) => this.arrayLength(x),
    });
  }

  /** Looks up a type that a template declared, by `Name` or `module.Name`. */
  protected declaredType(name: string): Type | undefined {
    const dot = name.indexOf(".");
    const symbol =
      dot === -1 ? this.scope.lookup(name) : this.scope.lookup(name.slice(0, dot))?.exports?.get(name.slice(dot + 1));
    return symbol?.kind === "type" ? symbol.type : undefined;
  }
}
