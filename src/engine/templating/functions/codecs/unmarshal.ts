/** Stores decoded JSON or YAML in a typed target, by the rules of Go's decoders. */
import { isBool, isNumber, isString, type Type, typeKey } from "../../check/types.ts";
import { TemplateFault } from "../../runtime/faults.ts";
import { ownMember } from "../../runtime/guards.ts";
import { isMap, matcher } from "../../runtime/matching.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { kindOf } from "../../runtime/text.ts";
import { numberIn, plainTypeName, PointerValue } from "../../runtime/values.ts";

/**
 * A JSON description of a template type. It refers to element and field types by their index in the result of
 * `describeShape`, because types can be recursive.
 */
export interface Shape {
  readonly kind: Type["kind"];
  readonly key: string;
  readonly zero: unknown;
  element?: number;
  length?: number;
  fields?: readonly (readonly [name: string, tag: string, shape: number])[];
}

/** Describes `root` (at index 0) and every type it contains. */
export function describeShape(root: Type): Shape[] {
  const types = [root];
  const indexOf = (type: Type): number => (types.includes(type) ? types.indexOf(type) : types.push(type) - 1);
  const shapes: Shape[] = [];
  for (const type of types) {
    const shape: Shape = {
      kind: type.kind,
      key: typeKey(type),
      zero: scalarZero(type),
    };
    if ("element" in type) shape.element = indexOf(type.element);
    if (type.kind === "array") shape.length = type.length;
    if (type.kind === "struct") {
      shape.fields = [...type.fields].map(([name, field]) => [name, type.tags.get(name) ?? "", indexOf(field)]);
    }
    shapes.push(shape);
  }
  return shapes;
}

function scalarZero(type: Type): Shape["zero"] {
  if (isString(type)) return "";
  if (isNumber(type)) return 0;
  if (isBool(type)) return false;
  return null;
}

type Format = "json" | "yaml";

/** `target` is a pointer or a non-nil map. Returns the error as a template value, or null. */
export function unmarshal(
  runtime: Runtime,
  format: Format,
  parse: () => unknown,
  target: unknown,
  shapes?: readonly Shape[],
): unknown {
  if (!PointerValue.is(target) && !isMap(target)) {
    throw new TemplateFault("assignment to entry in nil map", "pass a pointer: &target");
  }
  const decoder = new Decoder(runtime, format, shapes ?? describeShape({ kind: "any" }));
  return runtime.attempt(() => decoder.store(parse(), target), [], null)[1];
}

class Decoder {
  readonly #runtime: Runtime;
  readonly #format: Format;
  readonly #shapes: readonly Shape[];

  constructor(runtime: Runtime, format: Format, shapes: readonly Shape[]) {
    this.#runtime = runtime;
    this.#format = format;
    this.#shapes = shapes;
  }

  store(value: unknown, target: object): void {
    if (PointerValue.is(target)) PointerValue.set(target, this.#decode(value, 0, PointerValue.target(target)));
    else this.#fill(target, value, this.#shapes[0]?.element ?? 0);
  }

  /** Map entries and struct fields of `current` that the input does not mention are kept. */
  #decode(value: unknown, index: number, current: unknown = null): unknown {
    const runtime = this.#runtime;
    const { kind, key, zero, element = 0, length, fields } = this.#shapes[index]!;
    runtime.charge(4);
    if (fields !== undefined) {
      const entries = this.#entries(value ?? {}, key);
      const members = fields.map(([name, tag, shape]) => {
        const wanted = (new RegExp(`${this.#format}:"([^",]+)`).exec(tag)?.[1] ?? name).toLowerCase();
        const entry = entries.findLast(([given]) => given.toLowerCase() === wanted);
        const before = ownMember(current ?? {}, name) ?? null;
        return [
          name,
          entry === undefined && before !== null ? before : this.#decode(entry?.[1] ?? null, shape, before),
        ] as const;
      });
      return runtime.struct(key.slice(1, -1), Object.fromEntries(members));
    }
    if (length !== undefined) {
      return runtime.array(
        length,
        () => this.#decode(null, element),
        this.#items(value ?? [], element, key).slice(0, length),
      );
    }
    if (value === null) return zero;
    if (kind === "pointer") return runtime.cell(this.#decode(value, element));
    if (kind === "slice") return runtime.typed(this.#items(value, element, key), key);
    if (key.startsWith("map[string]")) return this.#fill(current ?? runtime.typed({}, key), value, element);
    if (key.startsWith("float") && numberIn(value) !== undefined) return Number(value);
    const scalar = key === "string" && this.#format === "yaml" ? runtime.coerce(value, "string") : value;
    return matcher(key)(scalar) ? scalar : this.#mismatch(value, key);
  }

  #fill(map: unknown, value: unknown, element: number): unknown {
    for (const [name, entry] of this.#entries(value, "a map")) {
      this.#runtime.set(map, name, this.#decode(entry, element));
    }
    return map;
  }

  #items(value: unknown, element: number, key: string): unknown[] {
    return Array.isArray(value) ? value.map((item) => this.#decode(item, element)) : this.#mismatch(value, key);
  }

  #entries(value: unknown, key: string): [string, unknown][] {
    return isMap(value) ? Object.entries(value) : this.#mismatch(value, key);
  }

  #mismatch(value: unknown, key: string): never {
    throw new TemplateFault(
      `unmarshal${this.#format.toUpperCase()}: cannot unmarshal ${kindOf(value)} into ${plainTypeName(key)}`,
    );
  }
}
