/**
 * Runs the test backends in their own process, so that they respond while the test is busy. The test starts and removes
 * them by address. A removed backend responds for another 100 ms and then closes its sockets. From 500 ms after the
 * removal, a listener takes over the address for a minute and records late connections.
 */
import { createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { type EchoBackend, startSample } from "../../../src/toolkit/devcluster/workloads/echo-backend.ts";

export type BackendOrder =
  | { readonly id: number; readonly do: "start"; readonly address: string; readonly name: string }
  | { readonly id: number; readonly do: "remove"; readonly address: string }
  | { readonly id: number; readonly do: "report" };

export interface BackendReport {
  /** The number of requests that each backend has served, by address, including removed backends. */
  readonly answered: Readonly<Record<string, number>>;
  /** Connections that arrived more than 500 ms after their backend's removal, as `ADDRESS +N ms`. */
  readonly late: readonly string[];
}

export interface BackendReply {
  readonly id: number;
  readonly error?: string;
  readonly report?: BackendReport;
}

export const BACKEND_PORT = 9080;
/** How long a removed backend keeps serving. */
const GRACE_MS = 100;
const LATE_MS = 500;
/** How long late connections are recorded. The time is limited so that the process does not run out of sockets. */
const WITNESS_MS = 60_000;

const living = new Map<string, EchoBackend>();
const answered = new Map<string, () => number>();
const late: string[] = [];

async function remove(address: string): Promise<void> {
  const removedAt = performance.now();
  const backend = living.get(address);
  living.delete(address);
  await sleep(GRACE_MS);
  await backend?.stop();
  await sleep(Math.max(0, LATE_MS - (performance.now() - removedAt)));
  const witness = createServer((socket) => {
    late.push(`${address} +${Math.round(performance.now() - removedAt)} ms`);
    socket.destroy();
  });
  witness.listen({ host: address, port: BACKEND_PORT, exclusive: true });
  setTimeout(() => witness.close(), WITNESS_MS).unref();
}

async function obey(order: BackendOrder): Promise<BackendReport | undefined> {
  if (order.do === "report") {
    return { answered: Object.fromEntries([...answered].map(([address, count]) => [address, count()])), late };
  }
  if (order.do === "start") {
    const { address, name } = order;
    const backend = await startSample({ name, address, ports: [BACKEND_PORT] });
    living.set(address, backend);
    answered.set(address, backend.answered);
  } else {
    // Reply at once. The backend shuts down in the background.
    void remove(order.address).catch((error: unknown) => late.push(`${order.address}: ${String(error)}`));
  }
  return undefined;
}

process.on("message", (order: BackendOrder) => {
  obey(order)
    .then((report) => process.send?.({ id: order.id, ...(report === undefined ? {} : { report }) }))
    .catch((error: unknown) => process.send?.({ id: order.id, error: String(error) }));
});
process.on("disconnect", () => process.exit());
