/**
 * Represents a template's output as segments: literal text, and slots that are filled later with snippet output or
 * declared sections. While a template runs, a placeholder token stands for each declaration. Tokens become slots when
 * the run ends, so cached output contains no tokens.
 */
import { TemplateFault } from "../../templating/index.ts";
import type { BackendDeclaration } from "../registry/backend-declaration.ts";
import type { GroupLayout } from "./profile-text.ts";

/** The slot where all shared `defaults` sections (profiles) are printed. */
export interface ProfileGroupSlot {
  readonly kind: "profiles";
  readonly layout: GroupLayout;
}

/** The place to which the profiles move if they can. It is removed when the run ends. */
interface ProfileTargetSlot {
  readonly kind: "profile-target";
}

/** The slot for a declared backend. It stays empty if another declaration of that name wins. */
export interface BackendSlot {
  readonly kind: "backend";
  readonly backend: BackendDeclaration;
}

/** The slot for a `defaults` section that was declared with `planRegistry.Section`. */
export interface SectionSlot {
  readonly kind: "section";
  readonly text: string;
}

export interface MountSlot {
  readonly kind: "mount";
  readonly snippet: string;
}

/**
 * The slot for the strings that snippets published in one cell, which is a named key-value table. It is filled with one
 * string per key, sorted by the rank that the publisher gave it.
 */
export interface FragmentSlot {
  readonly kind: "fragment";
  /** Identifies the cell and the separator. */
  readonly key: string;
  readonly cell: string;
  readonly separator: string;
}

export type Slot = FragmentSlot | ProfileGroupSlot | ProfileTargetSlot | BackendSlot | SectionSlot | MountSlot;
export type Segment = string | Slot;

const MARK = "\u0001";
const TOKEN = new RegExp(`${MARK}haptic:[^${MARK}]*:(\\d+)${MARK}`, "g");
/** A token's number is padded, so that all tokens have one length. */
const DIGITS = 9;

/** Creates and resolves placeholder tokens. The nonce keeps text in watched objects from forging one. */
export class Tokens {
  readonly #head: string;
  readonly #slots: Slot[] = [];
  hasFragments = false;

  constructor(nonce: string) {
    this.#head = `${MARK}haptic:${nonce}:`;
  }

  make(slot: Slot): string {
    this.hasFragments ||= slot.kind === "fragment";
    return `${this.#head}${String(this.#slots.push(slot) - 1).padStart(DIGITS, "0")}${MARK}`;
  }

  /** Replaces the tokens of fragments with `textOf`, and keeps the others. */
  resolveFragments(text: string, textOf: (slot: FragmentSlot) => string): string {
    if (!this.hasFragments || !text.includes(this.#head)) return text;
    return text.replace(TOKEN, (token, number: string) => {
      const slot = token.startsWith(this.#head) ? this.#slots[Number(number)] : undefined;
      return slot?.kind === "fragment" ? textOf(slot) : token;
    });
  }

  hasOnlyFragments(text: string): boolean {
    // Test the length first. Searching flattens a string, which is quadratic in a loop that appends to it.
    if (!this.hasFragments || text.length % (this.#head.length + DIGITS + MARK.length) !== 0) return false;
    return this.split(text).every((segment) => typeof segment === "object" && segment.kind === "fragment");
  }

  /** Throws when `text` contains a token, which would never be resolved there. */
  forbid(text: string, where: string): void {
    if (this.#slots.length > 0 && text.includes(this.#head)) {
      throw new TemplateFault(`${where} contains a placeholder`, "print the results of planRegistry directly");
    }
  }

  /** Splits text at its tokens, and replaces each token with its slot. */
  split(text: string): Segment[] {
    const segments: Segment[] = [];
    let from = 0;
    for (;;) {
      const at = text.indexOf(this.#head, from);
      const end = at < 0 ? -1 : text.indexOf(MARK, at + this.#head.length);
      if (end < 0) break;
      const slot = this.#slots[Number(text.slice(at + this.#head.length, end))];
      if (at > from) segments.push(text.slice(from, at));
      if (slot !== undefined) segments.push(slot);
      from = end + 1;
    }
    if (from < text.length) segments.push(from === 0 ? text : text.slice(from));
    return segments;
  }
}

const NOTHING: readonly Segment[] = [];

/** Collects a run's output as segments. */
export class OutputSink {
  readonly #tokens: Tokens;
  readonly #segments: Segment[] = [];
  readonly #onMount: (snippet: string) => void;
  #text = "";

  constructor(tokens: Tokens, onMount: (snippet: string) => void) {
    this.#onMount = onMount;
    this.#tokens = tokens;
  }

  readonly text = (chunk: string): void => {
    this.#text += chunk;
  };

  readonly mount = (snippet: string): void => {
    this.#onMount(snippet);
    this.#flush();
    this.#segments.push({ kind: "mount", snippet });
  };

  segments(): readonly Segment[] {
    this.#flush();
    // Copy to the exact size: in V8, an array that grew by `push` has capacity for at least 17 elements.
    return this.#segments.length === 0 ? NOTHING : this.#segments.slice();
  }

  #flush(): void {
    if (this.#text !== "") this.#segments.push(...this.#tokens.split(this.#text));
    this.#text = "";
  }
}

/**
 * Joins segments, filling each slot with `textOf`. An empty slot on its own line removes that line, and slot text that
 * ends with a newline leaves no blank line after it.
 */
export function resolveText(segments: readonly Segment[], textOf: (slot: Slot) => string): string {
  let out = "";
  let skipNewline = false;
  for (const segment of segments) {
    if (typeof segment === "string") {
      out += skipNewline && segment.startsWith("\n") ? segment.slice(1) : segment;
      skipNewline = false;
      continue;
    }
    const text = textOf(segment);
    if (text === "") out = out.replace(/(^|\n)[ \t]+$/, "$1");
    out += text;
    skipNewline = out === "" || out.endsWith("\n");
  }
  return out;
}
