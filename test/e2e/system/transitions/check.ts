/** Checks each response against the answers of all states since the pods last settled. */
import { HOLDING_CONDITIONS } from "./conditions.ts";
import type { Outcome, Probe } from "./probes.ts";
import type { Response, Write } from "./recording.ts";
import type { Answers } from "./reference.ts";

interface Run {
  readonly answers: Answers;
  readonly writes: readonly Write[];
  readonly probes: readonly Probe[];
  /** The output of each pod. */
  readonly logs: readonly string[];
}

const isServed = (outcome: Outcome | undefined): boolean => typeof outcome === "string";

/** Whether a state refuses valid credentials for this URL that the state before it accepted. */
function hasGainedGuard({ url }: Probe, states: Answers, probes: readonly Probe[]): boolean {
  const siblings = probes.filter((probe) => probe.url === url && probe.isPermanent);
  return states
    .slice(1)
    .some((state, index) =>
      siblings.some(({ name }) => isServed(states[index]!.get(name)) && !isServed(state.get(name))),
    );
}

/** The rule that the response breaks, if any. */
function findViolation(response: Response, { answers, writes, probes, logs }: Run): string | undefined {
  const { probe, outcome, from, to, conditions } = response;
  const states = answers.slice(from, to + 1);
  const expected = new Set(states.map((state) => state.get(probe.name)));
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
  if (isHeld || hasMoved || hasGainedGuard(probe, states, probes)) return undefined;
  // An old worker cannot reach an auth service that a reload has removed. A pod's client has one request in flight.
  const wasReplaced = logExcerpt(logs[response.pod]!, response.id).includes('"worker_replaced"');
  return wasReplaced && response.count === 1 ? undefined : "every state serves it";
}

/** The request's line in a pod's log, between the nearest lines that are not about requests. */
function logExcerpt(log: string, id: string): string {
  const lines = log
    .split("\n")
    .filter((line) => !/"user_agent"|cumulated conns/.test(line) || line.includes(`"${id}"`));
  const at = lines.findIndex((line) => line.includes(`"${id}"`));
  const excerpt = at < 0 ? [] : lines.slice(Math.max(0, at - 6), at + 4);
  return excerpt.map((line) => `\n    ${line.slice(0, 700)}`).join("");
}

/** One entry for each URL and outcome that breaks a rule, with the writes that were under way at its first occurrence. */
export function describeViolations(responses: Iterable<Response>, run: Run): string[] {
  const { writes, logs } = run;
  const lines = new Map<string, string>();
  for (const response of responses) {
    const { probe, pod, outcome, from, to, conditions } = response;
    const rule = findViolation(response, run);
    const key = `${probe.url} ${String(outcome)} ${from}`;
    if (rule === undefined || lines.has(key)) continue;
    const recent = writes
      .slice(from, to)
      .filter(({ site }) => site === probe.site)
      .map(
        ({ cause, object, isDeletion }) => `${cause} ${isDeletion ? "-" : ""}${object.kind}/${object.metadata.name}`,
      );
    const situation = `states ${from}-${to}, ${conditions.join("+") || "settled"}: ${recent.join(", ") || "no own edit"}`;
    const summary = `${probe.name} got ${String(outcome)} from pod ${pod}, but ${rule} (${situation})`;
    lines.set(key, summary + logExcerpt(logs[pod]!, response.id));
  }
  return [...lines.values()];
}
