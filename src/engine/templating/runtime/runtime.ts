/**
 * The runtime object `$` through which emitted code reaches output, globals and host objects. There is one per run.
 *
 * A host object, such as `resources`, is one that the program using this engine passes to templates. A unit is one
 * template compiled to JavaScript.
 */
import { randomBytes } from "node:crypto";
import type { RunEnvironment, Sink, Suspension } from "../types.ts";
import { Collections } from "./collections.ts";
import { FailFault, TemplateFault } from "./faults.ts";
import { ownMember } from "./guards.ts";
import { callFunction, ErrorValue, FunctionValue, HostObject, type HostMethod } from "./host.ts";
import { CALL_COST, DIRECT_FUEL } from "./limits.ts";
import { Seen } from "./seen.ts";
import * as text from "./text.ts";

export type Steps<T> = Generator<Suspension, T, unknown>;
/** A resumable run yields when its time slice is over. A direct run throws `Interruption` instead. */
export type Variant = "resumable" | "direct";
/**
 * A compiled template. A rendered one writes output; an imported one returns its exports. The resumable variant is a
 * generator function.
 */
export type Unit = (runtime: Runtime) => unknown;

export class Interruption extends Error {}

/**
 * The snippet that a `render` name computed at run time resolves to: either a unit's key or an incremental snippet's
 * name.
 */
export interface NamedUnit {
  readonly key: string | undefined;
  readonly incremental: string | undefined;
}

/** Gives a run access to the compiled templates. */
export interface UnitSource {
  readonly coverage?: Set<string> | undefined;
  unit(key: string): Unit;
  named(path: string, directory: string, kind: string, glob: boolean): readonly NamedUnit[] | undefined;
  native(name: string): (runtime: Runtime) => FunctionValue;
}

/** Like `fn(...args)`, but fast for a list from the templates' VM context, which V8 would spread with an iterator. */
const apply = (fn: HostMethod, args: readonly unknown[]): unknown => Reflect.apply(fn, undefined, args);

function runToEnd(steps: Steps<unknown>): unknown {
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value;
}

export class Runtime extends Collections {
  readonly variant: Variant;
  readonly #environment: RunEnvironment;
  readonly #source: UnitSource;
  readonly #modules = new Map<string, unknown>();
  #sink: Sink;
  #capturing = false;
  #seen: Seen | undefined;

  constructor(environment: RunEnvironment, source: UnitSource, variant: Variant) {
    super(environment);
    this.variant = variant;
    this.#environment = environment;
    this.#source = source;
    this.#sink = environment.sink;
  }

  // --- direct runs -------------------------------------------------------------------------------------------------

  /** Called where a resumable run would yield. Aborts the direct run unless it has done little work so far. */
  interrupt(): void {
    if (this.usedFuel > DIRECT_FUEL) throw new Interruption();
  }

