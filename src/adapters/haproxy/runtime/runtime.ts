/**
 * A persistent connection to one worker's runtime API, on its stats socket (`level admin`) or relayed by the master.
 */
import { connect, type Socket } from "node:net";
import { RuntimeError } from "../../../common/errors.ts";
import { isFailure, joinCommands, ReplyFramer, tooLong, type RuntimeReply } from "./protocol.ts";

/** Identifies a worker process. The start time is needed because PIDs are reused. */
export interface WorkerIdentity {
  readonly pid: number;
  readonly startMicros: number;
}

export interface WorkerInfo extends WorkerIdentity {
  /** Major and minor version, such as `3.4`. */
  readonly version: string;
  /** For example `3.4.7-1`. */
  readonly fullVersion: string;
  readonly stopping: boolean;
}

interface Waiter {
  readonly count: number;
  readonly replies: RuntimeReply[];
  readonly resolve: (replies: RuntimeReply[]) => void;
  readonly reject: (error: Error) => void;
  /** The idle timeout that applies while this waiter is first in the queue. */
  readonly timeoutMs: number;
}

const DEFAULT_TIMEOUT_MS = 10_000;

/**
 * HAProxy does not wait for the lock of its certificate store, which each verification of a JWT takes for a moment. A
 * command that finds it taken has had no effect.
 */
const LOCK_RETRY_DELAYS_MS = [0, 0, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 1000];

function isLocked(reply: RuntimeReply): boolean {
  return isFailure(reply) && /operations on certificates are currently locked!/i.test(reply.text);
}

/**
 * Replies arrive in command order, so calls may overlap. The connection stays with its worker and keeps it alive after
 * a reload, so close it then and open a new one.
 */
export class RuntimeSession {
  readonly #socket: Socket;
  readonly #framer: ReplyFramer;
  /** Commands go through the master socket. */
  readonly isRelayed: boolean;
  readonly #waiters: Waiter[] = [];
  #info: WorkerInfo | undefined;
  #closed: Error | undefined;
  #onClose: (() => void) | undefined;

  private constructor(socket: Socket, relayTo: number | undefined) {
    this.isRelayed = relayTo !== undefined;
    this.#framer = new ReplyFramer(relayTo);
    this.#socket = socket;
  }

