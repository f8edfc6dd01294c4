/**
 * Values whose internals templates cannot access: host objects, function values and errors.
 *
 * The host is the program that uses this template engine.
 */
import type { Suspension } from "../types.ts";
import { TemplateFault } from "./faults.ts";
import { ownMember } from "./guards.ts";

/** A host type named `Store_apps` can be used wherever a `Store` is expected. */
export const isHostSubtype = (type: string, of: string): boolean => type === of || type.startsWith(`${of}_`);

export type HostMethod = (...args: never[]) => unknown;

/** The base class of objects that must not be treated as maps. */
// oxlint-disable-next-line typescript/no-extraneous-class -- it marks its subclasses
export abstract class Opaque {}

/**
 * An object that the embedding code passes to templates. Only type-checked calls reach its methods and members. They
 * are stored in private fields, so a dynamic property read finds nothing.
 */
export class HostObject extends Opaque {
  readonly #type: string;
  readonly #methods: Readonly<Record<string, HostMethod>>;
  readonly #members: Readonly<Record<string, unknown>>;

  constructor(type: string, methods: Readonly<Record<string, HostMethod>>, members: Readonly<Record<string, unknown>>) {
    super();
    this.#type = type;
    this.#methods = methods;
    this.#members = members;
    Object.freeze(this);
  }

  static is(value: unknown): value is HostObject {
    return typeof value === "object" && value !== null && #type in value;
  }

  static method(value: unknown, type: string, name: string): HostMethod {
    if (!HostObject.is(value) || !isHostSubtype(value.#type, type)) {
      throw new TemplateFault(`${name} called on a value that is not a ${type}`);
    }
    const method = ownMember(value.#methods, name) as HostMethod | undefined;
    if (method === undefined) throw new TemplateFault(`this ${type} has no method ${name}`);
    return method;
  }

  static typeName(value: HostObject): string {
    return value.#type;
  }

  /** Calls the object's String method. Returns undefined if it has none. */
  static text(value: HostObject): string | undefined {
    const method = value.#methods["String"];
    return method === undefined ? undefined : String(method());
  }

  static member(value: unknown, type: string, name: string): unknown {
    if (!HostObject.is(value) || !isHostSubtype(value.#type, type)) {
      throw new TemplateFault(`${name} read from a value that is not a ${type}`);
    }
    return ownMember(value.#members, name) ?? null;
  }
}

/**
 * Creates a host object. `type` is a key of the engine's `hostTypes`. Methods receive the declared arguments and return
 * plain JSON without nested undefined. A method declared with `suspends` is a generator function. One declared `(T,
 * error)` returns T or throws a TemplateFault; one with other result pairs returns a two-element array.
 */
export function hostObject(
  type: string,
  methods: Readonly<Record<string, HostMethod>>,
  members: Readonly<Record<string, unknown>> = {},
): HostObject {
  return new HostObject(type, methods, members);
}

type Plain = (...args: unknown[]) => unknown;
type Suspending = (...args: unknown[]) => Generator<Suspension, unknown, unknown>;

/** A template function as a value: a function literal, a lambda, a macro or a built-in function. */
export class FunctionValue extends Opaque {
  readonly #run: Plain;
  readonly #suspends: boolean;

  constructor(run: Plain, suspends: boolean) {
    super();
    this.#run = run;
    this.#suspends = suspends;
  }

  static is(value: unknown): value is FunctionValue {
    return typeof value === "object" && value !== null && #run in value;
  }

  static parts(value: unknown): { run: Plain; suspends: boolean } {
    if (!FunctionValue.is(value)) {
      throw new TemplateFault(
        value === null || value === undefined ? "call of a nil function" : "cannot call a value that is not a function",
      );
    }
    return { run: value.#run, suspends: value.#suspends };
  }
}

/**
 * Calls a template's function value from a suspendable host method: `const made = yield* callFunction(fn, args)`. Loops
 * and reads inside it can then suspend the run.
 */
export function* callFunction(fn: unknown, args: readonly unknown[] = []): Generator<Suspension, unknown, unknown> {
  const { run, suspends } = FunctionValue.parts(fn);
  const result = suspends ? yield* (run as Suspending)(...args) : run(...args);
  return result ?? null;
}

/** An error as a value: the second result of `v, err := f()`. */
export class ErrorValue extends Opaque {
  readonly #message: string;

  constructor(message: string) {
    super();
    this.#message = message;
    Object.freeze(this);
  }

  static is(value: unknown): value is ErrorValue {
    return typeof value === "object" && value !== null && #message in value;
  }

  static message(value: ErrorValue): string {
    return value.#message;
  }
}
