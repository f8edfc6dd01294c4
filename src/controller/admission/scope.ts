/** The webhook's view of the serving iteration. */
import { LRUCache } from "lru-cache";
import type { ReviewScope } from "../../admission/index.ts";
import { toTemplateSources, watchSpecs } from "../../config/index.ts";
import type { CheckPlan } from "../../render/index.ts";
import type { Iteration } from "../config/iteration.ts";
import type { CheckFiles } from "../gate/change-checker.ts";
import type { ControllerServices } from "../services.ts";

/** `checkFiles` is admission's own HAProxy slot, so that neither it nor the render gate waits for the other. */
export function followReviewScope(
  { iterations, verdicts, bus }: ControllerServices,
  checkFiles: CheckFiles,
): () => ReviewScope | undefined {
  // Separate from the render gate's verdicts, which clients must not be able to evict.
  const known = new LRUCache<string, Awaited<ReturnType<CheckPlan>>>({ max: 256 });
  const checkWithHaproxy: CheckPlan = async (plan, signal) => {
    const cached = verdicts.of(plan.id) ?? known.get(plan.id);
    if (cached !== undefined) return cached;
    const { accepted: passed, message } = await checkFiles([...plan.files.values()], signal);
    known.set(plan.id, { passed, message });
    return { passed, message };
  };

  const create = ({ config: { assembled }, service, inputs, validators }: Iteration): ReviewScope => ({
    watches: watchSpecs(assembled.spec),
    service,
    context: () => inputs.context(),
    check: validators.before(checkWithHaproxy),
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
