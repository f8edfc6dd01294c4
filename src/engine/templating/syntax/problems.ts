/** Source locations in templates, and the formatting of errors at them. */
import { hintFor } from "./hints.ts";
import type { TemplateProblem, TemplateSource } from "../../../common/template-source.ts";

/** A template and a UTF-16 offset in it. `from` is the render or macro call that led here. */
export interface SourceLocation {
  readonly source: TemplateSource;
  readonly offset: number;
  readonly from?: SourceLocation | undefined;
  /** This location is the call of an inlined macro. */
  readonly called?: true;
}

/** Line (1-based) and column (1-based, in code points) of an offset. */
export function lineColumn(text: string, offset: number): { line: number; column: number; lineStart: number } {
  let line = 1;
  let lineStart = 0;
  for (let k = text.indexOf("\n"); k !== -1 && k < offset; k = text.indexOf("\n", k + 1)) {
    line++;
    lineStart = k + 1;
  }
  let column = 1;
  for (let k = lineStart; k < offset; k++) {
    const unit = text.charCodeAt(k);
    // The second half of a surrogate pair belongs to the code point already counted.
    if (unit < 0xdc00 || unit > 0xdfff) column++;
  }
  return { line, column, lineStart };
}

/** An error at an offset in a template, with an optional hint. */
export abstract class SourceFault extends Error {
  readonly offset: number;
  readonly detail: string | undefined;

  constructor(offset: number, message: string, hint?: string) {
    super(message);
    this.offset = offset;
    this.detail = hint;
  }
}

/** A syntax error from the lexer or parser. The compiler converts it to a TemplateProblem. */
export class SyntaxFault extends SourceFault {}

/** Formats `NAME:line:column`, followed by `(FILE:line)` if the template came from a file. */
function formatLocation(location: SourceLocation): string {
  const { line, column } = lineColumn(location.source.text, location.offset);
  const file = fileLocation(location.source.origin, line);
  return `${location.source.name}:${line}:${column}${file === undefined ? "" : ` (${file.file}:${file.line})`}`;
}

/** Maps a template's line to the line in the file that contains the template. */
function fileLocation(origin: TemplateSource["origin"], line: number): TemplateProblem["file"] {
  return origin?.file === undefined ? undefined : { file: origin.file, line: (origin.line ?? 1) + line - 1 };
}

export const MAX_CALLERS = 16;

/** The renders and macro calls that lead to a location, innermost first. */
function listCallers(location: SourceLocation): SourceLocation[] {
  const callers: SourceLocation[] = [];
  for (let at = location.from; at !== undefined && callers.length < MAX_CALLERS; at = at.from) callers.push(at);
  return callers;
}

function readSourceLine({ text }: TemplateSource, lineStart: number): string {
  const lineEnd = text.indexOf("\n", lineStart);
  return maskCredentials(text.slice(lineStart, lineEnd === -1 ? undefined : lineEnd).replace(/\r$/, ""));
}

/** The message, the source line with a caret, and the object and file that hold the template. */
function formatExcerpt({ source, offset }: SourceLocation, message: string): string[] {
  const { line, column, lineStart } = lineColumn(source.text, offset);
  const raw = readSourceLine(source, lineStart);
  // Show only the part of a long line that is around the caret.
  const cut = Math.max(0, offset - lineStart - 100);
  const shown = (cut > 0 ? "…" : "") + raw.slice(cut, cut + 200);
  const before = (cut > 0 ? "…" : "") + raw.slice(cut, offset - lineStart);
  const indent = [...before].map((c) => (c === "\t" ? "\t" : " ")).join("");
  const lines = [`${source.name}:${line}:${column}: ${message}`, `  ${shown}`, `  ${indent}^`];
  const { origin } = source;
  if (origin === undefined) return lines;
  const file = fileLocation(origin, line);
  const where = [origin.object, origin.field, file === undefined ? "" : `(${file.file}:${file.line})`];
  lines.push(`  in ${where.filter((word) => word !== "").join(" ")}`);
  if (origin.overrode !== undefined) lines.push(`  this template overrides the one in ${origin.overrode}`);
  return lines;
}

/**
 * Builds the problem with its text for terminals. The text starts at the innermost location that the user wrote:
 *
 *     backends-900-a:3:4: Backend: unknown key "nmae"
 *       {{ Backend(options) }}
 *          ^
 *       in HAProxyTemplateConfig default/a spec.templateSnippets.backends-900-a.template (config.yaml:9)
 *       reported by util-backend:40:7
 *       from haproxy.cfg:9:4
 *       hint: did you mean "name"?
 */
export function makeProblem(
  code: string,
  location: SourceLocation,
  message: string,
  given?: string | null,
  callers: readonly SourceLocation[] = listCallers(location),
): TemplateProblem {
  // Null suppresses the default hint.
  const hint = given === null ? undefined : (given ?? hintFor(message));
  const shown = [location, ...callers].find(({ source }) => source.isBundled !== true) ?? location;
  const formatCaller = (caller: SourceLocation): string => `from ${formatLocation(caller)}`;
  const lines = [
    ...formatExcerpt(shown, message),
    ...(shown === location ? [] : [`  reported by ${formatLocation(location)}`]),
    ...callers.filter((caller) => shown === location || caller !== shown).map((caller) => `  ${formatCaller(caller)}`),
    ...(hint === undefined ? [] : [`  hint: ${hint}`]),
  ];
  const { source } = location;
  const { origin } = source;
  const { line, column, lineStart } = lineColumn(source.text, location.offset);
  const file = fileLocation(origin, line);
  return {
    code,
    template: source.name,
    line,
    column,
    message,
    ...(hint === undefined ? {} : { hint }),
    ...(origin === undefined ? {} : { origin }),
    ...(file === undefined ? {} : { file }),
    sourceLine: readSourceLine(source, lineStart),
    chain: callers.map(formatCaller),
    text: lines.join("\n"),
  };
}

/** The user information and query of a URL, and literals in the auth argument of `http.Fetch`. */
const CREDENTIALS = [
  /(https?:\/\/)([^\s"`/]+)(?=@)/g,
  /(https?:\/\/[^\s"`?]{1,2048}\?)([^\s"`]+)/g,
  /("(?:token|password)":\s*["`])((?:[^"`\\]|\\.)+)/g,
  /("headers":\s*map\[string\]\w+\{)([^}]+)/g,
];

/**
 * Masks credentials, because source lines end up in logs and Events. The length is kept, so that the caret still
 * aligns.
 */
function maskCredentials(line: string): string {
  return CREDENTIALS.reduce(
    (text, pattern) => text.replace(pattern, (_, prefix: string, secret: string) => prefix + "*".repeat(secret.length)),
    line,
  );
}
