/**
 * Generates the probes for a rule. For `*.example.com/api` with the condition `x-beta: 1`, the plain probe is
 * `GET haptic-check.example.com/api` with that header. The other probes vary its path, its client or the pod's
 * response.
 */
import { parseRouteId } from "../../../common/route-format.ts";
import { OUTSIDER, type Probe, type Sensitivities, varyProbe } from "../traffic/probe.ts";
import {
  encodePath,
  exampleHost,
  exampleOrigin,
  examplePaths,
  exampleTexts,
  requestsFor,
  WORD,
} from "../traffic/requests.ts";
import { addressIn, type Network } from "../../../diagnosis/route-table/index.ts";
import { hostOfHeader, isHostCondition } from "./conditions.ts";
import { directivesOf } from "./nginx-snippets.ts";
import { coversHost, coversByPrefix, isGuarded, type Rule } from "./rules.ts";
import { ofKind, type Setting, valueOf } from "./setting.ts";

const MAX_NEIGHBORS = 16;

export const pathsOf = ({ match, path }: Rule): string[] => (match === "regex" ? examplePaths(path) : [path || "/"]);

/** The words in one field of all the rule's settings of a kind. */
const wordsOf = ({ settings }: Rule, kind: string | RegExp, field: string): string[] =>
  ofKind(settings, kind).flatMap((setting) => valueOf(setting, field).match(/\S+/g) ?? []);

/** A header or a query parameter that meets the condition. */
function toPair(condition: Setting): [name: string, value: string] {
  const value = valueOf(condition, "value");
  return [valueOf(condition, "name"), valueOf(condition, "is_pattern") === "true" ? exampleTexts(value)[0]! : value];
}

/** A request that meets the rule's conditions, if possible from an unknown client. */
export function plainProbe(rule: Rule, path = pathsOf(rule)[0]!): Probe {
  const { conditions, listener, passesThrough } = rule;
  const isGrpc = parseRouteId(rule.id).kind === "grpcroute";
  const query = new URLSearchParams(ofKind(conditions, /^if_(any_)?query$/).map(toPair)).toString();
  const [client] = valueOf(ofKind(conditions, "if_client")[0], "value").split("/");
  const headers = ofKind(conditions, /^if_(any_)?header$/).filter((each) => !isHostCondition(each));
  // The host comes from a condition on the Host header, from an expression, or from the rule.
  const hostHeaders = conditions.filter(isHostCondition).map((each) => toPair(each)[1]);
  const authority = hostHeaders.find((value) => coversHost(rule, hostOfHeader(value)));
  const hostPattern = rule.host === "" ? valueOf(ofKind(conditions, /^if_(unclaimed_)?host$/)[0], "pattern") : "";
  const ownHost = hostPattern === "" ? rule.host : exampleTexts(hostPattern)[0]!;
  const host = exampleHost(authority === undefined ? ownHost : hostOfHeader(authority));
  return {
    ...listener,
    host,
    method: valueOf(ofKind(conditions, "if_method")[0], "value") || (isGrpc ? "POST" : "GET"),
    target: encodePath(path) + (query && `?${query}`),
    headers: {
      ...(isGrpc && { "content-type": "application/grpc" }),
      ...Object.fromEntries(headers.map(toPair)),
      ...(authority !== undefined && authority !== host && { host: authority }),
    },
    client: client || OUTSIDER,
    variant: "",
    passesThrough,
    isStream: rule.match === "stream",
  };
}

/** The same request from a client that the rule's guards admit. */
export function authorize(rule: Rule, probe: Probe): Probe {
  const network = ofKind(rule.settings, "allow").at(-1)?.fields["list"]?.networks?.[0];
  const methods = wordsOf(rule, "allowed_methods", "methods");
  const names = wordsOf(rule, "require_headers", "names");
  return {
    ...probe,
    method: methods.includes(probe.method) ? probe.method : (methods[0] ?? probe.method),
    headers: { ...Object.fromEntries(names.map((name) => [name, WORD])), ...probe.headers },
    ...(names.length > 0 && { variant: "with the required headers" }),
    ...(network && { client: addressIn(network), variant: `from ${addressIn(network)}` }),
    ...(rule.needsCredentials && { hasCredentials: true, variant: "authorized" }),
  };
}

export const originOf = (rule: Rule): string => exampleOrigin(wordsOf(rule, /cors$|^allow_origin$/, "origins")[0]);

export const networksOf = ({ settings }: Rule): Network[] =>
  ofKind(settings, /^(allow(_hop)?|deny)$/).flatMap(({ fields }) => fields["list"]?.networks ?? []);

