/**
 * Tracks this leader's `haproxy -c` results: the newest accepted plan, the last rejection, and whether two plans in a
 * row were rejected (`isPinned`). A plan is the output of one render: haproxy.cfg, its other files and a description of
 * its backends.
 */
import type { CoordinatorEmitted, RenderGateEmitted } from "../../machines/controller/events.ts";
import type { GateUpdate } from "./status.ts";

export type PlanUpdate =
  | Extract<CoordinatorEmitted, { type: "PLAN.RENDERED" }>
  | Extract<RenderGateEmitted, { type: `PLAN.${string}` | `GATE.${string}` }>;

interface Accepted {
  /** "" until a plan is accepted. */
  readonly planId: string;
  /** RFC 3339. */
  readonly at: string;
  /** Monotonic milliseconds. */
  readonly since: number;
}

/** Maximum size of a map that `remember` fills. */
const REMEMBERED = 32;

/** Sets an entry, and evicts the oldest ones beyond the limit. */
export function remember<V>(map: Map<string, V>, key: string, value: V): void {
  map.delete(key);
  map.set(key, value);
  for (const oldest of map.keys()) {
    if (map.size <= REMEMBERED) return;
    map.delete(oldest);
  }
}

export class PlanTracker {
  readonly #now: () => number;
  readonly #wallTime: () => string;
  readonly #renderedAt = new Map<string, string>();
  #accepted: Accepted = { planId: "", at: "", since: 0 };
  #validating = "";
  #refused = "";
  #refusal: string | undefined;
  #isPinned: boolean | undefined;

  constructor(now: () => number, wallTime: () => string) {
    this.#now = now;
    this.#wallTime = wallTime;
  }

  /** Clears the validation results when this replica gains or loses leadership. */
  begin(): void {
    this.#accepted = { planId: "", at: "", since: 0 };
    this.#validating = "";
    this.#refused = "";
    this.#refusal = undefined;
    this.#isPinned = undefined;
  }

  note(event: PlanUpdate): void {
    switch (event.type) {
      case "PLAN.RENDERED":
        // The plan that was rejected last is not validated again, so do not wait for a result.
        this.#validating = event.planId === this.#refused ? "" : event.planId;
        return remember(this.#renderedAt, event.planId, this.#wallTime());
      case "PLAN.PASSED":
        this.#finishValidation(event.planId);
        this.#refusal = "";
        this.#isPinned = false;
        if (this.#accepted.planId !== event.planId)
          this.#accepted = { planId: event.planId, at: this.#wallTime(), since: this.#now() };
        return;
      case "PLAN.REFUSED":
        this.#finishValidation(event.planId);
        this.#refused = event.planId;
        this.#refusal = event.message;
        this.#isPinned ??= false;
        return;
      case "PLAN.UNPROVEN":
        return this.#finishValidation(event.planId);
      case "GATE.PINNED":
        this.#isPinned = true;
        return;
      default:
    }
  }

  #finishValidation(planId: string): void {
    if (this.#validating === planId) this.#validating = "";
  }

  get accepted(): Accepted {
    return this.#accepted;
  }

  /** Whether the newest render is waiting for its validation result. */
  get isValidating(): boolean {
    return this.#validating !== "";
  }

  get gate(): GateUpdate {
    return { refusal: this.#refusal, isPinned: this.#isPinned };
  }

  /** Returns the plan's render time in RFC 3339, if it is still remembered. */
  renderedAt(planId: string): string | undefined {
    return this.#renderedAt.get(planId);
  }
}
