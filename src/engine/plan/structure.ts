/**
 * The structure tree: the text of haproxy.cfg outside the backends and `defaults` sections that templates declare to
 * the controller. It is cut at section headers, so that a reload's reason can name the section. Only lines without
 * indentation are looked at; nothing is parsed further.
 */
import { SECTION_KEYWORDS } from "../../common/section-keywords.ts";
import { sha256 } from "./tree/digest.ts";
import type { Digest } from "./types.ts";

/** The first word of a line that begins a section; undefined for any other line. */
export function sectionKeyword(line: string): string | undefined {
  const word = /^[a-z-]+(?=\s|$)/.exec(line)?.[0];
  return word !== undefined && SECTION_KEYWORDS.has(word) ? word : undefined;
}

const SEPARATOR = "\t";

/** The pseudo-header of the text before the first section. */
export const PREAMBLE = "head of haproxy.cfg";

/** Pseudo-headers for structure keys that do not belong to a section. */
export const SECTION_ORDER = "the order of sections";
export const POST_PROCESSING = "postProcessing of haproxy.cfg";

/** Marks a line that may stay in a running worker after its removal from haproxy.cfg. Its position is not tracked. */
const REMOVABLE_MARKER = " # haptic:removable";

/**
 * Marks a line that no route needs for its protection, because it cannot reject a request or can only admit one. On a
 * header it covers the section. A line with both markers has this one first.
 */
export const NO_GUARD_MARKER = " # haptic:no-guard";

/** Marks a line whose addition or removal needs no reload. The worker gets the change with its next one. */
const DEFERRED_MARKER = " # haptic:deferred";

const withoutSuffix = (line: string, marker: string): string =>
  line.endsWith(marker) ? line.slice(0, -marker.length).trimEnd() : line;

export const withoutMarker = (line: string): string =>
  withoutSuffix(withoutSuffix(line, REMOVABLE_MARKER), NO_GUARD_MARKER);

export const isMarkedNoGuard = (line: string): boolean =>
  withoutSuffix(line, REMOVABLE_MARKER).endsWith(NO_GUARD_MARKER);

/** The guard digest of text that has only marked lines. */
const NO_GUARDS = "none";

/** A piece of text under one header. */
export interface StructurePiece {
  readonly header: string;
  readonly digest: Digest;
  /**
   * The digest that the piece would have without its lines that are marked as no guards. `hasChangedGuards` compares it
   * to tell whether a pending reload may change a route's protection.
   */
  readonly guardDigest: Digest;
  /** A single marked line, which can be removed without a reload. */
  readonly isRemovable?: true;
}

/**
 * Splits text at section headers. `header` is the section in which the text begins. Blank lines and comments are
 * dropped, except for a comment that continues a line ending in a backslash.
 */
export function structurePieces(
  text: string,
  header: string,
): { readonly pieces: readonly StructurePiece[]; readonly header: string } {
  const pieces: StructurePiece[] = [];
  let current = header;
  let body = "";
  let guards = "";
  const flush = (): void => {
    if (body === "") return;
    const digest = sha256(body);
    let guardDigest = NO_GUARDS;
    if (guards === body) guardDigest = digest;
    else if (guards !== "") guardDigest = sha256(guards);
    pieces.push({ header: current, digest, guardDigest });
    [body, guards] = ["", ""];
  };
  let continued = false;
  let isSectionMarked = false;
  for (const raw of text.split("\n")) {
    const line = raw.trim();
    if (line === "" || (!continued && (line.startsWith("#") || line.endsWith(DEFERRED_MARKER)))) continue;
    // A marker counts only on a line that does not continue another.
    const isRemovable = !continued && line.endsWith(REMOVABLE_MARKER);
    const isMarked = !continued && isMarkedNoGuard(line);
    continued = line.endsWith("\\");
    // HAProxy also accepts an indented header, so that ends a marked section too.
    if (sectionKeyword(line) !== undefined) isSectionMarked = isMarked;
    const isGuard = !isMarked && !isSectionMarked;
    // Only a header without indentation starts a new piece.
    const isHeader = sectionKeyword(raw) !== undefined;
    if (isHeader) {
      flush();
      current = withoutMarker(line).replace(/\s+/g, " ");
    }
    // A removable line is a piece of its own, so that its removal leaves the section's digest as it is.
    if (isRemovable) {
      const digest = sha256(isHeader ? current : withoutMarker(line));
      pieces.push({ header: current, digest, guardDigest: isGuard ? digest : NO_GUARDS, isRemovable });
      continue;
    }
    body += `${raw.trimEnd()}\n`;
    if (isGuard) guards += `${raw.trimEnd()}\n`;
  }
  flush();
  return { pieces, header: current };
}

/** Combines pieces that share one key of the structure tree. */
export function joinPieces(pieces: readonly StructurePiece[]): Omit<StructurePiece, "header"> {
  const guards = pieces.map(({ guardDigest }) => guardDigest).filter((digest) => digest !== NO_GUARDS);
  return {
    digest: sha256(pieces.map(({ digest }) => digest).join(" ")),
    guardDigest: guards.length === 0 ? NO_GUARDS : sha256(guards.join(" ")),
  };
}

/** A piece's value in the structure tree: its digest, followed by its guard digest if that differs. */
export const structureValue = ({ digest, guardDigest }: Omit<StructurePiece, "header">): string =>
  guardDigest === digest ? digest : `${digest} ${guardDigest}`;

/** The guard digest in a value of the structure tree. An absent piece has no guards. */
export const guardDigestOf = (value = NO_GUARDS): Digest => value.slice(value.indexOf(" ") + 1);

/** The key of a piece in the structure tree: its section, then a discriminator that is unique within the section. */
export function structureKey(header: string, discriminator: string): string {
  return header + SEPARATOR + discriminator;
}

/** Key of a removable line in the structure tree. */
export const removableKey = (header: string, digest: Digest): string => structureKey(header, `removable ${digest}`);

/**
 * Whether this structure difference is the removal of a removable line, which the worker keeps until its next reload.
 */
export function isDeferredRemoval({ key, after }: Readonly<{ key: string; after: Digest | undefined }>): boolean {
  return after === undefined && key.startsWith(removableKey(sectionOf(key), ""));
}

/**
 * The key suffix for the text that a snippet wrote for one object (`namespace\0name`). `index` numbers the places in
 * haproxy.cfg that include per-object snippet output.
 */
export function mountDiscriminator(index: number, snippet: string, key: string): string {
  return `mount ${index} ${snippet} ${key}`;
}

/** The snippet and the object (`namespace/name`) whose text a key stands for; no snippet for haproxy.cfg's own text. */
export function sourceOf(key: string): { readonly snippet?: string; readonly object: string } {
  const match = /^mount \d+ (.+) (\S*)$/s.exec(key.slice(key.indexOf(SEPARATOR) + 1));
  if (match === null) return { object: "" };
  return { snippet: match[1] as string, object: (match[2] as string).replace(/^\0/, "").replace("\0", "/") };
}

/** The section that a key of the structure tree belongs to. */
export function sectionOf(key: string): string {
  return key.split(SEPARATOR, 1)[0] as string;
}
