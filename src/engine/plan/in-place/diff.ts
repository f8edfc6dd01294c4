/**
 * The operations for a worker whose reload is deferred. Endpoints, maps and certificates change at once. A route whose
 * backend is not loaded is served by another one if that is safe, and otherwise answers 503 until the reload.
 */
import { definitionsOf } from "../diff/definitions.ts";
import { createDiffBuilder, type DiffOptions } from "../diff/diff.ts";
import { diffFile } from "../diff/files.ts";
import { treeDifferences } from "../tree/keyed-tree.ts";
import type { DiffBuilder } from "../diff/diff-builder.ts";
import { ChangeSources } from "../diff/change-sources.ts";
import { baseName } from "../files/paths.ts";
import type { Op } from "../ops.ts";
import { fileDigest } from "../plan.ts";
import { isSettingsMap } from "../settings.ts";
import type { PlanFile, RenderPlan } from "../types.ts";
import { InPlaceBackends } from "./backends.ts";
import { changesClientVerification, waitingClientCas, withLoadedFiles } from "./crt-lists.ts";
import { formatOf } from "../files/map-format.ts";
import { countChangedKeys, InPlaceMap } from "./maps.ts";
import { InPlaceRoutes } from "./routes.ts";
import { hasChangedGuards } from "./sections.ts";
import { backendOf, type EntryOverride, type WorkerView } from "./worker-view.ts";

export interface InPlaceDiff {
  readonly ops: readonly Op[];
  readonly definitions: Record<string, string>;
  /** The worker after the operations. */
  readonly view: WorkerView;
}

/**
 * Computes the operations that bring the worker as close as possible to `next`, the newest render's output. The time
 * taken depends only on what changed since the render `view.base`, and on where the worker already differs from that.
 */
export function diffInPlace(next: RenderPlan, view: WorkerView, options: DiffOptions): InPlaceDiff {
  const builder = createDiffBuilder(options);
  const { files, maps, pending } = diffFilesInPlace(next, view, options, builder);
  const backends = new InPlaceBackends(next, view, builder);
  const routes = new InPlaceRoutes(next, view, backends, {
    mayGuardAll: view.isAssumed || pending.some(mayGuardAll) || hasChangedGuards(next, view.running),
    files: new Set(pending.map(({ after }) => baseName(after.path))),
    clientCas: new Set(
      pending.flatMap(({ before, after }) => (before?.kind === "crtlist" ? waitingClientCas(before, after) : [])),
    ),
  });

  // A declared map has said what protects its routes. Only undeclared maps and files may hold further guards.
  const changesInAll = countChangedKeys([...maps.values()]);
  const undeclared = [...maps].filter(([path]) => !formatOf(path, next).isDeclared).map(([, map]) => map);
  const changesInUndeclared = countChangedKeys(undeclared);
  const entries = new Map<string, ReadonlyMap<string, EntryOverride>>(view.entries);
  for (const [path, map] of maps) {
    const format = formatOf(path, next);
    const changes = format.isDeclared ? changesInUndeclared : changesInAll;
    const overrides = map.apply((key, entry) => routes.valueFor(format, key, entry), changes, builder);
    if (overrides === undefined) files.set(path, map.before);
    else if (overrides.size > 0) entries.set(path, overrides);
    else entries.delete(path);
  }

  const ops = builder.ops();
  return {
    ops,
    definitions: definitionsOf(
      ops,
      (name) => backendOf(view, name),
      (name) => backends.get(name),
    ),
    view: { ...view, base: next, backends: backends.overrides, files, entries },
  };
}

/**
 * Adds the operations for all files except loaded maps. Those are returned instead, because their values depend on
 * which backends the worker has.
 */
function diffFilesInPlace(next: RenderPlan, view: WorkerView, options: DiffOptions, builder: DiffBuilder) {
  const context = { next, baseline: view.running, sources: new ChangeSources(next, view.base), builder };
  const changed = Array.from(treeDifferences(view.base.files, next.files, fileDigest), ({ key }) => key);
  const files = new Map<string, PlanFile | undefined>();
  const maps = new Map<string, InPlaceMap>();
  const pending: PendingFile[] = [];
  const holdsMaps = mayHaveNewEncoding(next, view);
  const hasCrl = (path: string): boolean =>
    builder.holds("crlFiles", path) ?? view.running.files.get(path) !== undefined;
  const hasClientCa = (path: string): boolean => view.running.files.get(path) !== undefined;
  // Go through the files in path order. Templates may rely on maps changing in that order, whether or not a reload is
  // pending.
  for (const path of [...new Set([...changed, ...view.files.keys(), ...view.entries.keys()])].toSorted()) {
    const before = view.files.has(path) ? view.files.get(path) : view.base.files.get(path);
    const after = next.files.get(path);
    if (after === undefined) {
      // Nothing is unloaded before the reload.
      if (before !== undefined) files.set(path, before);
    } else if (holdsMaps && after.kind === "map") {
      files.set(path, before);
    } else if (before?.kind === "map" && after.kind === "map" && builder.holds("maps", path) !== false) {
      const map = new InPlaceMap(before, after, view.entries.get(path), next, createDiffBuilder(options));
      maps.set(path, map);
      if (map.hasOversizedEntry || (view.files.has(path) && before.digest !== after.digest)) {
        pending.push({ before, after });
      }
    } else {
      const loadable = before?.kind === "crtlist" ? withLoadedFiles(before, after, { hasCrl, hasClientCa }) : after;
      const isLoaded = loadable !== undefined && builder.attempt(() => diffFile(before, loadable, context));
      if (isLoaded && loadable === after) continue;
      files.set(path, isLoaded ? loadable : before);
      pending.push({ before: files.get(path), after });
    }
  }
  return { files, maps, pending };
}

/** A file that the worker gets only with the reload, and the version that it has until then. */
interface PendingFile {
  readonly before: PlanFile | undefined;
  readonly after: PlanFile;
}

/** A new file does not count, because it takes effect only through a line that names it. */
function mayGuardAll({ before, after }: PendingFile): boolean {
  if (before === undefined || after.kind === "cert") return false;
  return after.kind !== "crtlist" || changesClientVerification(before, after);
}

/**
 * Whether changed templates may encode their maps in a way that the loaded Lua code and rules cannot read. The signs
 * are an added or removed map, or a changed file of kind `general`, such as a Lua script. They count only if the
 * HAProxyTemplateConfig changed, because watched objects can cause both without changing the encoding.
 */
function mayHaveNewEncoding(next: RenderPlan, { running, configuration }: WorkerView): boolean {
  if (configuration !== undefined && configuration === next.origins?.configuration.id) return false;
  for (const { before, after } of treeDifferences(running.files, next.files, fileDigest)) {
    const { kind, path } = (after ?? before)!;
    const isInBoth = before !== undefined && after !== undefined;
    if (isInBoth ? kind === "general" && after.reloadOnChange : kind === "map" && !isSettingsMap(path)) return true;
  }
  return false;
}
