/**
 * Compiles every template that the entry points reach, or takes it from the cache.
 *
 * A unit is one template compiled for one kind of entry point, because the kinds see different globals. Keys are
 * `root:NAME` and `component:NAME` for rendered templates, and `root+NAME` and `component+NAME` for imported ones.
 */
import type { CompileCache, Exports } from "./cache/compile-cache.ts";
import type { Declarations } from "./check/declarations.ts";
import { Answers, type Environment, Lookup } from "./check/lookup.ts";
import { Statements } from "./check/statements.ts";
import { finish, type Kind, type Steps, type UnitHost } from "./check/unit.ts";
import { unpackLocation } from "./compiled-unit.ts";
import type { Code } from "./emit/code.ts";
import { natives } from "./functions/registry.ts";
import { Linker, type RequiredUnit } from "./linker.ts";
import { type Edge, findRenderCycles } from "./render-cycles.ts";
import { globMatches } from "./runtime/glob.ts";
import { findJoinedLines, losesNewline } from "./syntax/joined-lines.ts";
import { type ParsedTemplate, parseInSteps } from "./syntax/parser.ts";
import { makeProblem, type SourceLocation } from "./syntax/problems.ts";
import type { Statement } from "./syntax/tree.ts";
import type { EntryPoint, TemplateProblem, TemplateSource } from "./types.ts";
import { UnitBuilder } from "./unit-builder.ts";

interface Request {
  readonly key: string;
  readonly name: string;
  readonly kind: Kind;
  readonly from: SourceLocation | undefined;
}

export interface CompilerOptions {
  readonly sources: readonly TemplateSource[];
  readonly entries: readonly EntryPoint[];
  readonly incremental: (name: string) => boolean;
  readonly declarations: Declarations;
  readonly provenance?: boolean;
  /** Collects the names of the templates that run. */
  readonly coverage?: Set<string> | undefined;
  readonly cache?: CompileCache | undefined;
}

export class Compiler {
  readonly problems: TemplateProblem[] = [];
  /** Keyed by location, because a snippet may be compiled in several contexts. */
  readonly warnings = new Map<string, TemplateProblem>();
  readonly #options: CompilerOptions;
  readonly #environment: Environment;
  readonly #answers: Answers;
  readonly #parsed = new Map<string, ParsedTemplate>();
  readonly #units = new Map<string, RequiredUnit>();
  readonly #exports = new Map<string, Exports>();
  /** The stack of units still to compile. It is ordered so that problems are reported in source order. */
  readonly #waiting: Request[] = [];
  readonly #requested = new Set<string>();
  readonly #edges: Edge[] = [];
  /** Invalid units that only a `render` with a name computed at run time can reach. */
  readonly #broken = new Map<string, TemplateProblem>();
  #current = "";
  #trial = false;
  /** The imports that are being compiled, innermost last. */
  readonly #open: string[] = [];
  readonly #seen = new Set<string>();

  constructor(options: CompilerOptions) {
    this.#options = options;
    const sources = new Map(options.sources.map((source) => [source.name, source]));
    const roots = new Set(options.entries.filter((entry) => entry.kind === "root").map((entry) => entry.template));
    const snippets = [...sources.keys()]
      .filter((name) => !roots.has(name))
      .sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
    this.#environment = { sources, snippets, incremental: options.incremental, declarations: options.declarations };
    this.#answers = new Answers(this.#environment);
  }

