/** Runs the `changeHold` machine. See docs/adr/0060-stale-is-not-absent.md. */
import { type Actor, createActor, fromPromise, waitFor } from "xstate";
import { type ChangeHoldEvent, changeHoldMachine, type PassResult } from "../../../machines/controller/changeHold.ts";
import type { Clock } from "../../adapters/kube/index.ts";
import { type ActorRegistry, registered } from "../actors/component.ts";

export interface AwaitedRead {
  /** Resolves when it has succeeded or failed. */
  readonly answered: Promise<void>;
  readonly confirmed: Promise<void>;
}

export interface Pass extends PassResult {
  readonly reads: readonly AwaitedRead[];
  readonly awaitConnection: (signal: AbortSignal) => Promise<unknown>;
}

/** After `repeat`, the hold may go on for the edits of a newer snapshot. After `repeatOnce` it cannot. */
export type HoldDecision = "release" | "repeat" | "repeatOnce";

export class ChangeHold {
  readonly #actor: Actor<typeof changeHoldMachine>;
  /** It stays out of the events, which the live page shows. */
  #pass: Pass | undefined;

  constructor(clock: Clock, registry: ActorRegistry) {
    const machine = changeHoldMachine.provide({
      actors: {
        awaitAnswers: fromPromise<unknown>(() => Promise.all(this.#pass!.reads.map(({ answered }) => answered))),
        awaitConfirmations: fromPromise<unknown>(() =>
          Promise.all(this.#pass!.reads.map(({ confirmed }) => confirmed)),
        ),
        awaitConnection: fromPromise(({ signal }) => this.#pass!.awaitConnection(signal)),
      },
    });
    this.#actor = createActor(registered(machine, registry), { id: machine.id, clock }).start();
  }

  async decide(pass: Pass, signal: AbortSignal): Promise<HoldDecision> {
    const { needsNewRead, hasFailingRead, isCutOff } = pass;
    this.#pass = pass;
    this.#send({ type: "PASS.ENDED", needsNewRead, hasFailingRead, isCutOff });
    if (!this.#actor.getSnapshot().hasTag("holdsResult")) return "release";
    const state = await waitFor(this.#actor, (each) => !each.hasTag("holdsResult"), { signal });
    return state.matches({ enabled: "holding" }) ? "repeat" : "repeatOnce";
  }

  noteRenderEnded(): void {
    this.#pass = undefined;
    this.#send({ type: "RENDER.ENDED" });
  }

  noteEditsServed(): void {
    this.#send({ type: "EDITS.SERVED" });
  }

  stop(): void {
    this.#actor.stop();
  }

  /** At shutdown, reads and renders can end after the actor. */
  #send(event: ChangeHoldEvent): void {
    if (this.#actor.getSnapshot().status === "active") this.#actor.send(event);
  }
}
