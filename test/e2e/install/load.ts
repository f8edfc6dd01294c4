/** Puts one Service on the test node under load, and tracks the request counts. */
import { createInterface } from "node:readline";
import { join } from "node:path";
import type { RealNode } from "../../parts/real-node.ts";

export interface Count {
  readonly requests: number;
  readonly failed: number;
  /** Refused HTTP/2 requests that succeeded when retried. */
  readonly repeated: number;
  readonly failures: readonly string[];
}

export interface LoadCounts {
  readonly h1: Count;
  readonly h2: Count;
}

/** A further route that gets GET requests, over HTTP/1.1 on port 80. */
export interface Route {
  readonly address: string;
  readonly host: string;
  /** The statuses that count as success. The default is 200. */
  readonly expect?: readonly number[];
}

export interface LoadOptions {
  readonly address: string;
  readonly host: string;
  /** Pause of each client between its requests. */
  readonly pauseMs: number;
  /** HTTP/1.1 requests to wait for. */
  readonly least: number;
  readonly routes?: readonly Route[];
}

/** Runs `happens` under load. The load continues until at least `options.least` HTTP/1.1 requests have been made. */
export async function underLoad(
  node: RealNode,
  options: LoadOptions,
  happens: () => Promise<void>,
): Promise<LoadCounts> {
  const { address, host, pauseMs, least, routes = [] } = options;
  const program = join(import.meta.dirname, "load-process.ts");
  const child = node.spawn([process.execPath, program, address, host, String(pauseMs), JSON.stringify(routes)]);
  let counts: LoadCounts | undefined;
  let said = "";
  child.stderr!.setEncoding("utf8").on("data", (part: string) => (said += part));
  const lines = createInterface({ input: child.stdout! });
  const waiting = new Set<() => void>();
  lines.on("line", (line) => {
    counts = JSON.parse(line) as LoadCounts;
    for (const look of waiting) look();
  });
  const ended = new Promise<void>((done) => child.once("close", () => done()));
  const requested = (wanted: number): Promise<void> =>
    new Promise((done, failed) => {
      const look = (): void => {
        if ((counts?.h1.requests ?? 0) < wanted) return;
        waiting.delete(look);
        done();
      };
      waiting.add(look);
      void ended.then(() => failed(new Error(`the load ended by itself: ${said}`)));
    });
  try {
    await requested(100);
    await happens();
    await requested(least);
  } finally {
    child.stdin!.end();
    await ended;
  }
  return counts!;
}
