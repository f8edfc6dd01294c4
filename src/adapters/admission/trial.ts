/**
 * Renders the objects of admission requests on top of the stored ones, without deploying or keeping the result. An
 * object is quarantined while its newest revision is kept out of renders because it breaks the configuration.
 */
import type { WatchSpec } from "../../engine/config/index.ts";
import type { Comparison } from "../haproxy/index.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import type { CheckPlan } from "../../engine/render/index.ts";
import type { IsolatedFault, RenderContext, RenderTransaction, TransactionSource } from "../../engine/render/types.ts";
import { isSubject, type Proposal } from "./proposal.ts";

/** What a review needs from the active configuration. */
export interface ReviewScope {
  readonly watches: readonly WatchSpec[];
  readonly service: TransactionSource;
  /** Returns the stored objects to render, without quarantined revisions. */
  readonly context: () => RenderContext;
  /** Runs validator sidecars on a plan, and HAProxy on its difference from the baseline. */
  readonly check: (plan: RenderPlan, comparison: Comparison, signal: AbortSignal) => ReturnType<CheckPlan>;
  /** Quarantines the stored objects that make the configuration invalid. It may return before it has finished. */
  readonly isolate: (signal: AbortSignal) => Promise<void>;
  /** The templates read `admissionSubject`, which can name only one object. */
  readonly needsSingleSubject: boolean;
}

export interface Trial {
  readonly base: RenderTransaction;
  readonly transaction: RenderTransaction;
  /** Snippet errors of the proposed objects, and of other objects whose snippets succeed without the proposed ones. */
  readonly faults: readonly IsolatedFault[];
  readonly isRendered: boolean;
  /** True if the proposed objects change none of the rendered files. */
  readonly isUnchanged: boolean;
}

export async function renderTrial(
  base: RenderTransaction,
  group: readonly Proposal[],
  signal: AbortSignal,
): Promise<Trial> {
  const snapshot = base.context.snapshot.overlay(group.flatMap(({ entries }) => entries));
  const subjects = group
    .flatMap((proposal) => proposal.subjects)
    .map((key) => ({ ...key, stored: base.context.snapshot.alias(key.alias)?.get(key.id) }));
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
