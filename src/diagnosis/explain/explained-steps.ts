/** Describes the steps of the route that took a request. */
import { decodeRoute } from "../../common/route-format.ts";
import { type RouteData, type Step, stepsOfFlags } from "../route-maps/route-data.ts";
import { stepDescription } from "../route-maps/step-descriptions.ts";
import type { Observation } from "./sandbox.ts";

export interface ExplainedStep extends Omit<Step, "text"> {
  readonly description: string | undefined;
  /** The HTTP status, if this step sent the response. */
  readonly answered: number | undefined;
  /**
   * The annotations, filters and policy sections that added the step. Empty if it comes from another field or a
   * default.
   */
  readonly sources: readonly string[];
}

/** The `sources` of each step, by its encoded form. */
export type StepSources = ReadonlyMap<string, readonly string[]>;

/** The route's steps, after the guards that ran because the path can also be read as that of another route. */
function listSteps(data: RouteData, { log, steps: ran }: Observation): Step[] {
  // Each line has a reading and its route.
  const lines = Buffer.from(log.other_routes ?? "", "base64")
    .toString()
    .split("\n")
    .filter(Boolean);
  const others = lines.map((line) => decodeRoute(line.split(" ")[1] ?? ""));
  return [
    ...others.flatMap(({ chain }) => data.steps(chain)).filter(({ text }) => ran.has(text)),
    ...data.steps(log.policy ?? ""),
    ...data.steps(log.filters ?? ""),
  ];
}

function wasRedirectedToHttps({ location, forwarded, log }: Observation): boolean {
  const isOwnRedirect = location !== undefined && forwarded === undefined;
  return isOwnRedirect && log.scheme === "http" && (log.reason ?? "https_redirect") === "https_redirect";
}

export function explainSteps(data: RouteData, observed: Observation, sources: StepSources): ExplainedStep[] {
  // A flag of the route causes this redirect, so it is not among the steps that Lua reports.
  const redirect = wasRedirectedToHttps(observed) ? stepsOfFlags(observed.log.route_flags ?? "") : [];
  return [...redirect, ...listSteps(data, observed)].map(({ text, ...step }) => ({
    ...step,
    description: stepDescription(step.name),
    answered: redirect[0]?.text === text ? observed.status : observed.steps.get(text) || undefined,
    sources: sources.get(text) ?? [],
  }));
}
