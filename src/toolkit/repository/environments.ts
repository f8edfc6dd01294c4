/**
 * Groups the parts of two versions into clusters or environments, and pairs them. A part is the output of one entry
 * point, or of one object of Flux or Argo CD.
 *
 * For example, the parts overlays/prod, overlays/staging and ingress.yaml give the environments "prod" and "staging".
 * Both contain ingress.yaml, because its path names no environment.
 */
import { isDeepStrictEqual } from "node:util";
import type { LoadedObject } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { classOf } from "../input/model/classes.ts";
import { isService } from "../input/model/pods.ts";
import { describeObject, stringsAt } from "../input/model/references.ts";
import { ROUTING_KIND } from "../input/unread/route-parts.ts";
import type { Omission } from "./build/build.ts";
import { isDeployer, type Part } from "./gitops/expand.ts";
import { listNeededOmissions } from "./needed-omissions.ts";
import type { RenderedVersion } from "./render.ts";

export interface Content {
  readonly objects: readonly LoadedObject[];
  readonly omissions: readonly Omission[];
}

export interface Environment {
  readonly name: string;
  readonly before: Content;
  readonly after: Content;
  /** The old objects that show which classes and libraries it has: its own, and routes of other environments. */
  readonly precedents: readonly LoadedObject[];
}

type Pair = Omit<Environment, "precedents">;
type NameField = "name" | "environment";

const UNLISTED = "unlisted files";

export const isRouting = ({ object }: LoadedObject): boolean =>
  ROUTING_KIND.test(object.kind) || object.kind.startsWith("IngressRoute");

export const listHosts = ({ object }: LoadedObject): string[] =>
  ["rules.host", "hostnames", "routes.match"].flatMap((path) => stringsAt(object.spec, path));

/** Parts that define one of these in different ways cannot be in the same cluster. */
const isDistinctive = (source: LoadedObject): boolean =>
  isRouting(source) ||
  isService(source.object) ||
  /^(Middleware|Kustomization|HelmRelease|HAProxyTemplateConfig)$/.test(source.object.kind);

/** The words in routes, policies and Middlewares, any of which may name a Service. */
function listReferencedNames(parts: readonly Part[]): Set<string> {
  const mayRefer = (source: LoadedObject): boolean =>
    isRouting(source) || /^(Middleware|TraefikService|HAProxy)/.test(source.object.kind);
  const sources = parts.flatMap(({ objects }) => objects).filter(mayRefer);
  const referring = sources.map(({ object }) => [object.metadata.annotations, object.spec]);
  return new Set(JSON.stringify(referring).match(/[-a-z\d]+/g));
}

/** Takes each part that contradicts no earlier one. */
function selectCompatible(parts: readonly Part[], referenced: ReadonlySet<string>): Part[] {
  const defined = new Map<string, KubeObject>();
  const keyOf = (object: KubeObject): string =>
    object.kind === "HAProxyTemplateConfig"
      ? object.kind
      : describeObject({ ...object, metadata: { namespace: "default", ...object.metadata } });
  const contradicts = (object: KubeObject): boolean => !isDeepStrictEqual(object, defined.get(keyOf(object)) ?? object);
  const releases = new Set<string>();
  const selected: Part[] = [];
  for (const part of new Set(parts)) {
    // Each further environment costs a whole comparison, which a Service that gets no requests is not worth.
    const hasRoutes = part.objects.some(isRouting);
    const matters = ({ kind, metadata }: KubeObject): boolean =>
      hasRoutes || kind !== "Service" || referenced.has(metadata.name);
    const objects = part.objects
      .filter(isDistinctive)
      .map(({ object }) => object)
      .filter(matters);
    if (objects.some(contradicts)) continue;
    // Values files of one chart are alternatives if they define the same object, even in the same way.
    const own = part.entryFile === undefined ? [] : objects.map((object) => `${part.entryFile} ${keyOf(object)}`);
    if (own.some((key) => releases.has(key))) continue;
    for (const key of own) releases.add(key);
    for (const object of objects) defined.set(keyOf(object), object);
    selected.push(part);
  }
  return selected;
}

const isSamePart = (a: Part, b: Part): boolean =>
  a.name === b.name && a.environment === b.environment && a.sourcePath === b.sourcePath;

function toContent(parts: readonly Part[]): Content {
  const all = parts.flatMap(({ objects }) => objects).filter((each) => !isDeployer(each));
  const byName = Map.groupBy(all, ({ object }) => describeObject(object));
  const withoutRepeats = (same: LoadedObject[]): LoadedObject[] =>
    same.filter(({ object }, index) => !isDeepStrictEqual(object, same[index + 1]?.object));
  const objects = [...byName.values()].flatMap(withoutRepeats);
  return { objects, omissions: listNeededOmissions(parts) };
}

/** The hosts of the `parts`, by those values of `field` that none of the `others` has. */
function indexHosts(parts: readonly Part[], others: readonly Part[], field: NameField): Map<string, Set<string>> {
  const common = new Set(others.map((part) => part[field]));
  const hostsByName = new Map<string, Set<string>>();
  for (const { [field]: name, objects } of parts) {
    if (name === undefined || common.has(name)) continue;
    const hosts = hostsByName.get(name) ?? new Set();
    for (const host of objects.flatMap(listHosts)) hosts.add(host);
    hostsByName.set(name, hosts);
  }
  return hostsByName;
}

