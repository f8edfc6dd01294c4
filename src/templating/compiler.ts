/**
 * Compiles every template that the entry points reach. The Eta template library serves only as the registry: it calls
 * our `compile` for a unit and caches the result by key.
 *
 * A unit is one template compiled for one kind of entry point, because the kinds see different globals. Keys are
 * `root:NAME` and `component:NAME` for rendered templates, and `root+NAME` and `component+NAME` for imported ones.
 */
import { Eta } from "eta/core";
import type { Declarations } from "./check/declarations.ts";
import type { Symbol_ } from "./check/scope.ts";
import { Statements } from "./check/statements.ts";
import { finish, type Kind, type Steps, type UnitHost } from "./check/unit.ts";
import {
  type CheckedUnit,
  type Compilation,
  findUnchanged,
  type PrintedUnit,
  type UnitMap,
  UnitRecord,
} from "./compile-cache.ts";
import { literal, type Code } from "./emit/code.ts";
import { analyse, GENERATOR, print, unitEntry } from "./emit/print.ts";
import { natives } from "./functions/registry.ts";
import { TemplateFault } from "./runtime/faults.ts";
import { globMatches } from "./runtime/glob.ts";
import { compileInRealm } from "./runtime/realm.ts";
import type { Unit, Variant } from "./runtime/runtime.ts";
import { makeProblem, type SourceLocation } from "./syntax/problems.ts";
import { findJoinedLines } from "./syntax/joined-lines.ts";
import { type ParsedTemplate, parseInSteps } from "./syntax/parser.ts";
import type { Statement } from "./syntax/tree.ts";
import type { EntryPoint, TemplateProblem, TemplateSource } from "./types.ts";

/** A rendered template in the compile queue. */
interface Waiting {
  readonly key: string;
  readonly name: string;
  readonly kind: Kind;
  readonly from: SourceLocation | undefined;
}

/** One unit rendering another, for cycle detection. */
interface Edge {
  readonly from: string;
  readonly to: string;
  readonly location: SourceLocation;
}

/** Replaces Eta's cache, a plain object in which a key such as "constructor" would find a prototype member. */
class UnitCache {
  readonly #units = new Map<string, unknown>();

  define(key: string, unit: unknown): void {
    this.#units.set(key, unit);
  }

  get(key: string): unknown {
    return this.#units.get(key);
  }

  remove(key: string): void {
    this.#units.delete(key);
  }

  reset(): void {
    this.#units.clear();
  }
}

export interface CompilerOptions {
  readonly sources: readonly TemplateSource[];
  readonly entries: readonly EntryPoint[];
  readonly incremental: (name: string) => boolean;
  readonly declarations: Declarations;
  readonly provenance?: boolean;
  /** Collects the names of the templates that run. */
  readonly coverage?: Set<string> | undefined;
  /** Set when the result will be cached. `previous` must have had the same snippet names and declarations. */
  readonly reuse?: { readonly previous: Compilation | undefined };
}

export class Compiler extends Eta {
  readonly problems: TemplateProblem[] = [];
  /** Keyed by location, because a snippet may be compiled in several contexts. */
  readonly warnings = new Map<string, TemplateProblem>();
  /** Source maps by unit number. Unit N appears in stack traces as the file `haptic-unit-N`. */
  readonly maps: UnitMap[];
  /**
   * For tracing output to its source: the template location of each piece of output. Emitted code refers to them by
   * index.
   */
  readonly pieces: SourceLocation[];
  readonly #sources = new Map<string, TemplateSource>();
  readonly #trees = new Map<string, readonly Statement[]>();
  readonly #checked = new Map<string, CheckedUnit>();
  readonly #printed = new Map<string, PrintedUnit>();
  readonly #records = new Map<string, UnitRecord>();
  readonly #parsed = new Map<string, ParsedTemplate>();
  /** The stack of units still to compile. It is ordered so that problems are reported in source order. */
  readonly #waiting: Waiting[] = [];
  readonly #requested = new Set<string>();
  readonly #edges: Edge[] = [];
  /**
   * Invalid units that only a `render` with a name computed at run time can reach. They fail when they are rendered,
   * not at compile time.
   */
  readonly #broken = new Map<string, TemplateProblem>();
  #current = "";
  #trial = false;
  readonly #open: string[] = [];
  readonly #seen = new Set<string>();
  readonly #options: CompilerOptions;
  readonly #snippets: readonly string[];
  readonly #snippetSet: ReadonlySet<string>;

