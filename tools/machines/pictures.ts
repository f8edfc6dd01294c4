/**
 * Splits a statechart into pictures that fit a page: an overview, and one picture for each large region or compound
 * state.
 */
import type { StateModel, TransitionModel } from "./model.ts";

/** A state with at most this many leaf states is drawn in one picture. */
const MAX_LEAVES = 5;

const flatten = (node: StateModel): readonly StateModel[] => [node, ...node.states.flatMap(flatten)];
const countLeaves = (node: StateModel): number => flatten(node).filter(({ states }) => states.length === 0).length;
const contains = (node: StateModel, id: string): boolean => id === node.id || id.startsWith(`${node.id}.`);
const withoutMachineId = (id: string): string => id.slice(id.indexOf(".") + 1);
const EMPTY = { type: "atomic", entry: [], exit: [], invoke: [], transitions: [], states: [] } as const;

/** Merges transitions that differ only in their event. */
function mergeEvents(transitions: readonly TransitionModel[]): TransitionModel[] {
  const merged = new Map<unknown, TransitionModel>();
  for (const transition of transitions) {
    const { event, priority, guard, actions, target, targetLabel, edgeIds = [] } = transition;
    // If an event has several transitions, their order matters, so they are not merged.
    const key = priority === undefined ? JSON.stringify([guard, actions, target, targetLabel]) : transition;
    const first = merged.get(key);
    merged.set(
      key,
      first === undefined
        ? transition
        : { ...first, event: `${first.event}, ${event}`, edgeIds: [...(first.edgeIds ?? []), ...edgeIds] },
    );
  }
  return [...merged.values()];
}

/** Returns the picture of `root`, followed by those of the states that it shows collapsed. */
export function splitIntoPictures(root: StateModel): StateModel[] {
  const minLeaves = root.type === "parallel" ? 2 : 3;
  const collapsed =
    countLeaves(root) > MAX_LEAVES ? root.states.filter((child) => countLeaves(child) >= minLeaves) : [];
  const references = new Map<string, StateModel>();

  /** Points a transition at a box of this picture: its target, the collapsed state around it, or a reference to it. */
  const retarget = (transition: TransitionModel): TransitionModel => {
    const { target } = transition;
    if (target === undefined) return transition;
    if (target === root.id || !contains(root, target)) {
      const id = `${root.id}.@${target}`;
      references.set(id, { ...EMPTY, id, key: `→ ${withoutMachineId(target)}`, isReference: true });
      return { ...transition, target: id };
    }
    const box = collapsed.find((child) => contains(child, target));
    if (box === undefined || box.id === target) return transition;
    return { ...transition, target: box.id, targetLabel: target.slice(box.id.length + 1) };
  };

  const edgesOf = (node: StateModel): TransitionModel[] =>
    node.transitions.map((transition, index) => ({ ...transition, edgeIds: [`${node.id}#${index}`] }));

  const expand = (node: StateModel): StateModel => ({
    ...node,
    transitions: mergeEvents(edgesOf(node).map(retarget)),
    states: node.states.map(expand),
  });

  /** Keeps the transitions that leave the state. Those of its descendants become one arrow for each target. */
  const collapse = (node: StateModel): StateModel => {
    const leaves = ({ target }: TransitionModel): boolean =>
      target !== undefined && (target === node.id || !contains(node, target));
    const inner = node.states
      .flatMap(flatten)
      .flatMap((state) =>
        state.transitions
          .filter(({ target = node.id }) => !contains(node, target) && contains(root, target))
          .map((transition) => ({ source: state.key, target: retarget(transition).target })),
      );
    const summaries = [...Map.groupBy(inner, ({ target }) => target)].map(([target, group]) => ({
      event: `from ${[...new Set(group.map(({ source }) => source))].join(", ")}`,
      guard: undefined,
      actions: [],
      target,
    }));
    const transitions = [...mergeEvents(edgesOf(node).filter(leaves).map(retarget)), ...summaries];
    return { ...EMPTY, id: node.id, key: `${node.key} (own picture)`, type: node.type, transitions };
  };

  const states = root.states.map((child) => (collapsed.includes(child) ? collapse(child) : expand(child)));
  // The outermost box cannot start an arrow, so its transitions are listed as text.
  const transitions = root.transitions.map(({ target, ...transition }) => ({
    ...transition,
    target: undefined,
    ...(target !== undefined && { targetLabel: withoutMachineId(target) }),
  }));
  const picture = {
    ...root,
    key: root.id,
    transitions: mergeEvents(transitions),
    states: [...states, ...references.values()],
  };
  return [picture, ...collapsed.flatMap(splitIntoPictures)];
}
