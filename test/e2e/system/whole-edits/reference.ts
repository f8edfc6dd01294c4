/** Compares the responses during upgrades with those of a fresh render of each state, in a new HAProxy. */
import { podPort, withGatewayClass } from "../../../libraries/gateway/objects.ts";
import { serve } from "../../../libraries/harness/proxy.ts";
import { type Answer, ask } from "../answers.ts";
import type { Release } from "./release.ts";

export interface Upgrade {
  readonly title: string;
  readonly release: Release;
  /** The release's objects before the first write, and after each one. */
  readonly states: object[][];
  /** The requests that may get an error before the pods have settled. */
  readonly mayFail: readonly string[];
  readonly responses: { readonly request: string; readonly answer: Answer; readonly isSettled: boolean }[];
}

const ERRORS = [404, 500, 503];

/** Releases do not affect each other, so one render has the same step of all upgrades. */
async function answersAt(step: number, upgrades: readonly Upgrade[], common: object[]): Promise<Map<string, Answer>> {
  const objects = upgrades.map(({ states }) => structuredClone(states[step] ?? states.at(-1)));
  const rendered = await withGatewayClass().put(common, objects).render();
  const proxy = await serve(rendered);
  const answers = new Map<string, Answer>();
  try {
    for (const { release } of upgrades) {
      for (const [request, url] of release.requests(podPort(rendered, 80, release.name))) {
        answers.set(`${release.name} ${request}`, await ask(proxy.address, url));
      }
    }
  } finally {
    await proxy.close();
  }
  return answers;
}

/** Each upgrade must be of another release. */
export async function findViolations(upgrades: readonly Upgrade[], common: object[]): Promise<string[]> {
  const steps = Math.max(...upgrades.map(({ states }) => states.length));
  const answers: Map<string, Answer>[] = [];
  while (answers.length < steps) answers.push(await answersAt(answers.length, upgrades, common));
  const violations = upgrades.flatMap(({ title, release, mayFail, responses }) =>
    responses.flatMap(({ request, answer, isSettled }) => {
      const real = answers.map((state) => state.get(`${release.name} ${request}`));
      const allowed = new Set(isSettled ? real.slice(-1) : [...real, ...(mayFail.includes(request) ? ERRORS : [])]);
      return allowed.has(answer) ? [] : `${title}: ${request} got ${answer} instead of ${[...allowed].join(" or ")}`;
    }),
  );
  return [...Map.groupBy(violations, String)].map(([text, { length }]) => `${text} (${length} times)`);
}
