/**
 * Compares what no template reads in two versions: skipped files and charts, and objects such as a HelmRelease.
 *
 * If the host in a HelmRelease's `spec.values.ingress` changes, for example, no rendered route does. The result then
 * names the HelmRelease and that field, and advises passing the output of `helm template`.
 */
import { basename, dirname, join, relative, sep } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { isRecord } from "../../../common/json.ts";
import { podsOf } from "../../../common/workloads.ts";
import { type LoadedObject, readRouteCatalog, settingAt } from "../../../engine/config/index.ts";
import { readSkipped } from "../../../engine/manifest/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { inNamespace, type Loaded } from "../loading.ts";
import { describeObject, stringsAt } from "../model/references.ts";
import { allWatches, suggestLibrary, watchesKind } from "../resources.ts";
import { listLostKeys } from "./foreign-guards.ts";
import { areUsersRendered, findRenderer, type Renderer } from "./releases.ts";
import { findRouteParts, type RouteParts, ROUTING_KIND, targetsRoutes } from "./route-parts.ts";
import { settingsOf } from "../settings.ts";

export interface VersionFiles {
  readonly loaded: Loaded;
  /** The file or directory of this version. */
  readonly root: string;
}

/** A difference between the versions that requests cannot show. */
export interface InputGap {
  /** An object, or a path within the version. */
  readonly subject: string;
  readonly detail: string;
}

/** An object or file that no template reads. */
interface Unread {
  readonly subject: string;
  /** Its fields that may become routes. */
  readonly parts: RouteParts;
  readonly advice: string;
  readonly source?: LoadedObject;
  /** Set if it belongs to a Helm release whose output is among the objects. */
  readonly renderer?: Renderer | undefined;
}

const RENDER_ADVICE = "Pass the output of helm template or kubectl kustomize.";
const POLICY_ADVICE = "HAPTIC does not apply this policy, so review the change yourself.";

const nameIn = ({ namespace }: Loaded, object: KubeObject): string => describeObject(inNamespace(object, namespace));

/** The prefixes of the annotations that HAPTIC knows, whether or not their library is loaded. */
export function listPrefixes({ spec }: Loaded): string[] {
  const settings = settingsOf(spec);
  const loaded = readRouteCatalog(settings).dialects.flatMap(({ detect }) => detect?.annotationPrefixes ?? []);
  const optional = Object.keys(settingAt(settings, "annotations.libraries") ?? {});
  return [...loaded, "traefik.ingress.kubernetes.io/router.middlewares", ...optional].filter(Boolean);
}

/** The Helm values in a ConfigMap or Secret. `referenced` has the names in the releases' `valuesFrom`. */
function readValues({ kind, metadata, data, stringData }: KubeObject, referenced: ReadonlySet<string>): unknown {
  const listTexts = (entries: unknown): unknown[] => {
    if (!isRecord(entries)) return [];
    const keys = Object.keys(entries).filter((key) => referenced.has(metadata.name) || key.includes("values"));
    return keys.map((key) => entries[key]);
  };
  const decode = (text: unknown): unknown =>
    kind === "Secret" && typeof text === "string" ? Buffer.from(text, "base64").toString() : text;
  return { values: [...listTexts(data).map(decode), ...listTexts(stringData)] };
}

function listObjects(loaded: Loaded, prefixes: readonly string[]): Unread[] {
  const watches = allWatches(loaded.spec);
  const objects = loaded.resources.map(({ object }) => object);
  const last = new Map(objects.map((object) => [object.apiVersion + nameIn(loaded, object), object]));
  const referenced = new Set(objects.flatMap(({ spec }) => stringsAt(spec, "valuesFrom.name")));
  const isRenderedFrom = (values: KubeObject): boolean =>
    values.kind === "ConfigMap" && referenced.has(values.metadata.name) && areUsersRendered(values, objects);
  return loaded.resources.flatMap((source): Unread | [] => {
    const { object } = source;
    const subject = nameIn(loaded, object);
    if (object.kind === "CustomResourceDefinition" || podsOf(object) !== undefined) return [];
    if (object.kind === "ConfigMap" || object.kind === "Secret") {
      const advice = "It holds Helm values. Pass the output of helm template in its place.";
      const parts = findRouteParts(readValues(object, referenced), prefixes);
      return { subject, source, advice, parts, renderer: isRenderedFrom(object) ? "flux" : undefined };
    }
    const isWatched = watches.some(
      (watch) => watch.target.apiVersion === object.apiVersion && watchesKind(watch, object, loaded.api),
    );
    if (isWatched && last.get(object.apiVersion + subject) === object) return [];
    const unwatchedAdvice = targetsRoutes(object.spec) ? POLICY_ADVICE : (suggestLibrary(object) ?? RENDER_ADVICE);
    const advice = isWatched ? "A later object has its name. Pass the output of kubectl kustomize." : unwatchedAdvice;
    const parts = findRouteParts(object, prefixes);
    return { subject, source, advice, parts, renderer: findRenderer(object, objects) };
  });
}

