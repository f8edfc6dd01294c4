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
 * Lists each actor of the machine in the registry while it runs. `connect` is called at its start, and returns the
 * function to call at its end. This replaces `machine.start`, so pass a copy, such as the result of `provide`.
 */
export function registered<M extends AnyStateMachine>(
  machine: M,
  registry: ActorRegistry,
  { name, connect }: { readonly name?: string; readonly connect?: (actor: AnyActorRef) => () => void } = {},
): M {
  const start = machine.start.bind(machine);
  type Start = (snapshot: unknown, scope: { readonly self: AnyActorRef }) => void;
  (machine as { start: Start }).start = (snapshot, scope) => {
    const { self } = scope;
    const disconnect = connect?.(self);
    registry.add(name ?? self.id, self);
    const end = (): void => {
      disconnect?.();
      registry.remove(name ?? self.id, self);
    };
    self.subscribe({ complete: end, error: end });
    (start as Start)(snapshot, scope);
  };
  return machine;
}

/** Like `registered`. The actors also receive the `reads` events from the bus, and publish their emitted events to it. */
export function onBus<M extends AnyStateMachine>(
  machine: M,
  reads: readonly BusEventType[],
  bus: Bus,
  registry: ActorRegistry,
  { name = machine.id, deferred = [] }: SubscribeOptions & { readonly name?: string } = {},
): M {
  const connect = (actor: AnyActorRef): (() => void) => {
    const unsubscribe = bus.subscribe(name, reads, (event) => actor.send(event), { deferred });
    const emitted = actor.on("*", (event: unknown) => bus.publish(event as BusEvent, name));
    return () => {
      unsubscribe();
      emitted.unsubscribe();
    };
  };
  return registered(machine, registry, { name, connect });
}
