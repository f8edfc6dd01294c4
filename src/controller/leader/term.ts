import type { RenderEffects } from "../../render/types.ts";

export interface TermRender {
  readonly seq: number;
  readonly planId: string;
  readonly effects: RenderEffects;
  /** False when an object was left out, so that its effects may be missing. */
  readonly isComplete: boolean;
}

/** The present term: its epoch, the number of its newest render, and the highest epoch that any agent or Lease spoke of. */
export class Term {
  highestSeen = 0;
  epoch = 0;
  seq = 0;
  /** The stored quarantine of the previous leader was taken over. */
  isRestored = false;
  lastRender: TermRender | undefined;

  /** An agent or a Lease said that there is this epoch. */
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
