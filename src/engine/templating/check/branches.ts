/** Checks loops, switches, `break` and `continue`, and emits their code. */
import { literal, type Code } from "../emit/code.ts";
import type { Case, Expression, Statement } from "../syntax/tree.ts";
import { containedType } from "./operands.ts";
import { Output } from "./output.ts";
import type { Value } from "./scope.ts";
import { ANY, INT, isBool, isNil, isNumber, isString, RUNE, typeKey, typeName, type Type } from "./types.ts";
import { CheckFault, type Steps } from "./unit.ts";

/** The emitted parts of a `range` loop that depend on the type of its subject. */
interface Iteration {
  readonly source: Code;
  /** A statement that turns the source into an array, if it is none. */
  readonly conversion: Code;
  readonly length: string;
  readonly key: Value;
  readonly value: Value & { readonly code: string };
}

export abstract class Branches extends Output {
  protected abstract list(statements: readonly Statement[]): Steps<Code[]>;
  protected abstract statement(n: Statement): Code;

  /** Checks a condition. An error in it is reported instead of thrown, so that the block is still checked. */
  protected guarded(x: Expression): Code {
    if (x.kind === "default") {
      this.host.warn(
        this.location(x.at),
        "default is not valid in a condition",
        "assign the value to a variable first",
      );
    }
    try {
      return this.condition(this.borrowed(x), x.at);
    } catch (fault) {
      if (!(fault instanceof CheckFault)) throw fault;
      this.report(fault);
      return "false";
    }
  }

  protected guardedValue(x: Expression): Value {
    try {
      return this.borrowed(x);
    } catch (fault) {
      if (!(fault instanceof CheckFault)) throw fault;
      this.report(fault);
      return { code: "null", type: ANY };
    }
  }

  protected tick(at: number, body: Code): Code {
    const { kind } = this.frame;
    let output: "flush" | "keep" | "none" = "none";
    if (kind === "main") output = "flush";
    else if (kind === "macro" || kind === "capture") output = "keep";
    return [this.site(at), { node: "tick", output, body }];
  }

  protected *inLoop<T>(label: string | undefined, loop: boolean, js: string, steps: Steps<T>): Steps<T> {
    this.jumps.push({ label, js, loop });
    try {
      return yield* steps;
    } finally {
      this.jumps.pop();
    }
  }

  protected jump(n: Statement & { kind: "jump" }): Code {
    const target = this.jumps.findLast((jump) =>
      n.label === undefined ? n.word === "break" || jump.loop : jump.label === n.label,
    );
    if (target === undefined) {
      if (n.label !== undefined) this.fail(n.at, `${n.word} label not defined: ${n.label}`);
      this.fail(n.at, n.word === "break" ? "break is not in a loop or switch" : "continue is not in a loop");
    }
    if (n.word === "continue" && !target.loop) this.fail(n.at, `invalid continue label ${n.label ?? ""}`);
    return `${n.word} ${target.js};\n`;
  }

  protected *forLoop(n: Statement & { kind: "for" }): Steps<Code> {
    const outer = this.enterScope();
    try {
      const js = this.fresh("loop");
      const before = new Set(this.scope.names.keys());
      const init = n.init === undefined ? "" : this.statement(n.init);
      const variables = [...this.scope.names.values()].filter(
        (symbol) => !before.has(symbol.name) && symbol.kind === "var",
      );
      const condition = n.condition === undefined ? undefined : this.guarded(n.condition);
      const post = n.post === undefined ? undefined : this.statement(n.post);
      const body = yield* this.inLoop(n.label, true, js, this.block(n.body));
      // Each iteration gets its own loop variables, because JavaScript copies the `let` bindings of a for header.
      const again = this.fresh("again");
      const copies = variables.map((symbol): Code => [
        `, ${symbol.js} = ${symbol.js}$0`,
        () => (symbol.appended ? `, ${symbol.js}$o = false` : ""),
      ]);
      return [
        "{\n",
        init,
        variables.map((symbol) => `const ${symbol.js}$0 = ${symbol.js};\n`),
        `${js}: for (let ${again} = false`,
        copies,
        "; ; ) {\n",
        post === undefined ? "" : [`if (${again}) {\n`, post, `} else ${again} = true;\n`],
        condition === undefined ? "" : ["if (!(", condition, ")) break;\n"],
        this.tick(n.at, body),
        body,
        "}\n}\n",
      ];
    } finally {
      this.scope = outer;
    }
  }

