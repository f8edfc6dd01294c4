/** Warns about settings in `extraContext` with misspelled names, wrong types or unknown values. */
import { describeChoices, nearestName } from "../../common/spelling.ts";
import { deepMerge, isMap, type Json, type JsonMap } from "./merge.ts";
import { type ConfigProblem, fieldPath } from "./problems.ts";
import { settingAt } from "./renamed-settings.ts";
import { DECLARATIONS, findSettingRule, type SettingRule, withRenamedSettings } from "./setting-rules.ts";

export type Finding = Pick<ConfigProblem, "field" | "message">;

export interface SettingsContext {
  /** The merged default settings of all libraries that the object builds on. */
  readonly defaults: JsonMap;
  /**
   * The default settings of the bundled libraries, which have the isolated-tests annotation. These list all their
   * settings, so they are checked more strictly.
   */
  readonly bundledDefaults: JsonMap;
  /** The user's own templates. */
  readonly ownText: string;
}

const MAX_EXAMPLE_KEYS = 8;

/** Settings have no schema, so the type of the default is the expected type. */
function describeTypeMismatch(value: Json, defaultValue: Json | undefined, isStrict: boolean): string | undefined {
  if (value === null) return undefined;
  if (typeof defaultValue === "boolean" && typeof value === "string") {
    return 'should be true or false without quotes; the string "false" counts as true';
  }
  if (isMap(defaultValue)) {
    const keys = Object.keys(defaultValue).slice(0, MAX_EXAMPLE_KEYS).join(", ");
    return isMap(value) ? undefined : `should be a map${keys && ` with keys such as ${keys}`}`;
  }
  if (!isStrict) return undefined;
  if (Array.isArray(defaultValue)) return Array.isArray(value) ? undefined : "should be a list, such as [a, b]";
  if (typeof defaultValue === "boolean") return typeof value === "boolean" ? undefined : "should be true or false";
  if (typeof defaultValue === "number") {
    return /^"?\d+(\.\d+)?"?$/.test(JSON.stringify(value)) ? undefined : `should be a number, such as ${defaultValue}`;
  }
  return typeof defaultValue === "string" && typeof value === "object" ? "should be text" : undefined;
}

const childOf = (map: Json | undefined, key: string): Json | undefined =>
  isMap(map) && Object.hasOwn(map, key) ? map[key] : undefined;

const hasKeyAtAnyDepth = (value: Json, key: string): boolean =>
  isMap(value) && (Object.hasOwn(value, key) || Object.values(value).some((child) => hasKeyAtAnyDepth(child, key)));

export function checkSettings(own: JsonMap, { defaults, bundledDefaults, ownText }: SettingsContext): Finding[] {
  // A hyphen may be a minus sign or part of a name, so collect the words both ways.
  const mentioned = new Set([...(ownText.match(/\w+/g) ?? []), ...(ownText.match(/[-\w]+/g) ?? [])]);

  function describeUnknownValue(value: Json, { values, keyOf, orOwn }: SettingRule): string | undefined {
    const map = keyOf === undefined ? undefined : settingAt(deepMerge(defaults, own), keyOf);
    const choices = isMap(map) ? Object.keys(map) : values;
    if (choices === undefined || value === null || choices.includes(value)) return undefined;
    const text = typeof value === "string" ? value : JSON.stringify(value);
    if (orOwn === true && (mentioned.has(text) || hasKeyAtAnyDepth(own, text))) return undefined;
    return `"${text}" is unknown; ${describeChoices(text, choices as string[], keyOf && `a key of ${keyOf}`)}`;
  }

  /**
   * Returns the warning for an unknown key. In a map that accepts any keys (`isOpen`), there is one only if the key
   * resembles a known one.
   */
  function describeUnknownKey(key: string, known: readonly string[], isOpen: boolean): string | undefined {
    if (!isOpen) return `no library defines this setting; ${describeChoices(key, known)}`;
    const suggestion = nearestName(key, known);
    // A longer name that starts with a known one, such as clientFin beside client, is probably no typo.
    if (suggestion === undefined || (key.startsWith(suggestion) && key.length > suggestion.length + 1)) {
      return undefined;
    }
    return `no library defines this setting; did you mean "${suggestion}"?`;
  }

  /** `known` and `bundled` are the parts of `defaults` and `bundledDefaults` at `path`. */
  function checkMap(map: JsonMap, known: Json | undefined, bundled: Json | undefined, path: string[]): Finding[] {
    const { fields, open } = findSettingRule(defaults, path);
    const keys = Object.keys(fields ?? (isMap(known) ? known : {}));
    const bundledListsAllKeys = path.length > 0 && isMap(bundled) && Object.keys(bundled).length > 0;
    const isOpen = fields === undefined && (open === true || !bundledListsAllKeys);
    return Object.entries(map).flatMap(([key, value]) => {
      const keyPath = [...path, key];
      // A setting that no library defines is fine if the user's own templates mention it.
      const isOwn = mentioned.has(key) && !Object.hasOwn(defaults, key);
      if (path.length === 0 && (DECLARATIONS.has(key) || (isOwn && !isMap(value)))) return [];
      const defaultValue = childOf(fields ?? known, key);
      const bundledDefault = childOf(fields ?? bundled, key);
      // A rule can declare that the keys of a map are the user's choice, as with the names of annotations.
      const isUserChosenKey = open === true && findSettingRule(defaults, keyPath).fields !== undefined;
      const isReadByOwnTemplate = fields === undefined && mentioned.has(key);
      const isUnknown = defaultValue === undefined && !isUserChosenKey && !isReadByOwnTemplate;
      const message =
        (isUnknown ? describeUnknownKey(key, keys, isOpen) : undefined) ??
        describeTypeMismatch(value, defaultValue, bundledDefault !== undefined) ??
        describeUnknownValue(value, findSettingRule(defaults, keyPath));
      if (message !== undefined) {
        return { field: fieldPath("spec", "templatingSettings", "extraContext", ...keyPath), message };
      }
      return isMap(value)
        ? checkMap(value, defaultValue, path.length === 0 && isOwn ? undefined : bundledDefault, keyPath)
        : [];
    });
  }

  return checkMap(own, withRenamedSettings(defaults), withRenamedSettings(bundledDefaults), []);
}
