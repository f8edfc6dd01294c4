/** Selects and formats the required steps of the release notes. */
import { readSetting } from "../../toolkit/input/model/classes.ts";
import { findEvidence, findReach, type Installation } from "./upgrade-conditions.ts";

interface Step {
  readonly subject: string;
  readonly change: string;
  readonly action: string;
  /** Absent if only the user can tell whether the step applies. */
  readonly condition?: string;
}

export interface Release {
  readonly version: string;
  /** The path of its release notes, with an anchor if versions share the page. */
  readonly page: string;
  /** Empty if the page has no table of steps. */
  readonly steps: readonly Step[];
}

export const VERSION = /^v?(\d+\.\d+\.\d+)(-[\w.-]+)?(?:[+_][\w.-]+)?$/;
const MAX_EVIDENCE = 100;

function isNewer(version: string, installed: string): boolean {
  const [, number = "", prerelease] = VERSION.exec(version) ?? [];
  const [, installedNumber = "", installedPrerelease] = VERSION.exec(installed) ?? [];
  const order = number.localeCompare(installedNumber, "en", { numeric: true });
  return order > 0 || (order === 0 && prerelease === undefined && installedPrerelease !== undefined);
}

function formatStep(step: Step, evidence: readonly string[], installation: Installation): string {
  const { subject, change, action, condition = "" } = step;
  const values = findReach(condition, installation)?.values;
  const libraries = condition === "unread-guard" ? installation.unreadGuards?.values : undefined;
  const settingsPath = readSetting(installation.spec, "settingsPath");
  const more = evidence.length > MAX_EVIDENCE ? ` and ${evidence.length - MAX_EVIDENCE} more` : "";
  return [
    `- If you have: ${subject}`,
    `  Check:       ${evidence.slice(0, MAX_EVIDENCE).join(", ")}${more}`,
    `  Now:         ${change}`,
    `  Do this:     ${action}`,
    ...(values ? [`  Settings:    ${JSON.stringify(values)} in ${settingsPath}`] : []),
    ...(libraries ? [`  Settings:    ${libraries.join(",")}`] : []),
  ].join("\n");
}

function formatRelease({ version, page, steps }: Release, installation: Installation): string {
  if (steps.length === 0) return `Version ${version} has required steps. Read ${page}.\n\n`;
  const matched: string[] = [];
  const unchecked: string[] = [];
  for (const step of steps) {
    const evidence = step.condition === undefined ? undefined : findEvidence(step.condition, installation);
    if (evidence === undefined) unchecked.push(`- ${step.subject}`);
    else if (evidence.length > 0) matched.push(formatStep(step, evidence, installation));
  }
  return [
    `Required steps of version ${version}: ${matched.length} of ${steps.length} may apply.`,
    ...matched,
    ...(unchecked.length > 0 ? [`Not checked. Read ${page} if you have one of these:`, ...unchecked] : []),
    "\n",
  ].join("\n");
}

/** Whether an upgrade from the `installed` version has a step with this condition. */
export const hasStep = (releases: readonly Release[], installed: string, condition: string): boolean =>
  releases.some(
    ({ version, steps }) => isNewer(version, installed) && steps.some((step) => step.condition === condition),
  );

/** `releases` is sorted, oldest first. Without an `installed` version, says who has steps. */
export function formatUpgradeSteps(
  releases: readonly Release[],
  installed: string | undefined,
  installation: Installation,
): string {
  if (installed === undefined) {
    return `The installed version is unknown. If it is older than ${releases.at(-1)?.version}, pass --from VERSION for its required steps.\n`;
  }
  const selected = releases.filter(({ version }) => isNewer(version, installed));
  return selected.map((each) => formatRelease(each, installation)).join("");
}
