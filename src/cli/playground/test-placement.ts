/**
 * Finds the place of a validation test in a configuration's text. The page imports this file too.
 *
 * It reads only the indentation, because the text may be half typed, and all of its other lines must stay as they are.
 */

export const TESTS_KEY = "validationTests";

const KIND = /^kind: *["']?HAProxyTemplate(Config|Library)\b/;
/** A key without a value on its line, or with an empty one. */
const BLOCK_KEY = /^( *["']?\w+["']?:)( +(?:\{ *\}|null|~))?(?: +#.*| *)$/;
/** An offered test, with or without the key above it. */
const OFFERED = /^\s*?(?:validationTests: *\n)?( *)(request-[\da-f]{6}(?:-\d+)?): *\n([^]*)$/;

export interface Place {
  /** The number of the line to insert below, from 0. */
  readonly below: number;
  /** The number of the line with the parent's key. */
  readonly parent: number;
  /** The keys that the text lacks, each with its line feed. */
  readonly missingKeys: string;
  /** Of a test's name. */
  readonly indentation: number;
}

export interface TextChange {
  readonly from: number;
  readonly to: number;
  readonly insert: string;
}

const indentationOf = (line: string): number => line.search(/\S/);
const hasContent = (line: string): boolean => /^\s*[^\s#]/.test(line);
const keyOf = (line: string): string | undefined => /^ *["']?([\w.-]+)["']?:/.exec(line)?.[1];
const offsetOf = (lines: readonly string[], line: number): number =>
  lines.slice(0, line).reduce((sum, { length }) => sum + length + 1, 0);

export const indent = (text: string, columns: number): string => text.replaceAll(/^(?=.)/gm, " ".repeat(columns));

/** The last line of the entry that starts at `start`. An indented comment belongs to it, as it may be template text. */
function findEnd(lines: readonly string[], start: number): number {
  let end = start;
  for (let at = start + 1; at < lines.length; at++) {
    const depth = indentationOf(lines[at]!) - indentationOf(lines[start]!);
    // A list and a closing bracket may be as far left as their key.
    if (depth > 0 || (depth === 0 && /^ *(-( |$)|[\]}])/.test(lines[at]!))) end = at;
    else if (hasContent(lines[at]!)) break;
  }
  return end;
}

function listChildren(lines: readonly string[], parent: number): number[] {
  const children: number[] = [];
  const end = findEnd(lines, parent);
  for (let at = parent + 1; at <= end; at++) {
    if (!hasContent(lines[at]!)) continue;
    children.push(at);
    at = findEnd(lines, at);
  }
  return children;
}

/** The `spec` of the configuration or library at `cursor`, or else of the first one. */
function findSpec(lines: readonly string[], cursor: number): number | undefined {
  let count = 0;
  const documents = lines.map((line) => (/^---(\s|$)/.test(line) ? ++count : count));
  const owners = new Set(documents.filter((_, at) => KIND.test(lines[at]!)));
  const specs = [...lines.keys()].filter((at) => lines[at]!.startsWith("spec:") && owners.has(documents[at]!));
  return specs.find((at) => documents[at] === documents[cursor]) ?? specs[0];
}

/** Between the tests, as near as possible to the line `cursor`. Undefined without a configuration in block style. */
export function findPlace(lines: readonly string[], cursor = lines.length): Place | undefined {
  const spec = findSpec(lines, cursor);
  if (spec === undefined || !BLOCK_KEY.test(lines[spec]!)) return undefined;
  const fields = listChildren(lines, spec);
  const step = fields[0] === undefined ? 2 : indentationOf(lines[fields[0]]!);
  const key = fields.find((at) => keyOf(lines[at]!) === TESTS_KEY);
  if (key === undefined) {
    const missingKeys = indent(`${TESTS_KEY}:\n`, step);
    return { below: findEnd(lines, spec), parent: spec, missingKeys, indentation: 2 * step };
  }
  if (!BLOCK_KEY.test(lines[key]!)) return undefined;
  const tests = listChildren(lines, key);
  const previous = tests.findLast((at) => at < cursor);
  return {
    below: previous === undefined ? key : findEnd(lines, previous),
    parent: key,
    missingKeys: "",
    indentation: tests[0] === undefined ? 2 * step : indentationOf(lines[tests[0]]!),
  };
}

function chooseName(wanted: string, lines: readonly string[]): string {
  const taken = new Set(lines.map(keyOf));
  let name = wanted;
  for (let number = 2; taken.has(name); number++) name = `${wanted}-${number}`;
  return name;
}

/** The changes that add an offered test near `offset`. Undefined if `pasted` is other text, or has no place. */
export function placeTest(text: string, offset: number, pasted: string): TextChange[] | undefined {
  const [, margin = "", name, body = ""] = OFFERED.exec(pasted.trimEnd()) ?? [];
  const bodyLines = body.split("\n");
  if (name === undefined || bodyLines.some((line) => line !== "" && !line.startsWith(`${margin} `))) return undefined;
  const lines = text.split("\n");
  const place = findPlace(lines, text.slice(0, offset).split("\n").length - 1);
  if (place === undefined) return undefined;

  const test = [`${chooseName(name, lines)}:`, ...bodyLines.map((line) => line.slice(margin.length))].join("\n");
  const end = offsetOf(lines, place.below + 1) - 1;
  const insert = `\n${place.missingKeys}${indent(test, place.indentation)}${end === text.length ? "\n" : ""}`;
  const [, key = "", emptyValue = ""] = BLOCK_KEY.exec(lines[place.parent]!)!;
  const afterKey = offsetOf(lines, place.parent) + key.length;
  return [
    { from: afterKey, to: afterKey + emptyValue.length, insert: "" },
    { from: end, to: end, insert },
  ];
}
