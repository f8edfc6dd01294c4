/**
 * The controller's client for the agent API: one keep-alive HTTP/1.1 pool per pod, with mutual TLS 1.3 or HTTP Basic.
 */
import { randomBytes } from "node:crypto";
import { Pool } from "undici";
import { AgentClientError, messageOf } from "../common/errors.ts";
import type {
  AgentState,
  ApplyResult,
  Conflict,
  FailingServer,
  Manifest,
  Missing,
  OutcomeReport,
  ServerTime,
} from "./api.ts";
import { CredentialDirectory, type Credentials } from "./auth/cert-loader.ts";
import type { BasicCredentials } from "./auth/basic-auth.ts";

export { type BasicCredentials, checkBasic } from "./auth/basic-auth.ts";
export type { ReloadTimings } from "./reload/timings.ts";

export type ClientTls =
  | {
      /** Directory with tls.crt, tls.key and ca.crt; read again when it changes. */
      readonly dir: string;
      /** DNS name that the agent's certificate must carry: `haptic-agent.<namespace>.svc`. */
      readonly serverName: string;
      /** Called once per client when updated certificates cannot be used. The previous ones stay in use. */
      readonly onUnusable?: (error: Error) => void;
    }
  | (Credentials & { readonly serverName: string });

/** Returns the current HTTP Basic credentials, or undefined if they are not available. */
export type ClientBasic = () => BasicCredentials | undefined;

/** How the controller authenticates to agents: mutual TLS or HTTP Basic. */
export type AgentTransport =
  | { readonly tls: ClientTls; readonly basic?: never }
  | { readonly basic: ClientBasic; readonly tls?: never };

export type AgentClientOptions = AgentTransport & {
  /** `https://10.0.0.7:5555`; with HTTP Basic `http://…`. */
  readonly url: string;
  /** Connect timeout in milliseconds; default 2,000. */
  readonly connectTimeoutMs?: number;
  /** Timeout for the response headers in milliseconds; default 75,000, because a reload may take 60 s. */
  readonly responseTimeoutMs?: number;
};

export type ApplyOutcome =
  | { readonly kind: "result"; readonly result: ApplyResult }
  | { readonly kind: "conflict"; readonly conflict: Conflict }
  | { readonly kind: "missing"; readonly missing: readonly string[] };

export type PlanOutcome =
  | { readonly kind: "stored"; readonly planId: string }
  | { readonly kind: "moved"; readonly appliedPlanId: string };

/** All methods throw AgentClientError for an unexpected response. Its `status` is 0 if there was no response. */
export interface AgentClient {
  /**
   * `verify` makes the agent write its files to disk and re-hash them. `plan: false` omits the serialized plan, and
   * `worker` adds the record of the worker.
   */
  state(
    query?: { readonly verify?: boolean; readonly plan?: boolean; readonly worker?: boolean },
    signal?: AbortSignal,
  ): Promise<AgentState>;
  /**
   * Sends an update. `parts` maps each path with new content to the pieces of that content, in order. Callers need not
   * concatenate them.
   */
  apply(
    manifest: Manifest,
    parts?: ReadonlyMap<string, readonly Uint8Array[]>,
    planBlob?: Uint8Array,
    signal?: AbortSignal,
  ): Promise<ApplyOutcome>;
  /**
   * Stores a serialized plan, the record of a render's output, on the agent. `proof` is the checksum of the plan's
   * files, or "" if unknown.
   */
  putPlan(planId: string, blob: Uint8Array, signal?: AbortSignal, proof?: string): Promise<PlanOutcome>;
  /** A snapshot and the deltas that lead from it to this plan. Empty if the agent does not have it. */
  getPlan(planId: string, signal?: AbortSignal): Promise<Buffer[]>;
  failingServers(signal?: AbortSignal): Promise<readonly FailingServer[]>;
  /** `cursor` is that of the previous report, or "". */
  outcomes(cursor: string, signal?: AbortSignal): Promise<OutcomeReport>;
  responseTimes(backends: readonly string[], signal?: AbortSignal): Promise<ServerTime[]>;
  /** Returns and forgets the ids of the key sets in which HAProxy has missed a key. */
  takeRefreshRequests(signal?: AbortSignal): Promise<readonly string[]>;
  /** Closes all connections, which fails their requests. Later requests open new ones. */
  dropConnections(): void;
  close(): Promise<void>;
}

