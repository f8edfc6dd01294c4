/** Reports a heap that nears its limit, as a fault and an Event. */
import { fromCallback } from "xstate";
import type { Feature } from "../actors/feature.ts";
import type { FaultReporter } from "../faults/fault-reporter.ts";
import type { ControllerPorts } from "../ports.ts";

interface LowMemoryDeps {
  readonly ports: Pick<ControllerPorts, "heap">;
  readonly faultReporter: Pick<FaultReporter, "warnOnConfig">;
}

/** The gap between these shares of the limit keeps the fault from flapping. */
const WARN_ABOVE = 0.75;
const RESOLVE_BELOW = 0.7;

export function lowMemoryFeature({ ports: { heap }, faultReporter }: LowMemoryDeps): Feature {
  if (heap === undefined) return {};
  const message =
    `A controller uses over ${WARN_ABOVE * 100}% of its heap of ${Math.round(heap.limitBytes / 2 ** 20)} MiB, so more ` +
    "routes or an edit of the configuration may not fit. Raise the Helm value controller.resources.limits.memory. " +
    "A pod that is resized in place keeps its heap size until it restarts.";
  const logic = fromCallback(() =>
    heap.watchCollections(() => {
      const share = heap.usedBytes() / heap.limitBytes;
      if (share > WARN_ABOVE) faultReporter.warnOnConfig("heap", "MemoryLow", message);
      else if (share < RESOLVE_BELOW) faultReporter.warnOnConfig("heap", "MemoryLow", undefined);
    }),
  );
  return { components: [{ name: "lowMemory", lifetime: "process", logic, input: () => undefined }] };
}
