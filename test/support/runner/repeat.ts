/** The shell command that repeats a failed job. */
import type { Tier } from "./directives.ts";
import type { Job } from "./jobs.ts";

/** The user's variables, which select cases, sizes and versions. Installing the parts adds others later. */
const SETTINGS = Object.fromEntries(Object.entries(process.env).filter(([name]) => name.startsWith("HAPTIC_")));

const quote = (text: string): string => (/^[\w./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

export function describeRepeat({ file, env }: Job, tier: Tier, seed: string | undefined): string {
  const variables = Object.entries({ ...SETTINGS, HAPTIC_SEED: seed, ...env });
  const assignments = variables.flatMap(([name, value]) => (value === undefined ? [] : [`${name}=${quote(value)}`]));
  return [...assignments, "npm test -- --tier", tier, quote(file)].join(" ");
}
