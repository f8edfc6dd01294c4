/** Invented traffic on 1,000 routes with Zipf weights. A visit keeps one connection, so its requests stay on one pod. */
import { Tally } from "../../../../src/toolkit/trial/tally.ts";
import { decide } from "../../../../src/toolkit/trial/verdict.ts";
import { generator, whole } from "../../../support/random.ts";

const ROUTES = 1_000;
export const DURATION = 180;
const POLL = 5;
const SETTLING_TIME = 60;

export const fromApplication = (status) => ({ status, state: "--", server: "pod", backend: "b" });
export const fromHAProxy = (status, reason?) => ({ status, state: "PR", reason, backend: "b" });
const [NOT_FOUND, UNAUTHORIZED, BROKEN, UNAVAILABLE] = [404, 401, 500, 503].map(fromApplication);
/** What a misconfigured client gets for all its requests. */
const STUCK = [NOT_FOUND, UNAUTHORIZED, BROKEN, fromHAProxy(403, "allow"), fromHAProxy(429, "rate_limit")];
export const NEW_GUARD = fromHAProxy(403, "new_guard");

const weights = Array.from({ length: ROUTES }, (_, rank) => (rank + 1) ** -1.1);
const totalWeight = weights.reduce((sum, weight) => sum + weight);
/** Each route's rank, about as often as its weight says. */
const RANKS = weights.flatMap((weight, rank) => Array(Math.round((200_000 * weight) / totalWeight)).fill(rank));

function inventRoute(random, rank) {
  const sometimes = (chance, most, skew) => (random() < chance ? most * random() ** skew : 0);
  return {
    rank,
    notFound: sometimes(0.5, 0.1, 3),
    unauthorized: sometimes(0.3, 0.1, 2),
    broken: sometimes(0.3, 0.05, 4),
    callers: random() < 0.15 ? Array.from({ length: 1 + whole(random, 4) }, () => whole(random, 8)) : undefined,
    outageAt: random() < 0.02 ? whole(random, DURATION) : Infinity,
    /** Lets a fault select a share of the routes. */
    lot: random(),
  };
}

function usualAnswer(random, route, time) {
  if (time >= route.outageAt && time < route.outageAt + 30 && random() < 0.7) return UNAVAILABLE;
  const lot = random();
  if (lot < route.notFound) return NOT_FOUND;
  if (lot < route.notFound + route.unauthorized) return UNAUTHORIZED;
  return lot > 1 - route.broken ? BROKEN : undefined;
}

/** Calls `note` for each request. `change` and `installed` give the answers that a release causes. */
function sendRequests(random, setting, note) {
  const { perSecond = 300, pods = 2, addresses = 0, hostile = 0, change, installed } = setting;
  const routes = weights.map((_, rank) => inventRoute(random, rank));
  const translated = Array.from({ length: addresses }, () => whole(random, 8));
  const oneOf = (items) => items[whole(random, items.length)];
  const pickGroup = (callers?) => {
    if (addresses > 0) return oneOf(translated);
    return callers === undefined ? whole(random, 8) : oneOf(callers);
  };
  const reachesTrial = () => random() < 1 / (pods + 1);
  for (let sent = 0; sent < perSecond * DURATION;) {
    const route = routes[oneOf(RANKS)];
    const isTrial = reachesTrial();
    const group = pickGroup(route.callers);
    const stuck = random() < 0.03 ? oneOf(STUCK) : undefined;
    const length = Math.min(500, Math.ceil(2 / random() ** 0.75) - 2) || 1;
    let time = random() * DURATION;
    for (let count = 0; count < length; count++, sent++, time += random() * 2) {
      const caused = (isTrial ? change : installed)?.(route, random);
      note(time, isTrial, route.rank, group, caused ?? stuck ?? usualAnswer(random, route, time), caused !== undefined);
    }
  }
  for (let scanner = 0; scanner < 3; scanner++) {
    const isTrial = reachesTrial();
    const group = pickGroup();
    for (const route of routes) {
      const caused = (isTrial ? change : installed)?.(route, random);
      note(random() * DURATION, isTrial, route.rank, group, caused ?? NOT_FOUND, caused !== undefined);
    }
  }
  // A hostile client sends failing requests to the trial pod, and good ones to the others.
  for (let client = 0; client < hostile; client++) {
    const group = whole(random, 8);
    for (let count = 0; count < 2_000; count++) {
      note(random() * DURATION, true, oneOf([60, whole(random, ROUTES)]), group, oneOf([BROKEN, NEW_GUARD]));
      for (let rank = 0; rank < 10; rank++) note(random() * DURATION, false, rank, group, undefined);
    }
  }
}

/** Returns the result, its time, and the requests that the change has failed in each period of five seconds. */
export function simulate(seed, setting) {
  const polls = Array.from({ length: DURATION / POLL }, () => ({ trial: [], others: [], failed: 0 }));
  sendRequests(generator(seed * 104_729 + 1), setting, (time, isTrial, rank, group, answer, isCaused) => {
    const poll = polls[Math.floor(time / POLL)];
    if (poll === undefined) return;
    if (isTrial && isCaused) poll.failed += 1;
    const endings = answer && [{ ...answer, client_group: group, count: 1 }];
    (isTrial ? poll.trial : poll.others).push({ route: `route-${rank}`, successes: answer ? 0 : 1, endings });
  });
  const { expected = [], pods = 2 } = setting;
  const sides = { trial: new Tally(expected), others: new Tally(expected), pods };
  for (const [index, { trial, others }] of polls.entries()) {
    sides.trial.add(trial);
    sides.others.add(others);
    const seconds = (index + 1) * POLL;
    const progress = seconds < SETTLING_TIME ? "early" : "settled";
    const outcome = decide(sides, seconds === DURATION ? "over" : progress, 500);
    if (outcome !== undefined) return { ...outcome, seconds, failed: polls.map((poll) => poll.failed) };
  }
  throw new Error("the last comparison had no result");
}
