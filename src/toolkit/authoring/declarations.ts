/** Finds the names that a template declares, and their scopes. It reads tokens, because edited text rarely parses. */
import { nestingOf, type Token } from "./tokens.ts";

export interface Declaration {
  readonly name: string;
  readonly at: number;
  readonly kind: "variable" | "function" | "type" | "property";
  /** The name is visible until the end of this block. */
  readonly block: Block;
  /** The written type of a variable, or of a function's result. */
  readonly type?: string | undefined;
  /** The offset of the expression that gives a variable its value, or its values in a loop. */
  readonly valueAt?: number | undefined;
  readonly signature?: string;
  /** `struct` or `record`, for a type with fields. */
  readonly keyword?: string;
  readonly fields?: readonly Declaration[];
}

interface Block {
  /** A header is the part of `if`, `for` or `switch` before the brace. A tag's block lasts until `{% end %}`. */
  readonly kind: "file" | "braces" | "header" | "tag";
  end: number;
}

export interface Import {
  readonly path: string;
  readonly at: number;
  readonly alias: string | undefined;
  /** Empty if all names are imported. */
  readonly names: readonly string[];
}

export interface Outline {
  readonly declarations: readonly Declaration[];
  readonly imports: readonly Import[];
}

const createBlock = (kind: Block["kind"]): Block => ({ kind, end: Infinity });
const endsStatement = ({ kind, text }: Token): boolean => kind === "newline" || kind === "close" || text === ";";

class OutlineReader implements Outline {
  readonly declarations: Declaration[] = [];
  readonly imports: Import[] = [];
  readonly #text: string;
  readonly #tokens: readonly Token[];
  readonly #blocks = [createBlock("file")];
  /** The blocks that already hold a function's parameters, by the index of the token that opens the body. */
  readonly #bodies = new Map<number, Block>();

  constructor(text: string, tokens: readonly Token[]) {
    this.#text = text;
    this.#tokens = tokens.filter(({ kind }) => kind !== "comment");
    for (const [index, token] of this.#tokens.entries()) this.#read(token, index);
  }

  #word(index: number): string {
    return this.#tokens[index]?.text ?? "";
  }

