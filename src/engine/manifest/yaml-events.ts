/** Parses YAML into events, accepting the under-indented continuation lines that kubectl accepts. */
import { type Event, parseEvents, YAMLException } from "js-yaml";
import { MAX_DEPTH, TOO_DEEP } from "./limits.ts";
import { ParseError } from "./parse-error.ts";

/** Each repaired line costs another parse. This bounds the characters parsed again for one document. */
const REPAIR_BUDGET = 32 * 2 ** 20;
const PADDING = " ".repeat(16);

/** Copy-and-paste mistakes that the parser reports only as unexpected text, often a little later. */
const MISTAKES: readonly (readonly [RegExp, string])[] = [
  [/^```/, "remove the Markdown code fence"],
  [/^[ -]*\u00A0|^[^#]*(:\u00A0|\u00A0:)/, "replace the non-breaking space with a space"],
  [/^\s*\/[/*]/, "JSON has no comments, and YAML comments start with #"],
];

function explainError(reason: string, source: string, lineIndex: number): ParseError {
  const lines = source.split("\n", lineIndex + 1);
  for (let index = Math.max(0, lineIndex - 2); index < lines.length; index++) {
    const mistake = MISTAKES.find(([pattern]) => pattern.test(lines[index]!));
    if (mistake !== undefined) return new ParseError(reason, index + 1, mistake[1]);
  }
  return new ParseError(reason, lineIndex + 1);
}

/**
 * Leading spaces mean nothing inside quotes and brackets, so a line that the parser finds under-indented there can be
 * padded. The events' offsets refer to the returned `source`, which has the same line numbers as `text`.
 */
export function readEvents(text: string): { readonly source: string; readonly events: readonly Event[] } {
  let source = text;
  let firstRepair: number | undefined;
  for (let reparsed = 0; ; reparsed += source.length) {
    try {
      return { source, events: parseEvents(source, { maxDepth: MAX_DEPTH + 2 }) };
    } catch (error) {
      if (!(error instanceof YAMLException)) throw error;
      const { reason, mark: { line = 0, position = 0 } = {} } = error;
      if (reason.includes("maxDepth")) throw new ParseError(TOO_DEEP, line + 1);
      if (reason !== "deficient indentation" || reparsed > REPAIR_BUDGET) {
        if (firstRepair === undefined || !/flow|quoted|deficient/.test(reason)) {
          throw explainError(reason, source, line);
        }
        throw new ParseError(reason, firstRepair, "close the quote or bracket, or indent the lines that continue it");
      }
      firstRepair ??= line;
      const lineStart = source.lastIndexOf("\n", position - 1) + 1;
      source = source.slice(0, lineStart) + PADDING + source.slice(lineStart);
    }
  }
}
