/**
 * The render service of one compiled configuration (a program). It keeps the state of the last committed render. Each
 * new render is a transaction on a copy-on-write fork of that state.
 */
import { randomBytes } from "node:crypto";
import { StarvedError } from "../../common/errors.ts";
import { type JsonMap, withAliases } from "../config/index.ts";
import { settingsMapName } from "../plan/index.ts";
import { createEngine, createEngineInSlices, openCompileCache, Profile, Provenance } from "../templating/index.ts";
import { attribute, findWriters, uniqueKeys } from "./attribution.ts";
import { buildProgram, type Program } from "./compile/program.ts";
import { type CompileOptions, withoutProcessors } from "./compile/spec.ts";
import { Host } from "./globals/host.ts";
import { Evaluator } from "./graph/evaluator.ts";
import { Executor } from "./graph/executor.ts";
import { Inputs } from "./graph/inputs.ts";
import type { RunScope } from "./graph/run.ts";
import { type SliceOptions, Slices, systemMilliseconds } from "./graph/time-slicer.ts";
import { ProfileCache } from "./registry/plan-registry.ts";
import { RenderState } from "./render-state.ts";
import { atSetting, withReplacementHint, withWholePaths } from "./setting-problems.ts";
import { changedDependencies } from "./state/dependency-index.ts";
import { instanceId, partsOf } from "./state/nodes.ts";
import { cellKey } from "./state/publications.ts";
import type {
  RenderContext,
  RenderOutcome,
  RenderProfile,
  RenderProgram,
  RenderService,
  RenderTransaction,
} from "./types.ts";

export interface RenderServiceOptions extends CompileOptions, Partial<SliceOptions> {
  /** The time that templates see, in milliseconds since 1970 (default Date.now). */
  readonly wallClock?: () => number;
  /** Replaces `sliceMs` for a render that has no earlier one to build on. */
  readonly coldSliceMs?: number;
  /** Profiles templates from the start. Otherwise profiling starts with the first call of `profile()`. */
  readonly profile?: Profile;
  /**
   * The secret in the placeholders that `planRegistry` returns to templates instead of a section's text. It keeps text
   * in watched objects from forging one. It is random by default, and never appears in the output.
   */
  readonly nonce?: string;
  /** See `EngineOptions`. */
  readonly loadsOnDemand?: boolean;
}

/** A compiled configuration, together with a render service for it. */
export interface CreatedRenderService extends RenderProgram {
  readonly service: RenderService;
}

/**
 * A time slice that runs this long is killed. The limit is far longer than a normal slice, so that a busy host does not
 * cause templates to fail.
 */
const WATCHDOG_MS = 1000;
/** The number of attempts for a render that is starved of CPU. The watchdog waits 1 s, 4 s and 16 s. */
const ATTEMPTS = 3;
/** Profiling continues this long after the last call of `profile()`. */
const PROFILE_MS = 60_000;

/** Compiles a configuration without yielding to the event loop. */
export function createRenderService(options: RenderServiceOptions): CreatedRenderService {
  const cache = options.cache ?? openCompileCache();
  const steps = buildProgram(options);
  let step = steps.next();
  while (step.done !== true) step = steps.next(createEngine({ ...step.value, cache }));
  cache.save();
  return exposeProgram(step.value, options);
}

/** Compiles a configuration in time slices. */
export async function compileProgram(options: RenderServiceOptions): Promise<CreatedRenderService> {
  const slices = new Slices(sliceOptions(options), new AbortController().signal);
  const turns = { due: slices.due, pause: () => slices.turn() };
  const cache = options.cache ?? openCompileCache();
  const steps = buildProgram(options);
  let step = steps.next();
  const { loadsOnDemand } = options;
  while (step.done !== true) {
    step = steps.next(await createEngineInSlices({ ...step.value, cache, loadsOnDemand }, turns));
  }
  cache.save();
  return exposeProgram(step.value, options);
}

