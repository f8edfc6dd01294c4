/**
 * Runs templates in time slices under a watchdog, which kills a slice that takes too long. Only template code runs
 * under it, so a kill never leaves the render state half written. An incremental snippet is a template that runs once
 * per watched object; each such run is cached as an instance.
 */
import { messageOf, TemplateError } from "../../../common/errors.ts";
import {
  Interruption,
  isWatchdogTimeout,
  type Profile,
  type Provenance,
  TemplateFault,
} from "../../templating/index.ts";
import type { RunEnvironment, Suspension, TemplateProblem } from "../../templating/types.ts";
import { OutputSink, resolveText } from "../assembly/segments.ts";
import { bindingTemplateName } from "../compile/program.ts";
import type { Host } from "../globals/host.ts";
import { fragmentPlaceholders } from "../globals/publications.ts";
import { templateProblem } from "../problems.ts";
import type { Returned, RunResult } from "../state/nodes.ts";
import { bindingsResult } from "./bindings.ts";
import { type Job, Run, type RunScope } from "./run.ts";
import type { Slices } from "./time-slicer.ts";
import { INSTANCE_STEPS, limitsOf } from "./work-budget.ts";

/**
 * Except in the first render, a batch of up to this many instances runs its first slice without the watchdog, because
 * arming it costs as much as running several instances.
 */
const UNWATCHED_JOBS = 64;

export interface Completion {
  readonly run: Run;
  readonly result?: RunResult;
  readonly problem?: TemplateProblem;
}

export interface ExecutorOptions {
  readonly host: Host;
  readonly slices: Slices;
  readonly warm: boolean;
  readonly profile: Profile | undefined;
  readonly provenance: Provenance | undefined;
}

export class Executor {
  /** The number of runs that finished without needing an input that was not loaded yet. */
  executed = 0;
  readonly #scope: RunScope;
  readonly #options: ExecutorOptions;
  /** The functions that were called for the first time and are not in the graph yet, by `NodeId.order`. */
  readonly #called = new Map<string, Completion>();
  /** The run of the current job, followed by those of the functions that it is calling. */
  #stack: Run[] = [];
  /** The current job cannot yield. */
  #isDirect = false;

  constructor(scope: RunScope, options: ExecutorOptions) {
    this.#scope = scope;
    this.#options = options;
  }

  /** Runs each job once and passes its completion to `finish`, then those of the functions that they called first. */
  async execute(jobs: readonly Job[], finish: (completion: Completion) => void): Promise<void> {
    const { host, slices, warm } = this.#options;
    const done: Completion[] = [];
    let watched = !warm || jobs.length > UNWATCHED_JOBS || jobs[0]?.id.kind === "root";
    if (warm && jobs.length > UNWATCHED_JOBS) slices.catchUp();
    let steps = this.#steps(jobs, done);
    for (let finished = 0; finished < jobs.length; watched = true) {
      if (slices.due()) await slices.turn();
      // Concurrent renders share the template globals, and may have pointed them to another run since the last slice.
      host.current = this.#stack.at(-1);
      try {
        if (watched) slices.watch(() => steps.next());
        else steps.next();
      } catch (error) {
        const [run, ...functions] = this.#stack;
        if (!isWatchdogTimeout(error)) throw error;
        for (const key of functions.flatMap(({ reads }) => [...reads])) run!.reads.add(key);
        if (run !== undefined) done.push({ run, problem: timeoutProblem(run.job.id.template, slices.watchdogMs) });
        this.#stack = [];
        steps = this.#steps(jobs.slice(finished + done.length), done);
      } finally {
        host.current = undefined;
      }
      for (const completion of done.splice(0)) {
        finished++;
        if (!completion.run.suspended) this.executed++;
        finish(completion);
        if (slices.due()) await slices.turn();
      }
    }
    for (const completion of this.#called.values()) {
      this.executed++;
      finish(completion);
      if (slices.due()) await slices.turn();
    }
    this.#called.clear();
  }

  *#steps(jobs: readonly Job[], done: Completion[]): Generator {
    const { slices } = this.#options;
    for (const job of jobs) {
      done.push(yield* this.#run(job));
      if (slices.due()) yield;
    }
  }