  protected *rangeLoop(n: Statement & { kind: "range" }): Steps<Code> {
    const subject = this.structOf(this.listed(this.guardedValue(n.subject), n.subject.at), n.subject.at);
    const { type } = subject;
    if (!isIterable(type)) {
      this.fail(
        n.subject.at,
        `cannot range over a value of type ${typeName(type)}`,
        isNumber(type) ? "range over seq(n)" : undefined,
      );
    }
    const label = this.fresh("loop");
    const list = this.fresh("a");
    const i = this.fresh("i");
    const { source, conversion, length, key, value } = this.iteration(n, subject, list, i);
    // The loop variables are not in scope in the else block.
    const otherwise = n.otherwise === undefined ? undefined : yield* this.block(n.otherwise);
    const outer = this.enterScope();
    try {
      const bind = (x: Expression | undefined, item: Value): Code => {
        if (x === undefined || !isUsed(x)) return "";
        if (!n.define) return this.store(x, item, x.at);
        if (x.kind !== "name") this.fail(x.at, "non-name on left side of :=");
        return this.bind(this.addName(x.name, item.type, x.at), this.settled(item, x.at).code);
      };
      // When output is traced to its origin, the runtime tracks the current item of each enclosing loop.
      const tracedDepth = this.host.piece === undefined ? undefined : this.fresh("depth");
      const bindings = [bind(n.key, key), bind(n.value, value)];
      const body = yield* this.inLoop(n.label, true, label, this.block(n.body));
      return [
        "{\n",
        `let ${list} = `,
        source,
        ";\n",
        conversion,
        tracedDepth === undefined ? "" : `const ${tracedDepth} = $.loops();\n`,
        `${label}: for (let ${i} = 0, ${i}$n = ${length}; ${i} < ${i}$n; ${i}++) {\n`,
        this.tick(n.at, body),
        tracedDepth === undefined ? "" : `$.turn(${tracedDepth}, ${value.code});\n`,
        bindings,
        body,
        "}\n",
        tracedDepth === undefined ? "" : `$.leave(${tracedDepth});\n`,
        otherwise === undefined ? "" : [`if (${length} === 0) {\n`, otherwise, "}\n"],
        "}\n",
      ];
    } finally {
      this.scope = outer;
    }
  }

  /** `list` and `i` name the JavaScript variables that hold the items and the position. */
  private iteration(n: Statement & { kind: "range" }, { code, type }: Value, list: string, i: string): Iteration {
    const site = this.site(n.subject.at);
    const isForIn = n.key === undefined;
    const needsPairs = (type.kind === "map" && !isForIn) || isString(type) || (type.kind === "any" && isUsed(n.key));
    if (needsPairs) {
      // `$.pairs` returns keys and values: the sorted keys of a map, or the byte offsets and runes of a string.
      const [keyType, valueType] = pairTypes(type);
      return {
        source: [site, "$.pairs(", code, ")"],
        conversion: "",
        length: `${list}.values.length`,
        key: { code: `$.keyAt(${list}, ${i})`, type: keyType },
        value: { code: `${list}.values[${i}]`, type: valueType },
      };
    }
    return {
      // As in Go, ranging over an array iterates over a copy.
      source: type.kind === "array" && isUsed(n.value) ? ["$.copy(", code, ")"] : code,
      conversion: [`if (!R_isArray(${list})) `, site, `${list} = $.${isForIn ? "iterated" : "list"}(${list});\n`],
      length: `${list}.length`,
      key: { code: i, type: INT },
      value: { code: `${list}[${i}]`, type: containedType(type) },
    };
  }

