import type { RenderEffects } from "../../render/types.ts";

export interface TermRender {
  readonly seq: number;
  readonly planId: string;
  readonly effects: RenderEffects;
  /** False when an object was left out, so that its effects may be missing. */
  readonly isComplete: boolean;
}

/**
 * The current leadership term: its epoch, the number of its newest render, and the highest epoch seen on any agent or
 * Lease.
 */
export class Term {
  highestSeen = 0;
  epoch = 0;
  seq = 0;
  /** Whether this term has restored the previous leader's quarantine. */
  isRestored = false;
  lastRender: TermRender | undefined;

  /** Records an epoch seen on an agent or the Lease. */
  saw(epoch: number): void {
    this.highestSeen = Math.max(this.highestSeen, epoch);
  }

  nextRender(): number {
    this.seq += 1;
    return this.seq;
  }

  begin(epoch: number): void {
    this.epoch = epoch;
    this.seq = 0;
    this.isRestored = false;
  }
}
