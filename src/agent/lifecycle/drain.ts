/**
 * Drains HAProxy before it stops: reads its connection counters, wires the drain state machine and serves the preStop
 * hook's socket.
 */
import { chmodSync, rmSync } from "node:fs";
import { createActor, fromPromise } from "xstate";
import {
  agentDrainMachine,
  type DrainEnd,
  type DrainReading,
  type DrainSettings,
} from "../../../machines/agent/agentDrain.ts";
import { RuntimeError } from "../../common/errors.ts";
import {
  connectWorker,
  countIdleConnections,
  masterProcesses,
  oldWorkerDescriptors,
  type HaproxySockets,
} from "../../adapters/haproxy/index.ts";
import { listenPlain } from "../../common/plain-server.ts";
import { errorResponse } from "../http/server.ts";

export interface DrainOptions extends HaproxySockets {
  /** HAProxy counts as quiet after this long without a new connection. */
  readonly quietMs: number;
  /** The drain ends after this long, even if HAProxy is not quiet. */
  readonly limitMs: number;
  /** Frontends whose connections are not counted, such as those for probes. */
  readonly ignoredFrontends: readonly string[];
}

export interface Drained {
  readonly end: DrainEnd;
  /** Connections accepted during the drain. */
  readonly came: number;
}

/** The rendered haproxy.cfg fails readiness probes while this variable is set. */
const SET_DRAINING = "set var proc.haptic.draining bool(true)";
/** The rendered haproxy.cfg adds `Connection: close` to responses while this variable is set. */
const CLOSE_CONNECTIONS = "set var proc.haptic.closing bool(true)";
/** Statistics of all frontends. The arguments are proxy, type mask and server. */
const SHOW_FRONTENDS = "show stat -1 1 -1";
const LOOK_TIMEOUT_MS = 2_000;

export interface Drain {
  /** Resolves when HAProxy may be stopped. An absent HAProxy is not an error, as it accepts no connections. */
  readonly over: Promise<Drained>;
  stop(): void;
}

/**
 * Starts a drain. `letGo` is called when HAProxy stops after the drain. The caller must then close its own connection
 * to HAProxy.
 */
export function startDrain(options: DrainOptions, letGo: () => void): Drain {
  const { promise, resolve } = Promise.withResolvers<Drained>();
  const actor = createActor(
    agentDrainMachine.provide({
      actors: {
        setNotReadyAndCountConnections: fromPromise(({ input }) => lookAt(options, input)),
        countIdle: fromPromise(() => countIdle(options)),
      },
      actions: { reportDrainResult: (_, drained) => resolve(drained), disconnectFromWorker: letGo },
    }),
    { input: { quietMs: options.quietMs, limitMs: options.limitMs } },
  );
  actor.start();
  return { over: promise, stop: () => actor.stop() };
}

/** Runs a drain to its end, for a caller that holds no connection to HAProxy. */
export async function drain(options: DrainOptions): Promise<Drained> {
  const one = startDrain(options, () => undefined);
  try {
    return await one.over;
  } finally {
    one.stop();
  }
}

async function lookAt({ ignoredFrontends, ...sockets }: DrainOptions, settings: DrainSettings): Promise<DrainReading> {
  const session = await connectWorker(sockets, LOOK_TIMEOUT_MS);
  try {
    // The master still relays commands to a stopping worker. Disconnect, because this connection would keep it from
    // exiting.
    if (session.info.stopping) throw new RuntimeError("the worker is stopping");
    await session.enableExperimental(LOOK_TIMEOUT_MS);
    await session.command(SET_DRAINING, undefined, LOOK_TIMEOUT_MS);
    if (settings.closesConnections) await session.command(CLOSE_CONNECTIONS, undefined, LOOK_TIMEOUT_MS);
    const { text } = await session.command(SHOW_FRONTENDS, undefined, LOOK_TIMEOUT_MS);
    const { pid, startMicros } = session.info;
    const ignored = new Set(ignoredFrontends);
    const mayHaveClients = sumOverFrontends(text, "scur", ignored) > 0 || (await hasOldWorkers(sockets));
    return { worker: `${pid}@${startMicros}`, accepted: acceptedConnections(text, ignored), mayHaveClients };
  } finally {
    session.close();
  }
}

const hasOldWorkers = ({ masterSocket }: HaproxySockets): Promise<boolean> =>
  masterProcesses(masterSocket, LOOK_TIMEOUT_MS).then(
    (processes) => processes.some(({ type }) => type === "old-worker"),
    () => false,
  );

/**
 * Tells HAProxy to close connections after their next response, and counts the idle client connections. Those of old
 * workers count too, because old workers use the current worker's internal listeners.
 */
async function countIdle({ ignoredFrontends, ...sockets }: DrainOptions): Promise<number> {
  const session = await connectWorker(sockets, LOOK_TIMEOUT_MS);
  try {
    await session.enableExperimental(LOOK_TIMEOUT_MS);
    const [, current] = await session.batch([CLOSE_CONNECTIONS, "show fd"], LOOK_TIMEOUT_MS);
    const old = await oldWorkerDescriptors(sockets.masterSocket).catch(() => []);
    return [current?.text ?? "", ...old].reduce((sum, text) => sum + countIdleConnections(text, ignoredFrontends), 0);
  } finally {
    session.close();
  }
}

/** Sum of `conn_tot` over the frontends of a `show stat` table. */
export function acceptedConnections(table: string, ignored: ReadonlySet<string>): number {
  return sumOverFrontends(table, "conn_tot", ignored);
}

function sumOverFrontends(table: string, column: string, ignored: ReadonlySet<string>): number {
  const [head = "", ...lines] = table.split("\n");
  const at = head.replace(/^# /, "").split(",").indexOf(column);
  return lines
    .map((line) => line.split(","))
    .filter(([name = "", kind]) => kind === "FRONTEND" && !ignored.has(name))
    .reduce((sum, fields) => sum + Number(fields[at] ?? 0), 0);
}

export interface DrainServer {
  close(): Promise<void>;
}

/** Serves `GET /drain` on a Unix socket. Concurrent requests wait for the same drain. */
export async function serveDrain(path: string, options: DrainOptions, letGo: () => void): Promise<DrainServer> {
  rmSync(path, { force: true });
  const activeDrains = new Set<Drain>();
  let running: Drain | undefined;
  const handleRequest = async (method: string, target: string): Promise<{ status: number; body: object }> => {
    if (method !== "GET" || target !== "/drain") {
      return { status: 404, body: { error: "only GET /drain is supported" } };
    }
    running ??= startDrain(options, letGo);
    activeDrains.add(running);
    const body = await running.over;
    running = undefined;
    return { status: 200, body };
  };
  // No request timeout: the response waits for the whole drain.
  const server = await listenPlain({ path }, (request, response) => {
    void handleRequest(request.method ?? "", request.url ?? "")
      .catch(errorResponse)
      .then(({ status, body }) => {
        response.writeHead(status, { "content-type": "application/json" });
        response.end(`${JSON.stringify(body)}\n`);
      });
  });
  // HAProxy's container may run as another user of the same group.
  chmodSync(path, 0o660);
  return {
    close: () => {
      for (const each of activeDrains) each.stop();
      return server.close();
    },
  };
}
