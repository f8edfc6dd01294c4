/** Creates the mutants of a state machine: copies in which one guard, target, action or initial state is changed. */
import { createMachine, not } from "xstate";
import type { AnyStateMachine, AnyStateNode } from "xstate";

export interface Mutant {
  /** Describes the location and the change. It is unique within one machine. */
  readonly what: string;
  /** Builds the mutant. Returns undefined if XState rejects the changed definition. */
  readonly make: () => AnyStateMachine | undefined;
}

type Config = Record<string, unknown>;
const isConfig = (value: unknown): value is Config =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** Deep-copies arrays and plain objects. Functions are shared with the original. */
const copy = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(copy);
  if (isConfig(value) && Object.getPrototypeOf(value) === Object.prototype) {
    return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, copy(part)]));
  }
  return value;
};

/** The location of a transition in a machine's definition: it is `holder[key][index]`. */
interface Place {
  readonly node: AnyStateNode;
  readonly where: string;
  readonly event: string;
  readonly holder: Config;
  readonly key: string;
  readonly index: number;
}

const listOf = (given: unknown): unknown[] => (given === undefined ? [] : Array.isArray(given) ? given : [given]);

/**
 * Calls `visit` for each transition in a machine's definition. It also normalizes the transitions in place to lists of
 * objects.
 */
function eachTransition(config: Config, node: AnyStateNode, visit: (place: Place) => void): void {
  const under = (holder: Config | undefined, key: string, event: string, label: string): void => {
    if (holder?.[key] === undefined) return;
    const list = listOf(holder[key]).map((one) => (typeof one === "string" ? { target: one } : one));
    holder[key] = list;
    list.forEach((_, index) => {
      const place = { where: `${node.id} ${label} #${index}` };
      visit({ ...place, event, node, holder, key, index });
    });
  };
  const on = config["on"] as Config | undefined;
  for (const event of Object.keys(on ?? {})) under(on, event, event, `on ${event}`);
  const after = config["after"] as Config | undefined;
  for (const delay of Object.keys(after ?? {}))
    under(after, delay, `xstate.after.${delay}.${node.id}`, `after ${delay}`);
  under(config, "always", "always", "always");
  under(config, "onDone", `xstate.done.state.${node.id}`, "done");
  for (const invoke of listOf(config["invoke"]) as Config[]) {
    const id = String(invoke["id"]);
    under(invoke, "onDone", `xstate.done.actor.${id}`, `done(${id})`);
    under(invoke, "onError", `xstate.error.actor.${id}`, `error(${id})`);
  }
  eachState(config, node, (state, child) => eachTransition(state, child, visit));
}

function eachState(config: Config, node: AnyStateNode, visit: (state: Config, child: AnyStateNode) => void): void {
  for (const [key, state] of Object.entries((config["states"] ?? {}) as Config)) {
    const child = node.states[key];
    if (isConfig(state) && child !== undefined) visit(state, child);
  }
}

/** The state that a transition's `target` means, as XState looks it up. */
function targetOf(place: Place): AnyStateNode | undefined {
  const { event: type, index: ordinal } = place;
  const list = type === "always" ? (place.node.always ?? []) : (place.node.transitions.get(type) ?? []);
  return list[ordinal]?.target?.[0];
}

const siblings = (node: AnyStateNode): AnyStateNode[] =>
  Object.values(node.parent?.states ?? {}).filter((other) => other !== node);

/**
 * Plausible wrong targets for a transition: the siblings of its target or, if it has no target, a sibling of its own
 * state.
 */
function wrongTargets(place: Place): AnyStateNode[] {
  const target = targetOf(place);
  if (target !== undefined) {
    const beside = siblings(target).filter((other) => target.parent?.type !== "parallel" || other !== place.node);
    return beside.length > 0 ? beside : target === place.node ? [] : [place.node];
  }
  const beside = siblings(place.node);
  return (beside.length > 0 ? beside : Object.values(place.node.states)).slice(0, 1);
}

const nameOf = (reference: unknown): string =>
  typeof reference === "string" ? reference : String((reference as { type?: unknown }).type);

/** Lists all mutants of a machine. */
export function mutantsOf(machine: AnyStateMachine): Mutant[] {
  const mutants: Mutant[] = [];
  const made = (config: Config): AnyStateMachine | undefined => {
    try {
      // Limit the iterations, because a mutant may loop forever through its transitions.
      const bounded = { ...config, options: { maxIterations: 100 } };
      return createMachine(bounded as never, machine.implementations as never) as AnyStateMachine;
    } catch {
      return undefined;
    }
  };
  const fresh = (): Config => copy(machine.config) as Config;

  eachTransition(fresh(), machine.root, (original) => {
    const { where } = original;
    const given = (original.holder[original.key] as Config[])[original.index] ?? {};
    const add = (change: string, edit: (transition: Config, place: Place) => void): void => {
      mutants.push({
        what: `${where}: ${change}`,
        make: () => {
          const config = fresh();
          const found: Place[] = [];
          eachTransition(config, machine.root, (place) => {
            if (place.where === where) found.push(place);
          });
          for (const place of found) edit((place.holder[place.key] as Config[])[place.index] ?? {}, place);
          return made(config);
        },
      });
    };
    if (given["guard"] !== undefined) {
      const edit = (transition: Config): void => void (transition["guard"] = not(transition["guard"] as never));
      add("guard turned round", edit);
    }
    add("dropped", (_, { holder, key, index }) => {
      const rest = (holder[key] as Config[]).toSpliced(index, 1);
      // Remove the key if no transition is left. An empty list would block the event, instead of passing it to the
      // parent states.
      if (rest.length === 0) delete holder[key];
      else holder[key] = rest;
    });
    for (const state of wrongTargets(original)) {
      add(`leads to ${state.id}`, (transition) => void (transition["target"] = `#${state.id}`));
    }
    if (given["target"] !== undefined) add("leads nowhere", (transition) => void delete transition["target"]);
    if (given["reenter"] === true) add("does not reenter", (transition) => void delete transition["reenter"]);
    listOf(given["actions"]).forEach((action, index) => {
      const edit = (transition: Config): void =>
        void (transition["actions"] = listOf(transition["actions"]).toSpliced(index, 1));
      add(`without action ${index} ${nameOf(action)}`, edit);
    });
  });

  const states = (config: Config, node: AnyStateNode, visit: (state: Config, at: AnyStateNode) => void): void => {
    visit(config, node);
    eachState(config, node, (state, child) => states(state, child, visit));
  };
  states(fresh(), machine.root, (original, node) => {
    const add = (change: string, edit: (state: Config) => void): void => {
      mutants.push({
        what: `${node.id}: ${change}`,
        make: () => {
          const config = fresh();
          states(config, machine.root, (state, at) => void (at.id === node.id && edit(state)));
          return made(config);
        },
      });
    };
    for (const key of ["entry", "exit"]) {
      listOf(original[key]).forEach((action, index) => {
        add(`${key} without action ${index} ${nameOf(action)}`, (state) => {
          state[key] = listOf(state[key]).toSpliced(index, 1);
        });
      });
    }
    if (typeof original["initial"] !== "string") return;
    for (const child of Object.keys(node.states).filter((key) => key !== original["initial"])) {
      add(`begins in ${child}`, (state) => void (state["initial"] = child));
    }
  });
  return mutants;
}
