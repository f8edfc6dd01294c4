/** Splits haproxy.cfg text at section headers, so that a post-processor can work section by section. */
import { sectionKeyword } from "../../plan/index.ts";

export interface SectionCut {
  /** The text before the first section header. */
  readonly head: string;
  /** The last section, which may continue in the next part of the file. "" if the text has no section header. */
  readonly last: string;
  /**
   * The complete sections between `head` and `last`. Pass the text that was split; the sections are not stored, to keep
   * a cached `SectionCut` small.
   */
  whole(text: string): readonly string[];
}

/** `text` must start at the beginning of a line. */
export function cutSections(text: string): SectionCut {
  const starts: number[] = [];
  for (let at = 0; at < text.length;) {
    const newline = text.indexOf("\n", at);
    const first = text.charCodeAt(at);
    // Headers start with a lowercase letter. Most lines are indented and can be skipped at once.
    if (
      first >= 0x61 &&
      first <= 0x7a &&
      sectionKeyword(text.slice(at, newline < 0 ? undefined : newline)) !== undefined
    ) {
      starts.push(at);
    }
    at = newline < 0 ? text.length : newline + 1;
  }
  const last = starts.at(-1);
  return {
    head: starts.length === 0 ? text : text.slice(0, starts[0]),
    last: last === undefined ? "" : text.slice(last),
    whole: (again) => starts.slice(0, -1).map((start, i) => again.slice(start, starts[i + 1])),
  };
}
