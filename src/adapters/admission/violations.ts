/**
 * Finds the rules that a proposed object makes other objects break, by comparing what the templates publish with and
 * without it. The governance library's enforce.yaml describes the values.
 */
import type { Proposal } from "./proposal.ts";
import type { Trial } from "./trial.ts";

interface Violation {
  /** These three identify the object that breaks the rule. */
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly rule: string;
  readonly message: string;
  /** Objects of these kinds are denied for it even in another namespace. */
  readonly deniedKinds: readonly string[];
}

const MAX_LINES = 5;

/** Returns the reason for a denial, if any. The trial must hold no other proposal. */
export function findViolations({ request }: Proposal, { base, transaction }: Trial): string | undefined {
  const { kind, metadata } = request.object;
  const lines = transaction.changedKeys("routes", "violations").flatMap((key) => {
    const added = transaction.published("routes", "violations", key) as Violation | undefined;
    if (added === undefined || base.published("routes", "violations", key) !== undefined) return [];
    if (added.namespace !== metadata.namespace) {
      // The name and the message belong to another team.
      const line = `This change makes a route of another namespace break the rule ${added.rule}.`;
      return added.deniedKinds.includes(kind) ? line : [];
    }
    // The templates decide about the proposed object's own violations.
    if (added.kind === kind && added.name === metadata.name) return [];
    return `This change makes ${added.kind} ${added.name} break a rule. ${added.message}`;
  });
  return lines.length > 0 ? [...new Set(lines)].slice(0, MAX_LINES).join("\n") : undefined;
}
