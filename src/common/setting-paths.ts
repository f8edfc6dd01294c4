/** Messages name a setting as `extraContext.NAME`. Before users see one, that becomes the path that they must type. */
import { isRecord } from "./json.ts";

export const HELM_SETTINGS = "controller.config.templatingSettings.extraContext";

export interface SettingsLocation {
  /** The base library declares the path in the custom resource, and the chart replaces it with `HELM_SETTINGS`. */
  readonly settingsPath?: unknown;
}

const SHORT_PATH = /(?<![\w.])extraContext(?=\.\w)/g;
const MESSAGE_KEYS = new Set(["message", "cause", "fix"]);

export const expandSettingPaths = (message: string, { settingsPath }: SettingsLocation): string =>
  typeof settingsPath === "string" ? message.replaceAll(SHORT_PATH, () => settingsPath) : message;

/** Expands the paths in each `message`, `cause` and `fix`, at any depth. Only the parts that change are copied. */
export function withSettingPaths<T>(value: T, location: SettingsLocation): T {
  if (Array.isArray(value)) {
    const items = value.map((item: unknown) => withSettingPaths(item, location));
    return items.some((item, index) => item !== value[index]) ? (items as T) : value;
  }
  if (!isRecord(value)) return value;
  const changed: [string, unknown][] = [];
  for (const [key, field] of Object.entries(value)) {
    const isMessage = typeof field === "string" && MESSAGE_KEYS.has(key);
    const expanded = isMessage ? expandSettingPaths(field, location) : withSettingPaths(field, location);
    if (expanded !== field) changed.push([key, expanded]);
  }
  return changed.length === 0 ? value : { ...value, ...Object.fromEntries(changed) };
}

/** Names both paths, for advice that is written without a configuration at hand. */
export const describeSetting = (name: string): string =>
  `${HELM_SETTINGS}.${name} (without Helm, below spec.templatingSettings)`;
