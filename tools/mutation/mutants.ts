/** Creates the mutants of a state machine: copies in which one guard, target, action or initial state is changed. */
import { createMachine, not } from "xstate";
import type { AnyStateMachine, AnyStateNode } from "xstate";

export interface Mutant {
  /** Describes the location and the change. It is unique within one machine. */
  readonly description: string;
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

/** The location of a transition in a machine's definition: it is `parent[key][index]`. */
interface TransitionLocation {
  readonly node: AnyStateNode;
  readonly label: string;
  readonly event: string;
  readonly parent: Config;
  readonly key: string;
  readonly index: number;
}

const listOf = (value: unknown): unknown[] => {
  if (value === undefined) return [];
  return Array.isArray(value) ? value : [value];
};

/**
 * Calls `visit` for each transition in a machine's definition. It also normalizes the transitions in place to lists of
 * objects.
 */
function eachTransition(config: Config, node: AnyStateNode, visit: (location: TransitionLocation) => void): void {
  const visitKey = (parent: Config | undefined, key: string, event: string, trigger: string): void => {
    if (parent?.[key] === undefined) return;
    const list = listOf(parent[key]).map((one) => (typeof one === "string" ? { target: one } : one));
    parent[key] = list;
    list.forEach((_, index) => {
      const location = { label: `${node.id} ${trigger} #${index}` };
      visit({ ...location, event, node, parent, key, index });
    });
  };
  const on = config["on"] as Config | undefined;
  for (const event of Object.keys(on ?? {})) visitKey(on, event, event, `on ${event}`);
  const after = config["after"] as Config | undefined;
  for (const delay of Object.keys(after ?? {})) {
    visitKey(after, delay, `xstate.after.${delay}.${node.id}`, `after ${delay}`);
  }
  visitKey(config, "always", "always", "always");
  visitKey(config, "onDone", `xstate.done.state.${node.id}`, "done");
  for (const invoke of listOf(config["invoke"]) as Config[]) {
    const id = String(invoke["id"]);
    visitKey(invoke, "onDone", `xstate.done.actor.${id}`, `done(${id})`);
    visitKey(invoke, "onError", `xstate.error.actor.${id}`, `error(${id})`);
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
function targetOf(location: TransitionLocation): AnyStateNode | undefined {
  const { event: type, index: ordinal } = location;
  const list = type === "always" ? (location.node.always ?? []) : (location.node.transitions.get(type) ?? []);
  return list[ordinal]?.target?.[0];
}

const siblings = (node: AnyStateNode): AnyStateNode[] =>
  Object.values(node.parent?.states ?? {}).filter((other) => other !== node);

/**
 * Plausible wrong targets for a transition: the siblings of its target or, if it has no target, a sibling of its own
 * state.
 */
function wrongTargets(location: TransitionLocation): AnyStateNode[] {
  const target = targetOf(location);
  if (target !== undefined) {
    const candidates = siblings(target).filter(
      (other) => target.parent?.type !== "parallel" || other !== location.node,
    );
    if (candidates.length > 0) return candidates;
    return target === location.node ? [] : [location.node];
  }
  const candidates = siblings(location.node);
  return (candidates.length > 0 ? candidates : Object.values(location.node.states)).slice(0, 1);
}

const nameOf = (reference: unknown): string =>
  typeof reference === "string" ? reference : String((reference as { type?: unknown }).type);

/** Lists all mutants of a machine. */
export function mutantsOf(machine: AnyStateMachine): Mutant[] {
  const mutants: Mutant[] = [];
  const build = (config: Config): AnyStateMachine | undefined => {
    try {
      // Limit the iterations, because a mutant may loop forever through its transitions.
      const bounded = { ...config, options: { maxIterations: 100 } };
      return createMachine(bounded as never, machine.implementations as never) as AnyStateMachine;
    } catch {
      return undefined;
    }
  };
  const copyConfig = (): Config => copy(machine.config) as Config;

  eachTransition(copyConfig(), machine.root, (original) => {
    const { label } = original;
    const definition = (original.parent[original.key] as Config[])[original.index] ?? {};
    const add = (change: string, edit: (transition: Config, location: TransitionLocation) => void): void => {
      mutants.push({
        description: `${label}: ${change}`,
        make: () => {
          const config = copyConfig();
          const found: TransitionLocation[] = [];
          eachTransition(config, machine.root, (location) => {
            if (location.label === label) found.push(location);
          });
          for (const location of found) {
            edit((location.parent[location.key] as Config[])[location.index] ?? {}, location);
          }
          return build(config);
        },
      });
    };
    if (definition["guard"] !== undefined) {
      const edit = (transition: Config): void => void (transition["guard"] = not(transition["guard"] as never));
      add("guard negated", edit);
    }
    add("dropped", (_, { parent, key, index }) => {
      const rest = (parent[key] as Config[]).toSpliced(index, 1);
      // Remove the key if no transition is left. An empty list would block the event, instead of passing it to the
      // parent states.
      if (rest.length === 0) delete parent[key];
      else parent[key] = rest;
    });
    for (const state of wrongTargets(original)) {
      add(`targets ${state.id}`, (transition) => void (transition["target"] = `#${state.id}`));
    }
    if (definition["target"] !== undefined) add("target removed", (transition) => void delete transition["target"]);
    if (definition["reenter"] === true) add("does not reenter", (transition) => void delete transition["reenter"]);
    listOf(definition["actions"]).forEach((action, index) => {
      const edit = (transition: Config): void =>
        void (transition["actions"] = listOf(transition["actions"]).toSpliced(index, 1));
      add(`without action ${index} ${nameOf(action)}`, edit);
    });
  });

  const states = (config: Config, node: AnyStateNode, visit: (state: Config, at: AnyStateNode) => void): void => {
    visit(config, node);
    eachState(config, node, (state, child) => states(state, child, visit));
  };
  states(copyConfig(), machine.root, (original, node) => {
    const add = (change: string, edit: (state: Config) => void): void => {
      mutants.push({
        description: `${node.id}: ${change}`,
        make: () => {
          const config = copyConfig();
          states(config, machine.root, (state, at) => void (at.id === node.id && edit(state)));
          return build(config);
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
      add(`starts in ${child}`, (state) => void (state["initial"] = child));
    }
  });
  return mutants;
}
