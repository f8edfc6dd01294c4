/** Converts an XState machine to plain data, and words the labels of its diagram. */
import type { AnyStateMachine, AnyStateNode } from "xstate";

export interface TransitionModel {
  readonly event: string;
  /** The position, from 1, among several transitions of one event. The first whose guard holds is taken. */
  readonly priority?: number;
  readonly guard: string | undefined;
  readonly actions: readonly string[];
  /** The id of the target state; undefined for a transition without a target. */
  readonly target: string | undefined;
  /** Names the real target when the picture has no arrow that ends at it. */
  readonly targetLabel?: string;
  /** The ids by which the controller's debug web page highlights this arrow, one for each merged transition. */
  readonly edgeIds?: readonly string[];
}

export interface StateModel {
  readonly id: string;
  readonly key: string;
  readonly type: AnyStateNode["type"];
  /** Id of the initial child. */
  readonly initial?: string;
  /** A placeholder for a state of another picture. */
  readonly isReference?: boolean;
  readonly entry: readonly string[];
  readonly exit: readonly string[];
  readonly invoke: readonly string[];
  readonly transitions: readonly TransitionModel[];
  readonly states: readonly StateModel[];
}

interface ActionReference {
  readonly type?: string;
  readonly params?: unknown;
  readonly event?: { readonly type?: string };
  readonly delay?: unknown;
}

const nameOf = (reference: unknown): string => {
  if (typeof reference === "string") return reference;
  const { type, params, event, delay } = reference as ActionReference;
  if (type === undefined) return "inline";
  if (type === "xstate.raise" && delay === undefined && event?.type !== undefined) return `raise(${event.type})`;
  return typeof params === "object" && params !== null ? `${type}(${Object.values(params).join(", ")})` : type;
};

/** `after` compiles to a raise on entry and a cancel on exit; the timer is already an edge. */
const isExplicit = (action: string): boolean => action !== "xstate.raise" && action !== "xstate.cancel";

const formatEvent = (event: string): string => {
  const patterns: readonly [RegExp, (match: RegExpExecArray) => string][] = [
    [/^xstate\.after\.([^.]+)\./, (match) => `after ${match[1]}`],
    [/^xstate\.done\.actor\.(.+)$/, (match) => `done(${match[1]})`],
    [/^xstate\.error\.actor\.(.+)$/, (match) => `error(${match[1]})`],
    [/^xstate\.done\.state\./, () => "done"],
  ];
  for (const [pattern, print] of patterns) {
    const match = pattern.exec(event);
    if (match !== null) return print(match);
  }
  return event === "" ? "always" : event;
};

const visit = (node: AnyStateNode): StateModel => {
  const all = [...node.transitions.entries(), ["", node.always ?? []] as const];
  const initial = node.type === "compound" ? node.initial.target?.[0]?.id : undefined;
  return {
    id: node.id,
    key: node.key,
    type: node.type,
    ...(initial !== undefined && { initial }),
    entry: node.entry.map(nameOf).filter(isExplicit),
    exit: node.exit.map(nameOf).filter(isExplicit),
    invoke: node.invoke.map((invoke) => (typeof invoke.src === "string" ? invoke.src : invoke.id)),
    transitions: all.flatMap(([event, transitions]) =>
      transitions.flatMap((transition, index) =>
        (transition.target?.map((target) => target.id) ?? [undefined]).map((target) => ({
          event: formatEvent(event),
          ...(transitions.length > 1 && { priority: index + 1 }),
          guard: transition.guard === undefined ? undefined : nameOf(transition.guard),
          actions: transition.actions.map(nameOf),
          target,
        })),
      ),
    ),
    states: Object.values(node.states)
      .sort((a, b) => a.order - b.order)
      .map(visit),
  };
};

export const toModel = (machine: AnyStateMachine): StateModel => visit(machine.root);

const LABEL_COLUMNS = 20;
const DETAIL_COLUMNS = 110;

/** Joins words into lines of at most `columns` characters. A longer word gets a line of its own. */
function wrap(words: readonly string[], columns: number): string[] {
  const lines: string[] = [];
  for (const word of words) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + word.length < columns) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines;
}

const wordsOf = ({ event, priority, guard, actions, targetLabel }: TransitionModel): string[] => [
  ...(priority === undefined ? event.split(/(?<=,) /) : [`(${priority}) ${event}`]),
  ...(guard === undefined ? [] : [`[${guard}]`]),
  ...(actions.length === 0 ? [] : `/ ${actions.join(", ")}`.split(/(?<=,) /)),
  ...(targetLabel === undefined ? [] : [`→ ${targetLabel}`]),
];

/** Breaks a long guard name at the first capital letter after its middle, to keep the picture narrow. */
function splitLongGuard(line: string): string[] {
  if (!/^\[\w{31,}]$/.test(line)) return [line];
  const middle = Math.floor(line.length / 2) - 2;
  const offset = line.slice(middle).search(/(?<=[a-z])[A-Z]/);
  return offset === -1 ? [line] : [line.slice(0, middle + offset), line.slice(middle + offset)];
}

/** The lines of an arrow's label. Each of several transitions starts with a bullet. */
export const labelOf = (transitions: readonly TransitionModel[]): string[] =>
  transitions.flatMap((transition) =>
    wrap(wordsOf(transition), LABEL_COLUMNS)
      .flatMap(splitLongGuard)
      .map((line, index) => (index === 0 && transitions.length > 1 ? `• ${line}` : line)),
  );

/** The lines below a state's name: its invokes, entry and exit actions, and transitions without an arrow. */
export const detailsOf = (node: StateModel): string[] =>
  [
    ...node.invoke.map((invoke) => [`invoke ${invoke}`]),
    ...node.entry.map((action) => [`entry / ${action}`]),
    ...node.exit.map((action) => [`exit / ${action}`]),
    ...node.transitions.filter(({ target }) => target === undefined).map(wordsOf),
  ].flatMap((words) =>
    wrap(words, node.states.length === 0 ? 2 * LABEL_COLUMNS : DETAIL_COLUMNS).map((line, index) =>
      index === 0 ? line : `… ${line}`,
    ),
  );
