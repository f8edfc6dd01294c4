/** What a controller feature contributes, and how its components are run. Features are listed in `../features.ts`. */
import { createActor, fromCallback } from "xstate";
import type { AnyActorLogic, AnyStateMachine, CallbackActorLogic, EventObject, InputFrom } from "xstate";
import { supervisorMachine } from "../../../machines/controller/supervisor.ts";
import type { Clock } from "../../adapters/kube/index.ts";

/** `process` components run on every replica, `term` components only while the replica is the leader. */
export type Lifetime = "process" | "term";

export interface Component {
  readonly name: string;
  readonly lifetime: Lifetime;
  readonly logic: AnyActorLogic;
  readonly input: () => object | undefined;
}

export interface Feature {
  readonly components?: readonly Component[];
  /** Served at `/debug/vars/NAME`. */
  readonly variables?: Readonly<Record<string, () => unknown>>;
  /** Problems that make `/healthz` fail, by name. */
  readonly health?: () => Readonly<Record<string, string>>;
  /** Called at shutdown, after the components have stopped. */
  readonly close?: () => Promise<void> | void;
}

/** Declares a component with a type-checked input. Pass the machine through `onBus` first. */
export function component<M extends AnyStateMachine>(
  lifetime: Lifetime,
  machine: M,
  input: () => InputFrom<M>,
): Component {
  return { name: machine.id, lifetime, logic: machine, input };
}

/** An actor that runs each component under its own supervisor. */
export function supervise(
  components: readonly Component[],
  clock: Clock,
  onFailure: (component: string, message: string) => void,
): CallbackActorLogic<EventObject> {
  return fromCallback(() => {
    const supervisors = components.map(({ name, logic, input }) =>
      createActor(
        supervisorMachine.provide({
          actors: { component: logic },
          actions: { reportFailure: (_, { message }) => onFailure(name, message) },
        }),
        { id: `supervisor:${name}`, clock, input: { input } },
      ).start(),
    );
    return () => {
      for (const supervisor of supervisors) supervisor.stop();
    };
  });
}
