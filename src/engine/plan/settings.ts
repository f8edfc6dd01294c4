/**
 * Backend settings that rules read from maps at run time, keyed by backend name. Each setting has its own map file,
 * whose name prefix distinguishes it from the maps that templates write.
 */
import { baseName } from "./files/paths.ts";

const PREFIX = "haptic-setting-";

/** File name of a setting's map, without its directory. */
export function settingsMapName(setting: string): string {
  return `${PREFIX}${setting}.map`;
}

export function isSettingsMap(path: string): boolean {
  return baseName(path).startsWith(PREFIX);
}

/** The rule that reads a backend's value from a setting's map. */
export const settingLookup = (variable: string, path: string): string =>
  `http-request set-var(${variable}) be_name,map_str(${path})`;

/** The paths of the settings maps that a rule reads by itself. */
export const settingsMapsIn = (line: string): string[] =>
  Array.from(line.matchAll(/\bmap\w*\(([^,)]+)/g), ([, path]) => path!).filter(isSettingsMap);

/** The arguments of `settingLookup`, or undefined for any other line. */
export function parseSettingLookup(line: string): { readonly variable: string; readonly path: string } | undefined {
  const [, variable, path] = /^http-request set-var\((\S+)\) be_name,map_str\((\S+)\)$/.exec(line) ?? [];
  return variable !== undefined && path !== undefined && isSettingsMap(path) ? { variable, path } : undefined;
}
