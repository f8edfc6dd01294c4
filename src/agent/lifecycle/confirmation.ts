/**
 * Tells whether HAProxy runs files that a leader has sent or confirmed. Before that, it can only run the bootstrap
 * configuration or a preloaded one that may still fail its check, so the pod must not become ready.
 */
import { NO_TOKEN } from "../api.ts";
import type { StateStore } from "../state/state-store.ts";

export class Confirmation {
  readonly #store: StateStore;
  /** Undefined until the first update. */
  #isConfirmed: boolean | undefined;

  constructor(store: StateStore) {
    this.#store = store;
  }

  /** Call this once the state is recovered, and after each reload. The result never returns to false. */
  update(): boolean {
    const { token, pendingReload } = this.#store.model;
    // An agent that restarts while a reload is pending must not take a serving pod out of use.
    const runsLeadersFiles = pendingReload === null || this.#isConfirmed === undefined;
    this.#isConfirmed ||= token.leader_epoch > NO_TOKEN.leader_epoch && runsLeadersFiles;
    return this.#isConfirmed;
  }
}
