/**
 * Renders sets of watched objects and checks the output with HAProxy, without deploying it. Each attempt is a trial.
 */
import { type CheckPlan, dryRun } from "../../engine/render/index.ts";
import type { RenderContext, RenderTransaction, TransactionSource } from "../../engine/render/types.ts";
import type { StoreSnapshot } from "../../engine/stores/types.ts";

export interface Failure {
  /** Also the reason of the Event. */
  readonly reason: "RenderFailed" | "HAProxyValidationFailed" | "OutputValidationFailed";
  readonly message: string;
  /** `message` with the input that HAProxy quotes, to find its author. It must not be reported. */
  readonly unmasked?: (() => string) | undefined;
  readonly transaction: RenderTransaction;
}

/** A series of trials. Each builds on the one before, so it costs only their difference. */
export class Trials {
  #base: TransactionSource;
  readonly #context: RenderContext;
  readonly #check: CheckPlan;
  readonly #signal: AbortSignal;

  constructor(base: TransactionSource, context: RenderContext, check: CheckPlan, signal: AbortSignal) {
    this.#base = base;
    this.#context = context;
    this.#check = check;
    this.#signal = signal;
  }

  async render(snapshot: StoreSnapshot): Promise<RenderTransaction> {
    const transaction = await this.#base.begin({ ...this.#context, snapshot }, this.#signal);
    this.#signal.throwIfAborted();
    this.#base = transaction;
    return transaction;
  }

  /** Returns undefined if the inputs are valid. With `upTo: "RenderFailed"`, only renders and skips HAProxy's check. */
  async validate(snapshot: StoreSnapshot, upTo?: Failure["reason"]): Promise<Failure | undefined> {
    const check = upTo === "RenderFailed" ? undefined : this.#check;
    const { transaction, failure } = await dryRun(this.#base, { ...this.#context, snapshot }, check, this.#signal);
    this.#base = transaction;
    return failure && { ...failure, transaction };
  }
}

/** The index of the item whose addition makes `holds` true, given that it is false for no items and true for all. */
export async function bisect(length: number, holds: (count: number) => Promise<boolean>): Promise<number> {
  let low = 0;
  let high = length;
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if (await holds(middle)) high = middle;
    else low = middle;
  }
  return low;
}
