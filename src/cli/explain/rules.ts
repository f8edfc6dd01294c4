/** Describes the rules of a request's host. HAProxy has chosen the winner; this only words why the others lost. */
import { decodeRoute, type RouteData, type Step } from "./route-data.ts";
import type { Observation } from "./sandbox.ts";

export interface Rule {
  /** KIND/NAMESPACE/NAME/SUFFIX, as in the access log. */
  readonly id: string;
  readonly match: string;
  /** Why it lost. Absent for the rule that matched. */
  readonly reason?: string;
}

interface Entry {
  readonly value: string;
  /** A host, `.suffix` for a wildcard, or "" for any host. */
  readonly scope: string;
  readonly path: string;
  readonly isExact: boolean;
}

function listEntries(data: RouteData, listener: string | undefined): Entry[] {
  const [pattern, maps] =
    listener === undefined
      ? [/^()([^/]*)()(\/.*)/, ["path-exact", "path-prefix"]]
      : [/^(?:grpc\|)?(=?)([^|]*)\|([^/]*)(\/.*)/, ["gateway-paths"]];
  return maps.flatMap((name) =>
    [...data.readMap(name)].flatMap(([key, value]) => {
      const [, mark, scope = "", owner, path] = pattern.exec(key) ?? [];
      if (path === undefined || owner !== (listener ?? "")) return [];
      return { value, scope, path, isExact: mark === "=" || name === "path-exact" };
    }),
  );
}

function describeEntry({ scope, path, isExact }: Entry): string {
  const host = scope === "" ? "any host" : scope.replace(/^\./, "*.");
  return `${host}, ${isExact ? `exact path ${path}` : `path prefix ${path.replace(/(?<=.)\/$/, "")}`}`;
}

const describeCondition = ({ name, fields }: Step): string =>
  `${name.replace(/^if_/, "").replaceAll("_", " ")} ${fields["name"] ?? fields["pattern"] ?? fields["value"] ?? ""}`;

const PRECEDED = "it matches too, but the chosen rule takes precedence";

/** The rule that matched comes first, then those that nearly did. */
export function listRules(data: RouteData, { log, candidates }: Observation, isGateway: boolean): Rule[] {
  const { host = "", host_match: hostKey, path, path_match: winner, route_id: id } = log;
  if (path === undefined || (isGateway && log.gateway_listener_id === undefined)) return [];
  const coversHost = (scope: string): boolean =>
    [host, hostKey, "", host.replace(/^[^.]+/, "")].includes(scope) ||
    (isGateway && scope.startsWith(".") && host.endsWith(scope));
  const rules: Rule[] = [];
  for (const [candidate, failed] of candidates) {
    const [, conditions = "", value = ""] =
      /^([^:]*):(.*)/.exec(data.readMap("candidate-entries").get(candidate)!) ?? [];
    const rule = { id: decodeRoute(value).id, match: data.steps(conditions).map(describeCondition).join(", ") };
    if (failed !== undefined)
      rules.push({ ...rule, reason: `the request does not match its ${describeCondition(data.steps(failed)[0]!)}` });
    else rules.push(rule.id === id ? rule : { ...rule, reason: PRECEDED });
  }
  const entries = listEntries(data, log.gateway_listener_id).filter(({ scope }) => coversHost(scope));
  const coversPath = (entry: Entry): boolean =>
    entry.isExact ? path === entry.path : `${path}/`.startsWith(entry.path);
  const chosen = entries.findLast((entry) => entry.value === winner && coversPath(entry));
  for (const entry of entries) {
    const rule = { id: decodeRoute(entry.value).id, match: describeEntry(entry) };
    if (entry === chosen) rules.push(rule);
    else if (rule.id === id) continue;
    else if (!coversPath(entry)) rules.push({ ...rule, reason: "the path does not match" });
    else if (chosen === undefined) rules.push({ ...rule, reason: PRECEDED });
    else if (entry.scope !== chosen.scope) rules.push({ ...rule, reason: "a more specific host wins" });
    else rules.push({ ...rule, reason: chosen.isExact ? "an exact path wins" : "a longer prefix wins" });
  }
  const rank = ({ reason }: Rule): number => (reason === undefined ? 0 : reason.startsWith("the path") ? 2 : 1);
  return rules.sort((a, b) => rank(a) - rank(b));
}
