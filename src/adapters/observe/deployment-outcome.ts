/**
 * Decides once for each deployment whether it succeeded or failed. A deployment completes without waiting for slow
 * pods, so their later results count too, until the next deployment starts.
 */
import type { BusEvent } from "../../../machines/controller/events.ts";

export class DeploymentOutcome {
  /** The last deployment, if it completed with pending pods and is still undecided. */
  #pending: { readonly total: number } | undefined;
  #planId = "";
  readonly #applied = new Set<string>();
  #isCompleted = false;

  /** How many pods have the last deployment's plan, after retries too. It is undefined while that deployment runs. */
  get convergedPods(): number | undefined {
    return this.#isCompleted ? this.#applied.size : undefined;
  }

  /** Returns the outcome that this event decides, if any. */
  note(event: BusEvent): "succeeded" | "failed" | undefined {
    const outcome = this.#decide(event);
    if (outcome !== undefined) this.#pending = undefined;
    return outcome;
  }

  #decide(event: BusEvent): "succeeded" | "failed" | undefined {
    switch (event.type) {
      case "DEPLOYMENT.SCHEDULED":
        this.#pending = undefined;
        this.#planId = event.planId;
        this.#applied.clear();
        this.#isCompleted = false;
        return undefined;
      case "DEPLOYMENT.COMPLETED":
        this.#pending = event;
        this.#isCompleted = true;
        if (event.failed > 0) return "failed";
        return event.pending === 0 ? "succeeded" : undefined;
      case "POD.APPLIED":
        if (event.planId === this.#planId) this.#applied.add(event.pod);
        return this.#applied.size === this.#pending?.total ? "succeeded" : undefined;
      case "POD.FAILED":
        return this.#pending === undefined ? undefined : "failed";
      default:
        return undefined;
    }
  }
}
