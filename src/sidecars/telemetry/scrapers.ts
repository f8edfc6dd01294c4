/**
 * Remembers which series each scraper has seen. Prometheus measures an increase between two samples, so it would miss
 * whatever a series counted before its first one. A scraper therefore gets 0 for a series that is new to it, and the
 * counts from its next scrape on. Series are numbered in order of creation, so one number per scraper is enough.
 */

export interface Scraper {
  /** Its address and user agent. */
  readonly id: string;
  /** Whether it announces itself as a Prometheus scraper. Other clients get the counts in their first response. */
  readonly isPrometheus: boolean;
}

const MAX_SCRAPERS = 64;
/** An idle scraper is forgotten after this many calls of `sweep`, which runs once a minute. */
const MAX_IDLE_SWEEPS = 5;

export class Scrapers {
  readonly #scrapers = new Map<string, { readonly newestSeen: number; idleSweeps: number }>();
  /**
   * Series up to this number are old, or Prometheus has their counts. A 0 would look like a counter reset to a
   * Prometheus that returns with another address.
   */
  #established = 0;
  #newestAtLastSweep = 0;

  /** The number of the newest series whose counts this scraper gets. */
  countedUpTo({ id, isPrometheus }: Scraper): number {
    return this.#scrapers.get(id)?.newestSeen ?? (isPrometheus ? this.#established : Infinity);
  }

  /** Records a complete scrape of the series up to `newest`. */
  record(scraper: Scraper, newest: number): void {
    if (scraper.isPrometheus) this.#established = Math.max(this.#established, this.countedUpTo(scraper));
    this.#scrapers.delete(scraper.id);
    this.#scrapers.set(scraper.id, { newestSeen: newest, idleSweeps: 0 });
    if (this.#scrapers.size > MAX_SCRAPERS) this.#scrapers.delete(this.#scrapers.keys().next().value!);
  }

  sweep(newest: number): void {
    this.#established = Math.max(this.#established, this.#newestAtLastSweep);
    this.#newestAtLastSweep = newest;
    for (const [id, scraper] of this.#scrapers) if (scraper.idleSweeps++ >= MAX_IDLE_SWEEPS) this.#scrapers.delete(id);
  }
}
