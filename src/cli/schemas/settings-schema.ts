/** Derives a JSON Schema of `extraContext` from the bundled libraries' defaults and the comments above them. */
import { readFileSync } from "node:fs";
import { isRecord } from "../../common/json.ts";
import {
  DECLARATIONS,
  fieldPath,
  findSettingRule,
  type JsonMap,
  type HAProxyTemplateLibrary,
  type LoadedObject,
  mergeAll,
  readCatalog,
  readRenamedSettings,
  withBundledLibraries,
  withRenamedSettings,
  settingAt,
} from "../../engine/config/index.ts";
import { editDistance } from "../../common/spelling.ts";

export type JsonSchema = Readonly<Record<string, unknown>>;

/** Deeper levels of `extraContext` are data tables, not settings. */
const MAX_DEPTH = 3;
/** Typos of shorter names are not rejected, because a setting of the user's own too easily resembles such a name. */
const MIN_TYPO_LENGTH = 7;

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
  if (isRecord(value)) return { type: "object" };
  // Accept both numbers and strings, because templates print them the same way.
  if (typeof value === "number") return { type: ["integer", "string"], pattern: String.raw`^\d+$` };
  return typeof value === "string" ? { type: ["string", "number"] } : {};
}

/** Rejects the names that differ from a known one by one letter, or by a swap of two. */
function rejectTypos(names: readonly string[]): JsonSchema {
  const rules = names
    .filter((name) => name.length >= MIN_TYPO_LENGTH && /^\w+$/.test(name))
    .map((name) => {
      const edits = Array.from(name, (letter, index) => {
        const swapped = `${name[index + 1] ?? ""}${letter}${name.slice(index + 2)}`;
        return `${name.slice(0, index)}(.?${name.slice(index + 1)}|.${name.slice(index)}|${swapped})`;
      });
      const valid = names.filter((other) => editDistance(name, other) <= 1);
      const pattern = `^(?!(${valid.join("|")})$)(${edits.join("|")}|${name}.)$`;
      return [pattern, { not: {}, errorMessage: `Did you mean "${name}"?` }] as const;
    });
  return rules.length === 0 ? {} : { patternProperties: Object.fromEntries(rules) };
}

/** Builds the constraints on types, keys and values that match `haptic validate --strict`. */
function constrain(defaults: JsonMap, value: unknown, path: readonly string[]): JsonSchema {
  const { fields, open, values, keyOf, orOwn } = findSettingRule(defaults, path);
  const constrainChild = (key: string, child: unknown): JsonSchema => constrain(defaults, child, [...path, key]);
  if (values !== undefined) return { enum: values };
  // The value names a key of a map that users may extend, so reject only likely typos.
  if (keyOf !== undefined && orOwn !== true) {
    const names = Object.keys(settingAt(defaults, keyOf) ?? {});
    const typos = Object.keys(rejectTypos(names)["patternProperties"] ?? {});
    return { type: "string", examples: names, not: { pattern: typos.join("|") || "^$" } };
  }
  if (findSettingRule(defaults, [...path, "*"]).fields !== undefined) {
    return { type: "object", additionalProperties: constrainChild("*", {}) };
  }
  const known = fields ?? value;
  if (!isRecord(known)) return describeType(known);
  const names = Object.keys(known);
  const isOpen = path.length === 0 || open === true || names.length === 0;
  const children = names.map((key) => [key, DECLARATIONS.has(key) ? {} : constrainChild(key, known[key])] as const);
  return {
    type: "object",
    properties: Object.fromEntries(children),
    ...(isOpen ? rejectTypos(names) : { additionalProperties: false }),
  };
}

/** Builds the schema's descriptions and defaults. */
function describe(library: LoadedObject, all: JsonMap, value: unknown, path: readonly string[]): JsonSchema {
  const description = path.length === 0 ? "" : readCommentAbove(library, path);
  const common = description === "" ? {} : { description };
  if (!isRecord(value)) return { ...common, default: value };
  // Do not list the entries: a named property would be exempt from the `additionalProperties` rule.
  if (path.length >= MAX_DEPTH || findSettingRule(all, [...path, "*"]).fields !== undefined) return common;
  const properties = Object.entries(value)
    .filter(([key]) => !DECLARATIONS.has(key))
    .map(([key, child]) => [key, describe(library, all, child, [...path, key])] as const);
  return { ...common, properties: Object.fromEntries(properties) };
}

export function buildSettingsSchema(): JsonSchema {
  const { libraries } = withBundledLibraries(readCatalog().map(({ name }) => name));
  const defaults = libraries.map(
    ({ object }) => (object as HAProxyTemplateLibrary).spec.templatingSettings?.extraContext ?? {},
  );
  const all = mergeAll(defaults);
  const renamed = readRenamedSettings(all).map(([path, { to, hint }]) =>
    path.split(".").reduceRight<JsonSchema>((inner, key) => ({ properties: { [key]: inner } }), {
      deprecationMessage: to === undefined ? `This setting has no effect; ${hint}.` : `Another name for ${to}.`,
      doNotSuggest: true,
    }),
  );
  return mergeAll([
    constrain(all, withRenamedSettings(all), []),
    ...renamed,
    ...libraries.map((library, index) => describe(library, all, defaults[index], [])),
  ]);
}
