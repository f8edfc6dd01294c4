/**
 * Types shared by the load generator and its protocol clients.
 *
 * A lane is a set of workers that send one kind of request to one address.
 */

export interface Target {
  readonly address: string;
  readonly port: number;
  /** Enables TLS with this server name. Without `ca`, the certificate is not verified. */
  readonly tls?: { readonly servername: string; readonly ca?: string };
}

export interface LanePlan {
  readonly name: string;
  readonly target: Target;
  readonly protocol: "http/1.1" | "h2";
  /** "one-shot" opens a connection per request and sends `Connection: close`. h2 lanes are always "keep-alive". */
  readonly connection: "keep-alive" | "one-shot";
  readonly method: "GET" | "POST";
  /** The Host (:authority) of the requests. */
  readonly host: string;
  readonly path: string;
  /** The body of a POST, sent with a Content-Length. */
  readonly body?: Buffer;
  /** The number of concurrent requests. */
  readonly workers: number;
  /** Each worker's pause between requests. 0 sends the next one at once. */
  readonly pauseMs?: number;
  /** The lane stops after this many requests. */
  readonly limit?: number;
  /** The request timeout; default 10 s. */
  readonly timeoutMs?: number;
  /** The status codes that count as success; default 200. */
  readonly expect?: readonly number[];
  readonly onResponse?: (response: LoadResponse) => void;
}

export interface LoadResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
  /** From `performance.now()`. */
  readonly startedAt: number;
  readonly endedAt: number;
}

/** The outcome of one attempt: a response, a refused stream that can be retried, or a failure. */
export type Attempt =
  | {
      readonly kind: "answer";
      readonly status: number;
      readonly headers: Readonly<Record<string, string>>;
      readonly body: Buffer;
    }
  | { readonly kind: "refused" }
  | { readonly kind: "failure"; readonly reason: string };

export interface Client {
  request(): Promise<Attempt>;
  close(): void;
}

export interface LaneReport {
  readonly name: string;
  /** Completed requests, including failed ones. */
  readonly requests: number;
  readonly failed: number;
  /** Retries of h2 streams that were refused unprocessed. */
  readonly repeated: number;
  /** The first failures, with the time since the lane's start. */
  readonly failures: readonly string[];
  readonly statuses: Readonly<Record<string, number>>;
  /** In milliseconds; 0 if there were no responses. */
  readonly latency: { readonly p50: number; readonly p95: number; readonly p99: number; readonly max: number };
}

export interface LoadGenerator {
  report(): LaneReport;
  /** Resolves when the lane's limit is reached, or after stop(). */
  readonly done: Promise<LaneReport>;
  /** Stops sending, and resolves when the requests in flight have finished. */
  stop(): Promise<LaneReport>;
}
