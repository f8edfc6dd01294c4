/** The denials and warnings that clients see. */
import { eventKeyPrefix } from "../../engine/render/index.ts";
import type { TemplateEvent } from "../../engine/render/types.ts";
import { concerns, concernsNoObject, type Diagnostic, disclose } from "./diagnostics.ts";
import { isInNamespace, type Proposal } from "./proposal.ts";
import { isOwnFault, type Trial } from "./trial.ts";
import type { Decision } from "./types.ts";

const deny = (reasons: readonly string[], details: readonly { readonly text: string }[]): Decision => ({
  result: "denied",
  message: [...new Set(reasons)].join("\n"),
  detail: details.map(({ text }) => text).join("\n"),
});

export function denyRender(proposal: Proposal, { transaction, faults }: Trial): Decision {
  const own = faults.filter((fault) => isOwnFault(proposal, fault)).map(({ problem }) => problem);
  const problems = own.length > 0 ? own : transaction.outcome.problems;
  if (problems.length > 0) {
    return deny(
      problems.map(({ message }) => message),
      problems,
    );
  }
  const shown = faults.slice(0, 5);
  const reasons = shown.map(({ object, id, problem }) =>
    isInNamespace(proposal, { id })
      ? `This change breaks ${object.kind} ${object.metadata.name}: ${problem.message}`
      : `This change breaks an object of kind ${object.kind} in another namespace. The controller's log has the details.`,
  );
  return deny(
    reasons,
    shown.map(({ id, problem }) => ({ text: `${id}: ${problem.text}` })),
  );
}

/**
 * Denies a request whose rendered output is invalid. Alerts about the object's own lines are preferred, because one bad
 * line can cause alerts on the lines after it.
 */
export function denyOutput(proposal: Proposal, diagnostics: readonly Diagnostic[]): Decision {
  const own = diagnostics.filter((diagnostic) => concerns(proposal, diagnostic));
  return deny(
    (own.length > 0 ? own : diagnostics).map((diagnostic) => disclose(proposal, diagnostic)),
    diagnostics,
  );
}

function isAbout({ request: { object } }: Proposal, { object: target }: TemplateEvent): boolean {
  const { name, namespace = "" } = object.metadata;
  return target.name === name && target.namespace === namespace && target.kind === object.kind;
}

export function eventWarnings({ request: { object } }: Proposal, { transaction }: Trial): string[] {
  const { name, namespace = "" } = object.metadata;
  const events = transaction.outcome.result?.effects.events.withPrefix(
    eventKeyPrefix({ kind: object.kind, namespace, name }),
  );
  return events?.map(({ reason, message }) => `${reason}: ${message}`) ?? [];
}

/**
 * Warns the client that its object causes new Events on other objects, such as the loser of a conflict. The names of
 * those objects and the Events' messages are withheld.
 */
export function sideEffectWarnings(group: readonly Proposal[], { base, transaction }: Trial): string[] {
  const known = base.outcome.result?.effects.events;
  const changes = (known && transaction.outcome.result?.effects.events.changesSince(known)) ?? [];
  return changes.flatMap(({ before, after }) =>
    before !== undefined || after === undefined || group.some((proposal) => isAbout(proposal, after))
      ? []
      : `${after.reason}: this change causes a warning on another object, of kind ${after.object.kind}.`,
  );
}

export function validatorWarnings(proposal: Proposal, diagnostics: readonly Diagnostic[]): string[] {
  return diagnostics
    .filter((diagnostic) => concerns(proposal, diagnostic) || concernsNoObject(diagnostic))
    .map((diagnostic) => disclose(proposal, diagnostic));
}