interface Reply {
  readonly status: number;
  readonly body: unknown;
}

function authenticationHint(status: number, usesTls: boolean): string | undefined {
  if (status !== 401 && status !== 403) return undefined;
  if (usesTls) return "check the controller's certificate, its CA and its DNS name";
  return "controller and agent must have the same username and password";
}

/**
 * Creates a client; nothing is connected before the first call.
 * @throws AgentTreeError when `tls.dir` cannot be read.
 */
export function createAgentClient(options: AgentClientOptions): AgentClient {
  const { tls, basic } = options;
  if (options.url.startsWith("https:") === (tls === undefined)) {
    throw new AgentClientError(
      `agent ${options.url}: HTTP Basic requires http://, and certificates require https://`,
      0,
    );
  }
  const directory = tls !== undefined && "dir" in tls ? new CredentialDirectory(tls.dir, tls.onUnusable) : undefined;
  const secure = (): object => {
    if (tls === undefined) return {};
    const { cert, key, ca } = directory?.current ?? (tls as Credentials);
    return { cert, key, ca, allowPartialTrustChain: true, servername: tls.serverName, minVersion: "TLSv1.3" };
  };
  const open = (): Pool =>
    new Pool(options.url, {
      connections: 2,
      pipelining: 1,
      allowH2: false,
      keepAliveTimeout: 90_000,
      headersTimeout: options.responseTimeoutMs ?? 75_000,
      bodyTimeout: 30_000,
      connect: { ...secure(), timeout: options.connectTimeoutMs ?? 2_000 },
    });
  let pool = open();
  const currentPool = (): Pool => {
    if (directory?.refresh() === true) {
      // Requests in flight finish on the old connections.
      void pool.close().catch(() => undefined);
      pool = open();
    }
    return pool;
  };

  const call = async (
    method: "GET" | "POST" | "PUT",
    path: string,
    body: Buffer | undefined,
    contentType: string,
    signal: AbortSignal | undefined,
  ): Promise<Reply> => {
    let status = 0;
    const headers: Record<string, string> = { "user-agent": "haptic" };
    if (body !== undefined) headers["content-type"] = contentType;
    if (basic !== undefined) headers["authorization"] = authorizationOf(basic(), options.url);
    try {
      const response = await currentPool().request({
        method,
        path,
        headers,
        ...(body !== undefined && { body }),
        ...(signal === undefined ? {} : { signal }),
      });
      status = response.statusCode;
      const text = await response.body.text();
      return { status, body: text === "" ? undefined : JSON.parse(text) };
    } catch (error) {
      const reason = messageOf(error);
      throw new AgentClientError(`agent ${options.url}: ${method} ${path}: ${reason}`, status, { cause: error });
    }
  };
  const statusError = (what: string, reply: Reply): AgentClientError => {
    const detail = (reply.body as { error?: string } | undefined)?.error ?? JSON.stringify(reply.body);
    const hint = authenticationHint(reply.status, tls !== undefined);
    return new AgentClientError(
      `agent ${options.url}: ${what}: ${reply.status} ${detail}`,
      reply.status,
      hint === undefined ? {} : { hint },
    );
  };

  return {
    async state(query = {}, signal) {
      const search = new URLSearchParams();
      if (query.verify === true) search.set("verify", "1");
      if (query.plan === false) search.set("plan", "0");
      if (query.worker === true) search.set("worker", "1");
      const suffix = search.size > 0 ? `?${search.toString()}` : "";
      const reply = await call("GET", `/v1/state${suffix}`, undefined, "", signal);
      if (reply.status !== 200) throw statusError("state", reply);
      return reply.body as AgentState;
    },
    async apply(manifest, parts = new Map(), planBlob, signal) {
      const { body, contentType } = encodeApply(manifest, parts, planBlob);
      const reply = await call("POST", "/v1/apply", body, contentType, signal);
      if (reply.status === 200) return { kind: "result", result: reply.body as ApplyResult };
      if (reply.status === 409) {
        const conflict = reply.body as Conflict | Missing;
        return "missing" in conflict ? { kind: "missing", missing: conflict.missing } : { kind: "conflict", conflict };
      }
      throw statusError("apply", reply);
    },
    async putPlan(planId, blob, signal, proof = "") {
      const search = new URLSearchParams({ plan_id: planId, ...(proof !== "" && { proof }) });
      const reply = await call(
        "PUT",
        `/v1/plan?${search.toString()}`,
        Buffer.from(blob.buffer, blob.byteOffset, blob.length),
        "application/octet-stream",
        signal,
      );
      if (reply.status === 200) return { kind: "stored", planId };
      if (reply.status === 409) {
        return { kind: "moved", appliedPlanId: (reply.body as { applied_plan_id: string }).applied_plan_id };
      }
      throw statusError("plan", reply);
    },
    async getPlan(planId, signal) {
      const reply = await call("GET", `/v1/plan?plan_id=${encodeURIComponent(planId)}`, undefined, "", signal);
      if (reply.status === 404) return [];
      if (reply.status !== 200) throw statusError("plan", reply);
      return (reply.body as { blobs: string[] }).blobs.map((blob) => Buffer.from(blob, "base64"));
    },
    async failingServers(signal) {
      const reply = await call("GET", "/v1/servers", undefined, "", signal);
      if (reply.status !== 200) throw statusError("servers", reply);
      return (reply.body as { failing: FailingServer[] }).failing;
    },
    async outcomes(cursor, signal) {
      const reply = await call("GET", `/v1/outcomes?after=${encodeURIComponent(cursor)}`, undefined, "", signal);
      if (reply.status !== 200) throw statusError("outcomes", reply);
      return reply.body as OutcomeReport;
    },
    async responseTimes(backends, signal) {
      const search = new URLSearchParams(backends.map((name): [string, string] => ["backend", name]));
      const reply = await call("GET", `/v1/response-times?${search.toString()}`, undefined, "", signal);
      if (reply.status !== 200) throw statusError("response times", reply);
      return (reply.body as { servers: ServerTime[] }).servers;
    },
    async takeRefreshRequests(signal) {
      const reply = await call("POST", "/v1/refresh-requests", undefined, "", signal);
      if (reply.status !== 200) throw statusError("refresh-requests", reply);
      return (reply.body as { ids: string[] }).ids;
    },
    dropConnections() {
      void pool.destroy().catch(() => undefined);
      pool = open();
    },
    close: () => pool.close(),
  };
}

