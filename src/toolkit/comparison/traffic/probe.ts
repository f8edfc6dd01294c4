/** A request that both versions get, and its usual variants. */
import { type Request, WORD } from "./requests.ts";

/** A port that clients connect to. */
export interface Listener {
  readonly scheme: "http" | "https";
  readonly port: number;
  /** `NAMESPACE/NAME` of a Gateway with its own address. Absent for the address of the Ingresses. */
  readonly gateway?: string | undefined;
}

export interface Probe extends Request, Partial<Listener> {
  readonly scheme: Listener["scheme"];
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
  /** For a TCP or TLS route, which does not read the request. */
  readonly isStream?: boolean;
  /** The route has an NGINX snippet, which cannot run for another route's request. */
  readonly mayBeAmbiguous?: boolean;
  /** Services between which HAProxy chooses at random. */
  readonly weighted?: readonly string[];
}

/** Applications send these themselves, and proxies add them. */
const POD_HEADERS = ["content-security-policy", "strict-transport-security", "access-control-allow-origin", "vary"];
const UPGRADE = { connection: "upgrade", upgrade: "websocket", "sec-websocket-key": "aGFwdGljLWNoZWNrLWtleQ==" };
export const OUTSIDER = "192.0.2.77";
const VISITOR_HEADERS = {
  accept: "text/html",
  "accept-encoding": "gzip",
  authorization: "Bearer check",
  cookie: "session=check",
  x_underscore: "check",
  "x-forwarded-for": "198.51.100.7",
};

export function describeProbe({ method, scheme, host, port, target, variant, isStream }: Probe): string {
  const authority = port === undefined || port === (scheme === "http" ? 80 : 443) ? host : `${host}:${port}`;
  const request = isStream ? `connection to ${host}:${port}` : `${method} ${scheme}://${authority}${target}`;
  return variant === "" ? request : `${request} (${variant})`;
}

/** The inputs that a route treats specially. */
export interface Sensitivities {
  readonly origin: string;
  /** The names of the headers that it changes. */
  readonly requestHeaders: readonly string[];
  readonly responseHeaders: readonly string[];
  /** The statuses that get an error page. */
  readonly statuses: readonly number[];
  readonly clients: readonly string[];
  /** Each set of headers selects a canary, or opts out of it. */
  readonly canaries: readonly Probe["headers"][];
}

function withValues(names: readonly string[]): Record<string, string> {
  const isFree = (name: string): boolean => /^(?!(host|connection|upgrade|content-\w+)$)[-.\w]+$/.test(name);
  const free = names.map((name) => name.toLowerCase().replace("*", WORD)).filter(isFree);
  return Object.fromEntries(free.map((name) => [name, WORD]));
}

/** Varies the client, the pods and the connection of a request that a route serves. */
export function varyProbe(trusted: Probe, route: Sensitivities): Probe[] {
  const { origin } = route;
  const failing = [...new Set([401, 503, ...route.statuses.slice(0, 2)])];
  const podHeaders = withValues([...route.responseHeaders, ...POD_HEADERS]);
  const changes: Partial<Probe>[] = [
    {
      target: `${trusted.target}${trusted.target.includes("?") ? "&" : "?"}a=1&b=%20`,
      headers: { ...withValues(route.requestHeaders), ...VISITOR_HEADERS, origin },
    },
    { method: "OPTIONS", headers: { origin, "access-control-request-method": "PUT" } },
    { method: "DELETE" },
    { headers: UPGRADE, variant: "WebSocket" },
    { headers: { origin }, podHeaders, variant: "pods send their own headers" },
    ...(trusted.weighted?.length ? [] : [{ withoutPods: true, variant: "no pod is ready" }]),
    ...failing.map((status) => ({ upstreamStatus: status, variant: `pods respond ${status}` })),
    ...route.clients.slice(0, 32).map((client) => ({ client, variant: `from ${client}` })),
    ...route.canaries.map((headers) => ({ headers, weighted: [], variant: JSON.stringify(headers) })),
  ];
  return changes.map((change) => ({ ...trusted, ...change, headers: { ...change.headers, ...trusted.headers } }));
}
