/**
 * Handles the requests that HAProxy's start command sends to a running agent: write all accepted changes to disk, or
 * restore the last known good files.
 */
import { AgentTreeError } from "../../common/errors.ts";
import type { StateStore } from "../state/state-store.ts";
import { checkpointForStart, returnToLastGood } from "./prepare-files.ts";

interface PrepareRequest {
  readonly fallBack: boolean;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class PrepareHandler {
  readonly #store: StateStore;
  readonly #requests = new Map<number, PrepareRequest>();
  #last = 0;

  constructor(store: StateStore) {
    this.#store = store;
  }

  /** The promise settles when the files are ready for HAProxy to read. */
  open(fallBack: boolean): { id: number; done: Promise<void> } {
    // IDs are negative, because the state machine also receives the positive IDs of the controller's requests.
    this.#last -= 1;
    const id = this.#last;
    const done = new Promise<void>((resolve, reject) => this.#requests.set(id, { fallBack, resolve, reject }));
    return { id, done };
  }

  async serve(id: number): Promise<void> {
    const request = this.#requests.get(id);
    if (request === undefined) return;
    this.#store.settle();
    if (request.fallBack) await returnToLastGood(this.#store);
    else await checkpointForStart(this.#store);
    this.#requests.delete(id);
    request.resolve();
  }

  fail(id: number, error: unknown): void {
    const request = this.#requests.get(id);
    this.#requests.delete(id);
    request?.reject(error instanceof Error ? error : new AgentTreeError(String(error)));
  }
}