  constructor(options: CompilerOptions) {
    super({ cache: true });
    this.#options = options;
    this.maps = [...(options.reuse?.previous?.maps ?? [])];
    this.pieces = [...(options.reuse?.previous?.pieces ?? [])];
    for (const source of options.sources) this.#sources.set(source.name, source);
    const roots = new Set(options.entries.filter((entry) => entry.kind === "root").map((entry) => entry.template));
    this.#snippets = [...this.#sources.keys()]
      .filter((name) => !roots.has(name))
      .sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
    this.#snippetSet = new Set(this.#snippets);
    Object.assign(this, {
      templatesSync: new UnitCache(),
      compileToString: (key: string) => this.#printed.get(key)!.text.resumable,
      compile: (key: string) => {
        const { text, number, compiled } = this.#printed.get(key)!;
        const load = (variant: Variant): Unit =>
          (compiled[variant] ??= compileInRealm(text[variant], natives.table, `haptic-unit-${number}`) as Unit);
        // Each unit has a resumable variant, which can yield, and a faster direct one, which cannot. Incremental
        // snippets rarely need the former and root templates never need the latter, so load only one in advance.
        load(key.startsWith("root") ? "resumable" : "direct");
        // Eta passes the template data as the first argument; here that is the Runtime.
        return (runtime: Parameters<Unit>[0]) => (compiled[runtime.variant] ?? load(runtime.variant))(runtime);
      },
    });
  }

  /** Returns the function that starts a unit, and loads it on first use. */
  unit(key: string): Unit {
    const loaded = this.templatesSync.get(key) as Unit | undefined;
    if (loaded !== undefined) return loaded;
    const problem = this.#broken.get(key);
    if (problem !== undefined && !this.#printed.has(key))
      throw new TemplateFault(
        `${problem.template}:${problem.line}:${problem.column}: ${problem.message}`,
        problem.hint,
      );
    this.loadTemplate(key, this.compile(key));
    return this.unit(key);
  }

  /** Compiles everything that the entry points reach. Yields between units and within long ones. */
  *compileAll(): Generator<void, void, void> {
    for (const entry of this.#options.entries) {
      const source = this.#sources.get(entry.template);
      if (source === undefined) throw new TypeError(`entry point ${entry.template} has no source`);
      this.#request(entry.template, entry.kind, undefined);
      yield* this.#work();
    }
    this.#reportCycles();
    if (this.problems.length === 0) yield* this.#warnOfJoinedLines();
  }

  *#warnOfJoinedLines(): Steps<void> {
    const names = yield* findJoinedLines({
      trees: new Map([...this.#trees].filter(([, tree]) => tree.length > 0)),
      text: (name) => this.#sources.get(name)!.text,
      resolve: ({ path = "", glob }) => (glob ? (globMatches(path, this.#snippets) ?? []) : [path]),
      isIncremental: this.#options.incremental,
    });
    for (const name of names)
      this.#host("root").warn(
        { source: this.#sources.get(name)!, offset: 0 },
        "the newline after this tag is removed, so the snippet may continue the previous line",
        "add an empty line after the tag to start a new line, or give the tag a right trim marker to join them",
      );
  }

  *#work(): Generator<void, void, void> {
    for (let unit = this.#waiting.pop(); unit !== undefined; unit = this.#waiting.pop()) {
      const source = this.#sources.get(unit.name)!;
      const waited = this.#waiting.length;
      try {
        yield* this.#checkUnit(unit, source);
      } catch (error) {
        // The parser limits each kind of nesting, but several kinds combined can still overflow the stack.
        if (!(error instanceof RangeError)) throw error;
        this.#open.length = 0;
        this.#report(
          { source, offset: 0, from: unit.from },
          "the template is too complex to compile",
          "split it into snippets and macros",
        );
      }
      // Reverse the units that this one requested, so that the stack pops them in source order.
      this.#waiting.push(...this.#waiting.splice(waited).reverse());
      yield;
    }
  }

  *#checkUnit({ key, kind, from }: Waiting, source: TemplateSource): Generator<void, void, void> {
    const tree = yield* this.#tree(source);
    this.#current = key;
    if (yield* this.#reuse(key, kind)) return;
    const unit = new Statements(
      this.#recordingHost(key, kind, source),
      kind,
      source,
      { kind: "main", results: [] },
      from,
    );
    const steps = unit.checkTemplate(tree);
    let step: IteratorResult<void, Code>;
    for (;;) {
      this.#current = key;
      step = steps.next();
      if (step.done === true) break;
      yield;
    }
    yield;
    yield* this.#finish(key, unit, step.value, new Map());
  }

  /** Reports each render cycle once, at the render that closes it. */
  #reportCycles(): void {
    const edges = new Map<string, Edge[]>();
    for (const edge of this.#edges) {
      const known = edges.get(edge.from);
      if (known === undefined) edges.set(edge.from, [edge]);
      else known.push(edge);
    }
    const done = new Set<string>();
    const path: string[] = [];
    const visit = (key: string): void => {
      done.add(key);
      path.push(key);
      for (const { to, location } of edges.get(key) ?? []) {
        const at = path.indexOf(to);
        if (at !== -1) this.#reportCycle("render", [...path.slice(at), to], location);
        else if (!done.has(to)) visit(to);
      }
      path.pop();
    };
    for (const entry of this.#options.entries) {
      const key = `${entry.kind}:${entry.template}`;
      if (!done.has(key)) visit(key);
    }
  }

  #reportCycle(what: string, keys: readonly string[], location: SourceLocation): void {
    const names = keys.map((key) => key.slice(key.search(/[:+]/) + 1));
    this.#report(
      location,
      `${what} cycle: ${names.join(" → ")}`,
      "a template cannot render itself; use a macro for recursion",
    );
  }

