/** Computes the runtime operations or reload reasons for a changed crt-list. */
import { X509Certificate } from "node:crypto";
import { joinBlocks } from "../tree/chunks.ts";
import { affectedEntries } from "../files/crt-list-changes.ts";
import { type CrtListEntry, selectingNames } from "../files/crt-list.ts";
import type { DiffBuilder } from "./diff-builder.ts";
import type { Op } from "../ops.ts";
import { isTooLong } from "../files/payloads.ts";
import { changeOf } from "../reasons/reasons.ts";
import type { ReloadRuleName } from "../reasons/reload-rules.ts";
import type { PlanFile, RenderPlan } from "../types.ts";

interface ListContext {
  readonly next: RenderPlan;
  readonly builder: DiffBuilder;
  /** Names the object that caused the list to change. */
  readonly object: () => string;
}

/**
 * Adds and removes crt-list entries at run time. HAProxy appends a new entry, which is equivalent to its position in
 * the file only if no later entry matches the same names. The first entry is the default certificate and must not
 * change, unless the list is declared to have no default (strict-sni).
 */
export function changedCrtList(before: PlanFile, after: PlanFile, { next, builder, object }: ListContext): void {
  const requireReload = (rule: ReloadRuleName, what: string, field = "entries", change = ""): void =>
    builder.reload(rule, `crt-list ${after.path}${what}`, () => ({
      section: after.path,
      field,
      change,
      object: object(),
    }));
  if (builder.holds("crtLists", after.path) === false) return;
  const affected = affectedEntries(before.blocks, after.blocks);
  if (affected === undefined) return requireReload("crt-list-lines", " changed in a way that cannot be compared");
  const [old, now] = affected;
  const grown = grownEntries(old, now);
  // An entry that only gained server names counts as unchanged. The new names are added as another entry for the same
  // certificate.
  const lineOf = (entry: CrtListEntry): string => grown.get(entry)?.line ?? entry.line;
  const oldLines = new Set(old.map((entry) => entry.line));
  const newLines = new Set(now.map(lineOf));
  const gone = old.filter((entry) => !newLines.has(entry.line));
  const added = now.filter((entry) => !oldLines.has(lineOf(entry)));
  const unchanged = old.length === now.length && old.every((entry, i) => entry.line === now[i]?.line);
  if (unchanged) return;
  const firstStays = old[0] !== undefined && now[0] !== undefined && old[0].line === lineOf(now[0]);
  if (!firstStays && (before.defaultFirst !== false || after.defaultFirst !== false)) {
    return requireReload(
      "crt-list-first",
      " changed its first entry",
      "entries[0]",
      changeOf(old[0]?.cert, now[0]?.cert),
    );
  }
  const keptOld = old.filter((entry) => newLines.has(entry.line));
  const keptNew = now.map((entry) => grown.get(entry) ?? entry).filter((entry) => oldLines.has(entry.line));
  const moved = keptOld.find((entry, i) => entry.line !== keptNew[i]?.line);
  if (keptOld.length !== keptNew.length || (moved !== undefined && !hasSameOrderPerName(keptOld, keptNew))) {
    return requireReload("crt-list-order", " changed its order", `entries, from ${moved?.cert ?? "the first"} on`);
  }
  const remaining = Map.groupBy(now, (entry) => entry.cert);
  const kept = new Set(keptOld.map((entry) => entry.cert));
  /** Certificates whose entries are all replaced by one new entry. */
  const replaced = new Set<string>();
  const removals: Op[] = [];
  for (const [cert, entries] of Map.groupBy(gone, (entry) => entry.cert)) {
    const rest = remaining.get(cert) ?? [];
    const filters = new Set(entries.flatMap((entry) => entry.filters));
    const overlapping = rest.filter((entry) => entry.filters.some((name) => filters.has(name)));
    const areNamed = entries.every((entry) => entry.filters.length > 0);
    const removal = { path: after.path, cert, sni_filters: [...filters] };
    if (rest.length === 0) {
      removals.push({ kind: "crtlist_del", path: after.path, cert });
    } else if (rest.length === 1 && !kept.has(cert)) {
      replaced.add(cert);
    } else if (areNamed && overlapping.length === 0) {
      removals.push({ kind: "crtlist_del_names", ...removal });
    } else if (areNamed && areSuccessors(overlapping, oldLines)) {
      removals.push({ kind: "crtlist_del_former", ...removal, successors: overlapping.map(namesOf) });
    } else {
      return requireReload(
        "crt-list-lines",
        ` changed an entry of ${cert}, which it names several times`,
        `entry ${cert}`,
      );
    }
  }
  const cause = orderReloadCause(now, new Set(added), grown, next);
  if (cause !== undefined) return requireReload("crt-list-order", `: ${cause}`);
  for (const { cert } of added) {
    // A certificate that the worker has not loaded must be loaded first.
    if (builder.holds("certs", cert) !== false) continue;
    if (next.files.get(cert)?.kind === "cert") builder.load("cert", cert);
    else return requireReload("crt-list-file", `: it names ${cert}, which HAProxy has not loaded`, `entry ${cert}`);
  }
  const long = [...added, ...grown.keys()].find((entry) => isTooLong(entry.line));
  if (long !== undefined) {
    return requireReload("entry-size", `: the entry of ${long.cert} has 12 KiB or more`, `entry ${long.cert}`);
  }
  const add = (entry: CrtListEntry, filters: readonly string[]): Op => ({
    // `crtlist_set` is for a certificate that stays in the list, but with other options or fewer names.
    kind: replaced.has(entry.cert) ? "crtlist_set" : "crtlist_add",
    path: after.path,
    cert: entry.cert,
    options: entry.options.map((option) => ({ name: option.name, args: [...option.args] })),
    sni_filters: [...filters],
  });
  const gains = [...grown].map(([entry, was]) => add(entry, gainedNames(entry, was)));
  builder.add("crtAdd", [...gains, ...added.map((entry) => add(entry, entry.filters))]);
  builder.add("crtDel", removals);
}

