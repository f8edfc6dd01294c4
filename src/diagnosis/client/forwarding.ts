/** Explains which address and scheme HAProxy took for the client's, and the forwarding headers that it ignored. */
import { isIP } from "node:net";
import { parseNetwork } from "../../common/networks.ts";
import type { Cause, Explanation, Probe } from "../explain/index.ts";
import { type Finding, warning } from "../findings/index.ts";
import type { ClientSettings } from "./settings.ts";

export const TRUSTED_PROXIES = "extraContext.trustedProxies";
/** base/forwarded.yaml reads this many addresses. */
const MAX_PROXIES = 4;
const TRUSTED_HEADERS = ["X-Forwarded-For", "X-Forwarded-Proto"];
const UNREAD_HEADERS = ["X-Real-IP", "Forwarded", "CF-Connecting-IP", "True-Client-IP"];

const PRIVATE = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7"].map((range) =>
  parseNetwork(range)!,
);

const valuesOf = ({ headers }: Probe, name: string): string[] =>
  [headers[name.toLowerCase()] ?? []].flat().flatMap((line) => line.split(",").map((value) => value.trim()));
const present = (probe: Probe, names: readonly string[]): string[] =>
  names.filter((name) => name.toLowerCase() in probe.headers);

/** Whether the request comes from a load balancer that has ended TLS. */
export const isOffloaded = (probe: Probe): boolean =>
  !probe.tls && valuesOf(probe, "X-Forwarded-Proto").at(-1)?.toLowerCase() === "https";

export const describeIgnored = (headers: readonly string[], { client }: Probe): string =>
  `${headers.join(" and ")} ${headers.length > 1 ? "were" : "was"} ignored, because ${client} is not in ${TRUSTED_PROXIES}.`;

/** The addresses of X-Forwarded-For, nearest first, up to the first entry that is none. */
function forwardedAddresses(probe: Probe): string[] {
  const entries = valuesOf(probe, "X-Forwarded-For")
    .map((entry) => entry.replace(/^(?:\[(.*)\]|([\d.]+))(?::\d+)?$/, "$1$2"))
    .reverse();
  const end = entries.findIndex((entry) => isIP(entry) === 0 || entry.includes("%"));
  return entries.slice(0, Math.min(MAX_PROXIES, end === -1 ? Infinity : end));
}

export function findIgnoredHeaders({ client, rule }: Explanation, probe: Probe): Finding | undefined {
  const headers = present(probe, client.header === undefined ? TRUSTED_HEADERS : TRUSTED_HEADERS.slice(1));
  // Custom templates have no scheme variable, and their own rules for these headers.
  if (client.scheme === undefined || client.isProxyTrusted || headers.length === 0) return undefined;
  return warning(
    "ForwardingHeaderIgnored",
    rule?.object ?? `Host ${probe.hostname}`,
    describeIgnored(headers, probe),
    `If ${probe.client} is your load balancer, add it to ${TRUSTED_PROXIES}.`,
  );
}

/** Tests whether the request would pass the address lists if it came from this address directly. */
export type IsAdmitted = (address: string) => Promise<boolean>;

/** Names the address that a list rejected, and the setting that makes HAProxy check the real client instead. */
export async function explainDenial(
  { client: { address, header, isProxyTrusted }, steps }: Explanation,
  cause: Cause,
  probe: Probe,
  isAdmitted: IsAdmitted,
): Promise<Cause> {
  const lists = steps.filter(({ name }) => name === "allow" || name === "deny");
  const list = lists.find(({ answered }) => answered !== undefined) ?? (lists.length === 1 ? lists[0] : undefined);
  const subject = list === undefined ? "An allow or deny list" : `The route's ${list.name} list`;
  const rejects = `${subject} rejects the address ${address}`;
  if (header !== undefined) {
    return {
      ...cause,
      message: `${rejects}, which the route takes from ${header}.`,
      fix: "Change the route's source ranges.",
    };
  }

  // Each trusted proxy moves the check one address further.
  const chain = [probe.client, ...forwardedAddresses(probe)];
  const checked = isProxyTrusted ? Math.max(0, chain.indexOf(address)) : 0;
  if (checked < chain.length - 1) {
    const message = `${rejects}. ${
      isProxyTrusted
        ? `The addresses before it in X-Forwarded-For were ignored, because it is not in ${TRUSTED_PROXIES}.`
        : describeIgnored(["X-Forwarded-For"], probe)
    }`;
    let real = checked + 1;
    while (real < chain.length && !(await isAdmitted(chain[real]!))) real++;
    const passes = real < chain.length;
    if (!passes) real = checked + 1;
    const proxies = chain.slice(checked, real);
    const trust = `If you operate ${proxies.join(" and ")}, add ${proxies.length > 1 ? "them" : "it"} to ${TRUSTED_PROXIES}.`;
    const effect = passes
      ? `The request then passes as ${chain[real]}.`
      : `HAProxy then checks ${chain[real]}, which the route's source ranges must admit too.`;
    return { ...cause, message, fix: `${trust} ${effect} A proxy's address in an allow list would admit everyone.` };
  }
  const unread = present(probe, UNREAD_HEADERS);
  if (checked === 0 && unread.length > 0) {
    return {
      ...cause,
      message: `${rejects}. HAProxy does not read ${unread.join(" or ")}.`,
      fix: `Let the load balancer send X-Forwarded-For${isProxyTrusted ? "" : `, and add it to ${TRUSTED_PROXIES}`}.`,
    };
  }
  const mayBeProxy = !isProxyTrusted && PRIVATE.some((contains) => contains(address));
  const hint =
    " If this is a load balancer or a node, keep the client's address with externalTrafficPolicy: Local, " +
    `extraContext.proxyProtocol or ${TRUSTED_PROXIES}.`;
  return { ...cause, message: `${rejects}.`, fix: cause.fix + (mayBeProxy ? hint : "") };
}

/** The private HAProxy takes the client's address as given, so it cannot notice a missing PROXY header. */
export function listProxyConditions({ proxyProtocol = {} }: ClientSettings, podPort: number): string[] {
  const { enabled, sources = [], httpPort, httpsPort } = proxyProtocol;
  const hasOwnPorts = Boolean(httpPort) || Boolean(httpsPort);
  if (enabled !== true || (hasOwnPorts && podPort !== httpPort && podPort !== httpsPort)) return [];
  const senders = sources.length > 0 ? "connections from proxyProtocol.sources" : "all connections";
  return [`This port requires a PROXY protocol header on ${senders}. A client that sends none gets no response.`];
}
