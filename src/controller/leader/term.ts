import type { RenderDetails } from "../../../machines/controller/plans/state.ts";
import { ControllerError } from "../../common/errors.ts";

type RenderOutput = Pick<RenderDetails, "inputs" | "effects" | "withheld">;

/**
 * The current leadership term: its epoch, the number of its newest render, and the highest epoch seen on any agent or
 * Lease. The epoch is a number that increases with each change of leader.
 */
export class Term {
  highestSeen = 0;
  epoch = 0;
  seq = 0;
  /** The streams that a list has confirmed in this term, as `WATCH_ID/NAMESPACE`. */
  confirmedStreams = new Set<string>();
  /** The newest resourceVersion that the previous leader may have deployed, by alias. Empty after its crash. */
  previousVersions: ReadonlyMap<string, string> = new Map();
  /** The result of this replica's last catch-up. It outlives the `coordinator` actor that made it. */
  #catchUp: { readonly epoch: number; readonly unreadable: ReadonlySet<string> } | undefined;
  #output: RenderOutput | undefined;

  get hasCaughtUp(): boolean {
    return this.#catchUp?.epoch === this.epoch;
  }

  /** Whether this replica caught up in the previous epoch, so that no other has deployed anything since. */
  get succeedsItself(): boolean {
    return this.#catchUp?.epoch === this.epoch - 1;
  }

  /** The objects that the previous leader could not read. */
  get unreadableBefore(): ReadonlySet<string> {
    return this.#catchUp?.unreadable ?? new Set();
  }

  noteCaughtUp(unreadable: readonly string[]): void {
    this.#catchUp = { epoch: this.epoch, unreadable: new Set(unreadable) };
  }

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

  begin(epoch: number, previousVersions: Term["previousVersions"] = new Map()): void {
    this.epoch = epoch;
    this.previousVersions = previousVersions;
    this.seq = 0;
    this.confirmedStreams = new Set();
  }
}
