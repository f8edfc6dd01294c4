/** The requests that both forms get. */
import { encodePath, examplePaths } from "../requests.ts";
import { covers, intersects } from "./gateway.ts";
import { hostsOf, listOf, redirectingHosts } from "./rules.ts";
import type { IngressRoute } from "./types.ts";

export interface Probe {
  readonly scheme: "http" | "https";
  readonly host: string;
  readonly method: string;
  readonly target: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly client: string;
  /** Describes the client or the pod, if the URL does not say it all. */
  readonly variant: string;
  /** Checks of passwords, keys, tokens and sessions pass. */
  readonly hasCredentials?: boolean;
  /** The status with which pods and auth services respond. */
  readonly upstreamStatus?: number;
  /** An unusual spelling of a path. It counts only if it gets past a guard. */
  readonly guardOnly?: boolean;
  /** Services between which HAProxy chooses at random. */
  readonly weighted?: readonly string[];
}

const WORD = "haptic-check";
const OUTSIDER = "192.0.2.77";
const VISITOR_HEADERS = {
  accept: "text/html",
  "accept-encoding": "gzip",
  authorization: "Bearer check",
  cookie: "session=check",
  x_underscore: "check",
  "x-forwarded-for": "198.51.100.7",
};

const addressOf = (network: string): string => network.replaceAll(/^!|\/.*/g, "");
export const concreteHost = (host: string): string => (host === "" ? `${WORD}.invalid` : host.replace("*", WORD));

export const describeProbe = ({ method, scheme, host, target, variant }: Probe): string =>
  `${method} ${scheme}://${host}${target}${variant && ` (${variant})`}`;

/** The headers with which a client selects a canary, or opts out of it. */
function canaryHeaders({ canary }: IngressRoute): Record<string, string>[] {
  const own = (canary?.settings ?? {}) as Partial<Record<string, string>>;
  const [name, cookie] = [own["canary-by-header"], own["canary-by-cookie"]];
  const values = own["canary-by-header-pattern"] ? [] : [own["canary-by-header-value"] ?? ["always", "never"]].flat();
  return [
    ...(name === undefined ? [] : values.map((value) => ({ [name]: value }))),
    ...(cookie === undefined ? [] : ["always", "never"].map((value) => ({ cookie: `a=1; ${cookie}=${value}` }))),
  ];
}

export const isWeighted = ({ canary }: IngressRoute): boolean => Boolean(canary?.settings["canary-weight"]);

const servicesOf = ({ backend, canary }: IngressRoute): string[] =>
  [backend, canary?.path.backend].flatMap((each) => each?.service?.name ?? []);

/** `weighted` has the Services of the weighted routes that get the requests which miss this path. */
function probesOfPath(route: IngressRoute, host: string, scheme: Probe["scheme"], weighted: string[]): Probe[] {
  const path = encodePath(route.match === "regex" ? examplePaths(route.path)[0]! : route.path);
  const base = path.replace(/\/$/, "");
  const allowed = listOf(route, "allowlist-source-range");
  const origin = (listOf(route, "cors-allow-origin")[0] ?? "")
    .replace(/^\*?$/, `https://${WORD}.invalid`)
    .replace("*", WORD);
  const anonymous: Probe = {
    scheme,
    host,
    method: "GET",
    target: path,
    headers: {},
    client: OUTSIDER,
    variant: "",
    ...(isWeighted(route) && { weighted: servicesOf(route) }),
  };
  const trusted: Probe = {
    ...anonymous,
    client: addressOf(allowed.find((network) => !network.startsWith("!")) ?? OUTSIDER),
    hasCredentials: true,
    variant: "authorized",
  };
  const failing = [...new Set([401, 503, ...listOf(route, "custom-errors").slice(0, 2).map(Number)])];
  const clients = [...allowed, ...listOf(route, "denylist-source-range")].slice(0, 32).map(addressOf);
  // A snippet cannot run for another route's request, so HAProxy refuses these spellings even if it guards nothing.
  const unusual =
    base === "" || route.flags.includes("nginx-snippet") ? [] : [`${base};a=1`, `${base}%2F${WORD}`, `/${path}`];
  return [
    anonymous,
    { ...trusted, scheme: "http" },
    { ...trusted, target: `${path}?a=1&b=%20`, headers: { ...VISITOR_HEADERS, origin } },
    { ...trusted, method: "OPTIONS", headers: { origin, "access-control-request-method": "PUT" } },
    { ...anonymous, method: "OPTIONS", headers: { origin, "access-control-request-method": "PUT" } },
    { ...trusted, method: "DELETE" },
    ...[`${base}/${WORD}`, `${path}x`, path.toUpperCase(), base]
      .filter((each) => each !== path && each !== "")
      .map((target) => ({ ...trusted, target, weighted })),
    ...failing.map((status) => ({ ...trusted, upstreamStatus: status, variant: `pods respond ${status}` })),
    ...clients.map((client) => ({ ...trusted, client, variant: `from ${client}` })),
    ...unusual.map((target) => ({ ...anonymous, target, guardOnly: true })),
    ...canaryHeaders(route).map((headers) => ({ ...trusted, headers, weighted: [], variant: JSON.stringify(headers) })),
  ];
}

/**
 * The probes for the hosts of `own`. They include the paths of all routes that could serve those hosts, because a
 * request must not fall to another route than before.
 */
export function probesOf(
  own: readonly IngressRoute[],
  { wildcards, weighted }: Readonly<Record<"wildcards" | "weighted", readonly IngressRoute[]>>,
  servesHTTPS: (host: string) => boolean,
): Probe[] {
  const probes = own.flatMap((route) => {
    const schemeOf = (host: string): Probe["scheme"] => (servesHTTPS(host) ? "https" : "http");
    const root: IngressRoute = { ...route, match: "prefix", path: "/", canary: null };
    const weightedOn = (host: string): string[] =>
      weighted.filter((each) => hostsOf(each).some((name) => covers(name, host))).flatMap(servicesOf);
    const outline = (each: IngressRoute, host: string): Probe[] =>
      probesOfPath(each, concreteHost(host), schemeOf(host), [])
        .filter(({ method, variant }) => method === "GET" && /^(authorized)?$/.test(variant))
        .map((probe) => ({ ...probe, weighted: weightedOn(host) }));
    return [
      ...probesOfPath(route, concreteHost(route.host), schemeOf(route.host), weightedOn(route.host)),
      ...hostsOf(route)
        .slice(1)
        .flatMap((alias) => outline(route, alias)),
      ...(own.some(({ host, path }) => host === route.host && path === "/") ? [] : outline(root, route.host)),
      ...redirectingHosts(route).flatMap((host) => outline(root, host)),
      ...wildcards
        .filter(({ host }) => host !== route.host && intersects(host, route.host) && host.length < route.host.length)
        .flatMap((other) => outline(other, route.host)),
    ];
  });
  return [...new Map(probes.map((probe) => [JSON.stringify(probe), probe])).values()];
}
