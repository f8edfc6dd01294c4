/**
 * Finds the crt-list entries that a full check need not load twice, and builds the files for a check without them.
 *
 * An entry is remembered by a digest of:
 *
 * - its line and its certificate;
 * - the files that HAProxy loads beside it without their being named, such as `.key`, `.issuer` and `.sctl`;
 * - the global TLS settings, the list's binds with their conditionals, and the files that those name.
 *
 * The full check is the safety net of the reduced one, so it trusts only its own passes, and never goes by a
 * certificate's kind. It always loads:
 * - a list's first entry, and one with the filter `*`, because it is a default certificate
 * - an entry with options, or whose file something else names, because two uses of one file can conflict
 * - a certificate with an `.ocsp` file, because the response expires
 * - everything, if `crt` names a directory, a conditional spans sections, or `global` has `issuers-chain-path`,
 *   `ssl-passphrase-cmd` or `zero-warning`, because the digest does not cover what then decides the verdict
 */
import { baseName, sha256 } from "../../../engine/plan/index.ts";
import type { PlanFile, RenderPlan } from "../../../engine/plan/types.ts";
import { bindsOf, isTlsSetting } from "./crt-lists.ts";
import { firstEntry, withText } from "./excerpt.ts";
import { FileIndex, isCompanion } from "./file-index.ts";
import { loadsDirectory, sharedSections } from "./reduce.ts";
import { closesConditionals, indexSections, linesOf, referencesOf, type Section, type Span } from "./sections.ts";
import { textOf, wordsOf } from "./words.ts";

/** A crt-list entry whose verdict depends on nothing but what its digest covers. */
export interface SkippableEntry {
  /** The path of the crt-list. */
  readonly list: string;
  /** The number of lines before the entry. */
  readonly line: number;
  readonly text: string;
  readonly certificate: PlanFile;
  /** Covers the entry's text, the TLS settings, and every file that HAProxy loads with either. */
  readonly digest: string;
}

/** A relative path and host names. It has no options, and no filter `*`, which marks a default certificate. */
const PLAIN_ENTRY = /^((?:[\w-]+\/)*[\w.-]+)(?: !?(?:\*\.)?[\w.-]+)*\n$/;

/** With these global directives, an entry's verdict can depend on a directory, a program or other entries. */
const UNTRACKED_DIRECTIVE = /^(?:issuers-chain-path|ssl-passphrase-cmd|zero-warning)\b/;

/** The number of lines read before yielding to the event loop: about 3 ms of work. */
const SLICE = 256;

const contentOf = (file: PlanFile): string => file.blocks.map(textOf).join("");
const splitLines = (file: PlanFile): string[] => contentOf(file).split(/(?<=\n)/);
const identify = ({ path, digest }: PlanFile): string => `${path} ${digest}`;

/** The key of `site.crt` can be `site.crt.key` or `site.key`, so companions are matched without any extension. */
const stemOf = ({ path }: PlanFile): string => baseName(path).split(".")[0]!;

const globalLines = (shared: readonly Section[]): string[] =>
  shared.filter(({ keyword }) => keyword === "global").flatMap(linesOf);

export async function findSkippableEntries(plan: RenderPlan, pause: () => Promise<void>): Promise<SkippableEntry[]> {
  const spans = await indexSections(plan, pause);
  const files = new FileIndex(plan);
  const shared = sharedSections(spans);
  if (hasUntrackedInputs(shared, files)) return [];
  const companionsByStem = Map.groupBy(files.others.filter(isCompanion), stemOf);
  const namedElsewhere = new Set(filesNamedByConfiguration(spans, files));
  const entries: SkippableEntry[] = [];

  for (const list of files.others.filter(({ kind }) => kind === "crtlist")) {
    const settings = digestSettings(list, shared, files);
    const defaultLine = firstEntry(list)?.line;
    for (const [line, text] of splitLines(list).entries()) {
      if (line % SLICE === 0) await pause();
      const certificate = settings === undefined || line === defaultLine ? undefined : certificateOf(text, files);
      const companions = (certificate && companionsByStem.get(stemOf(certificate))) ?? [];
      // An OCSP response expires, so the same files can get another verdict later.
      if (certificate === undefined || companions.some(({ path }) => path.endsWith(".ocsp"))) {
        for (const file of files.named(wordsOf(text))) namedElsewhere.add(file);
        continue;
      }
      const digest = sha256([settings, text, identify(certificate), ...companions.map(identify)].join("\n"));
      entries.push({ list: list.path, line, text, certificate, digest });
    }
  }
  return entries.filter(({ certificate }) => !namedElsewhere.has(certificate));
}

