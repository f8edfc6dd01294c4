/** Connects a state machine's actors to the bus. Each subscribes when it starts and unsubscribes when it stops. */
import type { AnyActorRef, AnyStateMachine } from "xstate";
import type { BusEvent, BusEventType } from "../../../machines/controller/events.ts";
import type { Bus, SubscribeOptions } from "./bus.ts";

/** Tracks the running actors by name, for snapshots, `/debug/vars` and the live page. */
export interface ActorRegistry {
  add(name: string, actor: AnyActorRef): void;
  remove(name: string, actor: AnyActorRef): void;
}

/**
 * Makes the machine's actors receive the `reads` events from the bus and publish their emitted events to it. This
 * replaces `machine.start`, so pass a copy, such as the result of `provide`.
 */
export function onBus<M extends AnyStateMachine>(
  machine: M,
  reads: readonly BusEventType[],
  bus: Bus,
  registry: ActorRegistry,
  { name = machine.id, deferred = [] }: SubscribeOptions & { readonly name?: string } = {},
): M {
  const start = machine.start.bind(machine);
  type Start = (snapshot: unknown, scope: { readonly self: AnyActorRef }) => void;
  (machine as { start: Start }).start = (snapshot, scope) => {
    const { self } = scope;
    const forward = (event: BusEvent): void => {
      self.send(event);
    };
    const unsubscribe = bus.subscribe(name, reads, forward, { deferred });
    const silence = self.on("*", (event: unknown) => {
      bus.publish(event as BusEvent, name);
    });
    registry.add(name, self);
    const end = (): void => {
      unsubscribe();
      silence.unsubscribe();
      registry.remove(name, self);
    };
    self.subscribe({ complete: end, error: end });
    (start as Start)(snapshot, scope);
  };
  return machine;
}

/**
 * Lists the machine's actors in the registry without connecting them to the bus. For children that talk only to their
 * parent.
 */
export function registered<M extends AnyStateMachine>(machine: M, registry: ActorRegistry): M {
  const start = machine.start.bind(machine);
  type Start = (snapshot: unknown, scope: { readonly self: AnyActorRef }) => void;
  (machine as { start: Start }).start = (snapshot, scope) => {
    const { self } = scope;
    registry.add(self.id, self);
    const end = (): void => {
      registry.remove(self.id, self);
    };
    self.subscribe({ complete: end, error: end });
    (start as Start)(snapshot, scope);
  };
  return machine;
}
