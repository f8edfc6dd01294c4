/** Rates the routes for a search word that is a URL or a host. */
import { coversPath, type Port, type Route, type RouteTable, servesHost } from "../route-table/index.ts";

export interface Address {
  readonly url: URL;
  readonly hasScheme: boolean;
  /** The word has no scheme, port or path, so it may also be a part of some name. */
  readonly isBareHost: boolean;
}

/** Undefined unless the word has a scheme, or starts with a host that has a dot. */
export function parseAddress(word: string): Address | undefined {
  const hasScheme = /^https?:\/\//i.test(word);
  const [host, rest] = /^[\w-]+(?:\.[\w-]+)+\.?([:/]|$)/.exec(word) ?? [];
  const url = hasScheme || host !== undefined ? URL.parse(hasScheme ? word : `http://${word}`) : null;
  if (url === null) return undefined;
  // HAProxy ignores the final dot of a host too.
  url.hostname = url.hostname.replace(/\.$/, "");
  return { url, hasScheme, isBareHost: rest === "" };
}

/** A load balancer or a tunnel may change the port, so an unknown one stands for all. */
function selectPorts(all: readonly Port[], { url, hasScheme }: Address): readonly Port[] {
  const ofScheme = all.filter(({ protocol }) => !hasScheme || url.protocol === `${protocol}:`);
  const wanted = url.port === "" ? [80, 443] : [Number(url.port)];
  const named = ofScheme.filter(({ port }) => wanted.includes(port));
  return named.length > 0 ? named : ofScheme;
}

/** The routes that HAProxy uses get the highest rating, then those that it would use without them. Others get 0. */
export function rateRoutes(table: RouteTable, address: Address): (route: Route | undefined) => number {
  const { hostname: host, pathname, search } = address.url;
  const ports = selectPorts(table.listPorts(), address);
  const used = new Set(ports.map(({ podPort }) => table.match({ podPort, host, target: pathname + search }).route));
  return (route) => {
    if (route === undefined) return 0;
    const isForAnyHost = route.host === "" && !route.entry.conditions.some(({ name }) => name.endsWith("_host"));
    if (isForAnyHost && (address.isBareHost || route.match === "stream")) return 0;
    const hasPath = address.isBareHost ? route.host !== "" : coversPath(route, pathname);
    if (!used.has(route) && !(servesHost(route, host) && hasPath)) return 0;
    const criteria = [used.has(route), route.host === host, !isForAnyHost];
    return criteria.reduce((rating, isMet) => 2 * rating + Number(isMet), 1);
  };
}
