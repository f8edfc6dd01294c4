/**
 * Splits the tags of a template into tokens. Unlike the compiler's lexer, it keeps comments and accepts any text: an
 * unfinished tag ends where its code cannot continue.
 */
import { KEYWORDS } from "../../engine/templating/index.ts";

export interface Token {
  readonly kind: "open" | "close" | "newline" | "comment" | "string" | "number" | "keyword" | "name" | "operator";
  /** Empty for the `close` token of an unfinished tag. */
  readonly text: string;
  readonly at: number;
  readonly end: number;
}

const OPEN = /\{#|\{(?:%%|%|\{)(?:-(?=\s))?/g;
const CLOSE: Readonly<Record<string, RegExp>> = { "{{": /-?\}\}/y, "{%": /-?%\}/y, "{%%": /-?%%\}/y };
const PATTERNS: readonly (readonly [Token["kind"], RegExp])[] = [
  ["newline", /\n/y],
  ["comment", /\/\/.*|\/\*[^]*?(?:\*\/|$)/y],
  ["string", /"(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?|`[^`]*`?/y],
  ["name", /[\p{L}_][\p{L}\p{Nd}_]*/uy],
  ["number", /\.?\d(?:[eE][+-]|[\w.])*/y],
  ["operator", /:=|=>|[=!<>]=|\.\.\.|[^]/uy],
];
const SPACE = /[^\S\n]*/y;
const TAG_END = /\s*-?[%}]\}/y;
/** Names that the parser or the checker treats as keywords. */
const RESERVED: ReadonlySet<string> = new Set(["render_glob", "inherit_context", "nil", "true", "false"]);

export function matchAt(pattern: RegExp, text: string, at: number): string | undefined {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0];
}

const createToken = (kind: Token["kind"], text: string, at: number): Token => ({
  kind,
  text,
  at,
  end: at + text.length,
});

/** 1 for an opening bracket, -1 for a closing one, and otherwise 0. */
export const nestingOf = ({ kind, text }: Token): number =>
  kind === "operator" ? Number("([{".includes(text)) - Number(")]}".includes(text)) : 0;

function readToken(text: string, at: number, previous: Token): Token {
  const [kind, pattern] = PATTERNS.find(([, each]) => matchAt(each, text, at) !== undefined)!;
  const word = matchAt(pattern, text, at)!;
  const isKeyword = kind === "name" && previous.text !== "." && (KEYWORDS.has(word) || RESERVED.has(word));
  return createToken(isKeyword ? "keyword" : kind, word, at);
}

/** Appends the tokens of the tag that the last token opens. */
function scanTag(text: string, tokens: Token[]): void {
  const open = tokens.at(-1)!.text.replace("-", "");
  let braces = 0;
  let brackets = 0;
  for (;;) {
    const previous = tokens.at(-1)!;
    const at = previous.end + matchAt(SPACE, text, previous.end)!.length;
    const close = open === "{{" && braces > 0 ? undefined : matchAt(CLOSE[open]!, text, at);
    const isComplete =
      brackets === 0 && (["name", "string", "number"].includes(previous.kind) || nestingOf(previous) < 0);
    const endsWithLine = open !== "{%%" && text[at] === "\n" && isComplete && matchAt(TAG_END, text, at) === undefined;
    if (close !== undefined || endsWithLine || at === text.length || text.startsWith("{%", at)) {
      return void tokens.push(createToken("close", close ?? "", at));
    }
    const token = readToken(text, at, previous);
    brackets += nestingOf(token);
    if (token.text === "{" || token.text === "}") braces += nestingOf(token);
    tokens.push(token);
  }
}

/** Comments can be nested. */
function findCommentEnd(text: string, at: number): number {
  let depth = 0;
  for (const mark of text.slice(at).matchAll(/\{#|#\}/g)) {
    depth += mark[0] === "{#" ? 1 : -1;
    if (depth === 0) return at + mark.index + 2;
  }
  return text.length;
}

export function scanTokens(text: string): Token[] {
  const tokens: Token[] = [];
  let next = 0;
  for (let open = matchAt(OPEN, text, 0); open !== undefined; open = matchAt(OPEN, text, next)) {
    const at = OPEN.lastIndex - open.length;
    const first = tokens.length;
    if (open === "{#") {
      tokens.push(createToken("comment", text.slice(at, findCommentEnd(text, at)), at));
    } else {
      tokens.push(createToken("open", open, at));
      scanTag(text, tokens);
    }
    next = tokens.at(-1)!.end;
    if (tokens[first + 1]?.text !== "raw") continue;
    const marker = tokens[first + 2]?.kind === "name" ? String.raw`\s+${tokens[first + 2]!.text}` : "";
    next += text.slice(next).search(new RegExp(String.raw`\{%-?\s*end(?:\s+raw)?${marker}\s*-?%\}|$`));
  }
  return tokens;
}
