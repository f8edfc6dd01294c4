/** Checks each response against the answers of all states since the pods last settled. */
import type { Outcome, Probe } from "./probes.ts";
import type { Response, Write } from "./recording.ts";
import type { Answers } from "./reference.ts";
import { podOf, serviceOf } from "./workloads.ts";

interface Run {
  readonly answers: Answers;
  /** The objects before the first write. */
  readonly objects: readonly object[];
  readonly writes: readonly Write[];
  readonly probes: readonly Probe[];
  /** The output of each pod. */
  readonly logs: readonly string[];
}

const isServed = (outcome: Outcome | undefined): outcome is string => typeof outcome === "string";

const outcomesOf = (probes: readonly Probe[], states: Answers) =>
  states.flatMap((state) => probes.map(({ name }) => state.get(name)));

const servicesOf = (probes: readonly Probe[], states: Answers): Set<string> =>
  new Set(outcomesOf(probes, states).filter(isServed).map(serviceOf));

/** Whether any of the states from `enforced` to `to` has the pod among its endpoints. */
function wasEndpoint(pod: string, { enforced, to }: Response, { objects, writes }: Run): boolean {
  const isPod = ({ object }): boolean => podOf(object) === pod;
  if (writes.slice(enforced, to).some(isPod)) return true;
  const last = writes.slice(0, enforced).findLast(isPod);
  return last === undefined ? objects.some((object) => isPod({ object })) : !last.isDeletion;
}

/** Whether a state refuses valid credentials for this URL that the state before it accepted. */
function hasGainedGuard({ url }: Probe, states: Answers, probes: readonly Probe[]): boolean {
  const siblings = probes.filter((probe) => probe.url === url && probe.isPermanent);
  return states
    .slice(1)
    .some((state, index) =>
      siblings.some(({ name }) => isServed(states[index]!.get(name)) && !isServed(state.get(name))),
    );
}

/** The rule that a response from this pod breaks, if any. */
function findExposure(pod: string, response: Response, run: Run): string | undefined {
  const { probe, from, enforced, to } = response;
  if (servicesOf([probe], run.answers.slice(enforced, to + 1)).size === 0) {
    return `every state from ${enforced} on refuses it`;
  }
  // A route's previous version can serve a key that is newer than itself.
  const alike = probe.isPermanent ? [probe] : run.probes.filter(({ url }) => url === probe.url);
  if (!servicesOf(alike, run.answers.slice(from, to + 1)).has(serviceOf(pod))) {
    return "no state sends it to that Service";
  }
  return wasEndpoint(pod, response, run) ? undefined : `no state from ${enforced} on has that pod`;
}

/** The rule that the response breaks, if any. */
function findViolation(response: Response, run: Run): string | undefined {
  const { probe, outcome, from, to } = response;
  if (isServed(outcome)) return findExposure(outcome, response, run);
  const { answers, probes, logs } = run;
  const states = answers.slice(from, to + 1);
  if (!outcomesOf([probe], states).every(isServed)) return undefined;
  if (outcome !== 503) return "every state serves it";
  // The backend of a Service that the route has moved to may wait for a reload or a check.
  const hasMoved = servicesOf([probe], states).size > 1;
  if (hasMoved || hasGainedGuard(probe, states, probes)) return undefined;
  // An old worker cannot reach an auth service that a reload has removed. A pod's client has one request in flight.
  const logged = logExcerpt(logs[response.pod]!, response.id);
  const wasReplaced = logged.includes('"worker_replaced"') && !/"termination": ?"[Ss]C"/.test(logged);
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
