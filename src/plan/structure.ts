/**
 * The structure tree: the text of haproxy.cfg outside the backends and `defaults` sections that templates declare to
 * the controller. It is cut at section headers, so that a reload's reason can name the section. Only lines without
 * indentation are looked at; nothing is parsed further.
 */
import { sha256 } from "./tree/digest.ts";
import type { Digest } from "./types.ts";

/** First words of lines that begin a section. */
const HEADERS = new Set([
  "acme",
  "backend",
  "cache",
  "crt-store",
  "defaults",
  "dynamic-update",
  "fcgi-app",
  "frontend",
  "global",
  "healthcheck",
  "http-errors",
  "listen",
  "log-forward",
  "log-profile",
  "mailers",
  "peers",
  "program",
  "resolvers",
  "ring",
  "traces",
  "userlist",
]);

/** The first word of a line that begins a section; undefined for any other line. */
export function sectionKeyword(line: string): string | undefined {
  const word = /^[a-z-]+(?=\s|$)/.exec(line)?.[0];
  return word !== undefined && HEADERS.has(word) ? word : undefined;
}

const SEPARATOR = "\t";

/** The pseudo-header of the text before the first section. */
export const PREAMBLE = "head of haproxy.cfg";

/** Pseudo-headers for structure keys that do not belong to a section. */
export const SECTION_ORDER = "the order of sections";
export const POST_PROCESSING = "postProcessing of haproxy.cfg";

/** Marks a line that may stay in a running worker after its removal from haproxy.cfg. Its position is not tracked. */
const REMOVABLE_MARKER = " # haptic:removable";

export const withoutMarker = (line: string): string =>
  line.endsWith(REMOVABLE_MARKER) ? line.slice(0, -REMOVABLE_MARKER.length).trimEnd() : line;

/** A piece of text under one header. */
export interface StructurePiece {
  readonly header: string;
  readonly digest: Digest;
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
  const flush = (): void => {
    if (body !== "") pieces.push({ header: current, digest: sha256(body) });
    body = "";
  };
  let continued = false;
  for (const raw of text.split("\n")) {
    const line = raw.trim();
    if (line === "" || (line.startsWith("#") && !continued)) continue;
    const directive = continued ? line : withoutMarker(line);
    continued = line.endsWith("\\");
    const isHeader = sectionKeyword(raw) !== undefined;
    if (isHeader) {
      flush();
      current = directive.replace(/\s+/g, " ");
    }
    if (directive === line) body += `${raw.trimEnd()}\n`;
    else pieces.push({ header: current, digest: sha256(isHeader ? current : directive), isRemovable: true });
  }
  flush();
  return { pieces, header: current };
}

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
