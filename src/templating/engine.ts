/** The template engine's entry point: compiles template sources into a `CompiledSet`. */
import { TemplateError } from "../common/errors.ts";
import { Declarations, type GlobalDeclaration } from "./check/declarations.ts";
import type { ObjectType } from "./check/types.ts";
import type { CompileCache } from "./compile-cache.ts";
import { Compiler } from "./compiler.ts";
import { natives } from "./functions/registry.ts";
import { FailFault, LimitFault, TemplateFault } from "./runtime/faults.ts";
import { Interruption, Runtime, type UnitSource } from "./runtime/runtime.ts";
import { makeProblem, formatChainStep, type SourceLocation } from "./syntax/problems.ts";
import type {
  CompiledSet,
  EntryKind,
  EntryPoint,
  RunEnvironment,
  TemplateProblem,
  TemplateRun,
  TemplateSource,
} from "./types.ts";
import type { HostTypeDeclaration } from "./runtime/host-types.ts";

export interface EngineOptions {
  readonly sources: readonly TemplateSource[];
  /** The templates that can be started directly. A snippet is checked only if an entry point reaches it. */
  readonly entries: readonly EntryPoint[];
  /**
   * Whether a snippet is incremental: it runs separately, once per watched object. A template that renders such a
   * snippet inserts its cached output instead of running it.
   */
  readonly incremental: (name: string) => boolean;
  /** The globals that each kind of entry point sees, with their types. */
  readonly globals: {
    readonly root: Readonly<Record<string, GlobalDeclaration>>;
    readonly component: Readonly<Record<string, GlobalDeclaration>>;
  };
  /**
   * The types of the TypeScript objects that are passed to templates, by the type name that is given to `hostObject`.
   */
  readonly hostTypes: Readonly<Record<string, HostTypeDeclaration>>;
  /**
   * Watched resources by alias, with their types where schemas are known (see schema/). `resources.ALIAS.T` is then a
   * type, and the bare alias the list `resources.ALIAS.List()`. Without this option every such type is `any`.
   */
  readonly resources?: ReadonlyMap<string, ObjectType | undefined>;
  /** Emits slower code that records the template location of each piece of output (see provenance.ts). */
  readonly provenance?: boolean;
  /** Collects the names of the templates that run. */
  readonly coverage?: Set<string> | undefined;
  /** Makes compiling the same set again after an edit faster. Not used with `coverage`. */
  readonly cache?: CompileCache | undefined;
}

/** Checks and compiles the templates. Template errors are returned in `problems`, never thrown. */
export function createEngine(options: EngineOptions): CompiledSet {
  const compiler = compilerOf(options);
  for (const _ of compiler.compileAll());
  return engineOf(compiler, options);
}

/**
 * Like `createEngine`, but awaits `pause` whenever `due` reports that the time slice is over. Compiling 10,000 lines
 * takes about 100 ms, which would otherwise block the event loop.
 */
export async function createEngineInSlices(
  options: EngineOptions,
  slices: { readonly due: () => boolean; readonly pause: () => Promise<void> },
): Promise<CompiledSet> {
  const compiler = compilerOf(options);
  for (const _ of compiler.compileAll()) if (slices.due()) await slices.pause();
  for (const _ of compiler.loadAll()) if (slices.due()) await slices.pause();
  return engineOf(compiler, options);
}

function compilerOf(options: EngineOptions): Compiler {
  const declarations = new Declarations(options.hostTypes, options.globals, options.resources);
  const cache = options.coverage === undefined ? options.cache : undefined;
  return new Compiler({
    ...options,
    declarations,
    ...(cache && { reuse: { previous: cache.get(signatureOf(options)) } }),
  });
}

/** Everything that each compiled template may depend on, besides the templates that it reads. */
function signatureOf({ sources, entries, incremental, globals, hostTypes, provenance }: EngineOptions): string {
  return JSON.stringify([
    sources.map(({ name }) => [name, incremental(name)]),
    entries,
    globals,
    hostTypes,
    provenance,
  ]);
}

function engineOf(compiler: Compiler, options: EngineOptions): CompiledSet {
  if (options.coverage === undefined && compiler.problems.length === 0)
    options.cache?.set(signatureOf(options), compiler.compilation);
  const kinds = new Map<string, EntryKind>(options.entries.map((entry) => [entry.template, entry.kind]));
  return new Engine(compiler, kinds);
}

class Engine implements CompiledSet {
  readonly #compiler: Compiler;
  readonly #kinds: ReadonlyMap<string, EntryKind>;
  readonly #units: UnitSource;

