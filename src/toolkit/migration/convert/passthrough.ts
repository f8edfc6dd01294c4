/** Converts the TLS side of a host that HAProxy does not decrypt. */
import { decodeChain } from "../../../common/route-format.ts";
import type { Settings } from "./placement.ts";
import type { IngressRoute } from "./types.ts";

export const passesThrough = ({ steps }: IngressRoute): boolean =>
  decodeChain(steps).some(({ name }) => name === "passthrough");

/** Of a host's paths, the shortest provides the Service for its connections. */
export const providesService = (route: IngressRoute, ofHost: readonly IngressRoute[]): boolean =>
  ofHost.filter(passesThrough).reduce((a, b) => (b.written.length < a.written.length ? b : a)) === route;

/** The settings that a TLSRoute takes. */
export const addressLists = (settings: Settings): Settings =>
  new Map([...settings].filter(([name]) => /^(allow|deny)list-source-range$/.test(name)));

/** The route for the host's HTTP requests. */
export function plainRoute(route: IngressRoute): IngressRoute {
  const port = route.settings["ssl-passthrough-http-port"]?.value as string | undefined;
  const name = route.backend?.service?.name;
  if (port === undefined || name === undefined) return route;
  return {
    ...route,
    backend: { service: { name, port: /^\d+$/.test(port) ? { number: Number(port) } : { name: port } } },
  };
}
