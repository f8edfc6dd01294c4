/** Checks `render`, `render_glob` and `default` when they are used as expressions. */
import { literal, site, type Code } from "../emit/code.ts";
import { nearestName } from "../../../common/spelling.ts";
import { findPrintedText } from "../syntax/printed-text.ts";
import type { Expression, RenderExpression } from "../syntax/tree.ts";
import { Expressions } from "./expressions.ts";
import type { Value } from "./scope.ts";
import { isString, STRING, typeName } from "./types.ts";
import { finish } from "./unit.ts";

export abstract class Rendering extends Expressions {
  /** Emits the output of an `inherit_context` snippet as a string. */
  protected abstract inlineText(name: string, x: RenderExpression): Code;

  protected defaulted(x: Expression & { kind: "default" }): Value {
    const { x: left } = x;
    if (left.kind === "render") {
      const path = this.renderPath(left);
      if (typeof path !== "string") return this.namedOrDefault(left, path, x.otherwise);
      const names = this.rendered(left, path);
      return names === undefined || (left.glob && names.length === 0)
        ? this.expression(x.otherwise)
        : this.expression(left);
    }
    const name = left.kind === "call" ? left.fn : left;
    if (name.kind !== "name") {
      this.fail(
        x.at,
        "default needs a name, a call or a render on its left",
        "use fallback() for values that may be nil",
      );
    }
    const local = this.scope.lookup(name.name);
    // Do not warn in a snippet that is rendered with inherit_context: only some callers may declare the variable.
    if (left.kind === "name" && local?.kind === "var" && local.imported !== true && this.inlineEnd === undefined) {
      this.host.warn(
        this.location(left.at),
        `${name.name} is declared here, so default never applies`,
        "use fallback() for a value that may be nil",
      );
    }
    const declared =
      local !== undefined ||
      (name.name === "iota" && this.iota !== undefined) ||
      this.host.lookup.global(name.name) !== undefined ||
      this.host.natives.has(name.name);
    return declared ? this.expression(left) : this.expression(x.otherwise);
  }

  /**
   * Warns if a snippet in `_ = render_glob …` prints text. That statement discards the output, so an HAProxy directive
   * in it would silently be lost.
   */
  protected warnOfDiscardedText(x: RenderExpression): void {
    if (!x.glob || x.path === undefined) return;
    for (const name of this.rendered(x, x.path)!) {
      const source = this.host.lookup.source(name)!;
      const offset = findPrintedText(finish(this.host.tree(source)), source.text);
      if (offset !== undefined) {
        this.host.warn(
          { source, offset },
          `this text is discarded: ${x.path} snippets run only for their effects`,
          "change the variables that the extension point provides, or move the text to one that prints it",
        );
      }
    }
  }

  /** The path of a render: a string if it is constant, otherwise the expression that computes it. */
  protected renderPath(x: RenderExpression): string | Value {
    if (x.path !== undefined) return x.path;
    const value = this.expression(x.dynamic!);
    if (typeof value.constant === "string") return value.constant;
    if (!isString(value.type) && value.type.kind !== "any") {
      this.fail(x.pathAt, `the name of a snippet must be a string, not ${typeName(value.type)}`);
    }
    if (x.inheritContext) {
      this.fail(
        x.pathAt,
        "inherit_context needs a literal name",
        "the snippet is compiled here: choose with if or switch between literal names",
      );
    }
    return { code: this.convert(value, STRING, x.pathAt, "render"), type: STRING };
  }

  /** The names of the snippets that a render refers to, in order. Undefined if a path without a glob does not exist. */
  protected rendered(x: RenderExpression, path: string): readonly string[] | undefined {
    if (x.glob) {
      const names = this.host.lookup.ask("glob", path);
      if (names === undefined) this.fail(x.pathAt, `syntax error in pattern ${JSON.stringify(path)}`);
      return names;
    }
    const name = this.resolvePath(path);
    return name === undefined ? undefined : [name];
  }

  protected get directory(): string {
    return this.source.name.slice(0, this.source.name.lastIndexOf("/") + 1);
  }

  /** Resolves a path to a template name. Without a leading `/`, the current template's directory is tried first. */
  protected resolvePath(path: string): string | undefined {
    if (path.startsWith("/")) return this.host.lookup.source(path.slice(1)) === undefined ? undefined : path.slice(1);
    const { directory } = this;
    if (directory !== "" && this.host.lookup.source(directory + path) !== undefined) return directory + path;
    return this.host.lookup.source(path) === undefined ? undefined : path;
  }

