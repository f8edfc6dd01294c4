/**
 * Describes the rules of a request's host. HAProxy picks the matching rule; this file only explains why the others did
 * not win.
 */
import { decodeRoute, patternOf, type RouteData, type Step } from "./route-data.ts";
import type { Observation } from "./sandbox.ts";

export interface Rule {
  /** KIND/NAMESPACE/NAME/SUFFIX, as in the access log. */
  readonly id: string;
  readonly match: string;
  /** Why the rule was not chosen. Absent for the chosen rule. */
  readonly reason?: string;
}

interface Entry {
  readonly value: string;
  /** A host, `.suffix` for a wildcard, or "" for any host. */
  readonly scope: string;
  /** "" if the path is matched by a regular expression. */
  readonly path: string;
  readonly isExact: boolean;
}

/**
 * Parses the map keys: HOST/PATH and HOST~, or [=~]HOST|LISTENER/PATH for a Gateway. `=` marks an exact path, and `~` a
 * regular expression.
 */
function listEntries(data: RouteData, maps: readonly string[], listener: string | undefined): Entry[] {
  const pattern = listener === undefined ? /^()([^/~]*)()(?:~|(\/.*))$/ : /^(?:grpc\|)?([=~]?)([^|]*)\|([^/]*)(\/.*)?$/;
  return maps.flatMap((name) =>
    [...data.readMap(name)].flatMap(([key, value]) => {
      const [, mark, scope = "", owner, path = ""] = pattern.exec(key) ?? [];
      if (owner !== (listener ?? "")) return [];
      return { value, scope, path: mark === "~" ? "" : path, isExact: mark === "=" || name === "path-exact" };
    }),
  );
}

function describeEntry({ scope, path, isExact }: Entry): string {
  const host = scope === "" ? "any host" : scope.replace(/^\./, "*.");
  if (path === "") return host;
  return `${host}, ${isExact ? `exact path ${path}` : `path prefix ${path.replace(/(?<=.)\/$/, "")}`}`;
}

function describeCondition(step: Step): string {
  const { name, fields } = step;
  return `${name.replace(/^if_/, "").replaceAll("_", " ")} ${fields["name"] ?? patternOf(step) ?? fields["value"] ?? ""}`;
}

const OTHER_PATH = "the path does not match";
const PRECEDED = "it matches too, but the chosen rule takes precedence";

/** Lists the chosen rule first, then those that nearly matched. */
export function listRules(data: RouteData, { log, candidates }: Observation, isGateway: boolean): Rule[] {
  const { host = "", host_match: hostKey, path, path_match: winner, route_id: id } = log;
  if (path === undefined || (isGateway && log.gateway_listener_id === undefined)) return [];
  const coversHost = (scope: string): boolean =>
    [host, hostKey, "", host.replace(/^[^.]+/, "")].includes(scope) ||
    (isGateway && scope.startsWith(".") && host.endsWith(scope));
  const coversPath = (entry: Entry): boolean =>
    entry.isExact ? path === entry.path : `${path}/`.startsWith(entry.path);
  const listener = log.gateway_listener_id;
  const ofHost = (...maps: string[]): Entry[] =>
    listEntries(data, maps, listener).filter(({ scope }) => coversHost(scope));
  const rules: Rule[] = [];
  for (const list of ofHost("candidate-lists")) {
    for (const candidate of data.candidateIds(list.value)) {
      const [, chain = "", value = ""] = /^([^:]*):(.*)/.exec(data.readMap("candidate-entries").get(candidate)!) ?? [];
      const conditions = data.steps(chain).map(describeCondition);
      const rule = { id: decodeRoute(value).id, match: [describeEntry(list), ...conditions].join(", ") };
      const failed = candidates.get(candidate);
      const hasWon = rule.id === id && (candidates.has(candidate) || conditions.length === 0);
      if (!coversPath(list)) rules.push({ ...rule, reason: OTHER_PATH });
      else if (failed !== undefined)
        rules.push({ ...rule, reason: `the request does not match its ${describeCondition(data.steps(failed)[0]!)}` });
      else if (hasWon) rules.push(rule);
      else rules.push({ ...rule, reason: candidates.has(candidate) ? PRECEDED : "the chosen rule takes precedence" });
    }
  }
  const entries = listener === undefined ? ofHost("path-exact", "path-prefix") : ofHost("gateway-paths");
  const chosen = entries.findLast((entry) => entry.value === winner && coversPath(entry));
  for (const entry of entries) {
    const rule = { id: decodeRoute(entry.value).id, match: describeEntry(entry) };
    if (entry === chosen) rules.push(rule);
    else if (rule.id === id) continue;
    else if (!coversPath(entry)) rules.push({ ...rule, reason: OTHER_PATH });
    else if (chosen === undefined) rules.push({ ...rule, reason: PRECEDED });
    else if (entry.scope !== chosen.scope) rules.push({ ...rule, reason: "a more specific host wins" });
    else rules.push({ ...rule, reason: chosen.isExact ? "an exact path wins" : "a longer prefix wins" });
  }
  const rank = ({ reason }: Rule): number => (reason === undefined ? 0 : reason === OTHER_PATH ? 2 : 1);
  // A GRPCRoute's path is in the map twice, with and without the key prefix `grpc|`. List each rule only once.
  const distinct = new Map(rules.map((rule) => [`${rule.id} ${rule.match}`, rule]));
  return [...distinct.values()].sort((a, b) => rank(a) - rank(b));
}
