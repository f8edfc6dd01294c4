/**
 * Makes the generated `defaults` sections (profiles) inherit from `defaults haptic-base`, if haproxy.cfg has that
 * section before the profile group, which is the place where they are all printed.
 */
import { findWithDefaults, meaningfulLines, planProfile, SECTION_START } from "../../plan/index.ts";
import type { PlanProfile } from "../../plan/types.ts";

const BASE_HEADER = /^[ \t]*defaults[ \t]+haptic-base(?![^\s#]).*/m;
/**
 * Directives that are copied from the base section into each profile. Servers added at runtime inherit nothing, so the
 * controller needs to find these in the profile's own text.
 */
const REPEATED = /^(?:balance|hash-type|default-server)\s/;

/** Returns the text that follows a profile's name, or "" when `textBeforeGroup` has no base section. */
export function findInheritance(textBeforeGroup: string): string {
  const [, rest] = textBeforeGroup.split(BASE_HEADER, 2);
  if (rest === undefined) return "";
  const [section = ""] = rest.split(SECTION_START, 1);
  const lines = meaningfulLines(section).filter((line) => REPEATED.test(line));
  return [" from haptic-base", ...lines].join("\n    ");
}

/** Whether the base section says `mode tcp`, itself or through `from`. */
export function hasTcpBase(textBeforeGroup: string): boolean {
  const lines = findWithDefaults(textBeforeGroup, "defaults", "haptic-base").flatMap(meaningfulLines);
  return /^mode\s+["']?tcp\b/.test(lines.findLast((line) => /^mode\s/.test(line)) ?? "");
}

/** Applies the result of `findInheritance` to a profile of the group. */
export function inheritBase(profile: PlanProfile, inheritance: string): PlanProfile {
  return inheritance === ""
    ? profile
    : planProfile(
        profile.name,
        profile.text.replace("\n", () => `${inheritance}\n`),
      );
}
