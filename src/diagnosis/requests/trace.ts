/** The text that shows what happened to the request of a test or of the playground. */
import type { HapticError } from "../../common/errors.ts";
import { formatExplanation, formatRows } from "../client/index.ts";
import type { Cause } from "../explain/index.ts";
import type { Exchange } from "./request-session.ts";

const MAX_BODY_CHARACTERS = 200;
const CREDENTIALS = /authorization|cookie|token|secret|key/;
const ADD_ENDPOINTS = "Add an EndpointSlice with a ready endpoint for the Service.";

/** Advice for `haptic explain` names its flags. */
const withFieldNames = (text: string): string =>
  text
    .replaceAll("--client", "request.client")
    .replaceAll("--gateway", "request.gateway")
    .replaceAll(/ -H\b/g, " request.headers")
    .replace("`haptic render --check`", "a haproxy_valid assertion")
    .replace("Pass --fetch to download them", "Mock that URL in httpResources");

function adviseTest(cause: Cause, { hasAskedAuth }: Exchange): Cause {
  const isAuth = cause.reason === "auth_service_unavailable";
  if (isAuth && hasAskedAuth) {
    return { ...cause, message: "The auth service neither allows nor denies the request.", fix: "State its answer." };
  }
  return { ...cause, fix: isAuth || cause.reason === "no_endpoints" ? ADD_ENDPOINTS : withFieldNames(cause.fix) };
}

/** Node reads each byte of a header as one character. */
export const decodeHeader = (values: readonly string[] = []): string =>
  Buffer.from(values.join(", "), "latin1").toString();

const listHeaders = (headers: Exchange["headers"] = {}): string[] =>
  Object.entries(headers).map(([name, values]) => `${name}: ${CREDENTIALS.test(name) ? "***" : decodeHeader(values)}`);

export async function formatTrace(exchange: Exchange, now: number): Promise<string> {
  const { status, reason, headers, body, forwarded, verdicts } = exchange;
  const explanation = await exchange.explain();
  const shownBody = body.length > MAX_BODY_CHARACTERS ? `${body.slice(0, MAX_BODY_CHARACTERS)}…` : body;
  const report = formatExplanation({
    ...explanation,
    cause: explanation.cause && adviseTest(explanation.cause, exchange),
    // The verdicts replace these assumptions.
    conditions: explanation.conditions.filter((text) => !text.endsWith("if it allows the request.")),
  });
  const rows = formatRows({
    Clock: new Date(now).toISOString().replace(".000", ""),
    "Lua errors": exchange.luaErrors,
    Verdicts: verdicts.map(({ service, verdict }) => `${service}: ${verdict}`),
    "Pod headers": listHeaders(forwarded?.headers),
    Response:
      status === 0 ? [] : [`${status}${reason === undefined ? "" : `, reason ${reason}`}`, ...listHeaders(headers)],
    Body: shownBody.trim() || undefined,
  });
  return (report.replaceAll("with --gateway", "with request.gateway") + rows).trimEnd();
}

/** Why a request could not be sent. */
export const describeError = ({ message, hint }: HapticError): string =>
  hint === undefined ? message : `${message.replace(/\.$/, "")}. ${withFieldNames(hint)}`;
