/** Assertions on the text of one target. Each returns undefined when it passes. */
import { RE2JS } from "re2js";
import type { TestAssertion } from "../../engine/config/index.ts";
import { DefinitionError } from "./definition-error.ts";
import { closestLine, excerptAround, lineAt } from "./excerpts.ts";
import type { Output } from "./targets.ts";
import type { Failure } from "./types.ts";

function compile(pattern: string): RE2JS {
  if (pattern === "") throw new DefinitionError("pattern is required");
  try {
    return RE2JS.compile(pattern);
  } catch (error) {
    throw new DefinitionError(`/${pattern}/ is not a valid RE2 pattern: ${(error as Error).message}`);
  }
}

/** Yields the offset of each match. */
function* findMatches(text: string, pattern: string): Generator<number, undefined> {
  const matcher = compile(pattern).matcher(text);
  // As in Go, an empty match directly after another match does not count.
  for (let end = -1; matcher.find(); end = matcher.end()) if (matcher.end() !== end) yield matcher.start();
}

const findFirst = ({ text }: Output, pattern: string): number | undefined => findMatches(text, pattern).next().value;

function failAt(output: Output, offset: number, error: string): Failure {
  return { error, excerpt: excerptAround(output, lineAt(output.text, offset)) };
}

function noMatch(output: Output, pattern: string): Failure {
  const hint = findFirst(output, `(?m)${pattern}`) === undefined ? "" : "; add (?m) to match ^ and $ on each line";
  return {
    error: `no match for /${pattern}/${hint}`,
    excerpt: excerptAround(output, closestLine(output.text, pattern)),
  };
}

export const textAssertions = {
  // `test` needs no offset, so it can use a faster engine.
  contains: (output, { pattern = "" }) => (compile(pattern).test(output.text) ? undefined : noMatch(output, pattern)),

  not_contains(output, { pattern = "" }) {
    const offset = findFirst(output, pattern);
    return offset === undefined ? undefined : failAt(output, offset, `unexpected match for /${pattern}/`);
  },

  match_count(output, { pattern = "", expected = "" }) {
    if (!/^\d+$/.test(expected)) throw new DefinitionError('expected must be a count, such as "2"');
    const offsets = [...findMatches(output.text, pattern)];
    if (offsets.length === Number(expected)) return undefined;
    if (offsets.length === 0) return noMatch(output, pattern);
    return failAt(output, offsets.at(-1)!, `expected ${expected} matches for /${pattern}/, found ${offsets.length}`);
  },

  match_order(output, { patterns = [] }) {
    if (patterns.length === 0) throw new DefinitionError("patterns must not be empty");
    let previous = 0;
    for (const [index, pattern] of patterns.entries()) {
      const offset = findFirst(output, pattern);
      if (offset === undefined) return noMatch(output, pattern);
      if (offset < previous) {
        return failAt(
          output,
          offset,
          `/${pattern}/ matches before /${patterns[index - 1]}/ (line ${lineAt(output.text, previous)})`,
        );
      }
      previous = offset;
    }
    return undefined;
  },

  equals(output, { expected = "" }) {
    if (output.text === expected) return undefined;
    let offset = 0;
    while (output.text[offset] === expected[offset]) offset++;
    const line = lineAt(expected, offset);
    const quote = (text: string): string => JSON.stringify(text.split(/(?<=\n)/)[line - 1] ?? "");
    const detail = output.secret === true ? "" : `: expected ${quote(expected)}, got ${quote(output.text)}`;
    return failAt(output, offset, `line ${line} differs${detail}`);
  },
} satisfies Record<string, (output: Output, assertion: Omit<TestAssertion, "type">) => Failure | undefined>;
