/** Holds a recording against the promises of docs/concepts/lost-inputs.md, and the table of what can fail or wait. */
import type { Answer } from "./answers.ts";
import { bystanderLimitMs, editLimitMs, EXCEPTIONS } from "./exceptions.ts";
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
/** A simulated check takes less. */
const BRIEF_MS = 100;

const isServed = (answer: Answer): boolean => typeof answer === "string";
const isRefusal = (answer: Answer): boolean => [401, 403, 404].includes(answer as number);
const describe = ({ host, path, key }): string => `${host}${path}${key === undefined ? "" : ` with ${key}`}`;

function checkRequest(story: Story, recording: Recording, updates, index: number) {
  const name = describe(recording.requests[index]);
  const real = recording.states.map(({ answers }) => answers[index]!);
  const applying = Object.values(EXCEPTIONS).filter(({ applies }) => applies(story, recording, index));
  const effects = new Set(applying.map(({ effect }) => effect));
  const mayFailFor = (ms: number): boolean => effects.has("fails") || (effects.has("fails briefly") && ms <= BRIEF_MS);
  const mayWait = effects.has("fails") || effects.has("waits");
  const deadline = mayWait ? Infinity : recording.lastWriteTime + editLimitMs(story, recording);
  const isSamePath = ({ host, path }): boolean =>
    describe({ host, path }) === describe({ ...recording.requests[index], key: undefined });
  const firstAnswers = new Set(recording.states[0]!.answers.filter((_, at) => isSamePath(recording.requests[at])));
  const violations: Violation[] = [];
  let failedMs = 0;
  /** A pod that has refused the request as this state does must not go back to an earlier one. */
  let oldestState = 0;
  for (const [at, { time, stateCount, answers }] of updates.entries()) {
    const answer = answers[index];
    const until = updates[at + 1]?.time ?? recording.endTime;
    const recent = real.slice(isServed(answer) ? oldestState : 0, stateCount);
    const text = `${name} gets ${answer} instead of ${[...new Set(recent)].join(" or ")}`;
    if (recent.includes(answer)) {
      if (isRefusal(answer)) oldestState = Math.max(oldestState, real.indexOf(answer, oldestState));
    } else if (isServed(answer)) {
      const mayPass = effects.has("passes") && firstAnswers.has(answer);
      if (!mayPass) violations.push({ promise: "no guard opens", text });
    } else if (recent.every(isServed) && !mayFailFor(until - time)) {
      violations.push({ promise: "no served request fails", text });
    }
    const isFailure = !isServed(answer) && !(isRefusal(answer) && recent.includes(answer));
    if (isFailure && isServed(real[0]!) && isServed(real.at(-1)!)) failedMs += until - time;
    if (answer !== real.at(-1) && (until > deadline || until === recording.endTime)) {
      const late = `${name} gets ${answer} instead of ${real.at(-1)} for ${until - recording.lastWriteTime} ms`;
      violations.push({ promise: "the edit arrives", text: late });
    }
  }
  return { violations, failedMs };
}

export function judge(story: Story, recording: Recording): Verdict {
  const results = recording.updates.flatMap((updates) =>
    recording.requests.map((_, index) => checkRequest(story, recording, updates, index)),
  );
  const delays = Object.entries(BYSTANDER_CHANGES).flatMap(([name, { resource }]): Violation[] => {
    const delayMs = recording.bystanderDelays[name]!;
    const limitMs = bystanderLimitMs(story, recording, resource);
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
