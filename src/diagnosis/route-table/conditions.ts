/** Evaluates the conditions of a route, as base/lua/route-candidates.lua and traefik/lua/traefik-match.lua do. */
import { hash } from "node:crypto";
import { LRUCache } from "lru-cache";
import { RE2JS } from "re2js";
import { parseNetwork } from "../../common/networks.ts";
import { wildcardOf } from "./hosts.ts";
import type { RouteData, Step } from "./maps/route-data.ts";
import type { NormalRequest } from "./request.ts";

/** Ends a search whose result depends on something that the table cannot evaluate. */
export class UndecidedError extends Error {}

export interface Query extends NormalRequest {
  readonly data: RouteData;
  /** The name of the shared port, such as `https`. Undefined on a Gateway's own port. */
  readonly portName: string | undefined;
  /** The scope that host.map gives the host. */
  readonly ownScope: string | undefined;
  /** For the request that a CORS preflight announces: the headers whose values are not known. */
  readonly announcedHeaders?: ReadonlySet<string>;
}

type Values = Readonly<Record<string, string | undefined>>;

/** The libraries end a pattern with `\E`, in case it has an open `\Q`. Unlike PCRE2, RE2 rejects a surplus one. */
function compile(pattern: string): RE2JS {
  try {
    return RE2JS.compile(pattern.replaceAll(/\\Q.*?\\E|\\./gs, (token) => (token === String.raw`\E` ? "" : token)));
  } catch {
    throw new UndecidedError("a regular expression needs PCRE2");
  }
}

const expressions = new LRUCache<string, RE2JS>({ max: 1_000, memoMethod: compile });

const matchesStart = (pattern: string, text: string): boolean => expressions.memo(pattern).matcher(text).lookingAt();
const matchesWhole = (pattern: string, text: string): boolean => expressions.memo(pattern).matches(text);
export const matchesPart = (pattern: string, text: string): boolean => expressions.memo(pattern).matcher(text).find();

export const hasWord = (words: string | undefined, word: string): boolean => words?.split(" ").includes(word) ?? false;

function equalsValue({ value = "", is_pattern: isPattern }: Values, text: string | null): boolean {
  if (text === null) return false;
  return isPattern === "true" ? matchesWhole(value, text) : text === value;
}

const hasValue = ({ value = "", is_pattern: isPattern }: Values, texts: readonly string[]): boolean =>
  texts.some((text) => (isPattern === "true" ? matchesPart(value, text) : text === value));

/** Whether a closed IngressRoute lists the name. traefik/routes/closed-hosts.yaml describes the buckets. */
export function isListedHost(data: RouteData, { prefix = "" }: Values, name: string): boolean {
  const bucket = data.readMap("annotation-data").get(prefix + hash("sha256", name).slice(0, 2));
  return data.joinChunks(bucket ?? "").includes(`,${name},`);
}

function isFromNetwork({ value = "" }: Values, { client }: Query): boolean {
  if (client === undefined) throw new UndecidedError("a rule matches on the client's address");
  return parseNetwork(value)?.(client) ?? false;
}

function hasHeader(values: Values, { header, announcedHeaders }: Query): boolean {
  const { name = "" } = values;
  if (announcedHeaders?.has(name) === true) return true;
  return header(name).length > 0 && equalsValue(values, header(name).join(","));
}

const CONDITIONS = new Map<string, (values: Values, query: Query) => boolean>(
  Object.entries({
    if_priority: () => true,
    if_method: ({ value }, { method }) => method === value,
    if_port: ({ value }, { portName = "" }) => hasWord(value, portName),
    if_client: isFromNetwork,
    // The literal start spares most expressions their compilation.
    if_path: ({ pattern = "", start = "" }, { path }) =>
      path.toLowerCase().startsWith(start) && matchesStart(pattern, path),
    if_other_path: ({ pattern = "" }, { path }) => matchesStart(pattern, path),
    if_host: ({ pattern = "" }, { host }) => matchesPart(pattern, host),
    if_unclaimed_host: ({ pattern = "" }, { host, ownScope }) => ownScope === undefined && matchesPart(pattern, host),
    if_listed_host: (values, { data, host }) =>
      [host, wildcardOf(host)].some((name) => isListedHost(data, values, name)),
    if_header: hasHeader,
    if_any_header: (values, { header }) => hasValue(values, header(values["name"] ?? "")),
    if_query: (values, { query }) => equalsValue(values, new URLSearchParams(query).get(values["name"] ?? "")),
    if_any_query: (values, { query }) =>
      hasValue(values, new URLSearchParams(query.replaceAll(";", "&")).getAll(values["name"] ?? "")),
    if_not: ({ inner = "" }, query) => !holds(query.data.steps(inner)[0]!, query),
  } satisfies Record<string, (values: Values, query: Query) => boolean>),
);

export function holds(condition: Step, query: Query): boolean {
  const evaluate = CONDITIONS.get(condition.name);
  if (evaluate === undefined) throw new UndecidedError(`the condition ${condition.name} is not a bundled one`);
  return evaluate(query.data.readValues(condition), query);
}

/** Such as `header x-canary` or `method POST`. */
export function describeCondition({ name, fields }: Step): string {
  const subject = name === "if_unclaimed_host" ? "host" : name.replace(/^if_(any_|other_)?/, "");
  return `${subject} ${fields["name"] ?? fields["pattern"] ?? fields["value"] ?? ""}`;
}