  protected missingTemplate(word: string, path: string, at: number): never {
    const near = nearestName(path, this.host.lookup.unrecorded.snippets);
    this.fail(
      at,
      `${word} path ${JSON.stringify(path)} does not exist`,
      near === undefined ? undefined : `did you mean "${near}"?`,
    );
  }

  /** Emits the arguments of the runtime helpers that render a snippet whose name is computed at run time. */
  protected named(x: RenderExpression, path: Value): Code {
    for (const key of this.host.requireAny(this.location(x.at))) this.includes.add(key);
    const { snippets, incremental } = this.host.lookup.unrecorded;
    if (this.kind === "root") for (const name of snippets.filter(incremental)) this.mounts.add(name);
    return [path.code, `, ${literal(this.directory)}, ${literal(this.kind)}, ${x.glob}`];
  }

  private namedOrDefault(x: RenderExpression, path: Value, otherwise: Expression): Value {
    const name = this.fresh("t");
    const args = this.named(x, { code: name, type: STRING });
    const text = this.convert(this.expression(otherwise, STRING), STRING, otherwise.at, "default");
    const renderCall: Code = { node: "delegate", code: [this.site(x.at), "$.renderNamed(", args, ")"] };
    const code: Code = [
      {
        node: "capture",
        body: [`const ${name} = `, path.code, `;\nreturn $.exists(`, args, ") ? ", renderCall, " : ", text, ";\n"],
      },
    ];
    return { code, type: STRING };
  }

  protected renderedText(x: RenderExpression): Code {
    const path = this.renderPath(x);
    if (typeof path !== "string") {
      return { node: "delegate", code: [this.site(x.at), "$.renderNamed(", this.named(x, path), ")"] };
    }
    const parts = this.renderedParts(x);
    if (parts.length === 0) return '""';
    return parts.length === 1 ? parts[0]! : ["(", parts.flatMap((part, i) => (i === 0 ? [part] : [" + ", part])), ")"];
  }

  /** Emits the output of each snippet that a render refers to, as the items of an array literal. */
  protected renderedParts(x: RenderExpression): Code[] {
    const path = this.renderPath(x);
    if (typeof path !== "string") {
      return [["...", { node: "delegate", code: [this.site(x.at), "$.renderEach(", this.named(x, path), ")"] }]];
    }
    const names = this.rendered(x, path) ?? this.missingTemplate("render", path, x.pathAt);
    return names.map((name): Code => {
      if (this.inheritsContext(name, x)) return this.inlineText(name, x);
      if (this.host.lookup.ask("incremental", name)) {
        this.rejectMountInComponent(x);
        this.mounts.add(name);
        return [this.site(x.at), `$.incremental(${literal(name)})`];
      }
      const key = this.host.requireUnit(name, this.location(x.at));
      this.includes.add(key);
      return { node: "delegate", code: [this.site(x.at), `$.renderText(${literal(key)})`] };
    });
  }

  /**
   * Like `renderedText`, but passes each snippet's output through a call. An error of that call is located at the
   * snippet's first literal text, or else at its start.
   */
  protected renderedThrough(x: RenderExpression, path: string, call: (output: Code) => Code): Code {
    const parts = this.renderedParts(x);
    const calls = this.rendered(x, path)!.map((name, index): Code => {
      const source = this.host.lookup.source(name)!;
      const offset = findPrintedText(finish(this.host.tree(source)), source.text) ?? 0;
      return [" + ", site({ source, offset, from: this.location(x.at) }), call(parts[index]!)];
    });
    return ['(""', calls, ")"];
  }

  /**
   * Whether the snippet is compiled into the caller's scope. An incremental snippet ignores `inherit_context`, because
   * it runs separately, once per watched object.
   */
  protected inheritsContext(name: string, x: RenderExpression): boolean {
    return x.inheritContext && !(this.kind === "root" && this.host.lookup.ask("incremental", name));
  }

  protected rejectMountInComponent(x: RenderExpression): void {
    if (this.kind === "component") {
      this.fail(
        x.at,
        "an incremental snippet cannot render another incremental snippet",
        "render it from a root template",
      );
    }
  }
}
