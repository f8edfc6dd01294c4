/** Splits a template into text and tags, and applies whitespace control. */
import { SyntaxFault } from "./problems.ts";
import { scanCode, type TagEnd } from "./tokens.ts";
import type { Segment, TagSegment } from "./segments.ts";
import { applyWhitespaceControl, isSpace } from "./whitespace.ts";

/**
 * Lexes a whole template. It throws at the first error, because text after an unclosed tag cannot be split reliably.
 */
export function lexTemplate(source: string): Segment[] {
  const steps = lexInSteps(source);
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Like `lexTemplate`, but yields regularly. */
export function* lexInSteps(source: string): Generator<void, Segment[], void> {
  const segments: Segment[] = [];
  let textStart = source.startsWith("\uFEFF") ? 1 : 0;
  if (source.startsWith("#!", textStart)) {
    const lineEnd = source.indexOf("\n", textStart);
    textStart = lineEnd === -1 ? source.length : lineEnd + 1;
  }
  let i = textStart;
  const text = (to: number): void => {
    if (to > textStart) segments.push({ kind: "text", at: textStart, end: to, text: source.slice(textStart, to) });
  };
  for (;;) {
    if ((segments.length & 63) === 63) yield;
    const open = nextDelimiter(source, i);
    if (open === undefined) {
      text(source.length);
      break;
    }
    if (open.kind === "stray") {
      throw new SyntaxFault(open.at, "syntax error: unexpected #}", 'write {{ "#}" }} for these two characters');
    }
    const { at } = open;
    const width = open.kind === "block" ? 3 : 2;
    // A dash after an opening delimiter is a trim marker only before whitespace: `{{-1}}` is minus one.
    const trimLeft = source[at + width] === "-" && (open.kind === "comment" || isSpace(source[at + width + 1]));
    text(at);
    if (open.kind === "comment") {
      i = endOfComment(source, at);
      const trimRight = source[i - 3] === "-" && i - at > 4;
      segments.push({ kind: "comment", at, end: i, tokens: [], trimLeft, trimRight, closeAt: i - 2 });
    } else {
      let close: TagEnd = "}}";
      if (open.kind === "block") close = "%%}";
      else if (open.kind === "statement") close = "%}";
      const scanned = scanCode(source, at + width + (trimLeft ? 1 : 0), close, at);
      i = scanned.next;
      const { trimRight } = scanned;
      segments.push({
        kind: open.kind,
        at,
        end: i,
        tokens: scanned.tokens,
        trimLeft,
        trimRight,
        closeAt: scanned.closeAt,
      });
      if (open.kind === "statement" && scanned.tokens[0]?.text === "raw" && scanned.tokens[0].kind === "keyword") {
        const end = endOfRaw(source, i, scanned.tokens[1]?.text ?? "", at);
        segments.push({ kind: "text", at: i, end, text: source.slice(i, end) });
        textStart = i = end;
        continue;
      }
    }

    textStart = i;
  }
  applyWhitespaceControl(source, segments);
  return segments;
}

function nextDelimiter(source: string, from: number): { kind: TagSegment["kind"] | "stray"; at: number } | undefined {
  for (let i = from; i < source.length; i++) {
    const c = source[i];
    const next = source[i + 1];
    if (c === "#" && next === "}") return { kind: "stray", at: i };
    if (c !== "{") continue;
    if (next === "{") return { kind: "show", at: i };
    if (next === "#") return { kind: "comment", at: i };
    if (next === "%") return { kind: source[i + 2] === "%" ? "block" : "statement", at: i };
  }
  return undefined;
}

/** Returns the offset after a comment. Comments can be nested. */
function endOfComment(source: string, at: number): number {
  let depth = 1;
  for (let i = at + 2; i < source.length; i++) {
    if (source[i] === "{" && source[i + 1] === "#") {
      depth++;
      i++;
    } else if (source[i] === "#" && source[i + 1] === "}") {
      depth--;
      i++;
      if (depth === 0) return i + 1;
    }
  }
  throw new SyntaxFault(at, "syntax error: comment not terminated", "comments nest: each {# needs its own #}");
}

function endOfRaw(source: string, from: number, marker: string, openedAt: number): number {
  const pattern = new RegExp(`\\{%-?\\s*end(?:\\s+raw)?${marker === "" ? "" : `\\s+${marker}`}\\s*-?%\\}`, "g");
  pattern.lastIndex = from;
  const found = pattern.exec(source);
  if (found === null) {
    throw new SyntaxFault(
      openedAt,
      `syntax error: unexpected EOF, expecting {% end raw${marker === "" ? "" : ` ${marker}`} %}`,
    );
  }
  return found.index;
}
