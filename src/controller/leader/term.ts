import type { RenderContext, RenderEffects } from "../../render/types.ts";

export interface TermRender {
  readonly seq: number;
  readonly planId: string;
  readonly inputs: RenderContext | undefined;
  readonly effects: RenderEffects;
  /** False if a rejected object was left out of the render, so that its status patches and resources may be missing. */
  readonly isComplete: boolean;
}

/**
 * The current leadership term: its epoch, the number of its newest render, and the highest epoch seen on any agent or
 * Lease. The epoch is a number that increases with each change of leader.
 */
export class Term {
  highestSeen = 0;
  epoch = 0;
  seq = 0;
  /** Whether this leader has loaded the previous leader's list of rejected objects. */
  isRestored = false;
  lastRender: TermRender | undefined;

  /** Records an epoch seen on an agent or the Lease. */
  observeEpoch(epoch: number): void {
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
