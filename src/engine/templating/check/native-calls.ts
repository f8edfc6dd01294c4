/**
 * Checks calls of native functions (the built-in template functions, written in TypeScript in functions/), and inlines
 * the most frequent ones.
 */
import { Arguments, type Call } from "./arguments.ts";
import { commas, literal, type Code } from "../emit/code.ts";
import { unsafeNames } from "../runtime/guards.ts";
import type { Expression } from "../syntax/tree.ts";
import { CheckFault } from "./unit.ts";
import { eraseRecords } from "./records.ts";
import { type Value } from "./scope.ts";
import {
  ANY,
  isString,
  STRING,
  typeName,
  type ObjectField,
  type ObjectType,
  type Type,
  typeKey,
  isBool,
} from "./types.ts";
import { rootName, visitNodes } from "../syntax/names.ts";
import { describeShape } from "../functions/codecs/unmarshal.ts";
import { IN_PLACE_SUFFIX } from "../functions/define.ts";

/** Whether evaluating the expression has no side effects and cannot fail. */
function isPure(x: Expression): boolean {
  if (x.kind === "paren") return isPure(x.x);
  if (x.kind === "composite") {
    return x.elements.every(({ key, value }) => (key === undefined || isPure(key)) && isPure(value));
  }
  return x.kind === "string" || x.kind === "int" || x.kind === "float" || x.kind === "rune" || x.kind === "name";
}

const IS_LIST = "R_isArray($r = ";
/** Functions with an inlined fast path. The value starts the JavaScript test that the argument needs no conversion. */
const IN_PLACE: ReadonlyMap<string, string> = new Map([
  ["dig", ""],
  ["toSlice", IS_LIST],
  ["tostring", "typeof ($r = "],
  ["toint", "typeof ($r = "],
]);
/** The end of each test that `IN_PLACE` starts. */
const TESTS: Readonly<Record<string, string>> = {
  toSlice: ")",
  tostring: ') === "string"',
  // Only 32-bit integers take the fast path.
  toint: ') === "number" && ($r | 0) === $r',
};

/** Whether emitted code can read the key as a plain JavaScript property. */
const plainKey = (key: string): boolean => !unsafeNames.has(key) && !/^\d/.test(key);

export abstract class NativeCalls extends Arguments {
  /** Inlines `dig` on a resource with a schema. An empty optional string or object counts as absent. */
  private digTyped(object: Value, type: ObjectType, keys: readonly string[]): Value {
    let { code } = object;
    let at: Type = type;
    let optional = false;
    for (const key of keys) {
      const field: ObjectField | undefined = at.kind === "object" ? this.host.lookup.field(at, key) : undefined;
      const name = field?.json ?? key;
      code = plainKey(name) ? [code, `?.[${literal(name)}]`] : ["R_dug($, ", code, `, ${literal(name)})`];
      optional = field?.optional ?? false;
      at = field?.type ?? (at.kind === "map" ? at.element : ANY);
    }
    const zeroable = optional && (isString(at) || at.kind === "object");
    return { code: zeroable ? ["$.nonZero(", code, ")"] : ["(", code, " ?? null)"], type: ANY };
  }

  /** Inlines `dig` as optional chaining. Only computed keys and prototype member names need a helper call. */
  private inlineDig(x: Call, args: readonly Code[]): Code {
    const [, first] = x.args;
    let code: Code = first?.kind === "string" && plainKey(first.text) ? args[0]! : ["$.plain(", args[0]!, ")"];
    x.args.slice(1).forEach((arg, i) => {
      code =
        arg.kind === "string" && plainKey(arg.text)
          ? [code, `?.[${literal(arg.text)}]`]
          : [this.site(x.at), "R_dug($, ", code, ", ", args[i + 1]!, ")"];
    });
    return ["(", code, " ?? null)"];
  }

