/** Long-lived WebSockets through HAProxy, each of which sends a message every second. */
import { once } from "node:events";
import { WebSocket, WebSocketServer } from "ws";

const ASK_MS = 1_000;
const ANSWER_MS = 10_000;

/** Starts a WebSocket server that echoes every message. */
export async function echoServer(host: string, port: number): Promise<{ close(): void }> {
  const server = new WebSocketServer({ host, port });
  server.on("connection", (socket) =>
    socket.on("message", (data, isBinary) => socket.send(data, { binary: isBinary })),
  );
  await once(server, "listening");
  return {
    close() {
      for (const socket of server.clients) socket.terminate();
      server.close();
    },
  };
}

export interface SocketsReport {
  /** Messages that came back. */
  readonly echoes: number;
  /** The failures of sockets that the test did not close itself. */
  readonly lost: readonly string[];
}

export class Sockets {
  readonly #url: string;
  readonly #host: string;
  readonly #open: { readonly socket: WebSocket; readonly asking: NodeJS.Timeout }[] = [];
  readonly #lost: string[] = [];
  readonly #began = performance.now();
  #echoes = 0;

  constructor(address: string, port: number, host: string) {
    this.#url = `ws://${address}:${port}/`;
    this.#host = host;
  }

  get count(): number {
    return this.#open.length;
  }

  /** Opens `count` more sockets, which connect to the current HAProxy worker. */
  async open(count: number): Promise<void> {
    await Promise.all(Array.from({ length: count }, () => this.#one()));
  }

  /** Closes the `count` oldest sockets. */
  close(count: number): void {
    for (const { socket, asking } of this.#open.splice(0, count)) {
      clearInterval(asking);
      socket.removeAllListeners();
      socket.on("error", () => undefined);
      socket.terminate();
    }
  }

  report(): SocketsReport {
    return { echoes: this.#echoes, lost: [...this.#lost] };
  }

  async #one(): Promise<void> {
    const socket = new WebSocket(this.#url, { headers: { host: this.#host } });
    await once(socket, "open");
    let asked = 0;
    let answeredAt = performance.now();
    const lose = (what: string): void => {
      this.#lost.push(`+${Math.round(performance.now() - this.#began)} ms: ${what}`);
      clearInterval(asking);
      socket.removeAllListeners();
      socket.on("error", () => undefined);
      socket.terminate();
    };
    const asking = setInterval(() => {
      if (performance.now() - answeredAt > ANSWER_MS) return lose(`no answer within ${ANSWER_MS} ms`);
      asked += 1;
      socket.send(String(asked));
    }, ASK_MS);
    socket.on("message", () => {
      this.#echoes += 1;
      answeredAt = performance.now();
    });
    socket.on("error", (error) => lose(error.message));
    socket.on("close", (code) => lose(`closed with ${code}`));
    this.#open.push({ socket, asking });
  }
}
