/**
 * The running actors by name, for tests, `/debug/vars/state` and the live page. Two actors can share a name, such as
 * the watches of the active configuration and of one being tested. The newer one is then listed until it stops.
 */
import type { AnyActorRef } from "xstate";
import { coordinatorMachine } from "../../../machines/controller/leader/coordinator.ts";
import type { ActorRegistry } from "./component.ts";

export class RunningActors implements ActorRegistry {
  readonly #actors = new Map<string, AnyActorRef>();
  /** Older actors of the same name, the oldest first. */
  readonly #hidden = new Map<string, AnyActorRef[]>();
  readonly #onAdded: (name: string) => void;

  constructor(onAdded: (name: string) => void) {
    this.#onAdded = onAdded;
  }

  add(name: string, actor: AnyActorRef): void {
    const older = this.#actors.get(name);
    if (older !== undefined && older !== actor) this.#hidden.set(name, [...(this.#hidden.get(name) ?? []), older]);
    this.#actors.set(name, actor);
    this.#onAdded(name);
  }

  remove(name: string, actor: AnyActorRef): void {
    const hidden = (this.#hidden.get(name) ?? []).filter((other) => other !== actor);
    if (this.#actors.get(name) === actor) {
      const former = hidden.pop();
      if (former === undefined) this.#actors.delete(name);
      else this.#actors.set(name, former);
    }
    if (hidden.length === 0) this.#hidden.delete(name);
    else this.#hidden.set(name, hidden);
  }

  list(): Iterable<readonly [name: string, actor: AnyActorRef]> {
    return this.#actors;
  }

  /** Whether this replica runs the components of a leadership term. */
  isLeader(): boolean {
    return this.#actors.has(coordinatorMachine.id);
  }

  /** Returns the context of a running state machine. */
  context(name: string): unknown {
    return (this.#actors.get(name)?.getSnapshot() as { context?: unknown } | undefined)?.context;
  }

  /** State values by name, in the order of the names. */
  states(): Record<string, unknown> {
    return Object.fromEntries(
      [...this.#actors]
        .map(([name, actor]): [string, unknown] => [name, (actor.getSnapshot() as { value?: unknown }).value])
        .sort(([a], [b]) => (a < b ? -1 : 1)),
    );
  }
}
