/** Compares what no template reads in two versions: skipped files and charts, and objects such as a HelmRelease. */
import { basename, dirname, join, relative, sep } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { isRecord } from "../../common/json.ts";
import { podsOf } from "../../common/workloads.ts";
import { type JsonMap, type LoadedObject, readRouteCatalog, settingAt } from "../../config/index.ts";
import { readSkipped } from "../../manifest/index.ts";
import type { KubeObject } from "../../stores/index.ts";
import type { Loaded } from "../loading.ts";
import { describeObject, stringsAt } from "../model/references.ts";
import { allWatches, watchesKind } from "../resources.ts";
import { findRenderer, type Renderer } from "./releases.ts";
import { findRouteParts, type RouteParts, ROUTING_KIND } from "./route-parts.ts";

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

interface Unread {
  readonly subject: string;
  readonly parts: RouteParts;
  readonly advice: string;
  readonly source?: LoadedObject;
  readonly renderer?: Renderer | undefined;
}

const RENDER_ADVICE = "Pass the output of helm template or kubectl kustomize.";

function listPrefixes({ spec }: Loaded): string[] {
  const settings = (spec.templatingSettings?.extraContext ?? {}) as JsonMap;
  const loaded = readRouteCatalog(settings).dialects.flatMap(({ detect }) => detect?.annotationPrefixes ?? []);
  return [...loaded, ...Object.keys(settingAt(settings, "annotations.libraries") ?? {})].filter(Boolean);
}

/** The Helm values in a ConfigMap or Secret. */
function readValues({ kind, metadata, data, stringData }: KubeObject, referenced: ReadonlySet<string>): unknown {
  const entriesOf = (value: unknown): [string, unknown][] => Object.entries(isRecord(value) ? value : {});
  const decode = (text: unknown): unknown =>
    kind === "Secret" && typeof text === "string" ? Buffer.from(text, "base64").toString() : text;
  const entries = [...entriesOf(data).map(([key, text]) => [key, decode(text)] as const), ...entriesOf(stringData)];
  const values = entries.filter(([key]) => referenced.has(metadata.name) || key.includes("values"));
  return { values: values.map(([, text]) => text) };
}

function listObjects(loaded: Loaded, prefixes: readonly string[]): Unread[] {
  const watches = allWatches(loaded.spec);
  const objects = loaded.resources.map(({ object }) => object);
  const nameOf = (object: KubeObject): string =>
    describeObject({ ...object, metadata: { namespace: loaded.namespace, ...object.metadata } });
  const last = new Map(objects.map((object) => [object.apiVersion + nameOf(object), object]));
  const referenced = new Set(objects.flatMap(({ spec }) => stringsAt(spec, "valuesFrom.name")));
  return loaded.resources.flatMap((source): Unread | [] => {
    const { object } = source;
    const subject = nameOf(object);
    if (object.kind === "CustomResourceDefinition" || podsOf(object) !== undefined) return [];
    if (object.kind === "ConfigMap" || object.kind === "Secret") {
      const advice = "It holds Helm values. Pass the output of helm template in its place.";
      return { subject, source, advice, parts: findRouteParts(readValues(object, referenced), prefixes) };
    }
    const isWatched = watches.some(
      (watch) => watch.target.apiVersion === object.apiVersion && watchesKind(watch, object, loaded.api),
    );
    if (isWatched && last.get(object.apiVersion + subject) === object) return [];
    const advice = isWatched ? "A later object has its name. Pass the output of kubectl kustomize." : RENDER_ADVICE;
    return {
      subject,
      source,
      advice,
      parts: findRouteParts(object, prefixes),
      renderer: findRenderer(object, objects),
    };
  });
}

/** The entries of a kustomization's directory that hold routes or policies, but that it does not name. */
function listOmitted(file: string, text: string, routeFiles: readonly string[]): string[] {
  const named = new Set(text.replaceAll(/(^|\s)#.*/g, "").split(/[\s/,"'[\]]+/));
  const entries = routeFiles.map((each) => relative(dirname(file), each).split(sep)[0]!);
  return [...new Set(entries)].filter((entry) => entry !== ".." && !named.has(entry)).sort();
}

function listFiles({ loaded, root }: VersionFiles, recursive: boolean, prefixes: readonly string[]): Unread[] {
  const fileOf = ({ position }: LoadedObject): string => position.file;
  const read = new Set([...loaded.resources, ...loaded.members].map(fileOf));
  const routeFiles = loaded.resources.filter(({ object }) => ROUTING_KIND.test(object.kind)).map(fileOf);
  return readSkipped(root, recursive, read).map(({ name: subject, text, reason }): Unread => {
    if (reason !== "no objects") {
      const advice = reason === "chart" ? "Pass the output of helm template." : "Pass -R to read subdirectories.";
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
  if (all.every(({ renderer }) => renderer === "flux")) return [];
  const isRendered = all.every(({ renderer }) => renderer !== undefined);
  const contentAt = (side: readonly Unread[], path: string): unknown[] =>
    side.flatMap(({ parts }) => parts.get(path) ?? []);
  const paths = [...new Set(all.flatMap(({ parts }) => [...parts.keys()]))]
    .filter((path) => !isRendered || path.startsWith("spec.postRenderers"))
    .filter((path) => !isDeepStrictEqual(contentAt(before, path), contentAt(after, path)));
  if (paths.length === 0) return [];
  const { subject, source, advice } = all[0]!;
  const position = source?.locate(paths[0]!);
  const place = position === undefined ? "" : `${position.file}:${position.line}: `;
  const fields = paths.filter(Boolean).join(", ");
  return { subject, detail: `${place}${fields && `The difference is in ${fields}. `}${advice}` };
}

export function compareUnread(before: VersionFiles, after: VersionFiles, recursive: boolean): InputGap[] {
  const prefixes = [...new Set([before, after].flatMap(({ loaded }) => listPrefixes(loaded)))];
  const index = (version: VersionFiles): Map<string, Unread[]> =>
    Map.groupBy(
      [...listObjects(version.loaded, prefixes), ...listFiles(version, recursive, prefixes)],
      ({ subject }) => subject,
    );
  const [old, now] = [index(before), index(after)];
  const subjects = new Set([...old.keys(), ...now.keys()]);
  return [...subjects].flatMap((subject) => findGap(old.get(subject) ?? [], now.get(subject) ?? []));
}