/** Whether something that no digest covers can decide which certificates HAProxy loads, or how. */
function hasUntrackedInputs(shared: readonly Section[], files: FileIndex): boolean {
  const hasOpenConditional = shared.some(({ text }) => !closesConditionals(text));
  const hasUntrackedDirective = globalLines(shared).some((line) => UNTRACKED_DIRECTIVE.test(line));
  return hasOpenConditional || hasUntrackedDirective || loadsDirectory(new Set(shared), files);
}

/** The files that haproxy.cfg names, directly or through another file, such as a Lua script. */
function filesNamedByConfiguration(spans: readonly Span[], files: FileIndex): PlanFile[] {
  const references = [...sharedSections(spans).map(referencesOf), ...spans.map((span) => span.references)];
  return references.flatMap((words) => files.reachable(words));
}

/** Undefined if no line names the list, because it is then unknown whether and how HAProxy loads it. */
function digestSettings(list: PlanFile, shared: readonly Section[], files: FileIndex): string | undefined {
  const binds = bindsOf(list, shared);
  if (binds.length === 0) return undefined;
  const lines = [...globalLines(shared).filter(isTlsSetting), ...binds];
  const namedFiles = files.named(wordsOf(lines.join("\n"))).filter(({ kind }) => kind !== "crtlist");
  // HAProxy does not finish the TLS setup of a disabled frontend.
  const disabled = shared.filter((section) => linesOf(section).includes("disabled")).map(({ name }) => name);
  return sha256(JSON.stringify([list.path, lines, namedFiles.map(identify), disabled]));
}

/** Undefined unless the entry is plain and can mean only one file of the plan. */
function certificateOf(entry: string, files: FileIndex): PlanFile | undefined {
  const path = PLAIN_ENTRY.exec(entry)?.[1];
  if (path === undefined) return undefined;
  const [file, ...namesakes] = files.named(new Set([baseName(path)]));
  if (file?.kind !== "cert" || namesakes.length > 0 || isCompanion(file)) return undefined;
  return `/${file.path}`.endsWith(`/${path}`) ? file : undefined;
}

/** Replaces the entries with empty lines, so that HAProxy's alerts name the lines of the real lists. */
export function withoutEntries(files: readonly PlanFile[], entries: readonly SkippableEntry[]): PlanFile[] {
  const entriesByList = Map.groupBy(entries, ({ list }) => list);
  return files.map((file) => {
    const omitted = entriesByList.get(file.path);
    if (omitted === undefined) return file;
    const lines = splitLines(file);
    for (const { line } of omitted) lines[line] = "\n";
    return withText(file, lines.join(""));
  });
}

/** Appends the entries to their lists, and adds their certificates. */
export function withEntries(files: readonly PlanFile[], entries: readonly SkippableEntry[]): PlanFile[] {
  const entriesByList = Map.groupBy(entries, ({ list }) => list);
  const extended = files.map((file) => {
    const added = entriesByList.get(file.path);
    return added === undefined ? file : withText(file, contentOf(file) + added.map(({ text }) => text).join(""));
  });
  return [...new Set([...extended, ...entries.map(({ certificate }) => certificate)])];
}
