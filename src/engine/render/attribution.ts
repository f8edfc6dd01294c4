/**
 * Traces output lines and failures back to watched objects. Used only after an error, so it keeps no index.
 *
 * A node is the cached result of one template: a root template, which produces a whole file, or an instance, which is
 * an incremental snippet rendered for one watched object.
 */
import { type CrtListLine, joinBlocks, sectionKeyword, splitCrtList } from "../plan/index.ts";
import { objectId, type ObjectKey } from "../stores/index.ts";
import type { Assembly } from "./assembly/assembler.ts";
import { type Line, readLines } from "./assembly/line-owners.ts";
import { PODS } from "./globals/resources.ts";
import { Dependency } from "./state/dependency-index.ts";
import type { Graph } from "./state/graph.ts";
import { type NodeId, NONE } from "./state/nodes.ts";
import type { Attribution } from "./types.ts";

/** Limits the backward search for a line that post-processing left unchanged. */
const MAX_LINES_TO_TRY = 8;

export function uniqueKeys(keys: readonly ObjectKey[]): ObjectKey[] {
  return [...new Map(keys.map(({ alias, id }) => [`${alias}\0${id}`, { alias, id }])).values()];
}

/** The dependency keys of a node and of the functions that it called. */
function readsOf(graph: Graph, id: NodeId): Set<string> {
  const keys = new Set(graph.node(id)?.reads);
  // Iterating a Set also visits the keys added on the way, so this follows nested calls.
  for (const key of keys) {
    if (key.startsWith(Dependency.returned)) {
      for (const next of graph.node({ order: key.slice(1) })?.reads ?? NONE) keys.add(next);
    }
  }
  return keys;
}

/** Lists the watched objects that a node read, and the resources that it listed as a whole. */
export function attribute(graph: Graph, id: NodeId): Attribution {
  const reads: ObjectKey[] = [];
  const lists: string[] = [];
  for (const key of readsOf(graph, id)) {
    const [kind, alias = "", ...keys] = key.split("\0");
    if (alias === PODS) continue;
    if (kind === Dependency.object || kind === Dependency.rawObject) reads.push({ alias, id: keys[0]! });
    if (kind !== Dependency.objects && kind !== Dependency.rawObjects) continue;
    const view = (kind === Dependency.objects ? graph.views : graph.rawViews).get(alias);
    if (keys.length === 0) lists.push(alias);
    else for (const object of view?.fetch(keys) ?? NONE) reads.push({ alias, id: objectId(object) });
  }
  return {
    template: id.template,
    ...(id.source !== undefined && { source: { alias: id.source.alias, id: id.source.id } }),
    reads: uniqueKeys(reads),
    lists,
    get publishers() {
      return findPublishers(graph, id);
    },
  };
}

/**
 * The watched objects whose instances published the values that a node read, directly or through other instances.
 * Direct publishers come first.
 */
function findPublishers(graph: Graph, id: NodeId): ObjectKey[] {
  const found: ObjectKey[] = [];
  const keys = readsOf(graph, id);
  for (const key of keys) {
    const winner = key.startsWith(Dependency.winner) ? graph.publications.winner(key.slice(1)) : undefined;
    const cell = key.startsWith(Dependency.cell) ? graph.publications.byOwner(key.slice(1)) : NONE;
    for (const { owner } of winner === undefined ? cell : [winner]) {
      // A function or a `resourceProjection` snippet has no source object; it publishes what it read.
      found.push(...(owner.source === undefined ? attribute(graph, owner).reads : [owner.source]));
      for (const next of readsOf(graph, owner)) keys.add(next);
    }
  }
  return uniqueKeys(found);
}

/** The nodes that wrote a 1-based line of a file. Without a line, the nodes that own the file. */
export function findWriters(graph: Graph, assembly: Assembly, path: string, line?: number): readonly NodeId[] {
  const document = assembly.files.documents.get(path);
  if (document === undefined) return assembly.files.registered.all(path).map(({ owner }) => owner);
  if (line === undefined) return [document.owner];
  const file = assembly.files.trees().files.get(path);
  // Lines of a crt-list may have been joined, so find their sources by content instead of by line number.
  if (file?.kind === "crtlist") {
    const text = joinBlocks(file.blocks).toString().split("\n")[line - 1] ?? "";
    const [entry] = splitCrtList(text);
    const sources = readLines(graph, assembly, document, undefined).lines.filter((source) => {
      if (entry === undefined) return source.text === text;
      return source.text.includes(entry.cert) && isPartOf(source.text, entry);
    });
    const owners = new Set(sources.flatMap((source) => source.owners));
    owners.delete(document.owner);
    return owners.size > 0 ? [...owners] : [document.owner];
  }
  const isPostProcessed =
    file !== undefined && "processing" in document.target && document.target.processing !== undefined;
  const { lines, skipped } = readLines(graph, assembly, document, isPostProcessed ? undefined : line);
  const index = isPostProcessed
    ? unprocessedIndex(lines, joinBlocks(file.blocks).toString().split("\n"), line - 1)
    : line - 1 - skipped;
  const owners = lines[index]?.owners;
  if (owners === undefined) return [];
  const snippetOwners = owners.filter((owner) => owner !== document.owner);
  if (snippetOwners.length > 0) return snippetOwners;
  // A `defaults` section is attributed to the nodes that declared it. So is a backend that became part of the root
  // template's own text because that template used a snippet's output as a string.
  const header = lines.slice(0, index + 1).findLast(({ text }) => sectionKeyword(text) !== undefined);
  const [keyword, name = ""] = header?.text.split(/\s+/) ?? [];
  if (keyword === "backend") return [assembly.backends.first(name)?.owner ?? document.owner];
  const declarers =
    keyword === "defaults" ? graph.nodes().filter(({ output }) => output.declared.profiles.has(name)) : [];
  return declarers.length > 0 ? declarers.map(({ id }) => id) : [document.owner];
}

/** Whether a template's line became this entry of a crt-list, alone or joined with others. */
function isPartOf(text: string, entry: CrtListLine): boolean {
  const [part] = splitCrtList(text);
  if (part?.cert !== entry.cert || part.options !== entry.options) return false;
  return part.line === entry.line || (part.filters.length === 1 && entry.filters.includes(part.filters[0]!));
}

/**
 * Maps a line index in the post-processed file to one in the unprocessed `lines`. It looks for the same text, and falls
 * back to the lines shortly before it.
 */
function unprocessedIndex(lines: readonly Line[], processed: readonly string[], index: number): number {
  for (let at = index; at >= 0 && at > index - MAX_LINES_TO_TRY; at--) {
    const wanted = processed[at]?.trim() ?? "";
    if (wanted === "") continue;
    let duplicatesToSkip = processed.slice(0, at).filter((text) => text.trim() === wanted).length;
    const found = lines.findIndex(({ text }) => text.trim() === wanted && duplicatesToSkip-- === 0);
    if (found >= 0) return found + index - at;
  }
  return index;
}
