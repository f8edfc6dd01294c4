/**
 * Emits the statements that write output: `show`, `render`, and snippets inlined with `inherit_context`.
 *
 * Provenance is the optional record of which template line wrote each piece of output.
 */
import { literal, type Code } from "../emit/code.ts";
import type { Expression, RenderExpression, Statement } from "../syntax/tree.ts";
import { constantText } from "./constants.ts";
import { Assignments } from "./assignments.ts";
import { finish, type Steps } from "./unit.ts";
import { defaultType, isBool, isFloat, isInteger, isString, typeName, type Type } from "./types.ts";
import { assignedNames } from "../syntax/names.ts";

export interface Jump {
  readonly label: string | undefined;
  readonly js: string;
  readonly loop: boolean;
}

export abstract class Output extends Assignments {
  /** The enclosing loops and switches, outermost first. */
  protected jumps: Jump[] = [];
  private readonly inlining: string[] = [];

  protected abstract block(statements: readonly Statement[]): Steps<Code[]>;

  /**
   * Code that records the provenance of the text that a macro or a `captured` block returns. Empty without provenance.
   */
  protected get recordOrigins(): string {
    return this.host.piece === undefined ? "" : "$.told(o, q); ";
  }

  /** Emits code that appends a string expression to the output. */
  protected piece(code: Code, at: number): Code {
    const { kind } = this.frame;
    const number =
      kind === "main" || kind === "macro" || kind === "capture" ? this.host.piece?.(this.location(at)) : undefined;
    if (number === undefined) return ["o += ", code, ";\n"];
    if (kind === "main") return [`o += $.made(${number}, `, code, ");\n"];
    return ["o += $m = ", code, `;\nq += $.made(${number}, $m);\n`];
  }

  /** Emits code that writes literal template text. */
  protected literalText(text: string, at: number): Code {
    if (this.host.piece === undefined) return this.piece(literal(text), at);
    // Provenance needs a location for each line. Search for the text, because leading whitespace may have been trimmed.
    let from = Math.max(at, this.source.text.indexOf(text, at));
    return text.split(/(?<=\n)/).map((line) => {
      const code = this.piece(literal(line), from + ((line.length - line.trimStart().length) % (line.length || 1)));
      from += line.length;
      return code;
    });
  }

  protected *show(x: Expression): Steps<Code> {
    if (x.kind === "render") return yield* this.showRender(x);
    if (x.kind === "default" && x.x.kind === "render") {
      const path = this.renderPath(x.x);
      if (typeof path === "string") {
        const names = this.rendered(x.x, path);
        return names === undefined || (x.x.glob && names.length === 0)
          ? yield* this.show(x.otherwise)
          : yield* this.showRender(x.x);
      }
    }
    return this.showValue(x);
  }

  private showValue(x: Expression): Code {
    return this.piece(this.shownText(x), x.at);
  }

  protected override shownText(x: Expression): Code {
    const value = this.expression(x);
    const { type } = value;
    if (isString(type) || isInteger(type) || isBool(type)) {
      const { constant } = value;
      if (typeof constant === "bigint") this.fitConstant(constant, defaultType(type), x.at);
      const isShownAsIs = isString(type) || this.host.piece === undefined;
      const text = isShownAsIs ? value.code : ["$.show(", value.code, ")"];
      return constant === undefined ? text : literal(constantText(constant));
    }
    if (
      type.kind === "slice" ||
      type.kind === "map" ||
      type.kind === "func" ||
      this.host.lookup.isBound(type) ||
      type.kind === "array" ||
      type.kind === "struct" ||
      type.kind === "object" ||
      type.kind === "pointer" ||
      type.kind === "void" ||
      (type.kind === "untyped" && type.name === "nil")
    ) {
      this.fail(x.at, `cannot show value of type ${typeName(type)}`, showHint(type));
    }
    const code = isFloat(type) ? this.convert(value, defaultType(type), x.at, "show") : value.code;
    // `R_show` returns strings, the common case, without calling the runtime.
    return [this.site(x.at), "R_show($, ", code, ")"];
  }

