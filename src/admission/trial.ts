/** An uncommitted render of proposed objects over the accepted inputs. */
import type { WatchSpec } from "../config/index.ts";
import type { Comparison } from "../haproxy/index.ts";
import type { RenderPlan } from "../plan/types.ts";
import type { CheckPlan } from "../render/index.ts";
import type { IsolatedFault, RenderContext, RenderTransaction, TransactionSource } from "../render/types.ts";
import { isSubject, type Proposal } from "./proposal.ts";

/** What a review needs from the active configuration. */
export interface ReviewScope {
  readonly watches: readonly WatchSpec[];
  readonly service: TransactionSource;
  /** The accepted inputs, which leave quarantined revisions out. */
  readonly context: () => RenderContext;
  /** Runs validator sidecars on a plan, and HAProxy on its difference from the baseline. */
  readonly check: (plan: RenderPlan, comparison: Comparison, signal: AbortSignal) => ReturnType<CheckPlan>;
  /** Quarantines the stored objects that break the accepted inputs. It may return before it has finished. */
  readonly isolate: (signal: AbortSignal) => Promise<void>;
  /** The templates read `admissionSubject`, which can name only one object. */
  readonly needsSingleSubject: boolean;
}

export interface Trial {
  readonly base: RenderTransaction;
  readonly transaction: RenderTransaction;
  /** Failed snippet instances of the proposed objects, and of objects that rendered without them. */
  readonly faults: readonly IsolatedFault[];
  readonly isRendered: boolean;
  /** It rendered the same files as its base. */
  readonly isUnchanged: boolean;
}

export async function renderTrial(
  base: RenderTransaction,
  group: readonly Proposal[],
  signal: AbortSignal,
): Promise<Trial> {
  const snapshot = base.context.snapshot.overlay(group.flatMap(({ entries }) => entries));
  const subjects = group.flatMap((proposal) => proposal.subjects);
  const transaction = await base.begin({ ...base.context, snapshot, renderMode: "admission", subjects }, signal);
  const { result, isolated } = transaction.outcome;
  const known = new Set(base.outcome.isolated.map(({ source, id }) => `${source} ${id}`));
  const faults = isolated.filter(
    (fault) => !known.has(`${fault.source} ${fault.id}`) || group.some((proposal) => isOwnFault(proposal, fault)),
  );
  const isRendered = result !== undefined && faults.length === 0;
  return {
    base,
    transaction,
    faults,
    isRendered,
    isUnchanged: isRendered && result.plan.id === base.outcome.result?.plan.id,
  };
}

export const isOwnFault = (proposal: Proposal, { source, id }: IsolatedFault): boolean =>
  isSubject(proposal, { alias: source, id });
