/** Colors the template code in a YAML file. */
import { findRegions, toFileSpan } from "./regions.ts";
import { scanTokens, type Token } from "./tokens.ts";
import type { Highlight } from "./types.ts";

const BASIC_TYPE = /^(?:any|bool|byte|error|float(?:32|64)|rune|string|u?int(?:8|16|32|64)?)$/;

function classify({ kind, text }: Token, index: number, tokens: readonly Token[]): Highlight["type"] {
  if (kind === "open" || kind === "close" || kind === "newline") return "macro";
  if (kind !== "name") return kind;
  const previous = tokens[index - 1]!.text;
  const next = tokens[index + 1]!;
  if (next.text === "(" || (tokens[index + 2]?.text === "func" && next.text.endsWith("="))) return "function";
  if (previous === ".") return "property";
  const isLiteral = next.text === "{" && next.at === tokens[index]!.end;
  return isLiteral || previous === "type" || BASIC_TYPE.test(text) ? "type" : "variable";
}

/** In the order of the file. */
export function highlight(text: string): Highlight[] {
  // Templates that are YAML aliases share their text.
  const regions = new Map(findRegions(text).map((region) => [region.from, region]));
  const highlights = [...regions.values()].flatMap((region) =>
    scanTokens(region.value).flatMap((token, index, tokens) => {
      const { from, to } = toFileSpan(region, token.at, token.end);
      const type = classify(token, index, tokens);
      const parts = token.text.trim() === "" ? [] : [...text.slice(from, to).matchAll(/\S[^\n]*/g)];
      return parts.map((part) => ({ from: from + part.index, to: from + part.index + part[0].length, type }));
    }),
  );
  return highlights.sort((a, b) => a.from - b.from);
}