  /** Compiles everything that the entry points reach. Yields between units and within long ones. */
  *compileAll(): Steps<Linker> {
    const roots: string[] = [];
    for (const { template, kind } of this.#options.entries) {
      if (!this.#environment.sources.has(template)) throw new TypeError(`entry point ${template} has no source`);
      roots.push(this.#request(template, kind, undefined));
      yield* this.#work();
    }
    for (const { keys, location } of findRenderCycles(roots, this.#edges)) this.#reportCycle("render", keys, location);
    if (this.problems.length === 0) yield* this.#warnOfJoinedLines();
    return new Linker(this.#units, this.#broken, this.#environment);
  }

  #source(name: string): TemplateSource {
    return this.#environment.sources.get(name)!;
  }

  /** The analysis needs the syntax tree of every template, so it runs only if one of them loses its first newline. */
  *#warnOfJoinedLines(): Steps<void> {
    const units = [...this.#units.values()].map(({ unit }) => unit);
    const candidates = new Set(units.flatMap(({ joining }) => joining));
    if (candidates.size === 0) return;
    const trees = new Map<string, readonly Statement[]>();
    for (const name of units.flatMap(({ parsed }) => parsed)) {
      trees.set(name, (yield* this.#parse(this.#source(name))).body);
    }
    const names = yield* findJoinedLines({
      trees,
      resolve: ({ path = "", glob }) => (glob ? (globMatches(path, this.#environment.snippets) ?? []) : [path]),
      isIncremental: this.#options.incremental,
    });
    for (const name of names.filter((each) => candidates.has(each))) {
      this.#warn(
        { source: this.#source(name), offset: 0 },
        "the newline after this tag is removed, so the snippet may continue the previous line",
        "add an empty line after the tag to start a new line, or give the tag a right trim marker to join them",
      );
    }
  }

  *#work(): Steps<void> {
    for (let request = this.#waiting.pop(); request !== undefined; request = this.#waiting.pop()) {
      const waited = this.#waiting.length;
      try {
        this.#current = request.key;
        if (!(yield* this.#reuse(request))) yield* this.#compileRendered(request);
      } catch (error) {
        // The parser limits each kind of nesting, but several kinds combined can still overflow the stack.
        if (!(error instanceof RangeError)) throw error;
        this.#open.length = 0;
        this.#report(
          { source: this.#source(request.name), offset: 0, from: request.from },
          "the template is too complex to compile",
          "split it into snippets and macros",
        );
      }
      // Reverse the units that this one requested, so that the stack pops them in source order.
      this.#waiting.push(...this.#waiting.splice(waited).reverse());
      yield;
    }
  }

  /** Identifies the cache's candidates for a unit. */
  #id({ key, name }: Request): string {
    const { provenance, coverage } = this.#options;
    const text = this.#answers.get(JSON.stringify(["text", name])).value;
    return JSON.stringify([key, text, Number(provenance === true), Number(coverage !== undefined)]);
  }

  /** Takes a unit from the cache, and repeats the requests and warnings of its compilation. */
  *#reuse(request: Request): Steps<boolean> {
    const { key, kind, from } = request;
    const isCurrent = this.#answers.satisfy.bind(this.#answers);
    candidates: for (const unit of this.#options.cache?.find(this.#id(request), isCurrent) ?? []) {
      const locate = (at: number): SourceLocation =>
        unpackLocation(unit.locations, at, this.#environment.sources, from)!;
      for (const { name, at, fingerprint } of unit.imports) {
        if ((yield* this.#import(name, kind, locate(at), false))?.unit.fingerprint !== fingerprint) continue candidates;
      }
      for (const { name, at } of unit.renders) this.#requireUnit(name, kind, locate(at));
      for (const { at, message, hint } of unit.warnings) this.#warn(locate(at), message, hint);
      this.#units.set(key, { unit, from });
      return true;
    }
    return false;
  }

  *#compileRendered(request: Request): Steps<void> {
    const { builder, checker, tree } = yield* this.#prepare(request, "main");
    const body = yield* checker.checkTemplate(tree);
    yield;
    yield* this.#build(request, builder, checker, body);
  }

  *#prepare(
    request: Request,
    frame: "main" | "import",
  ): Steps<{ builder: UnitBuilder; checker: Statements; tree: readonly Statement[] }> {
    const { name, kind, from } = request;
    const builder = new UnitBuilder(this.#id(request), new Lookup(this.#answers, kind), from);
    const host = this.#host(builder, kind);
    const source = this.#source(name);
    const tree = yield* host.tree(source);
    return { builder, checker: new Statements(host, kind, source, { kind: frame, results: [] }, from), tree };
  }

  *#build(request: Request, builder: UnitBuilder, checker: Statements, body: Code, exports?: Exports): Steps<void> {
    const { key, from } = request;
    const built = yield* builder.build(checker, body);
    // An import from the cache is compiled again when another unit needs its exports. The result is the same.
    const known = this.#units.get(key)?.unit;
    const unit = known?.fingerprint !== undefined && known.fingerprint === built.fingerprint ? known : built;
    this.#units.set(key, { unit, from });
    if (exports !== undefined) this.#exports.set(key, exports);
    if (unit === built) this.#options.cache?.add(this.#id(request), unit);
    if (exports !== undefined) this.#options.cache?.exports.set(unit, exports);
  }

  /** Undefined on an import cycle. Cached units have no exports, so `needsExports` may cause a compilation. */
  *#import(name: string, kind: Kind, from: SourceLocation, needsExports: boolean): Steps<RequiredUnit | undefined> {
    const { coverage, cache } = this.#options;
    // A file with only values and types has nothing to call, so importing it counts as coverage.
    if (coverage !== undefined && !/\b(macro\s|func\s*\()/.test(this.#source(name).text)) coverage.add(name);
    const key = `${kind}+${name}`;
    const cycle = this.#open.indexOf(key);
    if (cycle !== -1) {
      this.#reportCycle("import", [...this.#open.slice(cycle), key], from);
      return undefined;
    }
    this.#requested.add(key);
    const request = { key, name, kind, from: this.#units.get(key)?.from ?? from };
    this.#open.push(key);
    const isKnown = this.#units.has(key) || (yield* this.#reuse(request));
    const kept = isKnown ? (this.#exports.get(key) ?? cache?.exports.get(this.#units.get(key)!.unit)) : undefined;
    if (kept !== undefined) {
      this.#exports.set(key, kept);
    } else if (!isKnown || needsExports) {
      const { builder, checker, tree } = yield* this.#prepare(request, "import");
      const { code, exports } = yield* checker.checkImported(key, tree);
      yield* this.#build(request, builder, checker, code, exports);
    }
    this.#open.pop();
    return this.#units.get(key);
  }

  #host(builder: UnitBuilder, kind: Kind): UnitHost {
    const { lookup, locations } = builder;
    const warn: UnitHost["warn"] = (location, message, hint) => {
      builder.warnings.push({ at: locations.add(location), message, hint });
      this.#warn(location, message, hint);
    };
    const report: UnitHost["report"] = (location, message, hint) => {
      builder.isReusable = false;
      this.#report(location, message, hint);
    };
    const parse = this.#parse.bind(this);
    const load = this.#import.bind(this);
    const exported = this.#exports;
    return {
      lookup,
      natives: natives.functions,
      coverage: this.#options.coverage !== undefined,
      report,
      warn,
      *tree(source) {
        const { body, faults, warnings = [] } = yield* parse(source);
        if (builder.parsed.has(source.name)) return body;
        lookup.ask("text", source.name);
        builder.parsed.add(source.name);
        for (const { offset, message, detail } of faults) report({ source, offset }, message, detail);
        for (const { offset, message, detail } of warnings) warn({ source, offset }, message, detail!);
        if (body.length > 0 && losesNewline(source.text)) builder.joining.add(source.name);
        return body;
      },
      requireAny: (from) => {
        builder.isReusable = false;
        return this.#requireAny(kind, from);
      },
      requireUnit: (name, from) => {
        builder.renders.push({ name, at: locations.add(from) });
        return this.#requireUnit(name, kind, from);
      },
      *requireImport(name, from) {
        const required = yield* load(name, kind, from, true);
        const fingerprint = required?.unit.fingerprint;
        builder.imports.push({ name, at: locations.add(from), ...(fingerprint !== undefined && { fingerprint }) });
        const key = `${kind}+${name}`;
        return required && { key, exports: exported.get(key)!, eagerImports: required.unit.eagerImports };
      },
      ...(this.#options.provenance === true && {
        piece: (location: SourceLocation) => `$P + ${builder.pieces.push(locations.add(location)) - 1}`,
      }),
    };
  }

  *#parse({ name, text }: TemplateSource): Steps<ParsedTemplate> {
    const trees = this.#options.cache?.trees;
    const parsed = this.#parsed.get(name) ?? trees?.get(text) ?? (yield* parseInSteps(text));
    trees?.set(text, parsed);
    this.#parsed.set(name, parsed);
    return parsed;
  }

  #reportCycle(what: string, keys: readonly string[], location: SourceLocation): void {
    const names = keys.map((key) => key.slice(key.search(/[:+]/) + 1));
    this.#report(
      location,
      `${what} cycle: ${names.join(" → ")}`,
      "a template cannot render itself; use a macro for recursion",
    );
  }

  #report(location: SourceLocation, message: string, hint?: string): void {
    // A snippet may be compiled in several contexts. Report each error once.
    const id = `${location.source.name}\0${location.offset}\0${message}`;
    if (this.#seen.has(id)) return;
    this.#seen.add(id);
    this.problems.push(makeProblem("HAPTIC_E_TEMPLATE_COMPILE", location, message, hint));
  }

  #warn(location: SourceLocation, message: string, hint: string): void {
    this.warnings.set(
      `${location.source.name}:${location.offset}`,
      makeProblem("HAPTIC_E_TEMPLATE_COMPILE", location, `warning: ${message}`, hint),
    );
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
    const names = this.#environment.snippets.filter((name) => !this.#options.incremental(name));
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
    }
    this.#current = outer[0];
    this.#open.push(...outer[1]);
    this.#waiting.push(...outer[2]);
    this.#trial = false;
    return names.map((name) => `${kind}:${name}`);
  }

  #forget(key: string): void {
    this.#requested.delete(key);
    this.#units.delete(key);
    this.#exports.delete(key);
  }
}
