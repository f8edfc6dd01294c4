/** Finds a request's route among those of Ingresses and IngressRoutes, as route-match.lua and traefik-match.lua do. */
import { unescape } from "node:querystring";
import { isDefaultRouteId } from "../../common/route-format.ts";
import { isListedHost, matchesPart, type Query } from "./conditions.ts";
import { scopeOfHost, wildcardOf } from "./hosts.ts";
import type { RouteData } from "./maps/route-data.ts";
import { hasDotSegments } from "./request.ts";
import type { Acceptance, RouteIndex } from "./route-index.ts";
import { hasFlag, namespaceOf, type Route } from "./routes.ts";

/** `winsTie` is true if the candidate beats a prefix of another namespace that is as long as its literal start. */
type Ranking = (candidate: Route, best: Route | undefined, winsTie: boolean) => boolean;

const wildcardScopeOf = (host: string): string => scopeOfHost(wildcardOf(host));

function readCondition(data: RouteData, { entry }: Route, name: string): Readonly<Record<string, string | undefined>> {
  const condition = entry.conditions.find((each) => each.name === name);
  return condition === undefined ? {} : data.readValues(condition);
}

/** The scope under which the host's paths are stored. The expressions are those of users' snippets. */
export function findOwnScope(data: RouteData, host: string): string | undefined {
  const hosts = data.readMap("host");
  const search = (map: string): string | undefined =>
    data
      .readMap(map)
      .entries()
      .find(([pattern]) => matchesPart(pattern, host))?.[1];
  return hosts.get(host) ?? hosts.get(wildcardScopeOf(host)) ?? search("host-regex") ?? search("host-alias-regex");
}

/** Of Traefik's rules, only a namespace's first matching one competes. Between namespaces, an exact path wins a tie. */
function onlyFirstRules(ranking: Ranking): Acceptance {
  const competed = new Set<string | undefined>();
  const isExactRule = (route: Route | undefined): boolean => route?.priority !== undefined && route.match === "exact";
  return (candidate, best) => {
    if (candidate.priority !== undefined) {
      if (competed.has(namespaceOf(candidate))) return false;
      competed.add(namespaceOf(candidate));
    }
    if (isExactRule(candidate) && !isExactRule(best)) return ranking(candidate, undefined, true);
    return ranking(candidate, best, candidate.entry.candidate?.winsTie === true);
  };
}

/** The host of an unreadable IngressRoute comes before the rules of a wider scope, as a readable rule for it would. */
function findClosedHost(index: RouteIndex, query: Query, scope: string): Route | undefined {
  const { data, host } = query;
  const facts = data.readMap("annotation-data");
  if (/^[^.]/.test(scope) || !facts.has("closed/any")) return undefined;
  return index.findCandidate(query, "~", (candidate) => {
    const list = readCondition(data, candidate, "if_listed_host");
    if (list["prefix"] === undefined) return false;
    const isReserved = list["may_be_reserved"] === "true" && !facts.has(`wildcard/${namespaceOf(candidate)}${scope}`);
    return scope === "" || (!isReserved && isListedHost(data, list, host));
  });
}

/** A Traefik rule for a wildcard or for any host outranks one of its namespace that has a lower priority. */
function findOutrankingRule(index: RouteIndex, query: Query, scope: string, found: Route): Route {
  if (found.priority === undefined) return found;
  let winner = found;
  const outranks = (candidate: Route): boolean =>
    namespaceOf(candidate) === namespaceOf(winner) && (candidate.priority ?? -Infinity) > winner.priority!;
  for (const wider of [wildcardScopeOf(query.host), ""].filter(({ length }) => length < scope.length)) {
    winner = index.findCandidate(query, `${wider}~`, onlyFirstRules(outranks)) ?? winner;
  }
  return winner;
}

/**
 * Within a namespace, a prefix wins if it is at least as long as the expression. Between namespaces, an expression
 * counts as the literal text that it starts with: the longer one wins, and then the older.
 */
function rankExpressions(index: RouteIndex, { data, path }: Query, scope: string, prefix: Route | undefined): Ranking {
  const measureStart = (route: Route): number =>
    (readCondition(data, route, "if_path")["start"] ?? "").replace(/\/$/, "").length;
  const prefixFits = (length: number): boolean =>
    index.findLongest("path-prefix", scope + `${path}/`.slice(0, length))?.value === prefix?.value;
  return (candidate, best, winsTie) => {
    if (best !== undefined && measureStart(candidate) <= measureStart(best)) return false;
    if (prefix === undefined) return true;
    if (namespaceOf(prefix) === namespaceOf(candidate)) {
      return prefixFits(Number(readCondition(data, candidate, "if_path")["length"]));
    }
    return prefixFits(measureStart(candidate) + Number(winsTie || isDefaultRouteId(prefix.id)));
  };
}

function matchScope(index: RouteIndex, query: Query, scope: string): Route | undefined {
  const key = scope + query.path;
  const exact = index.get("path-exact", key) ?? index.findFirst("path-regex", (pattern) => matchesPart(pattern, key));
  const first = exact ?? findClosedHost(index, query, scope);
  if (first !== undefined) return first;
  const prefix = index.findLongest("path-prefix", `${key}/`);
  const expression = index.findCandidate(
    query,
    `${scope}~`,
    onlyFirstRules(rankExpressions(index, query, scope, prefix)),
  );
  if (expression !== undefined) return findOutrankingRule(index, query, scope, expression);
  return index.get("path-prefix-exact", key) ?? prefix;
}

/** The host's own paths come first, then those of its wildcard, then rules without a host. */
export function matchPath(index: RouteIndex, query: Query): Route | undefined {
  const wildcard = query.data.readMap("host").get(wildcardScopeOf(query.host));
  for (const scope of new Set([query.ownScope, wildcard, ""])) {
    const route = scope === undefined ? undefined : matchScope(index, query, scope);
    if (route !== undefined) return route;
  }
  return undefined;
}

/** NGINX matches the decoded path. nginx-paths.lua has the reasons for these limits. */
function takesDecodedPath(decoded: Route, sent: Route | undefined): boolean {
  if (!hasFlag(decoded, "nginx") || hasFlag(decoded, "implicit")) return false;
  if (sent === undefined || hasFlag(sent, "implicit")) return true;
  return hasFlag(sent, "nginx") && !hasFlag(sent, "nginx-snippet") && namespaceOf(sent) === namespaceOf(decoded);
}

export function matchIngress(index: RouteIndex, query: Query): Route | undefined {
  const sent = matchPath(index, query);
  if (!/%(?!20)[2-7]/.test(query.path) || hasDotSegments(query)) return sent;
  const path = query.path.replaceAll(/%(?!20|7F)[2-7][\dA-F]/g, (escape) => unescape(escape)).replaceAll(/\/+/g, "/");
  const decoded = matchPath(index, { ...query, path });
  return decoded !== undefined && takesDecodedPath(decoded, sent) ? decoded : sent;
}