function exposeProgram(program: Program, options: RenderServiceOptions): CreatedRenderService {
  const provenance = options.provenance === true ? new Provenance(program.templates.pieces) : undefined;
  const createService: RenderProgram["createService"] = (overrides) => {
    const extraContext = overrides?.extraContext ?? options.spec.templatingSettings?.extraContext ?? {};
    return new Service(program, withAliases(extraContext as JsonMap), options, provenance);
  };
  let traced: Promise<RenderProgram> | undefined;
  const { profile: _, coverage: __, ...uninstrumented } = options;
  return {
    compileTraced: () =>
      (traced ??= compileProgram({ ...uninstrumented, spec: withoutProcessors(options.spec), provenance: true })),
    compileWith(snippets) {
      const present = Object.entries(options.spec.templateSnippets ?? {});
      const templateSnippets = Object.fromEntries(present.map(([name, entry]) => [name, snippets[name] ?? entry]));
      const sources = options.sources.map((each) => ({ ...each, text: snippets[each.name]?.template ?? each.text }));
      return compileProgram({ ...uninstrumented, spec: { ...options.spec, templateSnippets }, sources });
    },
    problems: program.problems.map((problem) => withReplacementHint(problem, options)),
    warnings: program.warnings,
    sources: options.sources,
    provenance,
    createService,
    service: createService(),
  };
}

function sliceOptions(options: RenderServiceOptions): SliceOptions {
  return {
    sliceMs: options.sliceMs ?? 6,
    now: options.now ?? systemMilliseconds,
    pause: options.pause ?? (() => new Promise((resolve) => setImmediate(resolve))),
    watchdogMs: options.watchdogMs ?? WATCHDOG_MS,
    processorMs: options.processorMs,
  };
}

type Settings = Readonly<Record<string, unknown>>;

class Service implements RenderService {
  readonly #program: Program;
  readonly #settings: Settings;
  readonly #host: Host;
  readonly #options: RenderServiceOptions;
  readonly #slices: SliceOptions;
  readonly #provenance: Provenance | undefined;
  readonly #profiles = new ProfileCache();
  readonly #nonce: string;
  readonly #mapPath = (setting: string): string => this.#program.paths.resolve(settingsMapName(setting), "map");
  #committed: RenderState | undefined;
  #predecessor: Service | undefined;
  #profile: Profile | undefined;
  #profileRequested = 0;
  #profileStarted = 0;

  constructor(program: Program, settings: Settings, options: RenderServiceOptions, provenance: Provenance | undefined) {
    this.#program = program;
    this.#settings = settings;
    this.#host = new Host(program, settings);
    this.#options = options;
    this.#slices = sliceOptions(options);
    this.#provenance = provenance;
    this.#profile = options.profile;
    this.#nonce = options.nonce ?? randomBytes(9).toString("base64url");
  }

  async render(context: RenderContext, signal: AbortSignal): Promise<RenderOutcome> {
    const transaction = await this.begin(context, signal);
    transaction.commit();
    return transaction.outcome;
  }

  begin(context: RenderContext, signal: AbortSignal): Promise<RenderTransaction> {
    return this.#begin(this.#committed, context, signal);
  }

  shareMemoryWith(predecessor: RenderService): void {
    if (predecessor instanceof Service) this.#predecessor = predecessor;
  }

