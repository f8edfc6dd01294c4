/** Finds rules that were probably meant for a request, and did not get it. */
import type { KubeObject } from "../../engine/stores/index.ts";
import { declaredHosts, EXACT_ONLY, type Explanation, nameOf, namesHost, type Subject } from "../explain/index.ts";
import { error, type Finding, fromWarning } from "../findings/index.ts";
import { coversHost, wildcardOf } from "../route-table/hosts.ts";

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

/** An Ingress whose wildcard would match the host if it covered several labels. */
export function findShortWildcard(objects: readonly KubeObject[], host: string): Finding | undefined {
  if (objects.some((object) => namesHost(object, host))) return undefined;
  const ingresses = objects.filter(({ kind }) => kind === "Ingress");
  const declared = ingresses.flatMap((object) => declaredHosts(object).map((name) => ({ object, name })));
  const wildcards = declared.filter(({ name }) => name !== "" && coversHost(name, host, "any depth"));
  const [nearest] = wildcards.sort((a, b) => b.name.length - a.name.length);
  if (nearest === undefined) return undefined;
  return error(
    "NoHost",
    nameOf(nearest.object),
    `No rule has the host ${host}. The wildcard in ${nearest.name} covers only one label.`,
    `Add a rule for ${host} or ${wildcardOf(host)}.`,
  );
}

/** The rejected edits of the rule's object, and of others that ask for the host. Their previous revision is served. */
export function listRejectedEdits({ facts }: Subject, { rule }: Explanation, host: string): Finding[] {
  const edited = (facts?.quarantined ?? []).filter(({ serving }) => serving === "last accepted revision");
  const relevant = edited.filter(({ object }) => nameOf(object) === rule?.object || namesHost(object, host));
  return relevant.map(({ object, message }) => fromWarning({ object: nameOf(object), reason: "Rejected", message }));
}

/** The conflicts that other objects have lost to the rule's object. Their Events name the winner. */
export function listLostConflicts({ rule, events }: Explanation): Finding[] {
  const winner = rule?.object.split(" ")[1];
  const namesWinner = (message: string): boolean =>
    message.split(" ").some((word) => word === winner || word.endsWith(`/${winner}`));
  return events.filter(({ reason, message }) => reason === "RouteConflict" && namesWinner(message)).map(fromWarning);
}
