/**
 * Summarizes XState's inspection events for the live page: each actor's current states, and the states, transitions and
 * events since the last update. Many states last less than a millisecond and would otherwise never be seen.
 *
 * It keeps only ids and event types, never context or payloads. Inspection starts only when `open` is called. The live
 * page is the controller's web view at `/live`.
 */
import type { AnyActorRef, AnyMachineSnapshot, AnyTransitionDefinition, InspectionEvent } from "xstate";

/** Lists the running actors. The controller's actor registry implements this. */
export interface ActorSource {
  list(): Iterable<readonly [name: string, actor: AnyActorRef]>;
}

export interface ActorView {
  readonly name: string;
  readonly machine: string;
  /** The parent actor's name; "" if there is no known parent. */
  readonly parent: string;
  /** Ids of the active states, in definition order with the root first. */
  readonly states: readonly string[];
  /** Ids of the other states that were active since the last update. */
  readonly passed: readonly string[];
  /** The transitions taken since the last update, by their `data-edge` id in the SVG diagram. */
  readonly edges: readonly string[];
  /** The number of transitions since inspection started. */
  readonly steps: number;
  /** The types of the most recent events, newest first. */
  readonly heard: readonly string[];
}

interface ObservedState {
  readonly name: string;
  passed: Set<string>;
  edges: Set<string>;
  steps: number;
  heard: string[];
}

const MAX_RECENT_EVENTS = 12;
/** Maximum number of states, and of transitions, that one update reports for an actor. */
const MARKS = 64;

type System = AnyActorRef["system"];
type Machine = { readonly id: string; readonly root: AnyStateNodeLike };
interface AnyStateNodeLike {
  readonly id: string;
  readonly transitions: ReadonlyMap<string, readonly AnyTransitionDefinition[]>;
  readonly always?: readonly AnyTransitionDefinition[];
  readonly states: Readonly<Record<string, AnyStateNodeLike>>;
}

const machineOf = (actor: AnyActorRef): Machine | undefined => {
  const { logic } = actor as unknown as { readonly logic?: Partial<Machine> };
  return logic?.root === undefined ? undefined : (logic as Machine);
};

const statesOf = (actor: AnyActorRef): readonly string[] =>
  ((actor.getSnapshot() as AnyMachineSnapshot)._nodes ?? [])
    .toSorted((a, b) => a.order - b.order)
    .map((node) => node.id);

/**
 * Maps each transition to its id in the SVG diagram: `STATE#N`, where N counts the state's transitions and their
 * targets.
 */
function edgesOf({ root }: Machine): ReadonlyMap<AnyTransitionDefinition, string> {
  const edges = new Map<AnyTransitionDefinition, string>();
  const visit = (node: AnyStateNodeLike): void => {
    let index = 0;
    for (const transition of [...node.transitions.values(), node.always ?? []].flat()) {
      edges.set(transition, `${node.id}#${index}`);
      index += Math.max(1, transition.target?.length ?? 0);
    }
    Object.values(node.states).forEach(visit);
  };
  visit(root);
  return edges;
}

export class ActorStates {
  readonly #source: ActorSource;
  readonly #systems = new Map<System, { unsubscribe(): void }>();
  readonly #observed = new Map<AnyActorRef, ObservedState>();
  readonly #changed = new Set<AnyActorRef>();
  readonly #edges = new WeakMap<Machine, ReadonlyMap<AnyTransitionDefinition, string>>();
  #listener: ((event: InspectionEvent) => void) | undefined;

  /** The number of inspection events whose handling threw an error. */
  failures = 0;

  constructor(source: ActorSource) {
    this.#source = source;
  }

  /** Starts inspecting. `listener` also receives every inspection event. */
  open(listener?: (event: InspectionEvent) => void): void {
    this.#listener = listener;
    this.#syncActors();
  }