  *#run(job: Job): Generator<Suspension, Completion> {
    const depth = this.#stack.length;
    const wasDirect = this.#isDirect && depth > 0;
    try {
      this.#isDirect = true;
      let result = this.#runDirectly(job, depth);
      // A function that needs time slices gets them only if its caller has them too.
      if (result === undefined && wasDirect) throw new Interruption();
      this.#isDirect = false;
      result ??= yield* this.#runInSlices(job, depth);
      return { run: this.#stack[depth]!, result };
    } catch (error) {
      if (error instanceof Interruption) throw error;
      return { run: this.#stack[depth]!, problem: blameObject(toProblem(error, job.id.template), job) };
    } finally {
      this.#isDirect = wasDirect;
      this.#stack.length = depth;
      this.#options.host.current = this.#stack.at(-1);
    }
  }

  readonly #runFunction = this.#call.bind(this);

  *#call(job: Job, caller: Run): Generator<Suspension, Returned> {
    const known = job.caller === undefined ? this.#called.get(job.id.order) : undefined;
    const completion = known ?? (yield* this.#run(job));
    if (completion.run.suspended) caller.suspended = true;
    else if (job.caller === undefined) this.#called.set(job.id.order, completion);
    if (job.caller !== undefined) caller.adoptReads(completion.run);
    return completion.result?.returned ?? { value: null, problem: completion.problem! };
  }

  /**
   * Runs a job without yielding. Returns undefined if it needs time slices instead; an abandoned attempt leaves no
   * effects behind.
   */
  #runDirectly(job: Job, depth: number): RunResult | undefined {
    const { profile, provenance } = this.#options;
    const isSnippet = job.id.kind === "instance" || job.id.kind === "function";
    if (!isSnippet || profile !== undefined || provenance !== undefined) return undefined;
    const { run, sink, environment } = this.#begin(job, depth);
    return this.#scope.program.templates.tryRun(job.id.template, environment) ? run.finish(sink.segments()) : undefined;
  }

  *#runInSlices(job: Job, depth: number): Generator<Suspension, RunResult> {
    const { program } = this.#scope;
    const { id } = job;
    const { run, sink, environment } = this.#begin(job, depth);
    yield* id.kind === "bindings"
      ? program.bindingTemplates!.start(bindingTemplateName(id.template), environment)
      : program.templates.start(id.template, environment);
    if (id.kind === "bindings") {
      return bindingsResult(
        run,
        resolveText(sink.segments(), () => ""),
      );
    }
    return run.finish(sink.segments());
  }

  #begin(job: Job, depth: number): { run: Run; sink: OutputSink; environment: RunEnvironment } {
    const { host, slices, profile, provenance } = this.#options;
    const { inputs } = this.#scope;
    const { id, item } = job;
    const run = new Run(this.#scope, job, this.#runFunction);
    host.current = this.#stack[depth] = run;
    if (depth === 0) {
      provenance?.begin(
        item && { alias: id.source!.alias, namespace: item.metadata.namespace ?? "", name: item.metadata.name },
      );
    }
    const sink = new OutputSink(run.recorder.tokens, (snippet) => run.sequence?.mount(snippet));
    const environment = {
      globals: host.globals(run),
      sharedGlobals: host.sharedGlobals(run),
      sink,
      due: slices.due,
      renderIncremental: (snippet: string): string => run.snippetText(snippet),
      placeholders: id.kind === "root" ? fragmentPlaceholders(run) : undefined,
      onTimeBucket: (ms: number): void => void run.context("timeBucket", String(ms)),
      limits: limitsOf(run),
      // An incremental snippet's output is cached, so it gets no `now`. It gets the time as `instant`, which only the
      // template function `transitionTime` reads.
      ...(id.kind === "root" ? { now: inputs.instant } : { instant: inputs.instant }),
      ...(profile !== undefined && { profile }),
      ...(provenance !== undefined && { provenance }),
    };
    return { run, sink, environment };
  }
}

/** An internal error fails only the template run that hit it, so that one object cannot block the others. */
function toProblem(error: unknown, template: string): TemplateProblem {
  if (error instanceof TemplateError) return error.problem;
  if (error instanceof TemplateFault) return templateProblem(template, error.message, error.hint ?? "fix the template");
  const message = `internal error: ${messageOf(error)}`;
  return templateProblem(template, message, "this is a bug in HAPTIC; please report it with the template");
}

/** With the bundled libraries, an object that exceeds a limit is too large. Its owner cannot change the template. */
function blameObject(problem: TemplateProblem, { item }: Job): TemplateProblem {
  if (item === undefined || problem.code !== "HAPTIC_E_TEMPLATE_LIMIT") return problem;
  const { namespace, name } = item.metadata;
  const kind = item.kind || "object";
  const message =
    `${kind} ${namespace ? `${namespace}/` : ""}${name}: ${problem.message}. One object may take ` +
    `${INSTANCE_STEPS / 1e6} million steps. If it is large, split the ${kind} into smaller ones`;
  return { ...problem, message, text: problem.text.replace(problem.message, () => message) };
}

function timeoutProblem(template: string, ms: number | undefined): TemplateProblem {
  const hint = "the template limits did not catch this work; please report it with the template";
  const problem = templateProblem(template, `stopped after ${ms} ms without a pause`, hint, "HAPTIC_E_TEMPLATE_LIMIT");
  return { ...problem, isTransient: true };
}
