/**
 * Measures the time from an object's change until every HAProxy pod has the resulting plan, which is one render of the
 * configuration, identified by a content hash. It does no I/O; callers pass times in milliseconds from one monotonic
 * clock.
 */

export interface Applied {
  readonly pod: string;
  readonly plan: string;
  /** How the pod's agent applied the plan: runtime, file_only, reload, scheduled, noop … */
  readonly mode: string;
}

export interface CompletedRollout {
  /** The objects that changed since the previous rollout, oldest first, without duplicates. */
  readonly objects: readonly string[];
  /** From the first change to the last pod's acknowledgement. */
  readonly tookMs: number;
  /** The pods' apply mode: "scheduled" if any pod deferred its reload, else "reload" if any reloaded. */
  readonly mode: string;
  readonly pods: number;
}

interface Change {
  readonly object: string;
  readonly at: number;
}

/** A change that leads to no new plan is forgotten after this long. */
const FORGET_MS = 2_000;

/** If the first plan of an accepted configuration is not applied within this time, assume a newer plan replaced it. */
const SUPERSEDED_MS = 1_000;

export class RolloutTracker {
  readonly #pods: number;
  #changes: Change[] = [];
  #unvalidated: Change[] = [];
  #accepted: { readonly plan: string; readonly at: number; readonly changes: readonly Change[] } | undefined;
  #plan = "";
  #startedWith: readonly Change[] = [];
  #modes = new Map<string, string>();

  /** `pods` is the number of pods that a plan must reach. */
  constructor(pods: number) {
    this.#pods = pods;
  }

  changed(object: string, at: number): void {
    this.#changes = this.#changes.filter((change) => at - change.at < FORGET_MS);
    this.#changes.push({ object, at });
  }

  /** Records a configuration change. Plans do not include it until the controller accepts it. */
  configurationChanged(object: string, at: number): void {
    this.#unvalidated.push({ object, at });
  }

  /**
   * `plan` is the first plan of the new configuration; an older one may still be in flight. If it equals the pods'
   * current plan, the rollout is complete at once, because nothing will be applied.
   */
  configurationAccepted(plan: string, at: number): CompletedRollout | undefined {
    const changes = [...(this.#accepted?.changes ?? []), ...this.#unvalidated];
    this.#unvalidated = [];
    this.#accepted = undefined;
    if (plan !== this.#plan) {
      this.#accepted = { plan, at, changes };
      return undefined;
    }
    this.#startedWith = [...this.#startedWith, ...changes];
    return this.#settled(["noop"], at);
  }

  configurationRejected(): void {
    this.#unvalidated = [];
  }

  /** The configuration changes that `plan` deploys, if it is the awaited plan or one that superseded it. */
  #acceptedBy(plan: string, at: number): readonly Change[] {
    const accepted = this.#accepted;
    if (accepted === undefined || (plan !== accepted.plan && at - accepted.at < SUPERSEDED_MS)) return [];
    this.#accepted = undefined;
    return accepted.changes;
  }

  /** Records that a pod applied a plan. Returns the rollout if it was the last pod and an object had changed. */
  applied({ pod, plan, mode }: Applied, at: number): CompletedRollout | undefined {
    if (mode === "noop" || mode === "rejected") return undefined;
    if (plan !== this.#plan) {
      // A new plan covers the changes before its first apply, and those of an earlier plan that did not reach every
      // pod.
      const unfinished = this.#modes.size < this.#pods ? this.#startedWith : [];
      this.#startedWith = [...unfinished, ...this.#acceptedBy(plan, at), ...this.#changes];
      this.#changes = [];
      this.#plan = plan;
      this.#modes = new Map();
    }
    this.#modes.set(pod, mode);
    return this.#settled([...this.#modes.values(), mode], at);
  }

  /** Returns the completed rollout once every pod has the plan. `modes` are the pods' apply modes. */
  #settled(modes: readonly string[], at: number): CompletedRollout | undefined {
    if (this.#modes.size !== this.#pods || this.#startedWith.length === 0) return undefined;
    const first = Math.min(...this.#startedWith.map((change) => change.at));
    const objects = [...new Set(this.#startedWith.map(({ object }) => object))];
    this.#startedWith = [];
    return {
      objects,
      tookMs: at - first,
      mode: ["scheduled", "reload"].find((one) => modes.includes(one)) ?? modes.at(-1)!,
      pods: this.#modes.size,
    };
  }
}
