/** Chooses the entries of a crt-list that HAProxy has to load. */
import { sha256 } from "../../plan/index.ts";
import type { PlanFile } from "../../plan/types.ts";
import { firstEntry, newEntries, type Piece, selectEntries } from "./excerpt.ts";
import type { FileIndex } from "./file-index.ts";
import { linesOf, referencesOf, type Section } from "./sections.ts";
import { baseName, intersects, wordsOf, wordsOfBlock } from "./words.ts";

/** Bind words that have no effect on how a certificate is loaded. */
const SOCKET_OPTIONS = /^bind\s+"?(quic)?\S*|\s(?:name\s+\S+|accept-proxy|v4v6|v6only|strict-sni)(?=\s|$)/g;

/** The settings that the entries of a list are loaded with: global ones, certificate stores, and the lines that name the list. */
export function tlsSettings(list: PlanFile, shared: readonly Section[]): string {
  const name = baseName(list.path);
  const lines = shared.flatMap((section) => {
    if (section.keyword === "global" || section.keyword === "crt-store")
      return linesOf(section).filter((line) => !/^(?:tune\.)?lua\b/.test(line));
    if (!referencesOf(section).has(name)) return [];
    return linesOf(section).flatMap((line) =>
      line.startsWith(".") || line.includes(name) ? line.replace(SOCKET_OPTIONS, "$1") : [],
    );
  });
  return sha256([...new Set(lines)].join("\n"));
}

export interface CrtListChange {
  readonly list: PlanFile;
  /** Undefined when no earlier result applies. */
  readonly before: PlanFile | undefined;
  readonly settings: string;
  /** Base names. */
  readonly changedFiles: ReadonlySet<string>;
}

export interface CrtListSelection {
  readonly pieces: readonly Piece[];
  /** Identify the selected entries with their settings and files. */
  readonly digests: readonly string[];
}

export function selectCertificates(
  { list, before, settings, changedFiles }: CrtListChange,
  files: FileIndex,
  hasPassed: (digest: string) => boolean,
): CrtListSelection {
  const renewed = selectEntries(
    list,
    (block) => changedFiles.size > 0 && intersects(wordsOfBlock(block), changedFiles),
    (text) => intersects(wordsOf(text), changedFiles),
  );
  const pieces = new Map<number, Piece>();
  const digests: string[] = [];
  for (const piece of [...newEntries(list, before), ...renewed]) {
    const named = files.named(wordsOf(piece.text)).map(({ digest }) => digest);
    const digest = sha256([settings, piece.text, ...named].join(" "));
    if (hasPassed(digest)) continue;
    pieces.set(piece.line, piece);
    digests.push(digest);
  }
  // A bind needs at least one certificate, and the first entry is its default.
  const first = firstEntry(list);
  if (first !== undefined) pieces.set(first.line, first);
  return { pieces: [...pieces.values()].sort((a, b) => a.line - b.line), digests };
}
