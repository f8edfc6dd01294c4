/** Parses the fields that the snippet `telemetry-trace-fields` logs, and derives the outcome of each span. */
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

/**
 * Matches only if the W3C trace flags have the lowest bit set. The last three fields are missing while HAProxy runs
 * the configuration of an older release.
 */
const SAMPLED = new RegExp(
  String.raw`^[\da-f][13579bdf] (?<traceId>[\da-f]{32}) (?<parentId>[\da-f]{16}|-) (?<serverId>[\da-f]{16}) ` +
    String.raw`(?<clientId>[\da-f]{16}) (?<startMs>\d+) (?<headersMs>-?\d+) (?<address>\S+) (?<port>\S+) ` +
    String.raw`(?<scheme>\S+) (?<method>\S+) (?<host>\S+)(?: end=(?<termination>\S\S) (?<status>\S+) (?<report>\S+))?`,
);
type Field = "traceId" | "parentId" | "serverId" | "clientId" | "startMs" | "headersMs";
type Fields = Record<Field | "address" | "port" | "scheme" | "method" | "host", string> &
  Partial<Record<"termination" | "status" | "report", string>>;

/** HAProxy's `%si` for the socket of an internal hop. */
const HOP = "unix";

/** Names the cause of one of HAProxy's termination states, whose first letter is the side and second the phase. */
function nameFailure([side, phase]: string): string | undefined {
  if (side === "C") return "client_closed";
  if (side === "c") return "client_timeout";
  if (side === "s") return "timeout";
  if (side === "S") return phase === "C" ? "connection_failed" : "connection_closed";
  return undefined;
}

function toOutcome(status: number, termination: string, firstErrorStatus: number): Outcome {
  if (!(status > 0)) return { status: undefined, errorType: nameFailure(termination) ?? "_OTHER" };
  if (status >= firstErrorStatus) return { status, errorType: String(status) };
  // Either side may close an upgraded connection.
  const isBodyCut = termination[1] === "D" && status !== 101;
  return { status, errorType: isBodyCut ? nameFailure(termination) : undefined };
}

function readPodRequest(fields: Fields, termination: string, loggedStatus: number): PodRequest | undefined {
  const { report = "-" } = fields;
  let [address, port, status, state] = [fields.address, fields.port, fields.status ?? loggedStatus, termination];
  if (address === HOP)
    [address = "", port = "", status = "", state = termination] = report === "-" ? [HOP] : report.split("|");
  if (address === "" || address === "-") return undefined;
  return {
    endpoint: address === HOP ? undefined : { address, port: Number(port) },
    // A hop reports with the response headers, so only the outer state covers the body.
    ...toOutcome(Number(status), Number(status) > 0 ? termination : state, 400),
  };
}

/** Undefined unless the request is sampled. */
export function parseTraceFields(record: RequestRecord): TracedRequest | undefined {
  const fields = SAMPLED.exec(record.rest)?.groups as Fields | undefined;
  if (fields === undefined) return undefined;
  const { traceId, parentId, serverId, clientId, scheme, method, host, termination = "--" } = fields;
  // HAProxy logs 400 or 503 for a client that left before the response.
  const hasClientLeft =
    termination[0] === "C" && (termination[1] !== "D" || (record.status === 400 && !(Number(fields.status) > 0)));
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
    response: toOutcome(hasClientLeft ? -1 : record.status, termination, 500),
    pod: readPodRequest(fields, termination, record.status),
  };
}
