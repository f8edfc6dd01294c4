/** The requests that both forms get. */
import { decodeChain } from "../../common/route-format.ts";
import {
  exampleHost,
  exampleOrigin,
  examplePaths,
  type Request,
  requestsFor,
  snippetPaths,
  WORD,
} from "../requests.ts";
import { covers, intersects } from "./gateway.ts";
import { programsOf } from "./nginx-program.ts";
import { passesThrough } from "./passthrough.ts";
import { hostsOf, listOf, redirectingHosts } from "./rules.ts";
import { snippetHeaders } from "./snippets.ts";
import type { ConversionContext, IngressRoute } from "./types.ts";

export interface Probe extends Request {
  readonly scheme: "http" | "https";
  readonly host: string;
  /** The name in the TLS handshake, if it is not the host. */
  readonly serverName?: string;
  readonly client: string;
  /** Describes the client or the pod, if the URL does not say it all. */
  readonly variant: string;
  /** Checks of passwords, keys, tokens and sessions pass. */
  readonly hasCredentials?: boolean;
  /** The status with which pods and auth services respond. */
  readonly upstreamStatus?: number;
  /** Further headers of their response. */
  readonly podHeaders?: Readonly<Record<string, string>>;
  /** The Service that would answer has no ready pod. */
  readonly withoutPods?: boolean;
  /** The pod ends TLS itself. */
  readonly passesThrough?: boolean;
  /** The route has an NGINX snippet, which cannot run for another route's request. */
  readonly mayBeAmbiguous?: boolean;
  /** Services between which HAProxy chooses at random. */
  readonly weighted?: readonly string[];
}

const MAX_ALTERNATIVES = 4;
/** Applications send these themselves, and proxies add them. */
const POD_HEADERS = ["content-security-policy", "strict-transport-security", "access-control-allow-origin", "vary"];
const UPGRADE = { connection: "upgrade", upgrade: "websocket", "sec-websocket-key": "aGFwdGljLWNoZWNrLWtleQ==" };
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

/** Gives a value to each header that the route changes on one side. */
function changedHeaders(route: IngressRoute, side: string, context: ConversionContext): Record<string, string> {
  const steps = decodeChain(route.steps).filter(({ name }) => name.endsWith(`_${side}_header`));
  const names = [
    ...steps.map(({ values }) => values[0]!),
    ...snippetHeaders(programsOf(route, context), side),
    ...(side === "response" ? POD_HEADERS : []),
  ].map((name) => name.toLowerCase().replace("*", WORD));
  const isFree = (name: string): boolean => /^(?!(host|connection|upgrade|content-\w+)$)[-.\w]+$/.test(name);
  return Object.fromEntries(names.filter(isFree).map((name) => [name, WORD]));
}

const pathsOf = ({ match, path }: IngressRoute): string[] =>
  match === "regex" ? examplePaths(path).slice(0, MAX_ALTERNATIVES) : [path];

/** The same request from an unknown client, and from one that the route's guards admit. */
function clientsOf(route: IngressRoute, host: string, scheme: Probe["scheme"], request: Request): [Probe, Probe] {
  const allowed = listOf(route, "allowlist-source-range").find((network) => !network.startsWith("!"));
  const weighted = isWeighted(route) && { weighted: servicesOf(route) };
  const anonymous = {
    ...request,
    scheme,
    host,
    client: OUTSIDER,
    variant: "",
    ...weighted,
    ...(passesThrough(route) && { passesThrough: true }),
  };
  return [
    anonymous,
    { ...anonymous, client: addressOf(allowed ?? OUTSIDER), hasCredentials: true, variant: "authorized" },
  ];
}

