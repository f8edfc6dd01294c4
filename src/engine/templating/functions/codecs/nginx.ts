/** Parses NGINX's configuration syntax, without interpreting any directive. */
import { TemplateFault } from "../../runtime/faults.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { define, type TemplateFunction } from "../define.ts";

export interface Directive {
  readonly name: string;
  readonly args: readonly string[];
  readonly line: number;
  /** Null if the directive ends with a semicolon. */
  readonly block: Directive[] | null;
}

const MAX_LENGTH = 65_536;
const MAX_DEPTH = 8;
const SPACE = " \t\r\n";
const ESCAPES: Readonly<Record<string, string>> = { t: "\t", r: "\r", n: "\n" };

function reject(line: number, problem: string): never {
  throw new TemplateFault(`parse_nginx: line ${line}: ${problem}`);
}

/** Reads the word at `start`, and returns it with the position after it. */
function readWord(text: string, start: number, line: number): [word: string, end: number] {
  const quote = `"'`.includes(text[start]!) ? text[start] : undefined;
  const first = quote ? start + 1 : start;
  let at = first;
  let isVariable = false;
  for (; at < text.length; at++) {
    const character = text[at]!;
    if (character === "{" && isVariable) continue;
    if (quote ? character === quote : `${SPACE};{`.includes(character)) break;
    isVariable = character === "$";
    if (character === "\\") at++;
  }
  const word = text.slice(first, at).replaceAll(/\\(["'\\trn])/g, (_, escaped: string) => ESCAPES[escaped] ?? escaped);
  if (!quote) return [word, at];
  if (at >= text.length) reject(line, "the quote is not closed");
  if (!`${SPACE};{)`.includes(text[at + 1] ?? " ")) reject(line, "a space must follow the closing quote");
  return [word, at + 1];
}

export function parseNginx(text: string): Directive[] {
  if (text.length > MAX_LENGTH) reject(1, `the text is longer than ${MAX_LENGTH} characters`);
  const blocks: Directive[][] = [[]];
  let words: string[] = [];
  let line = 1;
  let firstLine = 1;
  for (let at = 0; at < text.length;) {
    const character = text[at]!;
    let end = at + 1;
    if (character === "#") {
      while (end < text.length && text[end] !== "\n") end++;
    } else if (character === "}") {
      if (words.length > 0 || blocks.length === 1) reject(line, 'unexpected "}"');
      blocks.pop();
    } else if (character === ";" || character === "{") {
      const [name = reject(line, `unexpected "${character}"`), ...args] = words;
      const block = character === "{" ? [] : null;
      blocks.at(-1)!.push({ name, args, line: firstLine, block });
      if (block && blocks.push(block) > MAX_DEPTH + 1) reject(line, `more than ${MAX_DEPTH} nested blocks`);
      words = [];
    } else if (!SPACE.includes(character)) {
      if (words.length === 0) firstLine = line;
      const [word, after] = readWord(text, at, line);
      words.push(word);
      end = after;
    }
    for (; at < end; at++) if (text[at] === "\n") line++;
  }
  if (words.length > 0) reject(firstLine, 'the directive does not end with ";"');
  if (blocks.length > 1) reject(line, 'a block does not end with "}"');
  return blocks[0]!;
}

export const nginxFunctions: readonly TemplateFunction[] = [
  define({
    name: "parse_nginx",
    signature: "func(text string) ([]any, error)",
    doc: "Parses text in NGINX's configuration syntax into a list of directives. Each has a name, args without their quotes, a line, and a block, which is nil if the directive ends with a semicolon. It fails on a syntax error, more than 65536 characters or more than 8 nested blocks.",
    examples: [
      ["{% var list, _ = parse_nginx(`location / { return 200 'a b'; }`) %}{{ list[0].block[0].args[1] }}", "a b"],
      ['{% var _, err = parse_nginx("}") %}{{ err }}', 'parse_nginx: line 1: unexpected "}"'],
    ],
    run: (runtime: Runtime, text: string) => {
      runtime.charge(10 + text.length);
      runtime.chargeText(text.length);
      return parseNginx(text);
    },
  }),
];
