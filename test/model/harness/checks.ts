/** The two checks of a model: exhaustive exploration with invariants, and scenarios. Both throw on failure. */
import type { AnyEventObject, AnyMachineSnapshot, AnyStateMachine, AnyStateNode } from "xstate";
import { getShortestPaths } from "xstate/graph";
import { holds, type Invariant, matches, type Step, triggerFact } from "./facts.ts";
import { Replayer } from "./replay.ts";

interface Exploration {
  readonly input?: unknown;
  /** Everything that can happen, including `done(…)`, `failed(…)` and `xstate.after.DELAY.STATE_ID`. */
  readonly events?: readonly AnyEventObject[];
  /** The part of the context that distinguishes states. */
  readonly key?: (context: never) => unknown;
  /** Bounds the exploration, for example where a counter grows forever. */
  readonly skip?: (snapshot: AnyMachineSnapshot, event: AnyEventObject) => boolean;
}

/** An event, an event type, or milliseconds that pass. */
type Trigger = AnyEventObject | string | number;

/** A bare trigger sets the scene. A list also asserts the next state and all effects; `stops` and `waits` are optional. */
export type Scenario = readonly (Trigger | [trigger: Trigger, state: string, ...effects: string[]])[];

export interface Model extends Exploration {
  readonly machine: AnyStateMachine;
  /** Separate explorations, for a machine whose events are too many to combine. */
  readonly variants?: Readonly<Record<string, Exploration>>;
  readonly invariants: Readonly<Record<string, Invariant>>;
  readonly scenarios?: Readonly<Record<string, Scenario>>;
}

const describe = ({ event, after, effects }: Step): string =>
  [
    `  ${triggerFact(event).join(" ")} → ${JSON.stringify(after.value)}`,
    ...effects.map((effect) => effect.join(" ")),
  ].join("\n      ");

function fail(message: string, trace: readonly Step[]): never {
  // Without a stack, because uvu would print the trace a second time from it.
  throw Object.assign(new Error(`${message}\n${trace.map(describe).join("\n")}`), { stack: "" });
}

/** Yields a shortest trace for each event in each reachable state, including the events that the state ignores. */
function* traces(replayer: Replayer, { input, events = [], key, skip }: Exploration): Generator<Step[]> {
  const enabled = (snapshot: AnyMachineSnapshot, event: AnyEventObject): boolean =>
    snapshot.status === "active" && skip?.(snapshot, event) !== true;
  // The graph search runs without a parent to send to.
  const sends = Object.entries(replayer.machine.implementations.actions)
    .filter(([, action]) => (action as { type?: string }).type === "xstate.sendTo")
    .map(([name]) => [name, () => {}]);
  const paths = getShortestPaths(replayer.machine.provide({ actions: Object.fromEntries(sends) }), {
    input,
    events: [...events],
    serializeState: ({ value, context }) => JSON.stringify([value, key?.(context as never)]),
    filterEvents: (snapshot, event) => enabled(snapshot, event) && snapshot.can(event),
    limit: 20_000,
  });
  yield [replayer.start(input).initial];
  for (const { state, steps } of paths) {
    const path = steps.map(({ event }) => event).filter(({ type }) => type !== "xstate.init");
    const replay = (...more: AnyEventObject[]): Step[] => {
      const run = replayer.start(input);
      return [run.initial, ...[...path, ...more].map((event) => run.step(event))];
    };
    let prefix: Step[] | undefined;
    for (const event of events.filter((event) => enabled(state, event))) {
      if (state.can(event)) {
        yield replay(event);
      } else if (!event.type.startsWith("xstate.")) {
        yield [...(prefix ??= replay()), { event, before: state, after: state, effects: [] }];
      }
    }
  }
}

function untakenTransitions(node: AnyStateNode, replayer: Replayer): string[] {
  const own = [...node.transitions.values(), node.always ?? []].flatMap((candidates) =>
    candidates.flatMap((transition, index) =>
      replayer.taken.has(transition)
        ? []
        : [`transition never taken: ${node.id} ${transition.eventType || "always"} #${index}`],
    ),
  );
  return [...own, ...Object.values(node.states).flatMap((child) => untakenTransitions(child, replayer))];
}

/** Checks the invariants on every step, and returns what the exploration did not cover. */
export function explore(model: Model): string[] {
  const replayer = new Replayer(model.machine);
  const unused = new Set(Object.keys(model.invariants));
  for (const variant of Object.values(model.variants ?? { only: {} })) {
    for (const trace of traces(replayer, { ...model, ...variant })) {
      for (const [name, invariant] of Object.entries(model.invariants)) {
        const result = invariant(trace.at(-1)!);
        if (result === false) fail(`invariant violated: ${name}`, trace);
        if (result === true) unused.delete(name);
      }
    }
  }
  if (unused.size > 0) throw new Error(`invariant never applies: ${[...unused].join("; ")}`);
  const guards = Object.keys(model.machine.implementations.guards)
    .flatMap((name) => [`${name} true`, `${name} false`])
    .filter((result) => !replayer.guardResults.has(result));
  return [
    ...untakenTransitions(replayer.machine.root, replayer),
    ...guards.map((result) => `guard result never seen: ${result}`),
  ];
}

export function runScenario({ machine, input }: Model, scenario: Scenario): void {
  if (!scenario.some((line) => Array.isArray(line))) throw new Error("the scenario asserts nothing");
  const run = new Replayer(machine).start(input);
  const trace = [run.initial];
  for (const line of scenario) {
    const [trigger, state, ...expected] = Array.isArray(line) ? line : [line];
    const step = run.step(typeof trigger === "string" ? { type: trigger } : trigger);
    trace.push(step);
    if (state === undefined) continue;
    if (!holds(`in ${state}`, step)) fail(`expected state ${state}`, trace);
    const remaining = [...step.effects];
    for (const pattern of expected) {
      const index = remaining.findIndex((effect) => matches(pattern, effect));
      if (index < 0) fail(`missing effect: ${pattern}`, trace);
      remaining.splice(index, 1);
    }
    const unexpected = remaining.find(([verb]) => verb !== "stops" && verb !== "waits");
    if (unexpected !== undefined) fail(`unexpected effect: ${unexpected.join(" ")}`, trace);
  }
}
