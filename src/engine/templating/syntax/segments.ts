/** The text and tags that the lexer splits a template into. */
import type { Token } from "./tokens.ts";

export interface TextSegment {
  readonly kind: "text";
  readonly at: number;
  /** End offset in the template, before whitespace control. */
  readonly end: number;
  text: string;
}

export interface TagSegment {
  readonly kind: "show" | "statement" | "block" | "comment";
  readonly at: number;
  readonly end: number;
  readonly tokens: readonly Token[];
  readonly trimLeft: boolean;
  readonly trimRight: boolean;
  readonly closeAt: number;
}

export type Segment = TextSegment | TagSegment;
