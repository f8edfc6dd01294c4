/** Persistent connections to one validator's Unix socket. Each carries one request at a time. */
import { on, once } from "node:events";
import { connect, type Socket } from "node:net";
import { HEADER_BYTES, MAX_FRAME_BYTES } from "./protocol.ts";

const IDLE_MS = 60_000;

export class Connections {
  readonly #path: string;
  readonly #idle = new Set<Socket>();
  #isClosed = false;

  constructor(path: string) {
    this.#path = path;
  }

  /** Resolves with the response's body. Reconnects once, because the sidecar may close a connection between frames. */
  async exchange(frame: Buffer, signal: AbortSignal): Promise<Buffer> {
    const [idle] = this.#idle;
    const body =
      (await this.#send(idle ?? (await this.#dial(signal)), frame, signal)) ??
      (await this.#send(await this.#dial(signal), frame, signal));
    if (body === undefined) throw new Error("the connection closed before a complete response");
    return body;
  }

  async probe(signal: AbortSignal): Promise<void> {
    (await this.#dial(signal)).destroy();
  }

  /** Requests in progress finish first. */
  close(): void {
    this.#isClosed = true;
    for (const socket of this.#idle) this.#discard(socket);
  }

  #discard(socket: Socket): void {
    this.#idle.delete(socket);
    socket.destroy();
  }

  async #dial(signal: AbortSignal): Promise<Socket> {
    const socket = connect({ path: this.#path, timeout: IDLE_MS });
    for (const event of ["error", "end"]) socket.on(event, () => this.#discard(socket));
    // Frames have no ids, so unsolicited data would be taken for the next request's response.
    for (const event of ["data", "timeout"]) socket.on(event, () => this.#idle.has(socket) && this.#discard(socket));
    try {
      await once(socket, "connect", { signal });
      return socket;
    } catch (cause) {
      socket.destroy();
      throw new Error(`connect ${this.#path}: ${(cause as NodeJS.ErrnoException).code}`, { cause });
    }
  }

  /** Undefined when the connection was lost. */
  async #send(socket: Socket, frame: Buffer, signal: AbortSignal): Promise<Buffer | undefined> {
    this.#idle.delete(socket);
    try {
      socket.write(frame);
      const body = await readFrame(socket, signal);
      if (this.#isClosed || socket.destroyed) socket.destroy();
      else this.#idle.add(socket);
      return body;
    } catch (error) {
      socket.destroy();
      if (["EPIPE", "ECONNRESET"].includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
      throw error;
    }
  }
}

async function readFrame(socket: Socket, signal: AbortSignal): Promise<Buffer | undefined> {
  const chunks: Buffer[] = [];
  let received = -HEADER_BYTES;
  for await (const [chunk] of on(socket, "data", { signal, close: ["close"] }) as AsyncIterable<[Buffer]>) {
    chunks.push(chunk);
    received += chunk.length;
    if (received < 0) continue;
    const length = Buffer.concat(chunks.slice(0, HEADER_BYTES), HEADER_BYTES).readUInt32BE();
    if (length > MAX_FRAME_BYTES) throw new Error(`decode response: the frame exceeds ${MAX_FRAME_BYTES} bytes`);
    if (received > length) throw new Error("decode response: unexpected data after the frame");
    if (received === length) return Buffer.concat(chunks).subarray(HEADER_BYTES);
  }
  return undefined;
}
