/** Lists the differences between two outcomes of one request. */
import { type Answer, isExposed } from "./exposure.ts";
import { describeProbe, type Probe } from "./probe.ts";
import type { Outcome } from "./proxy.ts";

export interface RequestDifference {
  readonly request: string;
  /** A key of `Outcome`. If the status differs, no other field is listed. */
  readonly field: string;
  readonly before: string | undefined;
  readonly after: string | undefined;
  /** The proxy used to answer the request itself, or to check it, and now a pod gets it. */
  readonly isExposed: boolean;
}

export const isServed = ({ status }: Outcome): boolean => status === "200";

const answerOf = (outcome: Outcome): Answer => ({
  status: outcome["status"]!.replace("no response", "closed"),
  location: outcome["response header location"],
  isFromProxy: !Object.keys(outcome).some((field) => field.startsWith("upstream ")),
});

const opens = ({ scheme, host, target }: Probe, before: Outcome, after: Outcome): boolean =>
  isExposed(answerOf(before), answerOf(after), `${scheme}://${host}${target}`);

function lacksGuard(field: string, before: Outcome, after: Outcome): boolean {
  const present = new Set(after[field]?.split("; "));
  return (
    field.endsWith("guards") && (before[field] ?? "").split("; ").some((guard) => guard !== "" && !present.has(guard))
  );
}

function differingFields(probe: Probe, before: Outcome, after: Outcome): string[] {
  // An Ingress with a snippet refuses some spellings of a path even if it guards nothing.
  if (probe.guardOnly && probe.mayBeAmbiguous && before["status"] === "400") return [];
  if (probe.guardOnly) return opens(probe, before, after) ? ["status"] : [];
  if (before["status"] !== after["status"]) return ["status"];
  const isWeighted = (outcome: Outcome, field: string): boolean =>
    field.endsWith(" Service") && (probe.weighted ?? []).some((name) => outcome[field]?.includes(`/${name}:`));
  return Object.keys({ ...before, ...after }).filter((field) => {
    // A rejected request has met only some of the guards, and in either order. Native rules report none.
    if (field === "guards" && !(isServed(before) && probe.hasCredentials)) return false;
    return before[field] !== after[field] && !(isWeighted(before, field) && isWeighted(after, field));
  });
}

export const listDifferences = (probe: Probe, before: Outcome, after: Outcome): RequestDifference[] =>
  differingFields(probe, before, after).map((field) => ({
    request: describeProbe(probe),
    field,
    before: before[field],
    after: after[field],
    isExposed: field === "status" ? opens(probe, before, after) : isServed(after) && lacksGuard(field, before, after),
  }));
