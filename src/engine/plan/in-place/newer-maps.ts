/**
 * Combines the haproxy.cfg and files of one plan with the maps of a newer one. The entries are those that a worker with
 * the older plan would get while its reload is pending, if it could load no backend, certificate or key.
 */
import { parseMapText } from "../../../common/map-file.ts";
import type { DiffOptions } from "../diff/diff.ts";
import { blockIndex, textOf } from "../files/maps.ts";
import { assemblePlan, fileDigest, planFile, type PlanTrees } from "../plan.ts";
import { isServerHintsMap } from "../servers/hints.ts";
import { cutBlocks } from "../tree/chunks.ts";
import { treeDifferences } from "../tree/keyed-tree.ts";
import type { Block, MapEntry, PlanFile, RenderPlan } from "../types.ts";
import { diffInPlace } from "./diff.ts";
import { BackendGuards } from "./guards.ts";
import { formatOf, type MapFormat, replaceFields } from "../files/map-format.ts";
import { CLOSED } from "./routes.ts";
import type { EntryOverride, WorkerView } from "./worker-view.ts";
import { MAP_OPS, SERVER_OPS } from "../ops.ts";

const MAPS_AND_SERVERS: DiffOptions = {
  haproxyVersion: "3.4",
  agentOps: new Set([...MAP_OPS, ...SERVER_OPS]),
};

/** The view after it has taken the maps of `next`. */
export const followMaps = (view: WorkerView, next: RenderPlan): WorkerView =>
  diffInPlace(next, view, MAPS_AND_SERVERS).view;

/** `plan` with the maps of the view. It must differ from `view.running` only in servers and maps. */
export function withMapsOf(plan: RenderPlan, view: WorkerView): RenderPlan {
  const unguarded = findUnguardedBackends(plan, view);
  const files = new Map<string, PlanFile>();
  for (const [path] of plan.maps.entries()) {
    const source = view.files.get(path) ?? view.base.files.get(path);
    if (source === undefined || isServerHintsMap(path)) continue;
    const overridden = applyOverrides(source.blocks, view.entries.get(path));
    const blocks = unguarded.size === 0 ? overridden : closeRoutes(overridden, formatOf(path, plan), unguarded);
    const file = blocks === source.blocks ? source : planFile(path, "map", blocks, { ...source, before: source });
    if (file.digest !== plan.files.get(path)?.digest) files.set(path, file);
  }
  const dataFiles = findDataFiles(plan, view);
  if (files.size + dataFiles.length === 0) return plan;
  const { structure, backends, profiles, ...trees } = plan as RenderPlan & PlanTrees;
  const maps = trees.maps.update(
    new Map(files.values().map(({ path, digest }) => [path, { ...plan.maps.get(path)!, fileDigest: digest }])),
  );
  for (const file of dataFiles) files.set(file.path, file);
  return { ...plan, ...assemblePlan({ structure, backends, profiles, maps, files: trees.files.update(files) }) };
}

/**
 * The view's new files that need no reload. A map entry may name one for another process. A file that `plan` has keeps
 * its content, because haproxy.cfg may name it, and the new content may be what HAProxy rejects.
 */
function findDataFiles(plan: RenderPlan, { base, files }: WorkerView): PlanFile[] {
  const changed = Array.from(treeDifferences(plan.files, base.files, fileDigest), ({ after }) => after);
  return [...changed, ...files.values()].flatMap((file) =>
    file?.kind === "general" && !file.reloadOnChange && plan.files.get(file.path) === undefined ? file : [],
  );
}

/** The backends that have gained a rule or TLS verification under the same name. */
function findUnguardedBackends(plan: RenderPlan, view: WorkerView): Set<string> {
  const guards = new BackendGuards(view.base, view);
  const names = view.backends.keys().filter((name) => {
    const loaded = plan.backends.get(name)?.record;
    const planned = view.base.backends.get(name)?.record;
    return loaded !== undefined && planned !== undefined && !guards.covers([loaded], [planned]);
  });
  return new Set(names);
}

const lineOf = (key: string, value: string | undefined): string => (value === undefined ? "" : `${key} ${value}\n`);

function rewrite(block: Block, valueOf: (entry: MapEntry) => string | undefined): readonly Block[] {
  const lines = parseMapText(textOf(block)).map((entry) => lineOf(entry.key, valueOf(entry)));
  return cutBlocks(lines.join(""));
}

function applyOverrides(blocks: readonly Block[], overrides?: ReadonlyMap<string, EntryOverride>): readonly Block[] {
  if (overrides === undefined) return blocks;
  const isAffected = (block: Block): boolean => overrides.keys().some((key) => blockIndex(block).has(key));
  const valueOf = ({ key, value }: MapEntry) => (overrides.has(key) ? overrides.get(key)!.actual : value);
  const kept = [...overrides].map(([key, { planned, actual }]) => (planned === undefined ? lineOf(key, actual) : ""));
  const planned = blocks.flatMap((block) => (isAffected(block) ? rewrite(block, valueOf) : block));
  // The file's last line may lack its line break.
  return kept.some(Boolean) ? [...planned, ...cutBlocks(`\n${kept.join("")}`)] : planned;
}

function closeRoutes(blocks: readonly Block[], format: MapFormat, names: ReadonlySet<string>): readonly Block[] {
  const isUnguarded = (name: string): boolean => names.has(name);
  const close = ({ value }: MapEntry) => replaceFields(value, format.backends(value, isUnguarded), () => CLOSED);
  return blocks.flatMap((block) => {
    const text = textOf(block);
    return names.values().some((name) => text.includes(name)) ? rewrite(block, close) : block;
  });
}