  /**
   * Connects in interactive mode and identifies the worker. With `relayTo` (a worker's PID), `path` is the master
   * socket.
   * @throws RuntimeError when nothing listens, the response is not HAProxy's, or the socket is not `level admin`.
   */
  static async connect(path: string, timeoutMs = DEFAULT_TIMEOUT_MS, relayTo?: number): Promise<RuntimeSession> {
    const socket = connect(path);
    socket.setEncoding("utf8");
    const session = new RuntimeSession(socket, relayTo);
    socket.on("data", (chunk: string) => session.#receive(chunk));
    socket.on("error", (error) =>
      session.#fail(new RuntimeError(`HAProxy's runtime socket: ${error.message}`, { cause: error })),
    );
    // The socket's timeout is cheaper than an AbortSignal for each command.
    socket.on("timeout", () => session.#giveUp());
    socket.on("close", () => session.#fail(new RuntimeError("HAProxy closed the runtime connection")));
    try {
      if (relayTo === undefined) {
        await session.#send("prompt i", 1, timeoutMs);
        // Severities make failures recognizable; the timeout lifts `stats timeout` (10 s) from this connection.
        const setup = "set severity-output number;set timeout cli 24h;show cli level";
        const level = (await session.#send(setup, 3, timeoutMs))[2]?.text;
        if (level === "operator" || level === "user") throw new RuntimeError(`${path} has level ${level}, not admin`);
      } else {
        // The master handles these itself and sends no response.
        socket.write(`prompt i\nset severity-output number\n@!${relayTo}\n`);
      }
      session.#info = await session.refreshInfo(timeoutMs);
    } catch (error) {
      session.close();
      throw error;
    }
    return session;
  }

  get info(): WorkerInfo {
    if (this.#info === undefined) throw new RuntimeError("the runtime session is not open");
    return this.#info;
  }

  get closed(): boolean {
    return this.#closed !== undefined;
  }

  /** Registers a listener that is called once if the connection ends other than by `close()`. */
  onClose(listener: () => void): void {
    if (this.#closed !== undefined) listener();
    else this.#onClose = listener;
  }

  /** Asks the worker again: its identity and whether it is stopping. */
  async refreshInfo(timeoutMs = DEFAULT_TIMEOUT_MS): Promise<WorkerInfo> {
    const [reply] = await this.#send("show info float", 1, timeoutMs);
    return parseWorkerInfo(reply?.text ?? "");
  }

  /** Sends one command on its own line. A `payload` consists of non-empty lines, each ending in a line feed. */
  async command(line: string, payload?: string, timeoutMs = DEFAULT_TIMEOUT_MS): Promise<RuntimeReply> {
    const tooLongError = tooLong(line) ?? tooLong(payload ?? "");
    if (tooLongError !== undefined) return tooLongError;
    const text = payload === undefined ? line : `${line} <<\n${payload}`;
    const [reply] = await this.#send(text, 1, timeoutMs);
    if (reply === undefined) throw new RuntimeError("HAProxy gave no answer");
    return isLocked(reply) ? this.#repeat(text, reply, timeoutMs) : reply;
  }

  /**
   * Commands without payload, joined by `;`; one reply each, in order. A failing one does not stop the rest. One that
   * finds the certificate store locked is repeated after them.
   */
  async batch(commands: readonly string[], timeoutMs = DEFAULT_TIMEOUT_MS): Promise<RuntimeReply[]> {
    const lines = joinCommands(commands);
    const replies = await Promise.all(
      lines.map(({ line, count }) => {
        const tooLongError = count === 1 ? tooLong(line) : undefined;
        return tooLongError === undefined ? this.#send(line, count, timeoutMs) : Promise.resolve([tooLongError]);
      }),
    );
    const all = lines.length === 1 && replies[0] !== undefined ? replies[0] : replies.flat();
    for (const [at, reply] of all.entries()) {
      if (isLocked(reply)) all[at] = await this.#repeat(commands[at]!, reply, timeoutMs);
    }
    return all;
  }

  /** Allows experimental commands for the rest of the session. */
  async enableExperimental(timeoutMs = DEFAULT_TIMEOUT_MS): Promise<void> {
    if (this.isRelayed) this.#socket.write("experimental-mode on\n");
    else await this.#send("experimental-mode on", 1, timeoutMs);
  }

  close(): void {
    this.#onClose = undefined;
    this.#socket.destroy();
    this.#fail(new RuntimeError("the runtime session was closed"));
  }

  async #repeat(text: string, locked: RuntimeReply, timeoutMs: number): Promise<RuntimeReply> {
    for (const delayMs of LOCK_RETRY_DELAYS_MS) {
      if (delayMs > 0) await this.#send(`wait ${delayMs}`, 1, timeoutMs + delayMs);
      const [reply = locked] = await this.#send(text, 1, timeoutMs);
      if (!isLocked(reply)) return reply;
    }
    return locked;
  }

  #send(text: string, count: number, timeoutMs: number): Promise<RuntimeReply[]> {
    if (this.#closed !== undefined) return Promise.reject(this.#closed);
    return new Promise((resolve, reject) => {
      this.#waiters.push({ count, replies: [], resolve, reject, timeoutMs });
      if (this.#waiters.length === 1) this.#socket.setTimeout(timeoutMs);
      this.#socket.write(`${text}\n`, "utf8");
    });
  }

  #receive(chunk: string): void {
    for (const reply of this.#framer.push(chunk)) {
      const waiter = this.#waiters[0];
      if (waiter === undefined) continue;
      waiter.replies.push(reply);
      if (waiter.replies.length < waiter.count) continue;
      this.#waiters.shift();
      this.#socket.setTimeout(this.#waiters[0]?.timeoutMs ?? 0);
      waiter.resolve(waiter.replies);
    }
  }

  #giveUp(): void {
    const [waiter] = this.#waiters;
    if (waiter === undefined) return;
    this.#socket.destroy();
    this.#fail(new RuntimeError(`HAProxy did not answer within ${waiter.timeoutMs} ms`));
  }

  #fail(error: Error): void {
    if (this.#closed !== undefined) return;
    this.#closed = error;
    for (const waiter of this.#waiters.splice(0)) waiter.reject(error);
    this.#onClose?.();
    this.#onClose = undefined;
  }
}

/** Reads `show info float`. */
export function parseWorkerInfo(text: string): WorkerInfo {
  const field = (name: string): string | undefined => new RegExp(`^${name}: (.*)$`, "m").exec(text)?.[1];
  const pid = Number(field("Pid"));
  const start = Number(field("Start_time_sec"));
  const fullVersion = field("Version");
  if (!Number.isInteger(pid) || !Number.isFinite(start) || fullVersion === undefined) {
    throw new RuntimeError("HAProxy's `show info` could not be read", {
      hint: "is the worker socket a stats socket of `level admin`?",
    });
  }
  const version = /^\d+\.\d+/.exec(fullVersion)?.[0] ?? fullVersion;
  return { pid, startMicros: Math.round(start * 1e6), version, fullVersion, stopping: field("Stopping") === "1" };
}

export function sameWorker(a: WorkerIdentity | null | undefined, b: WorkerIdentity | null | undefined): boolean {
  return a?.pid !== undefined && a.pid === b?.pid && a.startMicros === b.startMicros;
}