/** The entries of a kustomization's directory that hold routes or policies, but that it does not name. */
function listOmitted(file: string, text: string, routeFiles: readonly string[]): string[] {
  const withoutComments = text.replaceAll(/(^|\s)#.*/g, "");
  const named = new Set(withoutComments.split(/[\s/,"'[\]]+/));
  const entries = routeFiles.map((each) => relative(dirname(file), each).split(sep)[0]!);
  const own = [...new Set(entries)].filter((entry) => entry !== "..");
  const omitted = own.filter((entry) => !named.has(entry)).sort();
  // If it names none of them, something else deploys them, such as an ApplicationSet.
  return omitted.length > 0 && omitted.length === own.length ? ["*"] : omitted;
}

function listFiles({ loaded, root }: VersionFiles, recursive: boolean, prefixes: readonly string[]): Unread[] {
  const fileOf = ({ position }: LoadedObject): string => position.file;
  const read = new Set([...loaded.resources, ...loaded.members].map(fileOf));
  const routeFiles = loaded.resources.filter(({ object }) => ROUTING_KIND.test(object.kind)).map(fileOf);
  return readSkipped(root, recursive, read).map(({ name: subject, text, reason }): Unread => {
    if (reason !== "no objects") {
      const advice = reason === "chart" ? "Pass the output of helm template." : "Pass -R to read subdirectories.";
      // Its content is not parsed, so any change counts.
      return { subject, advice, parts: new Map([["", [text]]]) };
    }
    const parts = new Map(findRouteParts(text, prefixes));
    const isKustomization = /^kustomization\.ya?ml$/.test(basename(subject));
    const omitted = isKustomization ? listOmitted(join(root, subject), text, routeFiles) : [];
    if (omitted.length > 0) parts.set("resources", [...(parts.get("resources") ?? []), omitted]);
    return { subject, parts, advice: RENDER_ADVICE };
  });
}

/** Each side has all definitions of one subject. */
function findGap(before: readonly Unread[], after: readonly Unread[]): InputGap | [] {
  const all = [...after, ...before];
  // The input has the output of a rendered release, so only what its renderer skipped is unread. Flux skips nothing,
  // and `helm template` skips the post-renderers.
  if (all.every(({ renderer }) => renderer === "flux")) return [];
  const isRendered = all.every(({ renderer }) => renderer !== undefined);
  const contentAt = (side: readonly Unread[], path: string): unknown[] =>
    side.flatMap(({ parts }) => parts.get(path) ?? []);
  const hasChanged = (path: string): boolean => !isDeepStrictEqual(contentAt(before, path), contentAt(after, path));
  const allPaths = new Set(all.flatMap(({ parts }) => [...parts.keys()]));
  const unreadPaths = [...allPaths].filter((path) => !isRendered || path.startsWith("spec.postRenderers"));
  const paths = unreadPaths.filter(hasChanged);
  if (paths.length === 0) return [];
  const { subject, source, advice } = all[0]!;
  const position = source?.locate(paths[0]!);
  const place = position === undefined ? "" : `${position.file}:${position.line}: `;
  const fields = paths.filter(Boolean).join(", ");
  return { subject, detail: `${place}${fields && `The difference is in ${fields}. `}${advice}` };
}

/** Reports the routes that lose an annotation or label from which another tool may derive a guard. */
function compareForeignGuards(before: Loaded, after: Loaded, prefixes: readonly string[]): InputGap[] {
  const index = (loaded: Loaded): Map<string, KubeObject> => {
    const routes = loaded.resources.filter(({ object }) => ROUTING_KIND.test(object.kind));
    return new Map(routes.map(({ object }) => [nameIn(loaded, object), object]));
  };
  const edited = index(after);
  return [...index(before)].flatMap(([subject, old]) => {
    const keys = listLostKeys(old, edited.get(subject) ?? old, prefixes).join(", ");
    const detail = `The difference is in ${keys}, which HAPTIC does not read. Check whether another tool derives an access check from it.`;
    return keys ? { subject, detail } : [];
  });
}

export function compareUnread(before: VersionFiles, after: VersionFiles, recursive: boolean): InputGap[] {
  const prefixes = [...new Set([...listPrefixes(before.loaded), ...listPrefixes(after.loaded)])];
  const groupBySubject = (version: VersionFiles): Map<string, Unread[]> => {
    const all = [...listObjects(version.loaded, prefixes), ...listFiles(version, recursive, prefixes)];
    return Map.groupBy(all, ({ subject }) => subject);
  };
  const old = groupBySubject(before);
  const now = groupBySubject(after);
  const subjects = [...new Set([...old.keys(), ...now.keys()])];
  const gaps = subjects.flatMap((subject) => findGap(old.get(subject) ?? [], now.get(subject) ?? []));
  return [...gaps, ...compareForeignGuards(before.loaded, after.loaded, prefixes)];
}
