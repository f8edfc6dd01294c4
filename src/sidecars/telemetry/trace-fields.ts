/** Parses the fields that the snippet `telemetry-trace-fields` logs, and derives the outcome of each span. */
import { type Delivery, readTermination } from "../../common/request-ending.ts";
import type { RequestRecord } from "./record.ts";

export interface Outcome {
  /** Only if a response was sent to the client, or received from the pod. */
  readonly status: number | undefined;
  readonly errorType: string | undefined;
}

export interface PodRequest extends Outcome {
  /** Unknown if the request ended while an internal hop waited for the pod. */
  readonly endpoint: { readonly address: string; readonly port: number } | undefined;
}

export interface TracedRequest {
  readonly traceId: string;
  readonly parentId: string | undefined;
  readonly serverId: string;
  readonly clientId: string;
  readonly startMs: number;
  readonly headersMs: number;
  readonly scheme: string;
  readonly method: string;
  readonly host: string;
  readonly response: Outcome;
  /** Undefined if no pod was asked. */
  readonly pod: PodRequest | undefined;
}

/** Matches only if the W3C trace flags have the lowest bit set. */
const SAMPLED = new RegExp(
  String.raw`^[\da-f][13579bdf] (?<traceId>[\da-f]{32}) (?<parentId>[\da-f]{16}|-) (?<serverId>[\da-f]{16}) ` +
    String.raw`(?<clientId>[\da-f]{16}) (?<startMs>\d+) (?<headersMs>-?\d+) (?<address>\S+) (?<port>\S+) ` +
    String.raw`(?<scheme>\S+) (?<method>\S+) (?<host>\S+) end=\S\S (?<status>\S+) (?<report>\S+)`,
);
type Field = "traceId" | "parentId" | "serverId" | "clientId" | "startMs" | "headersMs";
type Fields = Record<Field | "address" | "port" | "scheme" | "method" | "host" | "status" | "report", string>;

/** HAProxy's `%si` for the socket of an internal hop. */
const HOP = "unix";

function toOutcome(status: number, state: string, delivery: Delivery, firstErrorStatus: number): Outcome {
  const { cause = "_OTHER" } = readTermination(state);
  if (delivery === "none") return { status: undefined, errorType: cause };
  if (status >= firstErrorStatus) return { status, errorType: String(status) };
  return { status, errorType: delivery === "cut" ? cause : undefined };
}

function readPodRequest(fields: Fields, record: RequestRecord): PodRequest | undefined {
  const { report } = fields;
  let address = fields.address;
  let port = fields.port;
  let status = fields.status;
  let state = record.state;
  if (address === HOP) {
    [address = "", port = "", status = "", state = record.state] = report === "-" ? [HOP] : report.split("|");
  }
  if (address === "" || address === "-") return undefined;
  const endpoint = address === HOP ? undefined : { address, port: Number(port) };
  if (!(Number(status) > 0)) return { endpoint, ...toOutcome(-1, state, "none", 400) };
  // A hop reports with the response headers, so only the outer state covers the body.
  const delivery = record.delivery === "cut" ? "cut" : "complete";
  return { endpoint, ...toOutcome(Number(status), record.state, delivery, 400) };
}

/** Undefined unless the request is sampled. */
export function parseTraceFields(record: RequestRecord): TracedRequest | undefined {
  const fields = SAMPLED.exec(record.rest)?.groups as Fields | undefined;
  if (fields === undefined) return undefined;
  const { traceId, parentId, serverId, clientId, scheme, method, host } = fields;
  return {
    traceId,
    parentId: parentId === "-" ? undefined : parentId,
    serverId,
    clientId,
    startMs: Number(fields.startMs),
    headersMs: Math.max(0, Number(fields.headersMs)),
    scheme,
    method,
    host,
    response: toOutcome(record.status, record.state, record.delivery, 500),
    pod: readPodRequest(fields, record),
  };
}