  constructor(compiler: Compiler, kinds: ReadonlyMap<string, EntryKind>) {
    this.#compiler = compiler;
    this.#kinds = kinds;
    this.#units = {
      unit: (name) => compiler.unit(name),
      named: (path, directory, kind, glob) => compiler.named(path, directory, kind, glob),
      coverage: compiler.coverage,
      native: (name) => natives.value(name),
    };
  }

  get problems(): readonly TemplateProblem[] {
    return this.#compiler.problems;
  }

  get warnings(): readonly TemplateProblem[] {
    return [...this.#compiler.warnings.values()];
  }

  get pieces(): readonly SourceLocation[] {
    return this.#compiler.pieces;
  }

  emitted(): readonly { readonly key: string; readonly text: string }[] {
    return this.#compiler.maps.map(({ key, text }) => ({ key, text }));
  }

  #key(template: string): string {
    const kind = this.#kinds.get(template);
    if (kind === undefined) throw new TypeError(`${template} is not an entry point`);
    return `${kind}:${template}`;
  }

  mounts(template: string): readonly string[] {
    return [...this.#compiler.mounts(this.#key(template))];
  }

  #runnableKey(template: string): string {
    const key = this.#key(template);
    const first = this.problems[0];
    if (first !== undefined) throw new TemplateError("HAPTIC_E_TEMPLATE_COMPILE", first);
    return key;
  }

  start(template: string, environment: RunEnvironment): TemplateRun {
    return this.#run(this.#runnableKey(template), environment);
  }

  tryRun(template: string, environment: Omit<RunEnvironment, "profile">): boolean {
    const key = this.#runnableKey(template);
    const runtime = new Runtime(environment, this.#units, "direct");
    try {
      runtime.drain(runtime.include(key));
      return true;
    } catch (error) {
      if (error instanceof Interruption) return false;
      throw this.#explain(error, key);
    }
  }

  *#run(key: string, environment: RunEnvironment): TemplateRun {
    const runtime = new Runtime(environment, this.#units, "resumable");
    try {
      yield* environment.profile === undefined ? runtime.include(key) : environment.profile.run(runtime.include(key));
    } catch (error) {
      throw this.#explain(error, key);
    }
  }

  /** Converts a run-time error to a TemplateError, by mapping its JavaScript stack frames to template locations. */
  #explain(error: unknown, key: string): unknown {
    if (error instanceof TemplateError) return error;
    const raised = error as Error;
    const locations: SourceLocation[] = [];
    for (const [, number, line, column] of String(raised?.stack).matchAll(/haptic-unit-(\d+):(\d+):(\d+)/g)) {
      const location = this.#location(Number(number), Number(line), Number(column));
      if (location !== undefined) locations.push(location);
    }
    const known = error instanceof TemplateFault || error instanceof LimitFault;
    // A stack overflow or an oversized string. Compare by name, because errors from the VM context fail `instanceof`.
    const tooDeep = raised?.name === "RangeError";
    if (!known && !tooDeep) return error;
    const name = key.slice(key.indexOf(":") + 1);
    const [location, ...callers] = locations;
    const message = tooDeep
      ? raised.message.includes("string length")
        ? "the template produces too much text"
        : "calls are nested too deeply"
      : raised.message;
    const limit = error instanceof LimitFault || tooDeep;
    const problem = makeProblem(
      limit ? "HAPTIC_E_TEMPLATE_LIMIT" : "HAPTIC_E_TEMPLATE_RUN",
      location ?? { source: { name, text: "" }, offset: 0 },
      message,
      // A message from fail() is shown as the author wrote it, without a hint.
      error instanceof FailFault ? null : error instanceof TemplateFault ? error.hint : undefined,
      chain(location, callers),
    );
    return new TemplateError(limit ? "HAPTIC_E_TEMPLATE_LIMIT" : "HAPTIC_E_TEMPLATE_RUN", problem, error);
  }

  #location(number: number, line: number, column: number): SourceLocation | undefined {
    const map = this.#compiler.maps[number];
    if (map === undefined) return undefined;
    let start = 0;
    for (let i = 1; i < line; i++) start = map.text.indexOf("\n", start) + 1;
    const offset = start + column - 1;
    let low = 0;
    let high = map.offsets.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (map.offsets[middle]! <= offset) low = middle + 1;
      else high = middle;
    }
    return map.locations[low - 1];
  }
}

/**
 * Formats the call chain of an error: inlined macro calls, then the stack's callers. If the stack has no callers, it
 * lists the `render` expressions through which the compiler reached the template.
 */
function chain(location: SourceLocation | undefined, callers: readonly SourceLocation[]): string[] {
  const steps: string[] = [];
  const add = (at: SourceLocation): void => {
    const line = formatChainStep(at);
    if (steps.at(-1) !== line && steps.length < 16) steps.push(line);
  };
  let within = location?.from;
  for (; within?.called === true; within = within.from) add(within);
  for (const at of callers) add(at);
  if (callers.length === 0) for (; within !== undefined; within = within.from) add(within);
  return steps;
}
