/** Follows HAProxy's own redirects as a browser would, and finds loops. */
import { type Cause, type Explanation, parseRequest, type Probe } from "../explain/index.ts";
import { hasStepTrait } from "../route-table/maps/step-descriptions.ts";
import { describeIgnored, isOffloaded, TRUSTED_PROXIES } from "./forwarding.ts";

export type Request = Probe & { readonly port: number; readonly gateway?: string | undefined };

export interface Redirect {
  readonly status: number;
  readonly location: string;
  /** The object whose rule redirects. */
  readonly object: string | undefined;
  /** The annotations or filters behind it. */
  readonly sources: readonly string[];
}

export interface Hop {
  readonly request: Request;
  readonly explanation: Explanation;
}

export interface RedirectChain {
  readonly redirects: readonly Redirect[];
  /** The request that is not redirected. Undefined in a loop, or if another server has the last location. */
  readonly destination?: Hop & { readonly url: string };
  readonly loop?: Cause;
}

/** As in browsers. */
const MAX_REDIRECTS = 20;

/** A redirect that runs as native rules does not report itself. */
const redirectStepOf = ({ steps }: Explanation): Explanation["steps"][number] | undefined =>
  steps.find(({ answered }) => answered !== undefined) ?? steps.find(({ name }) => name.includes("redirect"));

function describeRedirect(explanation: Explanation): Redirect {
  const { status, cause, rule } = explanation;
  const sources = redirectStepOf(explanation)?.sources ?? [];
  return { status: status!, location: cause!.location!, object: rule?.object, sources };
}

const urlOf = (request: Request): string =>
  `${request.tls || isOffloaded(request) ? "https" : "http"}://${String(request.headers["host"])}${request.target}`;
const keyOf = (request: Request): string => `${request.method} ${request.port} ${urlOf(request)}`;

/** Undefined if a client could not follow the location. `first` tells how requests reach HAProxy. */
function nextRequest(first: Request, previous: Request, { status, location }: Redirect): Request | undefined {
  const url = URL.parse(location, urlOf(previous));
  if (url === null || !/^https?:$/.test(url.protocol)) return undefined;
  [url.username, url.password] = ["", ""];
  const becomesGet = status === 303 ? previous.method !== "HEAD" : status < 303 && previous.method === "POST";
  const next = parseRequest(url.href, {
    request: becomesGet ? "GET" : previous.method,
    header: [],
    client: first.client,
  });
  const { authorization: _, cookie: __, ...anonymous } = previous.headers;
  const isSameHost = next.hostname === previous.hostname;
  const headers = { ...(isSameHost ? previous.headers : anonymous), ...next.headers };
  if ("x-forwarded-proto" in headers) headers["x-forwarded-proto"] = next.tls ? "https" : "http";
  // A load balancer that ends TLS sends the request to the same plain port again.
  const path = isOffloaded(first) && { tls: false, port: first.port, gateway: first.gateway };
  return { ...next, headers, ...path };
}

function describeSource({ object, sources }: Redirect, step: string | undefined): string {
  if (sources.length > 0) return sources.join(" and ");
  const kind = step === "https_redirect" ? "the HTTPS redirect" : "the redirect";
  return object === undefined ? `${kind} in haproxy.cfg` : `${kind} of ${object}`;
}

function describeLoop(hops: readonly Hop[], isEndless: boolean): Omit<Cause, "location"> {
  const parts = hops.map(({ request, explanation }) => {
    const redirect = describeRedirect(explanation);
    const step = redirectStepOf(explanation)?.name;
    return { request, explanation, redirect, step, source: describeSource(redirect, step) };
  });
  const sources = [...new Set(parts.map(({ source }) => source))].join(" and ");
  const { request, explanation, redirect, step } = parts[0]!;
  const loop = { reason: "redirect_loop", ...(redirect.object !== undefined && { object: redirect.object }) };
  const message = isEndless
    ? `Clients give up after ${MAX_REDIRECTS} redirects by ${sources}.`
    : `Redirect loop: ${sources} ${hops.length > 1 ? "lead back to the same URL" : "redirects the request to itself"}.`;
  if (hops.length > 1 || !isOffloaded(request)) {
    return { ...loop, message, fix: "Remove the redirect, or give it a target that it does not match again." };
  }
  if (explanation.client.isProxyTrusted || hasStepTrait(step ?? "", "redirects")) {
    return {
      ...loop,
      message: `${message} It also applies to requests whose TLS the load balancer has ended.`,
      fix: "Remove the redirect, or let the load balancer send HTTPS requests to another listener.",
    };
  }
  return {
    ...loop,
    message: `${message} ${describeIgnored(["X-Forwarded-Proto"], request)}`,
    fix: `If ${request.client} is your load balancer, add it to ${TRUSTED_PROXIES}.`,
  };
}

/** `send` returns undefined for a request that no route of this HAProxy serves. */
export async function followRedirects(
  first: Hop,
  send: (request: Request) => Promise<Explanation | undefined>,
): Promise<RedirectChain> {
  const hops: Hop[] = [];
  const redirects: Redirect[] = [];
  let hop = first;
  while (hop.explanation.cause?.location !== undefined) {
    hops.push(hop);
    redirects.push(describeRedirect(hop.explanation));
    const request = nextRequest(first.request, hop.request, redirects.at(-1)!);
    if (request === undefined) return { redirects };
    const start = hops.findIndex((each) => keyOf(each.request) === keyOf(request));
    if (start !== -1 || hops.length === MAX_REDIRECTS) {
      const loop = describeLoop(hops.slice(Math.max(0, start)), start === -1);
      return { redirects, loop: { ...loop, location: redirects[0]!.location } };
    }
    const explanation = await send(request);
    if (explanation === undefined) return { redirects };
    hop = { request, explanation };
  }
  return hop === first ? { redirects } : { redirects, destination: { ...hop, url: urlOf(hop.request) } };
}
