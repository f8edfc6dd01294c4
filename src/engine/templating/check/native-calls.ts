/**
 * Checks calls of native functions (the built-in template functions, written in TypeScript in functions/), and inlines
 * the most frequent ones. In emitted code, `F_name` is such a function, `$` the runtime and `$r` a scratch variable.
 */
import { type Call, returnsError } from "./arguments.ts";
import { commas, literal, type Code } from "../emit/code.ts";
import type { Expression } from "../syntax/tree.ts";
import { CheckFault } from "./unit.ts";
import { eraseRecords } from "./records.ts";
import { type Value } from "./scope.ts";
import { ANY, ERROR, STRING, typeName, type Type, typeKey, isBool } from "./types.ts";
import { rootName, visitNodes } from "../syntax/names.ts";
import { describeShape } from "../functions/codecs/unmarshal.ts";
import { IN_PLACE_SUFFIX } from "../functions/define.ts";
import { Dig } from "./dig.ts";

/**
 * Conversion functions whose argument usually has the right type already. Each entry emits a test for that, which also
 * stores the argument in `$r`. The test is inlined because V8 does not inline every call in a large function.
 */
const ALREADY_CONVERTED_TESTS = new Map<string, (argument: Code) => Code>([
  ["toSlice", (argument) => ["R_isArray($r = ", argument, ")"]],
  ["tostring", (argument) => ["typeof ($r = ", argument, ') === "string"']],
  // Only 32-bit integers take the fast path.
  ["toint", (argument) => ["typeof ($r = ", argument, ') === "number" && ($r | 0) === $r']],
]);

export abstract class NativeCalls extends Dig {
  /** `wanted` is the number of values that the context expects (0 for a statement), and `hint` their type. */
  protected nativeCall(name: string, x: Call, wanted: number, hint: Type | undefined): Value {
    const { fn, type } = this.host.natives.get(name)!;
    if (fn.clock === true && this.kind === "component") this.rejectInIncrementalSnippet(name, x.at);
    const special = this.specialForm(name, x);
    if (special !== undefined) return special;

    const isInlined = !x.spread && (name === "dig" || ALREADY_CONVERTED_TESTS.has(name));
    const { args, types } = this.nativeArguments(name, x, { isInlined });
    // As a statement, such a function modifies its argument instead of returning a copy.
    if (fn.runInPlace !== undefined && (wanted === 0 || setsPathInVariable(name, x, hint))) {
      this.natives.add(name + IN_PLACE_SUFFIX);
      return { code: [this.site(x.at), `F_${name}${IN_PLACE_SUFFIX}($, `, commas(args), ")"], type: ANY };
    }
    if (wanted === 0 && fn.effect !== true) this.notUsed(name, x.at);
    if (!isInlined) return this.ordinaryCall(name, x, wanted, args, types);

    const emit = (): Code => (name === "dig" ? this.digDynamic(x, args) : this.inlineConversion(name, args[0]!, x.at));
    return this.outcome(type.results, wanted, emit, emit, x.at, name);
  }

  private rejectInIncrementalSnippet(name: string, at: number): never {
    const hint = /rand/i.test(name)
      ? "its output is cached, so it cannot depend on randomness"
      : "its output is cached; use timeHasPassed(timestamp), which runs it again at that time";
    this.fail(at, `${name} is not available in an incremental snippet`, hint);
  }

  /** Emits the calls that have code of their own for certain forms of arguments. Returns undefined for all others. */
  private specialForm(name: string, x: Call): Value | undefined {
    switch (name) {
      case "dig":
        return this.digLiteralKeys(x);
      case "fallback":
      case "coalesce":
        return this.inlineFallback(name, x);
      case "on_own_lines":
        return this.snippetsOnOwnLines(x);
      case "join_tokens":
        return this.joinTokensOfSnippets(x);
      default:
        return undefined;
    }
  }

  /** Emits `a ?? b`. That can skip `b`, so `b` must have no side effects. */
  private inlineFallback(name: string, x: Call): Value | undefined {
    if (x.args.length !== 2 || x.spread || !isPure(x.args[1]!)) return undefined;
    const { args } = this.nativeArguments(name, x, { isInlined: true });
    return { code: ["(", args[0]!, " ?? ", args[1]!, ")"], type: ANY };
  }

  /** Emits `on_own_lines(render …)`, which needs the output of each snippet separately. */
  private snippetsOnOwnLines({ args, at }: Call): Value | undefined {
    const [text] = args;
    if (args.length !== 1 || text?.kind !== "render") return undefined;
    return { code: [this.site(at), "$.ownLines([", commas(this.renderedParts(text)), "])"], type: STRING };
  }

