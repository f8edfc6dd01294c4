/**
 * Per-backend settings, such as timeouts. If an HAProxy rule can apply a setting, the rule reads the value from a map
 * keyed by backend name, so changing it is a map update. Otherwise the value goes into the profile's text, and each
 * value needs its own profile.
 *
 * A profile is a named `defaults` section that backends share.
 */
import { isMarkedNoGuard, isPayloadSafe, NO_GUARD_MARKER, settingLookup, withoutMarker } from "../../plan/index.ts";
import { TemplateFault } from "../../templating/index.ts";

/** The profile lines and map values that a backend's settings produce. */
export interface SettledSettings {
  /** Rules that read the maps. They go before the profile's own lines. */
  readonly rules: readonly string[];
  /** Directives with literal values. They go after the profile's own lines. */
  readonly text: readonly string[];
  /** The backend's value for each setting's map. "" means unset. */
  readonly values: ReadonlyMap<string, string>;
}

export interface SettingsContext {
  readonly mode: string;
  /** HAProxy is version 3.4 or later. */
  readonly latest: boolean;
  /** Returns the path of a setting's map, as haproxy.cfg refers to it. */
  readonly mapPath: (setting: string) => string;
  /** A cache that the caller keeps between calls. */
  readonly known: KnownSettings;
}

/** Caches how to apply each setting, by proxy mode, HAProxy version, setting name and rules. */
export type KnownSettings = Map<string, Reader>;

/** How to apply a setting. `lines` read it from a map; without them, the value is written into the profile. */
interface Reader {
  readonly key: string;
  readonly lines?: readonly string[];
  readonly value: (value: string, name: string) => string;
}

const NO_SETTINGS: SettledSettings = { rules: [], text: [], values: new Map() };
/** Bounds the reader cache. A typical configuration needs only a few entries. */
const MAX_CACHED_READERS = 1024;

interface Rule {
  readonly text: string;
  /** The rule needs HAProxy 3.4 or later. */
  readonly latest?: boolean;
  /** Validates a value and converts it to the rule's format. */
  readonly value: (value: string, name: string) => string;
}

/** Directives that an `http-request set-timeout` rule can replace (tested on HAProxy 3.0, 3.2 and 3.4). */
const RULES: Readonly<Record<string, Rule>> = {
  "timeout server": { text: "http-request set-timeout server $value", value: milliseconds },
  // The condition lets a backend only raise the frontend's timeout.
  "timeout client": {
    text: "http-request set-timeout client $value if { cur_client_timeout,sub(txn.haptic_timeout_client) lt 0 }",
    value: milliseconds,
  },
  "timeout tunnel": { text: "http-request set-timeout tunnel $value", value: milliseconds },
  "timeout connect": { text: "http-request set-timeout connect $value", value: milliseconds, latest: true },
  "timeout queue": { text: "http-request set-timeout queue $value", value: milliseconds, latest: true },
};

const UNITS: Readonly<Record<string, number>> = { us: 0.001, ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };
/** The largest timeout that HAProxy accepts. */
const MAX_MS = 2_147_483_647;

/** Converts an HAProxy duration such as `30s` to milliseconds. A value without a unit is already in milliseconds. */
function milliseconds(text: string, name: string): string {
  const match = /^(\d{1,10})(us|ms|s|m|h|d)?$/.exec(text);
  const value = match === null ? 0 : Math.ceil(Number(match[1]) * (UNITS[match[2] ?? "ms"] as number));
  if (value < 1 || value > MAX_MS) {
    throw new TemplateFault(
      `setting ${JSON.stringify(name)} has the value ${JSON.stringify(text)}`,
      "use a duration such as 500ms, 30s or 1h, up to 24d",
    );
  }
  return String(value);
}

/** Converts a profile's settings to profile lines and map values. Throws TemplateFault for an invalid setting. */
export function settleSettings(value: unknown, context: SettingsContext): SettledSettings {
  const settings = settingsOf(value);
  if (settings.length === 0) return NO_SETTINGS;
  const rules: string[] = [];
  const text: string[] = [];
  const values = new Map<string, string>();
  for (const [name, declaration] of settings) {
    const setting = readSetting(name, declaration);
    const reader = readerOf(name, setting.rules, context);
    if (reader.lines === undefined) {
      if (setting.value !== "") text.push(`${name} ${reader.value(setting.value, name)}`);
      continue;
    }
    if (values.has(reader.key)) throw new TemplateFault(`setting ${JSON.stringify(name)} is declared twice`);
    values.set(reader.key, setting.value === "" ? "" : reader.value(setting.value, name));
    rules.push(...reader.lines);
  }
  return { rules, text, values };
}

