/** Decides what a request's ending says about its route. It does no I/O. */
import type { RouteEnding } from "../../../agent/api.ts";
import { readTermination } from "../../../common/request-ending.ts";
import type { Failure } from "./request-history.ts";

/**
 * `intended`: the route's own redirect or fixed response. `denied`: a rejection, which anyone can cause.
 * `neutral`: no evidence either way.
 */
export type Meaning = Failure | "answered" | "intended" | "denied" | "neutral";

const INTENDED = /^(redirect(_url|_parts)?|root_redirect|respond|nginx_return|health_check)$/;
/** The first says nothing about the route behind it, and the second has a finding from the configuration. */
const NEUTRAL = /^(https_redirect|invalid_backend|no_route)$/;
/** A client causes these, although their status can be a 5xx. */
const LIMITS = /(_limit|_budget|_denied)$|^(request|waf)_\w+_too_large$/;
/** UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE and DATA_LOSS. The others are like a 4xx. */
const GRPC_ERRORS = new Set([2, 4, 12, 13, 14, 15]);

function classifyRule(reason: string, status: number): Meaning {
  if (NEUTRAL.test(reason)) return "neutral";
  if (INTENDED.test(reason)) return status < 500 ? "intended" : "neutral";
  if (status >= 500 && !LIMITS.test(reason)) return "rule";
  // A guard's redirect is a rejection, and a CORS preflight is no evidence.
  return status < 300 ? "neutral" : "denied";
}

export function classifyEnding({ server, state, status, reason, grpc_status: grpc = 0 }: RouteEnding): Meaning {
  const isServed = server !== undefined && status < 400;
  if (reason !== undefined && !isServed) return classifyRule(reason, status);
  const { side, phase } = readTermination(state);
  const hasReachedPod = phase === "headers" || phase === "body";
  if (side === "client") return hasReachedPod ? "abandoned" : "neutral";
  if (status === 0) return "unfinished";
  if (side === "server" || side === "proxy") {
    if (phase === "connect") return "connection";
    if (hasReachedPod && status >= 500) return "response";
  }
  // A user's own rule has answered.
  if (server === undefined || state !== "--") return status < 400 ? "intended" : classifyRule("", status);
  if (status >= 500) return "pod";
  if (status === 400) return "rejected";
  return GRPC_ERRORS.has(grpc) ? "grpc" : "answered";
}

/** Whether HAProxy answered with an error that is no evidence against the route, such as a fixed 503 or that of a limit. */
export function isExpectedError({ state, status, reason }: RouteEnding, meaning: Meaning): boolean {
  if (meaning !== "neutral" && meaning !== "denied") return false;
  // A gRPC client gets its error with the status 200.
  return reason === "invalid_backend" || (status >= 500 && readTermination(state).side !== "client");
}

/** The text by which a finding chooses its cause: a state or a kind, then what the client got. */
export function labelEnding({ state, status, reason, grpc_status: grpc }: RouteEnding, meaning: Meaning): string {
  if (meaning === "rule" || meaning === "denied") return `rule ${status} (${reason ?? "a snippet"})`;
  return meaning === "grpc" ? `grpc gRPC status ${grpc}` : `${state} ${status}`;
}
