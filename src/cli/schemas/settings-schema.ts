/** Derives a JSON Schema of `extraContext` from the bundled libraries' defaults and the comments above them. */
import { readFileSync } from "node:fs";
import {
  fieldPath,
  type HAProxyTemplateLibrary,
  type LoadedObject,
  mergeAll,
  readCatalog,
  readRenamedSettings,
  withBundledLibraries,
} from "../../config/index.ts";
import { isMap } from "../../manifest/index.ts";

export type JsonSchema = Readonly<Record<string, unknown>>;

/** Deeper levels are catalogs, not settings. */
const MAX_DEPTH = 3;
/** Libraries use these keys to describe themselves. */
const DECLARATIONS = new Set(["renamedSettings", "renamedResources", "templateWarnings"]);

function readCommentAbove(library: LoadedObject, path: readonly string[]): string {
  const locate = (keys: readonly string[]): ReturnType<LoadedObject["locate"]> =>
    library.locate(fieldPath("spec", "templatingSettings", "extraContext", ...keys));
  const { file, line } = locate(path);
  // In a one-line map, the comment describes the parent.
  if (path.length > 1 && locate(path.slice(0, -1)).line === line) return "";
  const above = readFileSync(file, "utf8")
    .split("\n")
    .slice(0, line - 1);
  const start = above.findLastIndex((text) => !/^\s*#/.test(text)) + 1;
  return above
    .slice(start)
    .map((text) => text.replace(/^\s*#\s?/, ""))
    .join(" ");
}

function describeType(value: unknown): JsonSchema {
  if (typeof value === "boolean") return { type: "boolean" };
  if (Array.isArray(value)) return { type: "array" };
  // Templates print both alike.
  return typeof value === "string" || typeof value === "number" ? { type: ["string", "number"] } : {};
}

function describe(library: LoadedObject, value: unknown, path: readonly string[]): JsonSchema {
  const description = path.length === 0 ? "" : readCommentAbove(library, path);
  const common = description === "" ? {} : { description };
  if (!isMap(value)) return { ...common, ...describeType(value), default: value };
  const children = path.length < MAX_DEPTH ? Object.entries(value).filter(([key]) => !DECLARATIONS.has(key)) : [];
  const properties = children.map(([key, child]) => [key, describe(library, child, [...path, key])] as const);
  return { ...common, type: "object", properties: Object.fromEntries(properties) };
}

export function buildSettingsSchema(): JsonSchema {
  const { libraries } = withBundledLibraries(readCatalog().map(({ name }) => name));
  const defaults = libraries.map(
    ({ object }) => (object as HAProxyTemplateLibrary).spec.templatingSettings?.extraContext ?? {},
  );
  const renamed = readRenamedSettings(mergeAll(defaults)).map(([path, { to, hint }]) =>
    path.split(".").reduceRight<JsonSchema>((inner, key) => ({ properties: { [key]: inner } }), {
      deprecationMessage: to === undefined ? `This setting has no effect; ${hint}.` : `Another name for ${to}.`,
      doNotSuggest: true,
    }),
  );
  return mergeAll([...renamed, ...libraries.map((library, index) => describe(library, defaults[index], []))]);
}
