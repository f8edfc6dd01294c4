/**
 * Writes JSON values in the layout of Go's yaml.v3, whose indentation and quoting the `yaml` package cannot reproduce.
 */
import { compareText, format } from "../../runtime/text.ts";

/** Strings that YAML 1.1 or 1.2 would read as another type. */
const KEYWORD = /^(?:|~|<<|null|true|false|y|n|yes|no|on|off|[-+]?\.inf|\.nan)$/i;
const NUMBER = /^[-+]?(?:0x[\da-f_]+|0[ob][0-7_]+|(?:\d[\d_]*(?::[0-5]?\d)*(?:\.[\d_]*)?|\.\d[\d_]*)(?:e[-+]?\d+)?)$/i;
const TIMESTAMP = /^\d{4}-\d\d?-\d\d?(?:$|[Tt ]\d\d?:)/;
/** Strings that would be read as YAML syntax. */
const SYNTAX = /^[ #,[\]{}&*!|>'"%@`]|^[-?](?: |$)|^---|^\.\.\.|:(?: |$)| #| $/;
const UNPRINTABLE = /[\p{Cc}\p{Cs}\u2028\u2029\ufeff\ufffe\uffff]/gu;

export function writeYaml(value: unknown): string {
  return `${isBlock(value) ? writeBlock(value, 0) : writeScalar(value, 4)}\n`;
}

const isBlock = (value: unknown): value is object =>
  typeof value === "object" && value !== null && Object.keys(value).length > 0;

/** The caller indents the first line. Children of a map align to the next multiple of four. */
function writeBlock(block: object, indent: number): string {
  const newline = `\n${" ".repeat(indent)}`;
  if (Array.isArray(block)) {
    return block
      .map((item) => `- ${isBlock(item) ? writeBlock(item, indent + 2) : writeScalar(item, indent + 2)}`)
      .join(newline);
  }
  const inner = indent + 4 - (indent % 4);
  const write = (value: unknown): string =>
    isBlock(value) ? `\n${" ".repeat(inner)}${writeBlock(value, inner)}` : ` ${writeScalar(value, inner)}`;
  return Object.entries(block)
    .map(([key, value]) => ({ order: naturalOrder(key), line: `${writeInline(key)}:${write(value)}` }))
    .sort((a, b) => compareText(a.order, b.order))
    .map(({ line }) => line)
    .join(newline);
}

/** A sort key under which punctuation precedes numbers, numbers compare by value, and letters come last. */
const naturalOrder = (key: string): string =>
  key.replace(/(\d+)|[^\p{L}]/gu, (part, digits?: string) =>
    digits === undefined ? ` ${part}` : digits.padStart(20, "0"),
  );

function writeScalar(value: unknown, indent: number): string {
  if (typeof value === "object") return JSON.stringify(value);
  if (typeof value !== "string") return format(value);
  const literal = value.includes("\n") && !/^\s| \n| $/.test(value);
  if (!literal || value.replace(/[\n\t]/g, "").search(UNPRINTABLE) >= 0) return writeInline(value);
  const chomping = chompingIndicator(value);
  return `|${chomping}\n${value.replace(/\n$/, "").replace(/^(?=.)/gm, " ".repeat(indent))}`;
}

/** Tells a reader of a block scalar how many final newlines to keep: all, one or none. */
function chompingIndicator(text: string): string {
  if (text.endsWith("\n\n")) return "+";
  if (text.endsWith("\n")) return "";
  return "-";
}

function writeInline(text: string): string {
  if ([KEYWORD, NUMBER, TIMESTAMP, UNPRINTABLE].some((pattern) => text.search(pattern) >= 0)) {
    return JSON.stringify(text).replace(UNPRINTABLE, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);
  }
  return SYNTAX.test(text) ? `'${text.replaceAll("'", "''")}'` : text;
}
