/** Authenticates the controller to the agent's API, by client certificate or by legacy HTTP Basic. */
import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import type { IncomingMessage } from "node:http";
import type { TLSSocket } from "node:tls";
import { UsageError } from "../../common/errors.ts";
import { type BasicCredentials, checkBasic } from "./basic-auth.ts";
import type { AgentResponse } from "../apply/context.ts";

/** Mutual TLS. */
export interface TlsIdentity {
  /** Directory with tls.crt, tls.key, ca.crt. */
  readonly tlsDir: string;
  /** DNS name that the controller's certificate must carry, e.g. `haptic-controller-tls.haptic.svc`. */
  readonly tlsClientName: string;
  readonly basic?: never;
}

/** HTTP Basic without TLS, for fully private networks. */
export interface BasicIdentity {
  readonly basic: BasicCredentials;
  readonly tlsDir?: never;
  readonly tlsClientName?: never;
}

export type AgentIdentity = TlsIdentity | BasicIdentity;

/** Checks a request's credentials. Returns an error response if the client is not allowed; otherwise undefined. */
export type Gate = (request: IncomingMessage) => AgentResponse | undefined;

/** Checks the client certificate, once per connection. */
export function certificateGate(clientName: string): Gate {
  const decisions = new WeakMap<TLSSocket, AgentResponse | "trusted">();
  return ({ socket }) => {
    let verdict = decisions.get(socket as TLSSocket);
    if (verdict === undefined) {
      verdict = checkPeer(socket as TLSSocket, clientName) ?? "trusted";
      decisions.set(socket as TLSSocket, verdict);
    }
    return verdict === "trusted" ? undefined : verdict;
  };
}

function checkPeer(socket: TLSSocket, clientName: string): AgentResponse | undefined {
  if (!socket.authorized) {
    const reason = String(socket.authorizationError ?? "no client certificate");
    return { status: 401, body: { error: `the client's certificate is not trusted: ${reason}` } };
  }
  const names = (socket.getPeerCertificate().subjectaltname ?? "").split(", ");
  if (names.includes(`DNS:${clientName}`)) return undefined;
  return { status: 403, body: { error: `the client's certificate does not carry the DNS name ${clientName}` } };
}

const UNAUTHORIZED: AgentResponse = {
  status: 401,
  body: { error: "username and password of HTTP Basic are missing or wrong" },
  headers: { "www-authenticate": 'Basic realm="haptic agent", charset="UTF-8"' },
};

/**
 * Checks each request. Compares HMACs under a per-process key, so that timing reveals nothing about the credentials.
 */
export function basicGate({ username, password }: BasicCredentials): Gate {
  const key = randomBytes(32);
  const digest = (text: Buffer): Buffer => createHmac("sha256", key).update(text).digest();
  const wanted = digest(Buffer.from(`${username}:${password}`));
  return ({ headers }) => {
    const given = /^Basic +([A-Za-z0-9+/]+=*) *$/i.exec(headers.authorization ?? "")?.[1] ?? "";
    return timingSafeEqual(digest(Buffer.from(given, "base64")), wanted) ? undefined : UNAUTHORIZED;
  };
}

/**
 * Returns HTTP Basic credentials from DATAPLANE_USERNAME and DATAPLANE_PASSWORD if TLS is off.
 * @throws UsageError if a variable is missing without TLS, or set with TLS. The message never contains their values.
 */
export function chosenBasic(
  isTlsOff: boolean,
  env: Readonly<Record<string, string | undefined>>,
  flag: string,
): BasicCredentials | undefined {
  const username = env["DATAPLANE_USERNAME"] ?? "";
  const password = env["DATAPLANE_PASSWORD"] ?? "";
  const lacking = [username === "" && "DATAPLANE_USERNAME", password === "" && "DATAPLANE_PASSWORD"].filter(Boolean);
  if (!isTlsOff) {
    if (lacking.length === 2) return undefined;
    throw new UsageError(
      "DATAPLANE_USERNAME or DATAPLANE_PASSWORD is set, but mutual TLS does not use them",
      `unset both, or use HTTP Basic without TLS with ${flag}`,
    );
  }
  if (lacking.length > 0) {
    throw new UsageError(
      `${flag}: ${lacking.join(" and ")} ${lacking.length > 1 ? "are" : "is"} missing`,
      "HTTP Basic needs both variables",
    );
  }
  const wrong = checkBasic({ username, password }, "DATAPLANE_USERNAME", "DATAPLANE_PASSWORD");
  if (wrong !== undefined) throw new UsageError(wrong);
  return { username, password };
}
