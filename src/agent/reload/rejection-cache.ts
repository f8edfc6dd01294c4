/**
 * Remembers file sets that HAProxy rejected, so that identical content is not retried for a while: each attempt starts
 * a worker and would fail again. File and socket errors are not cached, and a restart clears the cache.
 */

/** Entries expire, because a cause such as a port in use can go away while the set stays the same. */
const KEPT_MS = 60_000;
const KEPT_SETS = 16;

export interface Rejection {
  /** HAProxy's error output. */
  readonly output: string;
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly until: number;
}

export class RejectionCache {
  readonly #rejections = new Map<string, Rejection>();

  /** `checksum` is the file set's checksum. */
  remember(checksum: string, output: string, now: number): void {
    this.#rejections.delete(checksum);
    this.#rejections.set(checksum, { output, at: now, until: now + KEPT_MS });
    for (const oldest of this.#rejections.keys()) {
      if (this.#rejections.size <= KEPT_SETS) break;
      this.#rejections.delete(oldest);
    }
  }

  find(checksum: string, now: number): Rejection | undefined {
    const rejection = this.#rejections.get(checksum);
    if (rejection === undefined || rejection.until > now) return rejection;
    this.#rejections.delete(checksum);
    return undefined;
  }
}

export function describeRejection({ output, at, until }: Rejection): string {
  const time = (ms: number): string => new Date(ms).toISOString();
  return `HAProxy rejected these files at ${time(at)}; they are not retried before ${time(until)}: ${output}`;
}
