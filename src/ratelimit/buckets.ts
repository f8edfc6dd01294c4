/** Decides requests from the store's budgets, and keeps the tokens that this pod has leased. */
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
   * Leases at most a tenth of what this pod has admitted, so unused leases waste under a tenth of the budget with any
   * number of pods. A lease is also at most a twentieth of the burst, and ends once the whole burst has refilled.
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