  /** A lambda over the elements of a typed list. Its result type is inferred. */
  private elementLambda(x: Expression & { kind: "lambda" }, element: Type): Value {
    try {
      return this.inScope(() => {
        const { js } = this.addName(x.param, element, x.at);
        const { code, type } = this.settled(this.expression(x.body), x.at);
        return {
          code: { node: "lambda", params: `${js} = null`, body: ["return ", code, ";\n"] },
          type: { kind: "func", params: [element], variadic: false, results: [type] },
        };
      });
    } catch (fault) {
      // The body failed to check against the element type, so check it again with an untyped parameter. Skip that if it
      // uses Go-style (capitalized) field names, because those would silently be nil on an untyped value, or
      // if the elements are records.
      let needsTypes = eraseRecords(element) !== element;
      visitNodes(x.body, (node) => {
        needsTypes ||= node.kind === "selector" && /^\p{Lu}/u.test(node.name);
      });
      if (!(fault instanceof CheckFault) || needsTypes) throw fault;
      return this.expression(x);
    }
  }

  /**
   * Emits the target argument of unmarshalJSON or unmarshalYAML, followed by a description of its type. Elsewhere `&m`
   * is just `m` for a map; here it is a real pointer.
   */
  private decodeTarget(x: Expression): Code {
    const operand = x.kind === "unary" && x.op === "&" ? x.x : undefined;
    const symbol = operand?.kind === "name" ? this.scope.lookup(operand.name) : undefined;
    const { code, type } =
      symbol?.kind === "var" && symbol.lazy === undefined ? this.variablePointer(operand!, symbol) : this.expression(x);
    if (type.kind !== "pointer" && type.kind !== "map" && type.kind !== "any") {
      this.fail(x.at, `cannot unmarshal into ${typeName(type)}`, "pass a pointer: &target");
    }
    return [code, `, ${JSON.stringify(describeShape(type.kind === "pointer" ? type.element : type))}`];
  }

  private nativeArguments(name: string, x: Call, plain: boolean): { args: Code[]; types: Type[] } {
    const { fn, type } = this.host.natives.get(name)!;
    const types: Type[] = [];
    const args = this.eachArgument(name, type, x, (arg, to) => {
      const [first] = types;
      if (fn.decodes === true && first !== undefined) return this.decodeTarget(arg);
      const element = first?.kind === "slice" ? first.element : ANY;
      const value =
        arg.kind === "lambda" && element.kind !== "any"
          ? this.elementLambda(arg, element)
          : this.listed(this.expression(arg, to), arg.at);
      types.push(value.type);
      if (fn.testsNil === true && first === undefined && value.nullable !== undefined) return value.nullable;
      const { kind } = value.type;
      const unboxed = kind === "slice" || kind === "map" || (fn.formats === true ? kind === "pointer" : plain);
      return this.argument(name, value, to, arg.at, unboxed);
    });
    return { args, types };
  }

  /** Emits `join_tokens` for each snippet of a render, if the render and the other arguments are constant. */
  private joinTokensOfSnippets({ args: [text, ...others], spread }: Call): Code | undefined {
    if (text?.kind !== "render" || text.path === undefined || others.length !== 2 || spread) return undefined;
    const constants = others.map((arg) => this.expression(arg).constant);
    if (!constants.every((constant) => typeof constant === "string")) return undefined;
    this.natives.add("join_tokens");
    const rest = constants.map((constant) => `, ${literal(constant)}`);
    return this.renderedThrough(text, text.path, (output) => ["F_join_tokens($, ", output, rest, ")"]);
  }