  protected *switchStatement(n: Statement & { kind: "switch" }): Steps<Code> {
    const outer = this.enterScope();
    try {
      const init = n.init === undefined ? "" : this.statement(n.init);
      const js = this.fresh("switch");
      const subject = this.fresh("t");
      const tag = n.tag === undefined ? undefined : this.settled(this.expression(n.tag), n.tag.at);
      if (n.ofType && tag!.type.kind !== "any") {
        this.fail(n.at, `cannot type switch on a value of type ${typeName(tag!.type)}`);
      }
      const last = n.cases.at(-1);
      for (const c of n.cases) {
        if (c.fallthrough && n.ofType) this.fail(c.at, "cannot fallthrough in a type switch");
        if (c.fallthrough && c === last) this.fail(c.at, "cannot fallthrough final case in switch");
      }
      const defaults = n.cases.filter((c) => c.values === undefined && c.types === undefined);
      if (defaults.length > 1) this.fail(defaults[1]!.at, "multiple defaults in switch");
      // Compute the index of the matching case first, so that JavaScript's switch can implement fallthrough.
      const choice: Code[] = [];
      const bodies: Code[] = [];
      for (const [index, c] of n.cases.entries()) {
        const test = this.caseTest(c, n.ofType, tag, subject);
        if (test !== undefined) choice.push(test, ` ? ${index} : `);
        const body = yield* this.inLoop(n.label, false, js, this.caseBody(c, n, tag, subject));
        bodies.push(`case ${index}: {\n`, body, c.fallthrough ? "}\n" : `break ${js};\n}\n`);
      }
      const otherwise = defaults.length === 0 ? -1 : n.cases.indexOf(defaults[0]!);
      return [
        "{\n",
        init,
        tag === undefined ? "" : [`const ${subject} = `, tag.code, ";\n"],
        `${js}: switch (`,
        choice,
        `${otherwise}) {\n`,
        bodies,
        "}\n}\n",
      ];
    } finally {
      this.scope = outer;
    }
  }

  protected caseTest(c: Case, ofType: boolean, tag: Value | undefined, subject: string): Code | undefined {
    if (ofType && c.types !== undefined) {
      const tests = c.types.map((type) =>
        type.kind === "named" && type.name === "nil"
          ? `${subject} === null`
          : `$.is(${subject}, ${literal(typeKey(this.type(type)))})`,
      );
      return `(${tests.join(" || ")})`;
    }
    if (c.values === undefined) return undefined;
    const tests = c.values.map((x): Code => {
      const value = this.guardedValue(x);
      if (tag === undefined) return this.condition(value, x.at);
      return this.comparison("==", { code: subject, type: tag.type }, value, x.at).code;
    });
    return ["(", tests.flatMap((test, i) => (i === 0 ? [test] : [" || ", test])), ")"];
  }

  protected *caseBody(
    c: Case,
    n: Statement & { kind: "switch" },
    tag: Value | undefined,
    subject: string,
  ): Steps<Code> {
    if (n.binding === undefined || tag === undefined) return yield* this.block(c.body);
    const outer = this.enterScope();
    try {
      const only =
        c.types?.length === 1 && !(c.types[0]!.kind === "named" && c.types[0]!.name === "nil")
          ? this.type(c.types[0]!)
          : ANY;
      const value: Code = `$.narrow(${subject}, ${literal(typeKey(only))})`;
      const bound = this.bind(this.addName(n.binding, only, n.at), value);
      return [bound, yield* this.list(c.body)];
    } finally {
      this.scope = outer;
    }
  }
}

/** The types of what `$.pairs` returns for a value of this type. */
function pairTypes(type: Type): [key: Type, value: Type] {
  if (type.kind === "map") return [type.key, type.element];
  if (isString(type)) return [INT, RUNE];
  return [ANY, ANY];
}

function isIterable(type: Type): boolean {
  if (isNumber(type) || isBool(type) || isNil(type)) return false;
  return !["func", "host", "struct", "object", "void"].includes(type.kind);
}

/** Whether a loop variable is present and not `_`. */
const isUsed = (x: Expression | undefined): boolean => x !== undefined && !(x.kind === "name" && x.name === "_");
