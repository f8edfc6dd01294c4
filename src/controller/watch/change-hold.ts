/** Runs the `changeHold` machine. See docs/adr/0096-hold-changes-in-order.md. */
import { type Actor, createActor, waitFor } from "xstate";
import { type ChangeHoldEvent, changeHoldMachine } from "../../../machines/controller/changeHold.ts";
import type { Clock } from "../../adapters/kube/index.ts";
import { type ActorRegistry, registered } from "../actors/component.ts";

export class ChangeHold {
  readonly #actor: Actor<typeof changeHoldMachine>;

  constructor(clock: Clock, registry: ActorRegistry) {
    const machine = registered(changeHoldMachine.provide({}), registry);
    this.#actor = createActor(machine, { id: machine.id, clock }).start();
  }

  get isHolding(): boolean {
    const state = this.#actor.getSnapshot();
    return state.status === "active" && state.matches({ enabled: "holding" });
  }

  /** Holds the running render, if it may be held. All holds of one render share one time limit. */
  begin(): void {
    this.#send("RENDER.HELD");
  }

  end(): void {
    this.#send("RENDER.ENDED");
  }

  /** Resolves with `answers`, or earlier if the hold ends. */
  async until(answers: Promise<unknown>, signal: AbortSignal): Promise<void> {
    const finished = new AbortController();
    const options = { signal: AbortSignal.any([signal, finished.signal]) };
    try {
      await Promise.race([answers, waitFor(this.#actor, () => !this.isHolding, options)]);
    } finally {
      finished.abort();
    }
  }

  noteFailingRead(): void {
    this.#send("READ.FAILING");
  }

  noteEditsServed(): void {
    this.#send("EDITS.SERVED");
  }

  stop(): void {
    this.#actor.stop();
  }

  /** At shutdown, reads and renders can end after the actor. */
  #send(type: ChangeHoldEvent["type"]): void {
    if (this.#actor.getSnapshot().status === "active") this.#actor.send({ type });
  }
}