/** Sets of headers that select the rule's canary, or opt out of it. */
function listCanaryHeaders(rule: Rule): Probe["headers"][] {
  const [canary] = ofKind(rule.settings, "canary");
  const choices = ["always", "never"];
  const pattern = valueOf(canary, "pattern");
  const selecting = valueOf(canary, "value") || (pattern && exampleTexts(pattern)[0]!);
  const values = selecting || pattern ? [selecting] : choices;
  const headers = wordsOf(rule, "canary", "header").flatMap((name) => values.map((value) => ({ [name]: value })));
  const cookies = wordsOf(rule, "canary", "cookie").flatMap((name) => choices.map((value) => `a=1; ${name}=${value}`));
  return [...headers, ...cookies.map((cookie) => ({ cookie }))];
}

function sensitivitiesOf(rule: Rule): Sensitivities {
  const headersOf = (step: RegExp, directive: RegExp): string[] => {
    const directives = directivesOf(rule.settings).filter(({ name }) => directive.test(name));
    return [...wordsOf(rule, step, "name"), ...directives.map(({ args }) => args[0]!)];
  };
  const statuses = wordsOf(rule, /^(error|status)_pages$/, "statuses").map(Number);
  const networks = networksOf(rule).slice(0, MAX_NEIGHBORS);
  return {
    origin: originOf(rule),
    requestHeaders: headersOf(/_request_header$/, /^(more_input_headers|proxy_set_header)$/),
    responseHeaders: headersOf(/_response_header$/, /^(proxy_hide_header|more_headers|add_header)$/),
    statuses: statuses.filter((status) => status >= 200),
    clients: networks.flatMap((network) => [addressIn(network), addressIn(network, "1")]),
    canaries: listCanaryHeaders(rule),
  };
}

/** A redirect's expression matches the whole URL, so its examples can start with a scheme and a host. */
const exampleUrlPaths = (pattern: string): string[] =>
  exampleTexts(pattern).map((url) => url.replace(/^(\w*:\/\/)?[^/]*\/?/, "/"));

/** The expression of a rewrite or a redirect may select, and so hide, only some of the rule's paths. */
function listDivertedPaths(rule: Rule): string[] {
  const patternsOf = (label: string): string[] => {
    const settings = rule.settings.filter((setting) => setting.label === label);
    return settings.map((setting) => valueOf(setting, "pattern")).filter(Boolean);
  };
  const paths = [...patternsOf("rewrite").flatMap(examplePaths), ...patternsOf("redirect").flatMap(exampleUrlPaths)];
  return paths.filter((path) => coversByPrefix(rule, path));
}

/**
 * The requests that show which rule gets the paths of this one. `neighbors` are the rules that have changed and can
 * serve its host, because an expression or a condition among them may take a part of a guarded path.
 */
export function routingProbes(rule: Rule, neighbors: readonly Rule[]): Probe[] {
  const plain = plainProbe(rule);
  if (plain.isStream || plain.passesThrough) return [plain];
  const base = pathsOf(rule)[0]!.replace(/\/$/, "");
  const nearby = [`${base}/${WORD}`, `${base || "/"}x`];
  const paths = [...pathsOf(rule), ...nearby, ...rule.specialPaths, ...listDivertedPaths(rule)];
  const probes = paths.map((path) => plainProbe(rule, path));
  if (!isGuarded(rule)) return probes;
  const rivals = neighbors.filter(
    (each) => each.matcher !== rule.matcher && (each.match === "regex" || each.conditions.length > 0),
  );
  for (const rival of rivals.slice(0, MAX_NEIGHBORS)) {
    for (const path of rival.match === "regex" ? pathsOf(rival) : ["/"]) {
      probes.push({ ...plainProbe(rival, base + path), gateway: undefined, ...rule.listener, host: plain.host });
    }
  }
  const unusualSpellings = requestsFor(base, "").filter(({ guardOnly }) => guardOnly);
  return [...probes, ...unusualSpellings.map((request) => ({ ...plain, ...request, mayBeAmbiguous: true }))];
}

/** The requests that exercise the rule's settings. `plain` has reached it. */
export function behaviorProbes(rule: Rule, plain: Probe): Probe[] {
  const trusted = authorize(rule, plain);
  const variants = varyProbe(trusted, sensitivitiesOf(rule));
  // HAProxy does not read such a request, so only the client can make a difference.
  const isOpaque = plain.isStream === true || plain.passesThrough === true;
  const special = isOpaque ? [] : rule.specialPaths.map((path) => authorize(rule, plainProbe(rule, path)));
  return [trusted, ...special, ...variants.filter(({ client }) => !isOpaque || client !== trusted.client)];
}
