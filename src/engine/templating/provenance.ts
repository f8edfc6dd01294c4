/**
 * Traces each output line to a template location and a watched object. Templates compiled with `provenance` put marks
 * into their output, which `linesOf` reads and removes. Text that a template handles as a value, such as a macro's
 * result, has no marks. Its origins are looked up by content when it is printed: by the whole text, or line by line if
 * it was trimmed, joined or passed to `planRegistry` or `fileRegistry`.
 */
import { lineColumn, type SourceLocation } from "./syntax/problems.ts";

/** Where a line came from. */
export interface LineOrigin {
  readonly template: string;
  /** 1-based; the column counts code points. */
  readonly line: number;
  readonly column: number;
  /** The object that defines the template. */
  readonly definedBy?: string;
  /** Set for templates that were read from files. */
  readonly file?: string;
  readonly fileLine?: number;
  /** The watched object of the innermost loop, or else the one that the incremental snippet ran for. */
  readonly object?: ObjectName;
}

/** A watched object: its alias (`resources.ALIAS`), namespace and name. */
export interface ObjectName {
  readonly alias: string;
  readonly namespace: string;
  readonly name: string;
}

export interface ExplainedLine {
  readonly text: string;
  readonly origin: LineOrigin | undefined;
}

/** Delimits a mark's number. It is a control character that output should not contain. */
const EDGE = "\u0002";
const MARK = new RegExp(`${EDGE}(\\d+)${EDGE}`, "g");

export const withoutMarks = (text: string): string => text.replace(MARK, "");

interface MarkedLine {
  readonly text: string;
  /** The mark in effect at the line's first character that is not blank. */
  readonly id: number | undefined;
  /** False when that mark is on an earlier line. */
  readonly isMarked: boolean;
}

function readMarks(marked: string): MarkedLine[] {
  let current: number | undefined;
  return marked.split("\n").map((line) => {
    let id = current;
    let isMarked = false;
    let blank = true;
    let from = 0;
    for (const { 0: mark, 1: number, index } of line.matchAll(MARK)) {
      blank &&= line.slice(from, index).trim() === "";
      from = index + mark.length;
      current = Number(number);
      if (blank) [id, isMarked] = [current, true];
    }
    return { text: withoutMarks(line), id, isMarked };
  });
}

export class Provenance {
  readonly #marks: LineOrigin[] = [];
  readonly #ids = new Map<string, number>();
  /** Maps the output of macros and captured snippets to the same text with marks. */
  readonly #texts = new Map<string, string>();
  /** The mark of each trimmed line of those texts. The latest one wins. */
  readonly #lines = new Map<string, number>();
  readonly #aliases = new WeakMap<object, string>();
  readonly #loops: unknown[] = [];
  readonly #locations: readonly SourceLocation[];
  #subject: ObjectName | undefined;

  /** `locations` is `CompiledSet.pieces`. */
  constructor(locations: readonly SourceLocation[]) {
    this.#locations = locations;
  }

  /** Sets the watched object that the next template run is for; undefined if there is none. */
  begin(subject: ObjectName | undefined): void {
    this.#subject = subject;
    this.#loops.length = 0;
  }

  // --- called by running templates ---------------------------------------------------------------------------------

  /** Prefixes a piece of output with the mark of its location. */
  made(piece: number, text: string): string {
    if (text === "") return text;
    const mark = this.#mark(piece);
    const { source, offset } = this.#locations[piece]!;
    if (source.text.startsWith(text.trimStart(), offset)) return mark + text;
    return mark + (this.#texts.get(text) ?? text.replace(/^.*\S.*$/gm, (line) => this.#knownMark(line, mark) + line));
  }

  #knownMark(line: string, otherwise: string): string {
    const id = this.#lines.get(line.trim());
    return id === undefined ? otherwise : `${EDGE}${id}${EDGE}`;
  }

  /** Remembers the marked form of a macro's output, for when that output is printed. */
  told(text: string, marked: string): void {
    if (text === "") return;
    this.#texts.set(text, marked);
    for (const { text: line, id, isMarked } of readMarks(marked)) {
      if (isMarked && id !== undefined) this.#lines.set(line.trim(), id);
    }
  }

  /** Removes the marks from a text, and remembers them for when the text is printed. */
  plain(marked: string): string {
    const text = marked.replace(MARK, "");
    this.told(text, marked);
    return text;
  }

  /** Restores the marks that a text had when it was captured. */
  marked(text: string): string {
    return this.#texts.get(text) ?? text;
  }

  /** Remembers the alias of the objects that a store returned. */
  read(alias: string, answer: unknown): void {
    for (const item of Array.isArray(answer) ? (answer as unknown[]) : [answer]) {
      if (typeof item === "object" && item !== null) this.#aliases.set(item, alias);
    }
  }

  /** The number of loops currently running. */
  get depth(): number {
    return this.#loops.length;
  }

  /** Records the value of a new loop iteration, and forgets the loops nested in the previous one. */
  turn(depth: number, value: unknown): void {
    this.#loops.length = depth;
    this.#loops.push(value);
  }

  leave(depth: number): void {
    this.#loops.length = depth;
  }

  // --- reading the result ------------------------------------------------------------------------------------------

  /** Splits marked output into lines with their origins. Marks and newlines are removed. */
  linesOf(marked: string): ExplainedLine[] {
    const lines = readMarks(marked).map(({ text, id, isMarked }): ExplainedLine => {
      const known = isMarked || text.trim() === "" ? id : (this.#lines.get(text.trim()) ?? id);
      return { text, origin: known === undefined ? undefined : this.#marks[known] };
    });
    if (lines.at(-1)?.text === "") lines.pop();
    return lines;
  }

  #mark(piece: number): string {
    const object = this.#object();
    const id = object === undefined ? `${piece}` : `${piece} ${object.alias} ${object.namespace} ${object.name}`;
    let mark = this.#ids.get(id);
    if (mark === undefined) {
      const { source, offset } = this.#locations[piece]!;
      const { line, column } = lineColumn(source.text, offset);
      const { origin } = source;
      mark = this.#marks.length;
      this.#marks.push({
        template: source.name,
        line,
        column,
        ...(origin !== undefined && { definedBy: origin.object }),
        ...(origin?.file !== undefined && { file: origin.file, fileLine: (origin.line ?? 1) + line - 1 }),
        ...(object !== undefined && { object }),
      });
      this.#ids.set(id, mark);
    }
    return `${EDGE}${mark}${EDGE}`;
  }

  #object(): ObjectName | undefined {
    for (let i = this.#loops.length - 1; i >= 0; i--) {
      const value = this.#loops[i];
      const alias = typeof value === "object" && value !== null ? this.#aliases.get(value) : undefined;
      if (alias === undefined) continue;
      const { metadata } = value as { readonly metadata?: { readonly namespace?: string; readonly name?: string } };
      return { alias, namespace: metadata?.namespace ?? "", name: metadata?.name ?? "" };
    }
    return this.#subject;
  }
}
