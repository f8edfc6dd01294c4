/** Replaces what an untrusted version could run with the trusted version's: the configuration and raw snippets. */
import { isDeepStrictEqual } from "node:util";
import {
  CONFIG_KIND,
  type JsonMap,
  LIBRARY_KIND,
  type LoadedFiles,
  type LoadedObject,
  readRouteCatalog,
  settingAt,
} from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { InputError } from "../../../common/input-error.ts";
import { type Loaded, withObject } from "../loading.ts";
import { describeObject, stringsAt } from "../model/references.ts";
import { allWatches, watchesKind } from "../resources.ts";
import type { InputGap } from "../unread/unread.ts";
import { checkFields } from "./fields.ts";

export interface Trusted {
  readonly files: LoadedFiles;
  readonly loaded: Loaded;
}

/** A CRD counts, because its schema decides what templates get. */
const isConfiguration = ({ object }: LoadedObject): boolean =>
  [CONFIG_KIND, LIBRARY_KIND, "CustomResourceDefinition"].includes(object.kind);

const groupByName = (objects: readonly LoadedObject[]): Map<string, LoadedObject[]> =>
  Map.groupBy(objects, ({ object }) => describeObject(object));

function toGap(source: LoadedObject, field: string, what: string): InputGap {
  const { file, line } = source.locate(field);
  const detail = `${file}:${line}: ${what} differs, and --untrusted does not run it. Review it.`;
  return { subject: describeObject(source.object), detail };
}

function compareConfiguration({ files, loaded }: Trusted, edited: LoadedFiles): InputGap[] {
  const watched = new Set(allWatches(loaded.spec).map(({ target }) => target.resource));
  const matters = (source: LoadedObject): boolean =>
    isConfiguration(source) && stringsAt(source.object.spec, "names.plural").every((name) => watched.has(name));
  const before = groupByName(files.objects.filter(matters));
  const after = groupByName(edited.objects.filter(matters));
  const specsOf = (same: readonly LoadedObject[] = []): unknown[] => same.map(({ object }) => object.spec);
  return [...new Map([...before, ...after])]
    .filter(([name]) => !isDeepStrictEqual(specsOf(before.get(name)), specsOf(after.get(name))))
    .map(([, [source]]) => toGap(source!, "", "The configuration"));
}

/** Without their prefixes, because a dialect may read other prefixes too. */
function listSnippetNames({ spec }: Loaded): Set<string> {
  const settings = (spec.templatingSettings?.extraContext ?? {}) as JsonMap;
  if (!settingAt(settings, "annotations.allowSnippets")) return new Set();
  const annotations = readRouteCatalog(settings).dialects.flatMap((dialect) => dialect.annotations);
  return new Set(annotations.filter(({ type }) => type === "snippet").map(({ name }) => name));
}

/** Throws InputError. */
export function holdBack(trusted: Trusted, edited: LoadedFiles): { files: LoadedFiles; gaps: InputGap[] } {
  const gaps = compareConfiguration(trusted, edited);
  const former = groupByName(trusted.files.objects);
  const findFormer = (object: KubeObject): KubeObject | undefined => former.get(describeObject(object))?.at(-1)?.object;
  const resources = edited.objects.filter((source) => !isConfiguration(source));

  const watches = allWatches(trusted.loaded.spec);
  const resourceOf = ({ object }: LoadedObject): string | undefined =>
    watches.find((watch) => watchesKind(watch, object, trusted.loaded.api))?.target.resource;
  const problems = resources
    .filter(({ object }) => !isDeepStrictEqual(object, findFormer(object)))
    .flatMap((source) => checkFields(source, resourceOf(source)));
  if (problems.length > 0) throw new InputError(problems);

  const names = listSnippetNames(trusted.loaded);
  const listSnippets = ({ object }: LoadedObject): [string, string][] =>
    Object.entries(object.metadata.annotations ?? {}).filter(([key]) => names.has(key.slice(key.indexOf("/") + 1)));
  const known = new Set(trusted.files.objects.flatMap(listSnippets).map((entry) => JSON.stringify(entry)));
  const withKnownSnippets = (source: LoadedObject): LoadedObject => {
    const { object } = source;
    const changed = listSnippets(source).filter((entry) => !known.has(JSON.stringify(entry)));
    if (changed.length === 0) return source;
    const annotations = { ...object.metadata.annotations };
    for (const [key] of changed) {
      gaps.push(toGap(source, "metadata.annotations", `The snippet ${key}`));
      const text = findFormer(object)?.metadata.annotations?.[key];
      if (text === undefined) Reflect.deleteProperty(annotations, key);
      else annotations[key] = text;
    }
    return withObject(source, { ...object, metadata: { ...object.metadata, annotations } });
  };
  const objects = [...trusted.files.objects.filter(isConfiguration), ...resources.map(withKnownSnippets)];
  return { files: { ...edited, objects }, gaps };
}
