/**
 * Measures how often and how long each template runs. Time while a run is suspended does not count. A run without a
 * profile pays only one comparison per rendered snippet.
 */

export interface ProfileRow {
  readonly template: string;
  readonly count: number;
  /** Milliseconds, including the snippets that the template rendered. */
  readonly totalMs: number;
  /** Milliseconds, excluding the snippets that the template rendered. */
  readonly selfMs: number;
  /** The longest single run, in milliseconds. */
  readonly maxMs: number;
}

interface Sum {
  count: number;
  total: number;
  self: number;
  max: number;
}

interface Frame {
  readonly template: string;
  self: number;
  inner: number;
}

export class Profile {
  readonly #now: () => number;
  readonly #trace: ((line: string) => void) | undefined;
  readonly #sums = new Map<string, Sum>();
  readonly #open: Frame[] = [];
  #mark = 0;

  /**
   * `now` returns milliseconds. `trace` receives `Rendering: NAME` and `Completed: NAME (0.003ms)`, indented by depth.
   */
  constructor(now: () => number, trace?: (line: string) => void) {
    this.#now = now;
    this.#trace = trace;
  }

  /** Templates by total time, longest first. */
  rows(): ProfileRow[] {
    return [...this.#sums]
      .map(([template, { count, total, self, max }]) => ({
        template,
        count,
        totalMs: total,
        selfMs: self,
        maxMs: max,
      }))
      .sort((a, b) => b.totalMs - a.totalMs || (a.template < b.template ? -1 : 1));
  }

  /** Wraps a whole run, and stops the clock while it is suspended. `measure` wraps each template within it. */
  *run<Suspension>(steps: Generator<Suspension, void, unknown>): Generator<Suspension, void, unknown> {
    let input: unknown;
    try {
      for (;;) {
        this.#mark = this.#now();
        const step = steps.next(input);
        this.#lap();
        if (step.done === true) return;
        input = yield step.value;
      }
    } finally {
      this.#mark = this.#now();
      steps.return();
    }
  }

  /** Wraps the execution of one template, and records its time. */
  *measure<Suspension, T>(
    template: string,
    steps: Generator<Suspension, T, unknown>,
  ): Generator<Suspension, T, unknown> {
    this.#lap();
    this.#trace?.(`${"  ".repeat(this.#open.length)}Rendering: ${template}`);
    this.#open.push({ template, self: 0, inner: 0 });
    try {
      return yield* steps;
    } finally {
      this.#lap();
      this.#leave();
    }
  }

  /** Adds the time since the last measurement to the innermost template. */
  #lap(): void {
    const now = this.#now();
    const frame = this.#open.at(-1);
    if (frame !== undefined) frame.self += now - this.#mark;
    this.#mark = now;
  }

  #leave(): void {
    const frame = this.#open.pop();
    if (frame === undefined) return;
    const total = frame.self + frame.inner;
    const outer = this.#open.at(-1);
    if (outer !== undefined) outer.inner += total;
    const sum = this.#sums.get(frame.template) ?? { count: 0, total: 0, self: 0, max: 0 };
    this.#sums.set(frame.template, sum);
    sum.count++;
    sum.total += total;
    sum.self += frame.self;
    sum.max = Math.max(sum.max, total);
    this.#trace?.(`${"  ".repeat(this.#open.length)}Completed: ${frame.template} (${total.toFixed(3)}ms)`);
  }
}
