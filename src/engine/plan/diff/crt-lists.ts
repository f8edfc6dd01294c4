/** Computes the runtime operations or reload reasons for a changed crt-list. */
import { X509Certificate } from "node:crypto";
import { listDnsNames } from "../../../common/pem.ts";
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
  const [oldEntries, newEntries] = affected;
  const grown = grownEntries(oldEntries, newEntries);
  // An entry that only gained server names counts as unchanged. The new names are added as another entry for the same
  // certificate.
  const lineOf = (entry: CrtListEntry): string => grown.get(entry)?.line ?? entry.line;
  const oldLines = new Set(oldEntries.map((entry) => entry.line));
  const newLines = new Set(newEntries.map(lineOf));
  const removed = oldEntries.filter((entry) => !newLines.has(entry.line));
  const added = newEntries.filter((entry) => !oldLines.has(lineOf(entry)));
  const unchanged =
    oldEntries.length === newEntries.length && oldEntries.every((entry, i) => entry.line === newEntries[i]?.line);
  if (unchanged) return;

  const firstStays =
    oldEntries[0] !== undefined && newEntries[0] !== undefined && oldEntries[0].line === lineOf(newEntries[0]);
  const hasDefaultCert = before.defaultFirst !== false || after.defaultFirst !== false;
  if (hasDefaultCert && !firstStays) {
    return requireReload(
      "crt-list-first",
      " changed its first entry",
      "entries[0]",
      changeOf(oldEntries[0]?.cert, newEntries[0]?.cert),
    );
  }
  const keptOld = oldEntries.filter((entry) => newLines.has(entry.line));
  const keptNew = newEntries.map((entry) => grown.get(entry) ?? entry).filter((entry) => oldLines.has(entry.line));
  const moved = keptOld.find((entry, i) => entry.line !== keptNew[i]?.line);
  const hasOtherDuplicates = keptOld.length !== keptNew.length;
  if (hasOtherDuplicates || (moved !== undefined && !hasSameOrderPerName(keptOld, keptNew))) {
    return requireReload("crt-list-order", " changed its order", `entries, from ${moved?.cert ?? "the first"} on`);
  }

  const removals = planRemovals(after.path, removed, keptOld, newEntries);
  if ("ambiguousCert" in removals) {
    const cert = removals.ambiguousCert;
    return requireReload(
      "crt-list-lines",
      ` changed an entry of ${cert}, which it names several times`,
      `entry ${cert}`,
    );
  }
  const cause = orderReloadCause(newEntries, new Set(added), grown, next);
  if (cause !== undefined) return requireReload("crt-list-order", `: ${cause}`);
  for (const { cert } of added) {
    // A certificate that the worker has not loaded must be loaded first.
    if (builder.holds("certs", cert) !== false) continue;
    if (next.files.get(cert)?.kind === "cert") builder.load("cert", cert);
    else return requireReload("crt-list-file", `: it names ${cert}, which HAProxy has not loaded`, `entry ${cert}`);
  }
  const oversized = [...added, ...grown.keys()].find((entry) => isTooLong(entry.line));
  if (oversized !== undefined) {
    return requireReload(
      "entry-size",
      `: the entry of ${oversized.cert} has 12 KiB or more`,
      `entry ${oversized.cert}`,
    );
  }

  const toAddOp = (entry: CrtListEntry, filters: readonly string[]): Op => ({
    // `crtlist_set` is for a certificate that stays in the list, but with other options or fewer names.
    kind: removals.replacedCerts.has(entry.cert) ? "crtlist_set" : "crtlist_add",
    path: after.path,
    cert: entry.cert,
    options: entry.options.map((option) => ({ name: option.name, args: [...option.args] })),
    sni_filters: [...filters],
  });
  const gains = [...grown].map(([entry, previous]) => toAddOp(entry, gainedNames(entry, previous)));
  builder.add("crtAdd", [...gains, ...added.map((entry) => toAddOp(entry, entry.filters))]);
  builder.add("crtDel", removals.ops);
}

interface Removals {
  readonly ops: readonly Op[];
  /** Certificates whose entries are all replaced by one new entry, which needs no separate removal. */
  readonly replacedCerts: ReadonlySet<string>;
}

