/** Tokens of the code inside tags: Go's lexical grammar plus the template keywords. */
import { SyntaxFault } from "./problems.ts";
import { endOfQuoted, unquote } from "./quoted.ts";

export type TokenKind = "name" | "keyword" | "string" | "int" | "float" | "rune" | "operator" | "semicolon";

export interface Token {
  readonly kind: TokenKind;
  /** The source text, or the unquoted value of a string. */
  readonly text: string;
  /** Offset of the first character in the template. */
  readonly at: number;
  readonly end: number;
}

export const KEYWORDS: ReadonlySet<string> = new Set(
  (
    "and break case chan const contains continue default defer else end extends fallthrough for func go goto if import in " +
    "interface map macro not or package range raw render return select show struct switch type using var"
  ).split(" "),
);

/** A line that ends with an operand or with one of `ENDS_STATEMENT` gets a semicolon. */
const OPERAND_KINDS: ReadonlySet<TokenKind> = new Set(["name", "string", "int", "float", "rune"]);
const ENDS_STATEMENT: ReadonlySet<string> = new Set([
  "break",
  "continue",
  "fallthrough",
  "return",
  "++",
  "--",
  ")",
  "]",
  "}",
]);
const SHOW_END = /\s*-?\}\}/y;
const NAME = /[\p{L}_][\p{L}\p{Nd}_]*/uy;
const NUMBER = /0[xX][\da-fA-F_]+|0[bB][01_]+|0[oO][0-7_]+|(?:\d[\d_]*(?:\.[\d_]*)?|\.\d[\d_]*)(?:[eE][+-]?\d+)?i?/y;
const OPERATOR =
  /\.\.\.|<<=|>>=|&\^=|=>|&\^|<<|>>|<=|>=|==|!=|&&|\|\||\+\+|--|:=|\+=|-=|\*=|\/=|%=|&=|\|=|\^=|<-|[-+*/%&|^<>=!()[\]{},;.:]/y;

export type TagEnd = "}}" | "%}" | "%%}";

export interface ScannedCode {
  readonly tokens: readonly Token[];
  /** Offset after the closing delimiter. */
  readonly next: number;
  /** Whether the closing delimiter has a trim marker (a dash). */
  readonly trimRight: boolean;
  /** Offset of the closing delimiter (of its dash, if any). */
  readonly closeAt: number;
}

function match(pattern: RegExp, source: string, at: number): string | undefined {
  pattern.lastIndex = at;
  return pattern.exec(source)?.[0];
}

/** Scans code from `at` through its closing delimiter. Semicolons are inserted at line ends, as in Go. */
export function scanCode(source: string, at: number, close: TagEnd, openedAt: number): ScannedCode {
  const tokens: Token[] = [];
  let i = at;
  let openBraces = 0;
  let openBrackets = 0;
  let statementMayEnd = false;
  const endStatement = (): void => {
    if (statementMayEnd) tokens.push({ kind: "semicolon", text: "\n", at: i, end: i });
    statementMayEnd = false;
  };
  for (;;) {
    i = skipSpacesAndComments(source, i);
    if (i >= source.length) {
      throw new SyntaxFault(openedAt, `syntax error: unexpected EOF, expecting ${close}`, "close the tag");
    }
    if (source[i] === "\n") {
      const endsShownExpression = close === "}}" && statementMayEnd && openBraces + openBrackets === 0;
      if (endsShownExpression) requireShowEnd(source, i);
      endStatement();
      i++;
      continue;
    }

    const trimRight = source[i] === "-";
    const delimiterAt = trimRight ? i + 1 : i;
    if (source.startsWith(close, delimiterAt) && canClose(close, openBraces, trimRight)) {
      if (close === "%%}") endStatement();
      return { tokens, next: delimiterAt + close.length, trimRight, closeAt: i };
    }

    const token = readToken(source, i);
    const { kind, text } = token;
    if (kind === "operator") {
      if (text === "{") openBraces++;
      else if (text === "}") openBraces--;
      else if (text === "(" || text === "[") openBrackets++;
      else if (text === ")" || text === "]") openBrackets--;
    }
    tokens.push(token);
    statementMayEnd = OPERAND_KINDS.has(kind) || ENDS_STATEMENT.has(text);
    i = token.end;
  }
}