  protected *showRender(x: RenderExpression): Steps<Code> {
    const path = this.renderPath(x);
    if (typeof path !== "string") {
      const args = this.named(x, path);
      const call = (name: string): Code => ({ node: "delegate", code: [this.site(x.at), `$.${name}(`, args, ")"] });
      if (this.frame.kind === "main") return ["o = $.flush(o);\n", call("showNamed"), ";\n"];
      return this.piece(call("renderNamed"), x.at);
    }
    const names = this.rendered(x, path) ?? this.missingTemplate("render", path, x.pathAt);
    const codes: Code[] = [];
    for (const name of names) {
      codes.push(this.inheritsContext(name, x) ? yield* this.inline(name, x) : this.showSnippet(name, x));
    }
    return codes;
  }

  private showSnippet(name: string, x: RenderExpression): Code {
    if (this.host.lookup.ask("incremental", name)) {
      this.rejectMountInComponent(x);
      this.mounts.add(name);
      const { kind } = this.frame;
      if (kind === "main") return ["o = $.flush(o);\n", this.site(x.at), `$.mount(${literal(name)});\n`];
      return this.piece([this.site(x.at), `$.incremental(${literal(name)})`], x.at);
    }
    const key = this.host.requireUnit(name, this.location(x.at));
    this.includes.add(key);
    if (this.frame.kind === "main") {
      return ["o = $.flush(o);\n", { node: "delegate", code: [this.site(x.at), `$.include(${literal(key)})`] }, ";\n"];
    }
    return this.piece({ node: "delegate", code: [this.site(x.at), `$.renderText(${literal(key)})`] }, x.at);
  }

  /** Compiles an `inherit_context` snippet in the caller's scope. Names that it declares stay local to it. */
  protected *inline(name: string, x: RenderExpression): Steps<Code> {
    const source = this.host.lookup.source(name)!;
    if (this.inlining.includes(name)) this.fail(x.pathAt, `render cycle: ${[...this.inlining, name].join(" → ")}`);
    if (this.host.lookup.ask("incremental", name)) {
      this.fail(x.pathAt, `incremental snippet ${JSON.stringify(name)} cannot inherit a context`);
    }
    const outer = [this.source, this.from, this.inlineEnd, this.jumps, this.enterScope()] as const;
    const from = this.location(x.at);
    const end = this.fresh("end");
    this.inlining.push(name);
    try {
      this.source = source;
      this.from = from;
      this.inlineEnd = end;
      // The snippet cannot break out of the caller's loops.
      this.jumps = [];
      const tree = yield* this.host.tree(source);
      // The snippet gets copies of the caller's variables. Only those that it assigns need one. A list that it only
      // appends to stays shared, so that snippets can add HAProxy options to the caller's list.
      const copies = [...assignedNames(tree)].map((assigned) => {
        const symbol = this.scope.lookup(assigned);
        if (symbol?.kind !== "var" || symbol.imported === true) return "";
        // The snippet's imports come later, and decide whether it sees a record.
        const value = { ...this.variable(symbol, true), type: symbol.type };
        return this.bindValue(assigned, this.settled(value, 0), 0);
      });
      for (const copy of this.scope.names.values()) this.inheritedCopies.add(copy);
      return [`${end}: {\n`, this.covered, copies, yield* this.block(tree), "}\n"];
    } finally {
      [this.source, this.from, this.inlineEnd, this.jumps, this.scope] = outer;
      this.inlining.pop();
    }
  }

  protected inlineText(name: string, x: RenderExpression): Code {
    return finish(this.captured(this.inline(name, x)));
  }

  /** Wraps statements in an expression that evaluates to their output. */
  protected *captured(steps: Steps<Code>): Steps<Code> {
    const outer = [this.frame, this.jumps, this.inlineEnd] as const;
    this.frame = { kind: "capture", results: [] };
    this.jumps = [];
    this.inlineEnd = undefined;
    try {
      const marked = this.host.piece === undefined ? "" : 'let q = "", $m;\n';
      const body = ['let o = "", o$n = 16384;\n', marked, yield* steps, this.recordOrigins, "return $.charged(o);\n"];
      return { node: "capture", body };
    } finally {
      [this.frame, this.jumps, this.inlineEnd] = outer;
    }
  }
}

/** What to write instead, for a type that cannot be shown. */
function showHint({ kind }: Type): string | undefined {
  if (kind === "slice" || kind === "array") return "use join() or a for loop";
  if (kind === "map" || kind === "struct" || kind === "object") return "use toJSON() or show its members";
  if (kind === "func") return "call it with ()";
  return undefined;
}
