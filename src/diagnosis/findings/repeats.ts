/** Merges the warnings of one object that describe the same problem. */
import type { RaisedWarning } from "./warnings.ts";

type Warning = Pick<RaisedWarning, "reason" | "message"> & { readonly severity?: "error" };

/** The conditions of a Gateway or listener that fail whenever a more specific one does. */
const SUMMARY_REASONS = new Set(["ListenersNotValid", "ListenersNotResolved", "Invalid"]);
/** These say nothing about a listener, so they do not explain such a summary. */
const ADDRESS_REASON = /Address/;

const isSummary = ({ reason }: Warning): boolean => SUMMARY_REASONS.has(reason);
const quotes = (outer: Warning, inner: Warning): boolean =>
  outer.message.includes(inner.message) && (outer.reason === inner.reason || isSummary(outer));

/**
 * Gateway API reports a problem as an Event, in the conditions of each parent or listener, and in those of the Gateway.
 * The merged warning has the most specific reason, and the longest message, which names the parent or listener.
 */
export function mergeRepeats(warnings: readonly Warning[]): Warning[] {
  const merged = warnings.flatMap((warning, index) => {
    const isRepeat = warnings.some(
      (other, position) =>
        position !== index && quotes(other, warning) && (position < index || !quotes(warning, other)),
    );
    if (isRepeat) return [];
    const quoted = warnings.find((other) => !isSummary(other) && quotes(warning, other));
    return { ...warning, ...quoted, message: warning.message };
  });
  const specific = merged.filter((warning) => !isSummary(warning));
  return specific.some(({ reason }) => !ADDRESS_REASON.test(reason)) ? specific : merged;
}
