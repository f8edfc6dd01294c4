/** Chooses the entries of a crt-list that `haproxy -c` has to load to validate a change. */
import { baseName, sha256 } from "../../../engine/plan/index.ts";
import type { Block, PlanFile } from "../../../engine/plan/types.ts";
import { kindOfEntry } from "./certificate-kind.ts";
import { firstEntry, newEntries, type Piece, selectEntries } from "./excerpt.ts";
import type { FileIndex } from "./file-index.ts";
import { linesOf, referencesOf, type Section } from "./sections.ts";
import { INDEPENDENT } from "./select-sections.ts";
import { intersects, wordsOf, wordsOfBlock } from "./words.ts";

/** Bind words that have no effect on how a certificate is loaded. */
const SOCKET_OPTIONS = /^bind\s+"?(quic)?\S*|\s(?:name\s+\S+|accept-proxy|v4v6|v6only|strict-sni)(?=\s|$)/g;

/** Global directives that can affect how a certificate is loaded, including conditionals and variables. */
const TLS_DIRECTIVE = /^(?:\.|(?:no\s+)?\S*(?:ssl|tls|crt|ca-|key|issuers|ocsp|quic|acme|env|default-path))/;

export const isTlsSetting = (line: string): boolean => TLS_DIRECTIVE.test(line) && !INDEPENDENT.test(line);

/** `kindOfEntry` blocks the event loop for about half a millisecond, so only this many entries are classified. */
const MAX_KINDS = 64;

const isConditional = (line: string): boolean => line.startsWith(".");

/** The lines of haproxy.cfg that name the crt-list, and the conditionals (`.if`) of their sections. */
export function bindsOf(list: PlanFile, shared: readonly Section[]): string[] {
  const name = baseName(list.path);
  const sections = shared.filter((section) => referencesOf(section).has(name));
  return sections.flatMap(linesOf).filter((line) => isConditional(line) || line.includes(name));
}

/** Digest of the settings that the entries of a list are loaded with. */
export function tlsSettings(list: PlanFile, shared: readonly Section[]): string {
  const global = shared.flatMap((section) => {
    if (section.keyword === "crt-store") return linesOf(section);
    if (section.keyword !== "global") return [];
    return linesOf(section).filter(isTlsSetting);
  });
  // "$1" keeps the word `quic`, and drops the address and the other options.
  const binds = bindsOf(list, shared).map((line) => line.replace(SOCKET_OPTIONS, "$1"));
  return sha256([...new Set([...global, ...binds])].join("\n"));
}

/** Only a bind with `strict-sni` accepts an empty list. */
export const needsCertificate = (list: PlanFile, shared: readonly Section[]): boolean =>
  bindsOf(list, shared).some((line) => !isConditional(line) && !/\sstrict-sni\b/.test(line));

export interface CrtListChange {
  readonly list: PlanFile;
  /** The previous version of the list; undefined if its validation result cannot be reused. */
  readonly before: PlanFile | undefined;
  readonly settings: string;
  readonly needsEntry: boolean;
  /** Base names of the files that changed. */
  readonly changedFiles: ReadonlySet<string>;
  /** Whether to skip an entry if another of its kind has passed. */
  readonly byKind: boolean;
}

export interface CrtListSelection {
  readonly pieces: readonly Piece[];
  /** The digest of each selected entry, covering its text, settings and files, and that of its kind. */
  readonly digests: readonly string[];
}

/** Selects the entries that are new or name a changed file, unless they have passed an earlier check. */
export function selectCertificates(
  { list, before, settings, needsEntry, changedFiles, byKind }: CrtListChange,
  files: FileIndex,
  hasPassed: (digest: string) => boolean,
): CrtListSelection {
  const mayNameChangedFile = (block: Block) => changedFiles.size > 0 && intersects(wordsOfBlock(block), changedFiles);
  const renewed = selectEntries(list, mayNameChangedFile, (text) => intersects(wordsOf(text), changedFiles));
  const pieces = new Map<number, Piece>();
  const digests: string[] = [];
  const changed = new Map([...newEntries(list, before), ...renewed].map((piece) => [piece.line, piece]));
  for (const [position, piece] of [...changed.values()].entries()) {
    const entryFiles = files.named(wordsOf(piece.text));
    const entryDigest = sha256([settings, piece.text, ...entryFiles.map(({ digest }) => digest)].join(" "));
    if (hasPassed(entryDigest)) continue;
    const kind = byKind && position < MAX_KINDS ? kindOfEntry(piece.text, entryFiles) : undefined;
    const kindDigests = kind === undefined ? [] : [sha256(`${settings} ${kind}`)];
    if (kindDigests.some(hasPassed)) continue;
    pieces.set(piece.line, piece);
    digests.push(entryDigest, ...kindDigests);
  }
  const first = needsEntry && pieces.size === 0 ? firstEntry(list) : undefined;
  if (first !== undefined) pieces.set(first.line, first);
  return { pieces: [...pieces.values()].sort((a, b) => a.line - b.line), digests };
}
