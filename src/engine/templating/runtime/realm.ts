/**
 * The VM context in which emitted code runs. It has no globals, frozen built-ins and no code generation from strings.
 */
import vm from "node:vm";
import { MAX_LIST } from "./limits.ts";

/**
 * Fast paths that are compiled inside the VM context, because V8 does not inline calls across contexts. They handle the
 * common cases and call the runtime `$` for the rest. Keep them short, so that V8 inlines every call.
 */
const TOOLS = `((HostMap, HostObject) => {
  const { isArray } = Array;
  const { hasOwn } = Object;
  const OwnObject = Object;
  return {
    isArray,
    show: ($, v) => (typeof v === "string" ? v : $.show(v)),
    string: ($, v) => (typeof v === "string" ? v : v === null ? "" : $.coerce(v, "string")),
    int: ($, v) => (typeof v === "number" && (v | 0) === v ? v : $.coerce(v, "int")),
    float: ($, v) => (typeof v === "number" ? v : $.coerce(v, "float")),
    bool: ($, v) => (typeof v === "boolean" ? v : $.coerce(v, "bool")),
    grown: ($, text, shorter) => (text.length > 1024 ? $.grown(text, shorter) : text),
    charged: ($, text) => (text.length > 1024 ? $.charged(text) : text),
    plain: ($, v) => (typeof v === "object" ? $.plain(v) : v),
    dug: ($, map, key) => {
      if (typeof map !== "object" || map === null || isArray(map)) return null;
      if (map instanceof HostMap || typeof key !== "string" || key === "__proto__") return $.dug(map, key);
      const value = map[key];
      return value === undefined || !hasOwn(map, key) ? null : value;
    },
    // A lookup found nothing. That needs no check if the value is nil or a plain object.
    missing: ($, map, key, zero) => {
      if (map === null) return zero;
      const type = map?.constructor;
      return type === OwnObject || type === HostObject ? zero : $.get(map, key, zero);
    },
    // An empty map for keys such as hosts. After a deletion, V8 no longer creates a hidden class for each new key.
    dictionary: () => {
      const map = { a: null, b: null };
      delete map.a;
      delete map.b;
      return map;
    },
    push: ($, list, item) => {
      if (list.push(item) > ${MAX_LIST}) $.bounded(list.length);
    },
    plus: ($, a, b) => {
      if (typeof a === "number" && typeof b === "number") {
        const sum = a + b;
        if (sum <= 9007199254740991 && sum >= -9007199254740991) return sum;
      }
      return $.plus(a, b);
    },
    minus: ($, a, b) => {
      if (typeof a === "number" && typeof b === "number") {
        const difference = a - b;
        if (difference <= 9007199254740991 && difference >= -9007199254740991) return difference;
      }
      return $.minus(a, b);
    },
    at: ($, list, i) =>
      isArray(list) && typeof i === "number" && i >= 0 && i < list.length && i % 1 === 0 ? list[i] : $.at(list, i),
    equal: ($, a, b) => (typeof a !== "object" && typeof a === typeof b ? a === b : $.equal(a, b)),
    truthy: ($, v) => (typeof v === "boolean" ? v : typeof v === "string" ? v !== "" : $.truthy(v)),
  };
})`;

interface Realm {
  readonly context: vm.Context;
  readonly tools: Readonly<Record<string, unknown>>;
}

let shared: Realm | undefined;

function bareRealm(): Realm {
  const context = vm.createContext(Object.create(null) as object, { codeGeneration: { strings: false, wasm: false } });
  const tools = (
    vm.runInContext(TOOLS, context, { filename: "haptic-tools" }) as (...types: unknown[]) => Record<string, unknown>
  )(Map, Object);
  // Freeze the built-ins, then delete the globals. Only NaN, Infinity and undefined remain.
  vm.runInContext(
    `(() => {
      const protoOf = Object.getPrototypeOf, generator = protoOf(function* () {}), global = globalThis;
      const all = [Object, Object.prototype, Array, Array.prototype, Function, Function.prototype, String.prototype, Number.prototype,
        Boolean.prototype, BigInt.prototype, Symbol.prototype, RegExp.prototype, Map.prototype, Set.prototype, Promise.prototype,
        Error, Error.prototype, TypeError.prototype, RangeError.prototype, generator, generator.prototype, protoOf(generator.prototype),
        protoOf(protoOf(generator.prototype)), protoOf(async () => {}), protoOf(async function* () {}), protoOf([][Symbol.iterator]())];
      for (const object of all) Object.freeze(object);
      const { defineProperty, getOwnPropertyNames } = Object;
      for (const name of getOwnPropertyNames(global)) try { delete global[name]; } catch {}
      // The gc function of --expose-gc cannot be deleted, so set it to undefined.
      for (const name of getOwnPropertyNames(global))
        if (name !== "NaN" && name !== "Infinity" && global[name] !== undefined) defineProperty(global, name, { value: undefined, writable: false });
    })()`,
    context,
  );
  return { context, tools };
}

/** Runs a unit's JavaScript, with the template functions as `F` and the number of its first piece of output as `$P`. */
export type UnitFactory = (natives: unknown, firstPiece: number) => unknown;

/**
 * Compiles a template's emitted JavaScript in the VM context. In it, `R_*` are the helpers of `TOOLS`. This is the only
 * function that turns templates into executable code.
 */
export function compileInRealm(text: string, filename: string): UnitFactory {
  shared ??= bareRealm();
  const { tools, context } = shared;
  const names = Object.keys(tools).map((name) => `R_${name}`);
  const unit = vm.compileFunction(text, ["F", "$P", ...names], { filename, parsingContext: context });
  return (natives, firstPiece) => unit(natives, firstPiece, ...Object.values(tools)) as unknown;
}