  profile(): RenderProfile {
    const now = this.#slices.now();
    this.#profileRequested = now;
    if (this.#profile === undefined) {
      this.#profile = new Profile(this.#slices.now);
      this.#profileStarted = now;
    }
    return { forMs: now - this.#profileStarted, rows: this.#profile.rows() };
  }

  async #begin(base: RenderState | undefined, context: RenderContext, signal: AbortSignal): Promise<RenderTransaction> {
    signal.throwIfAborted();
    const sliceMs = (base === undefined ? this.#options.coldSliceMs : undefined) ?? this.#slices.sliceMs;
    const slices = new Slices({ ...this.#slices, sliceMs }, signal);
    const inputs = new Inputs(context, context.now ?? (this.#options.wallClock ?? Date.now)());
    for (let attempt = 1; ; attempt++) {
      try {
        const transaction = await this.#attempt(base, inputs, slices);
        signal.throwIfAborted();
        return transaction;
      } catch (error) {
        if (!(error instanceof StarvedError) || attempt === ATTEMPTS) throw error;
        slices.waitLonger();
        await slices.turn();
      }
    }
  }

  async #attempt(base: RenderState | undefined, inputs: Inputs, slices: Slices): Promise<RenderTransaction> {
    const started = this.#slices.now();
    if (started - this.#profileRequested > PROFILE_MS) this.#profile = this.#options.profile;
    const state = new RenderState(this.#program, inputs.context, base);
    const latest = inputs.context.capabilities["supports_dynamic_backends"] === true;
    const scope: RunScope = {
      program: this.#program,
      graph: state.graph,
      predecessor: this.#predecessor && this.#predecessor.#committed?.graph,
      inputs,
      plans: { profiles: this.#profiles, mapPath: this.#mapPath, latest },
      nonce: this.#nonce,
      cellValues: new Map(),
      functionIds: new Map(),
      firstReaders: new Map(),
    };
    const profile = this.#profile;
    const provenance = this.#provenance;
    const executor = new Executor(scope, { host: this.#host, slices, warm: base !== undefined, profile, provenance });
    const evaluator = new Evaluator(scope, executor, slices, base?.context);
    await evaluator.evaluate();
    const { changes, causes } = evaluator.work;
    if (changes.size > 0) {
      const update = { nodes: [...changes.values()], winners: evaluator.winnerChanges, causes };
      await state.assemble(update, slices, provenance);
    }
    slices.end();
    const outcome = state.outcome({
      cacheState: cacheStateOf(base !== undefined, changes.size),
      stats: {
        components: state.graph.instanceCount,
        executed: executor.executed,
        durationMs: this.#slices.now() - started,
        longestSliceMs: slices.longestMs,
      },
    });
    const changed = evaluator.winnerChanges.map(({ key }) => key);
    if (outcome.problems.length + outcome.isolated.length === 0) return this.#transaction(state, outcome, changed);
    const problems = outcome.problems.map((problem) =>
      withWholePaths(atSetting(problem, this.#options, this.#settings), this.#settings),
    );
    const isolated = outcome.isolated.map((each) => ({
      ...each,
      problem: withWholePaths(each.problem, this.#settings),
    }));
    return this.#transaction(state, { ...outcome, problems, isolated }, changed);
  }

  #transaction(state: RenderState, outcome: RenderOutcome, changed: readonly string[]): RenderTransaction {
    const { graph, assembly } = state;
    return {
      outcome,
      context: state.context,
      commit: () => {
        this.#committed = state;
        this.#predecessor = undefined;
      },
      begin: (context, signal) => this.#begin(state, context, signal),
      locate: (path, line) => findWriters(graph, assembly, path, line).map((id) => attribute(graph, id)),
      failures() {
        const ofOutput = state.failures.flatMap(({ problem, owners }) => owners.map((id) => ({ id, problem })));
        const failures = [...ofOutput, ...graph.failedInstances()];
        return failures.map(({ id, problem }) => Object.assign(attribute(graph, id), { problem: problem! }));
      },
      externalReads: (only) => state.externalReads(only),
      published: (group, cell, key) => graph.publications.winner(cellKey(group, cell) + key)?.value,
      changedKeys(group, cell) {
        const prefix = cellKey(group, cell);
        return changed.filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));
      },
      hasReaders(change) {
        const isRead = (key: string): boolean => graph.dependencies.hasReaders(key);
        return [true, false].some((raw) => [...changedDependencies(raw, change)].some(isRead));
      },
      readsOf: (object) => {
        const snippets = [...this.#program.components.keys()];
        const instances = snippets.map((snippet) => instanceId(snippet, { ...object, kind: "" }));
        const nodes = instances.flatMap((instance) => [instance, ...partsOf(graph.node(instance))]);
        return uniqueKeys(nodes.flatMap((id) => attribute(graph, id).reads));
      },
    };
  }
}

function cacheStateOf(hasBase: boolean, changeCount: number): "cold" | "warm" | "replay" {
  if (!hasBase) return "cold";
  return changeCount > 0 ? "warm" : "replay";
}
