/** Types shared by the load generator and its protocol clients. */

export interface Target {
  readonly address: string;
  readonly port: number;
  /** TLS with this server name; without `ca` the certificate is not judged (the lane measures traffic, not trust). */
  readonly tls?: { readonly servername: string; readonly ca?: string };
}

export interface LanePlan {
  readonly name: string;
  readonly target: Target;
  readonly protocol: "http/1.1" | "h2";
  /** "one-shot" opens a connection for each request and asks for its closing; h2 lanes are always "keep-alive". */
  readonly connection: "keep-alive" | "one-shot";
  readonly method: "GET" | "POST";
  /** The Host (:authority) of the requests. */
  readonly host: string;
  readonly path: string;
  /** Body of a POST; its length is announced. */
  readonly body?: Buffer;
  /** Requests in flight at once. */
  readonly workers: number;
  /** Pause of each worker between its requests; 0 = as fast as they are answered. */
  readonly pauseMs?: number;
  /** The lane ends by itself after so many requests. */
  readonly limit?: number;
  /** A request that is not answered within this time has failed; default 10 s. */
  readonly timeoutMs?: number;
  /** Statuses that are no failure; default 200 alone. */
  readonly expect?: readonly number[];
  readonly onAnswer?: (answer: Answer) => void;
}

export interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
  /** Milliseconds of `performance.now()`. */
  readonly startedAt: number;
  readonly endedAt: number;
}

/** What one try came to: an answer, a refusal that may be repeated, or a failure. */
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
  /** Requests that came to an end, failed ones included. */
  readonly requests: number;
  readonly failed: number;
  /** h2 streams refused unprocessed and repeated; each was then answered, or is among `failed`. */
  readonly repeated: number;
  /** The first failures, with the time since the lane's start. */
  readonly failures: readonly string[];
  readonly statuses: Readonly<Record<string, number>>;
  /** Milliseconds; 0 without answers. */
  readonly latency: { readonly p50: number; readonly p95: number; readonly p99: number; readonly max: number };
}

export interface LoadGenerator {
  report(): LaneReport;
  /** Resolves when the lane's limit is reached, or after stop(). */
  readonly done: Promise<LaneReport>;
  /** Lets the requests in flight end; then resolves. */
  stop(): Promise<LaneReport>;
}
