/** Connects the `planStore` machine to the renders, the plan cache and the pods. */
import type { PlanStorePorts } from "../../../machines/controller/leader/planStore.ts";
import type { ListedPod } from "../../../machines/controller/plans/state.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import { UnclosedQuotes } from "../validate/unclosed-quotes.ts";
import { getPath } from "../../common/json.ts";
import { readinessOf } from "../watch/pod-readiness.ts";
import type { ControllerPorts } from "../ports.ts";
import type { IterationManager } from "../config/iteration-manager.ts";
import type { PlanCache } from "../plans/plan-cache.ts";
import type { PlanChecker } from "../validate/plan-checker.ts";
import type { Term } from "../leader/term.ts";

interface PlanStoreDeps {
  readonly ports: ControllerPorts;
  readonly iterations: IterationManager;
  readonly plans: PlanCache;
  readonly planChecker: PlanChecker;
  readonly term: Term;
}

const toListedPod = (pod: KubeObject): ListedPod => ({
  name: `${pod.metadata.namespace ?? ""}/${pod.metadata.name}`,
  isReady: getPath(pod, "status", "conditions") === undefined ? undefined : readinessOf(pod).ready,
  isTerminating: readinessOf(pod).terminating,
  node: getPath(pod, "spec", "nodeName") as string | undefined,
});

export function planStorePorts({ ports, iterations, term, plans, planChecker }: PlanStoreDeps): PlanStorePorts {
  const quotes = new UnclosedQuotes();
  return {
    describeRender: (planId) => {
      const plan = plans.get(planId);
      const mayCrashHAProxy = plan !== undefined && quotes.of(plan);
      return { ...term.takeRender(), mayCrashHAProxy, verdict: planChecker.of(planId) };
    },
    attemptedInputs: () => iterations.serving?.inputs.attempted,
    isCached: (planId) => plans.has(planId),
    listPods: () => iterations.serving?.ownPods()?.map(toListedPod) ?? [],
    now: () => ports.clock.now(),
    wallClock: ports.wallClock,
  };
}
