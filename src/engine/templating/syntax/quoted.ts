/** Reads string and rune literals with Go's escape sequences. */
import { textOfBytes } from "../runtime/bytes.ts";
import { SyntaxFault } from "./problems.ts";

const ESCAPES: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
  "\\": "\\",
};

/** The offset of the quote that closes the literal at `at`. `what` names the literal in the error. */
export function endOfQuoted(source: string, at: number, quote: string, what: string): number {
  for (let k = at + 1; ; k++) {
    const c = source[k];
    if (c === undefined || c === "\n") {
      throw new SyntaxFault(at, `syntax error: ${what} not terminated`, `close it with ${quote} on the same line`);
    }
    if (c === "\\") k++;
    else if (c === quote) return k;
  }
}

/**
 * Unescapes a quoted literal. `\x` and octal escapes are decoded as UTF-8 if valid, and kept as raw bytes otherwise.
 */
export function unquote(source: string, from: number, to: number, quote: string): string {
  const body = source.slice(from, to);
  if (!body.includes("\\")) return body;
  let out = "";
  let bytes: number[] = [];
  const flush = (): void => {
    if (bytes.length > 0) out += textOfBytes(Uint8Array.from(bytes));
    bytes = [];
  };
  for (let i = 0; i < body.length; i++) {
    const c = body[i]!;
    if (c !== "\\") {
      flush();
      out += c;
      continue;
    }
    const rest = body.slice(i + 1);
    const numeric = /^(?:x([\da-fA-F]{2})|u([\da-fA-F]{4})|U([\da-fA-F]{8})|([0-7]{3}))/.exec(rest);
    if (numeric !== null) {
      const [all, hex, short, long, octal] = numeric;
      i += all.length;
      if (short !== undefined || long !== undefined) {
        const point = Number.parseInt(short ?? long!, 16);
        if (point > 0x10ffff || (point >= 0xd800 && point <= 0xdfff)) {
          throw new SyntaxFault(from + i, "syntax error: escape sequence is invalid Unicode code point");
        }
        flush();
        out += String.fromCodePoint(point);
      } else if (quote === "'") {
        out += String.fromCodePoint(Number.parseInt(hex ?? octal!, hex === undefined ? 8 : 16));
      } else {
        const value = Number.parseInt(hex ?? octal!, hex === undefined ? 8 : 16);
        if (value > 255) throw new SyntaxFault(from + i, "syntax error: octal escape value above 255");
        bytes.push(value);
      }
      continue;
    }
    const simple = rest[0] === quote ? quote : ESCAPES[rest[0] ?? ""];
    if (simple === undefined) {
      throw new SyntaxFault(
        from + i,
        `syntax error: unknown escape sequence \\${rest[0] ?? ""}`,
        'write "\\\\" for a backslash, or use a `raw string`',
      );
    }
    flush();
    out += simple;
    i++;
  }
  flush();
  return out;
}
