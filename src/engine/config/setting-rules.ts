/**
 * What libraries accept as settings: their defaults, their other names, and the rules in `extraContext.settingRules`.
 */
import { deepMerge, isMap, type Json, type JsonMap } from "./merge.ts";
import { readRenamedSettings, resolveAlias, settingAt } from "./renamed-settings.ts";

export interface SettingRule {
  /** The map takes keys that its default lacks. */
  readonly open?: boolean;
  /** Isolated tests see the keys that the user adds to this top-level map, because the user's snippets need them. */
  readonly keptInTests?: boolean;
  /** All keys of the map, each with a value of the right type, or "*" for any type. */
  readonly fields?: JsonMap;
  readonly values?: readonly Json[];
  /** The value is a key of the map at this path. */
  readonly keyOf?: string;
  /** With `keyOf`: a name that the user's own templates or settings use is also valid. */
  readonly orOwn?: boolean;
}

/** The `extraContext` keys under which libraries declare rules and alternative names, rather than settings. */
export const DECLARATIONS: ReadonlySet<string> = new Set([
  "argumentRules",
  "removedSnippets",
  "renamedResources",
  "renamedSettings",
  "replacedFunctions",
  "settingRules",
  "templateWarnings",
]);

/** Returns the entries of `settings[key]`, skipping those whose value is not a map. */
export function readDeclaration<T>(settings: JsonMap | undefined, key: string): [name: string, T][] {
  const declared = settings?.[key];
  return Object.entries(isMap(declared) ? declared : {}).filter(([, entry]) => isMap(entry)) as [string, T][];
}

/** A rule's name is a dotted path, in which `*` stands for any key. */
export function findSettingRule(defaults: JsonMap, written: readonly string[]): SettingRule {
  const path = written.map((key, index) => (index === 0 ? resolveAlias(defaults, key) : key));
  const matches = (pattern: readonly string[]): boolean =>
    pattern.length === path.length && pattern.every((key, index) => key === "*" || key === path[index]);
  const rule = readDeclaration<SettingRule>(defaults, "settingRules").find(([name]) => matches(name.split(".")))?.[1];
  if (!isMap(rule?.fields)) return rule ?? {};
  // "*" becomes null, which stands for any type. Libraries cannot write null, because it removes a key in Helm and in
  // merge patches.
  const fields = Object.entries(rule.fields).map(([key, value]) => [key, value === "*" ? null : value] as const);
  return { ...rule, fields: Object.fromEntries(fields) };
}

/** Adds each alternative setting name to the defaults, with the default of its target, or null if that has none. */
export function withRenamedSettings(defaults: JsonMap): JsonMap {
  const renamed = readRenamedSettings(defaults).map(([path, { to }]) =>
    path
      .split(".")
      .reduceRight<Json>(
        (inner, key) => ({ [key]: inner }),
        to === undefined ? null : (settingAt(defaults, to) ?? null),
      ),
  );
  return [...renamed, defaults].reduce((merged, next) => deepMerge(merged, next)!) as JsonMap;
}
