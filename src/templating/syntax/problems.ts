/** Source locations in templates, and the formatting of errors at them. */
import { hintFor } from "./hints.ts";
import type { TemplateProblem, TemplateSource } from "../../common/template-source.ts";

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

/** A syntax error from the lexer or parser. The compiler converts it to a TemplateProblem. */
export class SyntaxFault extends Error {
  readonly offset: number;
  readonly detail: string | undefined;

  constructor(offset: number, message: string, hint?: string) {
    super(message);
    this.offset = offset;
    this.detail = hint;
  }
}

/** Formats `from NAME:line:column`, followed by `(FILE:line)` if the template came from a file. */
export function formatChainStep(location: SourceLocation): string {
  const { line, column } = lineColumn(location.source.text, location.offset);
  const file = fileLocation(location.source.origin, line);
  return `from ${location.source.name}:${line}:${column}${file === undefined ? "" : ` (${file.file}:${file.line})`}`;
}

/** Maps a template's line to the line in the file that contains the template. */
function fileLocation(origin: TemplateSource["origin"], line: number): TemplateProblem["file"] {
  return origin?.file === undefined ? undefined : { file: origin.file, line: (origin.line ?? 1) + line - 1 };
}

/** Formats the renders and macro calls that lead to a location, innermost first. */
export function formatCallChain(location: SourceLocation): string[] {
  const chain: string[] = [];
  for (let at = location.from; at !== undefined && chain.length < 16; at = at.from) chain.push(formatChainStep(at));
  return chain;
}

/**
 * Builds the problem with its text for terminals:
 *
 *     haproxy.cfg:3:8: undefined: hots
 *       {{ hots }}
 *          ^
 *       from haproxy.cfg:9:4 (config.yaml:31)
 *       hint: did you mean "host"?
 */
export function makeProblem(
  code: string,
  location: SourceLocation,
  message: string,
  given?: string | null,
  chain: readonly string[] = formatCallChain(location),
): TemplateProblem {
  // Null suppresses the default hint.
  const hint = given === null ? undefined : (given ?? hintFor(message));
  const { source } = location;
  const { line, column, lineStart } = lineColumn(source.text, location.offset);
  const lineEnd = source.text.indexOf("\n", lineStart);
  const raw = maskCredentials(source.text.slice(lineStart, lineEnd === -1 ? undefined : lineEnd).replace(/\r$/, ""));
  // Show only the part of a long line that is around the caret.
  const cut = Math.max(0, location.offset - lineStart - 100);
  const shown = (cut > 0 ? "…" : "") + raw.slice(cut, cut + 200);
  const before = (cut > 0 ? "…" : "") + raw.slice(cut, location.offset - lineStart);
  const indent = [...before].map((c) => (c === "\t" ? "\t" : " ")).join("");
  const lines = [`${source.name}:${line}:${column}: ${message}`, `  ${shown}`, `  ${indent}^`];
  for (const step of chain) lines.push(`  ${step}`);
  const { origin } = source;
  const file = fileLocation(origin, line);
  if (origin !== undefined) {
    const where = [origin.object, origin.field, file === undefined ? "" : `(${file.file}:${file.line})`];
    lines.push(`  in ${where.filter((word) => word !== "").join(" ")}`);
    if (origin.overrode !== undefined) lines.push(`  this template overrides the one in ${origin.overrode}`);
  }
  if (hint !== undefined) lines.push(`  hint: ${hint}`);
  return {
    code,
    template: source.name,
    line,
    column,
    message,
    ...(hint === undefined ? {} : { hint }),
    ...(origin === undefined ? {} : { origin }),
    ...(file === undefined ? {} : { file }),
    sourceLine: raw,
    chain,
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
