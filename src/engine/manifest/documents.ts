/** Splits a text into YAML or JSON documents. An error in one document leaves the others readable. */
import { splitField } from "./fields.ts";
import { parseJsonStream } from "./json-stream.ts";
import { MemoryBudget } from "./memory-budget.ts";
import { lineCounter, ParseError } from "./parse-error.ts";
import { buildYaml, type LineIndex, type Lines } from "./yaml-builder.ts";

export interface Document {
  readonly value: unknown;
  readonly file: string;
  readonly line: number;
  /** The lines of a field such as `spec.rules[0].host`, or of its nearest existing parent. */
  readonly locate: (field: string) => Lines;
}

export interface FileProblem {
  readonly file: string;
  readonly line?: number;
  readonly message: string;
  readonly hint?: string | undefined;
}

export interface Documents {
  /** Without empty documents. */
  readonly documents: readonly Document[];
  readonly problems: readonly FileProblem[];
}

/** Few documents need line numbers, so the first lookup parses the text again to index them. */
function createLocator(text: string, linesBefore: number, nth: number, budget: MemoryBudget): Document["locate"] {
  let parsed: { readonly index: LineIndex; readonly value: unknown; readonly line: number } | undefined;
  const parse = (): NonNullable<typeof parsed> => {
    const index: LineIndex = new Map();
    const unindexed = { value: undefined, line: 1, index };
    if (budget.checkYaml(text) !== undefined) return unindexed;
    try {
      return { ...buildYaml(text, { bytes: 0 }, index)[nth]!, index };
    } catch {
      // JSON with duplicate keys is not valid YAML.
      return unindexed;
    }
  };
  return (field) => {
    parsed ??= parse();
    let { value } = parsed;
    let lines: Lines = { line: parsed.line, valueLine: parsed.line };
    for (const key of splitField(value, field)) {
      lines = parsed.index.get(value)?.get(key) ?? lines;
      value = (value as Record<string, unknown>)[key];
    }
    return { line: linesBefore + lines.line, valueLine: linesBefore + lines.valueLine };
  };
}

/** `file` is the name that documents and problems carry. */
export function parseDocuments(input: string, file: string, budget = new MemoryBudget()): Documents {
  const shortage = budget.reserve(input);
  if (shortage !== undefined) return { documents: [], problems: [{ file, ...shortage }] };
  const text = input.replaceAll(/\r\n?/g, "\n").replaceAll(/^\uFEFF+/gm, "");
  const lineAt = lineCounter(text);
  const json = parseJsonStream(text)?.map(({ value, start, end }): Document => {
    const line = lineAt(start);
    return { value, file, line, locate: createLocator(text.slice(start, end), line - 1, 0, budget) };
  });
  if (json !== undefined) return { documents: json, problems: [] };

  const documents: Document[] = [];
  const problems: FileProblem[] = [];
  const aliases = { bytes: 0 };
  let offset = 0;
  for (const chunk of text.split(/(?<=\n)(?=---(?:\s|$))(?<!\n?%YAML 1\.\d\n)/)) {
    const linesBefore = lineAt(offset) - 1;
    offset += chunk.length;
    const yamlShortage = budget.checkYaml(chunk);
    if (yamlShortage !== undefined) {
      problems.push({ file, line: linesBefore + 1, ...yamlShortage });
      continue;
    }
    try {
      for (const [nth, { value, line }] of buildYaml(chunk, aliases).entries()) {
        if (value !== null) {
          documents.push({
            value,
            file,
            line: linesBefore + line,
            locate: createLocator(chunk, linesBefore, nth, budget),
          });
        }
      }
    } catch (error) {
      if (!(error instanceof ParseError)) throw error;
      problems.push({ file, line: linesBefore + error.line, message: `YAML: ${error.message}`, hint: error.hint });
    }
  }
  return { documents, problems };
}

/** The values of all non-empty documents. Throws a SyntaxError that names the line. */
export function parseYaml(text: string): unknown[] {
  const {
    documents,
    problems: [problem],
  } = parseDocuments(text, "");
  if (problem !== undefined) throw new SyntaxError(`line ${problem.line}: ${problem.message}`);
  return documents.map(({ value }) => value);
}
