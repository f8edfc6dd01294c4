/**
 * Reload reasons: what changed and where, which object caused it if known, and how to avoid it. A reason names
 * sections, fields, files and objects. It includes values only if they cannot be secret, and never file content.
 */
import { RELOAD_RULES, type ReloadRuleName } from "./reload-rules.ts";

export interface ReloadReason {
  /** The kind of reload, a row of the table in docs/reference/reloads.md; "" for the "and N more" entry. */
  readonly rule: ReloadRuleName | "";
  /** A short sentence, such as `backend a changed its balance`. */
  readonly text: string;
  /** Such as `roundrobin → leastconn`; "" if the values may be secret or are unknown. */
  readonly change: string;
  /** The haproxy.cfg section or the file that changed; "" if the reason concerns the whole plan. */
  readonly section: string;
  /** The part that changed: a backend record's key, `servers.NAME.extra` or a template location; "" if unknown. */
  readonly field: string;
  /** The object that caused the change, such as `Ingress default/web`; "" if there is none or it is unknown. */
  readonly object: string;
  /** Advice on how to avoid the reload. */
  readonly hint: string;
}

export type ReasonDetails = Partial<Pick<ReloadReason, "change" | "section" | "field" | "object">>;

export function reloadReason(rule: ReloadRuleName, text: string, details: ReasonDetails = {}): ReloadReason {
  const { hint } = RELOAD_RULES[rule];
  return { rule, text, change: "", section: "", field: "", object: "", ...details, hint };
}

/** The "and N more" entry that stands for omitted reasons. */
export function moreReasons(count: number): ReloadReason {
  return { rule: "", text: `and ${count} more`, change: "", section: "", field: "", object: "", hint: "" };
}

/** Describes the change and its source. */
export function describeCause({ text, change, field, object }: ReloadReason): string {
  const where = [object === "" ? "" : `from ${object}`, field].filter((part) => part !== "").join(", ");
  return `${text}${change === "" ? "" : `: ${change}`}${where === "" ? "" : ` (${where})`}`;
}

/** Formats the advice on avoiding the reload; "" if there is none. */
export function describeHint({ hint }: ReloadReason): string {
  return hint === "" || /^(unavoidable|no action)/.test(hint) ? hint : `to avoid it: ${hint}`;
}

/** The cause and the advice in one line, for statuses, Events and logs. */
export function describeReason(reason: ReloadReason): string {
  const hint = describeHint(reason);
  return hint === "" ? describeCause(reason) : `${describeCause(reason)}; ${hint}`;
}

/** The most reasons that one diff reports. If there are more, the last one counts the rest. */
export const MAX_REASONS = 8;

const LONGEST_VALUE = 60;

const shown = (value: string | number | undefined): string => {
  if (value === undefined || value === "") return "none";
  const text = String(value);
  return text.length > LONGEST_VALUE ? `${text.slice(0, LONGEST_VALUE - 1)}…` : text;
};

/** `old → new`, each cut to a readable length. */
export function changeOf(before: string | number | undefined, after: string | number | undefined): string {
  return `${shown(before)} → ${shown(after)}`;
}

export const UNKNOWN_BASELINE = reloadReason("unknown-baseline", "the pod's current plan is unknown");
export const OTHER_SCHEMA = reloadReason("other-schema", "the pod's plan has another schema version");
export const WORKER_BEHIND = reloadReason("worker-behind", "the worker is behind the applied plan");
export const WHOLE_SET = reloadReason("whole-set", "the pod's files did not match its plan, so all files were sent");
export const REFUSED_PLAN = reloadReason(
  "refused-plan",
  "HAProxy rejected the plan, so the pod reverted to its last good one",
);
export const agentVersion = (skew: string): ReloadReason => reloadReason("agent-version", skew);