/** Chooses how to remove entries. It fails for a certificate whose removed entries cannot be told from its others. */
function planRemovals(
  path: string,
  removed: readonly CrtListEntry[],
  kept: readonly CrtListEntry[],
  newEntries: readonly CrtListEntry[],
): Removals | { readonly ambiguousCert: string } {
  const remainingByCert = Map.groupBy(newEntries, (entry) => entry.cert);
  const keptCerts = new Set(kept.map((entry) => entry.cert));
  const oldLines = new Set([...kept, ...removed].map((entry) => entry.line));
  const replacedCerts = new Set<string>();
  const ops: Op[] = [];
  for (const [cert, entries] of Map.groupBy(removed, (entry) => entry.cert)) {
    const remaining = remainingByCert.get(cert) ?? [];
    const filters = new Set(entries.flatMap((entry) => entry.filters));
    const overlapping = remaining.filter((entry) => entry.filters.some((name) => filters.has(name)));
    const allHaveFilters = entries.every((entry) => entry.filters.length > 0);
    const removal = { path, cert, sni_filters: [...filters] };
    if (remaining.length === 0) {
      ops.push({ kind: "crtlist_del", path, cert });
    } else if (remaining.length === 1 && !keptCerts.has(cert)) {
      replacedCerts.add(cert);
    } else if (allHaveFilters && overlapping.length === 0) {
      ops.push({ kind: "crtlist_del_names", ...removal });
    } else if (allHaveFilters && areSuccessors(overlapping, oldLines)) {
      ops.push({ kind: "crtlist_del_former", ...removal, successors: overlapping.map(namesOf) });
    } else {
      return { ambiguousCert: cert };
    }
  }
  return { ops, replacedCerts };
}

const namesOf = ({ filters }: CrtListEntry): string => filters.join(" ");

/** Whether all entries are new, and the agent can tell them apart by their names. */
function areSuccessors(entries: readonly CrtListEntry[], oldLines: ReadonlySet<string>): boolean {
  return entries.every(({ line }) => !oldLines.has(line)) && new Set(entries.map(namesOf)).size === entries.length;
}

/** HAProxy looks certificates up by server name, so the order matters only among the entries of one name. */
function hasSameOrderPerName(oldEntries: readonly CrtListEntry[], newEntries: readonly CrtListEntry[]): boolean {
  const hasMoved = (entry: CrtListEntry, i: number): boolean => entry.line !== newEntries[i]?.line;
  const reordered = oldEntries.slice(oldEntries.findIndex(hasMoved), oldEntries.findLastIndex(hasMoved) + 1);
  if (reordered.some((entry) => selectingNames(entry).length === 0)) return false;
  const linesByName = (entries: readonly CrtListEntry[]): Map<string, string> => {
    const lines = new Map<string, string>();
    for (const entry of entries) {
      for (const name of selectingNames(entry)) lines.set(name, `${lines.get(name) ?? ""}${entry.line}\n`);
    }
    return lines;
  };
  const before = linesByName(oldEntries);
  const after = linesByName(newEntries);
  return before.entries().every(([name, lines]) => after.get(name) === lines);
}

/** Maps each entry whose only change is additional names to its previous version. */
function grownEntries(
  oldEntries: readonly CrtListEntry[],
  newEntries: readonly CrtListEntry[],
): Map<CrtListEntry, CrtListEntry> {
  const byCert = new Map(oldEntries.map((entry) => [entry.cert, entry]));
  const repeated = new Set([...repeatedCerts(oldEntries), ...repeatedCerts(newEntries)]);
  const grown = new Map<CrtListEntry, CrtListEntry>();
  for (const entry of newEntries) {
    const previous = byCert.get(entry.cert);
    if (previous === undefined || repeated.has(entry.cert) || previous.line === entry.line) continue;
    // An entry without filters matches the names in its certificate, so new filters may take names away.
    if (previous.filters.length === 0) continue;
    if (JSON.stringify(previous.options) !== JSON.stringify(entry.options)) continue;
    if ([...previous.filters, ...entry.filters].some((filter) => filter.startsWith("!"))) continue;
    if (
      previous.filters.every((filter) => entry.filters.includes(filter)) &&
      entry.filters.length > previous.filters.length
    ) {
      grown.set(entry, previous);
    }
  }
  return grown;
}

function gainedNames(entry: CrtListEntry, previous: CrtListEntry): readonly string[] {
  return entry.filters.filter((filter) => !previous.filters.includes(filter));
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
  newEntries: readonly CrtListEntry[],
  added: ReadonlySet<CrtListEntry>,
  grown: ReadonlyMap<CrtListEntry, CrtListEntry>,
  next: RenderPlan,
): string | undefined {
  const isNew = (entry: CrtListEntry): boolean => added.has(entry) || grown.has(entry);
  const firstNewIndex = newEntries.findIndex(isNew);
  // The names of the loaded entries that follow the current one in the file. "*" stands for unknown names.
  const laterNames = new Set<string>();
  for (const entry of newEntries.slice(Math.max(0, firstNewIndex)).toReversed()) {
    if (!isNew(entry)) {
      for (const name of names(entry, next) ?? ["*"]) laterNames.add(name);
      continue;
    }
    const previous = grown.get(entry);
    const newNames = previous === undefined ? names(entry, next) : gainedNames(entry, previous);
    const mayOverlap = newNames === undefined || laterNames.has("*") || newNames.some((name) => laterNames.has(name));
    if (laterNames.size > 0 && mayOverlap) return `the new names of ${entry.cert} also match a later entry`;
    for (const name of previous?.filters ?? []) laterNames.add(name);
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
    const alternative = listDnsNames(certificate);
    const common = /^CN=(.+)$/m.exec(certificate.subject)?.[1];
    return common === undefined ? alternative : [...alternative, common.toLowerCase()];
  } catch {
    return undefined;
  }
}
