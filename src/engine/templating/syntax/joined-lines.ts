/**
 * Finds snippets that may accidentally continue the previous output line: whitespace control removes the newline after
 * their leading `{%- … %}` tag, and the output before them may end in the middle of a line.
 */
import { lexTemplate } from "./lexer.ts";
import type { Expression, RenderExpression, Statement } from "./tree.ts";

export interface ParsedTemplates {
  /** Syntax trees by template name. */
  readonly trees: ReadonlyMap<string, readonly Statement[]>;
  readonly resolve: (render: RenderExpression) => readonly string[];
  readonly isIncremental: (name: string) => boolean;
}

/** Deeper nesting is not analyzed, which bounds the stack. */
const MAX_DEPTH = 200;
const LEADING_NEWLINE = /^[ \t\r]*\n/;

/** Whether whitespace control removes the newline after the leading tag. The template must have no lexical error. */
export function losesNewline(source: string): boolean {
  if (!/^\{(?:%%?|#)-/.test(source)) return false;
  const [tag, text, next] = lexTemplate(source);
  if (tag === undefined || tag.kind === "text" || tag.trimRight || text?.kind !== "text") return false;
  const isTrimmedAnyway = text.text === "" && (next === undefined || (next.kind !== "text" && next.trimLeft));
  return !isTrimmedAnyway && LEADING_NEWLINE.test(source.slice(text.at)) && !LEADING_NEWLINE.test(text.text);
}

/**
 * Each method takes `isOpen`, whether the current output line may already have text, and returns whether that is so
 * after the given code has run.
 */
class LineFlow {
  /** Snippets that may start in the middle of a line. */
  readonly continuing = new Set<string>();
  readonly #templates: ParsedTemplates;
  readonly #results = [new Map<readonly Statement[], boolean>(), new Map<readonly Statement[], boolean>()];
  #depth = 0;

  constructor(templates: ParsedTemplates) {
    this.#templates = templates;
  }

  block(body: readonly Statement[] | undefined, isOpen: boolean): boolean {
    if (body === undefined || this.#depth === MAX_DEPTH) return isOpen;
    const results = this.#results[Number(isOpen)]!;
    if (!results.has(body)) {
      this.#depth++;
      const result = body.reduce((open, statement) => this.#statement(statement, open), isOpen);
      this.#depth--;
      results.set(body, result);
    }
    return results.get(body)!;
  }

  #repeat(body: readonly Statement[] | undefined, isOpen: boolean): boolean {
    return this.block(body, this.block(body, isOpen)) || isOpen;
  }

  #statement(statement: Statement, isOpen: boolean): boolean {
    const either = (bodies: readonly (readonly Statement[] | undefined)[]): boolean =>
      bodies.map((body) => this.block(body, isOpen)).includes(true);
    if (statement.kind === "text") {
      const newline = statement.text.lastIndexOf("\n");
      return statement.text.slice(newline + 1).trim() !== "" || (newline < 0 && isOpen);
    }
    if (statement.kind === "show") return statement.values.reduce((open, value) => this.#show(value, open), isOpen);
    if (statement.kind === "if") return either([statement.body, statement.otherwise]);
    if (statement.kind === "switch") return either(statement.cases.map(({ body }) => body)) || isOpen;
    if (statement.kind === "for" || statement.kind === "range") return this.#repeat(statement.body, isOpen);
    if (statement.kind === "block" || statement.kind === "sequence") return this.block(statement.body, isOpen);
    if (statement.kind === "macro" || statement.kind === "using") this.block(statement.body, false);
    return isOpen;
  }

  #show(value: Expression, isOpen: boolean): boolean {
    if (value.kind === "default") return this.#show(value.x, isOpen);
    if (value.kind === "call" && value.args[0]?.kind === "render") {
      const separatesLines = value.fn.kind === "name" && value.fn.name === "on_own_lines";
      return separatesLines || this.#show(value.args[0], isOpen);
    }
    if (value.kind !== "render") return true;
    const { trees, resolve, isIncremental } = this.#templates;
    return resolve(value).reduce((open, name) => {
      const repeats = isIncremental(name);
      const after = repeats ? this.#repeat(trees.get(name), open) : this.block(trees.get(name), open);
      if (open || (repeats && after)) this.continuing.add(name);
      return after;
    }, isOpen);
  }
}

/** Lists the snippets that may start in the middle of a line. */
export function* findJoinedLines(templates: ParsedTemplates): Generator<void, string[], void> {
  const flow = new LineFlow(templates);
  for (const tree of templates.trees.values()) {
    flow.block(tree, false);
    yield;
  }
  return [...flow.continuing];
}
