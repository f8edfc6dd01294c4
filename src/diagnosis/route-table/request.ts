/** A request or connection, in the form in which the frontends of base/frontends.yaml match it. */
import { decodeEscapes, listReadings, type Readings } from "./readings.ts";

export interface TableRequest {
  /** The port of the HAProxy pod that gets the request. */
  readonly podPort: number;
  /** The Host header, and the SNI name if the port has TLS. Empty for plain TCP. */
  readonly host: string;
  /** The path and the query. Default: `/`. */
  readonly target?: string | undefined;
  /** Default: GET. */
  readonly method?: string | undefined;
  /** The names are in lower case. */
  readonly headers?: Readonly<Record<string, string | readonly string[] | undefined>> | undefined;
  /** The address that HAProxy takes for the client's, after any trusted proxy. Without it, whatever depends on the address is unknown. */
  readonly client?: string | undefined;
}

export interface NormalRequest {
  readonly podPort: number;
  /** In lower case, and without a port. */
  readonly host: string;
  /** The normal form of RFC 3986, section 6.2.2, without repeated slashes and "." segments. */
  readonly path: string;
  /** Defined if applications read the path in several ways, so that the guards of other routes may apply too. */
  readonly readings: Readings | undefined;
  readonly query: string;
  readonly method: string;
  readonly client: string | undefined;
  readonly header: (name: string) => readonly string[];
}

const UNRESERVED = /[-\w.~]/;

function normalizeEscape(escape: string): string {
  const character = decodeEscapes(escape);
  return UNRESERVED.test(character) ? character : escape.toUpperCase();
}

export function normalizeRequest(request: TableRequest): NormalRequest {
  const { podPort, host, target = "/", method = "GET", headers, client } = request;
  const [, sent = "", query = ""] = /^([^?]*)\??(.*)/s.exec(target)!;
  const path = sent.replaceAll(/%[\da-f]{2}/gi, normalizeEscape).replaceAll(/\/(?:\/|\.(?=\/|$))+/g, "/");
  const allHeaders = new Map(Object.entries({ host, ...headers }));
  return {
    podPort,
    host: host.toLowerCase().replace(/\.*(:\d*)?$/, ""),
    path,
    readings: listReadings(sent, path),
    query,
    method,
    client,
    header: (name) => [allHeaders.get(name.toLowerCase()) ?? []].flat(),
  };
}

export const hasDotSegments = ({ readings }: NormalRequest): boolean => readings?.resolved !== undefined;

/** The method that a CORS preflight announces. Undefined for other requests. */
export const findAnnouncedMethod = ({ method, header }: NormalRequest): string | undefined =>
  method === "OPTIONS" && header("origin").length > 0 ? header("access-control-request-method")[0] : undefined;
