/** Runs a machine synchronously, with stubbed actors and a simulated clock, and records its effects. */
import { createActor, fromCallback, SimulatedClock } from "xstate";
import type { AnyActor, AnyEventObject, AnyStateMachine, AnyTransitionDefinition } from "xstate";
import { fact, type Fact, type Step } from "./facts.ts";

export interface Run {
  readonly initial: Step;
  /** Sends an event, or advances the clock by a number of milliseconds. */
  step(trigger: AnyEventObject | number): Step;
}

const mapValues = (record: object, map: (value: never, name: string) => unknown): never =>
  Object.fromEntries(Object.entries(record).map(([name, value]) => [name, map(value as never, name)])) as never;

type Check = (...args: unknown[]) => boolean;

export class Replayer {
  readonly machine: AnyStateMachine;
  readonly taken = new Set<AnyTransitionDefinition>();
  /** Entries are "NAME true" and "NAME false". */
  readonly guardResults = new Set<string>();
  #effects: Parameters<typeof fact>[] = [];

  constructor(machine: AnyStateMachine) {
    const { actions, actors, guards } = machine.implementations;
    const stub = fromCallback(({ self, receive, input }) => {
      this.#effects.push(["starts", self.id, input]);
      receive((event) => this.#effects.push(["sends", event.type, { ...event, to: self.id }]));
      return () => this.#effects.push(["stops", self.id]);
    });
    this.machine = machine.provide({
      actors: mapValues(actors, () => stub),
      // Built-in actions (assign, emit, …) have `resolve` and run unchanged. The others are only recorded.
      actions: mapValues(actions, (action: object, name) =>
        "resolve" in action ? action : (_: unknown, params: unknown) => this.#effects.push(["does", name, params]),
      ),
      guards: mapValues(guards, (guard, name) => this.#observe(guard, name)),
    });
  }

  start(input: unknown): Run {
    const time = new SimulatedClock();
    const parent = createActor(
      fromCallback(({ receive }) => receive((event) => this.#receive(event))),
      {
        clock: {
          setTimeout: (fire, ms) => {
            this.#effects.push(["waits", String(ms)]);
            return time.setTimeout(fire, ms);
          },
          clearTimeout: (id: number) => time.clearTimeout(id),
        },
        inspect: (event) => {
          if (event.type === "@xstate.microstep") for (const taken of event._transitions) this.taken.add(taken);
        },
      },
    ).start();
    this.#effects = [];
    const actor: AnyActor = createActor(this.machine, { id: "subject", parent, input });
    actor.on("*", (event) => this.#effects.push(["emits", event.type, event]));
    actor.start();
    return {
      initial: this.#finishStep(actor, { type: "xstate.init" }, undefined),
      step: (trigger) => {
        const before = actor.getSnapshot();
        if (typeof trigger === "number") time.increment(trigger);
        else actor.send(trigger);
        return this.#finishStep(actor, typeof trigger === "number" ? { type: `${trigger} ms` } : trigger, before);
      },
    };
  }

  #finishStep(actor: AnyActor, event: AnyEventObject, before: Step["before"]): Step {
    const after = actor.getSnapshot();
    if (after.status === "error") throw new Error(`the machine crashed on ${event.type}: ${String(after.error)}`);
    const recorded = this.#effects.splice(0);
    let effects: Fact[] | undefined;
    // Formatted lazily: most steps only replay a path.
    return {
      event,
      before,
      after,
      get effects() {
        return (effects ??= recorded.map((effect) => fact(...effect)));
      },
    };
  }

  #receive(event: AnyEventObject): void {
    if (event.type === "xstate.done.actor.subject") this.#effects.push(["finishes", "with", event["output"]]);
    else this.#effects.push(["sends", event.type, { ...event, to: "parent" }]);
  }

  #observe(guard: Check & { check?: Check }, name: string): unknown {
    const record = (result: boolean): boolean => {
      this.guardResults.add(`${name} ${result}`);
      return result;
    };
    // Built-in guards (stateIn, and, or, not) are evaluated through `check`.
    const { check } = guard;
    if (check === undefined) return (...args: unknown[]) => record(guard(...args));
    return Object.assign(() => false, {
      check: (snapshot: unknown, args: unknown) => record(check(snapshot, args, guard)),
    });
  }
}