/** @throws AgentClientError if there are no credentials. Errors never contain credentials. */
function authorizationOf(credentials: BasicCredentials | undefined, url: string): string {
  if (credentials === undefined) {
    throw new AgentClientError(`agent ${url}: username and password for HTTP Basic are not known`, 0, {
      hint: "the Secret of --secret-name must hold dataplane_username and dataplane_password",
    });
  }
  return `Basic ${Buffer.from(`${credentials.username}:${credentials.password}`).toString("base64")}`;
}

/**
 * Prefix of multipart boundaries. It is random and unknown to those who write the files' content, so the content need
 * not be searched for it.
 */
const BOUNDARY = randomBytes(24).toString("base64url");
let bodies = 0;

/** Encodes the multipart body of an apply, copying the content once. */
export function encodeApply(
  manifest: Manifest,
  parts: ReadonlyMap<string, readonly Uint8Array[]>,
  planBlob?: Uint8Array,
): { body: Buffer; contentType: string } {
  bodies += 1;
  const boundary = `${BOUNDARY}${bodies}`;
  const pieces: Uint8Array[] = [];
  const begin = (head: string): number =>
    pieces.push(
      Buffer.from(
        `${pieces.length === 0 ? "" : "\r\n"}--${boundary}\r\ncontent-disposition: form-data; ${head}\r\n\r\n`,
      ),
    );
  begin('name="manifest"');
  pieces.push(Buffer.from(JSON.stringify(manifest)));
  for (const [path, blocks] of parts) {
    begin(`name="file"; filename="${path}"`);
    pieces.push(...blocks);
  }
  if (planBlob !== undefined) {
    begin('name="plan"');
    pieces.push(planBlob);
  }
  pieces.push(Buffer.from(`\r\n--${boundary}--\r\n`));
  return { body: Buffer.concat(pieces), contentType: `multipart/form-data; boundary=${boundary}` };
}
