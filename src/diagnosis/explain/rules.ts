/**
 * Describes the rules of a request's host. HAProxy picks the matching rule; this file only explains why the others did
 * not win.
 */
import { isDefaultRouteId } from "../../common/route-format.ts";
import { hostOfScope } from "../route-table/hosts.ts";
import { patternOf, type Step } from "../route-table/maps/route-data.ts";
import { coversPath, hasFlag, isBelow, type Route, servesHost } from "../route-table/routes.ts";
import type { RouteTable } from "../route-table/table.ts";
import type { Observation } from "./sandbox.ts";

export interface Rule {
  /** KIND/NAMESPACE/NAME/SUFFIX, as in the access log. */
  readonly id: string;
  readonly match: string;
  /** Why the rule was not chosen. Absent for the chosen rule. */
  readonly reason?: string;
}

const ANY_HOST = "any host";

/** Whether a rule takes requests for hosts that its object does not name. */
export const isCatchAll = ({ id, match }: Partial<Rule>): boolean =>
  isDefaultRouteId(id ?? "") || match?.startsWith(ANY_HOST) === true;

function describeEntry(route: Route): string {
  const { entry, path, match } = route;
  const host = hostOfScope(entry.scope ?? "") || ANY_HOST;
  if (match === "regex") return host;
  if (hasFlag(route, "implicit")) return `${host}, the paths that no rule has`;
  return `${host}, ${match === "exact" ? "exact path" : "path prefix"} ${path}`;
}

function describeCondition(step: Step): string {
  const { name, fields } = step;
  return `${name.replace(/^if_(any_|other_)?/, "").replaceAll("_", " ")} ${fields["name"] ?? patternOf(step) ?? fields["value"] ?? ""}`;
}

const OTHER_PATH = "the path does not match";
export const EXACT_ONLY = "the path does not match, but would if the rule were a prefix";
const PRECEDED = "it matches too, but the chosen rule takes precedence";

/** Lists the chosen rule first, then those that nearly matched. */
export function listRules(
  { data, entries: all }: RouteTable,
  { log, candidates }: Observation,
  isGateway: boolean,
  isTls: boolean,
): Rule[] {
  const { host = "", host_match: hostKey, path, path_match: winner, route_id: id } = log;
  if (path === undefined || (isGateway && log.gateway_listener_id === undefined)) return [];
  const mayMatch = (route: Route): boolean => route.match === "regex" || coversPath(route, path);
  const describeMiss = (route: Route): string =>
    route.match === "exact" && isBelow(route.path, path) ? EXACT_ONLY : OTHER_PATH;
  const ofHost = all.filter((route) => {
    const { listener, scope } = route.entry;
    const isOfListener = scope !== undefined && route.match !== "stream" && listener === log.gateway_listener_id;
    return isOfListener && (scope === hostKey || servesHost(route, host));
  });
  const hasFailed = ({ entry }: Route): boolean => candidates.get(entry.candidate?.id ?? "") !== undefined;
  const wasTried = ({ entry }: Route): boolean => entry.candidate === undefined || candidates.has(entry.candidate.id);
  const winners = ofHost.filter((route) => route.value === winner && mayMatch(route) && wasTried(route));
  // A rule answers a CORS preflight although only the announced request meets its conditions.
  const ofPreflight = winners.every(hasFailed) ? winners[0] : undefined;
  const port = isTls ? "https" : "http";
  const rules: Rule[] = [];
  for (const route of ofHost) {
    const candidate = route.entry.candidate?.id;
    if (candidate === undefined) continue;
    // The description of a literal path replaces the expression with which a Traefik rule tests it.
    const isShown = ({ name }: Step): boolean =>
      name !== "if_priority" && (name !== "if_path" || route.match === "regex");
    const conditions = route.entry.conditions.filter(isShown);
    const priority = route.priority === undefined ? [] : [`priority ${route.priority}`];
    const match = [describeEntry(route), ...conditions.map(describeCondition), ...priority].join(", ");
    const rule = { id: route.id, match };
    const failed = candidates.get(candidate);
    const hasWon = rule.id === id && (candidates.has(candidate) || conditions.length === 0);
    // HAProxy does not try the rules after the winner, so their port has no trace.
    const otherPort = route.portNames?.includes(port) === false && conditions.find(({ name }) => name === "if_port");
    if (!mayMatch(route)) {
      rules.push({ ...rule, reason: describeMiss(route) });
    } else if (otherPort && (!hasWon || failed !== undefined)) {
      rules.push({ ...rule, reason: `the request does not match its ${describeCondition(otherPort)}` });
    } else if (failed !== undefined && route !== ofPreflight) {
      rules.push({ ...rule, reason: `the request does not match its ${describeCondition(data.steps(failed)[0]!)}` });
    } else if (hasWon) {
      rules.push(rule);
    } else {
      rules.push({ ...rule, reason: candidates.has(candidate) ? PRECEDED : "the chosen rule takes precedence" });
    }
  }
  const plain = ofHost.filter(({ entry }) => entry.candidate === undefined);
  const chosen = plain.findLast((route) => route.value === winner && mayMatch(route));
  for (const route of plain) {
    const rule = { id: route.id, match: describeEntry(route) };
    if (route === chosen) rules.push(rule);
    else if (rule.id === id || hasFlag(route, "implicit")) continue;
    else if (!mayMatch(route)) rules.push({ ...rule, reason: describeMiss(route) });
    else if (chosen === undefined) rules.push({ ...rule, reason: PRECEDED });
    else if (route.entry.scope !== chosen.entry.scope) rules.push({ ...rule, reason: "a more specific host wins" });
    else rules.push({ ...rule, reason: chosen.match === "exact" ? "an exact path wins" : "a longer prefix wins" });
  }
  const rank = ({ reason }: Rule): number => {
    if (reason === undefined) return 0;
    return reason === OTHER_PATH ? 2 : 1;
  };
  // A GRPCRoute's path is in the map twice, with and without the key prefix `grpc|`. List each rule only once.
  const distinct = new Map(rules.map((rule) => [`${rule.id} ${rule.match}`, rule]));
  return [...distinct.values()].sort((a, b) => rank(a) - rank(b));
}
