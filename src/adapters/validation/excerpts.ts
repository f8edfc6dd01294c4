/** Picks the lines of an output that explain a failed assertion. */
import type { Output } from "./targets.ts";

const CONTEXT_LINES = 3;
const MAX_LINE_LENGTH = 600;

export function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split("\n").length;
}

export function excerptAround({ text, secret }: Output, line: number): string | undefined {
  if (secret === true) return undefined;
  if (text === "") return "(empty)";
  const first = Math.max(1, line - CONTEXT_LINES);
  return text
    .replace(/\n$/, "")
    .split("\n")
    .slice(first - 1, line + CONTEXT_LINES)
    .map((content, index) => {
      const shown = content.length > MAX_LINE_LENGTH ? `${content.slice(0, MAX_LINE_LENGTH)}…` : content;
      return `${first + index === line ? ">" : " "} ${String(first + index).padStart(4)} | ${shown}`;
    })
    .join("\n");
}

/** The line that shares the most literal text with a pattern that did not match. */
export function closestLine(text: string, pattern: string): number {
  const words =
    pattern
      .replaceAll(/\\.|\(\?[a-zA-Z]+\)/g, " ")
      .match(/[\p{L}\d]{2,}/gu)
      ?.slice(0, 32) ?? [];
  let best = { line: 1, score: 0 };
  for (const [index, content] of text.split("\n").entries()) {
    const score = words.reduce((sum: number, word) => sum + (content.includes(word) ? word.length : 0), 0);
    if (score > best.score) best = { line: index + 1, score };
  }
  return best.line;
}