  /** The direct run's equivalent of `yield*`. */
  drain<T>(steps: Steps<T>): T {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      this.interrupt();
    }
  }

  /** The direct run's equivalent of `callG`: calls a function value. */
  callDirect(fn: unknown, args: readonly unknown[]): unknown {
    this.enter();
    this.charge(CALL_COST);
    if (--this.fuel < 0 && this.due()) this.interrupt();
    const { run } = FunctionValue.parts(fn);
    const result = apply(run, args);
    this.depth--;
    return result ?? null;
  }

  // --- output ------------------------------------------------------------------------------------------------------

  flush(o: string): string {
    if (o !== "") {
      this.chargeText(o.length);
      this.#sink.text(o.isWellFormed() || !text.hasBytes(o) ? o : text.joinedBytes(o));
    }
    return "";
  }

  mount(name: string): void {
    if (this.#capturing) this.#sink.text(this.incremental(name));
    else this.#sink.mount(name);
  }

  incremental(name: string): string {
    const render = this.#environment.renderIncremental;
    if (render === undefined) {
      throw new TemplateFault(
        `the text of incremental snippet "${name}" is not available here`,
        "render it at the top level of a root template",
      );
    }
    const rendered = render(name);
    return this.charged(this.#environment.provenance?.plain(rendered) ?? rendered);
  }

  cover(template: string): void {
    this.#source.coverage?.add(template);
  }

  *include(key: string): Steps<void> {
    this.#source.coverage?.add(key.slice(key.indexOf(":") + 1));
    this.enter();
    const { profile } = this.#environment;
    const steps = this.#source.unit(key)(this) as Steps<void>;
    if (this.variant === "resumable") {
      yield* profile === undefined ? steps : profile.measure(key.slice(key.indexOf(":") + 1), steps);
    }
    this.depth--;
  }

  /** Renders the snippets that a computed name resolves to. */
  *showNamed(path: string, directory: string, kind: string, glob: boolean): Steps<void> {
    for (const { key, incremental } of this.#named(path, directory, kind, glob)) {
      if (incremental !== undefined) this.mount(this.#mountable(incremental, kind));
      else yield* this.include(key!);
    }
  }

  *renderNamed(path: string, directory: string, kind: string, glob: boolean): Steps<string> {
    return (yield* this.renderEach(path, directory, kind, glob)).reduce((all, part) => this.cat(all, part), "");
  }

  *renderEach(path: string, directory: string, kind: string, glob: boolean): Steps<string[]> {
    const parts: string[] = [];
    for (const { key, incremental } of this.#named(path, directory, kind, glob)) {
      parts.push(
        incremental === undefined ? yield* this.renderText(key!) : this.incremental(this.#mountable(incremental, kind)),
      );
    }
    return parts;
  }

  /** `on_own_lines(render_glob …)`: adds a newline wherever two outputs, or the preceding text, would share a line. */
  ownLines(parts: readonly string[]): string {
    const { provenance } = this.#environment;
    let out = "";
    let marked = "";
    let lineHasText = true;
    for (const part of parts) {
      const piece: string = lineHasText && /^[^\S\n]*\S/.test(part) ? `\n${part}` : part;
      const lastLine = piece.lastIndexOf("\n") + 1;
      lineHasText = (lineHasText && lastLine === 0) || /\S/.test(piece.slice(lastLine));
      out = this.cat(out, piece);
      if (provenance !== undefined) marked += (piece === part ? "" : "\n") + provenance.marked(part);
    }
    provenance?.told(out, marked);
    return out;
  }

  exists(path: string, directory: string, kind: string, glob: boolean): boolean {
    const found = this.#source.named(path, directory, kind, glob);
    return found !== undefined && found.length > 0;
  }

  #named(path: string, directory: string, kind: string, glob: boolean): readonly NamedUnit[] {
    const found = this.#source.named(path, directory, kind, glob);
    if (found !== undefined) return found;
    if (glob) throw new TemplateFault(`syntax error in pattern ${JSON.stringify(path)}`);
    throw new TemplateFault(
      `render path ${JSON.stringify(path)} does not exist`,
      "check the name, or add a fallback with default",
    );
  }

  #mountable(name: string, kind: string): string {
    if (kind === "root") return name;
    throw new TemplateFault(
      "an incremental snippet cannot render another incremental snippet",
      "render it from a root template",
    );
  }

  *renderText(key: string): Steps<string> {
    const outer = this.#sink;
    const wasCapturing = this.#capturing;
    let o = "";
    let look = 16_384;
    this.#sink = {
      text: (chunk) => {
        o += chunk;
        if (o.length > look) look = this.settle(o);
      },
      mount: () => undefined,
    };
    this.#capturing = true;
    yield* this.include(key);
    this.#sink = outer;
    this.#capturing = wasCapturing;
    return this.#environment.provenance?.plain(o) ?? o;
  }

  // --- provenance: called only by code compiled with that option ---------------------------------------------------

  made(piece: number, v: string): string {
    return this.#environment.provenance?.made(piece, v) ?? v;
  }

  told(text: string, marked: string): void {
    this.#environment.provenance?.told(text, marked);
  }

  noted(alias: string, answer: unknown): unknown {
    this.#environment.provenance?.read(alias, answer);
    return answer;
  }

  loops(): number {
    return this.#environment.provenance?.depth ?? 0;
  }

  turn(depth: number, value: unknown): void {
    this.#environment.provenance?.turn(depth, value);
  }

  leave(depth: number): void {
    this.#environment.provenance?.leave(depth);
  }

  /** Sets up an imported unit, unless this run has done so. */
  *module(key: string): Steps<void> {
    if (this.#modules.has(key)) return;
    const result = this.#source.unit(key)(this);
    this.#modules.set(key, this.variant === "direct" ? result : yield* result as Steps<unknown>);
  }

  /** Returns the exports of an imported unit. If it is not set up yet, that work is short and need not yield. */
  lazyModule(key: string): unknown {
    let module = this.#modules.get(key);
    if (module !== undefined) return module;
    module = this.#source.unit(key)(this);
    if (this.variant === "resumable") module = runToEnd(module as Steps<unknown>);
    this.#modules.set(key, module);
    return module;
  }

  // --- globals, host objects, function values ----------------------------------------------------------------------

  global(name: string): unknown {
    const { globals, sharedGlobals = globals } = this.#environment;
    return ownMember(Object.hasOwn(globals, name) ? globals : sharedGlobals, name) ?? null;
  }

  value(v: unknown): unknown {
    return v === undefined ? null : v;
  }

  member(object: unknown, type: string, name: string): unknown {
    return HostObject.member(object, type, name);
  }

  method(object: unknown, type: string, name: string, args: readonly unknown[]): unknown {
    return apply(HostObject.method(object, type, name), args);
  }

  bound(object: unknown, type: string, name: string): HostMethod {
    return HostObject.method(object, type, name);
  }

  attemptMethod(
    object: unknown,
    type: string,
    name: string,
    args: readonly unknown[],
    zero: unknown,
  ): [unknown, unknown] {
    return this.attempt(HostObject.method(object, type, name), args, zero);
  }

  /**
   * Calls a function on the right of a `|` pipe. If it fails, the result is the zero value, but an error inside a
   * callback still stops the render.
   */
  piped(fn: (...args: unknown[]) => unknown, args: readonly unknown[], zero: unknown): unknown {
    const { uninterrupted } = this;
    try {
      return apply(fn, args);
    } catch (fault) {
      if (!(fault instanceof TemplateFault) || this.uninterrupted !== uninterrupted) throw fault;
      return zero;
    }
  }

  /** Implements `v, err := f()`: a TemplateFault becomes the second result, and the first is the zero value. */
  attempt(
    fn: HostMethod | ((...args: unknown[]) => unknown),
    args: readonly unknown[],
    zero: unknown,
  ): [unknown, unknown] {
    const { depth, uninterrupted } = this;
    try {
      return [apply(fn, args) ?? null, null];
    } catch (fault) {
      if (!(fault instanceof TemplateFault) || fault instanceof FailFault) throw fault;
      this.depth = depth;
      this.uninterrupted = uninterrupted;
      return [zero, new ErrorValue(fault.message)];
    }
  }

  fn(run: (...args: unknown[]) => unknown, suspends: boolean): FunctionValue {
    return new FunctionValue(run, suspends);
  }

  native(name: string): FunctionValue {
    return this.#source.native(name)(this);
  }

  /**
   * Runs a template function that was passed to a built-in function such as `map`. It cannot yield, so only the limit
   * on work stops it.
   */
  call(fn: unknown, args: readonly unknown[]): unknown {
    const { run, suspends } = FunctionValue.parts(fn);
    this.enter();
    this.uninterrupted++;
    let result = apply(run, args);
    if (suspends) result = runToEnd(result as Steps<unknown>);
    this.uninterrupted--;
    this.depth--;
    return result === undefined ? null : this.inspectText(result);
  }

  *callG(fn: unknown, args: readonly unknown[]): Steps<unknown> {
    this.enter();
    this.charge(CALL_COST);
    // Function values can recurse without a loop, so each call is also a chance to yield.
    if (--this.fuel < 0 && this.due()) yield this.slice;
    const result = yield* callFunction(fn, args);
    this.depth--;
    return result;
  }

  several(v: unknown, count: number): unknown[] {
    if (!Array.isArray(v) || v.length !== count) {
      throw new TemplateFault(`the function does not return ${count} values`);
    }
    return v;
  }

  panic(v: unknown): never {
    throw new TemplateFault(text.textOf(this.inspect(v)));
  }

  /** The render time in milliseconds. Undefined for a run whose output is cached and must not depend on the clock. */
  now(): number | undefined {
    return this.#environment.now;
  }

  /** The render time in milliseconds, even for a run whose output is cached. */
  instant(): number {
    return this.#environment.instant ?? this.#environment.now ?? 0;
  }

  dependOnTimeBucket(ms: number): void {
    this.#environment.onTimeBucket?.(ms);
  }

  random(n: number): Uint8Array {
    return this.#environment.random?.(n) ?? randomBytes(n);
  }

  /** Implements `first_seen`: whether the run sees this combination of parts for the first time. */
  firstSeen(parts: readonly unknown[], textOf: (part: unknown) => string): boolean {
    return (this.#seen ??= new Seen()).first(parts, textOf);
  }
}
