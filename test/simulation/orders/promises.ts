/** Holds a recording against the promises of docs/concepts/lost-inputs.md. */
import { pluralOf } from "../../libraries/harness/render.ts";
import type { Answer } from "./answers.ts";
import { BYSTANDER_CHANGES } from "./site.ts";
import type { Recording, Story } from "./story.ts";

export interface Violation {
  readonly promise: "no guard opens" | "no served request fails" | "the edit arrives" | "a bystander does not wait";
  readonly text: string;
}

export interface Verdict {
  readonly violations: readonly Violation[];
  /** With ten requests a second for each path and key, to each pod. It includes those that the manual allows. */
  readonly failedRequests: number;
  /** Of the other team's endpoint change. */
  readonly bystanderDelayMs: number;
}

const REQUEST_INTERVAL_MS = 100;
const PROMPT_MS = 1200;
/** New Gateway API rules may hold other changes back while their policies are read. */
const HOLD_MS = 4000;
/** Until another replica has the Lease. */
const INCIDENT_MS = { steady: 0, "new configuration": 1000, "drained leader": 6000, crash: 35_000, restart: 22_000 };
/** A longer read does not end within the hold. */
const SLOW_MS = 2000;

const isServed = (answer: Answer): boolean => typeof answer === "string";
const isRefusal = (answer: Answer): boolean => [401, 403, 404].includes(answer as number);
const describe = ({ host, path, key }): string => `${host}${path}${key === undefined ? "" : ` with ${key}`}`;

const hindersLists = ({ fault }: Story, resource: RegExp): boolean =>
  fault.latencyMs > SLOW_MS || resource.test(fault.resource ?? "");

const hindersSecrets = ({ fault: { type, latencyMs, resource } }: Story): boolean =>
  type === "unreachable" ||
  (type === "slow" && latencyMs > SLOW_MS) ||
  (resource === "secrets" && type.startsWith("watch"));

const writesKind = ({ writes }: Recording, kind: RegExp): boolean =>
  writes.some(({ object, isDeletion }) => !isDeletion && kind.test(object.kind));

/** A request may fail while the policies of its new rule, or its new credentials, cannot be read. */
function mayFail(story: Story, recording: Recording, index: number): boolean {
  const { states, requests } = recording;
  const hasNewRule = states.some(({ rules }) => rules[index] !== states[0]!.rules[index]);
  const needsSecret = /private|reports|slow|new/.test(requests[index]!.path) && writesKind(recording, /Secret/);
  return (hasNewRule && hindersLists(story, /policies/)) || (needsSecret && hindersSecrets(story));
}

function checkRequest(story: Story, recording: Recording, updates, index: number) {
  const name = describe(recording.requests[index]);
  const real = recording.states.map(({ answers }) => answers[index]!);
  const violations: Violation[] = [];
  let failedMs = 0;
  /** A pod that has refused the request as this state does must not go back to an earlier one. */
  let oldestState = 0;
  for (const [at, { time, stateCount, answers }] of updates.entries()) {
    const answer = answers[index];
    const recent = real.slice(isServed(answer) ? oldestState : 0, stateCount);
    const text = `${name} gets ${answer} instead of ${[...new Set(recent)].join(" or ")}`;
    if (recent.includes(answer)) {
      if (isRefusal(answer)) oldestState = Math.max(oldestState, real.indexOf(answer, oldestState));
    } else if (isServed(answer)) {
      violations.push({ promise: "no guard opens", text });
    } else if (recent.every(isServed)) {
      failedMs += (updates[at + 1]?.time ?? recording.endTime) - time;
      if (!mayFail(story, recording, index)) violations.push({ promise: "no served request fails", text });
    }
  }
  const last = updates.at(-1).answers[index];
  if (last !== real.at(-1)) {
    violations.push({ promise: "the edit arrives", text: `${name} still gets ${last} instead of ${real.at(-1)}` });
  }
  return { violations, failedMs };
}

/** How long another team's change of this resource may take. Infinity if it may wait for the end of the fault. */
function limitOf(story: Story, recording: Recording, resource: string): number {
  const { fault, incident } = story;
  const hasNewLeader = incident !== "steady" && incident !== "new configuration";
  const isFaultOnOwnKind = fault.resource === resource && fault.type.startsWith("watch");
  const hasChangedKind = ["secrets", ...recording.writes.map(({ object }) => pluralOf(object.kind))].includes(
    fault.resource,
  );
  const lacksRecord = incident === "restart" || (hasNewLeader && (hasChangedKind || story.onlyStandby));
  const stopsNewLeader = fault.resource !== undefined && lacksRecord;
  if (fault.type === "unreachable" || isFaultOnOwnKind || stopsNewLeader) return Infinity;
  const hold = writesKind(recording, /Route$|Gateway/) ? HOLD_MS : 0;
  // A Secret's content is read on demand, perhaps after another read. A replica that starts, or takes over, makes several requests in turn.
  const reads = (resource === "secrets" && fault.type === "slow" ? 2 : 0) + (hasNewLeader ? 10 : 0);
  return PROMPT_MS + hold + INCIDENT_MS[incident] + reads * (fault.latencyMs ?? 0);
}

export function judge(story: Story, recording: Recording): Verdict {
  const results = recording.updates.flatMap((updates) =>
    recording.requests.map((_, index) => checkRequest(story, recording, updates, index)),
  );
  const delays = Object.entries(BYSTANDER_CHANGES).flatMap(([name, { resource }]): Violation[] => {
    const delayMs = recording.bystanderDelays[name]!;
    const limitMs = limitOf(story, recording, resource);
    if (delayMs === Infinity) return [{ promise: "the edit arrives", text: `another team's ${name} never arrives` }];
    const text = `another team's ${name} takes ${delayMs} ms instead of at most ${limitMs}`;
    return delayMs > limitMs ? [{ promise: "a bystander does not wait", text }] : [];
  });
  const failedMs = results.reduce((sum, each) => sum + each.failedMs, 0);
  return {
    violations: [...results.flatMap(({ violations }) => violations), ...delays],
    failedRequests: Math.ceil(failedMs / REQUEST_INTERVAL_MS),
    bystanderDelayMs: recording.bystanderDelays.endpoint!,
  };
}
