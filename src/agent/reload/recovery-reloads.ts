/**
 * Tracks the reloads that the agent starts itself to repair the worker's state: the reason for each, and whether a
 * response has reported it.
 */
import type { ReloadEnd } from "../../../machines/agent/agentReload.ts";
import type { OwnReload } from "../api.ts";
import { recoveryReason, type Model } from "../state/model.ts";

export class RecoveryReloads {
  /** The last recovery reload that HAProxy accepted or rejected. */
  last: OwnReload | undefined;
  readonly #onReload: (reload: OwnReload) => void;
  #isReported = true;
  /** The reason for the recovery reload in progress. */
  #reason: string | undefined;
  /** The pending reload's reason, if a response has already reported it. */
  #reportedReason: string | null = null;

  constructor(onReload: (reload: OwnReload) => void) {
    this.#onReload = onReload;
  }

  /** Call when a `scheduled` response reports the reason for the pending reload. */
  markReasonReported({ pendingReload }: Model): void {
    this.#reportedReason = pendingReload;
  }

  begins(isRequested: boolean, model: Model): void {
    this.#reason = isRequested || model.pendingReload === this.#reportedReason ? undefined : recoveryReason(model);
  }

  /** `at` in milliseconds since 1970. */
  ended(end: ReloadEnd, planId: string, at: number): void {
    // If HAProxy reported no result, the reload is still pending.
    if (this.#reason === undefined || end === "lost") return;
    this.last = { at: new Date(at).toISOString(), plan_id: planId, reason: this.#reason, ok: end === "loaded" };
    this.#reason = undefined;
    this.#isReported = false;
    this.#onReload(this.last);
  }

  /** Returns the last reload if no response has reported it, and marks it as reported. */
  takeUnreported(): OwnReload | undefined {
    const unreported = this.#isReported ? undefined : this.last;
    this.#isReported = true;
    return unreported;
  }
}
