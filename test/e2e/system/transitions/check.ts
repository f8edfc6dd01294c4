/** Checks each response against the answers of all states since the pods last settled. */
import { HOLDING_CONDITIONS } from "./conditions.ts";
import type { Outcome, Probe } from "./probes.ts";
import type { Response, Write } from "./recording.ts";
import type { Answers } from "./reference.ts";

const isServed = (outcome: Outcome | undefined): boolean => typeof outcome === "string";

/** Whether a state refuses valid credentials for this URL that the state before it accepted. */
function hasGainedGuard({ url }: Probe, states: Answers): boolean {
  const siblings = [...states[0]!.keys()].filter((probe) => probe.url === url && probe.isPermanent);
  return states
    .slice(1)
    .some((state, index) =>
      siblings.some((probe) => isServed(states[index]!.get(probe)) && !isServed(state.get(probe))),
    );
}

/** The rule that the response breaks, if any. */
export function findViolation(response: Response, answers: Answers, writes: readonly Write[]): string | undefined {
  const { probe, outcome, from, to, conditions } = response;
  const states = answers.slice(from, to + 1);
  const expected = new Set(states.map((state) => state.get(probe)));
  if (isServed(outcome)) {
    if (![...expected].some(isServed)) return "every state refuses it";
    return String(outcome).startsWith(`${probe.site}/`) || expected.has(outcome) ? undefined : "it is another tenant's";
  }
  if (![...expected].every(isServed)) return undefined;
  if (outcome !== 503) return "every state serves it";
  const isHeld =
    conditions.some((name) => HOLDING_CONDITIONS.includes(name)) &&
    writes.slice(from, to).some(({ site }) => site === probe.site);
  // The backend of a Service that the route has moved to may wait for a reload.
  const hasMoved = expected.size > 1;
  return isHeld || hasMoved || hasGainedGuard(probe, states) ? undefined : "every state serves it";
}

/** One line for each URL and outcome that breaks a rule, with the writes that were under way at its first occurrence. */
export function describeViolations(
  responses: Iterable<Response>,
  answers: Answers,
  writes: readonly Write[],
): string[] {
  const lines = new Map<string, string>();
  for (const response of responses) {
    const { probe, pod, outcome, from, to, conditions } = response;
    const rule = findViolation(response, answers, writes);
    const key = `${probe.url} ${String(outcome)} ${from}`;
    if (rule === undefined || lines.has(key)) continue;
    const recent = writes
      .slice(from, to)
      .filter(({ site }) => site === probe.site)
      .map(
        ({ cause, object, isDeletion }) => `${cause} ${isDeletion ? "-" : ""}${object.kind}/${object.metadata.name}`,
      );
    const situation = `states ${from}-${to}, ${conditions.join("+") || "settled"}: ${recent.join(", ") || "no own edit"}`;
    lines.set(key, `${probe.name} got ${String(outcome)} from pod ${pod}, but ${rule} (${situation})`);
  }
  return [...lines.values()];
}
