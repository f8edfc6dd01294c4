/** Finds rules that were probably meant for a request, and did not get it. */
import { EXACT_ONLY, type Explanation, nameOf, namesHost, type Subject } from "../explain/index.ts";
import { error, type Finding, fromWarning } from "../findings/index.ts";

/** An exact rule that would match as a prefix. */
export function findExactRule({ lostRules }: Explanation): Finding | undefined {
  const rule = lostRules.find(({ reason }) => reason === EXACT_ONLY);
  if (rule === undefined) return undefined;
  const prefix = rule.object.startsWith("Ingress ") ? "pathType: Prefix" : "the path type PathPrefix";
  return error(
    "NoPath",
    rule.object,
    `No rule matches. The one for ${rule.match} does not cover the paths below it.`,
    `Give that rule ${prefix}, or add a rule for this path.`,
  );
}

/** The edits that are not in use, of the rule's object and of others that ask for the host. */
export function listRejectedEdits({ facts }: Subject, { rule }: Explanation, host: string): Finding[] {
  return (facts?.quarantined ?? [])
    .filter(({ serving }) => serving === "last accepted revision")
    .filter(({ object }) => nameOf(object) === rule?.object || namesHost(object, host))
    .map(({ object, message }) => fromWarning({ object: nameOf(object), reason: "Rejected", message }));
}

/** The conflicts that the rule's object has won. Their Events name the winner. */
export function listLostConflicts({ rule, events }: Explanation): Finding[] {
  const winner = rule?.object.split(" ")[1];
  return events
    .filter(({ reason }) => reason === "RouteConflict")
    .filter(({ message }) => message.split(" ").some((word) => word === winner || word.endsWith(`/${winner}`)))
    .map(fromWarning);
}
