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

export interface Grant {
  readonly tokens: number;
  /** The time until the next token if none was granted, and otherwise 0. */
  readonly waitMs: number;
}

/** Takes up to `count` tokens from the shared budget. Rejects if the store fails. */
export type TakeTokens = (limit: Limit, count: number) => Promise<Grant>;

interface Lease {
  tokens: number;
  admitted: number;
  isRenewing: boolean;
}

const MAX_LEASES = 50_000;

/** Each method returns 0 if it admits the request, and otherwise the milliseconds that the client must wait. */
export class Buckets {
  readonly #take: TakeTokens;
  readonly #leases = new LRUCache<string, Lease>({ max: MAX_LEASES });

  constructor(take: TakeTokens) {
    this.#take = take;
  }

  async admitExactly(limit: Limit): Promise<number> {
    return (await this.#take(limit, 1)).waitMs;
  }

  /**
   * Admits a request from this pod's lease, and renews the lease if it is empty. A renewal takes one token, plus a
   * tenth of the requests that this pod has admitted, so unused tokens waste under a tenth of the budget with any
   * number of pods. The extra tokens are also limited to a twentieth of the burst. A lease expires after the time that
   * the whole burst takes to refill.
   */
  async admitFromLease(limit: Limit): Promise<number> {
    let lease = this.#leases.get(limit.key);
    if (lease === undefined) {
      lease = { tokens: 0, admitted: 0, isRenewing: false };
      this.#leases.set(limit.key, lease, { ttl: Math.ceil((limit.burst * limit.periodMs) / limit.requests) });
    }
    if (lease.tokens === 0) {
      if (lease.isRenewing) return this.admitExactly(limit);
      lease.isRenewing = true;
      try {
        const grant = await this.#take(limit, 1 + Math.floor(Math.min(lease.admitted / 10, limit.burst / 20)));
        if (grant.tokens === 0) return grant.waitMs;
        lease.tokens = grant.tokens;
      } finally {
        lease.isRenewing = false;
      }
    }
    lease.tokens -= 1;
    lease.admitted += 1;
    return 0;
  }
}
