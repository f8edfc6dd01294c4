/**
 * The vocabulary of invariants and scenarios. A fact about a step is a verb, a name and `key=value` fields:
 *
 *     on EVENT | done ACTOR | failed ACTOR | after DELAY     the trigger
 *     from STATE | in STATE                                  the state before and after
 *     emits EVENT | sends EVENT to=ID | does ACTION          effects; `to=parent` for the parent
 *     starts ACTOR | stops ACTOR | waits MS | finishes
 *
 * A pattern matches a fact if the fact contains all its words.
 */
import type { AnyEventObject, AnyMachineSnapshot } from "xstate";

export type Fact = readonly string[];

export interface Step {
  readonly event: AnyEventObject;
  readonly before: AnyMachineSnapshot | undefined;
  readonly after: AnyMachineSnapshot;
  readonly effects: readonly Fact[];
}

/** A pattern, a predicate, or a list of conditions that must all hold. */
export type Condition = string | ((step: Step) => boolean) | readonly Condition[];

/** Returns undefined if it does not apply to the step. */
export type Invariant = (step: Step) => boolean | undefined;

export function fact(verb: string, name: string, payload?: unknown): Fact {
  const fields = Object.entries(typeof payload === "object" && payload !== null ? payload : { value: payload })
    .filter(([key, value]) => key !== "type" && value !== undefined && typeof value !== "function")
    .map(([key, value]) => `${key}=${JSON.stringify(value).replaceAll('"', "")}`);
  return [verb, name, ...fields];
}

export function triggerFact(event: AnyEventObject): Fact {
  const [, kind, name = ""] = /^xstate\.(done\.actor|error\.actor|after)\.([^.]+)/.exec(event.type) ?? [];
  if (kind === undefined) return fact("on", event.type, event);
  if (kind === "done.actor") return fact("done", name, event["output"]);
  return [kind === "after" ? "after" : "failed", name];
}

export function matches(pattern: string, candidate: Fact): boolean {
  const [verb, ...words] = pattern.split(" ");
  return candidate[0] === verb && words.every((word) => candidate.includes(word, 1));
}

export function holds(condition: Condition, step: Step): boolean {
  if (typeof condition === "function") return condition(step);
  if (typeof condition !== "string") return condition.every((part) => holds(part, step));
  const [verb, name] = condition.split(" ");
  if (verb === "in" || verb === "from") {
    // Throws for a misspelled state, which would otherwise make a negated condition always true.
    step.after.machine.getStateNodeById(`${step.after.machine.id}.${name}`);
    return (verb === "in" ? step.after : step.before)?.matches(name) === true;
  }
  return [triggerFact(step.event), ...step.effects].some((candidate) => matches(condition, candidate));
}

export const not =
  (condition: Condition): Condition =>
  (step) =>
    !holds(condition, step);
export const anyOf =
  (...conditions: Condition[]): Condition =>
  (step) =>
    conditions.some((condition) => holds(condition, step));
export const sameState: Condition = ({ before, after }) => after.matches(before?.value);

export const whenever =
  (premise: Condition, consequence: Condition): Invariant =>
  (step) =>
    holds(premise, step) ? holds(consequence, step) : undefined;
export const exactlyWhen = (left: Condition, right: Condition): Invariant =>
  whenever(anyOf(left, right), [left, right]);

export const done = (actor: string, output?: unknown): AnyEventObject => ({
  type: `xstate.done.actor.${actor}`,
  output,
});
export const failed = (actor: string, error: unknown = "defect"): AnyEventObject => ({
  type: `xstate.error.actor.${actor}`,
  actorId: actor,
  error,
});