/** Varies the client, the pods and the connection of a request that the route serves. */
function variantsOf(route: IngressRoute, trusted: Probe, origin: string, context: ConversionContext): Probe[] {
  const failing = [...new Set([401, 503, ...listOf(route, "custom-errors").slice(0, 2).map(Number)])];
  const networks = [...listOf(route, "allowlist-source-range"), ...listOf(route, "denylist-source-range")];
  const headers = { ...changedHeaders(route, "request", context), ...VISITOR_HEADERS, origin };
  const podHeaders = changedHeaders(route, "response", context);
  return [
    { ...trusted, scheme: "http", headers: { origin } },
    { ...trusted, target: `${trusted.target}?a=1&b=%20`, headers },
    { ...trusted, method: "OPTIONS", headers: { origin, "access-control-request-method": "PUT" } },
    { ...trusted, method: "DELETE" },
    { ...trusted, headers: UPGRADE, variant: "WebSocket" },
    { ...trusted, headers: { origin }, podHeaders, variant: "pods send their own headers" },
    ...(isWeighted(route) ? [] : [{ ...trusted, withoutPods: true, variant: "no pod is ready" }]),
    ...failing.map((status) => ({ ...trusted, upstreamStatus: status, variant: `pods respond ${status}` })),
    ...networks
      .slice(0, 32)
      .map(addressOf)
      .map((client) => ({ ...trusted, client, variant: `from ${client}` })),
    ...canaryHeaders(route).map((each) => ({ ...trusted, headers: each, weighted: [], variant: JSON.stringify(each) })),
  ];
}

/** `weighted` has the Services of the weighted routes that get the requests which miss this path. */
function probesOfPath(
  route: IngressRoute,
  path: string,
  { host, scheme, weighted }: Required<Pick<Probe, "host" | "scheme" | "weighted">>,
): Probe[] {
  const [first, below, ...others] = requestsFor(path, originOf(route)) as [Request, Request, ...Request[]];
  const [anonymous, trusted] = clientsOf(route, host, scheme, first);
  const mayBeAmbiguous = route.flags.includes("nginx-snippet") && !route.isLocation;
  const { target } = first;
  return [
    { ...anonymous, weighted },
    ...others.map((request) => ({ ...anonymous, ...request, weighted, mayBeAmbiguous })),
    ...[below.target, `${target}x`, target.toUpperCase(), target.replace(/\/$/, "")]
      .filter((each) => each !== target && each !== "")
      .map((each) => ({ ...trusted, target: each, weighted })),
  ];
}

const originOf = (route: IngressRoute): string => exampleOrigin(listOf(route, "cors-allow-origin")[0]);
const plainGet = (route: IngressRoute): Request => requestsFor(pathsOf(route)[0]!, "")[0]!;

/** All routes that are converted, by how they affect the requests for others. */
interface Neighbors {
  readonly wildcards: readonly IngressRoute[];
  readonly weighted: readonly IngressRoute[];
  /** Another host with the same certificate. */
  siblingOf(host: string): string | undefined;
}

/**
 * The probes for the hosts of `own`. They include the paths of all routes that could serve those hosts, because a
 * request must not fall to another route than before.
 */
export function probesOf(
  own: readonly IngressRoute[],
  neighbors: Neighbors,
  servesHTTPS: (host: string) => boolean,
  context: ConversionContext,
): Probe[] {
  const { wildcards, weighted } = neighbors;
  const addressOn = (host: string): Required<Pick<Probe, "host" | "scheme" | "weighted">> => ({
    host: exampleHost(host),
    scheme: servesHTTPS(host) ? "https" : "http",
    weighted: weighted.filter((each) => hostsOf(each).some((name) => covers(name, host))).flatMap(servicesOf),
  });
  const outline = (route: IngressRoute, host: string): Probe[] => {
    const address = addressOn(host);
    const [, trusted] = clientsOf(route, address.host, address.scheme, plainGet(route));
    const similar = probesOfPath(route, pathsOf(route)[0]!, address).filter(({ method }) => method === "GET");
    return [...similar, { ...trusted, ...address }, { ...trusted, ...address, scheme: "http" }];
  };
  const probes = own.flatMap((route) => {
    const address = addressOn(route.host);
    const [, trusted] = clientsOf(route, address.host, address.scheme, plainGet(route));
    const root: IngressRoute = { ...route, match: "prefix", path: "/", canary: null };
    const named = route.isLocation
      ? []
      : snippetPaths((route.settings["server-snippet"]?.value as string | undefined) ?? "");
    // A load balancer in front may send one fixed name, or none.
    const serverNames = address.scheme === "https" ? ["", neighbors.siblingOf(route.host) ?? []].flat() : [];
    return [
      ...pathsOf(route).flatMap((path) => probesOfPath(route, path, address)),
      ...named.map((path) => ({ ...trusted, ...address, target: requestsFor(path, "")[0]!.target })),
      ...variantsOf(route, trusted, originOf(route), context),
      ...serverNames.map((name) => ({
        ...trusted,
        serverName: name && exampleHost(name),
        guardOnly: true,
        variant: name ? `SNI ${name}` : "no SNI",
      })),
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
