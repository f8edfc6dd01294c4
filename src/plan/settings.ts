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
