/** Reads the files of one bundled library, and merges them. The package has the result ready, in dist/libraries. */
import { hash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { packagePath } from "../../common/package-path.ts";
import { type Document, parseDocuments, splitField } from "../manifest/index.ts";
import { findTemplates, type LoadedObject, toConfigProblem } from "./files.ts";
import { type JsonMap, mergeAll } from "./merge.ts";
import { assertUsable, type SourcePosition } from "./problems.ts";
import { distributeRequires } from "./shared-requires.ts";

/** The bundler defines it. */
declare const IS_BUNDLED: true | undefined;

export const LIBRARIES_FOLDER = "charts/haptic/charts/libraries";

interface Content {
  readonly spec: JsonMap & { readonly revision: string };
  /** A HAProxyTemplateLibrary cannot carry watches, so they go into the configuration. */
  readonly watchedResources: JsonMap;
  readonly ignoreFields: readonly string[];
}

export interface Library extends Content, Pick<LoadedObject, "locate"> {
  readonly folder: string;
  readonly indexTemplates: () => LoadedObject["templates"];
}

/** Where each template starts, by its field. The file is relative to the library's folder. */
type TemplateStarts = Readonly<Record<string, SourcePosition>>;

export interface ParsedLibrary {
  /** Of the files that were parsed. */
  readonly checksum: string;
  readonly content: Content;
  readonly starts: TemplateStarts;
}

/** Libraries that are being edited. They are read again for each use. */
export interface LibraryFiles {
  /** The folder with libraries.yaml. */
  readonly folder: string;
  readonly read: (file: string) => string;
}

const loaded = new Map<string, Library>();
/** Saves parsing the files of `LibraryFiles` that have not changed. */
const editedFragments = new Map<string, { readonly source: string; readonly documents: Document[] }>();

const listFiles = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((file) => /\.(yaml|lua)$/.test(file))
    .sort()
    .map((file) => join(folder, file));

/** As the chart's _libraries.tpl computes it. */
export function checksumOf(folder: string): string {
  const checksums = listFiles(folder).map((file) => hash("sha256", readFileSync(file)));
  return hash("sha256", checksums.join(""));
}

/**
 * A Lua file as the chart installs it, with empty lines in place of its comments. Commands load this form too, so that
 * they render the same files as a controller.
 */
export const withoutLuaComments = (script: string): string => script.replace(/^ *--( .*)?$/gm, "");

export function loadLibrary(name: string): Library {
  if (!loaded.has(name)) {
    const folder = packagePath(`${LIBRARIES_FOLDER}/${name}`);
    const isBundled = typeof IS_BUNDLED !== "undefined";
    loaded.set(name, openLibrary(folder, isBundled ? readShipped(name) : undefined));
  }
  return loaded.get(name)!;
}

function readShipped(name: string): ParsedLibrary | undefined {
  const path = join(packagePath("dist"), "libraries", `${name}.json`);
  return existsSync(path) ? (JSON.parse(readFileSync(path, "utf8")) as ParsedLibrary) : undefined;
}

/** Unless the files have changed since they were `parsed`, they are parsed again only to locate a problem. */
export function openLibrary(folder: string, parsed?: ParsedLibrary): Library {
  if (parsed === undefined || parsed.checksum !== checksumOf(folder)) {
    return fromFragments(folder, readFragments(folder));
  }
  let fragments: Document[] | undefined;
  return {
    ...parsed.content,
    folder,
    locate: (field) => locateInFragments((fragments ??= readFragments(folder)), field),
    indexTemplates: () => indexTemplates(folder, parsed.content, parsed.starts),
  };
}

/** @internal Only the build calls this, to ship each library parsed. */
export function parseLibrary(folder: string): ParsedLibrary {
  const fragments = readFragments(folder);
  return { checksum: checksumOf(folder), content: mergeFragments(fragments), starts: findStarts(folder, fragments) };
}

export function loadEditedLibrary(name: string, files: LibraryFiles): Library {
  const folder = join(files.folder, name);
  const fragments = listFiles(folder).flatMap((file) => {
    const source = files.read(file);
    if (editedFragments.get(file)?.source !== source) {
      editedFragments.set(file, { source, documents: parseFragment(file, source) });
    }
    return editedFragments.get(file)!.documents;
  });
  return fromFragments(folder, fragments);
}

const readFragments = (folder: string): Document[] =>
  listFiles(folder).flatMap((file) => parseFragment(file, readFileSync(file, "utf8")));

function fromFragments(folder: string, fragments: readonly Document[]): Library {
  const content = mergeFragments(fragments);
  return {
    ...content,
    folder,
    locate: (field) => locateInFragments(fragments, field),
    indexTemplates: () => indexTemplates(folder, content, findStarts(folder, fragments)),
  };
}

function mergeFragments(fragments: readonly Document[]): Content {
  const {
    watchedResources = {},
    watchedResourcesIgnoreFields = [],
    ...content
  } = mergeAll(fragments.map(({ value }) => value as JsonMap));
  return {
    spec: { ...content, revision: hash("sha256", JSON.stringify(content)).slice(0, 16) },
    watchedResources: watchedResources as JsonMap,
    ignoreFields: watchedResourcesIgnoreFields as readonly string[],
  };
}

/** The spec fields of one file. */
function parseFragment(file: string, source: string): Document[] {
  if (file.endsWith(".lua")) {
    const value = { templateSnippets: { [basename(file)]: { template: withoutLuaComments(source) } } };
    return [{ value, file, line: 1, locate: () => ({ line: 1, valueLine: 1 }) }];
  }
  const { documents, problems } = parseDocuments(source, file);
  assertUsable(problems.map(toConfigProblem));
  return documents.map((document) => ({
    ...document,
    value: distributeRequires(
      Object.fromEntries(Object.entries(document.value as JsonMap).filter(([key]) => !key.startsWith("_"))),
    ),
  }));
}

function findStarts(folder: string, fragments: readonly Document[]): TemplateStarts {
  return Object.fromEntries(
    fragments.flatMap(({ value, file, locate }) => {
      const name = relative(folder, file);
      return Array.from(findTemplates(value), ([field]) => [field, { file: name, line: locate(field).valueLine }]);
    }),
  );
}

function indexTemplates(folder: string, { spec }: Content, starts: TemplateStarts): LoadedObject["templates"] {
  return new Map(
    findTemplates(spec).map(([field, text]) => {
      const { file, line } = starts[field]!;
      return [`spec.${field}`, { text, position: { file: join(folder, file), line } }];
    }),
  );
}

/** Locates a field of a library that spans several files, in the file that defines the longest prefix of its path. */
function locateInFragments(fragments: readonly Document[], field: string): SourcePosition {
  const path = field.replace(/^spec\./, "");
  const depth = ({ value }: Document): number => splitField(value, path).length;
  const { file, locate } = fragments.reduce((best, each) => (depth(each) >= depth(best) ? each : best));
  return { file, line: locate(path).line };
}
