/**
 * The agent's HTTP API: `/healthz` and `/readyz` for probes, and `/v1/…` for the controller. It uses mutual TLS 1.3, or
 * HTTP Basic without TLS if that is configured.
 */
import { createServer } from "node:https";
import type { IncomingMessage, RequestListener, Server, ServerOptions as HttpOptions, ServerResponse } from "node:http";
import { AgentRequestError, HapticError, messageOf } from "../../common/errors.ts";
import { createServer as createPlainServer } from "../../common/node-http.ts";
import { type FailingServer, LIMITS, type OutcomeReport, type ServerTime } from "../api.ts";
import { type BodyTimeout, type BodyTimeouts, BODY_TIMES, watchBody } from "./body-timeout.ts";
import { trustForClientAuth } from "../auth/trust-anchors.ts";
import { CredentialDirectory } from "../auth/cert-loader.ts";
import { basicGate, certificateGate, type AgentIdentity, type Gate } from "../auth/authenticate.ts";
import { readApplyBody, type ApplyBody, type BodyOptions } from "./multipart.ts";
import type { AgentResponse } from "../apply/context.ts";

export interface StateQuery {
  readonly verify: boolean;
  readonly plan: boolean;
  readonly worker: boolean;
}

export interface ServerHandlers {
  readonly isReady: () => boolean;
  readonly state: (query: StateQuery) => Promise<AgentResponse>;
  readonly failingServers: () => Promise<readonly FailingServer[]>;
  readonly outcomes: (cursor: string) => Promise<OutcomeReport>;
  readonly responseTimes: (backends: readonly string[]) => Promise<readonly ServerTime[]>;
  readonly takeRefreshRequests: () => Promise<readonly string[]>;
  /** Checks the manifest before the other parts are read, and throws to reject the request. */
  readonly preview: BodyOptions["onManifest"];
  readonly stagingPath: () => string;
  readonly apply: (body: ApplyBody) => Promise<AgentResponse>;
  readonly readPlan: (planId: string) => AgentResponse;
  readonly storePlan: (
    plan: { readonly id: string; readonly proof: string },
    blob: AsyncIterable<Uint8Array>,
  ) => Promise<AgentResponse>;
  /** Called with every apply response, including rejections. */
  readonly onApplied: (result: AgentResponse) => void;
}

export interface ServerOptions {
  readonly identity: AgentIdentity;
  readonly handlers: ServerHandlers;
  /** Monotonic clock in milliseconds. */
  readonly monotonic: () => number;
  readonly bodyTimes?: BodyTimeouts;
  /** Called when updated certificates cannot be used. The previous ones stay in use. */
  readonly onUnusable: (error: Error) => void;
}

type Service = Required<Omit<ServerOptions, "identity" | "onUnusable">> & { readonly gate: Gate };

/** Thrown by a handler to respond immediately. */
export class EarlyResponse extends Error {
  readonly result: AgentResponse;
  constructor(result: AgentResponse) {
    super("answered early");
    this.result = result;
  }
}

export function createAgentServer({ identity, onUnusable, ...options }: ServerOptions): Server {
  const { bodyTimes = BODY_TIMES } = options;
  const createListener = (gate: Gate): RequestListener => {
    const service: Service = { ...options, bodyTimes, gate };
    return (request, response) => void serve(service, request, response);
  };
  const common: HttpOptions = {
    keepAliveTimeout: 120_000,
    noDelay: true,
    headersTimeout: 10_000,
    // Limits how long the rest of a rejected body is drained.
    requestTimeout: Math.max(10_000, 2 * bodyTimes.totalMs),
    connectionsCheckingInterval: 10_000,
  };
  if (identity.basic !== undefined) return createPlainServer(common, createListener(basicGate(identity.basic)));
  const directory = new CredentialDirectory(identity.tlsDir, onUnusable);
  const secure = (): object => ({
    ...directory.current,
    ca: trustForClientAuth(directory.current.ca),
    minVersion: "TLSv1.3",
    maxVersion: "TLSv1.3",
  });
  const server = createServer(
    { ...common, ...secure(), requestCert: true, rejectUnauthorized: false, handshakeTimeout: 10_000 },
    createListener(certificateGate(identity.tlsClientName)),
  );
  // Runs before the handshake, so that each connection uses the current certificates.
  server.prependListener("connection", () => {
    if (!directory.refresh()) return;
    server.setSecureContext(secure());
    server.closeIdleConnections();
  });
  return server;
}