  protected nativeCall(name: string, x: Call, wanted: number, hint: Type | undefined): Value {
    const { fn, type } = this.host.natives.get(name)!;
    if (name === "dig" && !x.spread && x.args.length > 1) {
      const keys = x.args.slice(1).map((arg) => (arg.kind === "string" ? arg.text : undefined));
      if (keys.every((key) => key !== undefined)) {
        const object = this.borrowed(x.args[0]!);
        if (object.type.kind === "host") {
          this.fail(x.at, `cannot use ${typeName(object.type)} as a plain value in argument to dig`);
        }
        if (object.type.kind === "object") return this.digTyped(object, object.type, keys);
        if (object.type.kind !== "pointer" && keys.every(plainKey)) {
          return {
            code: ["(", object.code, keys.map((key) => `?.[${literal(key)}]`).join(""), " ?? null)"],
            type: ANY,
          };
        }
      }
    }
    if (fn.clock === true && this.kind === "component") {
      this.fail(
        x.at,
        `${name} is not available in an incremental snippet`,
        /rand/i.test(name)
          ? "its output is cached, so it cannot depend on randomness"
          : "its output is cached; use timeHasPassed(timestamp), which runs it again at that time",
      );
    }
    // `??` skips its right operand, so inline fallback() only if that operand has no side effects.
    const passes =
      (name === "fallback" || name === "coalesce") && x.args.length === 2 && !x.spread && isPure(x.args[1]!);
    const [only] = x.args;
    if (name === "on_own_lines" && x.args.length === 1 && only!.kind === "render") {
      return { code: [this.site(x.at), "$.ownLines([", commas(this.renderedParts(only)), "])"], type: STRING };
    }
    const located = name === "join_tokens" ? this.joinTokensOfSnippets(x) : undefined;
    if (located !== undefined) return { code: located, type: STRING };
    const { args, types } = this.nativeArguments(name, x, !passes && (x.spread || !IN_PLACE.has(name)));
    // jsonpathSet on a variable modifies it and returns a success flag, unless the context expects another type.
    const setsVariable =
      name === "jsonpathSet" && !x.piped && rootName(only) !== undefined && (hint === undefined || isBool(hint));
    if (fn.runInPlace !== undefined && (wanted === 0 || setsVariable)) {
      this.natives.add(name + IN_PLACE_SUFFIX);
      return { code: [this.site(x.at), `F_${name}${IN_PLACE_SUFFIX}($, `, commas(args), ")"], type: ANY };
    }
    if (passes) return { code: ["(", args[0]!, " ?? ", args[1]!, ")"], type: ANY };
    if (wanted === 0 && fn.effect !== true) this.notUsed(name, x.at);
    const withError = type.results.length === 2 && type.results[1]!.kind === "error";
    const inner = args.length === 0 ? [] : [", ", commas(args)];
    if (name === "dig" && !x.spread) {
      return this.outcome(
        type.results,
        wanted,
        () => this.inlineDig(x, args),
        () => "",
        x.at,
        name,
      );
    }
    this.natives.add(name);
    const known = IN_PLACE.get(name);
    if (known !== undefined && !x.spread) {
      // Inline the test for the common case, because V8 does not inline every call in a large function.
      const site = this.site(x.at);
      return this.outcome(
        type.results,
        wanted,
        () => ["(", known, args[0]!, TESTS[name]!, " ? $r : ", site, `F_${name}($, $.plain($r)))`],
        () => "",
        x.at,
        name,
      );
    }
    const results =
      fn.resultType === undefined || x.spread ? type.results : [fn.resultType(types), ...type.results.slice(1)];
    const guarded = (helper: string): Code => [
      this.site(x.at),
      `$.${helper}(F_${name}, [$`,
      inner,
      "], ",
      this.zero(results[0]!),
      ")",
    ];
    const call: Code = [this.site(x.at), `F_${name}($`, inner, ")"];
    const single = (): Code => {
      if (withError) return x.piped ? guarded("piped") : call;
      if (results.length > 1) return [call, "[0]"];
      return type.results.some((result) => typeKey(result) === "[]string") ? this.tagged(call, results[0]!).code : call;
    };
    return this.outcome(results, wanted, single, () => (withError ? guarded("attempt") : call), x.at, name);
  }
}
