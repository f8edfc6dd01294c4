/** Reloads that no apply asked for: why each came, and whether an answer has told of it. */
import type { ReloadEnd } from "../../../machines/agent/agentReload.ts";
import type { OwnReload } from "../api.ts";
import { recoveryReason, type Model } from "../state/model.ts";

export class RecoveryReloads {
  /** The last one that HAProxy gave its verdict on. */
  last: OwnReload | undefined;
  readonly #onReload: (reload: OwnReload) => void;
  #isReported = true;
  /** Why the one under way was owed. */
  #reason: string | undefined;
  /** Why a reload is owed, as far as answers have told it. */
  #reportedReason: string | null = null;

  constructor(onReload: (reload: OwnReload) => void) {
    this.#onReload = onReload;
  }

  /** A set waits for the reload that is owed, and its answer says why. */
  markReasonReported({ pendingReload }: Model): void {
    this.#reportedReason = pendingReload;
  }

  begins(isRequested: boolean, model: Model): void {
    this.#reason = isRequested || model.pendingReload === this.#reportedReason ? undefined : recoveryReason(model);
  }

  /** `at` in milliseconds since 1970. */
  ended(end: ReloadEnd, planId: string, at: number): void {
    // Without a verdict it is owed still.
    if (this.#reason === undefined || end === "lost") return;
    this.last = { at: new Date(at).toISOString(), plan_id: planId, reason: this.#reason, ok: end === "loaded" };
    this.#reason = undefined;
    this.#isReported = false;
    this.#onReload(this.last);
  }

  /** What no answer has told yet; the answer that asks tells it. */
  takeUnreported(): OwnReload | undefined {
    const unreported = this.#isReported ? undefined : this.last;
    this.#isReported = true;
    return unreported;
  }
}
