/** The template engine's entry point: compiles template sources into a `CompiledSet`. */
import { TemplateError } from "../../common/errors.ts";
import { Declarations, type GlobalDeclaration } from "./check/declarations.ts";
import type { ObjectType } from "./check/types.ts";
import type { CompileCache } from "./cache/compile-cache.ts";
import { Compiler } from "./compiler.ts";
import { finish } from "./check/unit.ts";
import type { Linker } from "./linker.ts";
import { natives } from "./functions/registry.ts";
import { FailFault, LimitFault, MemoryFault, TemplateFault } from "./runtime/faults.ts";
import { Interruption, Runtime, type UnitSource } from "./runtime/runtime.ts";
import { makeProblem, MAX_CALLERS, type SourceLocation } from "./syntax/problems.ts";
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
  /** Supplies units that were compiled before, and receives the new ones. */
  readonly cache?: CompileCache | undefined;
  /** V8 compiles a unit when it first runs, not beforehand. That suits a process which renders only a few times. */
  readonly loadsOnDemand?: boolean | undefined;
}

/** Checks and compiles the templates. Template errors are returned in `problems`, never thrown. */
export function createEngine(options: EngineOptions): CompiledSet {
  const compiler = compilerOf(options);
  return new Engine(compiler, finish(compiler.compileAll()), options);
}

/** Like `createEngine`, but awaits `pause` whenever `due` reports that the time slice is over. */
export async function createEngineInSlices(
  options: EngineOptions,
  slices: { readonly due: () => boolean; readonly pause: () => Promise<void> },
): Promise<CompiledSet> {
  const compiler = compilerOf(options);
  const steps = compiler.compileAll();
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) if (slices.due()) await slices.pause();
  if (compiler.problems.length === 0 && !options.loadsOnDemand) {
    for (const _ of step.value.loadAll()) if (slices.due()) await slices.pause();
  }
  return new Engine(compiler, step.value, options);
}

function compilerOf(options: EngineOptions): Compiler {
  const declarations = new Declarations(options.hostTypes, options.globals, options.resources);
  return new Compiler({ ...options, declarations });
}

class Engine implements CompiledSet {
  readonly problems: readonly TemplateProblem[];
  readonly warnings: readonly TemplateProblem[];
  readonly #linker: Linker;
  readonly #kinds: ReadonlyMap<string, EntryKind>;
  readonly #units: UnitSource;

  constructor({ problems, warnings }: Compiler, linker: Linker, { entries, coverage }: EngineOptions) {
    this.problems = problems;
    this.warnings = [...warnings.values()];
    this.#linker = linker;
    this.#kinds = new Map(entries.map(({ template, kind }) => [template, kind]));
    this.#units = {
      unit: (name) => linker.unit(name),
      named: (path, directory, kind, glob) => linker.named(path, directory, kind, glob),
      coverage,
      native: (name) => natives.value(name),
    };
  }

  get pieces(): readonly SourceLocation[] {
    return this.#linker.pieces;
  }

  emitted(): readonly { readonly key: string; readonly text: string }[] {
    return this.#linker.emitted();
  }

  #key(template: string): string {
    const kind = this.#kinds.get(template);
    if (kind === undefined) throw new TypeError(`${template} is not an entry point`);
    return `${kind}:${template}`;
  }

  mounts(template: string): readonly string[] {
    return [...this.#linker.mounts(this.#key(template))];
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
    const known = error instanceof TemplateFault || error instanceof LimitFault;
    // A stack overflow or an oversized string. Compare by name, because errors from the VM context fail `instanceof`.
    const tooDeep = raised?.name === "RangeError";
    if (!known && !tooDeep) return error;
    const name = key.slice(key.indexOf(":") + 1);
    const [location, ...callers] = this.#linker.locate(String(raised.stack));
    const message = tooDeep ? describeRangeError(raised) : raised.message;
    const limit = error instanceof LimitFault || tooDeep;
    const problem = makeProblem(
      limit ? "HAPTIC_E_TEMPLATE_LIMIT" : "HAPTIC_E_TEMPLATE_RUN",
      location ?? { source: { name, text: "" }, offset: 0 },
      message,
      hintOf(error),
      chain(location, callers),
    );
    const marked: TemplateProblem = error instanceof MemoryFault ? { ...problem, isTransient: true } : problem;
    return new TemplateError(limit ? "HAPTIC_E_TEMPLATE_LIMIT" : "HAPTIC_E_TEMPLATE_RUN", marked, error);
  }
}

function describeRangeError({ message }: Error): string {
  return message.includes("string length") ? "the template produces too much text" : "calls are nested too deeply";
}

function hintOf(error: unknown): string | null | undefined {
  // A message from fail() is shown as the author wrote it, without a hint.
  if (error instanceof FailFault) return null;
  return error instanceof TemplateFault ? error.hint : undefined;
}

/**
 * Lists the call chain of an error: inlined macro calls, then the stack's callers. If the stack has no callers, it
 * lists the `render` expressions through which the compiler reached the template.
 */
function chain(location: SourceLocation | undefined, callers: readonly SourceLocation[]): SourceLocation[] {
  const steps: SourceLocation[] = [];
  const add = (at: SourceLocation): void => {
    const last = steps.at(-1);
    const isRepeated = last?.source.name === at.source.name && last.offset === at.offset;
    if (!isRepeated && steps.length < MAX_CALLERS) steps.push(at);
  };
  let within = location?.from;
  for (; within?.called === true; within = within.from) add(within);
  for (const at of callers) add(at);
  if (callers.length === 0) for (; within !== undefined; within = within.from) add(within);
  return steps;
}
