/**
 * How a request ended, for route metrics, spans and health. This is the one reader of HAProxy's termination states,
 * whose first letter says who ended the request, and the second when. See "Stream state at disconnection" in its manual.
 */

export interface Termination {
  /** Undefined if nobody interrupted the request. `shutdown` is HAProxy stopping, or giving up a server. */
  readonly side: "client" | "server" | "proxy" | "shutdown" | undefined;
  readonly phase: "request" | "connect" | "headers" | "body";
  readonly cause:
    | "client_closed"
    | "client_timeout"
    | "connection_failed"
    | "connection_closed"
    | "timeout"
    | undefined;
}

export interface EndedRequest {
  readonly state: string;
  /** As logged. HAProxy logs 400 or 503 for a client that left before the response. */
  readonly status: number;
  /** Whether a server sent response headers. */
  readonly hasServerResponse: boolean;
  /** Whether the response has no announced length. */
  readonly mayBeStream: boolean;
}

/** What the client got. `cut` is a response whose body did not arrive whole. */
export type Delivery = "complete" | "cut" | "none";

const SIDES: Readonly<Record<string, Termination["side"]>> = {
  C: "client",
  c: "client",
  S: "server",
  s: "server",
  P: "proxy",
  R: "proxy",
  I: "proxy",
  D: "shutdown",
  U: "shutdown",
  K: "shutdown",
};
const PHASES: Readonly<Record<string, Termination["phase"]>> = {
  Q: "connect",
  C: "connect",
  H: "headers",
  D: "body",
  L: "body",
};
const CAUSES: Readonly<Record<string, Termination["cause"]>> = {
  C: "client_closed",
  c: "client_timeout",
  S: "connection_closed",
  s: "timeout",
};

export function readTermination(state: string): Termination {
  const side = state.charAt(0);
  const cause = state === "SC" ? "connection_failed" : CAUSES[side];
  return { side: SIDES[side], phase: PHASES[state.charAt(1)] ?? "request", cause };
}

export function classifyDelivery({ state, status, hasServerResponse, mayBeStream }: EndedRequest): Delivery {
  if (!(status > 0)) return "none";
  const { side, phase, cause } = readTermination(state);
  if (cause === "client_closed" && (phase !== "body" || (status === 400 && !hasServerResponse))) return "none";
  // Either side may close an upgraded connection.
  if (side === undefined || phase !== "body" || status === 101) return "complete";
  // A stream ends when its client leaves, both sides are idle or HAProxy stops. outcomes.lua has the same rule.
  const isBroken = cause === "connection_closed" || side === "proxy";
  return isBroken || !mayBeStream ? "cut" : "complete";
}