  /**
   * Resolves a snippet name computed at run time to unit keys or incremental snippet names. Undefined if it does not
   * exist.
   */
  named(
    path: string,
    directory: string,
    kind: string,
    glob: boolean,
  ): readonly { readonly key: string | undefined; readonly incremental: string | undefined }[] | undefined {
    const units = (name: string): { key: string | undefined; incremental: string | undefined } =>
      this.#options.incremental(name)
        ? { key: undefined, incremental: name }
        : { key: `${kind}:${name}`, incremental: undefined };
    if (glob) return globMatches(path, this.#snippets)?.map(units);
    const rooted = path.startsWith("/") ? path.slice(1) : undefined;
    const candidates = rooted === undefined ? [directory + path, path] : [rooted];
    const name = candidates.find((candidate) => this.#snippetSet.has(candidate));
    return name === undefined ? undefined : [units(name)];
  }

  /** Has V8 compile every emitted unit, one per step. Otherwise each unit is compiled on its first run. */
  *loadAll(): Generator<void, void, void> {
    if (this.problems.length > 0) return;
    for (const key of this.#printed.keys()) {
      this.unit(key);
      yield;
    }
  }

  has(template: string, kind: Kind): boolean {
    return this.#printed.has(`${kind}:${template}`);
  }

  /** The incremental snippets that a unit renders, directly or through other units, in order of first use. */
  mounts(key: string, into = new Set<string>(), seen = new Set<string>()): Set<string> {
    if (seen.has(key)) return into;
    seen.add(key);
    const unit = this.#checked.get(key);
    for (const name of unit?.mounts ?? []) into.add(name);
    for (const used of [...(unit?.includes ?? []), ...(unit?.imports ?? [])]) this.mounts(used, into, seen);
    return into;
  }

  #report(location: SourceLocation, message: string, hint?: string): void {
    // A snippet may be compiled in several contexts. Report each error once.
    const id = `${location.source.name}\0${location.offset}\0${message}`;
    if (this.#seen.has(id)) return;
    this.#seen.add(id);
    this.problems.push(makeProblem("HAPTIC_E_TEMPLATE_COMPILE", location, message, hint));
  }

  *#tree(source: TemplateSource): Steps<readonly Statement[]> {
    const known = this.#trees.get(source.name);
    if (known !== undefined) return known;
    const { reuse } = this.#options;
    const parsed = reuse?.previous?.parsed.get(source.text) ?? (yield* parseInSteps(source.text));
    if (reuse !== undefined) this.#parsed.set(source.text, parsed);
    for (const fault of parsed.faults) this.#report({ source, offset: fault.offset }, fault.message, fault.detail);
    for (const { offset, message, detail } of parsed.warnings ?? [])
      this.#host("root").warn({ source, offset }, message, detail!);
    this.#trees.set(source.name, parsed.body);
    return parsed.body;
  }

  get coverage(): Set<string> | undefined {
    return this.#options.coverage;
  }

  get compilation(): Compilation {
    return { records: this.#records, parsed: this.#parsed, maps: this.maps, pieces: this.pieces };
  }

  /** Takes a unit from the previous compilation, and repeats the calls that checking it made. */
  *#reuse(key: string, kind: Kind): Steps<boolean> {
    const record = findUnchanged(this.#options.reuse?.previous, key, this.#sources);
    if (record === undefined) return false;
    const host = this.#host(kind);
    for (const name of record.trees) yield* this.#tree(this.#sources.get(name)!);
    for (const call of record.imports) yield* host.requireImport(...call);
    for (const call of record.renders) host.requireUnit(...call);
    for (const call of record.warnings) host.warn(...call);
    this.#records.set(key, record);
    this.#checked.set(key, record.result!.checked);
    this.#printed.set(key, record.result!.printed);
    return true;
  }

  #recordingHost(key: string, kind: Kind, source: TemplateSource): UnitHost {
    if (this.#options.reuse === undefined) return this.#host(kind);
    const record = new UnitRecord(source);
    this.#records.set(key, record);
    return record.observe(this.#host(kind));
  }

  #host(kind: Kind): UnitHost {
    return {
      declarations: this.#options.declarations,
      natives: natives.functions,
      source: (name) => this.#sources.get(name),
      tree: (source) => this.#tree(source),
      snippetNames: () => this.#snippets,
      isIncremental: this.#options.incremental,
      incrementalNames: () => this.#snippets.filter(this.#options.incremental),
      requireAny: (from) => this.#requireAny(kind, from),
      requireUnit: (name, from) => this.#requireUnit(name, kind, from),
      requireImport: (name, from) => this.#requireImport(name, kind, from),
      ...(this.#options.provenance === true && { piece: (location: SourceLocation) => this.pieces.push(location) - 1 }),
      coverage: this.coverage !== undefined,
      report: (location, message, hint) => this.#report(location, message, hint),
      warn: (location, message, hint) =>
        this.warnings.set(
          `${location.source.name}:${location.offset}`,
          makeProblem("HAPTIC_E_TEMPLATE_COMPILE", location, `warning: ${message}`, hint),
        ),
    };
  }

  /** Queues a rendered template for compilation, unless it is already queued, and returns its key. */
  #request(name: string, kind: Kind, from: SourceLocation | undefined): string {
    const key = `${kind}:${name}`;
    if (!this.#requested.has(key)) {
      this.#requested.add(key);
      this.#waiting.push({ key, name, kind, from });
    }
    return key;
  }

  #requireUnit(name: string, kind: Kind, from: SourceLocation): string {
    const key = this.#request(name, kind, from);
    // Cycle detection skips a render in an imported macro, because the macro's caller is unknown. The depth limit stops
    // such cycles at run time.
    if (this.#open.length === 0) this.#edges.push({ from: this.#current, to: key, location: from });
    return key;
  }

  /**
   * Compiles every snippet, for a `render` whose snippet name is computed at run time. An invalid one fails only when
   * rendered, because it may never be selected.
   */
  #requireAny(kind: Kind, from: SourceLocation): string[] {
    const names = this.#snippets.filter((name) => !this.#options.incremental(name));
    if (this.#trial) return names.map((name) => `${kind}:${name}`);
    this.#trial = true;
    const outer = [this.#current, [...this.#open], [...this.#waiting]] as const;
    for (const name of names) {
      const key = `${kind}:${name}`;
      if (this.#requested.has(key)) continue;
      const before = { problems: this.problems.length, requested: new Set(this.#requested), seen: new Set(this.#seen) };
      this.#open.length = 0;
      this.#waiting.length = 0;
      this.#request(name, kind, from);
      finish(this.#work());
      const [problem] = this.problems.splice(before.problems);
      if (problem === undefined) continue;
      this.#broken.set(key, problem);
      // Discard the state that this failed attempt to compile the snippet left behind. If a template also renders the
      // snippet by a literal name, it is compiled again and its errors count.
      for (const requested of this.#requested) if (!before.requested.has(requested)) this.#forget(requested);
      for (const seen of this.#seen) if (!before.seen.has(seen)) this.#seen.delete(seen);
      this.#trees.clear();
    }
    this.#current = outer[0];
    this.#open.push(...outer[1]);
    this.#waiting.push(...outer[2]);
    this.#trial = false;
    return names.map((name) => `${kind}:${name}`);
  }

  #forget(key: string): void {
    this.#requested.delete(key);
    this.#checked.delete(key);
    this.#printed.delete(key);
    this.#records.delete(key);
  }

  *#requireImport(
    name: string,
    kind: Kind,
    from: SourceLocation,
  ): Steps<{ key: string; exports: ReadonlyMap<string, Symbol_> } | undefined> {
    // A file with only values and types has nothing to call, so importing it counts as coverage.
    if (this.coverage !== undefined && !/\b(macro\s|func\s*\()/.test(this.#sources.get(name)?.text ?? ""))
      this.coverage.add(name);
    const key = `${kind}+${name}`;
    const cycle = this.#open.indexOf(key);
    if (cycle !== -1) {
      this.#reportCycle("import", [...this.#open.slice(cycle), key], from);
      return undefined;
    }
    this.#requested.add(key);
    const known = this.#checked.get(key);
    if (known !== undefined) return { key, exports: known.exports };
    const source = this.#sources.get(name)!;
    this.#open.push(key);
    const tree = yield* this.#tree(source);
    if (yield* this.#reuse(key, kind)) {
      this.#open.pop();
      return { key, exports: this.#checked.get(key)!.exports };
    }
    const host = this.#recordingHost(key, kind, source);
    const unit = new Statements(host, kind, source, { kind: "import", results: [] }, from);
    const { code, exports } = yield* unit.checkImported(tree);
    this.#open.pop();
    yield* this.#finish(key, unit, code, exports);
    return { key, exports };
  }

  *#finish(
    key: string,
    unit: Statements,
    body: Code,
    exports: ReadonlyMap<string, Symbol_>,
  ): Generator<void, void, void> {
    this.#checked.set(key, {
      includes: unit.includes,
      mounts: unit.mounts,
      exports,
      imports: [...unit.imports.keys()],
    });
    const globals = [...unit.globals].map(([name, js]) => `const ${js} = $.global(${literal(name)});\n`);
    const imports = [...unit.imports].map(([imported, js]): Code => [
      `const ${js} = `,
      { node: "delegate", code: `$.module(${literal(imported)})` },
      ";\n",
    ]);
    const functions = [...unit.natives].map((name) => `var F_${name} = F.${name};\n`);
    const bound = unit.bound.size === 0 ? "" : `let ${[...unit.bound.values()].join(", ")};\n`;
    // The parentheses make V8 compile the function eagerly at load time, instead of during the first render.
    const head: Code = ['"use strict";\n', functions, "return (", GENERATOR, " ($) {\nlet $r;\n"];
    const code: Code = [head, globals, bound, unitEntry(body), imports, body, "});\n"];
    yield* analyse(code);
    const { directText, ...printed } = yield* print(code);
    const text = { resumable: printed.text, direct: directText };
    this.#printed.set(key, { text, number: this.maps.length, compiled: {} });
    this.maps.push({ key, ...printed });
    const record = this.#records.get(key);
    if (record !== undefined) record.result = { checked: this.#checked.get(key)!, printed: this.#printed.get(key)! };
  }
}
