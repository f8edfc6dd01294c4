/** The last renders that changed something, for the live page's Health view. */

/** The fields of a render's trace that the list reads. */
interface Trace {
  readonly id: string;
  readonly at: number;
  readonly state: string;
  readonly reasons: readonly string[];
  readonly changes: Readonly<Record<string, number>>;
  readonly objects: readonly string[];
  readonly planId: string;
  readonly pods: readonly { readonly mode: string }[];
}

export interface RecentChange extends Omit<Trace, "planId" | "pods"> {
  /** How the pods took it, such as `reload`, each once. */
  readonly modes: readonly string[];
}

const MAX_CHANGES = 50;

const kindOf = ({ changes, reasons }: Trace): string => [...Object.keys(changes), ...reasons].sort().join();

export class RecentChanges {
  /** Oldest first. The traces are still updated after they have been added. */
  readonly #traces = new Map<Trace, string>();
  #lastPlanId = "";
  #isFailing = false;

  rendered(trace: Trace): void {
    if (trace.planId !== this.#lastPlanId || this.#isFailing) this.#add(trace);
    this.#lastPlanId = trace.planId;
    this.#isFailing = false;
  }

  /** Retries of a failed render are no changes. */
  failed(trace: Trace): void {
    const hasNewInput = Object.keys(trace.changes).length > 0 || trace.reasons.includes("configuration");
    if (hasNewInput || !this.#isFailing) this.#add(trace);
    this.#isFailing = true;
  }

  /** An unchanged plan is a change for a pod that is new or has drifted. */
  applied(trace: Trace, mode: string): void {
    if (mode !== "" && mode !== "noop") this.#add(trace);
  }

  /** Newest first. */
  list(): RecentChange[] {
    return Array.from(this.#traces.keys(), ({ id, at, state, reasons, changes, objects, pods }) => {
      return { id, at, state, reasons, changes, objects, modes: [...new Set(pods.map(({ mode }) => mode))] };
    })
      .reverse()
      .sort((a, b) => b.at - a.at);
  }

  /** Evicts from the most frequent kind of change, so that busy endpoints do not push out an edit of a route. */
  #add(trace: Trace): void {
    this.#traces.set(trace, kindOf(trace));
    if (this.#traces.size <= MAX_CHANGES) return;
    const kinds = [...Map.groupBy(this.#traces.keys(), (each) => this.#traces.get(each)).values()];
    this.#traces.delete(kinds.reduce((largest, kind) => (kind.length > largest.length ? kind : largest))[0]!);
  }
}
