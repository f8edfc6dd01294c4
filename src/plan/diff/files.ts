/** What changed files ask of a running HAProxy: map entries, certificates, crt-list entries. */
import { deafTo } from "../files/ca-files.ts";
import { changedCrtList } from "./crt-lists.ts";
import { changedMap } from "./maps.ts";
import { changedPatterns } from "./patterns.ts";
import { isReferenced } from "../files/file-references.ts";
import { treeDifferences } from "../tree/keyed-tree.ts";
import type { Ledger, LoadedFiles } from "./diff-builder.ts";
import { fileDigest } from "../plan.ts";
import type { Makers } from "./change-sources.ts";
import { changeOf, type ReasonDetails } from "../reasons/reasons.ts";
import { oversized } from "../files/payloads.ts";
import { namedByServers } from "../servers/server-files.ts";
import type { PlanFile, RenderPlan } from "../types.ts";

/** First version that takes the new content of a CA file at run time. */
const AUTHORITIES = 3002;

export interface FileChanges {
  readonly changed: readonly PlanFile[];
  readonly removed: readonly string[];
}

export function diffFiles(next: RenderPlan, baseline: RenderPlan, makers: Makers, ledger: Ledger): FileChanges {
  const changed: PlanFile[] = [];
  const removed: string[] = [];
  const unloaded: PlanFile[] = [];
  for (const { key, before, after } of treeDifferences(baseline.files, next.files, fileDigest)) {
    if (after === undefined) removed.push(key);
    else changed.push(after);
    if (before !== undefined && before.kind !== after?.kind) {
      removedFile(before, makers, ledger);
      if (before.kind === "cert" || before.kind === "ca") unloaded.push(before);
    }
    if (after !== undefined) diffFile(before, after, { next, baseline, makers, ledger });
  }
  unload(unloaded, next, baseline, ledger);
  return { changed, removed };
}

/** One new or changed file. */
export function diffFile(before: PlanFile | undefined, after: PlanFile, context: FileContext): void {
  if (before === undefined || before.kind !== after.kind) newFile(after, context.makers, context.ledger);
  else if (before.digest !== after.digest) changedFile(before, after, context);
}

/** What is told of a file: its path, who registered it, and how its size changed; never content. */
const fileReason =
  (file: PlanFile, makers: Makers, field = "content", before?: PlanFile) =>
  (): ReasonDetails => ({
    section: file.path,
    field,
    object: makers.of(`file ${file.path}`),
    change: before === undefined || before.size === file.size ? "" : changeOf(`${before.size} bytes`, `${file.size}`),
  });

function removedFile(file: PlanFile, makers: Makers, ledger: Ledger): void {
  if (file.kind === "crtlist")
    ledger.reload("crt-list-gone", `crt-list ${file.path} is gone`, fileReason(file, makers, ""));
  if (file.kind === "general" && file.reloadOnChange)
    ledger.reload("file", `file ${file.path} is gone`, fileReason(file, makers, "reloadOnPush"));
}

/**
 * Certificates and CA files that are gone from the set go from the worker, too, where it has them and the agent can. HAProxy gives a
 * CA file up although a server uses it, so one that any server names stays until the next reload.
 */
function unload(files: readonly PlanFile[], next: RenderPlan, baseline: RenderPlan, ledger: Ledger): void {
  let named: ReadonlySet<string> | undefined;
  for (const { kind, path } of files) {
    const [op, list] = kind === "cert" ? (["cert_del", "certs"] as const) : (["ca_del", "caFiles"] as const);
    if (!ledger.supports(op) || ledger.holds(list, path) !== true) continue;
    named ??= new Set([...namedByServers(baseline), ...namedByServers(next)]);
    if (!named.has(path)) ledger.add("certDel", [{ kind: op, path }]);
  }
}

