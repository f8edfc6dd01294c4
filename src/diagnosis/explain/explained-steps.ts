/** Describes the steps of the route that took a request. */
import { decodeRoute, parseRouteId, type RouteValue } from "../../common/route-format.ts";
import { decodeListener } from "../route-table/maps/listener-entries.ts";
import { type RouteData, type Step, stepsOfFlags } from "../route-table/maps/route-data.ts";
import { stepDescription } from "../route-table/maps/step-descriptions.ts";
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

export const listenerFiltersOf = ({ log }: Observation): RouteValue | undefined =>
  decodeListener(log.gateway_listener ?? "")?.filters;

function explainListenerSteps(data: RouteData, observed: Observation, { id, chain }: RouteValue): ExplainedStep[] {
  const { kind, namespace, name, position: listener = "" } = parseRouteId(id);
  const owner = `${kind === "gateway" ? "Gateway" : "ListenerSet"} ${namespace}/${name}`;
  // An equal step of the route may have answered.
  const hasAnswered = observed.log.route_id === id;
  return data.steps(chain).map(({ text, ...step }) => ({
    ...step,
    description: stepDescription(step.name),
    answered: (hasAnswered && observed.steps.get(text)) || undefined,
    sources: [`filters.requests of the listener ${decodeURIComponent(listener)} of ${owner}`],
  }));
}

/** The filters of the listener, and then the steps of the route if the request has passed them. */
export function explainSteps(data: RouteData, observed: Observation, sources: StepSources): ExplainedStep[] {
  const filters = listenerFiltersOf(observed);
  if (filters === undefined) return explainRouteSteps(data, observed, sources);
  const ofRoute = observed.log.route_id === filters.id ? [] : explainRouteSteps(data, observed, sources);
  return [...explainListenerSteps(data, observed, filters), ...ofRoute];
}

function explainRouteSteps(data: RouteData, observed: Observation, sources: StepSources): ExplainedStep[] {
  // A flag of the route causes this redirect, so it is not among the steps that Lua reports.
  const redirect = wasRedirectedToHttps(observed) ? stepsOfFlags(observed.log.route_flags ?? "") : [];
  return [...redirect, ...listSteps(data, observed)].map(({ text, ...step }) => ({
    ...step,
    description: stepDescription(step.name),
    answered: redirect[0]?.text === text ? observed.status : observed.steps.get(text) || undefined,
    sources: sources.get(text) ?? [],
  }));
}