/** Maps each value of `field` that only the old version has to the new one with the most hosts in common. */
function followRenames(before: readonly Part[], after: readonly Part[], field: NameField): Part[] {
  const added = indexHosts(after, before, field);
  const renames = new Map<string | undefined, string>();
  for (const [former, hosts] of indexHosts(before, after, field)) {
    const [best] = [...added]
      .map(([name, others]) => ({ name, common: hosts.intersection(others).size }))
      .sort((a, b) => b.common - a.common);
    if (!best?.common) continue;
    renames.set(former, best.name);
    added.delete(best.name);
  }
  return before.map((part) => ({ ...part, [field]: renames.get(part[field]) ?? part[field] }));
}

/** A part without an environment belongs to all. One that fits in none forms its own, with the others that fit. */
function pairParts(
  old: readonly Part[],
  edited: readonly Part[],
  rename: (name: string | undefined) => string,
): Pair[] {
  const before = followRenames(followRenames(old, edited, "environment"), edited, "name");
  // Both versions need the same order. Parts that both have come first, so that a new one displaces none of them.
  const oldNames = new Set(before.map(({ name }) => name));
  const common = oldNames.intersection(new Set(edited.map(({ name }) => name)));
  const order = (a: Part, b: Part): number =>
    Number(common.has(b.name)) - Number(common.has(a.name)) || a.name.localeCompare(b.name, "en");
  const referenced = listReferencedNames([...before, ...edited]);
  const placed = new Set<Part>();
  /** The parts that fit into one environment. `first` names the one that it must contain. */
  const select = (parts: readonly Part[], environment: string | undefined, first: Part | undefined): Part[] => {
    const own = parts.filter((part) => part.environment === environment).sort(order);
    const shared = parts.filter((part) => part.environment === undefined).sort(order);
    const leading = own
      .filter(({ name }) => name === first?.name)
      .sort((a, b) => Number(placed.has(a)) - Number(placed.has(b)));
    return selectCompatible([...leading, ...own, ...shared], referenced);
  };
  const pair = (environment: string | undefined, first?: Part): Pair => {
    const former = select(before, environment, first);
    // Parts that were in different clusters stay there, even if the change ends their conflict.
    const displaced = before.filter((part) => !former.some((each) => isSamePart(each, part)));
    const staysOut = (part: Part): boolean => part !== first && displaced.some((each) => isSamePart(each, part));
    const remaining = edited.filter((part) => !staysOut(part));
    const current = select(remaining, environment, first);
    for (const part of [...former, ...current]) placed.add(part);
    return { name: rename(first?.name ?? environment), before: toContent(former), after: toContent(current) };
  };
  const named = [...before, ...edited].flatMap(({ environment }) => environment ?? []);
  const names = [...new Set(named)].sort();
  const environments = names.length > 0 ? names.map((name) => pair(name)) : [pair(undefined)];
  for (const part of edited) if (!placed.has(part)) environments.push(pair(part.environment, part));
  for (const part of before) if (!placed.has(part)) environments.push(pair(part.environment, part));
  return environments;
}

export const isUnchanged = ({ tree: old }: RenderedVersion, { tree: edited }: RenderedVersion, file: string): boolean =>
  old.isFile(file) && edited.isFile(file) && old.text(file) === edited.text(file);

/** A part that the change only stops deploying is gone. It does not move to the unlisted files. */
function withoutDisabled(before: RenderedVersion, after: RenderedVersion): Part[] {
  const filesOf = ({ objects }: Part): string[] => objects.map(({ position }) => position.file);
  const deployed = new Set(before.deployed.flatMap(filesOf));
  const known = new Set(before.unlisted.map(({ name }) => name));
  const isDisabled = (part: Part): boolean => {
    const files = filesOf(part);
    const wasDeployed = !known.has(part.name) && files.some((file) => deployed.has(file));
    if (part.entryFile !== undefined) files.push(part.entryFile);
    return wasDeployed && files.every((file) => isUnchanged(before, after, file));
  };
  return after.unlisted.filter((part) => !isDisabled(part));
}

/** The Ingresses of the classes that an environment uses, or all routes if it has none. */
function selectSimilarRoutes(own: readonly LoadedObject[], routes: readonly LoadedObject[]): readonly LoadedObject[] {
  if (!own.some(isRouting)) return routes;
  const ingressClassOf = ({ object }: LoadedObject): string | undefined =>
    object.kind === "Ingress" ? classOf(object)?.name : undefined;
  const classes = new Set(own.map(ingressClassOf).filter(Boolean));
  return routes.filter((route) => classes.has(ingressClassOf(route)));
}

/** A Service of another API group, such as an entry of a catalog, protects nothing. Its deletion is no change. */
function withoutDeletedForeignServices({ before, after }: Pair): Content {
  const isForeign = ({ object }: LoadedObject): boolean => object.kind === "Service" && !isService(object);
  const kept = new Set(after.objects.filter(isForeign).map(({ object }) => describeObject(object)));
  const objects = before.objects.filter((each) => !isForeign(each) || kept.has(describeObject(each.object)));
  return { ...before, objects };
}

export function pairEnvironments(before: RenderedVersion, after: RenderedVersion): Environment[] {
  const deployed = pairParts(before.deployed, after.deployed, (name) => name ?? "default");
  const nameUnlisted = (name: string | undefined): string => (name === undefined ? UNLISTED : `${UNLISTED} (${name})`);
  const unlisted = pairParts(before.unlisted, withoutDisabled(before, after), nameUnlisted);
  const everything = [...before.deployed, ...before.unlisted].flatMap(({ objects }) => objects).filter(isRouting);
  return [...deployed, ...unlisted].map((pair) => {
    const former = withoutDeletedForeignServices(pair);
    const precedents = [...former.objects, ...selectSimilarRoutes(former.objects, everything)];
    return { ...pair, before: former, precedents };
  });
}
