/**
 * Admits or rejects requests against rate limits that all pods share as token buckets in Valkey. A pod can take several
 * tokens in advance (a lease), so that not every request needs a round trip.
 */
import { LRUCache } from "lru-cache";

export interface Limit {
  /** Identifies the client and the limit. */
  readonly key: string;
  readonly requests: number;
  readonly periodMs: number;
  readonly burst: number;
}

/** Takes up to `count` tokens from the shared budget and returns how many it got. Rejects if the store fails. */
export type TakeTokens = (limit: Limit, count: number) => Promise<number>;

interface Lease {
  tokens: number;
  admitted: number;
  isRenewing: boolean;
}

const MAX_LEASES = 50_000;

export class Buckets {
  readonly #take: TakeTokens;
  readonly #leases = new LRUCache<string, Lease>({ max: MAX_LEASES });

  constructor(take: TakeTokens) {
    this.#take = take;
  }

  async admitExactly(limit: Limit): Promise<boolean> {
    return (await this.#take(limit, 1)) > 0;
  }

  /**
   * Admits a request from this pod's lease, and renews the lease if it is empty. A renewal takes one token, plus a
   * tenth of the requests that this pod has admitted, so unused tokens waste under a tenth of the budget with any
   * number of pods. The extra tokens are also limited to a twentieth of the burst. A lease expires after the time that
   * the whole burst takes to refill.
   */
  async admitFromLease(limit: Limit): Promise<boolean> {
    let lease = this.#leases.get(limit.key);
    if (lease === undefined) {
      lease = { tokens: 0, admitted: 0, isRenewing: false };
      this.#leases.set(limit.key, lease, { ttl: Math.ceil((limit.burst * limit.periodMs) / limit.requests) });
    }
    if (lease.tokens === 0) {
      if (lease.isRenewing) return this.admitExactly(limit);
      lease.isRenewing = true;
      try {
        lease.tokens = await this.#take(limit, 1 + Math.floor(Math.min(lease.admitted / 10, limit.burst / 20)));
      } finally {
        lease.isRenewing = false;
      }
      if (lease.tokens === 0) return false;
    }
    lease.tokens -= 1;
    lease.admitted += 1;
    return true;
  }
}
