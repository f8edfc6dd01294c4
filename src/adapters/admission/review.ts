/**
 * Validates concurrent admission requests as a group, with one render and one HAProxy check of what they change. If a
 * group fails, it is split to find the invalid objects. A trial is a render that includes the proposed objects and is
 * never deployed.
 */
import { OutOfMemoryError, ValidatorError } from "../../common/errors.ts";
import { findLocations, splitDiagnostics } from "../../engine/plan/index.ts";
import type { CheckPlan } from "../../engine/render/index.ts";
import type { RenderTransaction } from "../../engine/render/types.ts";
import { concerns, type Diagnostic, locateDiagnostics } from "./diagnostics.ts";
import { denyOutput, denyRender, eventWarnings, sideEffectWarnings, validatorWarnings } from "./messages.ts";
import { type Proposal, propose } from "./proposal.ts";
import { findTakeovers, listLostClaims } from "./takeovers.ts";
import { isOwnFault, renderTrial, type ReviewScope, type Trial } from "./trial.ts";
import type { Decision, PendingReview } from "./types.ts";
import { findViolations } from "./violations.ts";

const NOT_VALIDATED =
  "Not fully validated: the HAProxy configuration is invalid without this change too. See the Events of the HAProxyTemplateConfig.";
const LOW_MEMORY = "Not validated: the controller is low on memory. Check this object's Events.";

/**
 * Decides every request, each as soon as possible. Work on a group stops once all its requests are answered, timed out
 * or disconnected.
 */
export async function reviewBatch(batch: readonly PendingReview[], scope: ReviewScope): Promise<void> {
  const { snapshot } = scope.context();
  const proposals = batch.flatMap((review) => {
    try {
      const proposal = propose(review, scope.watches, snapshot);
      if (!("result" in proposal)) return proposal;
      review.decide(proposal);
    } catch (error) {
      review.decide(failure(error));
    }
    return [];
  });
  // A dry run is never stored, so it must not influence a write. Two revisions of one object cannot share a render.
  const revisions = new Map<string, number>();
  const groups = Map.groupBy(proposals, ({ key, request }) => {
    revisions.set(key, (revisions.get(key) ?? 0) + 1);
    return `${request.isDryRun} ${revisions.get(key)}`;
  });
  for (const group of groups.values()) {
    try {
      const signal = whileAnyWaits(group);
      await new GroupReview(scope, await scope.service.begin(scope.context(), signal), signal).decide(group);
    } catch (error) {
      for (const { decide } of group) decide(failure(error));
    }
  }
}

function failure(error: unknown): Decision {
  if (error instanceof OutOfMemoryError) return { result: "allowed", warnings: [LOW_MEMORY] };
  const detail = String(error);
  return error instanceof ValidatorError
    ? { result: "unavailable", message: `Validator ${error.validator} is unavailable. Try again later.`, detail }
    : { result: "error", message: "Validation could not run. The controller's log has the cause.", detail };
}

const waiting = (group: readonly Proposal[]): Proposal[] => group.filter(({ closed }) => !closed.aborted);

/** A signal that aborts once no request of the group waits for its answer. */
function whileAnyWaits(group: readonly Proposal[]): AbortSignal {
  const controller = new AbortController();
  let open = waiting(group).length;
  if (open === 0) controller.abort();
  for (const { closed } of waiting(group)) closed.addEventListener("abort", () => --open === 0 && controller.abort());
  return controller.signal;
}

class GroupReview {
  readonly #scope: ReviewScope;
  readonly #signal: AbortSignal;
  /** The render that trials build on: the stored objects in use, plus the writes that this review has allowed. */
  #base: RenderTransaction;
  /** Whether this review has already had the controller exclude invalid stored objects. */
  #hasIsolated = false;

  constructor(scope: ReviewScope, base: RenderTransaction, signal: AbortSignal) {
    this.#scope = scope;
    this.#base = base;
    this.#signal = signal;
  }