  /** Emits `join_tokens` for each snippet of a render, if the render and the other arguments are constant. */
  private joinTokensOfSnippets({ args: [text, ...others], spread }: Call): Value | undefined {
    if (text?.kind !== "render" || text.path === undefined || others.length !== 2 || spread) return undefined;
    const constants = others.map((arg) => this.expression(arg).constant);
    if (!constants.every((constant) => typeof constant === "string")) return undefined;
    this.natives.add("join_tokens");
    const rest = constants.map((constant) => `, ${literal(constant)}`);
    const call = (code: Code): Code => ["F_join_tokens($, ", this.inspected({ code, type: STRING }).code, rest, ")"];
    return { code: this.renderedThrough(text, text.path, call), type: STRING };
  }

  /** Calls a conversion function only if its argument has another type than its result. */
  private inlineConversion(name: string, argument: Code, at: number): Code {
    this.natives.add(name);
    const isAlreadyConverted = ALREADY_CONVERTED_TESTS.get(name)!(argument);
    return ["(", isAlreadyConverted, " ? $r : ", this.site(at), `F_${name}($, $.plain($r)))`];
  }

  private ordinaryCall(name: string, x: Call, wanted: number, args: Code[], argumentTypes: Type[]): Value {
    const { fn, type: declared } = this.host.natives.get(name)!;
    const capturesError = fn.optionalError === true && wanted === 2;
    const type = capturesError ? { ...declared, results: [...declared.results, ERROR] } : declared;
    this.natives.add(name);
    const results =
      fn.resultType === undefined || x.spread ? type.results : [fn.resultType(argumentTypes), ...type.results.slice(1)];
    const argumentList = commas(["$", ...args]);
    const call: Code = [this.site(x.at), `F_${name}(`, argumentList, ")"];
    // A native function throws its error. These runtime helpers catch it, and use the zero value as the result.
    const callThrough = (helper: "piped" | "attempt"): Code => [
      this.site(x.at),
      `$.${helper}(F_${name}, [`,
      argumentList,
      "], ",
      this.zero(results[0]!),
      ")",
    ];
    const emitFirstResult = (): Code => {
      if (returnsError(type)) return x.piped ? callThrough("piped") : call;
      if (results.length > 1) return [call, "[0]"];
      // A JavaScript array has no element type, so record it for type assertions.
      const returnsStrings = type.results.some((result) => typeKey(result) === "[]string");
      return returnsStrings ? this.tagged(call, results[0]!).code : call;
    };
    const emitAllResults = (): Code => (returnsError(type) ? callThrough("attempt") : call);
    return this.outcome(results, wanted, emitFirstResult, emitAllResults, x.at, name);
  }

  /** Emits the arguments, and returns their types before the conversion to the parameter types. */
  private nativeArguments(
    name: string,
    x: Call,
    { isInlined }: { isInlined: boolean },
  ): { args: Code[]; types: Type[] } {
    const { fn, type } = this.host.natives.get(name)!;
    const needsPlainValue = ({ kind }: Type): boolean => {
      if (kind === "slice" || kind === "map") return true;
      // A formatting function must tell 1.0 from 1, so floats stay boxed.
      if (fn.formats === true) return kind === "pointer";
      // Inlined code unboxes a value itself where it has to.
      return !isInlined;
    };
    const types: Type[] = [];
    const { passesOn = [] } = fn;
    const args = this.eachArgument(name, type, x, passesOn, (arg, to, position) => {
      const isFirst = position === 0;
      if (fn.decodes === true && !isFirst) return this.decodeTarget(arg);
      // In `filter(list, x => …)`, x has the type of the list's elements.
      const element = types[0]?.kind === "slice" ? types[0].element : ANY;
      const value =
        arg.kind === "lambda" && element.kind !== "any"
          ? this.elementLambda(arg, element)
          : this.received(this.listed(this.expression(arg, to), arg.at), position, passesOn);
      types.push(value.type);
      if (fn.testsNil === true && isFirst && value.nullable !== undefined) return value.nullable;
      return this.argument(name, value, to, arg.at, needsPlainValue(value.type));
    });
    return { args, types };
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
}

/** jsonpathSet on a variable modifies it and returns a success flag, unless the context expects another type. */
function setsPathInVariable(name: string, x: Call, hint: Type | undefined): boolean {
  if (name !== "jsonpathSet" || x.piped) return false;
  return rootName(x.args[0]) !== undefined && (hint === undefined || isBool(hint));
}

/** Whether evaluating the expression has no side effects and cannot fail. */
function isPure(x: Expression): boolean {
  if (x.kind === "paren") return isPure(x.x);
  if (x.kind === "composite") {
    return x.elements.every(({ key, value }) => (key === undefined || isPure(key)) && isPure(value));
  }
  return x.kind === "string" || x.kind === "int" || x.kind === "float" || x.kind === "rune" || x.kind === "name";
}