async function serve(service: Service, request: IncomingMessage, response: ServerResponse): Promise<void> {
  let late: AgentResponse | undefined;
  const onIdle = (error: AgentRequestError): void => {
    if (response.headersSent) return void request.socket.destroy();
    late = errorResponse(error);
    send(request, response, late);
    // The connection closes after the response. Only destroying the request wakes the body's reader.
    response.once("close", () => request.destroy(error));
  };
  let result: AgentResponse;
  try {
    result = await route(service, request, onIdle);
  } catch (error) {
    result = late ?? errorResponse(error);
  }
  if (request.method === "POST" && request.url === "/v1/apply") service.handlers.onApplied(result);
  if (late === undefined) send(request, response, result);
}

export function errorResponse(error: unknown): AgentResponse {
  if (error instanceof EarlyResponse) return error.result;
  if (error instanceof AgentRequestError) {
    return { status: error.status, body: { error: error.message, code: error.code } };
  }
  const code = error instanceof HapticError ? error.code : "HAPTIC_E_AGENT_TREE";
  return { status: 500, body: { error: messageOf(error), code } };
}

export function send(request: IncomingMessage, response: ServerResponse, result: AgentResponse): void {
  // Node sends a string body together with the headers in one write.
  const body = `${JSON.stringify(result.body)}\n`;
  const headers: Record<string, string | number> = {
    ...result.headers,
    "content-type": "application/json",
    "content-length": Buffer.byteLength(body),
  };
  // A rejected body is drained so that the client sees the response. Close instead if it is too large or too slow.
  if (result.status === 413 || result.status === 408) headers["connection"] = "close";
  response.writeHead(result.status, headers);
  response.end(body);
  request.resume();
}

async function route(
  { gate, handlers, bodyTimes, monotonic }: Service,
  request: IncomingMessage,
  onIdle: (error: AgentRequestError) => void,
): Promise<AgentResponse> {
  const url = URL.parse(request.url ?? "/", "https://agent");
  if (url === null) throw new AgentRequestError("invalid request URL");
  if (request.method === "GET" && url.pathname === "/healthz") return { status: 200, body: { ok: true } };
  if (request.method === "GET" && url.pathname === "/readyz") {
    return handlers.isReady() ? { status: 200, body: { ok: true } } : { status: 503, body: { ok: false } };
  }
  const rejection = gate(request);
  if (rejection !== undefined) return rejection;
  const watch = (): BodyTimeout => watchBody(request, bodyTimes, monotonic, onIdle);
  switch (`${request.method} ${url.pathname}`) {
    case "GET /v1/state":
      return handlers.state({
        verify: url.searchParams.get("verify") === "1",
        plan: url.searchParams.get("plan") !== "0",
        worker: url.searchParams.get("worker") === "1",
      });
    case "GET /v1/servers":
      return { status: 200, body: { failing: await handlers.failingServers() } };
    case "GET /v1/outcomes":
      return { status: 200, body: await handlers.outcomes(url.searchParams.get("after") ?? "") };
    case "GET /v1/response-times":
      return { status: 200, body: { servers: await handlers.responseTimes(url.searchParams.getAll("backend")) } };
    case "POST /v1/refresh-requests":
      return { status: 200, body: { ids: await handlers.takeRefreshRequests() } };
    case "POST /v1/apply": {
      const { onData, over } = watch();
      const { preview: onManifest, stagingPath } = handlers;
      const body = await readApplyBody(request, { onManifest, stagingPath, onData });
      over();
      return handlers.apply(body);
    }
    case "GET /v1/plan":
      return handlers.readPlan(url.searchParams.get("plan_id") ?? "");
    case "PUT /v1/plan": {
      const blob = piecesOf(request, LIMITS.planBlobBytes, watch());
      const { searchParams: given } = url;
      return handlers.storePlan({ id: given.get("plan_id") ?? "", proof: given.get("proof") ?? "" }, blob);
    }
    default:
      return { status: 404, body: { error: `${request.method} ${url.pathname}: not found` } };
  }
}

/**
 * Yields the body's chunks.
 * @throws AgentRequestError if the body exceeds `limit` bytes or is too slow.
 */
async function* piecesOf(
  request: IncomingMessage,
  limit: number,
  { onData, over }: BodyTimeout,
): AsyncIterable<Buffer> {
  let size = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    onData();
    size += chunk.length;
    if (size > limit) throw new AgentRequestError(`the body is larger than ${limit} bytes`, 413);
    yield chunk;
  }
  over();
}
