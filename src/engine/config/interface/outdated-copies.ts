/**
 * Finds replacements of bundled snippets that do not read a setting which the bundled snippet reads.
 * docs/reference/libraries.md describes the consequences.
 */
import { sameJson } from "../../stores/index.ts";
import { isMap, type JsonMap } from "../merge.ts";
import { settingAt } from "../renamed-settings.ts";
import { readRouteCatalog } from "../route-catalog.ts";
import type { HAProxyTemplateConfigSpec } from "../types.ts";
import {
  type Code,
  findContextPaths,
  findRouteSettings,
  linkKey,
  seesSettings,
  SnippetGraph,
} from "./snippet-graph.ts";
import { findRelease } from "./stable-names.ts";

export interface OutdatedCopy {
  readonly name: string;
  /** Route settings, and paths that start with `extraContext.`. */
  readonly lacks: readonly string[];
  /** The lacking settings whose routes are closed, because they would lose a guard. */
  readonly closes: readonly string[];
  /** The lacking settings that are newer than the copy, and that no guard needs. */
  readonly ignores: readonly string[];
  /** The lacking settings of a guard that close no route. Their routes get a warning. */
  readonly warns: readonly string[];
}

function releaseOf(setting: string): number {
  const release = findRelease("route-setting", setting);
  return release < 0 ? Infinity : release;
}

/**
 * The settings that were released after the snippet, or after all that the copy names. Its author could know the
 * others, and has chosen to omit them.
 */
function selectNewer(lacking: readonly string[], snippet: string, named: ReadonlySet<string>): string[] {
  const newestNamed = named.size === 0 ? Infinity : Math.max(...[...named].map(releaseOf));
  return lacking.filter((setting) => releaseOf(setting) > Math.min(newestNamed, findRelease("snippet", snippet)));
}

const overlaps = (a: string, b: string): boolean => `${a}.`.startsWith(`${b}.`) || `${b}.`.startsWith(`${a}.`);

/** `bundled` holds the merged bundled libraries, and `replaced` the names of their snippets that `spec` replaces. */
export function findOutdatedCopies(
  spec: HAProxyTemplateConfigSpec,
  bundled: HAProxyTemplateConfigSpec,
  replaced: readonly string[],
): OutdatedCopy[] {
  const graph = new SnippetGraph(spec.templateSnippets ?? {});
  const [context = {}, defaults = {}] = [spec, bundled].map((each) => each.templatingSettings?.extraContext as JsonMap);
  const { features } = readRouteCatalog(defaults);
  const names = features.flatMap(({ settings }) => settings.map(({ name }) => name));
  const read = (codes: readonly Code[]): Set<string> => new Set(codes.flatMap((c) => findRouteSettings(c, names)));
  const isOwn = (name: string): boolean => bundled.templateSnippets?.[name] === undefined;

  /**
   * A copy must name the settings that its original names, because it may pass only the routes that it knows to
   * bundled code. It may leave to that code the settings that the original leaves to it.
   */
  function findLacking(original: Code, copy: Code, named: ReadonlySet<string>): string[] {
    const kept = new Set(copy.links.map(linkKey));
    const lost = original.links.filter((link) => !kept.has(linkKey(link)));
    const helpers = graph.reach(lost, () => true);
    // Without a route's settings, a helper can only list their names, as a table that several snippets share does.
    const canDelegate = [original, ...helpers].some(seesSettings);
    const delegated = read(canDelegate ? helpers : []).difference(named);
    const unreached = delegated.size === 0 ? delegated : delegated.difference(read(graph.reach(copy.links)));
    return [...read([original]).difference(named).union(unreached)];
  }

  /** Only the values that the user has changed matter. */
  function findLackingPaths(original: Code, own: readonly Code[]): string[] {
    const wanted = [...new Set(findContextPaths(original))];
    const given = own.flatMap(findContextPaths);
    const lacking = wanted.filter((path) => !given.some((other) => overlaps(path, other)));
    if (lacking.length === wanted.length) return [];
    return lacking
      .filter((path) => !isMap(settingAt(context, path)))
      .filter((path) => !sameJson(settingAt(context, path), settingAt(defaults, path)))
      .map((path) => `extraContext.${path}`);
  }

  function enforces(name: string, enforcedBy: readonly string[] | undefined): boolean {
    const links = enforcedBy?.map((snippet) => ({ snippet, offset: 0 }));
    return links === undefined || graph.reach(links).some(({ snippet }) => snippet === name);
  }

  function compare(name: string): OutdatedCopy {
    const original = graph.code(name, undefined, bundled.templateSnippets![name]!.template);
    const copy = graph.code(name);
    const own = [copy, ...graph.reach(copy.links, isOwn)];
    const named = read(own);
    const lacking = findLacking(original, copy, named);
    const newer = selectNewer(lacking, name, named);
    const paths = findLackingPaths(original, own);
    // Code that names no route setting is a copy only if the snippet had none at first.
    const isEmpty = !copy.nodes.some(({ kind }) => kind === "name");
    if (named.size === 0 && (isEmpty || newer.length < lacking.length)) {
      return { name, lacks: paths, closes: [], ignores: [], warns: [] };
    }
    const guards = features
      .filter(({ isGuard }) => isGuard)
      .map(({ settings, enforcedBy }) => ({
        lost: settings
          .filter((each) => newer.includes(each.name) && (each.restricts ?? (each.guard || each.security)))
          .map((each) => each.name),
        isCopied: settings.some((each) => named.has(each.name)),
        enforcedBy,
      }))
      .filter(({ lost }) => lost.length > 0);
    const warns = features
      .filter(({ settings, enforcedBy }) => settings.some((each) => named.has(each.name)) && enforces(name, enforcedBy))
      .flatMap(({ settings }) => settings.filter((each) => each.restricts === false && lacking.includes(each.name)))
      .map((each) => each.name);
    return {
      name,
      warns,
      lacks: [...lacking, ...paths],
      closes: guards.flatMap(({ lost, isCopied, enforcedBy }) => (isCopied && enforces(name, enforcedBy) ? lost : [])),
      ignores: newer.filter((setting) => !guards.some(({ lost }) => lost.includes(setting))),
    };
  }

  return replaced
    .filter((name) => spec.templateSnippets![name]!.template !== bundled.templateSnippets![name]!.template)
    .map(compare)
    .filter(({ lacks }) => lacks.length > 0);
}
