/** Answers the templates' questions about unconfirmed changes, for the renders of one snapshot. */
import { findChange, type KubeObject } from "../../stores/index.ts";
import type { ChangeQuery, ChangeState, ChangeTracker, StoreSnapshot } from "../../stores/types.ts";

export class Tracker implements ChangeTracker {
  readonly served: StoreSnapshot;
  readonly confirm: ChangeTracker["confirm"];
  hasWaited = false;
  readonly #currentState: ChangeTracker["stateOf"];
  readonly #answers = new Map<string, { readonly object: KubeObject | undefined; readonly state: ChangeState }>();
  #isCommitted = false;

  constructor(served: StoreSnapshot, currentState: ChangeTracker["stateOf"], confirm: ChangeTracker["confirm"]) {
    this.served = served;
    this.#currentState = currentState;
    this.confirm = confirm;
  }

  /** Freezes the answers. The fast lane renders a committed snapshot again, and needs the same routes from it. */
  commit(): void {
    this.#isCommitted = true;
  }

  stateOf(query: ChangeQuery, snapshot: StoreSnapshot): ChangeState | undefined {
    const key = JSON.stringify(query);
    const object = findChange(snapshot, query)?.current;
    const known = this.#answers.get(key);
    if (this.#isCommitted && known !== undefined && known.object === object) return known.state;
    const state = this.#currentState(query, snapshot);
    if (state !== undefined && !this.#isCommitted) this.#answers.set(key, { object, state });
    this.hasWaited ||= state === "pending" || state === "failed";
    return state;
  }
}
