/** Computes the runtime operations or reload reasons for changed maps, certificates and other files. */
import { findStaleReference } from "../files/ca-files.ts";
import { changedCrtList } from "./crt-lists.ts";
import { changedMap } from "./maps.ts";
import { changedPatterns } from "./patterns.ts";
import { isReferenced } from "../files/file-references.ts";
import { isJwtKey } from "../files/jwt-keys.ts";
import { treeDifferences } from "../tree/keyed-tree.ts";
import type { DiffBuilder, LoadedFiles } from "./diff-builder.ts";
import { fileDigest } from "../plan.ts";
import type { ChangeSources } from "./change-sources.ts";
import { changeOf, type ReasonDetails } from "../reasons/reasons.ts";
import { oversized } from "../files/payloads.ts";
import { namedByServers } from "../servers/server-files.ts";
import type { PlanFile, RenderPlan } from "../types.ts";

/** The first HAProxy version that can safely update a CA file at run time. */
const CA_FILE_VERSION = 3002;

export interface FileChanges {
  readonly changed: readonly PlanFile[];
  readonly removed: readonly string[];
}

export function diffFiles(
  next: RenderPlan,
  baseline: RenderPlan,
  sources: ChangeSources,
  builder: DiffBuilder,
): FileChanges {
  const changed: PlanFile[] = [];
  const removed: string[] = [];
  const unloaded: PlanFile[] = [];
  for (const { key, before, after } of treeDifferences(baseline.files, next.files, fileDigest)) {
    if (after === undefined) removed.push(key);
    else changed.push(after);
    if (before !== undefined && before.kind !== after?.kind) {
      removedFile(before, sources, builder);
      if (before.kind === "cert" || before.kind === "ca") unloaded.push(before);
    }
    if (after !== undefined) diffFile(before, after, { next, baseline, sources, builder });
  }
  unload(unloaded, next, baseline, builder);
  return { changed, removed };
}

/** Diffs one new or changed file. */
export function diffFile(before: PlanFile | undefined, after: PlanFile, context: FileContext): void {
  if (before === undefined || before.kind !== after.kind) newFile(after, context.sources, context.builder);
  else if (before.digest !== after.digest) changedFile(before, after, context);
}

/** Reload reason details for a file: its path, the object that registered it and its size change. Never content. */
const fileReason =
  (file: PlanFile, sources: ChangeSources, field = "content", before?: PlanFile) =>
  (): ReasonDetails => ({
    section: file.path,
    field,
    object: sources.of(`file ${file.path}`),
    change: before === undefined || before.size === file.size ? "" : changeOf(`${before.size} bytes`, `${file.size}`),
  });

function removedFile(file: PlanFile, sources: ChangeSources, builder: DiffBuilder): void {
  if (file.kind === "crtlist") {
    builder.reload("crt-list-gone", `crt-list ${file.path} is gone`, fileReason(file, sources, ""));
  }
  if (file.kind === "general" && file.reloadOnChange) {
    builder.reload("file", `file ${file.path} is gone`, fileReason(file, sources, "reloadOnPush"));
  }
}

/**
 * Unloads removed certificates and CA files, if the worker has them. HAProxy would unload a CA file that a server still
 * uses, so a file that any server refers to is left to the agent, which knows when that server has drained.
 */
function unload(files: readonly PlanFile[], next: RenderPlan, baseline: RenderPlan, builder: DiffBuilder): void {
  let named: ReadonlySet<string> | undefined;
  for (const { kind, path } of files) {
    const [op, list] = kind === "cert" ? (["cert_del", "certs"] as const) : (["ca_del", "caFiles"] as const);
    if (builder.holds(list, path) !== true) continue;
    if (isJwtKey(path)) {
      if (!builder.supports("jwt_del")) continue;
      builder.add("certDel", [{ kind: "jwt_del", path }]);
    }
    named ??= new Set([...namedByServers(baseline), ...namedByServers(next)]);
    if (!named.has(path)) builder.add("certDel", [{ kind: op, path }]);
  }
}

