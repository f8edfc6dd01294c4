/** Gives the admission webhook the watches, objects and validators of the active configuration. */
import type { ReviewScope } from "../../adapters/admission/index.ts";
import { toTemplateSources, watchSpecs } from "../../engine/config/index.ts";
import type { Iteration } from "../config/iteration.ts";
import type { CheckFiles } from "../validate/change-checker.ts";
import type { Bus } from "../actors/bus.ts";
import type { IterationManager } from "../config/iteration-manager.ts";
import type { PlanChecker } from "../validate/plan-checker.ts";

export interface ReviewScopeDeps {
  readonly bus: Bus;
  readonly iterations: IterationManager;
  readonly planChecker: PlanChecker;
}

/**
 * Returns a getter for the active configuration's `ReviewScope`. `checkFiles` runs `haproxy -c` for admission alone, so
 * that admission and the validation of deployments never wait for each other.
 */
export function followReviewScope(
  { iterations, planChecker, bus }: ReviewScopeDeps,
  checkFiles: CheckFiles,
): () => ReviewScope | undefined {
  const create = ({ config: { assembled }, service, inputs, validators }: Iteration): ReviewScope => ({
    watches: watchSpecs(assembled.spec),
    service,
    context: () => inputs.context(),
    check: (plan, comparison, signal) =>
      validators.before(() => planChecker.changes.checkDifference(plan, comparison, checkFiles, signal))(plan, signal),
    needsSingleSubject: JSON.stringify(toTemplateSources(assembled)).includes("admissionSubject"),
    async isolate(signal) {
      const { revision } = inputs.quarantine;
      await inputs.isolate(signal);
      if (inputs.quarantine.revision !== revision) bus.publish({ type: "QUARANTINE.CHANGED" }, "isolator");
    },
  });

  const scopes = new WeakMap<Iteration, ReviewScope>();
  return () => {
    const { serving } = iterations;
    if (serving !== undefined && !scopes.has(serving)) scopes.set(serving, create(serving));
    return serving && scopes.get(serving);
  };
}
