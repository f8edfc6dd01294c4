/** Turns the counts of both sides into a result that explains itself. */
import type { TrialProgress, TrialResult } from "../../../machines/trial/trial.ts";
import { countNeededVotes, type Difference, findDifferences, type Sides } from "./rule.ts";
import { type AnswerCount, NO_ROUTE } from "./tally.ts";

/** With fewer requests on the trial pod, even a route that fails all of them may get too few votes. */
const ENOUGH_REQUESTS = 50;
const MAX_LISTED = 10;

function describeDifference({ route, description, trial, others }: Difference): string {
  const reasons = [...trial.answer.reasons].filter((reason) => reason !== undefined);
  const answer = reasons.length === 0 ? description : `${description} (${reasons.join(", ")})`;
  const own = `${trial.answer.total} of ${trial.chances} ${route === undefined ? "routes" : "requests"}`;
  const rest = `${others.answer?.total ?? 0} of ${others.chances}`;
  return `${route ?? "all routes"}: ${answer} for ${own} on the trial pod, and ${rest} on the others`;
}

function listDifferences(differences: readonly Difference[]): string[] {
  const lines = differences.slice(0, MAX_LISTED).map(describeDifference);
  return differences.length > MAX_LISTED ? [...lines, `and ${differences.length - MAX_LISTED} more`] : lines;
}

/** The entries of `trial.expect` that cover an answer. */
const formatExpectations = ({ status, reasons }: AnswerCount): string[] =>
  [...reasons].map((reason) =>
    reason === undefined ? `{status: ${status}}` : `{status: ${status}, reason: ${reason}}`,
  );

function describeCoverage({ trial, others }: Sides): string {
  const routes = [...new Set([...trial.routes.keys(), ...others.routes.keys()])].filter((name) => name !== NO_ROUTE);
  const covered = routes.filter((name) => (trial.routes.get(name)?.requests ?? 0) >= ENOUGH_REQUESTS);
  return (
    `The trial pod answered ${trial.requests} requests, and the others ${others.requests}. ` +
    `${covered.length} of ${routes.length} routes with traffic had at least ${ENOUGH_REQUESTS} on the trial pod.`
  );
}

/** The advice comes before the list, because an Event holds only the first 1,024 characters. */
function withdraw(sides: Sides, worse: readonly Difference[]): TrialResult {
  const expectations = new Set(worse.flatMap(({ trial }) => formatExpectations(trial.answer)));
  const lines = [
    `The new release answers differently. If that is intended, add ${[...expectations].join(", ")} to trial.expect.`,
    describeCoverage(sides),
    ...listDifferences(worse),
  ];
  return { result: "Withdrawn", message: lines.join("\n") };
}

function pass(sides: Sides, differences: readonly Difference[]): TrialResult {
  const { expectedAnswers } = sides.trial;
  const lines = [
    describeCoverage(sides),
    "A fault on a route with fewer requests can go unnoticed. The content of responses and failed TLS handshakes were not compared.",
  ];
  if (expectedAnswers > 0) lines.push(`${expectedAnswers} answers of the trial pod matched trial.expect.`);
  if (differences.length > 0) lines.push("Too few clients got these to count:", ...listDifferences(differences));
  return { result: "Passed", message: lines.join("\n") };
}

/** Undefined while the trial goes on. */
export function decide(sides: Sides, progress: TrialProgress, minRequests: number): TrialResult | undefined {
  const differences = findDifferences(sides);
  const needed = countNeededVotes(sides, progress !== "early");
  const worse = differences.filter(({ votes }) => votes >= needed);
  if (worse.length > 0) return withdraw(sides, worse);
  if (progress !== "over") return undefined;
  if (Math.min(sides.trial.requests, sides.others.requests) >= minRequests) return pass(sides, differences);
  const advice = `Each side needs ${minRequests} requests. Raise trial.duration, or lower trial.minRequests.`;
  return { result: "Inconclusive", message: `${describeCoverage(sides)} ${advice}` };
}
