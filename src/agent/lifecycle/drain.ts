/** Draining before HAProxy is stopped: the reading, the wiring of its chart, and the socket that a preStop hook asks. */
import { chmodSync, rmSync } from "node:fs";
import { createActor, fromPromise } from "xstate";
import { agentDrainMachine, type DrainEnd, type DrainReading } from "../../../machines/agent/agentDrain.ts";
import { RuntimeError } from "../../common/errors.ts";
import {
  connectWorker,
  countIdleConnections,
  masterProcesses,
  oldWorkerDescriptors,
  type HaproxySockets,
} from "../../haproxy/index.ts";
import { listenPlain } from "../../common/plain-server.ts";
import { errorResponse } from "../http/server.ts";

export interface DrainOptions extends HaproxySockets {
  /** No new connection for so long = quiet. */
  readonly quietMs: number;
  /** Quiet or not, it ends after this. */
  readonly limitMs: number;
  /** Frontends whose connections do not count: those of probes. */
  readonly ignoredFrontends: readonly string[];
}

export interface Drained {
  readonly end: DrainEnd;
  /** Connections that came while it drained. */
  readonly came: number;
}

/** Draining configurations answer their readiness path by `var(proc.haptic.draining) -m bool`. */
const SET_DRAINING = "set var proc.haptic.draining bool(true)";
/** Configurations add `Connection: close` to responses while this variable is set. */
const CLOSE_CONNECTIONS = "set var proc.haptic.closing bool(true)";
/** Every proxy, frontends alone, every server. */
const SHOW_FRONTENDS = "show stat -1 1 -1";
const LOOK_TIMEOUT_MS = 2_000;

export interface Drain {
  /** Settles when HAProxy may be stopped. HAProxy's absence is no fault: one that is not there takes no connections. */
  readonly over: Promise<Drained>;
  stop(): void;
}

/** `letGo` is called when HAProxy has been stopped after the drain: whoever holds a connection to it ends that one. */
export function startDrain(options: DrainOptions, letGo: () => void): Drain {
  const { promise, resolve } = Promise.withResolvers<Drained>();
  const actor = createActor(
    agentDrainMachine.provide({
      actors: { look: fromPromise(() => lookAt(options)), countIdle: fromPromise(() => countIdle(options)) },
      actions: { reportDrainResult: (_, drained) => resolve(drained), disconnectFromWorker: letGo },
    }),
    { input: { quietMs: options.quietMs, limitMs: options.limitMs } },
  );
  actor.start();
  return { over: promise, stop: () => actor.stop() };
}

/** The same for who holds no connection. */
export async function drain(options: DrainOptions): Promise<Drained> {
  const one = startDrain(options, () => undefined);
  try {
    return await one.over;
  } finally {
    one.stop();
  }
}

async function lookAt({ ignoredFrontends, ...sockets }: DrainOptions): Promise<DrainReading> {
  const session = await connectWorker(sockets, LOOK_TIMEOUT_MS);
  try {
    // The master still relays to a stopping worker, which cannot exit until the agent disconnects.
    if (session.info.stopping) throw new RuntimeError("the worker is stopping");
    await session.enableExperimental(LOOK_TIMEOUT_MS);
    await session.command(SET_DRAINING, undefined, LOOK_TIMEOUT_MS);
    const { text } = await session.command(SHOW_FRONTENDS, undefined, LOOK_TIMEOUT_MS);
    const { pid, startMicros } = session.info;
    const ignored = new Set(ignoredFrontends);
    const hasClients = sumOverFrontends(text, "scur", ignored) > 0 || (await hasOldWorkers(sockets));
    return { worker: `${pid}@${startMicros}`, accepted: acceptedConnections(text, ignored), hasClients };
  } finally {
    session.close();
  }
}

const hasOldWorkers = ({ masterSocket }: HaproxySockets): Promise<boolean> =>
  masterProcesses(masterSocket, LOOK_TIMEOUT_MS).then(
    (processes) => processes.some(({ type }) => type === "old-worker"),
    () => false,
  );

/** Old workers count too: they use the internal listeners of the current one. */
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

/** `GET /drain` on a unix socket; several who ask wait for the same drain. */
export async function serveDrain(path: string, options: DrainOptions, letGo: () => void): Promise<DrainServer> {
  rmSync(path, { force: true });
  const begun = new Set<Drain>();
  let running: Drain | undefined;
  const handleRequest = async (method: string, target: string): Promise<{ status: number; body: object }> => {
    if (method !== "GET" || target !== "/drain")
      return { status: 404, body: { error: "only GET /drain is supported" } };
    running ??= startDrain(options, letGo);
    begun.add(running);
    const body = await running.over;
    running = undefined;
    return { status: 200, body };
  };
  // A drain is as long as it is.
  const server = await listenPlain({ path }, (request, response) => {
    void handleRequest(request.method ?? "", request.url ?? "")
      .catch(errorResponse)
      .then(({ status, body }) => {
        response.writeHead(status, { "content-type": "application/json" });
        response.end(`${JSON.stringify(body)}\n`);
      });
  });
  // For HAProxy's container, should it run as another user of the same group.
  chmodSync(path, 0o660);
  return {
    close: () => {
      for (const each of begun) each.stop();
      return server.close();
    },
  };
}