const namesOf = ({ filters }: CrtListEntry): string => filters.join(" ");

/** Whether all entries are new, and the agent can tell them apart by their names. */
function areSuccessors(entries: readonly CrtListEntry[], oldLines: ReadonlySet<string>): boolean {
  return entries.every(({ line }) => !oldLines.has(line)) && new Set(entries.map(namesOf)).size === entries.length;
}

/** HAProxy looks certificates up by server name, so the order matters only among the entries of one name. */
function hasSameOrderPerName(old: readonly CrtListEntry[], now: readonly CrtListEntry[]): boolean {
  const hasMoved = (entry: CrtListEntry, i: number): boolean => entry.line !== now[i]?.line;
  const reordered = old.slice(old.findIndex(hasMoved), old.findLastIndex(hasMoved) + 1);
  if (reordered.some((entry) => selectingNames(entry).length === 0)) return false;
  const linesByName = (entries: readonly CrtListEntry[]): Map<string, string> => {
    const lines = new Map<string, string>();
    for (const entry of entries) {
      for (const name of selectingNames(entry)) lines.set(name, `${lines.get(name) ?? ""}${entry.line}\n`);
    }
    return lines;
  };
  const before = linesByName(old);
  const after = linesByName(now);
  return before.entries().every(([name, lines]) => after.get(name) === lines);
}

/** Maps each entry whose only change is additional names to its previous version. */
function grownEntries(old: readonly CrtListEntry[], now: readonly CrtListEntry[]): Map<CrtListEntry, CrtListEntry> {
  const byCert = new Map(old.map((entry) => [entry.cert, entry]));
  const repeated = new Set([...repeatedCerts(old), ...repeatedCerts(now)]);
  const grown = new Map<CrtListEntry, CrtListEntry>();
  for (const entry of now) {
    const was = byCert.get(entry.cert);
    if (was === undefined || repeated.has(entry.cert) || was.line === entry.line || was.filters.length === 0) continue;
    if (JSON.stringify(was.options) !== JSON.stringify(entry.options)) continue;
    if ([...was.filters, ...entry.filters].some((filter) => filter.startsWith("!"))) continue;
    if (was.filters.every((filter) => entry.filters.includes(filter)) && entry.filters.length > was.filters.length) {
      grown.set(entry, was);
    }
  }
  return grown;
}

function gainedNames(entry: CrtListEntry, was: CrtListEntry): readonly string[] {
  return entry.filters.filter((filter) => !was.filters.includes(filter));
}

function repeatedCerts(entries: readonly CrtListEntry[]): Set<string> {
  const seen = new Set<string>();
  const repeated = new Set<string>();
  for (const { cert } of entries) {
    if (seen.has(cert)) repeated.add(cert);
    seen.add(cert);
  }
  return repeated;
}

/** Why appending the new entries would not be equivalent to the file's order; undefined if it would be. */
function orderReloadCause(
  now: readonly CrtListEntry[],
  added: ReadonlySet<CrtListEntry>,
  grown: ReadonlyMap<CrtListEntry, CrtListEntry>,
  next: RenderPlan,
): string | undefined {
  const isNew = (entry: CrtListEntry): boolean => added.has(entry) || grown.has(entry);
  const first = now.findIndex(isNew);
  const later = new Set<string>();
  for (let i = now.length - 1; i >= 0 && i >= first; i--) {
    const entry = now[i] as CrtListEntry;
    const was = grown.get(entry);
    let own: readonly string[] | undefined = [];
    if (was !== undefined) own = gainedNames(entry, was);
    else if (isNew(entry) || i > first) own = names(entry, next);
    if (
      isNew(entry) &&
      later.size > 0 &&
      (own === undefined || later.has("*") || own.some((name) => later.has(name)))
    ) {
      return `the new names of ${entry.cert} also match a later entry`;
    }
    if (!isNew(entry)) for (const name of own ?? ["*"]) later.add(name);
    else if (was !== undefined) for (const name of was.filters) later.add(name);
  }
  return undefined;
}

/** The server names that an entry matches: its SNI filters, or else the certificate's names. Undefined if unknown. */
function names(entry: CrtListEntry, next: RenderPlan): readonly string[] | undefined {
  if (entry.filters.length > 0) return selectingNames(entry).length === 0 ? undefined : selectingNames(entry);
  const file = next.files.get(entry.cert);
  if (file === undefined) return undefined;
  try {
    const certificate = new X509Certificate(joinBlocks(file.blocks));
    const alternative = [...(certificate.subjectAltName ?? "").matchAll(/DNS:([^,\s]+)/g)].map((match) =>
      (match[1] as string).toLowerCase(),
    );
    const common = /^CN=(.+)$/m.exec(certificate.subject)?.[1];
    return common === undefined ? alternative : [...alternative, common.toLowerCase()];
  } catch {
    return undefined;
  }
}