  #slice(from: number, to: number): string {
    return from < to ? this.#text.slice(this.#tokens[from]!.at, this.#tokens[to - 1]!.end) : "";
  }

  /** The index of the first token that `stops` outside brackets, or that closes an outer bracket or the tag. */
  #find(from: number, stops: (token: Token, index: number) => boolean = () => false): number {
    let depth = 0;
    for (let index = from; index < this.#tokens.length; index++) {
      const token = this.#tokens[index]!;
      if (token.kind === "close" || (depth === 0 && stops(token, index))) return index;
      depth += nestingOf(token);
      if (depth < 0) return index;
    }
    return this.#tokens.length - 1;
  }

  /** Splits the contents of the bracket at `open`, and returns the first and the end index of each part. */
  #split(open: number, isSeparator: (token: Token) => boolean, allowsKeywords = false): [from: number, to: number][] {
    const parts: [number, number][] = [];
    const close = this.#find(open + 1);
    for (let from = open + 1; from < close; from++) {
      const { kind } = this.#tokens[from]!;
      if (kind !== "name" && !(allowsKeywords && kind === "keyword")) continue;
      const to = this.#find(from, isSeparator);
      parts.push([from, to]);
      from = to;
    }
    return parts;
  }

  /** The indexes of the names in `a, b, c`, read forwards or backwards. */
  #listNames(first: number, step: 1 | -1 = 1): number[] {
    const indexes: number[] = [];
    for (let index = first; this.#tokens[index]?.kind === "name"; index += step) {
      indexes.push(index);
      index += step;
      if (this.#word(index) !== ",") break;
      if (this.#tokens[index + step]?.kind === "newline") index += step;
    }
    return step === 1 ? indexes : indexes.reverse();
  }

  #create(index: number, details: Partial<Declaration> = {}): Declaration {
    const { text: name, at } = this.#tokens[index]!;
    return { name, at, kind: "variable", block: this.#blocks.at(-1)!, ...details };
  }

  #closeBlock(kind: Block["kind"], end: number): void {
    const index = this.#blocks.findLastIndex((block) => block.kind === kind || block.kind === "tag");
    if (this.#blocks[index]?.kind === kind) for (const block of this.#blocks.splice(index)) block.end = end;
  }

  #read(token: Token, index: number): void {
    const { kind, text, at } = token;
    if (this.#bodies.has(index) || text === "{") {
      this.#blocks.push(this.#bodies.get(index) ?? createBlock("braces"));
    } else if (text === "}") {
      this.#closeBlock("braces", at);
    } else if (endsStatement(token) && text !== ";" && this.#word(index - 1) === "}") {
      if (this.#blocks.at(-1)!.kind === "header") this.#closeBlock("header", at);
    } else if (text === ":=") {
      this.#declareValues(this.#listNames(index - 1, -1), index + 1);
    } else if (text === "=>" && this.#tokens[index - 1]!.kind === "name") {
      const end = this.#tokens[this.#find(index, (each) => endsStatement(each) || each.text === ",")]!.at;
      this.declarations.push(this.#create(index - 1, { block: { kind: "braces", end } }));
    } else if (kind === "keyword" && this.#word(index - 1) !== "end") {
      this.#readKeyword(token, index);
    }
  }

  #readKeyword({ text, at }: Token, index: number): void {
    // A label may come before the statement.
    const before = this.#tokens[this.#word(index - 1) === ":" ? index - 3 : index - 1];
    const startsTag = /^\{%-?$/.test(before?.text ?? "");
    const isImportList = this.#tokens[index - 1]!.kind === "string";
    if (["if", "for", "switch"].includes(text) && !isImportList && this.#word(index - 1) !== "else") {
      this.#blocks.push(createBlock(startsTag ? "tag" : "header"));
      const names = this.#listNames(index + 1);
      const last = names.at(-1) ?? index;
      if (text === "for" && this.#word(last + 1) === "in") this.#declareValues(names, last + 1);
    } else if (text === "using" || text === "raw") {
      this.#blocks.push(createBlock("tag"));
    } else if (text === "end") {
      this.#closeBlock("tag", at);
    } else if (text === "import") {
      this.#readImport(index + 1);
    } else if (text === "func" || text === "macro") {
      this.#readFunction(index);
    } else if (text === "type" && this.#tokens[index + 1]!.kind === "name") {
      this.#readType(index + 1);
    } else if (text === "var" || text === "const") {
      const rows = this.#word(index + 1) === "(" ? this.#split(index + 1, endsStatement) : [[index + 1] as const];
      for (const [first] of rows) this.#readVariables(first);
    }
  }

  #readImport(first: number): void {
    const alias = this.#tokens[first]!.kind === "name" ? this.#word(first) : undefined;
    const index = alias === undefined ? first : first + 1;
    const { kind, text, at } = this.#tokens[index]!;
    const names = this.#word(index + 1) === "for" ? this.#listNames(index + 2).map((each) => this.#word(each)) : [];
    if (kind === "string") this.imports.push({ path: text.slice(1, -1), at, alias, names });
  }

  #readVariables(first: number): void {
    const names = this.#listNames(first);
    if (names.length === 0) return;
    const typeStart = names.at(-1)! + 1;
    const typeEnd = this.#find(typeStart, (token) => endsStatement(token) || token.text === "=");
    const value = this.#word(typeEnd) === "=" ? typeEnd + 1 : undefined;
    this.#declareValues(names, value, this.#slice(typeStart, typeEnd) || undefined);
  }

  /** `value` is the index of the first value, or of `range` or `in`. */
  #declareValues(names: readonly number[], value: number | undefined, type?: string): void {
    const isLoop = value !== undefined && ["range", "in"].includes(this.#word(value));
    const values = value === undefined ? [] : this.#listValues(isLoop ? value + 1 : value, isLoop ? 1 : names.length);
    for (const [position, index] of names.entries()) {
      // In a loop, the last name gets the items.
      const first = values[isLoop ? names.length - 1 - position : position];
      const valueAt = first && this.#tokens[this.#word(first) === "&" ? first + 1 : first]?.at;
      const details = first && this.#word(first) === "func" ? this.#describeFunction(first + 1) : {};
      this.declarations.push(this.#create(index, { type, valueAt, ...details }));
    }
  }

  /** The index of the first token of each expression in `x, y, z`, for at most `count` of them. */
  #listValues(first: number, count: number): number[] {
    const indexes = [first];
    while (indexes.length < count) {
      const end = this.#find(indexes.at(-1)!, (token) => endsStatement(token) || token.text === ",");
      if (this.#word(end) !== ",") break;
      indexes.push(end + (this.#tokens[end + 1]?.kind === "newline" ? 2 : 1));
    }
    return indexes;
  }

  /** The indexes of the token after the parameters, and of the token after the result type. */
  #findSignatureEnd(open: number): [result: number, end: number] {
    const result = this.#word(open) === "(" ? this.#find(open + 1) + 1 : open;
    const isEnd = (token: Token, index: number): boolean =>
      endsStatement(token) ||
      [",", "="].includes(token.text) ||
      (token.text === "{" && this.#word(index - 1) !== "interface");
    return [result, this.#find(result, isEnd)];
  }

  #describeFunction(open: number): Partial<Declaration> {
    const [result, end] = this.#findSignatureEnd(open);
    const signature = this.#slice(open, end).replaceAll(/\s+/g, " ");
    return { kind: "function", signature, type: this.#slice(result, end), valueAt: undefined };
  }

  #readFunction(index: number): void {
    const hasName = this.#tokens[index + 1]!.kind === "name";
    const open = index + (hasName ? 2 : 1);
    if (hasName) this.declarations.push(this.#create(index + 1, this.#describeFunction(open)));
    const [, body] = this.#findSignatureEnd(open);
    const isMacroTag = hasName && this.#tokens[body]!.kind === "close";
    if (this.#word(body) !== "{" && !isMacroTag) return;
    const block = createBlock(isMacroTag ? "tag" : "braces");
    this.#bodies.set(body, block);
    if (this.#word(open) === "(") this.declarations.push(...this.#readMembers(open, { block }));
  }

  /** Reads parameters or struct fields. In `a, b string`, both have the type. */
  #readMembers(open: number, details: Partial<Declaration>): Declaration[] {
    const parts = this.#split(open, (token) => endsStatement(token) || token.text === ",", details.kind === "property");
    const types = parts.map(([from, to]) => this.#slice(from + 1, to));
    return parts.map(([from], index) => this.#create(from, { ...details, type: types.slice(index).find(Boolean) }));
  }

  #readType(name: number): void {
    const keyword = this.#word(name + 1);
    const isStruct = ["struct", "record"].includes(keyword) && this.#word(name + 2) === "{";
    const fields = isStruct ? this.#readMembers(name + 2, { kind: "property" }) : [];
    this.declarations.push(this.#create(name, { kind: "type", keyword, fields }));
  }
}

export function readOutline(text: string, tokens: readonly Token[]): Outline {
  const { declarations, imports } = new OutlineReader(text, tokens);
  return { declarations, imports };
}