function readerOf(name: string, customRules: string | undefined, context: SettingsContext): Reader {
  const { known, mode, latest, mapPath } = context;
  const cacheKey = `${mode} ${latest} ${name}\n${customRules}`;
  let reader = known.get(cacheKey);
  if (reader !== undefined) return reader;
  if (!/^[a-z][a-z0-9]*([ -][a-z0-9]+)*$/.test(name) || name.length > 64) {
    throw new TemplateFault(
      `setting ${JSON.stringify(name)} has an invalid name`,
      "names are lower-case words separated by spaces or dashes, such as timeout server",
    );
  }
  const rule = customRules ?? builtInRule(name, context);
  const key = name.replaceAll(" ", "-");
  if (rule === undefined) {
    // No rule can apply the setting, so it becomes a directive of the profile.
    reader = { key, value: textValue };
  } else if (rule === "") {
    // With `mapOnly`, the profile's own lines read the map.
    reader = { key, lines: [], value: mapValue };
  } else {
    const variable = `txn.haptic_${key.replaceAll("-", "_")}`;
    const lookupLine = settingLookup(variable, mapPath(key));
    const value = customRules === undefined ? RULES[name]!.value : mapValue;
    reader = { key, lines: [lookupLine, ...ruleLines(rule, variable)], value };
  }
  if (known.size >= MAX_CACHED_READERS) known.clear();
  known.set(cacheKey, reader);
  return reader;
}

function settingsOf(value: unknown): readonly (readonly [string, unknown])[] {
  if (value === undefined || value === null) return [];
  if (value instanceof Map) return sortByName([...(value as Map<string, unknown>)]);
  if (typeof value !== "object" || Array.isArray(value)) throw new TemplateFault("a profile's settings must be a map");
  return sortByName(Object.entries(value));
}

/** Sorts the settings, so that the profile does not depend on the order in which the template lists them. */
function sortByName<V>(entries: readonly (readonly [string, V])[]): readonly (readonly [string, V])[] {
  return [...entries].sort(([a], [b]) => (a < b ? -1 : 1));
}

const SETTING_KEYS = new Set(["value", "rules", "mapOnly"]);

/** `rules` is "" for a setting whose map the profile's own lines read. */
function readSetting(name: string, declaration: unknown): { readonly value: string; readonly rules?: string } {
  if (declaration === undefined || declaration === null || typeof declaration === "string") {
    return { value: (declaration ?? "").trim() };
  }
  const entries = typeof declaration === "object" && !Array.isArray(declaration) ? settingsOf(declaration) : undefined;
  const record = entries === undefined ? undefined : new Map(entries);
  const unknown = record === undefined ? undefined : [...record.keys()].find((key) => !SETTING_KEYS.has(key));
  if (record === undefined || unknown !== undefined) {
    throw new TemplateFault(
      `setting ${JSON.stringify(name)} ${unknown === undefined ? "is not a string" : `has the key ${JSON.stringify(unknown)}`}`,
      "use a string, or a map with value and rules",
    );
  }
  const value = record.get("value") ?? "";
  const rules = record.get("rules") ?? "";
  if (record.get("mapOnly") === true && typeof value === "string" && rules === "") {
    return { value: value.trim(), rules };
  }
  if (typeof value !== "string" || typeof rules !== "string" || rules.trim() === "" || !rules.includes("$value")) {
    throw new TemplateFault(
      `setting ${JSON.stringify(name)}: value and rules must be strings, and rules must contain $value`,
      'for example {"value": "DENY", "rules": "http-response set-header X-Frame-Options %[$value]"}',
    );
  }
  return { value: value.trim(), rules };
}

/** The rule that replaces a directive, or undefined if there is none for this proxy mode and HAProxy version. */
function builtInRule(name: string, { mode, latest }: SettingsContext): string | undefined {
  const rule = Object.hasOwn(RULES, name) ? RULES[name] : undefined;
  return rule !== undefined && mode === "http" && (latest || rule.latest !== true) ? rule.text : undefined;
}

/** Substitutes `$value` in each rule. A rule without its own condition runs only if the backend has a value. */
function ruleLines(rules: string, variable: string): string[] {
  return rules
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "")
    .map((line) => {
      const text = withoutMarker(line).replaceAll("$value", `var(${variable})`);
      const condition = / (if|unless) /.test(text) ? "" : ` if { var(${variable}) -m found }`;
      return text + condition + (isMarkedNoGuard(line) ? NO_GUARD_MARKER : "");
    });
}

function mapValue(value: string, name: string): string {
  if (!isPayloadSafe(value)) {
    throw new TemplateFault(
      `setting ${JSON.stringify(name)} has an invalid map value`,
      "a value is one line without control characters",
    );
  }
  return value;
}

function textValue(value: string, name: string): string {
  if (!isPayloadSafe(value) || /["'\\#$]/.test(value)) {
    throw new TemplateFault(
      `setting ${JSON.stringify(name)} has the value ${JSON.stringify(value)}`,
      "a value is one line without quotes, backslashes, # and $",
    );
  }
  return value;
}