  /** Stops inspecting and clears all state. */
  close(): void {
    for (const subscription of this.#systems.values()) subscription.unsubscribe();
    this.#systems.clear();
    this.#observed.clear();
    this.#changed.clear();
    this.#listener = undefined;
  }

  /** Returns all running actors, sorted by name. */
  all(): readonly ActorView[] {
    this.#syncActors();
    return [...this.#observed.keys()].map((actor) => this.#view(actor)).sort(byName);
  }

  actors(): readonly AnyActorRef[] {
    return [...this.#observed.keys()];
  }

  /** Returns the actors that started or changed since the last call, and the names of those that stopped. */
  takeChanges(): { readonly changed: readonly ActorView[]; readonly gone: readonly string[] } {
    const gone = this.#syncActors();
    const changed = [...this.#changed].map((actor) => this.#view(actor)).sort(byName);
    this.#changed.clear();
    for (const observed of this.#observed.values()) {
      if (observed.passed.size > 0) observed.passed = new Set();
      if (observed.edges.size > 0) observed.edges = new Set();
    }
    return { changed, gone };
  }

  /** Starts tracking new actors, and returns the names of those that stopped. */
  #syncActors(): readonly string[] {
    const running = new Map<AnyActorRef, string>();
    for (const [name, actor] of this.#source.list()) running.set(actor, name);
    const gone: string[] = [];
    for (const [actor, { name }] of this.#observed) {
      if (running.has(actor)) continue;
      this.#observed.delete(actor);
      this.#changed.delete(actor);
      gone.push(name);
    }
    const systems = new Set<System>();
    for (const [actor, name] of running) {
      systems.add(actor.system);
      if (!this.#systems.has(actor.system)) {
        this.#systems.set(actor.system, actor.system.inspect({ next: (event) => this.#onInspectionEvent(event) }));
      }
      if (this.#observed.has(actor)) continue;
      this.#observed.set(actor, { name, passed: new Set(), edges: new Set(), steps: 0, heard: [] });
      this.#changed.add(actor);
      // The actor may have started before its system was inspected.
      this.#onInspectionEvent({ type: "@xstate.actor", actorRef: actor, rootId: actor.sessionId });
    }
    for (const [system, subscription] of this.#systems) {
      if (systems.has(system)) continue;
      subscription.unsubscribe();
      this.#systems.delete(system);
    }
    // An actor that was replaced by one of the same name stays on the page.
    const names = new Set(running.values());
    return gone.filter((name) => !names.has(name));
  }

  /**
   * Catches errors, because XState would otherwise stop the inspected actor. A display bug must not affect the
   * controller.
   */
  #onInspectionEvent(event: InspectionEvent): void {
    try {
      this.#inspect(event);
    } catch {
      this.failures += 1;
    }
  }

  #inspect(event: InspectionEvent): void {
    const actor = event.actorRef as AnyActorRef;
    const observed = this.#observed.get(actor);
    if (observed !== undefined) {
      if (event.type === "@xstate.event") {
        observed.heard.unshift(event.event.type);
        if (observed.heard.length > MAX_RECENT_EVENTS) observed.heard.length = MAX_RECENT_EVENTS;
        this.#changed.add(actor);
      } else if (event.type === "@xstate.microstep") {
        observed.steps += event._transitions.length;
        const names = this.#edgesOf(actor);
        for (const transition of event._transitions) {
          const edge = names?.get(transition);
          if (edge !== undefined && observed.edges.size < MARKS) observed.edges.add(edge);
        }
        this.#pass(observed, event.snapshot as AnyMachineSnapshot);
        this.#changed.add(actor);
      }
    }
    this.#listener?.(event);
  }

  #pass(observed: ObservedState, snapshot: AnyMachineSnapshot): void {
    for (const { id } of snapshot._nodes ?? []) if (observed.passed.size < MARKS) observed.passed.add(id);
  }

  #edgesOf(actor: AnyActorRef): ReadonlyMap<AnyTransitionDefinition, string> | undefined {
    const machine = machineOf(actor);
    if (machine === undefined) return undefined;
    const known = this.#edges.get(machine);
    if (known !== undefined) return known;
    const edges = edgesOf(machine);
    this.#edges.set(machine, edges);
    return edges;
  }

  #view(actor: AnyActorRef): ActorView {
    const observed = this.#observed.get(actor) as ObservedState;
    const states = statesOf(actor);
    const parent = (actor as { readonly _parent?: AnyActorRef })._parent;
    return {
      name: observed.name,
      machine: machineOf(actor)?.id ?? "",
      parent: (parent === undefined ? undefined : this.#observed.get(parent)?.name) ?? "",
      states,
      passed: [...observed.passed].filter((id) => !states.includes(id)),
      edges: [...observed.edges],
      steps: observed.steps,
      heard: [...observed.heard],
    };
  }
}

const byName = (a: ActorView, b: ActorView): number => {
  if (a.name < b.name) return -1;
  return a.name > b.name ? 1 : 0;
};
