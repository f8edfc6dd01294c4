/**
 * Names a route's steps (its actions, such as checking a password) for operators. Their settings are never shown,
 * because they can hold credentials.
 */
import type { Step } from "../route-table/maps/route-data.ts";
import { stepLabel } from "../route-table/maps/step-descriptions.ts";

const FLAG_LABELS = new Map([
  ["https-redirect", "HTTPS redirect"],
  ["hsts", "HSTS"],
  ["waf", "WAF"],
]);

/** Lists the labels of a route's policies. `flags` is the flags field of the encoded route. */
export function listPolicies(flags: string, steps: readonly Step[]): string[] {
  const labels = [
    ...flags.split(",").map((flag) => FLAG_LABELS.get(flag.split("=", 1)[0]!) ?? ""),
    ...steps.map(({ name }) => stepLabel(name)),
  ];
  return [...new Set(labels)].filter((label) => label !== "");
}
