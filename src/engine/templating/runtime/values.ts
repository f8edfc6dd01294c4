/** Classes for the template values that JavaScript lacks: whole floats in an `any`, structs and pointers. */
import { TemplateFault } from "./faults.ts";
import { setMember } from "./guards.ts";
import { Opaque } from "./host.ts";

/** Boxes a whole float64 in an `any`, where a plain number would be read as an int. Other floats need no box. */
export class FloatValue extends Opaque {
  readonly #value: number;

  constructor(value: number) {
    super();
    this.#value = value;
    Object.freeze(this);
  }

  static is(value: unknown): value is FloatValue {
    return typeof value === "object" && value !== null && #value in value;
  }

  static number(value: FloatValue): number {
    return value.#value;
  }

  /** Converts a float to an `any`, boxing it only if it is whole. */
  static of(value: number): number | FloatValue {
    return Number.isInteger(value) ? new FloatValue(value) : value;
  }
}

/** Unboxes an int or a float. Returns undefined for any other value. */
export function numberIn(v: unknown): number | bigint | undefined {
  if (typeof v === "number" || typeof v === "bigint") return v;
  return FloatValue.is(v) ? FloatValue.number(v) : undefined;
}

/** A struct. Its fields are own properties, in declaration order. */
export class StructValue extends Opaque {
  readonly #id: string;

  /** With `copies`, the fields are copied as in an assignment. */
  constructor(id: string, fields: object, copies = false) {
    super();
    this.#id = id;
    // Object.assign has no fast path for a struct, or for an object from the templates' VM context.
    for (const name in fields) {
      const given = (fields as Record<string, unknown>)[name];
      const value = copies ? copyValue(given) : given;
      if (name === "__proto__") setMember(this, name, value);
      else (this as Record<string, unknown>)[name] = value;
    }
  }

  static is(value: unknown): value is StructValue {
    return typeof value === "object" && value !== null && #id in value;
  }

  static id(value: StructValue): string {
    return value.#id;
  }

  /** The type's name, without the position of its declaration. */
  static typeName(value: StructValue): string {
    return plainTypeName(`<${value.#id}>`);
  }
}

/** Converts a type key to template syntax: `[]<T@file:5>` becomes `[]T`. */
export function plainTypeName(key: string): string {
  return key.replace(/@[^<>;{}]*:\d+/g, "").replace(/[<>]/g, "");
}

export class PointerValue extends Opaque {
  readonly #get: () => unknown;
  readonly #set: (value: unknown) => void;

  constructor(get: () => unknown, set: (value: unknown) => void) {
    super();
    this.#get = get;
    this.#set = set;
    Object.freeze(this);
  }

  static is(value: unknown): value is PointerValue {
    return typeof value === "object" && value !== null && #get in value;
  }

  static target(value: unknown): unknown {
    if (!PointerValue.is(value)) throw new TemplateFault("invalid memory address or nil pointer dereference");
    return value.#get();
  }

  static set(value: unknown, target: unknown): void {
    if (!PointerValue.is(value)) throw new TemplateFault("invalid memory address or nil pointer dereference");
    value.#set(target);
  }
}

const fixed = new WeakSet<object>();

/** Marks a list as a fixed-length array. Assignment copies an array, whereas it shares a slice. */
export function fixedArray(list: unknown[]): unknown[] {
  fixed.add(list);
  return list;
}

export const isFixedArray = (v: unknown): v is unknown[] => Array.isArray(v) && fixed.has(v);

/** Copies a value as Go's assignment does: structs and arrays recursively, everything else by reference. */
export function copyValue(v: unknown): unknown {
  if (StructValue.is(v)) return new StructValue(StructValue.id(v), v, true);
  return isFixedArray(v) ? fixedArray(v.map(copyValue)) : v;
}
