import type { RenderDetails } from "../../../machines/controller/plans/state.ts";
import { ControllerError } from "../../common/errors.ts";
import type { WatchRecord } from "../watch/watch-record.ts";

type RenderOutput = Pick<RenderDetails, "inputs" | "effects" | "withheld">;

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
  /** What the previous leader stored about its watches. */
  previousWatches: WatchRecord | undefined;
  /** The objects that the previous leader could not read. */
  unreadableBefore: ReadonlySet<string> = new Set();
  /** Whether this leader's watches are known to be no older than the previous leader's. It renders only then. */
  isCaughtUp = false;
  #output: RenderOutput | undefined;

  /** Records an epoch seen on an agent or the Lease. */
  observeEpoch(epoch: number): void {
    this.highestSeen = Math.max(this.highestSeen, epoch);
  }

  /** Numbers a render, and keeps its output for the plan store, because the bus event carries only ids. */
  addRender(output: RenderOutput): number {
    this.#output = output;
    this.seq += 1;
    return this.seq;
  }

  takeRender(): RenderOutput {
    const output = this.#output;
    if (output === undefined) throw new ControllerError("a plan was announced without a render");
    this.#output = undefined;
    return output;
  }

  begin(epoch: number): void {
    // No other replica has led between consecutive epochs.
    this.isCaughtUp &&= epoch <= this.epoch + 1;
    this.previousWatches = undefined;
    this.unreadableBefore = new Set();
    this.epoch = epoch;
    this.seq = 0;
    this.isRestored = false;
  }
}
