/**
 * Finds the answers that the trial pod gives more often than the other pods. Groups of client addresses vote, so that
 * a few clients cannot decide a trial with many requests. test/unit/toolkit/trial/simulation.test.ts measures the rule.
 */
import { type AnswerCount, emptyAnswer, NO_ROUTE, type RouteCount, type Tally } from "./tally.ts";

/** A group votes if it got an answer this often on the trial pod, and `FACTOR` times as often as on the others. */
const MIN_ANSWERS = 3;
const FACTOR = 4;
/** The votes that withdraw a change. */
const VOTES = 5;

export interface Sides {
  readonly trial: Tally;
  readonly others: Tally;
  /** The number of other pods. */
  readonly pods: number;
}

/** How often one side gave an answer, and how often it could have. */
export interface Sample {
  readonly answer: AnswerCount | undefined;
  readonly chances: number;
}

export interface Difference {
  /** Undefined if all routes are pooled. The samples then count routes instead of requests. */
  readonly route: string | undefined;
  readonly description: string;
  readonly votes: number;
  readonly trial: Sample & { readonly answer: AnswerCount };
  readonly others: Sample;
}

/**
 * A request that HAProxy has turned away with another answer had no chance of this one. Otherwise the repair of a
 * closed route would count as the cause of its application's usual errors.
 */
function sampleRoute(route: RouteCount | undefined, description: string): Sample {
  if (route === undefined) return { answer: undefined, chances: 0 };
  const answer = route.answers.get(description);
  const turnedAway = route.answeredByHAProxy - (answer?.isFromHAProxy === true ? answer.total : 0);
  return { answer, chances: route.requests - turnedAway };
}

/** The other pods may have no request without a route, so all their requests are the measure. */
function sample(tally: Tally, route: string, description: string): Sample {
  const found = sampleRoute(tally.routes.get(route), description);
  return route === NO_ROUTE ? { ...found, chances: tally.requests } : found;
}

/** Counts the routes that gave an answer, so that damage to many quiet routes adds up. */
function poolRoutes(tally: Tally, description: string, like: AnswerCount): Difference["trial"] {
  const pooled = emptyAnswer(like.status, like.isFromHAProxy);
  let chances = 0;
  for (const route of tally.routes.values()) {
    const { answer, chances: requests } = sampleRoute(route, description);
    if (requests > 0) chances += 1;
    if (answer === undefined) continue;
    pooled.total += 1;
    for (const reason of answer.reasons) pooled.reasons.add(reason);
    for (const [group, count] of answer.byGroup.entries()) pooled.byGroup[group]! += Math.min(1, count);
  }
  return { answer: pooled, chances };
}

function countVotes(trial: Difference["trial"], others: Sample, pods: number): number {
  // A client that floods the other pods with good requests must not lower the bar.
  const share = Math.max(trial.chances / Math.max(1, others.chances), 1 / pods);
  const hasVoted = (count: number, group: number): boolean =>
    count >= MIN_ANSWERS && count > FACTOR * share * ((others.answer?.byGroup[group] ?? 0) + 1);
  return trial.answer.byGroup.filter(hasVoted).length;
}

/** The answers with at least one vote, those with the most first. */
export function findDifferences({ trial, others, pods }: Sides): Difference[] {
  const found: Difference[] = [];
  const compare = (route: string | undefined, description: string, own: Difference["trial"], rest: Sample): void => {
    const votes = countVotes(own, rest, pods);
    if (votes > 0) found.push({ route, description, votes, trial: own, others: rest });
  };
  const allAnswers = new Map<string, AnswerCount>();
  for (const [route, { answers }] of trial.routes) {
    for (const [description, answer] of answers) {
      allAnswers.set(description, answer);
      compare(route, description, { ...sample(trial, route, description), answer }, sample(others, route, description));
    }
  }
  for (const [description, like] of allAnswers) {
    compare(undefined, description, poolRoutes(trial, description, like), poolRoutes(others, description, like));
  }
  return found.sort((a, b) => b.votes - a.votes || b.trial.answer.total - a.trial.answer.total);
}

/** Behind address translation there may be fewer groups than votes. That is known only once the trial has settled. */
export function countNeededVotes({ trial, others }: Sides, isSettled: boolean): number {
  const seen = new Set([...trial.groups, ...others.groups]).size;
  return isSettled ? Math.min(VOTES, Math.max(1, seen)) : VOTES;
}