function newFile(file: PlanFile, makers: Makers, ledger: Ledger): void {
  switch (file.kind) {
    case "cert":
    case "ca":
      return tooLarge(file, makers, ledger) ? undefined : ledger.load(file.kind, file.path);
    case "crtlist":
      return ledger.reload("crt-list-new", `crt-list ${file.path} is new`, fileReason(file, makers, ""));
    case "general":
      return file.reloadOnChange
        ? ledger.reload("file", `file ${file.path} is new`, fileReason(file, makers, "reloadOnPush"))
        : undefined;
    // A new map is read when a section that names it is loaded; the configuration is judged by its structure.
    default:
      return undefined;
  }
}

/** HAProxy's commands cannot carry it. */
function tooLarge(file: PlanFile, makers: Makers, ledger: Ledger): boolean {
  const what = oversized(file);
  if (what === undefined) return false;
  const noun = file.kind === "ca" ? "CA file" : "certificate";
  ledger.reload("certificate-size", `${noun} ${file.path}: ${what}`, fileReason(file, makers));
  return true;
}

interface FileContext {
  readonly next: RenderPlan;
  readonly baseline: RenderPlan;
  readonly makers: Makers;
  readonly ledger: Ledger;
}

/** The inventory lists whose files the operations for each kind can update. */
const MANAGED: Partial<Record<PlanFile["kind"], readonly (keyof LoadedFiles)[]>> = {
  map: ["maps", "acls"],
  cert: ["certs"],
  ca: ["caFiles"],
};
const LISTS = ["maps", "acls", "certs", "caFiles", "crlFiles"] as const;

/** Whether HAProxy has read the file in a way that no operation for its kind updates. */
function hasUnmanagedUse({ kind, path }: PlanFile, { next, baseline, ledger }: FileContext): boolean {
  const managed = MANAGED[kind];
  if (managed === undefined) return false;
  const lists = LISTS.filter((list) => ledger.holds(list, path) === true);
  if (lists.length > 0) return lists.some((list) => !managed.includes(list));
  return ledger.holds(managed[0]!, path) === false && isReferenced(path, next) && isReferenced(path, baseline);
}

function changedFile(before: PlanFile, after: PlanFile, context: FileContext): void {
  const { next, makers, ledger } = context;
  const details = fileReason(after, makers, "content", before);
  if (hasUnmanagedUse(after, context))
    return ledger.reload("file-unmanaged", `file ${after.path} changed, and only a reload reads it again`, details);
  switch (after.kind) {
    case "map":
      if (ledger.holds("acls", after.path) === true) return changedPatterns(before, after, ledger, details);
      if (ledger.holds("maps", after.path) === false) return;
      return changedMap(before, after, next.maps.get(after.path)?.ordered ?? true, ledger, details);
    case "cert":
      if (ledger.holds("certs", after.path) === false || tooLarge(after, makers, ledger)) return;
      return ledger.add("certs", [{ kind: "cert_set", path: after.path }]);
    case "ca": {
      if (ledger.holds("caFiles", after.path) === false) return;
      // HAProxy 3.0 loses the certificates of a bind whose CA file changes: they serve on, but take no new content.
      if (ledger.version < AUTHORITIES)
        return ledger.reload(
          "ca-version",
          `CA file ${after.path} changed, which requires a reload before HAProxy 3.2`,
          details,
        );
      const deaf = deafTo(after.path, next);
      if (deaf !== undefined)
        return ledger.reload(
          "ca-servers",
          `CA file ${after.path} changed, and its servers read it only at a reload`,
          details,
        );
      if (tooLarge(after, makers, ledger)) return;
      return ledger.add("certs", [{ kind: "ca_set", path: after.path }]);
    }
    case "crtlist":
      return changedCrtList(before, after, { next, ledger, object: () => makers.of(`file ${after.path}`) });
    case "general":
      return after.reloadOnChange ? ledger.reload("file", `file ${after.path} changed`, details) : undefined;
    case "config":
      return undefined;
  }
}
