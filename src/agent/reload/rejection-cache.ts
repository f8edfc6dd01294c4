/**
 * Sets that HAProxy refused: it is not asked again about the same bytes for a while, since its answer would be the same and each
 * question starts a worker. Only HAProxy's own verdicts are kept, no failures of files or sockets; a restart forgets them.
 */

/** What made a refusal may mend without the set changing, such as a port that is free again. */
const KEPT_MS = 60_000;
const KEPT_SETS = 16;

export interface Rejection {
  /** HAProxy's words. */
  readonly output: string;
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly until: number;
}

export class RejectionCache {
  readonly #rejections = new Map<string, Rejection>();

  /** `proof` names the set by its bytes. */
  remember(proof: string, output: string, now: number): void {
    this.#rejections.delete(proof);
    this.#rejections.set(proof, { output, at: now, until: now + KEPT_MS });
    for (const oldest of this.#rejections.keys()) {
      if (this.#rejections.size <= KEPT_SETS) break;
      this.#rejections.delete(oldest);
    }
  }

  find(proof: string, now: number): Rejection | undefined {
    const rejection = this.#rejections.get(proof);
    if (rejection === undefined || rejection.until > now) return rejection;
    this.#rejections.delete(proof);
    return undefined;
  }
}

export function describeRejection({ output, at, until }: Rejection): string {
  const time = (ms: number): string => new Date(ms).toISOString();
  return `HAProxy rejected these files at ${time(at)}; they are not retried before ${time(until)}: ${output}`;
}
