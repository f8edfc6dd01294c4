/** A client that polls HAProxy on one raw TCP connection until it gets the expected response. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { monotonic } from "./clock.ts";

/**
 * For the first `forMs`, polls are `restMs` apart. No Node timer is that precise, so the whole process sleeps. Slower
 * events, such as a start or a reload, are polled less often to leave them the processor.
 */
const FINE = { forMs: 25, restMs: 0.2 } as const;
const sleeper = new Int32Array(new SharedArrayBuffer(4));

export class Poller {
  readonly #address: string;
  readonly #port: number;
  #socket: Socket | undefined;
  #answer: ((head: string, at: number) => void) | undefined;
  #fail: ((error: Error) => void) | undefined;
  #rest = "";

  constructor(address: string, port: number) {
    this.#address = address;
    this.#port = port;
  }

  /** Connects unless already connected. Rejects if nothing is listening. */
  async open(): Promise<void> {
    if (this.#socket !== undefined) return;
    const socket = connect(this.#port, this.#address);
    socket.setNoDelay(true);
    await once(socket, "connect");
    this.#rest = "";
    this.#socket = socket;
    socket.setEncoding("latin1").on("data", (text: string) => this.#receive(text, monotonic()));
    for (const event of ["error", "close"]) {
      socket.on(event, () => {
        if (this.#socket !== socket) return;
        this.#socket = undefined;
        this.#fail?.(new Error("HAProxy closed the connection"));
      });
    }
  }

  /** Sends one request, and resolves with the response's head and arrival time. */
  ask(host: string): Promise<{ head: string; at: number }> {
    return new Promise((done, failed) => {
      this.#answer = (head, at) => done({ head, at });
      this.#fail = failed;
      this.#socket!.write(`GET / HTTP/1.1\r\nHost: ${host}\r\n\r\n`);
    });
  }

  /**
   * Polls until a response's head contains `wanted`, and resolves with that response's arrival time. It sleeps between
   * requests to leave most of the processor to the measured processes.
   */
  async until(host: string, wanted: string, limitMs: number): Promise<number> {
    const began = monotonic();
    for (;;) {
      await this.open();
      const { head, at } = await this.ask(host);
      if (head.includes(wanted)) return at;
      if (at - began > limitMs) throw new Error(`${host} did not answer ${wanted} within ${limitMs} ms: ${head}`);
      if (at - began < FINE.forMs) Atomics.wait(sleeper, 0, 0, FINE.restMs);
      else await new Promise((wake) => setTimeout(wake, 1));
    }
  }

  close(): void {
    const socket = this.#socket;
    this.#socket = undefined;
    socket?.destroy();
  }

  #receive(text: string, at: number): void {
    this.#rest += text;
    const end = this.#rest.indexOf("\r\n\r\n");
    if (end < 0) return;
    const head = this.#rest.slice(0, end + 2);
    const ends = /\r\nconnection: close\r\n/i.test(head);
    const length = Number(/\r\ncontent-length: (\d+)/i.exec(head)?.[1] ?? 0);
    if (!ends && this.#rest.length < end + 4 + length) return;
    this.#rest = "";
    // A response of unknown length ends the connection. The next poll opens a new one.
    if (ends) this.close();
    this.#answer?.(head, at);
  }
}