/** Inside an open brace, "}}" does not close the tag: `{{ [][]int{{1}}[0][0] }}`. */
function canClose(close: TagEnd, openBraces: number, hasTrimMarker: boolean): boolean {
  if (close !== "}}") return true;
  // A stray "}" makes the count negative. Then only "-}}" is unmistakably the end of the tag.
  return hasTrimMarker ? openBraces <= 0 : openBraces === 0;
}

/** `{{ }}` holds one expression, so only its closing delimiter may follow the line that ends the expression. */
function requireShowEnd(source: string, at: number): void {
  if (match(SHOW_END, source, at) !== undefined) return;
  throw new SyntaxFault(
    at,
    "syntax error: unexpected newline, expecting }}",
    "close the tag, or break the line after an operator, a comma or an opening bracket",
  );
}

/** Returns the offset of the next token, delimiter or line end. */
function skipSpacesAndComments(source: string, at: number): number {
  let i = at;
  for (;;) {
    const c = source[i];
    if (c === " " || c === "\t" || c === "\r") {
      i++;
    } else if (c === "/" && source[i + 1] === "/") {
      const lineEnd = source.indexOf("\n", i);
      return lineEnd === -1 ? source.length : lineEnd;
    } else if (c === "/" && source[i + 1] === "*") {
      const commentEnd = source.indexOf("*/", i + 2);
      if (commentEnd === -1) throw new SyntaxFault(i, "syntax error: comment not terminated");
      i = commentEnd + 2;
    } else {
      return i;
    }
  }
}

function readToken(source: string, at: number): Token {
  const c = source[at]!;
  if (c === '"') return readString(source, at);
  if (c === "`") return readRawString(source, at);
  if (c === "'") return readRune(source, at);
  if (isDigit(c) || (c === "." && isDigit(source[at + 1]))) return readNumber(source, at);
  const name = match(NAME, source, at);
  if (name !== undefined) return unquotedToken(KEYWORDS.has(name) ? "keyword" : "name", name, at);
  const operator = match(OPERATOR, source, at);
  if (operator !== undefined) return unquotedToken(operator === ";" ? "semicolon" : "operator", operator, at);
  const character = String.fromCodePoint(source.codePointAt(at)!);
  throw new SyntaxFault(at, `syntax error: unexpected character ${JSON.stringify(character)}`);
}

const isDigit = (c: string | undefined): boolean => c !== undefined && c >= "0" && c <= "9";

const unquotedToken = (kind: TokenKind, text: string, at: number): Token => ({ kind, text, at, end: at + text.length });

function readString(source: string, at: number): Token {
  const closingQuote = endOfQuoted(source, at, '"', "string");
  return { kind: "string", text: unquote(source, at + 1, closingQuote, '"'), at, end: closingQuote + 1 };
}

function readRawString(source: string, at: number): Token {
  const closingQuote = source.indexOf("`", at + 1);
  if (closingQuote === -1) throw new SyntaxFault(at, "syntax error: raw string not terminated");
  return { kind: "string", text: source.slice(at + 1, closingQuote).replaceAll("\r", ""), at, end: closingQuote + 1 };
}

function readRune(source: string, at: number): Token {
  const closingQuote = endOfQuoted(source, at, "'", "rune literal");
  const text = unquote(source, at + 1, closingQuote, "'");
  if ([...text].length !== 1) {
    throw new SyntaxFault(at, "syntax error: a rune literal must contain exactly one character", 'use "…" for strings');
  }
  return { kind: "rune", text, at, end: closingQuote + 1 };
}

function readNumber(source: string, at: number): Token {
  const text = match(NUMBER, source, at)!;
  if (text.endsWith("i")) throw new SyntaxFault(at, "complex numbers are not supported");
  // In a hexadecimal number, "e" is a digit.
  const isFloat = /[.eE]/.test(text) && !/^0[xX]/.test(text);
  return unquotedToken(isFloat ? "float" : "int", text, at);
}
