/**
 * The UDP socket that receives HAProxy's log record for each request. HAProxy never waits for it: when its buffer is
 * full, the kernel drops records.
 */
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { readFile } from "node:fs/promises";

/** The kernel lowers this to net.core.rmem_max. */
const BUFFER_BYTES = 8 << 20;
/** How fast 100,000 records per second fill the buffer, with the kernel's overhead. */
const PEAK_BYTES_PER_MS = 100_000;
const MAX_PAUSE_MS = 20;

/**
 * Blocks the thread briefly whenever the socket has been drained, so that records are read in batches. Waking up for
 * each record costs more than processing it, in HAProxy too. A timer cannot do this, because a UDP socket cannot be
 * paused.
 */
function readInBatches(socket: Socket, isIdle: () => boolean): void {
  const pauseMs = Math.min(MAX_PAUSE_MS, socket.getRecvBufferSize() / PEAK_BYTES_PER_MS);
  const neverNotified = new Int32Array(new SharedArrayBuffer(4));
  let isDraining = false;
  let hasReceived = false;
  function pauseIfDrained(): void {
    [isDraining, hasReceived] = [hasReceived, false];
    if (isDraining) setImmediate(pauseIfDrained);
    else if (isIdle()) Atomics.wait(neverNotified, 0, 0, pauseMs);
  }
  socket.on("message", () => {
    if (!isDraining) setImmediate(pauseIfDrained);
    isDraining = hasReceived = true;
  });
}

/** `isIdle` is false while the process has other work that must not be paused. */
export async function openRecordSocket(
  port: number,
  receive: (datagram: string) => void,
  isIdle: () => boolean,
): Promise<Socket> {
  const socket = createSocket({ type: "udp4", recvBufferSize: BUFFER_BYTES });
  socket.on("message", (message) => receive(message.toString("latin1")));
  try {
    await once(socket.bind(port, "127.0.0.1"), "listening");
    readInBatches(socket, isIdle);
    return socket;
  } catch (error) {
    socket.close();
    throw error;
  }
}

/** The number of datagrams that the kernel has dropped for the socket on this port, if it reports one. */
export async function readKernelDrops(port: number): Promise<number | undefined> {
  const table = await readFile("/proc/net/udp", "latin1").catch(() => "");
  const address = `: 0100007F:${port.toString(16).toUpperCase().padStart(4, "0")} `;
  const row = table.split("\n").find((line) => line.includes(address));
  return row === undefined ? undefined : Number(row.trim().split(/\s+/).at(-1));
}
