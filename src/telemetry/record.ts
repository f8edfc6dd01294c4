/** Parses the record that the snippet `telemetry-log` makes HAProxy send for each request. */

export interface RequestRecord {
  /** KIND/NAMESPACE/NAME, or "" if no route matched. */
  readonly route: string;
  readonly service: string;
  /** Why HAProxy answered itself, or "". */
  readonly reason: string;
  /** -1 if no response was sent. */
  readonly status: number;
  readonly durationMs: number;
  readonly requestBytes: number;
  readonly responseBytes: number;
  /** The rest of the datagram, which starts with the trace fields, or with "-". */
  readonly rest: string;
}

const RECORD = /^<\d+>1 (?:\S+ ){5}haptic1 (\S+) (\S+) (\S+) (-?\d+) \+?(-?\d+) (\d+) \+?(\d+) /;
const ROUTE = /^[\w.-]+\/[\w.-]*\/[\w.-]+/;
/** The template libraries name a backend NAMESPACE_SERVICE_PORT, with an optional suffix. */
const SERVICE = /^[a-z\d-]+_([a-z\d-]+)_/;
const REASON = /^\w{1,64}$/;

/** Whether this is one of HAProxy's own messages, such as "Proxy http stopped", which have no structured data. */
export const isNotice = (datagram: string): boolean => /^<\d+>1 (?:\S+ ){5}- /.test(datagram);

export function parseRecord(datagram: string): RequestRecord | undefined {
  const fields = RECORD.exec(datagram);
  if (fields === null) return undefined;
  const route = ROUTE.exec(fields[1]!)?.[0] ?? "";
  return {
    route,
    service: route === "" ? "" : (SERVICE.exec(fields[2]!)?.[1] ?? ""),
    reason: REASON.test(fields[3]!) ? fields[3]! : "",
    status: Number(fields[4]),
    durationMs: Math.max(0, Number(fields[5])),
    requestBytes: Number(fields[6]),
    responseBytes: Number(fields[7]),
    rest: datagram.slice(fields[0].length),
  };
}
