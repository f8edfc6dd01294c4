/** Parses the record that the snippet `telemetry-log` makes HAProxy send for each request. */
import { classifyDelivery, type Delivery } from "../../common/request-ending.ts";

export interface RequestRecord {
  /** KIND/NAMESPACE/NAME, or "" if no route matched. */
  readonly route: string;
  readonly service: string;
  /** Why HAProxy answered itself, or "". */
  readonly reason: string;
  /** The logged status code. `delivery` tells whether the client received it. */
  readonly status: number;
  /** HAProxy's termination state. */
  readonly state: string;
  readonly delivery: Delivery;
  readonly durationMs: number;
  /** The duration, without the body of a WebSocket, an event stream or a gRPC call. */
  readonly latencyMs: number;
  readonly requestBytes: number;
  readonly responseBytes: number;
  /** The rest of the datagram, which starts with the trace fields, or with "-". */
  readonly rest: string;
}

/** An RFC 5424 syslog header, the format's tag, and the fields that `parseRecord` names. */
const RECORD = /^<\d+>1 (?:\S+ ){5}haptic1 (\S+) (\S+) (\S+) (-?\d+) \+?(-?\d+) (\d+) \+?(\d+) /;
const ROUTE = /^[\w.-]+\/[\w.-]*\/[\w.-]+/;
/** The libraries name a backend NAMESPACE_SERVICE_PORT, with an optional suffix. A deadline's relay adds a prefix. */
const SERVICE = /^(?:gateway-relay-\w+\.)?[a-z\d-]+_([a-z\d-]+)_/;
const REASON = /^\w{1,64}$/;
/**
 * A gRPC server resets the stream with NO_ERROR after it has ended a call whose client may still send (RFC 9113, 8.1).
 * HAProxy takes that for an abort. The record appends the reset's code and the gRPC flag to the termination state.
 * That is SD if the reset arrives with the status, and SL if it arrives later.
 */
const FINISHED_GRPC_CALL = /^S[DL]0\+1$/;

/** Whether this is one of HAProxy's own messages, such as "Proxy http stopped", which have no structured data. */
export const isNotice = (datagram: string): boolean => /^<\d+>1 (?:\S+ ){5}- /.test(datagram);

export function parseRecord(datagram: string): RequestRecord | undefined {
  const fields = RECORD.exec(datagram);
  if (fields === null) return undefined;
  const [prefix, routeField = "", backendField = "", reason = "", ...numbers] = fields;
  const [statusField, durationField, requestBytes, responseBytes] = numbers;
  const route = ROUTE.exec(routeField)?.[0] ?? "";
  const [backend = "", ending = "--", bodyMs = "-1", body = "-", behindRelay = "-"] = backendField.split("|");
  const state = FINISHED_GRPC_CALL.test(ending) ? "--" : ending.slice(0, 2);
  const status = Number(statusField);
  const durationMs = Math.max(0, Number(durationField));
  // txn.haptic_body is 0 for a known stream, and 1 for another body without a length. With a reason, it is not set.
  const mayBeStream = body !== "-" || reason !== "-";
  const hasServerResponse = Number(bodyMs) >= 0;
  const isStream = hasServerResponse && (body === "0" || status === 101);
  return {
    route,
    service: route === "" ? "" : (SERVICE.exec(behindRelay === "-" ? backend : behindRelay)?.[1] ?? ""),
    reason: REASON.test(reason) ? reason : "",
    status,
    state,
    delivery: classifyDelivery({ state, status, hasServerResponse, mayBeStream }),
    durationMs,
    latencyMs: isStream ? Math.max(0, durationMs - Number(bodyMs)) : durationMs,
    requestBytes: Number(requestBytes),
    responseBytes: Number(responseBytes),
    rest: datagram.slice(prefix.length),
  };
}