  async decide(candidates: readonly Proposal[]): Promise<void> {
    const group = waiting(candidates);
    if (group.length === 0) return;
    let trial: Trial;
    try {
      trial = await renderTrial(this.#base, group, this.#signal);
    } catch (error) {
      // The render could not load its data. Perhaps only some of the objects need that data, so try smaller groups.
      return group.length === 1 ? group[0]!.decide(failure(error)) : this.#split(group, []);
    }
    if (!trial.isRendered) return this.#reject(group, trial, []);

    // An effect on other objects is attributed to a request by rendering that request alone.
    const affectsOthers = sideEffectWarnings(group, trial).length > 0 || listLostClaims(trial).length > 0;
    const needsSingles = this.#scope.needsSingleSubject || affectsOthers;
    const singles = needsSingles ? await this.#renderEach(group, trial) : new Map<Proposal, Trial>();
    const failing = group.filter((proposal) => singles.get(proposal)?.isRendered === false);
    if (failing.length > 0) return this.#split(group, failing);
    const takeovers = new Map([...singles].map(([proposal, single]) => [proposal, findTakeovers(proposal, single)]));
    const denied = new Set<Proposal>();
    for (const [proposal, single] of singles) {
      const message = takeovers.get(proposal)!.denial ?? findViolations(proposal, single);
      if (message === undefined) continue;
      proposal.decide({ result: "denied", message });
      denied.add(proposal);
    }
    if (denied.size > 0) return this.decide(group.filter((proposal) => !denied.has(proposal)));

    const verdict = trial.isUnchanged ? undefined : await this.#check(group, trial);
    if (verdict?.passed === false) {
      return this.#reject(group, trial, locateDiagnostics(splitDiagnostics(verdict.message), trial.transaction));
    }
    const notes = locateDiagnostics(verdict?.warnings ?? [], trial.transaction);
    for (const proposal of group) {
      const warnings = [
        ...(takeovers.get(proposal)?.warnings ?? []),
        ...eventWarnings(proposal, trial),
        ...validatorWarnings(proposal, notes),
      ];
      const single = singles.get(proposal);
      if (single !== undefined) {
        warnings.push(...eventWarnings(proposal, single), ...sideEffectWarnings([proposal], single));
      }
      proposal.decide({ result: "allowed", warnings });
    }
    if (verdict !== undefined && !group[0]!.request.isDryRun) this.#base = trial.transaction;
  }

  async #renderEach(group: readonly Proposal[], together: Trial): Promise<Map<Proposal, Trial>> {
    const trials = new Map<Proposal, Trial>();
    for (const proposal of group) {
      trials.set(proposal, group.length === 1 ? together : await renderTrial(this.#base, [proposal], this.#signal));
    }
    return trials;
  }

  async #check(group: readonly Proposal[], trial: Trial): ReturnType<CheckPlan> {
    try {
      const comparison = { baseline: trial.base.outcome.result?.plan, certificatesByKind: true };
      return await this.#scope.check(trial.transaction.outcome.result!.plan, comparison, this.#signal);
    } catch (error) {
      // Objects that leave the output alone, such as Ingresses of another class, are allowed even if the check cannot
      // run.
      for (const [proposal, single] of await this.#renderEach(group, trial)) {
        if (single.isUnchanged) proposal.decide({ result: "allowed", warnings: eventWarnings(proposal, single) });
      }
      throw error;
    }
  }

  async #reject(group: readonly Proposal[], trial: Trial, diagnostics: readonly Diagnostic[]): Promise<void> {
    const failsWithout = await this.#failsWithout(trial, diagnostics);
    if (failsWithout && !this.#hasIsolated) {
      this.#hasIsolated = true;
      await this.#scope.isolate(this.#signal);
      this.#base = await this.#base.begin(this.#scope.context(), this.#signal);
      return this.decide(group);
    }
    const hasOwnFault = (proposal: Proposal): boolean => trial.faults.some((fault) => isOwnFault(proposal, fault));
    const isNamed = (proposal: Proposal): boolean => diagnostics.some((each) => concerns(proposal, each));
    const suspects = group.filter((proposal) => hasOwnFault(proposal) || isNamed(proposal));
    if (failsWithout && suspects.length === 0) {
      for (const proposal of group) {
        proposal.decide({ result: "allowed", warnings: [NOT_VALIDATED, ...eventWarnings(proposal, trial)] });
      }
      return;
    }
    if (group.length > 1) return this.#split(group, suspects);
    const proposal = group[0]!;
    proposal.decide(trial.isRendered ? denyOutput(proposal, diagnostics) : denyRender(proposal, trial));
  }

  /**
   * Whether validation also fails without the proposed objects. An invalid stored object that the controller has not
   * excluded yet may be the real cause.
   */
  async #failsWithout({ base, transaction, isRendered }: Trial, diagnostics: readonly Diagnostic[]): Promise<boolean> {
    const plan = base.outcome.result?.plan;
    if (plan === undefined) return true;
    // The trial's snippet errors already leave out those that occur without the proposed objects.
    if (!isRendered) return false;
    const namedFiles = diagnostics.flatMap(({ text }) => findLocations(text, plan).map(({ file }) => file));
    const suspects = namedFiles.filter(({ kind }) => kind === "cert" || kind === "ca" || kind === "general");
    const comparison = { baseline: transaction.outcome.result!.plan, suspects };
    return !(await this.#scope.check(plan, comparison, this.#signal)).passed;
  }

  /**
   * Reviews a failed group in parts. Each suspected object goes last and alone, so that valid objects do not wait for
   * it. Without suspects, the group is halved.
   */
  async #split(group: readonly Proposal[], suspects: readonly Proposal[]): Promise<void> {
    if (suspects.length === 0) {
      const middle = group.length >> 1;
      await this.decide(group.slice(0, middle));
      return this.decide(group.slice(middle));
    }
    await this.decide(group.filter((proposal) => !suspects.includes(proposal)));
    for (const suspect of suspects) await this.decide([suspect]);
  }
}
