/**
 * The agent's pod-local Unix socket and file tree lock. The socket serves state and health without credentials, and the
 * requests of the start wrapper, which is the command that prepares the files and then starts HAProxy.
 *
 * Only the lock holder listens, so the agent and the wrapper never write at once. The lock is an abstract socket named
 * after the directory's inode, which the kernel grants to one process and releases when it exits. A socket path alone
 * would let two processes that start together both find it free.
 */
import { mkdirSync, rmSync, statSync } from "node:fs";
import { connect, createServer as createGuard, type Server as Guard, type Socket } from "node:net";
import { basename, dirname } from "node:path";
import { AgentRequestError, AgentTreeError } from "../../common/errors.ts";
import { request } from "../../common/node-http.ts";
import { listenPlain, type PlainServer } from "../../common/plain-server.ts";
import type { AgentResponse } from "../apply/context.ts";
import { errorResponse } from "./server.ts";

export type LocalHandler = (method: string, url: URL) => Promise<AgentResponse>;

export class LocalLock {
  readonly #guard: Guard;
  readonly #waiting: ReadonlySet<Socket>;
  readonly #handler: PromiseWithResolvers<LocalHandler>;
  readonly #server: PlainServer;

  private constructor(
    guard: Guard,
    waiting: ReadonlySet<Socket>,
    handler: PromiseWithResolvers<LocalHandler>,
    server: PlainServer,
  ) {
    this.#guard = guard;
    this.#waiting = waiting;
    this.#handler = handler;
    this.#server = server;
  }

  /** Takes the lock, or returns undefined if another process holds it. */
  static async tryTake(path: string): Promise<LocalLock | undefined> {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    const waiting = new Set<Socket>();
    const guard = await claim(guardOf(path), waiting);
    if (guard === undefined) return undefined;
    rmSync(path, { force: true });
    const handler = Promise.withResolvers<LocalHandler>();
    const server = await listenPlain({ path }, (incoming, response) => {
      const url = URL.parse(incoming.url ?? "/", "http://agent");
      const pending =
        url === null
          ? Promise.reject(new AgentRequestError("invalid request URL"))
          : handler.promise.then((handle) => handle(incoming.method ?? "GET", url));
      void pending.catch(errorResponse).then((result) => {
        response.writeHead(result.status, { "content-type": "application/json" });
        response.end(`${JSON.stringify(result.body)}\n`);
      });
    });
    return new LocalLock(guard, waiting, handler, server);
  }

  /**
   * Takes the lock for an agent, waiting while the start wrapper holds it, as when both containers start together. The
   * wrapper is recognized by not responding to health requests.
   * @throws AgentTreeError if another agent holds the lock.
   */
  static async takeAfterWrapper(path: string): Promise<LocalLock> {
    for (;;) {
      const lock = await LocalLock.tryTake(path);
      if (lock !== undefined) return lock;
      if (await isInService(path)) throw new AgentTreeError(`another agent owns ${path}`);
      await LocalLock.released(path);
    }
  }

  /** Resolves when the present holder, if there is one, has released the lock or has died. */
  static released(path: string): Promise<void> {
    return new Promise((resolve) => {
      const socket = connect(guardOf(path));
      socket.resume();
      socket.once("error", () => undefined);
      socket.once("close", () => resolve());
    });
  }

  /** Starts serving requests, including those that are already waiting. */
  serve(handler: LocalHandler): void {
    this.#handler.resolve(handler);
  }

  async release(): Promise<void> {
    await this.#server.close();
    for (const socket of this.#waiting) socket.destroy();
    await new Promise<void>((resolve) => this.#guard.close(() => resolve()));
  }
}

function guardOf(path: string): string {
  const { dev, ino } = statSync(dirname(path));
  return `\0haptic:${dev}:${ino}:${basename(path)}`;
}

/** Listens on an abstract socket and keeps its connections open. Returns undefined if the address is in use. */
function claim(address: string, connected: Set<Socket>): Promise<Guard | undefined> {
  return new Promise((resolve, reject) => {
    const guard = createGuard((socket) => {
      connected.add(socket);
      socket.once("error", () => undefined);
      socket.once("close", () => connected.delete(socket));
      socket.resume();
    });
    guard.once("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "EADDRINUSE") resolve(undefined);
      else reject(error);
    });
    guard.listen(address, () => resolve(guard));
  });
}

async function isInService(path: string): Promise<boolean> {
  try {
    return (await requestAgent(path, "GET", "/health")) !== undefined;
  } catch {
    return false;
  }
}

/**
 * Sends a request to a running agent; undefined if none listens.
 * @throws AgentTreeError on an error response.
 */
export function requestAgent(path: string, method: string, target: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const outgoing = request({ socketPath: path, method, path: target }, (response) => {
      let text = "";
      response.setEncoding("utf8");
      response.on("data", (chunk: string) => {
        text += chunk;
      });
      response.on("end", () => {
        const body = JSON.parse(text) as { error?: string };
        if (response.statusCode === 200) resolve(body);
        else reject(new AgentTreeError(`the agent answered ${response.statusCode}: ${body.error ?? text}`));
      });
    });
    outgoing.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "ENOENT" || error.code === "ECONNREFUSED") resolve(undefined);
      else reject(new AgentTreeError(`the agent's socket ${path}: ${error.message}`, { cause: error }));
    });
    outgoing.end();
  });
}