function newFile(file: PlanFile, sources: ChangeSources, builder: DiffBuilder): void {
  switch (file.kind) {
    case "cert":
    case "ca":
      return tooLarge(file, sources, builder) ? undefined : builder.load(file.kind, file.path);
    case "crtlist":
      return builder.reload("crt-list-new", `crt-list ${file.path} is new`, fileReason(file, sources, ""));
    case "general":
      return file.reloadOnChange
        ? builder.reload("file", `file ${file.path} is new`, fileReason(file, sources, "reloadOnPush"))
        : undefined;
    // A new map needs nothing here, because it is loaded with the section that refers to it. haproxy.cfg is compared
    // elsewhere, section by section.
    default:
      return undefined;
  }
}

/** Requires a reload, and returns true, if the file exceeds the runtime API's payload limit. */
function tooLarge(file: PlanFile, sources: ChangeSources, builder: DiffBuilder): boolean {
  const what = oversized(file);
  if (what === undefined) return false;
  const noun = file.kind === "ca" ? "CA file" : "certificate";
  builder.reload("certificate-size", `${noun} ${file.path}: ${what}`, fileReason(file, sources));
  return true;
}

interface FileContext {
  readonly next: RenderPlan;
  readonly baseline: RenderPlan;
  readonly sources: ChangeSources;
  readonly builder: DiffBuilder;
}

/** For each file kind, the lists of the worker's loaded files that its runtime operations can update. */
const MANAGED: Partial<Record<PlanFile["kind"], readonly (keyof LoadedFiles)[]>> = {
  map: ["maps", "acls"],
  cert: ["certs"],
  ca: ["caFiles"],
};
const LISTS = ["maps", "acls", "certs", "caFiles", "crlFiles"] as const;

/** Whether HAProxy has read the file in a way that no operation for its kind updates. */
function hasUnmanagedUse({ kind, path }: PlanFile, { next, baseline, builder }: FileContext): boolean {
  const managed = MANAGED[kind];
  if (managed === undefined) return false;
  const lists = LISTS.filter((list) => builder.holds(list, path) === true);
  if (lists.length > 0) return lists.some((list) => !managed.includes(list));
  return builder.holds(managed[0]!, path) === false && isReferenced(path, next) && isReferenced(path, baseline);
}

function changedFile(before: PlanFile, after: PlanFile, context: FileContext): void {
  const { next, sources, builder } = context;
  const details = fileReason(after, sources, "content", before);
  if (hasUnmanagedUse(after, context)) {
    return builder.reload("file-unmanaged", `file ${after.path} changed, and only a reload reads it again`, details);
  }
  switch (after.kind) {
    case "map":
      if (builder.holds("acls", after.path) === true) return changedPatterns(before, after, builder, details);
      if (builder.holds("maps", after.path) === false) return;
      return changedMap(before, after, next, builder, details);
    case "cert":
      if (builder.holds("certs", after.path) === false || tooLarge(after, sources, builder)) return;
      return builder.add("certs", [{ kind: "cert_set", path: after.path }]);
    case "ca": {
      if (builder.holds("caFiles", after.path) === false) return;
      // After a CA file update, HAProxy 3.0 still serves the bind's certificates but no longer applies updates to them.
      if (builder.version < CA_FILE_VERSION) {
        return builder.reload(
          "ca-version",
          `CA file ${after.path} changed, which requires a reload before HAProxy 3.2`,
          details,
        );
      }
      const staleReference = findStaleReference(after.path, next);
      if (staleReference !== undefined) {
        return builder.reload(
          "ca-servers",
          `CA file ${after.path} changed, and its servers read it only at a reload`,
          details,
        );
      }
      if (tooLarge(after, sources, builder)) return;
      return builder.add("certs", [{ kind: "ca_set", path: after.path }]);
    }
    case "crtlist":
      return changedCrtList(before, after, { next, builder, object: () => sources.of(`file ${after.path}`) });
    case "general":
      return after.reloadOnChange ? builder.reload("file", `file ${after.path} changed`, details) : undefined;
    case "config":
      return undefined;
  }
}
